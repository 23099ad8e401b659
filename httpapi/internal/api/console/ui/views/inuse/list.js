// The one list of "In use": a filter, a count, and a page of rows that is kept up to date. It polls, because
// a renewed TTL wakes no watcher.

import { ApiError, hasStatus } from "../../core/api.js";
import { h, redraw } from "../../core/dom.js";
import { formatCount } from "../../core/format.js";
import { repeat, sleep } from "../../core/loop.js";
import { empty, errorNotice, table } from "../../core/widgets.js";

/** @typedef {import("../../core/dom.js").Child} Child */
/** @typedef {{q: string, after?: string, skip: number}} Cursor a page begins after a name, or else after skip rows */

/**
 * @template T
 * @typedef {object} Page
 * @property {T[]} items from the cursor on. Those beyond ROWS are only counted
 * @property {string} [after] where the server would go on
 * @property {number} [total] if the items do not tell it
 * @property {Child} [above] figures and notices
 * @property {Child} [below]
 */

/**
 * @template T
 * @typedef {object} List
 * @property {string} noun of a row, in the singular
 * @property {string[]} columns
 * @property {(cursor: Cursor, signal: AbortSignal, refresh: () => void) => Promise<Page<T>>} read
 * @property {(item: T, refresh: () => void) => Child[]} row
 * @property {() => HTMLElement} none
 * @property {(item: T) => string} [nameOf] the after that follows an item, if the server makes the pages
 * @property {string} [filter] what q is looked for in; without it there is no filter
 */

export const ROWS = 50;
const PAUSE = 3000;
const TYPING = 200;

/**
 * @template T
 * @param {List<T>} list
 * @param {string} q the filter
 * @param {(q: string) => void} typed is to put a filter into the URL, and so to call setFilter
 * @param {AbortSignal} signal
 * @returns {{element: HTMLElement, setFilter: (q: string) => void}}
 */
export function showList(list, q, typed, signal) {
  /** @type {Omit<Cursor, "q">[]} the page that is shown, and those before it */
  let trail = [{ skip: 0 }];
  /** @type {Omit<Cursor, "q"> | undefined} */
  let next;
  let polling = new AbortController(), typing = 0, sent = q;

  const label = `Filter by ${list.filter}`;
  const input = h("input", { type: "search", value: q, "aria-label": label, placeholder: label, spellcheck: "false", autocapitalize: "off" });
  input.oninput = () => {
    clearTimeout(typing);
    typing = setTimeout(() => signal.aborted || typed(sent = input.value), TYPING);
  };
  const above = h("div", { class: "stack" }), below = h("div", { class: "stack" }), count = h("h2"), pager = h("div", { class: "pager" });
  const body = h("div", { class: "items" }, h("p", { class: "card-body muted" }, "Loading…"));
  const card = h("section", { class: "card" }, h("div", { class: "card-header" }, count, list.filter && input), body, pager);

  /** @param {typeof trail} to */
  function turnTo(to) {
    [trail, next] = [to, undefined];
    card.scrollIntoView({ block: "start" });
    refresh();
  }

  /** @param {Page<T>} page */
  function draw({ items, after, total, ...more }) {
    const { skip } = trail[trail.length - 1], shown = items.slice(0, ROWS), end = skip + shown.length;
    if (items.length === 0 && !after && trail.length > 1) return turnTo(trail.slice(0, -1));
    next = items.length > ROWS ? { skip: end, after: list.nameOf?.(shown[ROWS - 1]) } : after ? { skip: end, after } : undefined;
    redraw(above, more.above);
    redraw(below, more.below);
    redraw(count, after && !total && "At least ", formatCount(total ?? skip + items.length, list.noun));
    redraw(body, shown.length > 0 ? table(list.columns, shown.map((item) => list.row(item, refresh)))
      : next ? empty("Nothing on this page") : q ? empty(`No ${list.noun} matches the filter`) : list.none());
    redraw(pager, (next || trail.length > 1) && [
      h("small", {}, shown.length > 0 && `${formatCount(skip + 1)} to ${formatCount(end)}`),
      h("button", { disabled: trail.length === 1, onclick: () => trail.length > 1 && turnTo(trail.slice(0, -1)) }, "Previous"),
      h("button", { disabled: !next, onclick: () => next && turnTo([...trail, next]) }, "Next")]);
  }

  /** Reads now, and drops the answer that is on its way. */
  function refresh() {
    polling.abort();
    if (signal.aborted) return;
    polling = new AbortController();
    repeat(polling.signal, PAUSE, async (turn) => {
      const began = performance.now();
      const page = await list.read({ q, ...trail[trail.length - 1] }, turn, refresh);
      if (!turn.aborted) draw(page);
      await sleep(Math.min(10 * (performance.now() - began), 30_000), turn); // so that counting a long queue does not occupy the server
    }, (error) => {
      const final = hasStatus(error, 400, 401, 403, 404);
      if (final) polling.abort();
      for (const part of [above, below, count, pager]) redraw(part);
      redraw(body, errorNotice(explained(error), final ? refresh : undefined));
    });
  }

  signal.addEventListener("abort", () => polling.abort());
  refresh();
  return {
    element: h("div", { class: "stack listing" }, above, card, below),
    setFilter(text) {
      if (text !== sent) input.value = sent = text; // otherwise the user may have typed on
      [q, trail, next] = [text, [{ skip: 0 }], undefined];
      refresh();
    },
  };
}

/**
 * @param {unknown} error
 * @returns {unknown} a refusal in words about the user, or else the error
 */
export function explained(error) {
  return hasStatus(error, 401, 403) ? new ApiError(`Your roles do not allow this (${error.message})`, error.status) : error;
}

/**
 * Filters and pages a list that the server sends whole. The filter ignores case, as the tags of instances do.
 * @template T
 * @param {T[]} items
 * @param {Cursor} cursor
 * @param {(item: T) => string} textOf
 * @returns {T[]}
 */
export function select(items, { q, skip }, textOf) {
  return items.filter((item) => textOf(item).toLowerCase().includes(q.toLowerCase())).slice(skip);
}
