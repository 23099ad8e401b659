// The values of one directory as a table, one page at a time.

import { fill, h, redraw } from "../../core/dom.js";
import { formatBytes } from "../../core/format.js";
import { icon } from "../../core/icons.js";
import { repeat } from "../../core/loop.js";
import { empty, messageOf, notice, table } from "../../core/widgets.js";
import { summaryOf } from "../value/viewer.js";
import { clippedName, neighboursOf } from "./names.js";
import { readPage } from "./pages.js";
import { childOf, compareKeys, nameIn } from "./paths.js";
import { dirHref, placeHref } from "./place.js";

const ROWS = 50;
const PAGE_BYTES = 1 << 20; // v3 has no such parameter, and ends a page at 4 MiB

// While keys keep changing, a page is read again after a pause that grows with its size.
const PAUSE = 500;
const BYTES_PER_MILLISECOND = 256;

/**
 * @param {HTMLElement} root
 * @param {import("./place.js").Place} place
 * @param {AbortSignal} signal
 * @returns {{changed: import("./source.js").Observer["changed"]}}
 */
export function mountTable(root, place, signal) {
  const { api, dir, hidden } = place;
  const starts = [""]; // for each page up to the one that is shown, the key after which it begins
  /** @type {string | undefined} */
  let next;
  /** @type {number | undefined} a member of v2 may lag behind the one that told of a change */
  let minIndex;
  let listed = new Set();
  let stale = true, turned = false, earliest = 0;

  const loading = h("p", { class: "empty" }, "Loading…");
  const problem = h("div", { role: "status" }), body = h("div", { class: "key-values" }, loading);
  const back = h("button", { class: "quiet", onclick: () => starts.length > 1 && turn(() => starts.pop()) }, icon("back"), "Previous");
  const forward = h("button", { class: "quiet", onclick: () => next !== undefined && turn(() => starts.push(next ?? "")) }, "Next", icon("chevron"));
  const number = h("span", { class: "muted number" }), pager = h("div", { class: "row", hidden: true }, back, number, forward);
  fill(root, h("div", { class: "card-header" }, h("h2", {}, "Values"), pager), problem, body);
  // A narrow window does not show this pane.
  repeat(signal, 100, (until) => stale && performance.now() >= earliest && root.offsetParent && load(until), (error) => {
    redraw(problem, notice("warn", messageOf(error)));
    loading.remove();
  });

  return {
    changed(changes) {
      minIndex = changes && (changes.at(-1)?.node.modifiedIndex ?? minIndex);
      stale ||= !changes || changes.some(concernsPage);
    },
  };

  /** @type {(change: import("./changes.js").Change) => boolean} */
  function concernsPage({ entry, removes }) {
    const child = childOf(api, dir, entry.key);
    if (!child) return true;
    const isInPage = compareKeys(child.key, starts[starts.length - 1]) > 0 && (next === undefined || compareKeys(child.key, next) <= 0);
    return isInPage && (!child.dir || removes || !listed.has(child.key));
  }

  /** @param {() => unknown} move */
  function turn(move) {
    move();
    [next, stale, turned, earliest] = [undefined, true, true, 0];
  }

  /** @type {(until: AbortSignal) => Promise<void>} */
  async function load(until) {
    const after = starts.at(-1), only = api === "v2" && { encoding: "base64", maxBytes: PAGE_BYTES, minIndex };
    stale = false;
    const page = await readPage(api, dir, { after, hidden, limit: ROWS, keysOnly: false, ...only }, until).catch((error) => {
      stale = true;
      throw error;
    });
    if (after !== starts.at(-1)) return;
    const { entries } = page, names = entries.map(({ key }) => nameIn(api, dir, key));
    [next, listed] = [page.next, new Set(entries.map(({ key }) => key))];
    earliest = performance.now() + PAUSE + entries.reduce((sum, { value }) => sum + (value?.length ?? 0), 0) / BYTES_PER_MILLISECOND;
    const summaries = entries.map(({ key, value }) => summaryOf(key, value));
    const longestName = Math.max(8, ...names.map((name) => name.length)), longestValue = Math.max(8, ...summaries.map((summary) => summary.textContent?.length ?? 0));
    body.style.setProperty("--names", `${Math.min(Math.max(85 * longestName / (longestName + Math.min(longestValue, 50)), 25), 62)}%`);
    fill(problem);
    redraw(body, !entries.length ? empty("No values here") : table(["Name", "Value", "Size"], entries.map(({ key, value }, i) => [
      h("a", { href: value ? placeHref({ ...place, key }) : dirHref(place, key) },
        names[i] ? clippedName(names[i], neighboursOf(names, i)) : h("i", {}, "(the prefix itself)")),
      summaries[i],
      value && h("span", { class: "muted number" }, formatBytes(value.length)),
    ])));
    if (turned) body.scrollTop = 0;
    turned = false;
    pager.hidden = starts.length === 1 && next === undefined;
    fill(number, `Page ${starts.length}`);
    back.ariaDisabled = String(starts.length === 1); // a disabled button would lose the focus
    forward.ariaDisabled = String(next === undefined);
  }
}
