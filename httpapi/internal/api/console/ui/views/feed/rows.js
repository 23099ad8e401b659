// The rows of the feed, newest first. Their number is bounded, and those that do not fit are counted.

import { fromBase64, printable, toText } from "../../core/bytes.js";
import { h } from "../../core/dom.js";
import { formatBytes, formatTime } from "../../core/format.js";
import { href, keyHref } from "../../core/router.js";
import { badge } from "../../core/widgets.js";
import { clippedName } from "../keys/names.js";
import { PREVIEW_CHECKED, looksSecret, mask } from "../value/secrets.js";

/** @typedef {import("../../core/api.js").Api} Api */
/** @typedef {import("../keys/changes.js").Change} Change */

export const MOST_ROWS = 500;
const PREVIEW = 160; // characters

/**
 * @param {Api} api
 * @param {Change} change
 * @returns {HTMLElement}
 */
export function changeRow(api, { action, removes, entry, node }) {
  const created = action === "create" || node.version === 1;
  const number = node.modifiedIndex ?? node.modRevision;
  const link = entry.dir ? href("keys", { api, dir: entry.key }) : keyHref(api, entry.key);
  return h("li", {},
    arrival(),
    h("span", {}, badge(action === "expire" ? "warn" : removes ? "bad" : created ? "good" : "info", action)),
    h("a", { class: "clip mono", href: link }, clippedName(printable(entry.key))),
    h("span", { class: "clip mono muted" }, entry.dir ? h("i", {}, "directory") : !removes && preview(entry.key, node)),
    h("small", { class: "number", title: api === "v2" ? "Index" : "Revision" }, number));
}

/** @returns {HTMLElement} the row that stands for changes that the server no longer has */
export function gapRow() {
  return h("li", { class: "feed-gap warn" }, arrival(), h("span", {}, "Changes may be missing here, because they are no longer in the server's history."));
}

/** @returns {HTMLElement} the present time, since the API does not say when a change was made */
function arrival() {
  const now = new Date();
  return h("time", { class: "number muted", datetime: now.toISOString(), title: "Time received by the browser" }, formatTime(now).slice("2026-03-01 ".length));
}

/**
 * @param {string} key
 * @param {Change["node"]} node
 * @returns {string | HTMLElement} the beginning of its value. It is a copy, so that no large value stays in memory
 */
function preview(key, { value = "", valueBase64, encoding }) {
  const base64 = encoding === "base64" ? value : valueBase64;
  if (looksSecret(key, base64 === undefined ? value.slice(0, PREVIEW_CHECKED) : fromBase64(base64.slice(0, PREVIEW_CHECKED)))) return mask();
  const bytes = base64 === undefined ? undefined : fromBase64(base64.slice(0, 4 * PREVIEW));
  const cut = base64?.length > 4 * PREVIEW ? [0, 1, 2, 3] : [0]; // the cut may split a character
  const text = bytes ? cut.map((n) => toText(bytes.subarray(0, bytes.length - n))).find((t) => t !== undefined) : value;
  if (text === undefined) return h("i", {}, `binary, ${formatBytes(Math.floor(base64.replace(/=+$/, "").length * 3 / 4))}`);
  const start = [...text.slice(0, 2 * PREVIEW + 2)];
  return printable(start.slice(0, PREVIEW).join("").replace(/\s+/g, " ")) + (start.length > PREVIEW ? "…" : "");
}
