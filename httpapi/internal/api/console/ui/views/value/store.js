// Reads and writes one key of either API. Every write has a condition.

import { ApiError, fetchJSON, keyPath, send } from "../../core/api.js";
import { fromBase64, toBase64, toBytes } from "../../core/bytes.js";
import { deadlineIn } from "../../core/countdown.js";

/** @typedef {import("../../core/api.js").Api} Api */
/** @typedef {import("../../core/api.js").Call} Call */
/** @typedef {{ttl?: number, lease?: string}} Expiry with neither, the key stays */
/**
 * A key as it was read. Its index is v2's modifiedIndex or v3's modRevision.
 * @typedef {Expiry & {value: Uint8Array, index: number, created: number, version?: number, deadline?: number, dir?: boolean}} Entry
 */

/** The condition of a write does not hold. */
export class Conflict extends Error {}

/** @type {(key: string) => string} */
export const key64 = (key) => toBase64(toBytes(key));

/** @type {(path: string, json: unknown) => Call} */
export const v3Call = (path, json) => ({ method: "POST", path: `v3/${path}`, json });

/** @type {(api: Api, key: string) => boolean} a browser resolves these two keys in a path, even when they are encoded */
const isDots = (api, key) => api === "v3" && (key === "." || key === "..");

/** @type {(api: Api, key: string) => string} the key as the server understands it */
export function cleanKey(api, key) {
  if (api === "v3") return key;
  const parts = [];
  for (const part of key.split("/")) {
    if (part === "..") parts.pop();
    else if (part && part !== ".") parts.push(part);
  }
  return `/${parts.join("/")}`;
}

/** @type {(a?: Uint8Array, b?: Uint8Array) => boolean} */
export const sameValue = (a, b) => a === b || (!!a && !!b && a.length === b.length && a.every((byte, i) => byte === b[i]));

/** @type {(api: Api, key: string, at: number | undefined) => Call} for the bare value, now or at an index */
export function readCall(api, key, at) {
  if (isDots(api, key)) return v3Call("kv/range", { key: key64(key), revision: at });
  return { path: keyPath(api, key), query: api === "v2" ? { raw: true, atIndex: at } : { revision: at } };
}

/**
 * @param {Api} api
 * @param {string} key
 * @param {{signal?: AbortSignal, local?: boolean, revision?: number}} options local needs no quorum; revision is for v3
 * @returns {Promise<Entry | undefined>} undefined if the key does not exist
 */
export async function read(api, key, { signal, local, revision } = {}) {
  if (api === "v2") {
    try {
      return entryOf((await fetchJSON({ path: keyPath(api, key), query: { encoding: "base64", quorum: !local, limit: 1 } }, signal)).node);
    } catch (error) {
      if (error instanceof ApiError && [100, 104].includes(error.body.errorCode)) return undefined; // 104: below a key
      throw error;
    }
  }
  const kv = (await fetchJSON(v3Call("kv/range", { key: key64(key), limit: 1, revision, serializable: local }), signal)).kvs?.[0];
  if (!kv) return undefined;
  const ttl = kv.lease && !local && !revision ? Number((await fetchJSON(v3Call("lease/timetolive", { ID: kv.lease }), signal)).TTL ?? 0) : undefined;
  return {
    value: fromBase64(kv.value ?? ""), index: Number(kv.mod_revision), created: Number(kv.create_revision), version: Number(kv.version),
    lease: kv.lease, deadline: ttl === undefined ? ttl : deadlineIn(ttl),
  };
}

/** @type {(node: Record<string, any>) => Entry} for a node of v2 in base64 */
export function entryOf(node) {
  const ttl = node.expiration && Math.max(node.ttl ?? 0, 1);
  return { value: fromBase64(node.value ?? ""), index: node.modifiedIndex, created: node.createdIndex, dir: node.dir, ttl, deadline: ttl && deadlineIn(ttl) };
}

/** @type {(key: string, index?: number) => object} holds if the key has this revision, or without one does not exist */
export const unchanged = (key, index = 0) => ({ key: key64(key), target: "MOD", result: "EQUAL", mod_revision: index });

/** @type {(api: Api, key: string, value: Uint8Array, base: Entry | undefined, expiry: Expiry) => Call[]} replaces base, or creates the key */
export function putCalls(api, key, value, base, { ttl, lease }) {
  if (isDots(api, key)) {
    const ID = ttl ? String(crypto.getRandomValues(new BigUint64Array(1))[0] >> 1n) : lease;
    const txn = v3Call("kv/txn", { compare: [unchanged(key, base?.index)], success: [{ request_put: { key: key64(key), value: toBase64(value), lease: ID } }] });
    return ttl ? [v3Call("lease/grant", { ID, TTL: ttl }), txn] : [txn];
  }
  const headers = { [base ? "If-Match" : "If-None-Match"]: base ? `"${base.index}"` : "*" };
  return [{ method: "PUT", path: keyPath(api, key), query: { raw: api === "v2", ttl, lease }, headers, body: value }];
}

/** @type {(api: Api, key: string, base: Entry) => Call[]} */
export function deleteCalls(api, key, { index }) {
  if (isDots(api, key)) return [v3Call("kv/txn", { compare: [unchanged(key, index)], success: [{ request_delete_range: { key: key64(key) } }] })];
  return [{ method: "DELETE", path: keyPath(api, key), headers: { "If-Match": `"${index}"` } }];
}

/** @type {(calls: Call[]) => Promise<any>} sends writes in order, and returns the JSON of the last response, unless it is a PUT. It throws a Conflict if a condition fails */
export async function commit(calls) {
  let response;
  for (const call of calls) {
    try {
      if (call.method === "PUT") await send(call); // the response may be a raw value
      else response = await fetchJSON(call);
      if (call.path === "v3/kv/txn" && !response.succeeded) throw new Conflict();
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      if ([404, 412].includes(error.status) || error.body.errorCode === 108) throw new Conflict(error.message, { cause: error }); // 108: not empty
      if ([0, 500, 502, 503, 504].includes(error.status) && !error.headers.has("Retry-After")) {
        throw new Error(`The change may or may not have been applied. Check the current value before you try again. (${error.message})`);
      }
      throw error;
    }
  }
  return response;
}

/**
 * Changes a key if it has the value that the user has seen. It is read again first, because a refresh of
 * v2's TTL changes the index but not the value, and because a write must name the TTL that is left.
 * @param {Api} api
 * @param {string} key
 * @param {Entry | undefined} seen
 * @param {(now: Entry | undefined) => Call[]} calls
 * @param {(response: any) => void} [committed] receives the result of commit
 * @returns {Promise<{now: Entry | undefined} | undefined>} what was found in its place, if nothing was written
 */
export async function swap(api, key, seen, calls, committed) {
  for (let tries = 1; ; tries++) {
    const now = await read(api, key);
    if (now?.dir) throw new Error("The key is a directory now.");
    if (!sameValue(now?.value, seen?.value)) return { now };
    try {
      const response = await commit(calls(now));
      committed?.(response);
      return undefined;
    } catch (error) {
      if (!(error instanceof Conflict)) throw error;
      if (tries === 5) throw new Error("Nothing was changed, because other clients keep modifying this key.");
    }
  }
}
