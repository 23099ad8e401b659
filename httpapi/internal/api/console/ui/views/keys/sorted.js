// Entries in the order of their keys. An array is never changed, so a list can compare old and new.

import { compareKeys } from "./paths.js";

/** @typedef {import("./pages.js").Entry} Entry */

/**
 * @param {Entry[]} entries
 * @param {string} key
 * @returns {number} where the key is, or would be
 */
export function locate(entries, key) {
  let low = 0;
  for (let high = entries.length; low < high;) {
    const middle = (low + high) >> 1;
    if (compareKeys(entries[middle].key, key) < 0) low = middle + 1;
    else high = middle;
  }
  return low;
}

/**
 * @param {Entry[]} entries
 * @param {string} key
 * @returns {Entry | undefined}
 */
export function find(entries, key) {
  const entry = entries[locate(entries, key)];
  return entry?.key === key ? entry : undefined;
}

/**
 * @param {Entry[]} entries
 * @param {string} after the page begins after this key
 * @param {import("./pages.js").Page} page
 * @returns {Entry[]} with the page in place of all that it covers
 */
export function withPage(entries, after, page) {
  const rest = page.next === undefined ? [] : entries.slice(locate(entries, `${page.next}\0`));
  return entries.slice(0, locate(entries, `${after}\0`)).concat(page.entries, rest);
}

/**
 * @param {Entry[]} entries
 * @param {Map<string, Entry | undefined>} edits undefined removes a key
 * @returns {Entry[]}
 */
export function withEdits(entries, edits) {
  const result = [];
  let i = 0;
  for (const key of [...edits.keys()].sort(compareKeys)) {
    for (const end = locate(entries, key); i < end; i++) result.push(entries[i]);
    if (entries[i]?.key === key) i++;
    const entry = edits.get(key);
    if (entry) result.push(entry);
  }
  return result.concat(entries.slice(i));
}
