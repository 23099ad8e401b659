// The form that finds a lock or an election that no route lists, in either API.

import { printable } from "../../core/bytes.js";
import { fill, h } from "../../core/dom.js";
import { go, href } from "../../core/router.js";
import { APIS, mayBelow } from "../../core/session.js";
import { card, errorNotice, notice } from "../../core/widgets.js";
import { clean } from "../keys/paths.js";
import { readLine } from "./contenders.js";

/** @typedef {{api: import("../../core/api.js").Api, dir: string}} Place */

/**
 * @param {string} parent the directory of a v2 name that does not begin with a slash
 * @param {HTMLElement} advice
 * @param {AbortSignal} signal
 * @returns {HTMLElement}
 */
export function findCard(parent, advice, signal) {
  const name = h("input", { "aria-label": "Name or directory", placeholder: "Name or directory", required: true, spellcheck: "false" });
  const form = h("form", { class: "row other-lock" }, name, h("button", {}, "Show"));
  const result = h("div", { role: "status" });
  form.onsubmit = async (event) => {
    event.preventDefault();
    const places = APIS.map((api) => ({ api, dir: api === "v2" ? clean(api, name.value.replace(/^(?!\/)/, `${parent}/`)) : name.value }))
      .filter(({ api, dir }) => mayBelow(api, "read", api === "v2" ? dir : `${dir}/`));
    try {
      const lines = await Promise.all(places.map(({ api, dir }) => readLine(api, dir, signal)));
      const found = places.filter((_, i) => lines[i].holders.length > 0);
      if (found.length === 1) go(addressOf(found[0]));
      else fill(result, outcome(places, found));
    } catch (error) {
      fill(result, errorNotice(error));
    }
  };
  return card("Find a lock or election", form, h("div", { class: "card-body stack" }, advice, result));
}

/** @type {(place: Place) => string} */
const addressOf = ({ api, dir }) => href("in-use", { api, lock: dir });

/** @type {(searched: Place[], found: Place[]) => HTMLElement} unless exactly one was found */
function outcome(searched, found) {
  if (searched.length === 0) return notice("plain", "Your roles do not allow reading the keys of this name.");
  const links = searched.map((place, i) => [i > 0 && " or ", h("a", { href: addressOf(place) }, `${printable(place.dir)} in ${place.api}`)]);
  return notice("info", found.length > 0 ? "Both APIs have this name. Choose " : "Nobody holds ", links, ".");
}
