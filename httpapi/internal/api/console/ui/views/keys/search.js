// The rows that a search on the server finds. Those that are deleted afterwards go.

import { h } from "../../core/dom.js";
import { formatCount } from "../../core/format.js";
import { follow, presentPosition } from "./changes.js";
import { readPage } from "./pages.js";
import { ROOT, dirOf } from "./paths.js";

const RESULTS_PER_RUN = 1000;

/**
 * @param {import("./place.js").Place} place
 * @param {import("./source.js").Observer} observer
 * @param {AbortSignal} signal
 * @returns {import("./source.js").Source}
 */
export function openSearch({ api, dir, hidden, search }, observer, signal) {
  /** @type {string | undefined} */
  let after = "";
  /** @type {AbortController | undefined} */
  let running;
  /** @type {{search?: unknown, watch?: unknown}} */
  const errors = {};
  const button = h("button", { type: "button", class: "quiet", onclick: () => (running ? running.abort() : run()) });

  /** @type {import("./source.js").Source} */
  const source = {
    entries: [],
    locate: (key) => source.entries.findIndex((entry) => entry.key === key),
    error: () => errors.search ?? errors.watch,
    summary: () => `${running ? "Searching… " : ""}${formatCount(source.entries.length, "result")}${source.complete ? "" : " so far"}`,
    control() {
      button.textContent = running ? "Stop" : "Continue searching";
      return source.complete ? undefined : button;
    },
  };

  /** Follows pages, which may be empty, until the end, a stop, or enough further results. */
  async function run() {
    const { signal: stopped } = (running = new AbortController());
    const enough = source.entries.length + RESULTS_PER_RUN;
    errors.search = undefined;
    try {
      while (after !== undefined && source.entries.length < enough) {
        observer.redraw();
        const limit = enough - source.entries.length;
        const page = await readPage(api, dir, { ...search, case: search.case ?? "ignore", hidden, after, limit }, stopped);
        source.entries = source.entries.concat(page.entries.map(({ key, dir: isDir }) => ({ key, dir: isDir })));
        source.missing = page.missing;
        after = page.next;
      }
    } catch (error) {
      if (!stopped.aborted) errors.search = error;
    }
    running = undefined;
    Object.assign(source, { loaded: true, complete: after === undefined });
    observer.redraw();
  }

  follow(api, dir, {
    restart: (until) => presentPosition(api, dir, until).finally(() => observer.changed()),
    apply(changes) {
      /** @type {Map<string, boolean>} */
      const removed = new Map(changes.map(({ entry, removes }) => [entry.key, removes]));
      /** @type {(key: string) => boolean} */
      const isGone = (key) => removed.get(key) ?? (api === "v2" && key !== ROOT.v2 && isGone(dirOf(api, key)));
      if (changes.some((change) => change.removes)) source.entries = source.entries.filter(({ key }) => !isGone(key));
      observer.changed(changes);
      observer.redraw();
    },
    report(error) {
      errors.watch = error;
      observer.redraw();
    },
  }, signal);
  signal.addEventListener("abort", () => running?.abort());
  queueMicrotask(run); // the observer must have the source first
  return source;
}
