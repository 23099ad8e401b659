// The controls around the list: the choice of the API, jump, search, and breadcrumbs.

import { fill, h, redraw } from "../../core/dom.js";
import { icon } from "../../core/icons.js";
import { go, href } from "../../core/router.js";
import { APIS } from "../../core/session.js";
import { linkGroup } from "../../core/widgets.js";
import { clippedName } from "./names.js";
import { ROOT, nameIn, parentOf } from "./paths.js";
import { hasKeys, placeHref, resolve } from "./place.js";

/** @typedef {import("./place.js").Place} Place */
/** @typedef {{element: HTMLElement, show: (place: Place) => void}} Control */

/**
 * @param {HTMLElement} holder keeps its links, and so the focus
 * @param {string} view
 * @param {import("../../core/api.js").Api} current
 */
export function showApiSwitch(holder, view, current) {
  if (!holder.firstChild) fill(holder, linkGroup("API", APIS.map((api) => [api, href(view, { api }), false]), "segments"));
  holder.querySelectorAll("a").forEach((link, i) => link.setAttribute("aria-current", String(APIS[i] === current)));
}

/**
 * Asks once which API has keys, and shows it.
 * @param {HTMLElement} holder of the switch
 */
export function markApisWithKeys(holder) {
  for (const api of APIS) markApi(holder, api);
}

/**
 * Shows whether an API has keys. An earlier answer that comes late is dropped.
 * @param {HTMLElement} holder of the switch
 * @param {import("../../core/api.js").Api} api
 * @param {boolean} [known] whether it has keys; without it, the server is asked
 * @returns {Promise<void>}
 */
export async function markApi(holder, api, known) {
  const link = holder.querySelectorAll("a")[APIS.indexOf(api)];
  const question = String(Number(link.dataset.question ?? 0) + 1);
  link.dataset.question = question;
  const found = known ?? await hasKeys(api);
  if (question !== link.dataset.question) return;
  link.title = found === undefined ? "" : `${api} has ${found ? "keys" : "no keys"}`;
  redraw(link, api, found ? h("span", { class: "api-dot", role: "img", "aria-label": "has keys" }) : found === false && h("small", {}, " empty"));
}

/**
 * @param {import("../../core/icons.js").IconName} picture
 * @param {string} label
 * @param {(text: string) => unknown} submit
 * @returns {{element: HTMLFormElement, input: HTMLInputElement}} a form of one line
 */
export function lineForm(picture, label, submit) {
  const input = h("input", { "aria-label": label, placeholder: label, autocomplete: "off", autocapitalize: "off", spellcheck: "false", enterkeyhint: "go" });
  const element = h("form", { class: "line-form" }, icon(picture), input);
  element.onsubmit = (event) => {
    event.preventDefault();
    submit(input.value);
  };
  return { element, input };
}

/**
 * @param {() => Place} here
 * @param {HTMLElement} list gets the focus afterwards
 * @returns {HTMLElement}
 */
export function jumpForm(here, list) {
  const { element, input } = lineForm("move", "Go to path", async (text) => {
    const from = here();
    const address = await resolve(from, text);
    if (here() !== from || !element.isConnected) return; // the user has gone elsewhere meanwhile
    input.value = "";
    list.focus();
    go(address);
  });
  return element;
}

/**
 * @param {() => Place} here
 * @param {() => void} again repeats the present search, whose address would not change
 * @param {AbortSignal} signal
 * @returns {Control & {options: HTMLElement}} the options belong above the results
 */
export function searchForm(here, again, signal) {
  const where = h("select", { "aria-label": "Search in" },
    [["", "Keys and values"], ["key", "Keys"], ["value", "Values"], ["glob", "Key pattern, with * and ?"]].map(([value, title]) => h("option", { value }, title)));
  const exact = h("input", { type: "checkbox" });
  /** @type {(q: string) => void} */
  const run = (q) => {
    const scope = where.value === "glob" ? { in: "key", match: "glob" } : { in: where.value || undefined };
    const address = placeHref({ ...here(), key: undefined, search: q ? { q, ...scope, case: exact.checked ? "exact" : undefined } : {} });
    if (q && address === placeHref({ ...here(), key: undefined })) again();
    go(address);
  };
  const { element, input } = lineForm("search", "Search this directory", run);
  element.setAttribute("role", "search");
  input.setAttribute("aria-keyshortcuts", "/");
  input.onkeydown = (event) => {
    if (event.key === "Escape") run((input.value = ""));
  };
  document.addEventListener("keydown", (event) => {
    const typing = event.target instanceof Element && event.target.closest("input, textarea, select, dialog");
    if (event.key !== "/" || typing || event.ctrlKey || event.metaKey) return;
    event.preventDefault();
    input.focus();
    input.select();
  }, { signal });
  const end = h("button", { type: "button", class: "quiet", "aria-label": "Clear the search", onclick: () => { input.focus(); run(""); } }, icon("close"));
  const options = h("div", { class: "row search-options", onchange: () => run(here().search.q ?? "") }, where, h("label", {}, exact, "Match case"), end);
  return {
    element, options,
    show({ search }) {
      input.value = search.q ?? "";
      where.value = search.match === "glob" ? "glob" : ["key", "value"].find((value) => value === search.in) ?? "";
      exact.checked = search.case === "exact";
      options.hidden = !search.q;
    },
  };
}

/**
 * @param {Pick<Place, "api" | "dir">} place
 * @param {(dir: string) => string} link
 * @returns {HTMLElement}
 */
export function breadcrumbs(place, link) {
  const { api } = place;
  const dirs = [place.dir];
  while (dirs[0] !== ROOT[api]) dirs.unshift(parentOf(api, dirs[0]));
  return h("ol", {}, dirs.map((dir, i) => {
    const name = i ? nameIn(api, dirs[i - 1], dir) : "All keys";
    return h("li", {}, i > 0 && icon("chevron"),
      h("a", { href: link(dir), "aria-current": dir === place.dir ? "location" : undefined }, clippedName(name)));
  }));
}
