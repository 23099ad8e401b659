// What all parts of a client share: failover between the endpoints, running work, and the things to release.

import { backoff, now } from "./clock.js";
import { isMemberFailure } from "./endpoint.js";
import { CertificateError, ClosedError, OutcomeUnknownError, UnavailableError, WitanError } from "./errors.js";
import { Scope } from "./scope.js";
import { encodeForm } from "./wire.js";

/** @typedef {import("./endpoint.js").Endpoint} Endpoint */
/** @typedef {{timeout?: number, deadline?: number}} Limits The timeout is for each endpoint, and the deadline for all. */

/**
 * @typedef {object} Request
 * @property {"GET" | "PUT" | "POST" | "DELETE"} method
 * @property {string} path
 * @property {import("./wire.js").Query} [query]
 * @property {Uint8Array} [body]
 * @property {string} [contentType]
 * @property {string} [idempotencyKey]
 * @property {boolean} [repeatable] A second copy does no harm, even without an idempotency key.
 */

// The limit for one attempt to release something. What is not released expires by its TTL.
export const RELEASE_TIMEOUT = 2000;

/** @param {unknown} error */
function log(error) {
  console.warn("witan-kv:", error instanceof WitanError ? String(error) : error);
}

export class Session {
  /** The scope of everything but the releases, which must outlast it. */
  scope = new Scope();
  #endpoints;
  #credentials;
  #onError;
  #preferred = 0;
  /** @type {Set<Promise<unknown>>} */
  #running = new Set();
  /** @type {Promise<void> | undefined} */
  #closed;

  /**
   * @param {{endpoints: Endpoint[], credentials: import("./credentials.js").Credentials}} config
   * @param {number} timeout
   * @param {(error: any) => unknown} [onError]
   */
  constructor({ endpoints, credentials }, timeout, onError = log) {
    this.timeout = timeout;
    this.releaseTimeout = Math.min(timeout, RELEASE_TIMEOUT);
    this.#endpoints = endpoints;
    this.#credentials = credentials;
    this.#onError = onError;
  }

  /**
   * Passes on an error that has no caller to throw it to.
   * @param {unknown} error
   */
  report(error) {
    const onError = this.#onError;
    new Promise((resolve) => resolve(onError(error))).catch(log); // it may throw, or return a promise that rejects
  }

  get preferred() {
    return this.#endpoints[this.#preferred];
  }

  /** All endpoints, in the order in which a request tries them. */
  get rotation() {
    return [...this.#endpoints.slice(this.#preferred), ...this.#endpoints.slice(0, this.#preferred)];
  }

  /**
   * Moves on to the next endpoint, unless another call has done so already.
   * @param {Endpoint} endpoint
   */
  demote(endpoint) {
    if (endpoint === this.preferred) {
      this.#preferred = (this.#preferred + 1) % this.#endpoints.length;
    }
  }

  /**
   * @param {Scope} scope
   * @param {Endpoint} endpoint
   * @param {Request} request
   * @param {number} timeout
   */
  attempt(scope, endpoint, { method, path, query = {}, body, contentType = "text/plain", idempotencyKey }, timeout) {
    /** @type {Record<string, string>} */
    const headers = { "Content-Length": String(body?.length ?? 0) };
    if (body?.length) {
      headers["Content-Type"] = contentType;
    }
    if (idempotencyKey) {
      headers["Idempotency-Key"] = idempotencyKey;
    }
    const form = encodeForm(query);
    const target = form ? `${path}?${form}` : path;
    return this.#credentials.send((authorization) => endpoint.send(scope, { method, target, headers: { ...headers, ...authorization }, body }, timeout));
  }

  /**
   * Tries each endpoint once. A write moves on only if a second copy does no harm.
   * @param {Scope} scope
   * @param {Request} request
   * @param {Limits} [limits]
   */
  async send(scope, request, limits = {}) {
    const { timeout = this.timeout, deadline = Infinity } = limits;
    const isWrite = request.method !== "GET";
    const mayRepeat = !isWrite || request.repeatable || request.idempotencyKey !== undefined;
    /** @type {WitanError[]} */
    const failures = [];
    let isUncertain = false;
    for (const endpoint of this.rotation) {
      const limit = Math.min(timeout, deadline - now());
      const mustNotRepeat = isUncertain && !mayRepeat;
      if (limit <= 0 || scope.cancelled || mustNotRepeat) {
        break;
      }
      try {
        const response = await this.attempt(scope, endpoint, request, limit);
        // Unlike an outage, a wrong certificate does not pass by itself.
        failures.filter((failure) => failure instanceof CertificateError).forEach((failure) => this.report(failure));
        response.repeated = isUncertain;
        return response;
      } catch (failure) {
        if (!isMemberFailure(failure)) {
          throw isUncertain ? outcomeUnknown(String(failure), failure) : failure;
        }
        failures.push(failure);
        if (isWrite && failure instanceof OutcomeUnknownError) {
          isUncertain = true;
        }
        if (!scope.cancelled) {
          this.demote(endpoint);
        }
      }
    }
    const summary = failures.map((failure) => failure.message).join("; ") || "the time is up";
    const cause = failures.at(-1);
    if (isUncertain) {
      throw outcomeUnknown(summary, cause);
    }
    scope.check();
    if (failures.some((failure) => failure instanceof CertificateError)) {
      throw new CertificateError(summary, { cause });
    }
    throw new UnavailableError(`no endpoint can serve the request: ${summary}`, { cause });
  }

  /**
   * Sends a write with an idempotency key. If its outcome is unknown, it is repeated until the deadline.
   * @param {Scope} scope
   * @param {Request} request
   * @param {Limits & {deadline: number}} limits
   * @param {{retries?: Scope, waitsOutOutage?: boolean}} [options] retries is the scope of the repetitions. With
   *   waitsOutOutage, the write is also repeated if no endpoint could serve it.
   */
  async sendOnce(scope, request, limits, options = {}) {
    const { retries = scope, waitsOutOutage = false } = options;
    let failure;
    try {
      return await this.send(scope, request, limits);
    } catch (error) {
      const isRetried = error instanceof OutcomeUnknownError || (waitsOutOutage && error instanceof UnavailableError);
      if (!isRetried) {
        throw error;
      }
      failure = error;
    }
    const maxPause = (limits.timeout ?? Infinity) / 2; // so that a short claim gets several tries
    for (let failures = 1; now() < limits.deadline; failures++) {
      await retries.pause(Math.min(backoff(failures), maxPause, limits.deadline - now()));
      try {
        const response = await this.send(retries, request, limits);
        response.repeated = response.repeated || failure instanceof OutcomeUnknownError;
        return response;
      } catch (error) {
        if (error instanceof OutcomeUnknownError) {
          failure = error;
        }
        if (retries.cancelled || !isMemberFailure(error)) {
          break;
        }
      }
    }
    throw failure;
  }

  /**
   * Sends a DELETE, also while the client closes. It reports a failure, and then returns undefined.
   * @param {Request} request
   * @returns {Promise<import("./response.js").Response | undefined>}
   */
  async release(request) {
    try {
      const response = await this.track(this.send(new Scope(), request, { timeout: this.releaseTimeout }));
      if (response.status !== 404) {
        response.json();
      }
      return response;
    } catch (error) {
      this.report(error);
      return undefined;
    }
  }

  /**
   * Runs one call of the user, in a scope that the signal or close cancels.
   * @template T
   * @param {AbortSignal | undefined} signal
   * @param {(scope: Scope) => Promise<T>} task
   * @returns {Promise<T>}
   */
  async run(signal, task) {
    this.scope.check();
    if (signal?.aborted) {
      throw signal.reason;
    }
    const scope = new Scope(this.scope);
    const abort = () => scope.cancel(signal?.reason);
    signal?.addEventListener("abort", abort);
    try {
      return await this.track(task(scope));
    } finally {
      signal?.removeEventListener("abort", abort);
      scope.cancel();
    }
  }

  /**
   * Sends one request of the user.
   * @param {AbortSignal | undefined} signal
   * @param {Request} request
   */
  call(signal, request) {
    return this.run(signal, (scope) => this.send(scope, request));
  }

  /**
   * Makes close wait for some work. It must not wait for the user's code, which may itself be waiting for close.
   * @template T
   * @param {Promise<T>} work
   */
  track(work) {
    const forget = () => this.#running.delete(work);
    this.#running.add(work);
    work.then(forget, forget);
    return work;
  }

  /**
   * Like track, for work that nobody awaits.
   * @param {Promise<unknown>} work
   */
  spawn(work) {
    this.track(work).catch((error) => this.report(error));
  }

  close() {
    if (!this.#closed) {
      this.#closed = this.#shutDown();
    }
    return this.#closed;
  }

  async #shutDown() {
    this.scope.cancel(new ClosedError("the client is closed")); // this starts the releases
    await Promise.resolve(); // if the listener of a lease's signal has called close again, the others start only now
    while (this.#running.size > 0) {
      await Promise.allSettled(this.#running);
    }
    await Promise.all(this.#endpoints.map((endpoint) => endpoint.close()));
  }
}

/**
 * @param {string} reason
 * @param {unknown} [cause]
 */
export function outcomeUnknown(reason, cause) {
  return new OutcomeUnknownError(`the write may or may not have been applied: ${reason}`, { cause });
}
