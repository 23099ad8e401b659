// Works out the writes that roll a directory back, by the rules of "witanctl rollback".

import { fetchJSON, hasStatus, keyPath } from "../../core/api.js";
import { formatBytes } from "../../core/format.js";
import { may } from "../../core/session.js";
import { dirOf } from "../keys/paths.js";
import { LARGEST_DUMP, below } from "../value/dumpfile.js";
import { sameValue } from "../value/store.js";
import { checkNames, readSubtree } from "../value/subtree.js";
import { SPARED, fitsLayout, isServiceState } from "./layout.js";

/** @typedef {import("../../core/api.js").Api} Api */
/** @typedef {import("../value/subtree.js").Item} Item */
/**
 * @typedef {object} State
 * @property {Map<string, Item>} items without the spared keys; a directory precedes its content
 * @property {Set<string>} expiring also covers the ancestors
 * @property {import("../value/subtree.js").Gap[]} unknown
 * @property {Set<string>} spared those of SPARED that have a spared key
 * @property {Set<string>} inUse the directories directly above the spared keys
 * @property {Set<string>} sharedDirs the directories at and below SPARED
 */

const ITEM_BYTES = 200; // about what a key takes in memory besides its name and value

/** @type {(api: Api, key: string) => string[]} the key, and in v2 the directories above it */
const withAncestors = (api, key) => (api === "v3" ? [key] : key === "/" ? [] : [key, ...withAncestors(api, dirOf(api, key))]);

/** @type {(api: Api, dir: string, at: number | undefined, signal: AbortSignal) => Promise<State>} at an index or a revision, or now */
export async function readState(api, dir, at, signal) {
  /** @type {State} */
  const state = { items: new Map(), expiring: new Set(), unknown: [], spared: new Set(), inUse: new Set(), sharedDirs: new Set() };
  /** @type {(key: string) => string | undefined} */
  const sparedDir = (key) => (api === "v2" && dir === "/" ? SPARED.find((top) => `${key}/`.startsWith(top)) : undefined);
  let size = 0;
  try {
    for (const key of withAncestors(api, dir).slice(1).reverse().filter((above) => may(api, "read", above))) {
      const { node } = await fetchJSON({ path: keyPath(api, key), query: { atIndex: at, partial: true, quorum: true, keysOnly: true, limit: 1 } }, signal);
      if (node.expiration) state.expiring.add(key);
    }
    for await (const { items, unknown = [] } of readSubtree(api, dir, signal, at)) {
      state.unknown.push(...unknown);
      if (api === "v2") checkNames(items);
      for (const item of items) {
        if (api === "v2" && isServiceState(item.key) && !isServiceState(dir)) {
          state.inUse.add(dirOf(api, item.key));
          continue;
        }
        const spared = sparedDir(item.key);
        if (spared && !item.dir && fitsLayout(item.key)) {
          state.spared.add(spared);
          state.inUse.add(dirOf(api, item.key));
          continue;
        }
        if (spared && item.dir) state.sharedDirs.add(item.key);
        state.items.set(item.key, item);
        if (item.ttl || item.lease) state.expiring.add(item.key);
        size += ITEM_BYTES + item.key.length + item.value.length;
      }
      if (size > LARGEST_DUMP) throw new Error(`The console can compare up to ${formatBytes(LARGEST_DUMP)}. Use witanctl rollback instead.`);
    }
  } catch (error) {
    if (!hasStatus(error, 404) || error.body.errorCode !== 100) throw error; // 100: v2 has no such directory
  }
  return state;
}

/** @type {(a?: Item, b?: Item) => boolean} */
const sameKind = (a, b) => !!a && !!b && !a.dir === !b.dir;

/** @type {(a?: Item, b?: Item) => boolean} the seconds that are left do not count */
const same = (a, b) => sameKind(a, b) && sameValue(a?.value, b?.value) && (a?.lease ?? !a?.ttl) === (b?.lease ?? !b?.ttl);

/**
 * @param {Api} api
 * @param {State} then
 * @param {State} now
 * @param {boolean} withExpiring also change the keys that expire, or did so then
 * @returns {{changes: import("../value/merge.js").Change[], left: number}} the writes in order, and how many keys differ but stay
 */
export function plan(api, then, now, withExpiring) {
  /** @type {(key: string) => boolean} */
  const expires = (key) => withAncestors(api, key).some((k) => then.expiring.has(k) || now.expiring.has(k));
  const stays = (/** @type {string} */ key) => !withExpiring && expires(key);
  /** @type {(key: string) => boolean} it may have existed then, which is impossible below a value */
  const unknown = (key) => !then.items.has(key)
    && then.unknown.some((gap) => `${key}/`.startsWith(below(gap.key)) && (gap.cause !== "expiring" || expires(key)))
    && withAncestors(api, key).every((k) => !then.items.has(k) || then.items.get(k)?.dir);
  const keys = new Set([...now.items.keys(), ...then.items.keys()]);
  /** @type {(key: string) => boolean} */
  const changesValue = (key) => {
    const wanted = then.items.get(key), old = now.items.get(key);
    return !same(wanted, old) && [wanted, old].some((item) => item && !item.dir);
  };
  const needed = new Set([...keys].filter(changesValue).flatMap((key) => withAncestors(api, key)));
  /** @type {(key: string) => boolean} a directory alone looks like an idle queue or topic, so it changes only with a setting below it */
  const isSparedDir = (key) => (then.sharedDirs.has(key) || now.sharedDirs.has(key)) && !needed.has(key);
  const remaining = [...now.items.keys()].filter((key) => stays(key) || unknown(key) || isSparedDir(key));
  const occupied = new Set([...remaining, ...now.inUse].flatMap((key) => withAncestors(api, key)));
  const removals = [], writes = [];
  let left = 0;
  for (const key of keys) {
    const wanted = then.items.get(key), old = now.items.get(key), inPlace = sameKind(wanted, old);
    if (same(wanted, old) || unknown(key) || isSparedDir(key)) continue;
    if (stays(key) || (occupied.has(key) && !inPlace)) {
      if ([wanted, old].some((item) => item && (!item.dir || item.ttl))) left++;
      continue;
    }
    if (old && !inPlace) removals.push({ key, dir: !!old.dir, value: old.value, old, remove: true });
    // A key whose lease has ended expires again at once.
    if (wanted) writes.push({ ...wanted, dir: !!wanted.dir, old: inPlace ? old : undefined, ...(wanted.lease && !wanted.ttl && { lease: undefined, ttl: 1 }) });
  }
  // A directory goes after its content and only if it is empty, so a key that is new in it stays.
  return { changes: [...removals.reverse(), ...writes], left };
}
