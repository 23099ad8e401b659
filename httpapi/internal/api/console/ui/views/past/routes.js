// The requests that list and undo changes. Both APIs use the same parameters and responses, and in v3 an index is a revision.

import { ApiError, fetchJSON, hasStatus } from "../../core/api.js";
import { fromBase64, percentEncode, toKey } from "../../core/bytes.js";

/**
 * openapi.yaml describes these as ChangePage and UndoResult.
 * @typedef {{value?: string, dir?: boolean, expires?: boolean, unknown?: boolean}} KeyState
 * @typedef {{key: string, keyBase64?: string, action: "add" | "change" | "remove", old?: KeyState, new?: KeyState}} Edit
 * @typedef {{index: number, firstIndex: number, time?: string, user?: string, incomplete?: boolean, truncated?: boolean, keys: Edit[]}} Change
 * @typedef {{changes: Change[], next?: number, since: number, sinceTime?: string, busy?: string[]}} ChangePage
 * @typedef {"skipped" | "expiring" | "unknown" | "outside" | "kept"} Omission
 * @typedef {{code: string, text: string, keys: string[]}} Notice
 * @typedef {Record<Omission, string[]> & {changes: Edit[], counts: Record<Edit["action"] | Omission, number>,
 *   complete: boolean, batches: number, wholeIndex?: string, notices?: Notice[]}} UndoResult
 */
/** @typedef {import("../../core/api.js").Api} Api */
/** @typedef {import("../../core/api.js").Call} Call */
/** @typedef {import("../../core/router.js").Query} Query */

/** @type {(edit: Edit) => string} */
export const keyOf = (edit) => (edit.keyBase64 ? toKey(fromBase64(edit.keyBase64)) : edit.key);

/** @type {(edit: Edit) => boolean} */
export const isDirectory = (edit) => Boolean((edit.new ?? edit.old)?.dir);

/** @type {(state?: KeyState) => Uint8Array | undefined} for a response in base64 */
export const valueOf = (state) => state && fromBase64(state.value ?? "");

/** @type {(api: Api, route: string, dir: string, query: Query) => Call} */
function callFor(api, route, dir, query) {
  if (api === "v2") return { path: `v2/${route}${percentEncode(dir)}`, query };
  return { path: `v3/${route}`, query: { key: dir || undefined, ...query } };
}

/** @type {(api: Api, dir: string, query: Query) => Call} */
export const undoCall = (api, dir, query) => ({ method: "POST", ...callFor(api, "undo", dir, query) });

/** @type {(api: Api, dir: string, query: Query, signal: AbortSignal) => Promise<ChangePage>} */
export const readChanges = (api, dir, query, signal) => request(callFor(api, "changes", dir, { quorum: true, ...query }), signal);

/**
 * Like fetchJSON, but rewords the errors that are written for API clients.
 * @param {Call} call
 * @param {AbortSignal} [signal]
 * @returns {Promise<any>}
 */
export async function request(call, signal) {
  try {
    return await fetchJSON(call, signal);
  } catch (error) {
    if (hasStatus(error, 404)) throw new ApiError("This change is not in the history. Changes that affect only keys with a TTL or a lease cannot be undone.", 404);
    throw hasStatus(error, 400, 410, 413) && error.body.cause ? new Error(error.body.cause) : error;
  }
}
