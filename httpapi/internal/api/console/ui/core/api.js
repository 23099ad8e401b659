// Sends requests to the public API of the server that served the console.

import { percentEncode } from "./bytes.js";
import { setClock } from "./clock.js";
import { queryString } from "./router.js";

/** @typedef {"v2" | "v3"} Api */

/**
 * A request as data, so that it can be both sent and shown as a curl command.
 * @typedef {object} Call
 * @property {string} path percent-encoded and without a leading slash, such as "v2/members". It may end with a query, as from keyPath
 * @property {string} [method] GET if absent
 * @property {import("./router.js").Query} [query]
 * @property {Record<string, string>} [headers]
 * @property {Uint8Array} [body]
 * @property {unknown} [json] a body in JSON
 * @property {Api} [as] whose credentials to send, if not those of the path's API
 * @property {boolean} [guest] send no credentials
 */

const ROOT = new URL("..", document.baseURI);

/** A refusal, or with status 0 a request that got no answer. */
export class ApiError extends Error {
  /**
   * @param {string} message
   * @param {number} status
   * @param {Record<string, any>} body the JSON of the refusal
   * @param {Headers} headers
   */
  constructor(message, status = 0, body = {}, headers = new Headers()) {
    super(message);
    this.status = status;
    this.body = body;
    this.headers = headers;
  }
}

/**
 * Who is signed in to each API. It is kept in memory only.
 * @type {Map<Api, {user: string, authorization: string}>}
 */
export const credentials = new Map();

/**
 * For an API without auth in a unified cluster: the other API, whose users guard its keys.
 * @type {Map<Api, Api>}
 */
export const guardedBy = new Map();

/**
 * @param {Call} call
 * @returns {{user: string, authorization: string} | undefined}
 */
export function credentialsFor(call) {
  const api = call.as ?? (call.path.startsWith("v3/") ? "v3" : "v2");
  return call.guest ? undefined : credentials.get(guardedBy.get(api) ?? api);
}

/**
 * @param {Call} call
 * @returns {string}
 */
export function urlOf(call) {
  const query = queryString(call.query);
  return ROOT + call.path + (call.path.includes("?") ? query.replace("?", "&") : query);
}

/** Keys that survive the cleaning of a path: plain names, each after a single slash but the first. */
const PLAIN_KEY = /^(?:[\w-][\w.-]*(?:\/|$))*$/;

/**
 * @param {Api} api
 * @param {string} key
 * @returns {string} the path of a key. A v3 key that a browser or proxy could rewrite there goes into the query
 */
export function keyPath(api, key) {
  if (api === "v2") return `v2/keys${percentEncode(key)}`;
  const encoded = percentEncode(key).replaceAll("/", "%2F");
  return PLAIN_KEY.test(key) ? `v3/keys/${encoded}` : `v3/keys?key=${encoded}`;
}

/** Ends the requests that have no signal of their own, which are those of the user's actions. */
let actions = new AbortController();

/** Stops waiting for the user's actions, so that none of them sends its next request. */
export function abandonActions() {
  actions.abort(new Error("The request was cancelled"));
  actions = new AbortController();
}

/**
 * @param {Call} call
 * @param {AbortSignal} [signal]
 * @returns {Promise<Response>} with a status below 400; otherwise an ApiError is thrown
 */
export async function send(call, signal = actions.signal) {
  const headers = new Headers(call.headers);
  const signedIn = credentialsFor(call);
  if (signedIn && !headers.has("Authorization")) headers.set("Authorization", signedIn.authorization);
  // Behind a proxy that replaces Host, a member cannot tell from Origin that the page is its own.
  if (call.method && call.method !== "GET") headers.set("X-Witan-Page-Allowed", "true");
  headers.set("X-Witan-Poll", "true"); // the audit log then counts repeated reads, instead of giving each a line
  if (call.json !== undefined) headers.set("Content-Type", "application/json");
  const body = call.json === undefined ? call.body : JSON.stringify(call.json);
  const response = await fetch(urlOf(atAnyAge(call)), { method: call.method, headers, body, signal, cache: "no-store" }).catch(unanswered(signal));
  setClock(response);
  if (response.status >= 400) throw await refusal(response);
  return response;
}

/**
 * @param {Call} call
 * @param {AbortSignal} [signal]
 * @returns {Promise<any>} the JSON of the response, or undefined if it has no body
 */
export async function fetchJSON(call, signal = actions.signal) {
  const text = await (await send(call, signal)).text().catch(unanswered(signal));
  return text.trim() ? JSON.parse(text) : undefined;
}

/**
 * @param {unknown} error
 * @param {...number} statuses
 * @returns {error is ApiError}
 */
export function hasStatus(error, ...statuses) {
  return error instanceof ApiError && statuses.includes(error.status);
}

/**
 * People need to see the keys during an outage too, and the console tells them when the quorum is lost.
 * @param {Call} call
 * @returns {Call} with maxStale=0, if it reads the member's own copy of the v2 keys and sets no limit of its own
 */
function atAnyAge(call) {
  const reads = (call.method ?? "GET") === "GET" || call.method === "HEAD";
  const ofKeys = /^v2\/(keys|search|history|events|services)\b/.test(call.path);
  if (!reads || !ofKeys || call.query?.quorum) return call;
  return { ...call, query: { maxStale: 0, ...call.query } };
}

/**
 * @param {AbortSignal} [signal]
 * @returns {() => never}
 */
function unanswered(signal) {
  return () => {
    throw signal?.aborted ? signal.reason : new ApiError("The server is not responding");
  };
}

/**
 * @param {Response} response
 * @returns {Promise<ApiError>}
 */
async function refusal(response) {
  const body = Object(await response.json().catch(() => undefined)); // a proxy may send a page
  const message = [body.message ?? body.error ?? `The request failed with status ${response.status}`, body.cause].filter(Boolean).join(": ");
  return new ApiError(message, response.status, body, response.headers);
}
