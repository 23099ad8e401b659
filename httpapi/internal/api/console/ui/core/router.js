// A view and its state are the fragment of the URL, as in #/keys?api=v2&key=/app/color. So the console
// works below any path, and the server needs no route for a view.

import { percentDecode, percentEncode } from "./bytes.js";

/** @typedef {Record<string, string | undefined>} Params */
/** @typedef {Record<string, string | number | boolean | string[] | undefined>} Query undefined and false are left out */
/** @typedef {{update: (params: Params) => void}} View a view that follows its URL without being mounted again */
/** @typedef {(root: HTMLElement, params: Params, signal: AbortSignal) => View | void} Mount shows a view until signal ends */

/** @returns {{name: string, params: Params}} */
export function currentRoute() {
  const [, name, query] = /** @type {string[]} */ (/^#?\/?([^?]*)\??(.*)$/.exec(location.hash));
  /** @type {Params} */
  const params = Object.create(null);
  for (const [, key, value] of query.matchAll(/([^&=]+)=?([^&]*)/g)) params[key] = percentDecode(value);
  return { name: name || "keys", params };
}

/**
 * @param {string} name of a view
 * @param {Query} [params]
 * @returns {string}
 */
export function href(name, params) {
  return `#/${name}${queryString(params)}`;
}

/**
 * @param {import("./api.js").Api} api
 * @param {string} key
 * @returns {string} the address of the view that shows the key
 */
export function keyHref(api, key) {
  return href("keys", { api, key });
}

/** @type {Set<string>} the URLs to which go has led, until their hashchange events arrive */
const requested = new Set();
const navigations = new EventTarget();

addEventListener("hashchange", ({ newURL }) => {
  if (!requested.delete(newURL)) navigations.dispatchEvent(new Event("user"));
});

/** @param {() => void} listener is called when the URL is changed by Back, a link or the address bar, and not by go */
export function onUserNavigation(listener) {
  navigations.addEventListener("user", listener);
}

/**
 * @param {string} address a result of href
 * @param {{replace?: boolean}} options replace leaves no entry for Back
 */
export function go(address, { replace = false } = {}) {
  const before = location.href;
  if (replace) location.replace(address);
  else location.assign(address);
  if (location.href !== before) requested.add(location.href);
}

/**
 * @param {Query} query
 * @returns {string} with its "?", or empty
 */
export function queryString(query = {}) {
  const pairs = Object.entries(query).flatMap(([name, values]) =>
    values === undefined || values === false ? [] : [values].flat().map((value) => `${name}=${percentEncode(String(value))}`));
  return pairs.length ? `?${pairs.join("&")}` : "";
}
