// Reads locks, elections and queues from the keys that witanctl and the Go recipes write.

import { fetchJSON, hasStatus, keyPath, send } from "../../core/api.js";
import { fromBase64, percentDecode, toKey } from "../../core/bytes.js";
import { mayBelow, readable } from "../../core/session.js";

/** @typedef {{key: string, dir?: boolean, value?: string, ttl?: number, createdIndex: number, nodes?: Node[]}} Node */
/** @typedef {{key: string, value: string, ttl?: number, created: number}} Contender */
/** @typedef {{dir: string, contenders: Contender[], holders: number, limit: number}} Lock the first contenders hold it */
/** @typedef {{dir: string, waiting: number, claimed: number, failed: number}} Queue */

export const MOST_KEYS = 5000;
export const MOST_QUEUES = 50;
const PAGE = 1000;
const FIXED = ["/locks", "/elections", "/queues"];
const QUEUE_PART = /\/(jobs|claims|failed|tries)$/;

/**
 * @param {string} dir
 * @returns {string[]} dir, or else the directories in it that the user may read
 */
export function readableIn(dir) {
  return mayBelow("v2", "read", dir) ? [dir] : readable("v2").filter(({ key, below }) => below && key.startsWith(`${dir}/`)).map(({ key }) => key);
}

/**
 * @param {string} dir
 * @param {import("../../core/router.js").Query} query
 * @param {AbortSignal} signal
 * @returns {Promise<{node?: Node, count?: number, after?: string}>} empty if dir is missing
 */
async function get(dir, query, signal) {
  if (FIXED.includes(dir) && !(await exists(dir, signal))) return {};
  try {
    const response = await send({ path: keyPath("v2", dir), query }, signal);
    const after = response.headers.get("X-Witan-After");
    return { ...await response.json(), after: after ? percentDecode(after) : undefined };
  } catch (error) {
    if (hasStatus(error, 400, 404) && [100, 104].includes(error.body.errorCode)) return {};
    throw error;
  }
}

/**
 * Most clusters lack these directories, and a browser logs each 404 as an error. So this asks for the next name in the root.
 * @param {string} dir one of FIXED
 * @param {AbortSignal} signal
 * @returns {Promise<boolean>} false only if it is missing
 */
async function exists(dir, signal) {
  if (!mayBelow("v2", "read", "/")) return true;
  const { node, after } = await get("/", { keysOnly: true, limit: 1, after: dir.replace(/s$/, "r\u{10ffff}") }, signal);
  const next = node?.nodes?.[0]?.key ?? after;
  return next !== undefined && next <= dir;
}

/**
 * @param {string[]} dirs
 * @param {AbortSignal} signal
 * @returns {Promise<{locks: Lock[], more: boolean}>} those in and below dirs that somebody holds
 */
export async function readLocks(dirs, signal) {
  /** @type {Map<string, Contender[]>} */
  const found = new Map();
  let more = false;
  /** @type {(dir: Node) => void} */
  const collect = (dir) => dir.nodes?.forEach((node) => {
    if (node.dir) return collect(node);
    if (node.ttl === undefined) return; // the recipes ignore a key that does not expire
    if (!found.has(dir.key)) found.set(dir.key, []);
    found.get(dir.key)?.push({ key: node.key, value: node.value ?? "", ttl: node.ttl, created: node.createdIndex });
  });
  for (const dir of dirs) {
    /** @type {string | undefined} */
    let after;
    for (let read = 0; read === 0 || (after && read < MOST_KEYS); read += PAGE) {
      const page = await get(dir, { recursive: true, limit: PAGE, after }, signal);
      if (page.node) collect(page.node);
      after = page.after;
    }
    if (after) {
      more = true;
      found.delete(after.replace(/\/[^/]*$/, "")); // its holder may be among the keys that were not read
    }
  }
  return { locks: [...found].map(([dir, contenders]) => lockOf(dir, contenders, (key) => Number(/\.limit-([1-9]\d*)$/.exec(key)?.[1] ?? 1))), more };
}

/**
 * @param {string} name of a lock or an election of v3, whose contenders are the keys below NAME/
 * @param {AbortSignal} signal
 * @returns {Promise<{locks: Lock[], more: boolean}>}
 */
export async function readFlatLock(name, signal) {
  /** @type {{next?: string, kvs: {key?: string, keyBase64: string, value?: string, ttl?: number, createRevision: number}[]}} */
  const { next, kvs } = await fetchJSON({ path: keyPath("v3", `${name}/`), query: { prefix: true, leases: true, limit: MOST_KEYS } }, signal);
  const contenders = kvs.map((kv) => ({ key: kv.key ?? toKey(fromBase64(kv.keyBase64)), value: kv.value ?? "", ttl: kv.ttl, created: kv.createRevision }));
  return { locks: next || kvs.length === 0 ? [] : [lockOf(name, contenders, () => 1)], more: Boolean(next) };
}

/**
 * The holders are the longest run of oldest contenders that all their limits allow, as in recipe.Semaphore.
 * @param {string} dir
 * @param {Contender[]} contenders
 * @param {(key: string) => number} limitOf
 * @returns {Lock}
 */
function lockOf(dir, contenders, limitOf) {
  contenders.sort((a, b) => a.created - b.created);
  let [holders, limit] = [0, Infinity];
  for (const { key } of contenders) {
    if (holders >= Math.min(limit, limitOf(key))) break;
    [holders, limit] = [holders + 1, Math.min(limit, limitOf(key))];
  }
  return { dir, contenders, holders, limit };
}

/**
 * @param {string[]} dirs
 * @param {AbortSignal} signal
 * @returns {Promise<{queues: Queue[], more: boolean}>} those in and below dirs. The server counts the jobs
 */
export async function readQueues(dirs, signal) {
  const queues = [];
  const isPart = (/** @type {string} */ key) => QUEUE_PART.test(key.replace("/queues/", "")); // a queue may be named jobs
  const pending = dirs.filter((dir) => !isPart(dir));
  let more = false;
  for (let visits = 0; pending.length > 0 && queues.length < MOST_QUEUES && visits < 2 * MOST_QUEUES; visits++) {
    const dir = pending.shift() ?? "";
    const page = await get(dir, { keysOnly: true, limit: PAGE }, signal);
    const inside = (page.node?.nodes ?? []).filter((node) => node.dir).map((node) => node.key);
    more ||= Boolean(page.after);
    pending.unshift(...inside.filter((key) => !isPart(key)));
    if (!inside.some(isPart)) continue;
    /** @type {(part: string) => Promise<number>} */
    const count = async (part) => (inside.includes(`${dir}/${part}`) && (await get(`${dir}/${part}`, { count: true }, signal)).count) || 0;
    const [jobs, claimed, failed] = [await count("jobs"), await count("claims"), await count("failed")];
    queues.push({ dir, waiting: Math.max(jobs - claimed, 0), claimed, failed }); // a claimed job is still among the jobs
  }
  return { queues, more: more || pending.length > 0 };
}
