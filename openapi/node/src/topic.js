// Topics, which deliver each message to all subscribers.

import { checkDeadline, deadlineAfter } from "./clock.js";
import { isMemberFailure } from "./endpoint.js";
import { HistoryClearedError } from "./errors.js";
import { checkOptions } from "./options.js";
import { Poller } from "./poll.js";
import { append } from "./queue.js";
import { stream } from "./stream.js";
import { duration, itemData, namePath, toBytes, toText } from "./wire.js";

/** @typedef {import("./options.js").WaitOptions} WaitOptions */
/** @typedef {import("./scope.js").Scope} Scope */

export class Message {
  /**
   * @param {string} id
   * @param {Uint8Array} data
   */
  constructor(id, data) {
    this.id = id;
    this.data = data;
  }

  /** The data as text. It throws InvalidValueError if that is not UTF-8. */
  get value() {
    return toText(this.data, `the message ${this.id}`);
  }
}

/** A topic. It need not be created first. */
export class Topic {
  #session;
  #path;
  #key;

  /**
   * @param {import("./session.js").Session} session
   * @param {string} name
   */
  constructor(session, name) {
    this.#session = session;
    this.#path = "/v2/topics/" + namePath(name);
    this.#key = `/topics/${name}/`;
  }

  /**
   * Adds a message, which is kept for 24 hours by default, and returns its ID. It retries like a queue's push.
   * @param {string | Uint8Array} value
   * @param {WaitOptions & {keepMs?: number}} [options]
   * @throws {UnavailableError} At once, if no endpoint can serve the request.
   * @throws {OutcomeUnknownError} If the message may have been added.
   * @throws {AuthError | CertificateError | ClosedError}
   */
  async publish(value, options = {}) {
    const { keepMs } = checkOptions(options, "keepMs", "timeout", "signal");
    const query = { keep: duration(keepMs) };
    return append(this.#session, { method: "POST", path: this.#path + "/messages", query, body: toBytes(value) }, options);
  }

  /**
   * Returns the messages that are published after it resolves, in order. The timeout limits the wait for each.
   *
   * With a name, the cluster stores the position, and a later subscriber of that name continues there. A message
   * counts as processed when you ask for the next one. Messages that expire unread are reported as HistoryClearedError.
   *
   * The iterator waits through an outage. After WaitTimeoutError, AuthError or CertificateError, you can read on without
   * a gap. After ClusterReplacedError or ClosedError, every read fails.
   * @param {WaitOptions & {name?: string}} [options]
   * @returns {Promise<AsyncIterableIterator<Message>>}
   * @throws {OutcomeUnknownError} If a new subscriber's position may have been stored.
   * @throws {InvalidNameError | UnavailableError | AuthError | CertificateError | ClosedError}
   */
  async subscribe(options = {}) {
    const { name, timeout, signal } = checkOptions(options, "name", "timeout", "signal");
    const subscriber = name === undefined ? undefined : `${this.#path}/subscribers/${namePath(name)}`;
    const poller = new Poller(this.#session, this.#key);
    const start = subscriber
      ? await this.#session.call(signal, { method: "PUT", path: subscriber, repeatable: true })
      : await this.#session.run(signal, (scope) => poller.read(scope, this.#path + "/messages", { after: "now" }));
    const { position } = start.json();
    return stream(this.#session, signal, this.#reader(poller, position, subscriber, timeout));
  }

  /**
   * Returns a function that reads the messages after a position, one in each call.
   * @param {Poller} poller
   * @param {string} position
   * @param {string | undefined} subscriber
   * @param {number | undefined} timeout
   * @returns {(scope: Scope) => Promise<Message>}
   */
  #reader(poller, position, subscriber, timeout) {
    /** @type {any[]} */
    let unread = [];
    /** @type {string | undefined} The ID of the message that the caller has received last, until it is saved. */
    let unsaved;
    return async (scope) => {
      if (subscriber && unsaved) {
        await this.#save(scope, subscriber, unsaved);
        unsaved = undefined;
      }
      const deadline = deadlineAfter(timeout);
      while (unread.length === 0) {
        const page = (await poller.poll(scope, this.#path + "/messages", { after: position, wait: true }, deadline)).json();
        if (page.missed) {
          this.#session.report(new HistoryClearedError(`${page.missed} messages in ${this.#key} expired or were deleted before they were read`));
        }
        position = page.position;
        unread = page.messages;
        if (unread.length === 0) {
          checkDeadline(deadline, this.#key);
        }
      }
      const item = unread.shift();
      unsaved = item.id;
      return new Message(item.id, itemData(item));
    };
  }

  /**
   * @param {Scope} scope
   * @param {string} subscriber
   * @param {string} position
   */
  async #save(scope, subscriber, position) {
    try {
      const response = await this.#session.send(scope, { method: "PUT", path: subscriber, query: { position }, repeatable: true });
      response.json();
    } catch (error) {
      scope.check();
      if (!isMemberFailure(error)) {
        throw error;
      }
      this.#session.report(error); // the next position covers this one
    }
  }
}
