// Keys as the server describes them, batches, and watches.

import { checkDeadline, deadlineAfter } from "./clock.js";
import { checkOptions } from "./options.js";
import { MAX_STALE, Poller } from "./poll.js";
import { stream } from "./stream.js";
import { checkDirectory, checkKey, fromBase64, quote, toBase64, toText } from "./wire.js";

/** @typedef {Node[] & {readIndex: number}} Listing The nodes of a directory at readIndex. */

/**
 * A change.
 * @typedef {object} Event
 * @property {"set" | "create" | "update" | "compareAndSwap" | "delete" | "compareAndDelete" | "expire"} action
 * @property {Node} node
 * @property {Node | null} prevNode
 */

/**
 * An operation of a batch. It is written as in the API, except that ttlMs replaces ttl.
 * @typedef {object} Operation
 * @property {Exclude<Event["action"], "expire"> | "createInOrder" | "check"} op
 * @property {string} key
 * @property {string | Uint8Array} [value]
 * @property {number} [ttlMs] It is rounded up to whole seconds.
 * @property {boolean} [dir]
 * @property {boolean} [recursive]
 * @property {boolean} [refresh]
 * @property {boolean} [prevExist]
 * @property {number} [prevIndex]
 * @property {string | Uint8Array} [prevValue]
 */

/** A key or a directory. */
export class Node {
  /**
   * @param {{key?: string, value?: string, dir?: boolean, ttl?: number, createdIndex?: number, modifiedIndex?: number}} fields
   * @param {number} readIndex
   */
  constructor(fields, readIndex) {
    this.key = fields.key ?? "/";
    this.data = fromBase64(fields.value ?? "");
    this.isDir = fields.dir ?? false;
    /** The time until it expires, or null. */
    this.ttlMs = fields.ttl === undefined ? null : fields.ttl * 1000;
    this.createdIndex = fields.createdIndex ?? 0;
    this.modifiedIndex = fields.modifiedIndex ?? 0;
    /** The index at which it was read, after which you can watch it. */
    this.readIndex = readIndex;
  }

  /** The data as text. It throws InvalidValueError if that is not UTF-8. */
  get value() {
    return toText(this.data, this.key);
  }
}

/**
 * @param {any} fields
 * @param {number} readIndex
 * @returns {Generator<Node>}
 */
export function* descendants(fields, readIndex) {
  for (const child of fields.nodes ?? []) {
    yield new Node(child, readIndex);
    yield* descendants(child, readIndex);
  }
}

/** @type {(fields: any) => Event} */
export function eventOf({ action, node, prevNode }) {
  const index = node.modifiedIndex;
  return { action, node: new Node(node, index), prevNode: prevNode ? new Node(prevNode, index - 1) : null };
}

/**
 * Returns the TTL of a key in seconds, as the API counts it.
 * @param {number | undefined} ttlMs
 */
export function keyTTL(ttlMs) {
  return ttlMs === undefined ? undefined : Math.ceil(ttlMs / 1000);
}

/**
 * Returns an operation of a batch with its values in base64.
 * @param {Operation} operation
 */
export function encodeOperation(operation) {
  const { key, ttlMs, value, prevValue, ...rest } = checkOptions(
    operation, "op", "key", "value", "ttlMs", "dir", "recursive", "refresh", "prevExist", "prevIndex", "prevValue",
  );
  /** @type {Record<string, unknown>} */
  const encoded = { ...rest, key: checkKey(key), ttl: keyTTL(ttlMs) };
  for (const [name, given] of Object.entries({ value, prevValue })) {
    if (given !== undefined) {
      encoded[name] = toBase64(given);
      encoded.encoding = "base64";
    }
  }
  return encoded;
}

/**
 * @param {import("./session.js").Session} session
 * @param {string} key
 * @param {import("./options.js").WaitOptions & {after?: number}} options
 * @returns {Promise<AsyncIterableIterator<Event>>}
 */
export async function startWatch(session, key, options) {
  checkDirectory(key);
  const poller = new Poller(session, key);
  const query = { quorum: true, keysOnly: true, limit: 1 };
  const start = await session.run(options.signal, (scope) => poller.read(scope, "/v2/keys" + quote(key), query));
  if (start.status === 401 && !key.endsWith("/")) { // a role's pattern /app/* matches /app/, but not /app
    return startWatch(session, key + "/", options);
  }
  if (start.status !== 200 && start.status !== 404) {
    throw start.error();
  }
  poller.index = options.after ?? poller.index;
  return stream(session, options.signal, eventReader(poller, key, options.timeout));
}

/**
 * Returns a function that reads the changes after the poller's index, one in each call.
 * @param {Poller} poller
 * @param {string} prefix
 * @param {number | undefined} timeout
 * @returns {(scope: import("./scope.js").Scope) => Promise<Event>}
 */
function eventReader(poller, prefix, timeout) {
  let position = poller.index;
  /** @type {unknown[]} */
  let unread = [];
  return async (scope) => {
    const deadline = deadlineAfter(timeout);
    while (unread.length === 0) {
      // minIndex makes a member fail that is behind, as all are after a wipe.
      const query = { prefix, since: position + 1, minIndex: position || undefined, wait: true, maxStale: MAX_STALE, encoding: "base64" };
      const page = (await poller.poll(scope, "/v2/events", query, deadline)).json();
      position = page.index;
      unread = page.events;
      if (unread.length === 0) {
        checkDeadline(deadline, prefix);
      }
    }
    return eventOf(unread.shift());
  };
}

/**
 * @param {boolean} quorum
 * @returns {import("./wire.js").Query} the parameters of a read that is linearizable, or else accepts data of any age
 */
export function consistency(quorum) {
  return quorum ? { quorum } : { maxStale: 0 };
}
