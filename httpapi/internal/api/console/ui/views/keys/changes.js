// Follows the changes below a prefix with one long poll, in one shape for both APIs.

import { ApiError, fetchJSON, hasStatus, keyPath, send } from "../../core/api.js";
import { repeat } from "../../core/loop.js";
import { entryOf, readPage } from "./pages.js";

/** @typedef {import("../../core/api.js").Api} Api */

/**
 * @typedef {object} Change
 * @property {string} action as the API names it
 * @property {boolean} removes
 * @property {import("./pages.js").Entry} entry
 * @property {Record<string, any>} node the key as the API sends it; v2's value is in base64
 */

/**
 * @typedef {object} Follower
 * @property {(signal: AbortSignal) => Promise<number>} restart is called at first, and whenever changes are
 *   lost. It returns the position after which to follow
 * @property {(changes: Change[], position: number) => unknown} apply the next poll waits for it
 * @property {(error?: unknown) => void} report is told why no changes come, and when they come again
 * @property {boolean} [values] are wanted
 */

const POLL_SECONDS = 25; // below the idle time-outs of the usual proxies
const MAX_STALE_SECONDS = 15; // a member that is cut off then fails, instead of reporting no changes
const NEEDS_LEADER = { "Grpc-Metadata-hasleader": "true" }; // the same in v3
const PAUSE = 200; // milliseconds between polls, so that a storm arrives in few batches
const INDEX_CLEARED = 401;

/**
 * @param {Api} api
 * @param {string} prefix
 * @param {Follower} follower
 * @param {AbortSignal} signal
 */
export function follow(api, prefix, follower, signal) {
  /** @type {number | undefined} */
  let position;
  let failed = false;
  repeat(signal, PAUSE, async (turn) => {
    // The server may be back with a restored backup, and then a poll would wait for a far future.
    if (failed && position && (await readPage(api, prefix, { limit: 1, quorum: api === "v2" }, turn)).position < position) position = undefined;
    position ??= await follower.restart(turn);
    if (failed) follower.report();
    failed = false;
    const batch = await poll(api, prefix, position + 1, follower.values, turn);
    if (batch) await follower.apply(batch.changes, batch.position);
    position = batch?.position;
  }, (error) => {
    failed = true;
    follower.report(error);
  });
}

/**
 * @param {Api} api
 * @param {string} prefix
 * @param {AbortSignal} signal
 * @returns {Promise<number>} the index or revision now
 */
export async function presentPosition(api, prefix, signal) {
  if (api === "v2") return (await fetchJSON({ path: "v2/events", query: { prefix } }, signal)).index;
  return (await readPage(api, prefix, { limit: 1 }, signal)).position;
}

/**
 * @param {Api} api
 * @param {string} prefix
 * @param {number} from
 * @param {boolean | undefined} values
 * @param {AbortSignal} signal
 * @returns {Promise<{changes: Change[], position: number} | undefined>} undefined if the history begins later
 */
async function poll(api, prefix, from, values, signal) {
  const wait = { wait: true, timeout: POLL_SECONDS };
  const call = api === "v2"
    ? { path: "v2/events", query: { prefix, since: from, hidden: true, limit: 10_000, encoding: "base64", maxStale: MAX_STALE_SECONDS, ...wait } }
    : { path: keyPath(api, prefix), query: { prefix: true, revision: from, keysOnly: !values, ...wait }, headers: NEEDS_LEADER };
  const request = new AbortController(); // a connection that is cut silently would hang for minutes
  const timer = setTimeout(() => request.abort(new ApiError("The server is not responding")), 2 * POLL_SECONDS * 1000);
  signal.addEventListener("abort", () => request.abort());
  try {
    signal.throwIfAborted();
    const response = await send(call, request.signal);
    const { events = [], index } = response.status === 204 ? /** @type {any} */ ({}) : await response.json();
    return { changes: events.map(changeOf), position: index ?? Number(response.headers.get("X-Witan-Revision")) };
  } catch (error) {
    if (hasStatus(error, 400, 410) && (error.status === 410 || error.body.errorCode === INDEX_CLEARED)) return undefined;
    throw error;
  } finally {
    clearTimeout(timer);
  }
}

/**
 * @param {Record<string, any>} event
 * @returns {Change}
 */
function changeOf(event) {
  const { action = event.type, node = event } = event;
  const entry = entryOf({ ...node, key: node.key ?? (node.keyBase64 ? undefined : "/") });
  if (node.lease) entry.stale = true; // an event does not say how long it lasts
  return { action, removes: /delete|expire/i.test(action), entry, node };
}
