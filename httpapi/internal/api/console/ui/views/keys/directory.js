// The rows of one directory: read in pages from its start as far as they are needed, and kept up to date.

import { formatCount } from "../../core/format.js";
import { repeat } from "../../core/loop.js";
import { follow } from "./changes.js";
import { readPage } from "./pages.js";
import { childOf, compareKeys, prefixOf } from "./paths.js";
import { find, locate, withEdits, withPage } from "./sorted.js";

/** @typedef {import("./pages.js").Entry} Entry */
/** @typedef {import("./changes.js").Change} Change */
/** @typedef {import("./source.js").Source} Source */

const FIRST_PAGE = 500;
const LARGEST_PAGE = 10_000;
const MOST_ROWS = 400_000; // Firefox cannot scroll over many more

/**
 * @param {import("./place.js").Place} place
 * @param {import("./source.js").Observer} observer
 * @param {AbortSignal} signal
 * @returns {Source}
 */
export function openDirectory({ api, dir, hidden }, observer, signal) {
  /** @type {string | undefined} All rows up to this key are known; undefined if there are no more. */
  let edge = "";
  /** @type {number | undefined} All changes up to here are applied. */
  let position;
  /** @type {Promise<unknown>} Reads and changes take turns, so that no change falls between a page's request and its arrival. */
  let turns = Promise.resolve();
  /** @type {{read?: unknown, watch?: unknown}} */
  const errors = {};

  /** @type {Source} */
  const source = {
    entries: [],
    locate: (key) => locate(source.entries, key),
    error: () => errors.watch ?? errors.read,
    summary: () => (source.entries.length >= MOST_ROWS && !source.complete
      ? `Showing the first ${formatCount(source.entries.length, "item")}; search to find others`
      : formatCount(source.entries.length, "item").replace(" ", source.complete ? " " : "+ ")),
    async loadUntil(enough) {
      const wanted = () => edge !== undefined && source.entries.length < MOST_ROWS && !errors.read && !signal.aborted && !enough();
      while (wanted()) await inTurn(() => wanted() && read(edge ?? "", pageSize(), position, signal)).catch(readFailed);
    },
  };

  /** @type {<T>(step: () => T) => Promise<Awaited<T>>} */
  const inTurn = (step) => {
    const result = turns.then(step);
    turns = result.catch(() => undefined);
    return /** @type {any} */ (result);
  };
  const pageSize = () => Math.min(Math.max(4 * source.entries.length, FIRST_PAGE), LARGEST_PAGE);

  /** @param {unknown} error */
  function readFailed(error) {
    errors.read = error;
    observer.redraw();
  }

  /**
   * Reads a page in place of the rows that it covers.
   * @param {string} after
   * @param {number} limit
   * @param {number | undefined} least the position that the page must show; v3's reads are linearizable anyway
   * @param {AbortSignal} until
   * @returns {Promise<import("./pages.js").Page>}
   */
  async function read(after, limit, least, until) {
    const page = await readPage(api, dir, { after, limit, hidden, minIndex: (api === "v2" && least) || undefined }, until);
    if (page.next === undefined || (edge !== undefined && compareKeys(page.next, edge) > 0)) edge = page.next;
    source.entries = withPage(source.entries, page.missing ? "" : after, page);
    Object.assign(source, { loaded: true, complete: edge === undefined, missing: page.missing });
    errors.read = undefined;
    observer.redraw();
    return page;
  }

  /**
   * Reads again as many rows as are known.
   * @param {AbortSignal} until
   * @returns {Promise<number>}
   */
  async function reload(until) {
    const last = source.entries[source.entries.length - 1]?.key ?? "";
    const first = await read("", pageSize(), undefined, until);
    let { next } = first;
    while (next !== undefined && compareKeys(next, last) < 0) ({ next } = await read(next, LARGEST_PAGE, first.position, until));
    edge = next;
    source.complete = edge === undefined;
    observer.changed();
    observer.redraw();
    return (position = first.position);
  }

  /**
   * @param {Change[]} changes
   * @param {number} upTo
   */
  function apply(changes, upTo) {
    /** @type {Map<string, Entry | undefined>} */
    const edits = new Map();
    for (const { entry, removes } of changes) {
      const child = entry.key === dir && api === "v2" ? undefined : childOf(api, dir, entry.key);
      source.missing = child ? false : removes || !entry.dir;
      if (!child && removes) { // v2's directory is gone, perhaps with one above it
        edits.clear();
        edge = undefined;
        Object.assign(source, { entries: [], complete: true });
      }
      if (!child || isLeftOut(child.key)) continue;
      const old = edits.has(child.key) ? edits.get(child.key) : find(source.entries, child.key);
      if (!child.dir) edits.set(child.key, removes ? undefined : { ...(entry.stale && old), ...entry });
      else if (!removes && !old) edits.set(child.key, child);
      else if (removes && old && api === "v3") edits.set(child.key, { ...old, stale: true }); // it may have been the last key
    }
    if (edits.size) source.entries = withEdits(source.entries, edits);
    position = upTo;
    observer.changed(changes);
    observer.redraw();
  }

  /** @type {(key: string) => boolean} */
  const isLeftOut = (key) => (edge !== undefined && compareKeys(key, edge) > 0) || (api === "v2" && !hidden && key[prefixOf(api, dir).length] === "_");

  /**
   * Reads the rows in view again if one of them needs it. That is one request, however many they are.
   * @param {AbortSignal} until
   */
  async function checkRowsInView(until) {
    const [first, end] = observer.inView();
    if (!errors.read && !source.entries.slice(first, end).some(isDue)) return;
    await read(source.entries[first - 1]?.key ?? "", end - first + 1, position, until);
  }

  follow(api, dir, {
    restart: (until) => inTurn(() => reload(until)),
    apply: (changes, upTo) => inTurn(() => apply(changes, upTo)),
    report(error) {
      errors.watch = error;
      observer.redraw();
    },
  }, signal);
  repeat(signal, 400, (until) => inTurn(() => checkRowsInView(until)), readFailed);
  return source;
}

/**
 * The renewal of a TTL or a lease wakes no watcher. So a deadline is checked now and then, and before it passes.
 * @param {Entry} entry
 * @returns {boolean}
 */
function isDue({ stale, deadline, checked = 0 }) {
  const now = performance.now();
  return stale || (deadline !== undefined && now - checked > (deadline - now < 2000 ? 700 : 5000));
}
