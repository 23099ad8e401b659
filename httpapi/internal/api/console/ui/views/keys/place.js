// Where in the keys the user is: what the URL says, the URLs of other places, and where to begin.

import { fetchJSON, keyPath } from "../../core/api.js";
import { go, href } from "../../core/router.js";
import { APIS, callers, mayBelow, needsSignIn, readable } from "../../core/session.js";
import { readPage } from "./pages.js";
import { ROOT, clean, dirOf, prefixOf } from "./paths.js";

/** @typedef {import("../../core/api.js").Api} Api */
/** @typedef {import("../../core/router.js").Params} Params */

/**
 * @typedef {object} Place
 * @property {Api} api
 * @property {string} dir
 * @property {string} [key] the one that is selected, below dir
 * @property {boolean} hidden v2's hidden keys are listed
 * @property {Params} search q, in, match and case, as the API takes them
 */

/** @type {Api | undefined} */
let lastApi;

/**
 * Calls show with the API that the URL names. A URL that names none is replaced by one that does, unless
 * the user may read nothing there: then the choice stays open until after the sign-in.
 * @param {string} view
 * @param {Params} params
 * @param {() => boolean} superseded whether the user has gone elsewhere meanwhile
 * @param {(api: Api) => void} show
 * @returns {Promise<void>}
 */
export async function withApi(view, params, superseded, show) {
  const named = APIS.find((name) => name === params.api);
  if (named) return show((lastApi = named));
  const api = await defaultApi();
  if (superseded()) return;
  if (readable(api).length) go(href(view, { ...params, api }), { replace: true });
  else show(api);
}

/** @returns {Promise<Api>} the API that was shown last, or else the first that has keys for the user, or may have after a sign-in */
async function defaultApi() {
  if (lastApi && readable(lastApi).length) return lastApi;
  const [open, guarded] = [APIS.filter((api) => readable(api).length), APIS.filter(needsSignIn)];
  for (const api of open.length + guarded.length > 1 ? open : []) {
    if (!mayBelow(api, "read", ROOT[api]) || ((await hasKeys(api)) ?? api === "v2")) return api;
  }
  return guarded[0] ?? open[0] ?? APIS.find((api) => callers[api].enabled) ?? "v2";
}

/**
 * @param {Api} api
 * @returns {Promise<boolean | undefined>} undefined if the user may not know, or after an error
 */
export async function hasKeys(api) {
  if (!mayBelow(api, "read", ROOT[api])) return undefined;
  return readPage(api, ROOT[api], { limit: 1, serializable: api === "v3" }).then((page) => page.entries.length > 0, () => undefined);
}

/**
 * @param {Api} api
 * @param {Params} params
 * @returns {Place}
 */
export function placeOf(api, params) {
  const named = params.key ? clean(api, params.key) : ROOT[api];
  const key = named === ROOT[api] ? undefined : named;
  let dir = params.dir === undefined ? undefined : clean(api, params.dir);
  if (key !== undefined && (dir === undefined || !key.startsWith(prefixOf(api, dir)))) dir = dirOf(api, key);
  const search = params.q ? { q: params.q, in: params.in, match: params.match, case: params.case } : {};
  return { api, dir: dir ?? startOf(api), key, hidden: api === "v2" && params.hidden === "true", search };
}

/**
 * @param {Api} api
 * @returns {string} the root, or the only directory that the caller may read
 */
export function startOf(api) {
  const [only, ...others] = readable(api);
  return only?.below && !others.length ? clean(api, only.key) : ROOT[api];
}

/**
 * @param {Place} place
 * @returns {string}
 */
export function placeHref({ api, dir, key, hidden, search }) {
  return href("keys", { api, dir: key !== undefined && dir === dirOf(api, key) ? undefined : dir, key, hidden, ...search });
}

/**
 * @param {Place} place
 * @param {string} dir
 * @returns {string}
 */
export function dirHref(place, dir) {
  return placeHref({ ...place, dir: clean(place.api, dir), key: undefined, search: {} });
}

/**
 * @param {Place} place
 * @param {string} text a path as the user has typed it
 * @returns {Promise<string>} the address of the directory or the key that it means
 */
export async function resolve(place, text) {
  const { api } = place;
  const path = clean(api, text);
  const dir = await directoryAt(api, path).catch(() => undefined);
  return dir === undefined ? placeHref({ ...place, dir: dirOf(api, path), key: path, search: {} }) : dirHref(place, dir);
}

/**
 * In v3 a key comes before a directory of the same name, and that before any other prefix.
 * @param {Api} api
 * @param {string} path
 * @returns {Promise<string | undefined>}
 */
async function directoryAt(api, path) {
  if (path === ROOT[api] || path.endsWith("/")) return path;
  if (api === "v2") return mayBelow(api, "read", path) && !(await readPage(api, path, { limit: 1 })).missing ? path : undefined;
  /** @type {(prefix: string) => Promise<Record<string, string> | undefined>} */
  const firstKey = async (prefix) => (mayBelow(api, "read", prefix) && !/^\.\.?$/.test(prefix) // a browser cannot send those two
    ? (await fetchJSON({ path: keyPath(api, prefix), query: { prefix: true, keysOnly: true, limit: 1 } })).kvs[0] : undefined);
  const first = await firstKey(path);
  if (first?.key === path) return undefined;
  if (await firstKey(`${path}/`)) return `${path}/`;
  return first && path;
}
