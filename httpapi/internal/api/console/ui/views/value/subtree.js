// Reads all keys below a directory or a prefix, with their values, as they are at one index or revision.

import { fetchJSON, keyPath, send } from "../../core/api.js";
import { fromBase64, percentDecode, toBytes, toKey } from "../../core/bytes.js";
import { entryOf } from "./store.js";

/** @typedef {import("./store.js").Entry & {key: string}} Item */
/** @typedef {{items: Item[], position: number, more: boolean, unknown?: Gap[]}} Page position is the index or revision */
/** @typedef {{key: string, cause: string}} Gap a key at or below which a listing of v2's past may lack keys */
/** @typedef {(dir: string, signal?: AbortSignal, at?: number) => AsyncGenerator<Page>} Reader */

/** @type {(node: Record<string, any>) => Record<string, any>[]} a node of v2 and all below it, each directory first */
export const flatten = (node) => [node, ...(node.nodes ?? []).flatMap(flatten)];

/** @type {(kv: Record<string, any>) => Uint8Array} for a key in a page of v3 */
export const valueOfV3 = (kv) => (kv.valueBase64 ? fromBase64(kv.valueBase64) : toBytes(kv.value ?? ""));

/** @type {(api: import("./store.js").Api, dir: string, signal?: AbortSignal, at?: number) => AsyncGenerator<Page>} now, or at a past position */
export const readSubtree = (api, dir, signal, at) => (api === "v2" ? readTree : readFlat)(dir, signal, at);

/** @type {(response: Response) => Gap[]} */
export function unknownIn({ headers }) {
  const causes = headers.get("X-Witan-Unknown-Causes")?.split(",");
  return headers.get("X-Witan-Unknown")?.split(",").map((key, i) => ({ key: percentDecode(key), cause: causes?.[i] ?? "unkept" })) ?? [];
}

/** @type {(items: {key: string}[]) => void} for keys of v2, whose names come in JSON */
export function checkNames(items) {
  const odd = items.find(({ key }) => key.includes("\ufffd"));
  if (odd) throw new Error(`The console cannot read the key ${odd.key}, because its name is not valid UTF-8.`);
}

/** @type {Reader} with hidden keys and directories, also dir itself unless it is the root */
async function* readTree(dir, signal, at) {
  const query = { recursive: true, hidden: true, quorum: true, encoding: "base64", limit: 1000, maxBytes: 4 << 20, partial: at ? true : undefined };
  const dirs = new Set(); // a page repeats the directories in which it begins
  /** @type {{after?: string, atIndex?: number}} */
  let next = { atIndex: at };
  for (let more = true; more;) {
    const response = await send({ path: keyPath("v2", dir), query: { ...query, ...next } }, signal);
    const nodes = flatten((await response.json()).node).filter((node) => node.key && node.key !== "/" && !dirs.has(node.key));
    for (const node of nodes) if (node.dir) dirs.add(node.key);
    const after = response.headers.get("X-Witan-After"), position = next.atIndex ?? Number(response.headers.get("X-Etcd-Index"));
    [next, more] = [{ after: percentDecode(after ?? ""), atIndex: position }, after !== null];
    yield { items: nodes.map((node) => ({ ...entryOf(node), key: node.key })), position, more, unknown: unknownIn(response) };
  }
}

/** @type {Reader} a key whose lease has just ended has no ttl */
async function* readFlat(prefix, signal, at) {
  /** @type {{after?: string, revision?: number}} */
  let next = { revision: at };
  for (let more = true; more;) {
    const page = await fetchJSON({ path: keyPath("v3", prefix), query: { prefix: true, leases: true, ...next } }, signal);
    /** @type {Item[]} */
    const items = (page.kvs ?? []).map((/** @type {Record<string, any>} */ kv) => ({
      key: kv.key ?? toKey(fromBase64(kv.keyBase64)), value: valueOfV3(kv), index: kv.modRevision, created: kv.createRevision,
      lease: kv.lease, ttl: kv.ttl === undefined ? undefined : Math.max(kv.ttl, 1),
    }));
    const position = next.revision ?? page.revision;
    [next, more] = [{ after: items.at(-1)?.key, revision: position }, Boolean(page.next)];
    yield { items, position, more };
  }
}
