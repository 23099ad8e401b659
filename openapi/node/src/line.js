// Requests that wait in line: for a lock, a leadership, a job or a barrier.
//
// The member that serves such a request renews the waiter's place, and removes it if the connection closes. A second
// copy of the request, with the same idempotency key, takes the place over. So a waiter probes its member, and if that
// fails, it sends a copy to the next member before it closes the old connection. A series of short polls would be
// simpler, but each would start at the end of the line.
//
// Only the cluster can say that a lock is held or a queue is empty. So however short the timeout is, each endpoint gets
// its turn before the waiter gives up.

import { backoff, now } from "./clock.js";
import { isMemberFailure } from "./endpoint.js";
import { CertificateError, UnavailableError, WaitTimeoutError } from "./errors.js";
import { POLL_GRACE } from "./poll.js";
import { Scope } from "./scope.js";
import { duration } from "./wire.js";

/** @typedef {import("./endpoint.js").Endpoint} Endpoint */
/** @typedef {import("./response.js").Response} Response */
/** @typedef {{endpoint: Endpoint, scope: Scope, sent: number}} Copy */
/** @typedef {{copy: Copy, response?: Response, error?: unknown}} Outcome */

// A place expires after the lease's TTL, or after this time if that is shorter.
export const MAX_PLACE_TTL = 15000;

// Behind a proxy, the probes may reach other members than the request, so a copy is also sent after this time.
const RESEND_AFTER = 25000;

const MAX_COPIES = 3;

export class Waiter {
  #session;
  #scope;
  #request;
  #deadline;
  #probeInterval;
  /** @type {Copy[]} The open requests, oldest first. */
  #copies = [];
  /** @type {Outcome[]} */
  #outcomes = [];
  /** The scope of the present pause and probe. An outcome cancels it, so that a grant never waits for a probe. */
  #idle = new Scope();
  #failures = 0;
  /** @type {Set<Endpoint>} */
  #untrusted = new Set();
  /** @type {Set<Endpoint>} Those that have had their turn in the present outage. */
  #failed = new Set();

  /**
   * @param {import("./session.js").Session} session
   * @param {Scope} scope
   * @param {import("./session.js").Request} request
   * @param {number} ttl
   * @param {number} deadline
   */
  constructor(session, scope, request, ttl, deadline) {
    this.#session = session;
    this.#scope = new Scope(scope);
    this.#request = request;
    this.#deadline = deadline;
    this.#probeInterval = Math.max(Math.min(ttl, MAX_PLACE_TTL) / 6, 250);
  }

  /**
   * Returns the grant, or the final response of the newest copy.
   * @returns {Promise<Response>}
   */
  async wait() {
    try {
      let newest = this.#sendCopy();
      for (;;) {
        // A grant that has arrived comes before a cancellation or the deadline, because somebody has to release it.
        const grant = this.#outcomes.find(({ response }) => response?.status === 200 || response?.status === 201);
        if (grant?.response) {
          return grant.response;
        }
        this.#scope.check();
        const outcome = this.#outcomes.shift();
        if (!outcome) {
          newest = await this.#probe(newest);
          continue;
        }
        this.#close(outcome.copy);
        if (outcome.copy !== newest) {
          continue;
        }
        if (outcome.response) {
          return outcome.response;
        }
        newest = await this.#retry(newest, outcome.error);
      }
    } finally {
      this.#scope.cancel();
    }
  }

  #sendCopy() {
    const endpoint = this.#session.rotation.find((other) => !this.#failed.has(other)) ?? this.#session.preferred;
    const copy = { endpoint, scope: new Scope(this.#scope), sent: now() };
    this.#copies.push(copy);
    if (this.#copies.length > MAX_COPIES) {
      this.#close(this.#copies[0]);
    }
    const wait = Math.max(this.#deadline - now(), 0);
    const query = { ...this.#request.query, wait: true, timeout: duration(wait) };
    const limit = Math.min(wait + POLL_GRACE, RESEND_AFTER * (MAX_COPIES + 1));
    this.#session.attempt(copy.scope, endpoint, { ...this.#request, query }, limit).then(
      (response) => this.#deliver({ copy, response }),
      (error) => this.#deliver({ copy, error }),
    );
    return copy;
  }

  /** @param {Outcome} outcome */
  #deliver(outcome) {
    this.#outcomes.push(outcome);
    this.#idle.cancel();
  }

  /** @param {Copy} copy */
  #close(copy) {
    copy.scope.cancel();
    this.#copies = this.#copies.filter((other) => other !== copy);
  }

  /**
   * Checks the member of the newest copy after a pause, and returns the copy that is the newest afterwards.
   * @param {Copy} newest
   */
  async #probe(newest) {
    this.#idle = new Scope(this.#scope);
    try {
      await this.#idle.pause(this.#probeInterval);
      await this.#session.attempt(this.#idle, newest.endpoint, { method: "GET", path: "/readyz" }, this.#probeInterval);
    } catch (error) {
      if (this.#idle.cancelled) {
        return newest;
      }
      if (!isMemberFailure(error)) {
        throw error;
      }
      this.#leave(newest.endpoint, error);
      return this.#sendCopy();
    } finally {
      this.#idle.cancel();
    }
    this.#failures = 0;
    this.#untrusted.clear();
    if (now() < this.#deadline) { // later, a member that passes probes but fails the request would prolong the wait for ever
      this.#failed.clear();
    }
    const age = now() - newest.sent;
    if (age > MAX_PLACE_TTL) { // by now it has taken the place over
      this.#copies.filter((copy) => copy !== newest).forEach((older) => this.#close(older));
    }
    return age > RESEND_AFTER && this.#outcomes.length === 0 ? this.#sendCopy() : newest;
  }

  /**
   * @param {Copy} failed
   * @param {unknown} error
   */
  async #retry(failed, error) {
    if (!isMemberFailure(error)) {
      throw error;
    }
    const reason = error.message;
    if (error instanceof CertificateError) {
      if (this.#untrusted.has(failed.endpoint)) { // no other endpoint has helped
        throw error;
      }
      this.#untrusted.add(failed.endpoint);
      this.#session.report(error);
    } else if (this.#failures > 0) { // a single failure is an ordinary failover
      this.#session.report(new UnavailableError(`still waiting for ${this.#request.path}: ${reason}`, { cause: error }));
    }
    this.#leave(failed.endpoint, error);
    await this.#scope.pause(Math.min(backoff(this.#failures), this.#probeInterval));
    this.#failures++;
    return this.#sendCopy();
  }

  /**
   * Moves on from an endpoint that has failed. It ends the wait if the time is up and no endpoint is left to try.
   * @param {Endpoint} endpoint
   * @param {Error} failure
   */
  #leave(endpoint, failure) {
    this.#session.demote(endpoint);
    this.#failed.add(endpoint);
    const allHaveFailed = this.#failed.size === this.#session.rotation.length;
    if (allHaveFailed && now() >= this.#deadline + POLL_GRACE) {
      const { path } = this.#request;
      const outage = new UnavailableError(`no endpoint has responded to ${path}: ${failure.message}`, { cause: failure });
      this.#session.report(outage);
      throw new WaitTimeoutError(`the wait for ${path} has timed out, because no endpoint has responded`, { cause: outage });
    }
  }
}
