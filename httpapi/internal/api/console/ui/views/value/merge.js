// Merges a dump into the keys, by the rules of "witanctl load". It writes only what differs, deletes
// nothing, and each write requires its key to be as it was when it was compared. A rollback uses apply too, and does delete.

import { ApiError, fetchJSON, hasStatus, keyPath, send } from "../../core/api.js";
import { printable, toBase64, toText } from "../../core/bytes.js";
import { may } from "../../core/session.js";
import { messageOf } from "../../core/widgets.js";
import { fitsLayout } from "../past/layout.js";
import { isContender } from "./contender.js";
import { commonEnds } from "./diff.js";
import { below, hasBelow } from "./dumpfile.js";
import { Conflict, cleanKey, commit, deleteCalls, key64, putCalls, read, sameValue, unchanged, v3Call } from "./store.js";
import { readSubtree } from "./subtree.js";

/** @typedef {import("./store.js").Api} Api */
/** @typedef {import("./store.js").Call} Call */
/** @typedef {import("./dumpfile.js").DumpNode} DumpNode */
/** @typedef {DumpNode & {old?: import("./store.js").Entry, remove?: boolean}} Change */

// Of one request. They are below the server's defaults, and a request that a server rejects is halved.
const MOST_CHANGES = { v2: 500, v3: 128 };
const MOST_BYTES = 512 << 10;
const MOST_PARTS = 128; // of a key in a batch of v2

const MOST_NAMED = 10;

/** @type {(dump: import("./dumpfile.js").Dump, target: string) => DumpNode[]} with the target in place of the dump's root */
export function moved({ api, root, nodes }, target) {
  const from = root === "" && target !== "" && nodes.every(({ key }) => key[0] === "/") ? "/" : below(root);
  return nodes.flatMap((node) => {
    const isRoot = !node.key.startsWith(from), key = cleanKey(api, isRoot ? target : below(target) + node.key.slice(from.length));
    if (api === "v2" && key === "/" && node.dir) return [];
    if (!key || (isRoot && key.endsWith("/"))) throw new Error(`The key ${printable(node.key)} would have an empty name. Enter a destination without a trailing slash.`);
    return [{ ...node, key }];
  });
}

/** @type {(api: Api, target: string, nodes: DumpNode[], signal: AbortSignal) => AsyncGenerator<import("./subtree.js").Item[]>} at least those that the nodes meet */
async function* presentKeys(api, target, nodes, signal) {
  let dir = target;
  if (api === "v3") {
    const inside = nodes.filter(({ key }) => key.startsWith(below(target)));
    const own = inside.length < nodes.length && await read(api, target, { signal });
    if (own) yield [{ ...own, key: target }];
    if (!inside.length) return;
    const shared = inside[0].key.slice(0, commonEnds(inside[0].key, inside[inside.length - 1].key)[0]);
    dir = shared.slice(0, shared.lastIndexOf("/") + 1);
  }
  try {
    for await (const { items } of readSubtree(api, dir, signal)) yield items;
  } catch (error) {
    if (!hasStatus(error, 404) || error.body.errorCode !== 100) throw error; // 100: v2 has no such directory yet
  }
}

/** @type {(node: DumpNode, old: import("./store.js").Entry) => boolean} a TTL without a lease starts again */
function isInPlace(node, old) {
  if (node.dir) return !node.ttl; // writing into a directory that expires must not make it permanent
  return sameValue(node.value, old.value) && (node.lease || old.lease ? node.lease === old.lease : !node.ttl && !old.ttl);
}

/** @type {(api: Api, target: string, nodes: DumpNode[], signal: AbortSignal) => Promise<{changes: Change[], spared: string[]}>} what must be written, in order, and the keys of locks and elections, which are not */
export async function compare(api, target, nodes, signal) {
  /** @type {Map<string, Change>} */
  const changes = new Map(nodes.map((node) => [node.key, node]));
  for await (const items of presentKeys(api, target, nodes, signal)) {
    for (const old of items) {
      const node = changes.get(old.key);
      if (node ? node.dir !== Boolean(old.dir) : api === "v2" && !old.dir && hasBelow(nodes, old.key)) {
        throw new Error(`${printable(old.key)} is a ${old.dir ? "directory" : "key"} here, but a ${old.dir ? "key" : "directory"} in the file. Delete it, or choose another destination.`);
      }
      if (node && isInPlace(node, old)) changes.delete(old.key);
      else if (node) changes.set(old.key, { ...node, old });
    }
  }
  const spared = [...changes.values()].filter((change) => isContender(change) || (change.old && isContender({ ...change.old, key: change.key }))).map(({ key }) => key);
  for (const key of spared) changes.delete(key);
  if (api === "v2") await checkIDs(target, [...changes.values()], signal);
  for (const key of changes.keys()) if (!may(api, "write", key)) throw new Error(`You do not have permission to write ${printable(key)}.`);
  return { changes: [...changes.values()], spared };
}

/**
 * Throws if jobs or messages would not be delivered in order. Their IDs are indexes, so new ones must come after them.
 * An empty position stands for the index at which it is created, so its subscriber would skip the imported messages.
 * @param {string} target
 * @param {Change[]} changes
 * @param {AbortSignal} signal
 */
async function checkIDs(target, changes, signal) {
  const values = changes.filter(({ key, dir }) => !dir && fitsLayout(key));
  if (!values.length) return;
  const call = { path: keyPath("v2", target), query: { quorum: true, keysOnly: true, limit: 1 } };
  const { headers } = await send(call, signal).catch((error) => (hasStatus(error, 404) ? error : Promise.reject(error)));
  const index = BigInt(headers.get("X-Etcd-Index") ?? 0);
  const misfit = values.find(({ key, value }) => {
    const isPosition = /\/_subscribers\/[^/]+\/position$/.test(key);
    const id = isPosition ? /^\d+$/.exec(toText(value) ?? "")?.[0] : /[/_](\d{20})$/.exec(key)?.[1];
    return id === undefined ? isPosition : BigInt(id) > index;
  });
  if (misfit) throw new Error(`${printable(misfit.key)} belongs to a queue or a topic that needs new IDs in this cluster. Use witanctl load --renumber.`);
}

/** @type {(api: Api, changes: Change[], wrote: (count: number) => void) => Promise<void>} skips the keys that others have changed, and then fails */
export async function apply(api, changes, wrote) {
  /** @type {Map<string, Promise<string>>} by their id, or for keys that have only a TTL by that */
  const leases = new Map();
  /** @type {(change: Change) => Promise<Change>} */
  const withLease = async (change) => {
    if (api === "v2" || !change.ttl) return change;
    const name = change.lease ?? `ttl ${change.ttl}`;
    if (!leases.has(name)) leases.set(name, grant(change));
    return { ...change, ttl: undefined, lease: await leases.get(name) };
  };
  /** @type {string[]} */
  const skipped = [];
  for (let start = 0, most = MOST_CHANGES[api]; start < changes.length;) {
    let bytes = 0;
    const batch = changes.slice(start, start + most).filter(({ key, value }, i) => (bytes += 2 * key.length + value.length) <= MOST_BYTES || i === 0);
    const leased = await Promise.all(batch.map(withLease));
    try {
      await commit(batch.length === 1 ? callsFor(api, leased[0]) : [api === "v2" ? batchOf(leased) : transactionOf(leased)]);
      wrote((start += batch.length));
      most = Math.min(most + Math.ceil(most / 8), MOST_CHANGES[api]);
    } catch (error) {
      if (error instanceof Conflict && batch.length === 1) {
        const { key } = batch[0];
        skipped.push(printable(key));
        // In v2, the writes at and below a node depend on its change.
        changes = changes.filter((c, i) => i < start || (c.key !== key && (api === "v3" || c.remove || !c.key.startsWith(`${key}/`))));
        continue;
      }
      if (hasStatus(error, 403) && leased.some(({ lease }) => lease)) {
        throw new Error(`${messageOf(error)}. To use a lease, you need write permission for all keys that are attached to it.`);
      }
      if (batch.length === 1) throw new Error(`${printable(batch[0].key)}: ${messageOf(error)}`);
      if (!(error instanceof Conflict) && !hasStatus(error, 400, 413, 429)) throw error;
      most = Math.ceil(batch.length / 2); // it was too large, spans key groups, or has a conflict
    }
  }
  if (skipped.length) {
    const names = skipped.slice(0, MOST_NAMED).join(", ") + (skipped.length > MOST_NAMED ? ", …" : "");
    throw new Error(`Someone else has changed a key since the preview, or a lease has expired. Skipped: ${names}`);
  }
}

/** @type {(expiry: import("./store.js").Expiry) => Promise<string>} a lease that exists is used as it is */
async function grant({ lease, ttl }) {
  try {
    return (await fetchJSON(v3Call("lease/grant", { ID: lease, TTL: ttl }))).ID;
  } catch (error) {
    if (lease && error instanceof ApiError && error.message.includes("lease already exists")) return lease;
    throw error;
  }
}

/** @type {(api: Api, change: Change) => Call[]} a plain write takes a larger value than a batch does */
function callsFor(api, change) {
  const { key, dir, value, old, ttl, lease, remove } = change;
  const isDeep = key.split("/").length - 1 > MOST_PARTS;
  if (dir && old && !isDeep) return [batchOf([change])]; // only a batch can check the index of a directory
  if (remove && old) return dir ? [{ method: "DELETE", path: keyPath(api, key), query: { dir } }] : deleteCalls(api, key, old);
  return dir ? [{ method: "PUT", path: keyPath(api, key), query: { dir, ttl, prevExist: String(Boolean(old)) } }] : putCalls(api, key, value, old, { ttl, lease });
}

/** @type {(changes: Change[]) => Call} */
function batchOf(changes) {
  return { method: "POST", path: "v2/batch", query: { encoding: "base64" }, json: { ops: changes.flatMap(opsOf) } };
}

/** @type {(change: Change) => object[]} as Step.Ops in internal/undo/batch.go */
function opsOf({ key, dir, value, old, ttl, remove }) {
  if (!old) return [dir ? { op: "create", key, dir, ttl } : { op: "create", key, value: toBase64(value), ttl }];
  const prevIndex = old.index;
  if (dir) return [{ op: "check", key, prevIndex }, { op: remove ? "delete" : "update", key, dir, ttl }];
  return [remove ? { op: "compareAndDelete", key, prevIndex } : { op: "compareAndSwap", key, value: toBase64(value), ttl, prevIndex }];
}

/** @type {(changes: Change[]) => Call} */
function transactionOf(changes) {
  return v3Call("kv/txn", {
    compare: changes.map(({ key, old }) => unchanged(key, old?.index)),
    success: changes.map(({ key, value, lease, remove }) => (remove
      ? { request_delete_range: { key: key64(key) } }
      : { request_put: { key: key64(key), value: toBase64(value), lease } })),
  });
}
