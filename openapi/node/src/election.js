// Leader elections.

import { checkDeadline, deadlineAfter } from "./clock.js";
import { Keeper } from "./keeper.js";
import { Lease } from "./lease.js";
import { checkOptions } from "./options.js";
import { Poller } from "./poll.js";
import { stream } from "./stream.js";
import { itemData, namePath, toBytes, toText } from "./wire.js";

export class Leader {
  /**
   * @param {number} token
   * @param {Uint8Array} data
   */
  constructor(token, data) {
    this.token = token;
    this.data = data;
  }

  /** The data as text. It throws InvalidValueError if that is not UTF-8. */
  get value() {
    return toText(this.data, "the leader");
  }
}

/** @param {import("./response.js").Response} response */
function leaderIn(response) {
  const { leader } = response.json();
  return leader ? new Leader(leader.token, itemData(leader)) : null;
}

/** An election. Its candidates lead in the order in which they arrived. */
export class Election {
  #session;
  #path;
  #key;

  /**
   * @param {import("./session.js").Session} session
   * @param {string} name
   */
  constructor(session, name) {
    this.#session = session;
    this.#path = "/v2/elections/" + namePath(name);
    this.#key = `/elections/${name}/`;
  }

  /**
   * Waits until the caller leads, with a value such as its address. Releasing the lease resigns.
   * @param {string | Uint8Array} value
   * @param {import("./options.js").LeaseOptions} [options]
   * @throws {WaitTimeoutError} If the timeout has passed. Its status is 409 if another leads,
   *   and 0 if the cluster has not answered.
   * @throws {AuthError | CertificateError | ClosedError}
   */
  async campaign(value, options = {}) {
    checkOptions(options, "ttlMs", "timeout", "signal");
    return new Lease(await Keeper.acquire(this.#session, { method: "POST", path: this.#path, body: toBytes(value) }, options));
  }

  /**
   * Returns the present leader, or null.
   * @param {import("./options.js").CallOptions} [options]
   * @throws {UnavailableError | AuthError | CertificateError | ClosedError}
   */
  async leader(options = {}) {
    const { signal } = checkOptions(options, "signal");
    return leaderIn(await this.#session.call(signal, { method: "GET", path: this.#path }));
  }

  /**
   * Yields the present leader, and then each change. It may skip a leader that led only briefly. The timeout limits the
   * wait for each.
   *
   * The iterator waits through an outage. After WaitTimeoutError, AuthError or CertificateError, you can read on. After
   * ClusterReplacedError or ClosedError, every read fails.
   * @param {import("./options.js").WaitOptions} [options]
   * @returns {AsyncIterableIterator<Leader | null>}
   */
  observe(options = {}) {
    const { timeout, signal } = checkOptions(options, "timeout", "signal");
    return stream(this.#session, signal, this.#reader(timeout));
  }

  /**
   * Returns a function that reads the present leader in its first call, and a change in each later one.
   * @param {number | undefined} timeout
   * @returns {(scope: import("./scope.js").Scope) => Promise<Leader | null>}
   */
  #reader(timeout) {
    const poller = new Poller(this.#session, this.#key);
    /** @type {number | undefined} The token of the leader that the caller has received last, or 0 for none. */
    let known;
    return async (scope) => {
      const deadline = deadlineAfter(timeout);
      const query = known === undefined ? {} : { wait: true, token: known };
      for (;;) {
        const leader = leaderIn(await poller.poll(scope, this.#path, query, deadline));
        const token = leader?.token ?? 0;
        if (token !== known) {
          known = token;
          return leader;
        }
        checkDeadline(deadline, this.#key);
      }
    };
  }
}
