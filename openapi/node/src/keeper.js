// The state of a held lease, and its renewal in the background. Users see it only through Lease and Job.

import { backoff, now, schedule } from "./clock.js";
import { LeaseLostError } from "./errors.js";
import { LOST_AFTER, RENEW_AFTER, acquire, renew, renewalTimeout } from "./grant.js";
import { Scope } from "./scope.js";

/** @typedef {import("./session.js").Session} Session */

export class Keeper {
  /** Whether the lease was released or the job settled. A lost lease has not ended until then. */
  hasEnded = false;
  #controller = new AbortController();
  /** It is cancelled when the lease is lost or has ended. */
  #renewals = new Scope();
  #deadline = 0;
  #isInUse = false;
  #stopTimer = () => {};
  #ignoreClose = () => {};

  /**
   * Waits for a lease, and keeps it.
   * @param {Session} session
   * @param {import("./session.js").Request} request
   * @param {import("./options.js").LeaseOptions} options
   * @param {AbortSignal} [stop] Like the signal of the options, but it waits for the response that is on its way.
   */
  static acquire(session, request, options, stop) {
    return session.run(options.signal, async (scope) => {
      const grant = await acquire(session, scope, request, options, stop);
      return new Keeper(session, grant);
    });
  }

  /**
   * @param {Session} session
   * @param {import("./grant.js").Grant} grant
   */
  constructor(session, grant) {
    this.session = session;
    this.grant = grant;
    this.#extend(grant.sent);
    this.#ignoreClose = session.scope.onCancel(() => this.#abandon());
    session.spawn(this.#keepAlive());
  }

  /** Reads the clock, because no timer runs while the event loop is blocked. */
  isLost() {
    if (now() >= this.#deadline) {
      this.#lose();
    }
    return this.#renewals.cancelled;
  }

  signal() {
    this.isLost();
    return this.#controller.signal;
  }

  /** Notes that code is about to run which relies on the lease, so that close does not take it away in silence. */
  beginUse() {
    this.session.scope.check();
    this.#isInUse = true;
  }

  /** Stops the renewals, and reports whether this is the first call. */
  end() {
    if (this.hasEnded) {
      return false;
    }
    this.hasEnded = true;
    this.#ignoreClose();
    this.#stop(new LeaseLostError(`the lease ${this.grant.fields.key} was released`));
    return true;
  }

  async release() {
    const wasLost = this.isLost();
    if (!this.end()) {
      return;
    }
    const response = await this.session.release(this.grant.release);
    const wasRevoked = response?.status === 404 && !response.repeated;
    if (wasLost || wasRevoked) {
      throw this.lostError();
    }
  }

  lostError() {
    return new LeaseLostError(`the lease ${this.grant.fields.key} was lost`);
  }

  #abandon() {
    const isTakenFromUser = this.#isInUse && !this.isLost();
    if (!this.end()) {
      return;
    }
    this.session.spawn(this.session.release(this.grant.release));
    if (isTakenFromUser) {
      this.session.report(new LeaseLostError(`the client was closed while the lease ${this.grant.fields.key} was in use`));
    }
  }

  /** @param {number} sent When the last successful renewal was sent. */
  #extend(sent) {
    this.#deadline = sent + LOST_AFTER * this.grant.ttl;
    this.#stopTimer();
    this.#stopTimer = schedule(this.#deadline - now(), () => this.#lose());
  }

  #lose() {
    if (!this.#renewals.cancelled) {
      const error = this.lostError();
      this.#stop(error);
      this.session.report(error);
    }
  }

  /** @param {LeaseLostError} reason */
  #stop(reason) {
    this.#stopTimer();
    this.#renewals.cancel(reason);
    this.#controller.abort(reason);
  }

  async #keepAlive() {
    const { session, grant } = this;
    let due = grant.sent + RENEW_AFTER * grant.ttl;
    let failures = 0;
    for (;;) {
      await this.#renewals.pause(due - now());
      if (this.isLost()) {
        return;
      }
      const sent = now();
      try {
        if (!(await renew(session, this.#renewals, grant, this.#deadline))) {
          this.#lose();
        }
        if (this.isLost()) { // a late response must not revive it
          return;
        }
        this.#extend(sent);
        due = sent + RENEW_AFTER * grant.ttl;
        failures = 0;
      } catch (error) {
        if (this.#renewals.cancelled) {
          return;
        }
        session.report(error);
        due = now() + Math.min(backoff(failures), renewalTimeout(session, grant.ttl) / 2);
        failures++;
      }
    }
  }
}
