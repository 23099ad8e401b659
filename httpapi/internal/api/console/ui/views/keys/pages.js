// Reads pages of a directory or of a search, in one shape for both APIs.

import { fetchJSON, hasStatus, keyPath, send } from "../../core/api.js";
import { fromBase64, percentDecode, toKey } from "../../core/bytes.js";
import { deadlineIn } from "../../core/countdown.js";
import { unknownIn, valueOfV3 } from "../value/subtree.js";
import { compareKeys } from "./paths.js";

/** @typedef {import("../../core/api.js").Api} Api */
/** @typedef {import("../../core/router.js").Query} Query */

/**
 * A row of a list.
 * @typedef {object} Entry
 * @property {string} key
 * @property {boolean} dir
 * @property {Uint8Array} [value] of a key, if it was asked for
 * @property {number} [deadline] of its TTL or lease
 * @property {number} [checked] when the server named the deadline
 * @property {boolean} [stale] a change has left open whether it still exists, or when it expires
 */

/**
 * @typedef {object} Page
 * @property {Entry[]} entries
 * @property {number} position the index or revision that it shows
 * @property {string} [next] the key after which the next page begins
 * @property {boolean} [missing] v2 has no such directory
 * @property {import("../value/subtree.js").Gap[]} [unknown]
 */

/**
 * Reads one level of a directory, or with q among the parameters searches all below it. A page shows the
 * present, so no compaction ends a listing; its reader follows the changes instead.
 * @param {Api} api
 * @param {string} dir
 * @param {Query} query after, limit, and parameters of the API. For values, keysOnly is false, and in v2 the encoding base64
 * @param {AbortSignal} [signal]
 * @returns {Promise<Page>}
 */
export function readPage(api, dir, query, signal) {
  return (api === "v2" ? readTree : readFlat)(dir, { keysOnly: true, ...query, after: query.after || undefined }, signal);
}

/**
 * @param {string} dir
 * @param {Query} query
 * @param {AbortSignal} [signal]
 * @returns {Promise<Page>}
 */
async function readTree(dir, query, signal) {
  try {
    const response = await send(query.q ? { path: "v2/search", query: { ...query, prefix: dir } } : { path: keyPath("v2", dir), query }, signal);
    const { node, nodes = node?.nodes ?? [] } = await response.json();
    const next = response.headers.get("X-Witan-After");
    const position = Number(response.headers.get("X-Etcd-Index"));
    /** @type {(child: Record<string, any>) => Entry} */
    const withValue = (child) => ({ ...entryOf(child), value: child.dir ? undefined : fromBase64(child.value ?? "") });
    const entries = nodes.map(query.keysOnly ? entryOf : withValue);
    return { entries, position, unknown: unknownIn(response), next: next ? percentDecode(next) : undefined, missing: node && !node.dir };
  } catch (error) {
    const NOT_FOUND = 100, NOT_A_DIRECTORY = 104;
    if (!hasStatus(error, 403, 404) || ![NOT_FOUND, NOT_A_DIRECTORY].includes(error.body.errorCode)) throw error;
    return { entries: [], position: error.body.index, missing: true };
  }
}

/**
 * @param {string} prefix
 * @param {Query} query
 * @param {AbortSignal} [signal]
 * @returns {Promise<Page>}
 */
async function readFlat(prefix, query, signal) {
  const level = query.q ? {} : { delimiter: "/", leases: true };
  /** @type {(more?: Query) => Promise<any>} */
  const read = (more) => fetchJSON({ path: keyPath("v3", prefix), query: { prefix: true, ...level, ...query, ...more } }, signal);
  // Without a quorum the member's own copy is shown, as in v2. The banner tells of the lost quorum.
  const page = await read().catch((error) => (hasStatus(error, 503, 504) ? read({ serializable: true }) : Promise.reject(error)));
  /** @type {Entry[]} */
  const entries = page.kvs.map(query.keysOnly ? entryOf : (/** @type {Record<string, any>} */ kv) => ({ ...entryOf(kv), value: valueOfV3(kv) }));
  for (const sub of page.prefixes ?? []) entries.push({ ...entryOf(sub), dir: true });
  const after = /[?&]after=([^&]*)/.exec(page.next ?? "")?.[1];
  return {
    entries: entries.sort((a, b) => compareKeys(a.key, b.key)),
    position: page.revision,
    next: after && percentDecode(after.replaceAll("+", " ")),
  };
}

/**
 * @param {Record<string, any>} node of v2, or a key of v3
 * @returns {Entry}
 */
export function entryOf(node) {
  const entry = { key: node.key ?? toKey(fromBase64(node.keyBase64)), dir: node.dir === true };
  if (node.ttl === undefined) return entry;
  const seconds = node.lease ? node.ttl + 1 : node.ttl; // v3 rounds down, v2 up
  return { ...entry, deadline: deadlineIn(seconds), checked: performance.now() };
}
