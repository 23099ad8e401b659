// Permissions as sets of keys: v2's patterns and v3's ranges (docs/auth.md).

import { fromBase64, toBytes, toKey } from "./bytes.js";

/** @typedef {{key: string, range_end?: string}} Range as in v3's JSON, in base64 */
/** @typedef {{key: string, below: boolean}} Start a key, or all keys below a prefix */

/**
 * @typedef {object} KeySet
 * @property {(key: string) => boolean} has
 * @property {(prefix: string) => boolean} hasBelow
 * @property {() => Start[]} starts
 */

/**
 * @param {string[]} patterns of v2
 * @returns {KeySet}
 */
export function patternSet(patterns) {
  const clean = (/** @type {string} */ key) => key.replace(/\/$/, "") || "/";
  const stems = patterns.filter((p) => p.endsWith("*")).map((p) => p.slice(0, -1));
  const keys = patterns.filter((p) => p.startsWith("/") && !p.endsWith("*")).map(clean);
  const matches = (/** @type {string} */ key) => stems.some((stem) => key.startsWith(stem));
  return {
    has: (key) => matches(clean(key)) || keys.includes(clean(key)),
    hasBelow: (dir) => matches(`${dir.replace(/\/$/, "")}/`),
    starts() {
      const dirs = [...new Set(stems.filter((stem) => "/".startsWith(stem.slice(0, 1))).map(clean))];
      const inside = (/** @type {string} */ key) => dirs.some((dir) => key !== dir && (dir === "/" || key.startsWith(`${dir}/`)));
      return [...new Set([...dirs, ...keys])].filter((key) => !inside(key)).sort().map((key) => ({ key, below: dirs.includes(key) }));
    },
  };
}

// Below, a key has a character for each byte, so that strings compare as the server's keys do.
const END = "\u0100"; // follows all keys
const MOST_STARTS = 200;

/**
 * @param {Range[]} ranges of v3, merged
 * @returns {KeySet}
 */
export function rangeSet(ranges) {
  const spans = ranges.map(spanOf);
  const cover = (/** @type {string} */ from, /** @type {string} */ to) => spans.some(([begin, end]) => begin <= from && to <= end);
  return {
    has: (key) => cover(raw(key) || "\0", `${raw(key)}\0`),
    hasBelow: (prefix) => cover(raw(prefix) || "\0", after(raw(prefix))),
    starts: () => spans.flatMap(startsOf),
  };
}

/**
 * @param {[string, string]} span
 * @returns {Start[]} the prefixes and keys that make it up. Of those that only fill a gap, the ones that nobody types are left out
 */
function startsOf([begin, end]) {
  if (begin === "\0" && end === END) return [{ key: "", below: true }];
  const starts = [];
  for (let next = begin; next < end && starts.length < MOST_STARTS;) {
    const below = after(next) <= end;
    if (next === begin || /[!-~]$/.test(next)) starts.push({ key: toKey(fromBase64(btoa(next))), below });
    next = below ? after(next) : `${next}\0`;
  }
  return starts;
}

/**
 * @param {Range} range
 * @returns {{key: string, below: boolean, until?: string}} a key, a prefix, or the keys before until; "" stands for the last
 */
export function describeRange(range) {
  const [begin, end] = spanOf(range);
  const key = toKey(fromBase64(range.key ?? ""));
  if (begin <= "\0" && end === END) return { key: "", below: true };
  if (end === after(begin) || end === `${begin}\0`) return { key, below: end === after(begin) };
  return { key, below: false, until: end === END ? "" : toKey(fromBase64(btoa(end))) };
}

/**
 * @param {string} prefix
 * @returns {Range} the keys that begin with it
 */
export function prefixRange(prefix) {
  return { key: btoa(raw(prefix) || "\0"), range_end: btoa(after(raw(prefix)).replace(END, "\0")) };
}

/**
 * @param {Range} range
 * @returns {[string, string]}
 */
function spanOf(range) {
  const [begin, end] = [atob(range.key ?? ""), atob(range.range_end ?? "")];
  return [begin, end === "\0" ? END : end || `${begin}\0`];
}

/**
 * @param {string} key
 * @returns {string}
 */
function raw(key) {
  return Array.from(toBytes(key), (byte) => String.fromCharCode(byte)).join("");
}

/**
 * @param {string} prefix
 * @returns {string} the first key after those that begin with it
 */
function after(prefix) {
  const stem = prefix.replace(/\xff+$/, "");
  return stem ? stem.slice(0, -1) + String.fromCharCode(stem.charCodeAt(stem.length - 1) + 1) : END;
}
