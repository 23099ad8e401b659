// A list box of any length. Only the rows in view exist, and the focus stays on the box, so no change of
// the rows can take it away.

import { h, redraw } from "../../core/dom.js";
import { neighboursOf } from "./names.js";

/** @typedef {import("./pages.js").Entry} Entry */
/** @typedef {import("./source.js").Source} Source */
/** @typedef {{href: string, selected: boolean, content: import("../../core/dom.js").Child[]}} Row */
/** @typedef {ReturnType<typeof createList>} List */

const ROW_HEIGHT = matchMedia("(pointer: coarse)").matches ? 42 : 32;
const SPARE_ROWS = 10; // drawn on each side of those in view
const READ_AHEAD = 200; // rows

/**
 * @param {(entry: Entry, neighbours: Entry[]) => Row} describe
 * @param {AbortSignal} signal
 */
export function createList(describe, signal) {
  const rows = h("div", { role: "presentation" });
  const element = h("div", { class: "key-list", role: "listbox", tabindex: 0, "aria-label": "Keys", onscroll: draw, onfocus: draw }, rows);
  element.style.setProperty("--row", `${ROW_HEIGHT}px`);
  /** @type {Map<string, {element: HTMLElement, entry?: Entry}>} */
  let drawn = new Map();
  /** @type {Source | undefined} */
  let source;
  /** @type {Entry[]} */
  let entries = [];
  let active = 0; // the row on which the keyboard acts
  let ids = 0;
  let reading = false;

  /** @returns {[number, number]} the first row that is drawn, and the one after the last */
  function inView() {
    const first = Math.min(Math.floor(element.scrollTop / ROW_HEIGHT), entries.length);
    return [Math.max(first - SPARE_ROWS, 0), Math.min(first + pageRows() + SPARE_ROWS, entries.length)];
  }

  /** @returns {number} */
  function pageRows() {
    return Math.floor(element.clientHeight / ROW_HEIGHT);
  }

  function draw() {
    const [first, end] = inView();
    const indexes = Array.from({ length: end - first }, (_, i) => first + i);
    if (active < first) indexes.unshift(active);
    else if (active >= end && entries[active]) indexes.push(active);
    const old = drawn;
    drawn = new Map(indexes.map((i) => [entries[i].key, old.get(entries[i].key) ?? newRow()]));
    for (const [key, row] of old) if (!drawn.has(key)) row.element.remove();
    let next = rows.firstChild;
    for (const i of indexes) {
      const row = drawRow(i);
      if (row === next) next = row.nextSibling;
      else rows.insertBefore(row, next);
    }
    element.setAttribute("aria-activedescendant", drawn.get(entries[active]?.key)?.element.id ?? "");
    if (source?.loaded && !reading) {
      reading = true;
      Promise.resolve(source.loadUntil?.(() => inView()[1] + READ_AHEAD < entries.length)).finally(() => (reading = false));
    }
  }

  /** @returns {{element: HTMLElement, entry?: Entry}} */
  function newRow() {
    return { element: h("a", { id: `key-row-${ids++}`, role: "option", tabindex: -1, draggable: "false" }) };
  }

  /**
   * @param {number} index
   * @returns {HTMLElement} the same element for a key as long as it is in view, so that a click is not lost
   */
  function drawRow(index) {
    const row = /** @type {{element: HTMLElement, entry?: Entry}} */ (drawn.get(entries[index].key));
    if (row.entry !== entries[index]) {
      const { href, selected, content } = describe((row.entry = entries[index]), neighboursOf(entries, index));
      row.element.setAttribute("href", href);
      row.element.setAttribute("aria-selected", String(selected));
      redraw(row.element, ...content);
    }
    row.element.style.top = `${index * ROW_HEIGHT}px`;
    row.element.classList.toggle("active", index === active);
    row.element.setAttribute("aria-posinset", String(index + 1));
    row.element.setAttribute("aria-setsize", String(source?.complete ? entries.length : -1));
    return row.element;
  }

  element.addEventListener("focusin", ({ target }) => {
    if (target === element) return;
    active = Number(/** @type {Element} */ (target).getAttribute("aria-posinset")) - 1;
    element.focus({ preventScroll: true });
  });
  const resizes = new ResizeObserver(draw);
  resizes.observe(element);
  signal.addEventListener("abort", () => resizes.disconnect());

  return {
    element, inView, pageRows,
    active: () => active,

    /**
     * Shows the rows of a source. If it is the same as before, the first row in view and the active one stay.
     * @param {Source} next
     */
    show(next) {
      const top = next === source ? element.scrollTop : 0;
      /** @type {(index: number) => number} */
      const moved = (index) => {
        const now = entries[index] ? next.locate(entries[index].key) : -1;
        return Math.max(Math.min(now < 0 ? index : now, next.entries.length - 1), 0);
      };
      const first = Math.floor(top / ROW_HEIGHT);
      const wanted = top && top + (moved(first) - first) * ROW_HEIGHT; // at the very top, new rows come into view
      active = next === source ? moved(active) : 0;
      [source, entries] = [next, next.entries];
      rows.style.height = `${entries.length * ROW_HEIGHT}px`;
      if (wanted !== element.scrollTop) element.scrollTop = wanted;
      draw();
    },

    /** Describes all rows anew. */
    refresh() {
      for (const row of drawn.values()) row.entry = undefined;
      draw();
    },

    /**
     * Makes a row the active one, and scrolls it into view.
     * @param {number} index
     * @param {boolean} [centered] if it is not in view yet
     */
    activate(index, centered) {
      active = Math.max(Math.min(index, entries.length - 1), 0);
      const [most, least] = [active * ROW_HEIGHT, (active + 1) * ROW_HEIGHT - element.clientHeight];
      const top = Math.min(Math.max(element.scrollTop, least), most);
      if (top !== element.scrollTop) element.scrollTop = centered ? (least + most) / 2 : top;
      draw();
    },
  };
}
