// Queues, which hand each job to one worker at a time.

import { randomUUID } from "node:crypto";

import { now } from "./clock.js";
import { renewalTimeout } from "./grant.js";
import { Keeper } from "./keeper.js";
import { Lease } from "./lease.js";
import { checkFunction, checkOptions } from "./options.js";
import { Scope } from "./scope.js";
import { outcomeUnknown } from "./session.js";
import { duration, itemData, namePath, toBytes, toText } from "./wire.js";

/** @typedef {import("./options.js").WaitOptions} WaitOptions */
/** @typedef {import("./options.js").LeaseOptions & {maxTries?: number}} ClaimOptions */
/** @typedef {import("./session.js").Session} Session */

// The server remembers an idempotency key for twice this time.
const MAX_REPEAT_TIME = 300000;

const MAX_RETRY_DELAY = 300000;
const MAX_REASON_BYTES = 1024;

/**
 * Adds a job or a message exactly once, and returns its ID.
 * @param {Session} session
 * @param {import("./session.js").Request} request
 * @param {WaitOptions} options
 * @returns {Promise<string>}
 */
export function append(session, request, { timeout = 60000, signal }) {
  const deadline = now() + Math.min(timeout, MAX_REPEAT_TIME);
  return session.run(signal, async (scope) => {
    let response = await session.sendOnce(scope, { ...request, idempotencyKey: randomUUID() }, { deadline });
    if (response.repeated && response.status >= 300) { // this says nothing about the first copy
      throw outcomeUnknown(response.error().message);
    }
    if ([401, 403, 413].includes(response.status)) { // the role or the size may allow the write, but not its idempotency record
      response = await session.send(scope, request, { deadline });
    }
    return String(response.json().id);
  });
}

/**
 * Finishes, returns or fails a job, as the query says.
 * @param {Keeper} keeper
 * @param {import("./wire.js").Query} query
 */
async function settle(keeper, query) {
  const { session, grant } = keeper;
  const wasLost = keeper.isLost();
  if (!keeper.end() || wasLost) {
    throw keeper.lostError();
  }
  const limits = { timeout: renewalTimeout(session, grant.ttl), deadline: now() + Math.min(grant.ttl, MAX_REPEAT_TIME) };
  // Close waits for the first copy. If it cancelled that, a job that is done would run again.
  const options = { retries: session.scope, waitsOutOutage: true };
  const response = await session.track(session.sendOnce(new Scope(), { ...grant.release, query }, limits, options));
  if (response.status === 404) {
    throw keeper.lostError();
  }
  response.json();
}

/** @param {ClaimOptions} options */
function checkClaimOptions(options) {
  return checkOptions(options, "ttlMs", "maxTries", "timeout", "signal");
}

/** A claimed job. Releasing it unfinished returns it to the queue. */
export class Job extends Lease {
  #keeper;

  /** @param {Keeper} keeper */
  constructor(keeper) {
    super(keeper);
    this.#keeper = keeper;
    this.id = String(keeper.grant.fields.job);
    /** It is 1 for the job's first claim. */
    this.attempt = Number(keeper.grant.fields.try);
    this.data = itemData(keeper.grant.fields);
  }

  /** The data as text. It throws InvalidValueError if that is not UTF-8. */
  get value() {
    return toText(this.data, `the job ${this.id}`);
  }

  /**
   * Removes the job from the queue. During an outage, it retries for as long as the claim's TTL.
   * @throws {LeaseLostError} If the job is lost, or has ended already.
   * @throws {UnavailableError | OutcomeUnknownError} If the outage lasts too long, or the client is closed during it.
   * @throws {AuthError | CertificateError}
   */
  finish() {
    return settle(this.#keeper, {});
  }

  /**
   * Returns the job to the queue, or moves it to the failed jobs after its last attempt.
   * @param {{delayMs?: number}} [options]
   * @throws {LeaseLostError | UnavailableError | OutcomeUnknownError | AuthError | CertificateError} As finish does.
   */
  async retry(options = {}) {
    const { delayMs = 0 } = checkOptions(options, "delayMs");
    await settle(this.#keeper, { retry: duration(delayMs) });
  }

  /**
   * Moves the job to the failed jobs.
   * @param {string} reason
   * @throws {LeaseLostError | UnavailableError | OutcomeUnknownError | AuthError | CertificateError} As finish does.
   */
  async fail(reason) {
    const bytes = new Uint8Array(MAX_REASON_BYTES);
    const { written } = new TextEncoder().encodeInto(String(reason || "failed"), bytes); // it writes only whole characters
    await settle(this.#keeper, { fail: bytes.subarray(0, written) });
  }
}

/** A queue. It need not be created first. */
export class Queue {
  #session;
  #path;

  /**
   * @param {Session} session
   * @param {string} name
   */
  constructor(session, name) {
    this.#session = session;
    this.#path = "/v2/queues/" + namePath(name);
  }

  /**
   * Adds a job, and returns its ID. If a response is lost, it retries without a duplicate until the timeout, which is
   * one minute by default.
   * @param {string | Uint8Array} value
   * @param {WaitOptions & {delayMs?: number}} [options]
   * @throws {UnavailableError} At once, if no endpoint can serve the request.
   * @throws {OutcomeUnknownError} If the job may have been added.
   * @throws {AuthError | CertificateError | ClosedError}
   */
  async push(value, options = {}) {
    const { delayMs } = checkOptions(options, "delayMs", "timeout", "signal");
    const query = { delay: duration(delayMs || undefined) };
    return append(this.#session, { method: "POST", path: this.#path + "/jobs", query, body: toBytes(value) }, options);
  }

  /**
   * Waits for a job. Call its finish, retry or fail. If the signal aborts just as a job is granted, that job returns to
   * the queue, and keeps its attempt.
   * @param {ClaimOptions} [options]
   * @throws {WaitTimeoutError} If the timeout has passed. Its status is 204 if the queue is empty,
   *   and 0 if the cluster has not answered.
   * @throws {AuthError | CertificateError | ClosedError}
   */
  async claim(options = {}) {
    return new Job(await this.#claim(checkClaimOptions(options)));
  }

  /**
   * Calls handler for one job after another. The timeout limits the wait for each job.
   *
   * A job is finished when handler resolves. If handler fails, that is reported, and the job returns to the queue with
   * a delay that doubles from one second.
   *
   * To stop, abort the signal. work then completes the job that is running, starts no other, and resolves. That takes
   * up to a second if it is idle, and several during an outage. It also resolves when the client is closed, but that
   * takes the job away from its handler.
   * @param {(job: Job) => unknown} handler
   * @param {ClaimOptions} [options]
   * @returns {Promise<void>}
   * @throws {WaitTimeoutError | AuthError | CertificateError} As claim does.
   */
  async work(handler, options = {}) {
    checkFunction("handler", handler);
    const { ttlMs, maxTries, timeout, signal: stop } = checkClaimOptions(options);
    for (;;) {
      let keeper;
      try {
        keeper = await this.#claim({ ttlMs, maxTries, timeout }, stop);
        keeper.beginUse();
      } catch (error) {
        if (this.#session.scope.cancelled || stop?.aborted) {
          return;
        }
        throw error;
      }
      await this.#handle(handler, keeper).catch((error) => this.#session.report(error));
    }
  }

  /**
   * @param {ClaimOptions} options
   * @param {AbortSignal} [stop]
   */
  #claim(options, stop) {
    const query = { maxTries: options.maxTries };
    return Keeper.acquire(this.#session, { method: "POST", path: this.#path + "/claims", query }, options, stop);
  }

  /**
   * @param {(job: Job) => unknown} handler
   * @param {Keeper} keeper
   */
  async #handle(handler, keeper) {
    const job = new Job(keeper);
    let retry;
    try {
      await handler(job);
    } catch (error) {
      this.#session.report(error);
      retry = duration(Math.min(1000 * 2 ** (job.attempt - 1), MAX_RETRY_DELAY));
    }
    if (!keeper.hasEnded) { // otherwise the handler has settled the job, or the client has closed
      await settle(keeper, { retry });
    }
  }
}
