// Who the user is in each API, and what that user may do. The server decides; this only keeps the
// console from offering what would be refused.

/** @typedef {import("./api.js").Api} Api */
/** @typedef {"read" | "write"} Access */

/** @returns {Promise<void>} when the caller is known, or cannot be known now */
export async function startSession() {}

/** @param {() => void} _listener is called when the user or the rights have changed */
export function onCallerChange(_listener) {}

/**
 * @param {Api} _api
 * @param {Access} _access
 * @param {string} _key
 * @returns {boolean}
 */
export function may(_api, _access, _key) {
  return true;
}

/**
 * @param {Api} _api
 * @param {Access} _access
 * @param {string} _prefix a directory of v2, or any prefix of v3
 * @returns {boolean} whether all keys below it are allowed
 */
export function mayBelow(_api, _access, _prefix) {
  return true;
}

/**
 * @param {Api} api
 * @returns {{key: string, below: boolean}[]} the keys and prefixes from which the user can start to read
 */
export function readable(api) {
  return [{ key: api === "v2" ? "/" : "", below: true }];
}

/** @returns {Api | undefined} the API whose credentials may change members and take backups, for Call.as */
export function rootApi() {
  return "v2";
}
