// Plans a copy or a move. Each write has conditions, so that none replaces a key or removes one that has changed.

import { printable, toBase64 } from "../../core/bytes.js";
import { isContender } from "./contender.js";
import { deleteCalls, key64, putCalls, read, unchanged, v3Call } from "./store.js";
import { checkNames, readSubtree } from "./subtree.js";

/** @typedef {import("./store.js").Api} Api */
/** @typedef {import("./store.js").Call} Call */
/** @typedef {import("./subtree.js").Item} Item */
/** @typedef {{copy: Call[], remove?: Call[], move: Call[]}} Plan move does the other two in one step */

/** More than one request can hold. */
export class TooLarge extends Error {}

/** @type {(api: Api, from: string, to: string, isDir: boolean, moves: boolean) => Promise<Plan>} */
export async function plan(api, from, to, isDir, moves) {
  if (to === from) throw new Error("Choose another name.");
  if (isDir && to.startsWith(api === "v2" ? `${from}/` : from)) throw new Error("The destination cannot be inside the source directory.");
  const entry = isDir ? undefined : await read(api, from);
  const found = isDir ? await list(api, from) : entry && !entry.dir ? [{ ...entry, key: from }] : [];
  if (!found.length) throw new Error("The original no longer exists.");
  const items = found.filter((item) => !isContender(item));
  const contender = found.find(isContender);
  if (contender && (moves || !items.length)) {
    throw new Error(`Nothing was changed, because ${printable(contender.key)} belongs to a lock or an election that is in use. Try again when that key is gone.`);
  }
  const target = (/** @type {Item} */ item) => to + item.key.slice(from.length);
  const all = api === "v2" ? batches(items, target) : transactions(items, target, isDir ? [from, to] : undefined);
  // A plain write takes a larger value than a batch does.
  return entry ? { move: all.move, copy: putCalls(api, to, entry.value, undefined, entry), remove: deleteCalls(api, from, entry) } : all;
}

/** @type {(api: Api, dir: string) => Promise<Item[]>} */
async function list(api, dir) {
  const { items, more } = (await readSubtree(api, dir).next()).value;
  if (more) throw new TooLarge();
  if (api === "v2") checkNames(items);
  return items;
}

/** @type {(items: Item[], target: (item: Item) => string) => Plan} */
function batches(items, target) {
  const batch = (/** @type {object[]} */ ops) => [{ method: "POST", path: "v2/batch", query: { encoding: "base64" }, json: { ops } }];
  const creates = items.map((item) => ({ op: "create", key: target(item), ttl: item.ttl, ...(item.dir ? { dir: true } : { value: toBase64(item.value) }) }));
  // A directory goes after its content and only if it is empty, so a key that is new in it stops the batch.
  const deletes = items.map(({ key, dir, index }) => (dir ? { op: "delete", key, dir } : { op: "compareAndDelete", key, prevIndex: index })).reverse();
  return { copy: batch(creates), remove: batch(deletes), move: batch([...creates, ...deletes]) };
}

/** @type {(items: Item[], target: (item: Item) => string, prefixes?: [from: string, to: string]) => Plan} */
function transactions(items, target, prefixes) {
  const [source, goal] = prefixes?.map(range) ?? [items[0].key, target(items[0])].map((key) => ({ key: key64(key) }));
  const free = { ...unchanged(""), ...goal };
  const noneNewer = { ...source, target: "MOD", result: "LESS", mod_revision: Math.max(...items.map((item) => item.index)) + 1 };
  const puts = items.map((item) => ({ request_put: { key: key64(target(item)), value: toBase64(item.value), lease: item.lease } }));
  return {
    copy: [v3Call("kv/txn", { compare: [free], success: puts })],
    move: [v3Call("kv/txn", { compare: [free, noneNewer, ...items.map((item) => unchanged(item.key, item.index))], success: [...puts, { request_delete_range: source }] })],
  };
}

/** @type {(prefix: string) => {key: string, range_end: string}} for a prefix that ends with a slash, which "0" follows */
const range = (prefix) => ({ key: key64(prefix), range_end: key64(`${prefix.slice(0, -1)}0`) });
