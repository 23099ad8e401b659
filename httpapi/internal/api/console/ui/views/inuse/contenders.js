// Reads from the keys what no route shows: the waiting candidates of an election, and a lock of v3 or in any directory.

import { fetchJSON, hasStatus, keyPath, send } from "../../core/api.js";
import { fromBase64, toKey } from "../../core/bytes.js";

/** @typedef {import("./parts.js").Valued & {id: string, key: string, ttl?: number, token: number}} Contender */
/** @typedef {{holders: Contender[], waiters: Contender[], waiterCount: number}} Line */

const MOST_KEYS = 5000;

/**
 * The holders are the longest run of oldest contenders that all their limits allow, as in coord.CountHolders.
 * @param {import("../../core/api.js").Api} api
 * @param {string} dir
 * @param {AbortSignal} signal
 * @returns {Promise<Line>}
 */
export async function readLine(api, dir, signal) {
  const { keys, more } = await (api === "v2" ? readTree : readFlat)(dir, signal);
  if (more) throw new Error(`The console cannot sort more than ${MOST_KEYS} keys of a lock or election`);
  const line = keys.map((one) => ({ ...one, id: one.key.slice(dir.length + 1) })).sort((a, b) => a.token - b.token);
  let [held, limit] = [0, Infinity];
  for (const { key } of line) {
    limit = Math.min(limit, Number((api === "v2" && /\.limit-([1-9]\d*)$/.exec(key)?.[1]) || 1));
    if (held < limit) held++;
  }
  return { holders: line.slice(0, held), waiters: line.slice(held), waiterCount: line.length - held };
}

/** @typedef {(dir: string, signal: AbortSignal) => Promise<{keys: Omit<Contender, "id">[], more?: unknown}>} Reader */

/** @type {Reader} */
async function readTree(dir, signal) {
  try {
    const response = await send({ path: keyPath("v2", dir), query: { limit: MOST_KEYS } }, signal);
    /** @type {any[]} */
    const nodes = (await response.json()).node.nodes ?? [];
    const keys = nodes.filter((node) => !node.dir && node.ttl !== undefined); // a key that does not expire is no contender
    return { keys: keys.map((node) => ({ ...node, token: node.createdIndex })), more: response.headers.get("X-Witan-After") };
  } catch (error) {
    if (hasStatus(error, 400, 403, 404) && [100, 104].includes(error.body.errorCode)) return { keys: [] };
    throw error;
  }
}

/** @type {Reader} */
async function readFlat(dir, signal) {
  /** @type {{next?: string, kvs: any[]}} */
  const { next, kvs } = await fetchJSON({ path: keyPath("v3", `${dir}/`), query: { prefix: true, leases: true, limit: MOST_KEYS } }, signal);
  return { keys: kvs.map((kv) => ({ ...kv, key: kv.key ?? toKey(fromBase64(kv.keyBase64)), token: kv.createRevision })), more: next };
}
