// Keys as paths. A directory of v2 is "/" or "/a/b". One of v3 is a prefix such as "" or "a/b/", in which
// every slash counts: "a//b" has a directory without a name, and the key "a/" lies in the directory "a/".

import { printable, toBytes } from "../../core/bytes.js";

/** @typedef {import("../../core/api.js").Api} Api */

/** @type {Record<Api, string>} */
export const ROOT = { v2: "/", v3: "" };

/**
 * @param {Api} api
 * @param {string} path
 * @returns {string} as the server reads it: v2 resolves "." and "..", and drops needless slashes
 */
export function clean(api, path) {
  if (api === "v3") return path;
  const names = [];
  for (const name of path.split("/")) {
    if (name === "..") names.pop();
    else if (name && name !== ".") names.push(name);
  }
  return `/${names.join("/")}`;
}

/**
 * @param {Api} api
 * @param {string} key
 * @returns {string} the directory that lists the key
 */
export function dirOf(api, key) {
  const slash = key.lastIndexOf("/");
  return api === "v2" ? key.slice(0, slash) || "/" : key.slice(0, slash + 1);
}

/**
 * @param {Api} api
 * @param {string} dir
 * @returns {string}
 */
export function parentOf(api, dir) {
  return dirOf(api, api === "v2" ? dir : dir.slice(0, -1));
}

/**
 * @param {Api} api
 * @param {string} dir
 * @returns {string} what all keys below dir begin with
 */
export function prefixOf(api, dir) {
  return api === "v2" && dir !== "/" ? `${dir}/` : dir;
}

/**
 * @param {Api} api
 * @param {string} dir
 * @param {string} key
 * @returns {{key: string, dir: boolean} | undefined} the row of dir that is the key or leads to it
 */
export function childOf(api, dir, key) {
  const prefix = prefixOf(api, dir);
  if (!key.startsWith(prefix)) return undefined;
  const slash = key.indexOf("/", prefix.length);
  return slash < 0 ? { key, dir: false } : { key: key.slice(0, api === "v2" ? slash : slash + 1), dir: true };
}

/**
 * @param {Api} api
 * @param {string} dir
 * @param {string} key below dir
 * @returns {string} the key as a list of dir shows it, which is empty for v3's key that equals dir
 */
export function nameIn(api, dir, key) {
  return printable(key.slice(prefixOf(api, dir).lastIndexOf("/") + 1));
}

/**
 * Orders keys by their bytes, as the server does. JavaScript's order differs from U+D800 on.
 * @param {string} a
 * @param {string} b
 * @returns {number}
 */
export function compareKeys(a, b) {
  const i = commonLength(a, b);
  if (i === a.length || i === b.length) return a.length - b.length;
  if (a[i] < "\ud800" && b[i] < "\ud800") return a[i] < b[i] ? -1 : 1;
  const [x, y] = [toBytes(a), toBytes(b)];
  const j = commonLength(x, y);
  return (x[j] ?? -1) - (y[j] ?? -1);
}

/**
 * @param {ArrayLike<unknown>} a
 * @param {ArrayLike<unknown>} b
 * @returns {number}
 */
function commonLength(a, b) {
  let i = 0;
  while (i < a.length && a[i] === b[i]) i++;
  return i;
}
