// The live feed: the choice of an API and a prefix, and the changes below it.

import { printable } from "../../core/bytes.js";
import { fill, h } from "../../core/dom.js";
import { go, href } from "../../core/router.js";
import { mayBelow, readable } from "../../core/session.js";
import { empty } from "../../core/widgets.js";
import { lineForm, markApisWithKeys, showApiSwitch } from "../keys/controls.js";
import { clean } from "../keys/paths.js";
import { withApi } from "../keys/place.js";
import { elsewhere, noAccess } from "../users/account.js";
import { feedCard } from "./feed.js";

/** @typedef {import("../../core/api.js").Api} Api */

/** @type {import("../../core/router.js").Mount} */
export function mount(root, params, signal) {
  let life = new AbortController();
  /** @type {import("../../core/router.js").Query} */
  let shown = {};
  const form = lineForm("folder", "Prefix", (prefix) => go(href("feed", { ...shown, prefix })));
  const hidden = h("input", { type: "checkbox", onchange: () => go(href("feed", { ...shown, hidden: !shown.hidden })) });
  const hiddenLabel = h("label", {}, hidden, "Hidden keys");
  const [apis, content] = [h("div"), h("div", {}, h("p", { class: "empty" }, "Loading…"))];

  /** @param {import("../../core/router.js").Params} now */
  function update(now) {
    life.abort();
    const until = (life = new AbortController()).signal;
    withApi("feed", now, () => until.aborted, (api) => show(api, now, until));
  }

  /**
   * @param {Api} api
   * @param {import("../../core/router.js").Params} now
   * @param {AbortSignal} until
   */
  function show(api, now, until) {
    const allowed = readable(api).filter(({ below }) => below).map(({ key }) => key);
    const prefix = clean(api, now.prefix ?? allowed[0] ?? "");
    hidden.checked = api === "v2" && now.hidden === "true";
    hiddenLabel.hidden = api !== "v2";
    form.input.value = prefix;
    shown = { api, prefix, hidden: hidden.checked };
    showApiSwitch(apis, "feed", api);
    markApisWithKeys(apis);
    fill(content, mayBelow(api, "read", prefix) ? feedCard(api, prefix, hidden.checked, until) : h("section", { class: "card" }, refusal(api, allowed)));
  }

  fill(root,
    h("div", { class: "page-header key-header" },
      h("div", { class: "row" }, h("h1", {}, "Live feed"), apis), h("div", { class: "row" }, hiddenLabel, form.element)),
    content);
  signal.addEventListener("abort", () => life.abort());
  update(params);
  return { update };
}

/**
 * @param {Api} api
 * @param {string[]} allowed prefixes
 * @returns {HTMLElement}
 */
function refusal(api, allowed) {
  if (!readable(api).length) return noAccess(api, "keys", elsewhere(api, "feed"));
  return empty("You do not have permission to read all keys with this prefix",
    allowed.map((prefix) => h("a", { href: href("feed", { api, prefix }) }, `Watch ${printable(prefix)}`)));
}
