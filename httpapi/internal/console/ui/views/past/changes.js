// The list of a directory's changes in v2. A row shows its diff, and can be undone or gone back to.

import { fetchJSON } from "../../core/api.js";
import { fromBase64, percentEncode, printable } from "../../core/bytes.js";
import { fill, h } from "../../core/dom.js";
import { formatTime } from "../../core/format.js";
import { href } from "../../core/router.js";
import { mayBelow } from "../../core/session.js";
import { markSpaces } from "../../core/spaces.js";
import { empty, errorNotice, notice } from "../../core/widgets.js";
import { breadcrumbs } from "../keys/controls.js";
import { diffView } from "../value/diffview.js";
import { below } from "../value/dumpfile.js";
import { formatMoment } from "./moment.js";
import { rollBack } from "./rollback.js";
import { undo } from "./undo.js";

/** @typedef {import("./undo.js").Row} Row */
/** @typedef {{changes: Row[], next?: number, since: number, sinceTime?: string, busy?: string[]}} Page */

const MOST_KEYS = 50; // of a row
const SIGNS = { add: "+", change: "~", remove: "-" };

/** @type {(dir: string, query: import("../../core/router.js").Query, signal: AbortSignal) => Promise<Page>} */
const readChanges = (dir, query, signal) => fetchJSON({ path: `v2/changes${percentEncode(dir)}`, query: { quorum: true, ...query } }, signal);

/** @type {(dir: string, signal: AbortSignal, all?: boolean) => HTMLElement} */
export function changesCard(dir, signal, all = false) {
  const rows = h("div", { class: "import-changes past-rows", tabindex: -1, hidden: true }), end = h("div", { class: "row" }), busy = new Set();
  const card = h("section", { class: "card" },
    h("div", { class: "card-header" }, h("nav", { class: "crumbs", "aria-label": "Directory" }, breadcrumbs({ api: "v2", dir }, (other) => href("past", { dir: other })))),
    h("div", { class: "card-body stack" }, rows, end));
  const reload = (withBusy = all) => card.replaceWith(changesCard(dir, signal, withBusy));
  readMore();
  return card;

  /**
   * @param {number} [after]
   * @returns {Promise<unknown>}
   */
  async function readMore(after) {
    if (end.contains(document.activeElement)) rows.focus({ preventScroll: true });
    fill(end, h("p", { class: "muted" }, "Loading…"));
    try {
      const page = await readChanges(dir, { after, all, limit: 50 }, signal);
      for (const key of page.busy ?? []) busy.add(printable(key));
      if (page.next && !page.changes.length) return readMore(page.next);
      rows.append(...page.changes.map((change) => rowOf(dir, change, signal, reload)));
      if (!rows.firstChild) rows.replaceWith(empty("No change is known here"));
      rows.hidden = false;
      return fill(end, !!page.next && h("button", { onclick: () => readMore(page.next) }, "Show more"),
        h("small", {}, `Complete since ${page.since ? formatMoment("v2", { position: page.since, time: page.sinceTime }) : "the cluster began"}. Expiring keys are left out.`,
          busy.size > 0 && ` So are most changes of ${[...busy].join(", ")}.`),
        busy.size > 0 && h("button", { onclick: () => reload(true) }, "Include busy keys"));
    } catch (error) {
      return fill(end, errorNotice(error, () => readMore(after)));
    }
  }
}

/** @type {(dir: string, change: Row, signal: AbortSignal, reload: () => void) => HTMLElement} */
function rowOf(dir, { index, time, user, keys }, signal, reload) {
  /** @type {(k: Row["keys"][0]) => (HTMLElement | string)[]} */
  const label = (k) => [`${SIGNS[k.action]} `, ...markSpaces(printable(k.key.slice(below(dir).length) || k.key)), (k.new ?? k.old)?.dir ? "/" : "", k.new?.expires ? " (TTL)" : ""];
  const bytes = (/** @type {string | undefined} */ value) => (value === undefined ? value : fromBase64(value));
  const body = h("div", { class: "stack" }, "Loading…");
  const details = h("details", { class: "past-change" }, h("summary", {},
    h("span", { class: "number muted" }, index), h("span", { class: "number" }, time && formatTime(new Date(time))), user && h("strong", {}, printable(user)),
    h("span", { class: "clip mono" }, keys.slice(0, MOST_KEYS).map((k, i) => [i > 0 && "  ", ...label(k)]))), body);
  details.addEventListener("toggle", open, { once: true });
  return details;

  /** @returns {Promise<Row>} with its values */
  async function read() {
    const row = (await readChanges(dir, { index, values: true, encoding: "base64" }, signal)).changes.find((c) => c.index === index);
    if (!row) throw new Error("This change is no longer known.");
    return row;
  }

  /** Shows the diff. */
  async function open() {
    try {
      const row = await read();
      fill(body, mayBelow("v2", "write", dir) && h("div", { class: "row" },
        h("button", { class: "primary", onclick: () => undo(dir, index, read, reload) }, "Undo this change"),
        h("button", { onclick: () => rollBack("v2", dir, { position: index, time }) }, "Go back to here")),
      row.keys.slice(0, MOST_KEYS).map((k) => h("div", {}, h("div", { class: "mono" }, label(k)),
        k.old?.unknown || k.new?.unknown ? h("small", {}, "A value was forgotten, or is not kept.")
          : (k.old?.value || k.new?.value) && diffView(k.key, bytes(k.old?.value), bytes(k.new?.value)))),
      row.keys.length > MOST_KEYS && h("small", {}, `The first ${MOST_KEYS} of ${row.keys.length} keys are listed.`),
      row.incomplete && notice("warn", "It may have changed more keys, whose versions were evicted."));
    } catch (error) {
      fill(body, errorNotice(error, open));
    }
  }
}

/** @type {(dir: string, index: number, signal: AbortSignal) => Promise<HTMLElement | undefined>} only advice, so it never fails */
export async function batchNotice(dir, index, signal) {
  const row = (await readChanges(dir, { index }, signal).catch(() => undefined))?.changes.find((c) => index < c.index && c.keys.length > 1);
  return row && notice("warn", `This index is inside the batch from ${row.firstIndex} to ${row.index}. Enter ${row.firstIndex - 1} for the state before it, or ${row.index} for the state after it.`);
}
