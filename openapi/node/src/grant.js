// Obtaining and renewing the lease of a lock, a leadership or a job.

import { randomUUID } from "node:crypto";

import { checkDeadline, deadlineAfter, now } from "./clock.js";
import { isMemberFailure } from "./endpoint.js";
import { WaitTimeoutError } from "./errors.js";
import { Waiter } from "./line.js";
import { DEFAULT_TTL } from "./options.js";
import { Scope } from "./scope.js";
import { duration, namePath } from "./wire.js";

/** @typedef {import("./session.js").Request} Request */
/** @typedef {import("./session.js").Session} Session */

/**
 * @typedef {object} Grant
 * @property {string} path The path of the lease.
 * @property {any} fields
 * @property {number} ttl
 * @property {number} sent The TTL began no earlier than this.
 * @property {Request} release The request that gives it up.
 */

// Shares of the TTL.
export const LOST_AFTER = 0.8; // the rest is time for the holder to stop
export const RENEW_AFTER = 0.25;
const RENEWAL_TIMEOUT = 0.2; // so that a renewal can try three members before the lease is lost
const PROMPT_GRANT = 0.05; // a later grant is renewed before the holder starts

// How long one request of a wait that can be stopped stays at the member, and so how soon a stop takes effect.
const STOP_POLL = 1000;

/**
 * Waits for a lease that is certain to last for most of its TTL. If the wait fails, it holds nothing.
 * @param {Session} session
 * @param {Scope} scope
 * @param {Request} request
 * @param {import("./options.js").LeaseOptions} options
 * @param {AbortSignal} [stop] Ends the wait with its reason, but unlike the scope, only between two requests.
 * @returns {Promise<Grant>}
 */
export async function acquire(session, scope, request, { ttlMs: ttl = DEFAULT_TTL, timeout }, stop) {
  const deadline = deadlineAfter(timeout);
  const query = { ...request.query, ttl: duration(ttl) };
  let idempotencyKey = randomUUID();
  let sent = now(); // of the first copy with this key, because any copy may be the one that started the TTL
  /** @type {Grant | undefined} */
  let grant;
  let isUnanswered = false; // a request was sent, and may have been granted without our knowledge
  const copy = () => ({ ...request, query, idempotencyKey });
  /** @param {number} until */
  const ask = async (until) => {
    isUnanswered = true;
    const response = await new Waiter(session, scope, copy(), ttl, until).wait();
    isUnanswered = false;
    if (response.status === 204 || response.status === 409) {
      throw new WaitTimeoutError(`the wait for ${request.path} has timed out`, { status: response.status });
    }
    return response;
  };
  try {
    for (;;) {
      checkStop(stop);
      const response = await (stop ? askUntilStopped(ask, deadline, stop) : ask(deadline));
      if (response.status === 410) { // an earlier copy was granted a lease, which has expired since
        idempotencyKey = randomUUID();
        sent = now();
        grant = undefined;
      } else {
        grant = grantOf(request.path, response.json(), ttl, sent);
        const isFresh = now() - sent <= PROMPT_GRANT * ttl || (await confirm(session, scope, grant));
        scope.check();
        checkStop(stop);
        if (isFresh) {
          return grant;
        }
      }
      checkDeadline(deadline, request.path);
    }
  } catch (error) {
    const needsRecall = isUnanswered && (scope.cancelled || stop?.aborted);
    const undo = async () => handBack(session, (needsRecall && (await recall(session, copy(), ttl))) || grant);
    if (scope.cancelled) { // an abort takes effect at once, and close waits for the rest
      session.spawn(undo());
    } else {
      await undo();
    }
    throw error;
  }
}

/** @param {AbortSignal | undefined} stop */
function checkStop(stop) {
  if (stop?.aborted) {
    throw stop.reason;
  }
}

/**
 * Asks for the grant of a cancelled request, with a copy that does not wait. Otherwise its TTL would end it.
 * @param {Session} session
 * @param {Request} request
 * @param {number} ttl
 * @returns {Promise<Grant | undefined>}
 */
async function recall(session, request, ttl) {
  const isClaim = request.path.startsWith("/v2/queues/");
  const query = { ...request.query, recall: isClaim || undefined };
  try {
    const response = await session.send(new Scope(), { ...request, query }, { timeout: session.releaseTimeout });
    return grantOf(request.path, response.json(), ttl, now());
  } catch {
    return undefined; // the usual answer is that nothing was granted
  }
}

/**
 * Releases a grant that the program has never received, which does not use up an attempt of a job.
 * @param {Session} session
 * @param {Grant | undefined} grant
 */
async function handBack(session, grant) {
  if (grant?.fields.job !== undefined) {
    await session.release({ ...grant.release, query: { unused: true } });
  } else if (grant) {
    await session.release(grant.release);
  }
}

/**
 * Waits in short requests, and stops only between two of them. Unlike a cancellation, that leaves nothing in doubt. It
 * suits only workers, which have no place in line to lose.
 * @template T
 * @param {(until: number) => Promise<T>} ask
 * @param {number} deadline
 * @param {AbortSignal} stop
 */
async function askUntilStopped(ask, deadline, stop) {
  while (now() + STOP_POLL < deadline) {
    try {
      return await ask(now() + STOP_POLL);
    } catch (error) {
      if (!(error instanceof WaitTimeoutError)) {
        throw error;
      }
    }
    checkStop(stop);
  }
  return ask(deadline);
}

/** @type {(parent: string, fields: any, ttl: number, sent: number) => Grant} */
function grantOf(parent, fields, ttl, sent) {
  const id = namePath(fields.id);
  const path = `${parent}/${id}`;
  // A plain DELETE would finish a job.
  const terms = fields.job === undefined ? { repeatable: true } : { query: { retry: 0 }, idempotencyKey: id };
  return { path, fields, ttl, sent, release: { method: "DELETE", path, ...terms } };
}

/**
 * Renews a grant that may have been delayed on its way. In doubt, repeating the request tells what is held.
 * @param {Session} session
 * @param {Scope} scope
 * @param {Grant} grant
 */
async function confirm(session, scope, grant) {
  grant.sent = now();
  const deadline = grant.sent + LOST_AFTER * grant.ttl;
  try {
    return (await renew(session, scope, grant, deadline)) && now() < deadline;
  } catch (error) {
    if (isMemberFailure(error)) {
      return false;
    }
    throw error;
  }
}

/**
 * Reports whether the lease still exists.
 * @param {Session} session
 * @param {Scope} scope
 * @param {Grant} grant
 * @param {number} deadline
 */
export async function renew(session, scope, { path, ttl }, deadline) {
  /** @type {Request} */
  const request = { method: "PUT", path, query: { ttl: duration(ttl) }, repeatable: true };
  const response = await session.send(scope, request, { timeout: renewalTimeout(session, ttl), deadline });
  if (response.status === 404) {
    return false;
  }
  response.json();
  return true;
}

/**
 * Returns how long one member may take for a renewal.
 * @param {Session} session
 * @param {number} ttl
 */
export function renewalTimeout(session, ttl) {
  return Math.min(RENEWAL_TIMEOUT * ttl, session.timeout);
}
