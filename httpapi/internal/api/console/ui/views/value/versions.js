// Reads the versions of a key, newest first, and only as many as are asked for.

import { ApiError, hasStatus, keyPath, send } from "../../core/api.js";
import { percentEncode } from "../../core/bytes.js";
import { formatTime } from "../../core/format.js";
import { entryOf, key64, read, v3Call } from "./store.js";

/** @typedef {{index: number, action: string, value?: Uint8Array, time?: string, user?: string}} Version without a value, the key was gone */
/** @typedef {(key: string, signal: AbortSignal, onStart?: (since: string) => void) => AsyncGenerator<Version>} Source onStart learns how far back it is complete */

export const PAGE = 20;

/** @type {(key: string, after?: string) => import("./store.js").Call} */
export const historyCall = (key, after) => ({ path: `v2/history${percentEncode(key)}`, query: { encoding: "base64", limit: PAGE + 1, quorum: true, after } });

/** @type {Source} */
export async function* v2Versions(key, signal, onStart) {
  let oldest, after;
  do {
    /** @type {Response} */
    const response = await send(historyCall(key, after), signal);
    const since = response.headers.get("X-Witan-Since"), sinceTime = response.headers.get("X-Witan-Since-Time");
    if (since) onStart?.(since === "0" ? "the cluster was created" : sinceTime ? formatTime(new Date(sinceTime)) : `index ${since}`);
    for (const event of (await response.json()).events ?? []) {
      const { action, node, prevNode, time, user } = (oldest = event);
      const gone = /delete|expire/i.test(action);
      const what = gone ? (action === "expire" ? "Expired" : "Deleted") : node.dir ? "Directory" : prevNode ? "Changed" : "Created";
      yield { index: node.modifiedIndex, action: what, value: gone || node.dir ? undefined : entryOf(node).value, time, user };
    }
    after = response.headers.get("X-Witan-After") ?? undefined;
  } while (after);
  // One version is known from before the history: that which its oldest event replaced, or else the present one.
  const first = oldest ? oldest.prevNode && entryOf(oldest.prevNode) : await read("v2", key, { signal });
  if (first && !first.dir) yield { index: first.index, action: "Oldest available", value: first.value };
}

/** @type {Source} Each version leads to the revision before it. Where the key did not exist, the walk goes on at its last deletion. */
export async function* v3Versions(key, signal) {
  /** @type {number[] | undefined} */
  let deleted;
  try {
    for (let revision = Infinity; revision > 1;) {
      const entry = await read("v3", key, { signal, revision: revision < Infinity ? revision : undefined });
      const index = entry?.index ?? (deleted ??= await deletions(key, 1, signal)).filter((at) => at <= revision).pop();
      if (!index) return;
      yield { index, action: !entry ? "Deleted" : entry.version === 1 ? "Created" : "Changed", value: entry?.value, time: await timeOf(key, index, signal) };
      revision = index - 1;
    }
  } catch (error) {
    if (!(error instanceof ApiError && error.message.includes("compacted"))) throw error;
  }
}

/** @type {(key: string, revision: number, signal: AbortSignal) => Promise<string | undefined>} unknown before the last compaction */
async function timeOf(key, revision, signal) {
  const { headers } = await send({ method: "HEAD", path: keyPath("v3", key), query: { revision } }, signal)
    .catch((error) => (hasStatus(error, 400, 404, 410) ? error : Promise.reject(error))); // the 404 of a deletion has its time
  return headers.get("X-Witan-Revision-Time") ?? undefined;
}

/**
 * Watches the past for deletions. The answer to the progress request tells that all have come.
 * @param {string} key
 * @param {number} from
 * @param {AbortSignal} signal
 * @returns {Promise<number[]>} their revisions, oldest first
 */
async function deletions(key, from, signal) {
  const requests = [{ create_request: { key: key64(key), start_revision: from, filters: ["NOPUT"] } }, { progress_request: {} }];
  const body = new TextEncoder().encode(requests.map((request) => JSON.stringify(request)).join("\n"));
  const response = await send({ ...v3Call("watch", undefined), body }, signal);
  const reader = /** @type {ReadableStream} */ (response.body).pipeThrough(new TextDecoderStream()).getReader();
  const found = [];
  try {
    for (let rest = ""; ;) {
      const { done, value } = await reader.read();
      if (done) throw new Error("The connection closed before the whole history was loaded");
      const lines = (rest + value).split("\n");
      rest = lines.pop() ?? "";
      for (const { result, error } of lines.filter(Boolean).map((line) => JSON.parse(line))) {
        if (result?.compact_revision) return deletions(key, Number(result.compact_revision), signal);
        if (error || result.canceled) throw new Error(error?.message ?? result.cancel_reason);
        if (!result.created && !result.events) return found;
        for (const event of result.events ?? []) found.push(Number(event.kv.mod_revision));
      }
    }
  } finally {
    reader.cancel().catch(() => {}); // it fails if the stream has
  }
}
