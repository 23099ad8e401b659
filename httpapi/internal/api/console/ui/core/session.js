// Who the user is in each API, and what that user may do. The server decides; this only keeps the
// console from offering what would be refused.

import { ApiError, credentials, fetchJSON, guardedBy, hasStatus } from "./api.js";
import { toBase64, toBytes } from "./bytes.js";
import { repeat, sleep } from "./loop.js";
import { patternSet, prefixRange, rangeSet } from "./ranges.js";
import { toast } from "./widgets.js";

/** @typedef {import("./api.js").Api} Api */
/** @typedef {"read" | "write"} Access */

/**
 * @template Permission
 * @typedef {object} Caller the answer of an API's whoami
 * @property {boolean} [answered] false for the placeholder
 * @property {boolean} enabled whether this API has auth enabled
 * @property {Api} [guardedBy] the other API, while its users guard these keys; user and roles are then of that API
 * @property {boolean} [clusterKey] only in v2; auth cannot be turned off
 * @property {string} user empty for a guest
 * @property {string} method
 * @property {string[]} roles
 * @property {Record<Access, Permission[]>} permissions
 */

/** @typedef {{v2: Caller<string>, v3: Caller<import("./ranges.js").Range>}} Callers */

/** @type {Api[]} */
export const APIS = ["v2", "v3"];

/** @type {(api: Api) => Api} */
export const otherApi = (api) => (api === "v2" ? "v3" : "v2");

const NOBODY = { enabled: false, user: "", method: "none", roles: [] };

/**
 * Until the server answers, nothing is held back. That is a placeholder, so ask isKnown before stating it as a fact.
 * @type {Callers}
 */
export const callers = {
  v2: { ...NOBODY, permissions: { read: ["/*"], write: ["/*"] } },
  v3: { ...NOBODY, permissions: { read: [prefixRange("")], write: [prefixRange("")] } },
};

const PAUSE = 5000;
const changes = new EventTarget();
let sets = keySets();
let asked = 0; // counts the calls of refreshSession, so that an old answer never replaces a newer one
let answered = 0;
let outdated = false; // the last refresh has failed

/** @returns {Promise<void>} when the caller is known, or cannot be known now */
export async function startSession() {
  await refreshSession().catch(() => {}); // the banner tells of an outage
  const forever = new AbortController().signal;
  sleep(PAUSE, forever).then(() => repeat(forever, PAUSE, refreshSession));
}

/** @type {(api: Api) => boolean} whether callers has the server's present answer */
export const isKnown = (api) => Boolean(callers[api].answered) && !outdated;

/** @param {() => void} listener is called when the user or the rights have changed */
export function onCallerChange(listener) {
  changes.addEventListener("change", listener);
}

/** @param {() => void} listener is called before those of onCallerChange, when the user of an API is another one, or nobody */
export function onUserChange(listener) {
  changes.addEventListener("user", listener);
}

/**
 * Asks the server again.
 * @param {AbortSignal} [signal]
 * @returns {Promise<void>}
 */
export async function refreshSession(signal) {
  const turn = ++asked;
  const [v2, v3] = await Promise.all(APIS.map((api) => identify(api, signal))).catch((error) => {
    if (error instanceof ApiError && turn > answered) outdated = true;
    throw error;
  });
  if (turn < answered) return;
  answered = turn;
  outdated = false;
  const before = JSON.stringify(callers);
  const isSameUser = callers.v2.user === v2.user && callers.v3.user === v3.user;
  Object.assign(callers, { v2, v3 });
  if (JSON.stringify(callers) === before) return;
  guardedBy.clear();
  for (const api of APIS) {
    if (!callers[api].enabled) credentials.delete(api);
    if (callers[api].guardedBy) guardedBy.set(api, otherApi(api));
  }
  sets = keySets();
  if (!isSameUser) changes.dispatchEvent(new Event("user"));
  changes.dispatchEvent(new Event("change"));
}

/**
 * @param {Api} api
 * @param {AbortSignal} [signal]
 * @returns {Promise<Caller<unknown>>}
 */
async function identify(api, signal) {
  const own = await whoami(api, api, signal);
  return own.guardedBy && credentials.has(own.guardedBy) ? whoami(api, own.guardedBy, signal) : own;
}

/**
 * @param {Api} api
 * @param {Api} as whose credentials to show
 * @param {AbortSignal} [signal]
 * @returns {Promise<Caller<unknown>>}
 */
async function whoami(api, as, signal) {
  const used = credentials.get(as);
  try {
    const call = { path: `${api}/auth/whoami`, guest: true, headers: used && { Authorization: used.authorization } };
    const answer = await fetchJSON(call, signal);
    const { enabled, user, method, roles, permissions } = answer;
    return { answered: true, enabled, guardedBy: answer.guardedBy, clusterKey: answer.clusterKey, user, method, roles, permissions: permissions.kv ?? permissions };
  } catch (error) {
    if (!used || !hasStatus(error, 401)) throw error;
    if (credentials.get(as) === used) {
      credentials.delete(as);
      toast(`Signed out of ${as}: the password is no longer accepted`);
    }
    return identify(api, signal);
  }
}

/**
 * Makes the requests to an API use a password from now on. Call refreshSession afterwards.
 * @param {Api} api
 * @param {string} user
 * @param {string} password
 * @returns {Promise<void>} it fails if the server does not accept them
 */
export async function signIn(api, user, password) {
  const authorization = `Basic ${toBase64(toBytes(`${user}:${password}`))}`;
  await fetchJSON({ path: `${api}/auth/whoami`, headers: { Authorization: authorization } });
  credentials.set(api, { user, authorization });
}

/** @returns {Promise<void>} */
export async function signOut() {
  credentials.clear();
  await refreshSession().catch(() => location.reload()); // what the user has seen must go, even in an outage
}

/** @returns {Record<Api, Record<Access, import("./ranges.js").KeySet>>} */
function keySets() {
  const [v2, v3] = [callers.v2.permissions, callers.v3.permissions];
  return { v2: { read: patternSet(v2.read), write: patternSet(v2.write) }, v3: { read: rangeSet(v3.read), write: rangeSet(v3.write) } };
}

/**
 * @param {Api} api
 * @param {Access} access
 * @param {string} key
 * @returns {boolean}
 */
export function may(api, access, key) {
  return sets[api][access].has(key);
}

/**
 * @param {Api} api
 * @param {Access} access
 * @param {string} prefix a directory of v2, or any prefix of v3
 * @returns {boolean} whether all keys below it are allowed
 */
export function mayBelow(api, access, prefix) {
  return sets[api][access].hasBelow(prefix);
}

/**
 * @param {Api} api
 * @returns {{key: string, below: boolean}[]} the keys and prefixes from which the user can start to read
 */
export function readable(api) {
  return sets[api].read.starts();
}

/** @type {(api: Api) => boolean} whether users decide about its keys, be they its own or those of the other API */
export const isGuarded = (api) => callers[api].enabled || Boolean(callers[api].guardedBy);

/** @type {(api: Api) => boolean} whether the user may write any key */
export const writesAny = (api) => sets[api].write.starts().length > 0;

/**
 * @param {Api} api
 * @returns {boolean} whether its keys are refused to everybody, because only the other API has auth enabled
 */
export function isLocked(api) {
  return !isGuarded(api) && callers[api].permissions.read.length === 0;
}

/** @type {(api: Api) => boolean} whether the user may read no key, and has yet to sign in */
export const needsSignIn = (api) => isGuarded(api) && !callers[api].user && readable(api).length === 0;

/**
 * @param {Api} api whose routes are called
 * @returns {Api | undefined} the API whose credentials may change members and users and take backups, for Call.as
 */
export function rootApi(api = "v2") {
  const ruling = [api, ...APIS].find((one) => callers[one].enabled);
  if (!ruling) return api;
  return callers[ruling].roles.includes("root") ? ruling : undefined;
}
