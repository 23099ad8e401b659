// The entry point of the library.

import { randomUUID } from "node:crypto";

import { deadlineAfter } from "./clock.js";
import { configure } from "./config.js";
import { Election } from "./election.js";
import { WaitTimeoutError, WitanError } from "./errors.js";
import { Keeper } from "./keeper.js";
import { Node, consistency, descendants, encodeOperation, eventOf, keyTTL, startWatch } from "./keys.js";
import { Lease } from "./lease.js";
import { MAX_PLACE_TTL, Waiter } from "./line.js";
import { DEFAULT_TTL, checkFunction, checkOptions } from "./options.js";
import { Queue } from "./queue.js";
import { Roster, Service, register } from "./services.js";
import { Session } from "./session.js";
import { followSettings } from "./settings.js";
import { DirectorySource, FileSource } from "./sources.js";
import { Topic } from "./topic.js";
import { checkDirectory, checkKey, encodeForm, namePath, quote, toBytes } from "./wire.js";

/** @typedef {import("./options.js").CallOptions} CallOptions */
/** @typedef {import("./options.js").WaitOptions} WaitOptions */
/** @typedef {import("./session.js").Request} Request */
/** @typedef {{prevIndex?: number, prevValue?: string | Uint8Array}} Conditions */
/** @typedef {import("./options.js").LeaseOptions & {value?: string | Uint8Array}} LockOptions value describes the holder. */

/**
 * @typedef {object} ClientOptions
 * @property {string | readonly string[]} [endpoints] Without them, the client reads WITANCTL_ENDPOINTS, and only then
 *   also WITANCTL_USERNAME, WITANCTL_PASSWORD_FILE or else WITANCTL_PASSWORD, and WITANCTL_CA_FILE.
 * @property {string} [username]
 * @property {string} [password]
 * @property {string} [passwordFile] It replaces password, and is read again when a member refuses the password.
 * @property {string} [caFile]
 * @property {string} [certFile]
 * @property {string} [keyFile]
 * @property {number} [timeout] How many milliseconds one endpoint may take for an ordinary request. The default is 10000.
 * @property {(error: unknown) => unknown} [onError] Receives the errors of background work, which are otherwise logged.
 */

/** @type {readonly string[]} */
const NO_TAGS = [];

/**
 * A client of one cluster. Times are in milliseconds, and a wait has no limit unless you give one.
 *
 * Besides the errors that it names, a call fails with TypeError or RangeError for an invalid argument, with its signal's
 * reason if that aborts, and with a plain WitanError if the server rejects the request for another reason.
 */
export class Client {
  #session;
  /** @type {Map<string, Service>} */
  #services = new Map();

  /**
   * Creates a client. It connects only at its first request.
   * @param {ClientOptions} [options]
   * @throws {CertificateError} If a certificate or a key cannot be loaded.
   * @throws {AuthError} If the password file cannot be read, or is empty.
   */
  constructor(options = {}) {
    const { timeout = 10000, onError } = checkOptions(
      options, "endpoints", "username", "password", "passwordFile", "caFile", "certFile", "keyFile", "timeout", "onError",
    );
    this.#session = new Session(configure(options), timeout, onError);
  }

  /**
   * Releases all leases and registrations, ends all waits with ClosedError, and leaves no timer or socket behind.
   * It never rejects. It reports a failed release, and a lease that it takes from withLock or from a handler of work.
   */
  close() {
    return this.#session.close();
  }

  /**
   * Reads a key. With quorum set to false, the value can be arbitrarily old.
   * @param {string} key
   * @param {CallOptions & {quorum?: boolean}} [options]
   * @throws {NotFoundError} If the key does not exist.
   * @throws {InvalidNameError | UnavailableError | AuthError | CertificateError | ClosedError}
   */
  async get(key, options = {}) {
    const { quorum = true, signal } = checkOptions(options, "quorum", "signal");
    const response = await this.#session.call(signal, { method: "GET", path: keyPath(key), query: { ...consistency(quorum), encoding: "base64" } });
    return new Node(response.json().node, response.index);
  }

  /**
   * Returns the keys and directories in a directory, sorted, without those whose names begin with _.
   * @param {string} directory
   * @param {CallOptions & {recursive?: boolean, quorum?: boolean}} [options]
   * @returns {Promise<import("./keys.js").Listing>}
   * @throws {NotFoundError} If the directory does not exist.
   * @throws {WitanError} If it is a key.
   * @throws {InvalidNameError | UnavailableError | AuthError | CertificateError | ClosedError}
   */
  async list(directory, options = {}) {
    const { recursive, quorum = true, signal } = checkOptions(options, "recursive", "quorum", "signal");
    const path = `/v2/keys${quote(checkDirectory(directory))}/`; // a role's pattern /app/* matches /app/, but not /app
    const response = await this.#session.call(signal, { method: "GET", path, query: { recursive, ...consistency(quorum), encoding: "base64" } });
    const { node } = response.json();
    if (!node.dir) {
      throw new WitanError(`${directory} is not a directory; read it with get`);
    }
    return Object.assign([...descendants(node, response.index)], { readIndex: response.index });
  }

  /**
   * Writes a key, and returns its new node.
   * @param {string} key
   * @param {string | Uint8Array} value
   * @param {CallOptions & Conditions & {ttlMs?: number, prevExist?: boolean}} [options] ttlMs is rounded up to whole seconds.
   * @throws {ConflictError | NotFoundError} If a condition is not met.
   * @throws {OutcomeUnknownError} If the write may have been applied.
   * @throws {InvalidNameError | UnavailableError | AuthError | CertificateError | ClosedError}
   */
  async set(key, value, options = {}) {
    const { ttlMs, prevExist, prevIndex, prevValue, signal } = checkOptions(options, "ttlMs", "prevExist", "prevIndex", "prevValue", "signal");
    const path = keyPath(key);
    const data = toBytes(value);
    const terms = { ttl: keyTTL(ttlMs), prevExist, prevIndex };
    /** @type {Request} */
    let request = { method: "PUT", path, query: { ...terms, raw: true }, body: data };
    if (prevValue !== undefined) { // a form keeps that value out of the URL, and so out of logs
      const form = encodeForm({ ...terms, value: data, prevValue: toBytes(prevValue) });
      request = { method: "PUT", path, body: toBytes(form), contentType: "application/x-www-form-urlencoded" };
    }
    const fields = (await this.#session.call(signal, request)).json().node;
    const node = new Node({ ...fields, value: "" }, fields.modifiedIndex);
    node.data = data;
    return node;
  }

  /**
   * Deletes a key, or with recursive a directory.
   * @param {string} key
   * @param {CallOptions & Conditions & {recursive?: boolean}} [options]
   * @throws {NotFoundError} If there is none.
   * @throws {ConflictError} If a condition is not met.
   * @throws {OutcomeUnknownError} If the write may have been applied.
   * @throws {InvalidNameError | UnavailableError | AuthError | CertificateError | ClosedError}
   */
  async delete(key, options = {}) {
    const { recursive, prevIndex, prevValue, signal } = checkOptions(options, "recursive", "prevIndex", "prevValue", "signal");
    const query = { recursive, prevIndex, prevValue: prevValue === undefined ? undefined : toBytes(prevValue) };
    const response = await this.#session.call(signal, { method: "DELETE", path: keyPath(key), query });
    response.json();
  }

  /**
   * Applies all operations or none. A lease's check is an operation too.
   * @param {Iterable<import("./keys.js").Operation>} operations
   * @param {CallOptions} [options]
   * @returns {Promise<import("./keys.js").Event[]>}
   * @throws {ConflictError | NotFoundError} If an operation or a check fails. The error's op is its position.
   * @throws {OutcomeUnknownError} If the write may have been applied.
   * @throws {InvalidNameError | UnavailableError | AuthError | CertificateError | ClosedError}
   */
  async batch(operations, options = {}) {
    const { signal } = checkOptions(options, "signal");
    const body = toBytes(JSON.stringify({ ops: [...operations].map(encodeOperation) }));
    /** @type {Request} */
    const request = { method: "POST", path: "/v2/batch", query: { encoding: "base64" }, body, contentType: "application/json" };
    return (await this.#session.call(signal, request)).json().events.map(eventOf);
  }

  /**
   * Returns every change of a key, or below a directory, once and in order. It begins when it resolves, or after an index
   * such as a readIndex. The timeout limits the wait for each change.
   *
   * The iterator waits through an outage. After WaitTimeoutError, AuthError or CertificateError, you can read on without
   * a gap. After HistoryClearedError, ClusterReplacedError or ClosedError, every read fails.
   * @param {string} key
   * @param {WaitOptions & {after?: number}} [options]
   * @throws {InvalidNameError | UnavailableError | AuthError | CertificateError | ClosedError}
   */
  async watch(key, options = {}) {
    return startWatch(this.#session, key, checkOptions(options, "after", "timeout", "signal"));
  }

  /**
   * Follows the keys below a directory. If that does not exist yet, it reports NotFoundError, and starts without values.
   * @param {string} directory
   * @param {import("./settings.js").SettingsOptions} [options]
   * @throws {UnavailableError} If the cluster is down, and there is no cache.
   * @throws {InvalidNameError | AuthError | CertificateError | ClosedError}
   */
  async settings(directory, options = {}) {
    checkOptions(options, "cache", "onChange", "signal");
    return followSettings(this.#session, new DirectorySource(this.#session, checkDirectory(directory)), options);
  }

  /**
   * Like settings, for a file that is stored in one key. It is a JSON object, unless you pass parse.
   * @param {string} key
   * @param {import("./settings.js").SettingsOptions & import("./settings.js").ParserOption} [options]
   * @throws {NotFoundError | InvalidValueError | UnavailableError} If the file is missing, cannot be parsed or cannot be
   *   read, and there is no cache.
   * @throws {InvalidNameError | AuthError | CertificateError | ClosedError}
   */
  async settingsFile(key, options = {}) {
    const { parse } = checkOptions(options, "cache", "onChange", "parse", "signal");
    return followSettings(this.#session, new FileSource(this.#session, checkKey(key), parse), options);
  }

  /**
   * Lists an address as an instance of a service, and renews it until you close the registration or the client.
   * During an outage, it reports that once, and registers in the background.
   * @param {string} service
   * @param {string} address
   * @param {CallOptions & {weight?: number, tags?: readonly string[], meta?: Record<string, string>, ttlMs?: number}} [options]
   * @throws {OutcomeUnknownError} If the call was cancelled, and the instance may be listed until its TTL expires.
   * @throws {InvalidNameError | AuthError | CertificateError | ClosedError}
   */
  async register(service, address, options = {}) {
    const { weight = 1, tags = NO_TAGS, meta = {}, ttlMs = DEFAULT_TTL, signal } = checkOptions(options, "weight", "tags", "meta", "ttlMs", "signal");
    return register(this.#session, service, { address, weight, tags, meta }, ttlMs, signal);
  }

  /**
   * Follows the instances that have all the tags. Calls with the same name and tags share one follower.
   * It also resolves during an outage, which a lookup then throws until the first list arrives.
   * @param {string} name
   * @param {CallOptions & {tags?: readonly string[]}} [options] The signal ends only the first read.
   * @throws {InvalidNameError | AuthError | CertificateError | ClosedError}
   */
  async service(name, options = {}) {
    const { tags = NO_TAGS, signal } = checkOptions(options, "tags", "signal");
    const session = this.#session;
    session.scope.check();
    const identity = JSON.stringify([name, ...tags]);
    let service = this.#services.get(identity);
    if (service) {
      return service;
    }
    const roster = new Roster(session, name, tags);
    await session.run(signal, (scope) => roster.start(scope));
    service = this.#services.get(identity); // another call may have been faster
    if (!service) {
      service = new Service(roster);
      this.#services.set(identity, service);
      session.spawn(roster.follow(session.scope));
    }
    return service;
  }

  /**
   * Waits for a lock, also through an outage. With a timeout of 0, it does not wait for another holder.
   * @param {string} name
   * @param {LockOptions} [options]
   * @throws {WaitTimeoutError} If the timeout has passed. Its status is 409 if the lock is held,
   *   and 0 if the cluster has not answered.
   * @throws {InvalidNameError | AuthError | CertificateError | ClosedError}
   */
  async lock(name, options = {}) {
    return new Lease(await this.#acquireLock(name, options));
  }

  /**
   * Waits for a lock, calls fn with its lease, and releases it when fn has ended. It resolves with the result of fn, and
   * an error of fn comes before any other. If the client is closed while fn runs, the loss of the lease is reported.
   * @template T
   * @param {string} name
   * @param {(lease: Lease) => T | PromiseLike<T>} fn
   * @param {LockOptions} [options] The timeout and the signal limit only the wait.
   * @returns {Promise<T>}
   * @throws {LeaseLostError} If fn has succeeded, but the lease was lost meanwhile.
   * @throws {WaitTimeoutError | InvalidNameError | AuthError | CertificateError | ClosedError} As lock does.
   */
  async withLock(name, fn, options = {}) {
    checkFunction("fn", fn);
    const keeper = await this.#acquireLock(name, options);
    keeper.beginUse();
    let result;
    try {
      result = await fn(new Lease(keeper));
    } catch (error) {
      await keeper.release().catch(() => {}); // a LeaseLostError must not hide the error of fn
      throw error;
    }
    await keeper.release();
    return result;
  }

  /**
   * @param {string} name
   * @param {LockOptions} options
   */
  #acquireLock(name, options) {
    const { value = "" } = checkOptions(options, "ttlMs", "value", "timeout", "signal");
    return Keeper.acquire(this.#session, { method: "POST", path: "/v2/locks/" + namePath(name), body: toBytes(value) }, options);
  }

  /**
   * Resolves when count participants wait at the barrier.
   * @param {string} name
   * @param {number} count
   * @param {WaitOptions} [options]
   * @throws {WaitTimeoutError} If the timeout has passed. Its status is 409 if too few have come,
   *   and 0 if the cluster has not answered.
   * @throws {InvalidNameError | AuthError | CertificateError | ClosedError}
   */
  async barrier(name, count, options = {}) {
    const { timeout, signal } = checkOptions(options, "timeout", "signal");
    const session = this.#session;
    /** @type {Request} */
    const request = { method: "POST", path: "/v2/barriers/" + namePath(name), query: { count }, idempotencyKey: randomUUID() };
    const response = await session.run(signal, (scope) => new Waiter(session, scope, request, MAX_PLACE_TTL, deadlineAfter(timeout)).wait());
    if (response.status === 409) {
      throw new WaitTimeoutError(`the wait for ${request.path} has timed out: ${response.error().message}`, { status: response.status });
    }
    response.json();
  }

  /**
   * Returns an election. It sends no request.
   * @param {string} name
   * @throws {InvalidNameError}
   */
  election(name) {
    return new Election(this.#session, name);
  }

  /**
   * Returns a queue. It sends no request.
   * @param {string} name
   * @throws {InvalidNameError}
   */
  queue(name) {
    return new Queue(this.#session, name);
  }

  /**
   * Returns a topic. It sends no request.
   * @param {string} name
   * @throws {InvalidNameError}
   */
  topic(name) {
    return new Topic(this.#session, name);
  }
}

/** @param {string} key */
function keyPath(key) {
  return "/v2/keys" + quote(checkKey(key));
}
