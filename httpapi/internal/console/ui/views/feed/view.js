// The live feed: the choice of an API and a prefix, and the changes below it.

import { printable } from "../../core/bytes.js";
import { fill, h } from "../../core/dom.js";
import { go, href } from "../../core/router.js";
import { mayBelow, readable } from "../../core/session.js";
import { empty } from "../../core/widgets.js";
import { nothingReadable } from "../keys/blank.js";
import { apiSwitch, lineForm } from "../keys/controls.js";
import { ROOT, clean } from "../keys/paths.js";
import { apiOf, defaultApi } from "../keys/place.js";
import { feedCard } from "./feed.js";

/** @typedef {import("../../core/api.js").Api} Api */

/** @type {import("../../core/router.js").Mount} */
export function mount(root, params, signal) {
  const api = apiOf(params);
  if (!api) {
    fill(root, h("p", { class: "empty" }, "Loading…"));
    defaultApi().then((chosen) => signal.aborted || go(href("feed", { ...params, api: chosen }), { replace: true }));
    return;
  }
  const allowed = readable(api).filter(({ below }) => below).map(({ key }) => key);
  const prefix = clean(api, params.prefix ?? allowed[0] ?? "");
  const hidden = api === "v2" && params.hidden === "true";
  const form = lineForm("folder", api === "v2" ? "Directory" : "Prefix", (text) => go(href("feed", { api, prefix: text, hidden })));
  form.input.value = prefix;
  if (prefix === ROOT.v3) form.input.placeholder = "Prefix, or empty for all keys";
  const showHidden = h("input", { type: "checkbox", checked: hidden, onchange: () => go(href("feed", { api, prefix, hidden: !hidden })) });
  fill(root,
    h("div", { class: "page-header key-header" },
      h("div", { class: "row" }, h("h1", {}, "Live feed"), apiSwitch("feed", api)),
      h("div", { class: "row" }, api === "v2" && h("label", {}, showHidden, "Hidden keys"), form.element)),
    mayBelow(api, "read", prefix) ? feedCard(api, prefix, hidden, signal) : h("section", { class: "card" }, refusal(api, allowed)));
}

/**
 * @param {Api} api
 * @param {string[]} allowed prefixes
 * @returns {HTMLElement}
 */
function refusal(api, allowed) {
  if (!readable(api).length) return nothingReadable(api);
  return empty("You may not read all keys below this prefix",
    allowed.map((prefix) => h("a", { href: href("feed", { api, prefix }) }, `Follow ${printable(prefix)}`)));
}
