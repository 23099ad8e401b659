// The children of a directory as bars, as "witanctl du" lists them. Counting reads every key, so it is never polled.

import { fetchJSON } from "../../core/api.js";
import { fromBase64, printable, toKey } from "../../core/bytes.js";
import { curlButton } from "../../core/curl.js";
import { h } from "../../core/dom.js";
import { formatBytes, formatCount } from "../../core/format.js";
import { icon } from "../../core/icons.js";
import { href, keyHref } from "../../core/router.js";
import { mayBelow, readable } from "../../core/session.js";
import { markSpaces } from "../../core/spaces.js";
import { card, empty, linkGroup, table } from "../../core/widgets.js";
import { breadcrumbs } from "../keys/controls.js";
import { clean, nameIn, prefixOf } from "../keys/paths.js";
import { elsewhere, noAccess } from "../users/account.js";

/**
 * openapi.yaml describes these as Usage.
 * @typedef {{keys: number, bytes: number, changes: number}} Counts
 * @typedef {Counts & {prefix: string, prefixBase64?: string, dir?: boolean}} Part
 * @typedef {{total: Counts, children: Part[], rest: Counts, mostChanged: Part[], approximate?: boolean}} Usage
 */

/** @type {[keyof Counts, string][]} */
const MEASURES = [["bytes", "Size"], ["keys", "Keys"], ["changes", "Changes"]];
const ROWS = 50;

/** @type {(part: Part) => string} */
const keyOf = ({ prefix, prefixBase64 }) => (prefixBase64 ? toKey(fromBase64(prefixBase64)) : prefix);

/**
 * @param {import("../../core/api.js").Api} api
 * @param {import("../../core/router.js").Params} params dir and sort
 * @param {() => void} refresh
 * @param {AbortSignal} signal
 * @returns {Promise<import("../../core/dom.js").Child>}
 */
export async function sizes(api, params, refresh, signal) {
  if (!readable(api).length) return noAccess(api, "keys", elsewhere(api, "usage"));
  const dir = clean(api, params.dir ?? ""), [sort] = MEASURES.find(([name]) => name === params.sort) ?? MEASURES[0];
  const call = { path: `${api}/usage`, query: { prefix: prefixOf(api, dir), sort, limit: ROWS } };
  /** @type {Usage} */
  const { total, children, rest, mostChanged, approximate } = await fetchJSON(call, signal);
  const link = (/** @type {string} */ to, by = sort) => href("usage", { api, dir: to, sort: by });

  /** @type {(name: HTMLElement, counts: Counts) => import("../../core/dom.js").Child[]} */
  const row = (name, counts) => {
    const share = 100 * counts[sort] / (total[sort] || 1), bar = h("div", { class: "usage-bar" }, name, h("small", { class: "number" }, `${Math.round(share)}%`));
    bar.style.setProperty("--share", `${share}%`);
    return [bar, formatBytes(counts.bytes), formatCount(counts.keys), formatCount(counts.changes)];
  };
  const rows = children.map((part) => row(h("a", { class: "mono", href: part.dir ? link(keyOf(part)) : keyHref(api, keyOf(part)) },
    icon(part.dir ? "folder" : "file"), nameIn(api, dir, keyOf(part)) ? h("span", {}, markSpaces(nameIn(api, dir, keyOf(part)))) : h("i", {}, "(the prefix itself)")), part));
  if (rest.keys || rest.changes) rows.push(row(h("i", {}, "All others"), rest));

  return [
    h("section", { class: "card items usage-sizes" },
      h("div", { class: "card-header" }, h("nav", { class: "crumbs", "aria-label": "Directory" }, breadcrumbs({ api, dir }, link)),
        linkGroup("Sort by", MEASURES.map(([by, title]) => [title, link(dir, by), by === sort]), "segments")),
      rows.length ? table(["Name", ...MEASURES.map(([, title]) => title)], rows) : empty("No keys here", elsewhere(api, "usage")),
      h("div", { class: "pager" },
        h("small", {}, `${formatBytes(total.bytes)} in ${formatCount(total.keys, "key")}, and ${formatCount(total.changes, "change")} in the history.`,
          !mayBelow(api, "read", dir) && " Only keys that you can read are counted.", approximate && " Some figures are approximate."),
        curlButton(() => call), h("button", { onclick: refresh }, "Refresh"))),
    mostChanged.length > 0 && card("Most changed keys", null, table(["Key", "Changes"], mostChanged.map((part) =>
      [h("a", { class: "mono", href: href("keys", { api, key: keyOf(part), tab: "history" }) }, printable(keyOf(part))), formatCount(part.changes)]))),
  ];
}
