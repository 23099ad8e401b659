// Service discovery: registering an instance, and picking one.

import { backoff, schedule } from "./clock.js";
import { NotFoundError, OutcomeUnknownError, UnavailableError, WitanError } from "./errors.js";
import { RENEW_AFTER, renewalTimeout } from "./grant.js";
import { MAX_STALE, Poller } from "./poll.js";
import { Scope } from "./scope.js";
import { RELEASE_TIMEOUT } from "./session.js";
import { duration, namePath, toBytes } from "./wire.js";

/** @typedef {import("./session.js").Request} Request */
/** @typedef {import("./session.js").Session} Session */

/**
 * @typedef {Readonly<{
 *   id: string, address: string, host: string, port: number, weight: number,
 *   tags: readonly string[], meta: Readonly<Record<string, string>>,
 * }>} Instance
 */

/**
 * All callers share an instance, so it is frozen.
 * @type {(fields: Instance) => Instance}
 */
function instanceOf({ id, address, host, port, weight, tags, meta }) {
  return Object.freeze({ id, address, host, port, weight, tags: Object.freeze(tags), meta: Object.freeze(meta) });
}

/** The last list of a service's instances. */
export class Roster {
  /** @type {readonly Instance[] | undefined} */
  #instances;
  /** @type {unknown} Why there is no list yet. */
  #failure;
  #path;
  #tags;
  #poller;
  #view = "";

  /**
   * @param {Session} session
   * @param {string} name
   * @param {readonly string[]} tags
   */
  constructor(session, name, tags) {
    this.name = name;
    this.#path = "/v2/services/" + namePath(name);
    this.#tags = [...tags];
    this.#poller = new Poller(session, `/services/${name}/`);
  }

  get instances() {
    if (!this.#instances) {
      throw this.#failure;
    }
    return this.#instances;
  }

  /**
   * Reads the first list, and leaves an outage to follow.
   * @param {Scope} scope
   */
  async start(scope) {
    try {
      await this.#step(scope);
    } catch (error) {
      if (!(error instanceof UnavailableError)) {
        throw error;
      }
    }
  }

  /** @param {Scope} scope */
  async #step(scope) {
    try {
      await this.#read(scope);
    } catch (error) {
      this.#failure = error;
      throw error;
    }
  }

  /**
   * After the first list, it waits for a change.
   * @param {Scope} scope
   */
  async #read(scope) {
    const wait = this.#poller.cluster ? { wait: true, waitIndex: this.#poller.index + 1, view: this.#view, maxStale: MAX_STALE } : {};
    const listing = (await this.#poller.read(scope, this.#path, { tag: this.#tags, quorum: true, ...wait })).json();
    this.#view = listing.view;
    this.#instances = Object.freeze(listing.instances.map(instanceOf));
  }

  /** @param {Scope} scope */
  follow(scope) {
    return this.#poller.follow(scope, () => this.#step(scope));
  }
}

/** The instances of a service. The list stays current, and during an outage it stays as it was. */
export class Service {
  #roster;

  /** @param {Roster} roster */
  constructor(roster) {
    this.#roster = roster;
  }

  /**
   * All instances, including those that are draining, which have the weight 0.
   * @throws {UnavailableError} Until the first list arrives, or whichever other error the last request had.
   */
  get instances() {
    return this.#roster.instances;
  }

  /**
   * Returns a random instance, in proportion to the weights. It sends no request.
   * @returns {Instance}
   * @throws {NotFoundError} If no instance accepts traffic.
   * @throws {UnavailableError} As instances does.
   */
  pick() {
    const total = this.instances.reduce((sum, instance) => sum + instance.weight, 0);
    let remaining = Math.floor(Math.random() * total);
    for (const instance of this.instances) {
      remaining -= instance.weight;
      if (remaining < 0) {
        return instance;
      }
    }
    throw new NotFoundError(`the service ${this.#roster.name} has no instance that accepts traffic`);
  }
}

/**
 * @param {Session} session
 * @param {string} service
 * @param {{address: string, weight: number, tags: readonly string[], meta: Record<string, string>}} fields
 * @param {number} ttl
 * @param {AbortSignal | undefined} signal
 */
export function register(session, service, fields, ttl, signal) {
  const path = `/v2/services/${namePath(service)}/${namePath(fields.address.replaceAll("/", "_"))}`;
  /** @type {Request} */
  const request = { method: "PUT", path, query: { ttl: duration(ttl) }, body: toBytes(JSON.stringify(fields)), repeatable: true };
  return session.run(signal, async (scope) => {
    let isPending = false;
    try {
      reportWarning(session, (await session.send(scope, request)).json());
    } catch (error) {
      if (scope.cancelled || !isOutage(error)) {
        throw error;
      }
      isPending = true;
      session.report(new UnavailableError(`cannot register ${service} yet, and will keep trying: ${error.message}`, { cause: error }));
    }
    return new Registration(session, request, ttl, isPending);
  });
}

/**
 * @param {unknown} error
 * @returns {error is WitanError}
 */
function isOutage(error) {
  return error instanceof UnavailableError || error instanceof OutcomeUnknownError;
}

/** @type {(session: Session, fields: {warning?: string}) => void} */
function reportWarning(session, { warning }) {
  if (warning) {
    session.report(new WitanError(warning));
  }
}

/** An instance that stays registered until you close it. After an outage, it registers again by itself. */
export class Registration {
  #scope;
  #removed;

  /**
   * @param {Session} session
   * @param {Request} request
   * @param {number} ttl
   * @param {boolean} isPending
   */
  constructor(session, request, ttl, isPending) {
    this.#scope = new Scope(session.scope);
    this.#removed = session.track(keepRegistered(session, this.#scope, request, ttl, isPending));
  }

  /** Removes the instance. It never rejects: if the request fails, that is reported, and the instance expires. */
  close() {
    this.#scope.cancel();
    return this.#removed;
  }
}

/**
 * Renews a registration until the scope is cancelled, and then removes it.
 * @param {Session} session
 * @param {Scope} scope
 * @param {Request} request
 * @param {number} ttl
 * @param {boolean} isPending An outage has kept the cluster from confirming the first request, and was reported.
 */
async function keepRegistered(session, scope, request, ttl, isPending) {
  // A renewal on its way gets time to finish. If the removal overtook it, it would register the instance again.
  const renewals = new Scope();
  scope.onCancel(() => renewals.onCancel(schedule(RELEASE_TIMEOUT, () => renewals.cancel())));

  const interval = RENEW_AFTER * ttl;
  let failures = isPending ? 1 : 0;
  await scope.pause(isPending ? backoff(failures) : interval);
  while (!scope.cancelled) {
    try {
      const response = await session.send(renewals, request, { timeout: renewalTimeout(session, ttl) });
      const fields = response.json();
      if (isPending) {
        reportWarning(session, fields);
      }
      isPending = false;
      failures = 0;
    } catch (error) {
      const isKnown = isPending && isOutage(error);
      if (!scope.cancelled && !isKnown) {
        session.report(error);
      }
      failures++;
    }
    await scope.pause(failures > 0 ? Math.min(backoff(failures), interval) : interval);
  }
  renewals.cancel();
  await session.release({ method: "DELETE", path: request.path, repeatable: true });
}
