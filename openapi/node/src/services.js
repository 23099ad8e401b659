// Service discovery: registering an instance, and picking one.

import { backoff, schedule } from "./clock.js";
import { NotFoundError, WitanError } from "./errors.js";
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
  /** @type {readonly Instance[]} */
  instances = [];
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

  /**
   * After the first call, it waits for a change.
   * @param {Scope} scope
   */
  async read(scope) {
    const wait = this.#poller.cluster ? { wait: true, waitIndex: this.#poller.index + 1, view: this.#view, maxStale: MAX_STALE } : {};
    const listing = (await this.#poller.read(scope, this.#path, { tag: this.#tags, quorum: true, ...wait })).json();
    this.#view = listing.view;
    this.instances = Object.freeze(listing.instances.map(instanceOf));
  }

  /** @param {Scope} scope */
  follow(scope) {
    return this.#poller.follow(scope, () => this.read(scope));
  }
}

/** The instances of a service. The list stays current, and during an outage it stays as it was. */
export class Service {
  #roster;

  /** @param {Roster} roster */
  constructor(roster) {
    this.#roster = roster;
  }

  /** All instances, including those that are draining, which have the weight 0. */
  get instances() {
    return this.#roster.instances;
  }

  /**
   * Returns a random instance, in proportion to the weights. It sends no request.
   * @returns {Instance}
   * @throws {NotFoundError} If no instance accepts traffic.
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
    const { warning } = (await session.send(scope, request)).json();
    if (warning) {
      session.report(new WitanError(warning));
    }
    return new Registration(session, request, ttl);
  });
}

/** An instance that stays registered until you close it. After an outage, it registers again by itself. */
export class Registration {
  #scope;
  #removed;

  /**
   * @param {Session} session
   * @param {Request} request
   * @param {number} ttl
   */
  constructor(session, request, ttl) {
    this.#scope = new Scope(session.scope);
    this.#removed = session.track(keepRegistered(session, this.#scope, request, ttl));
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
 */
async function keepRegistered(session, scope, request, ttl) {
  // A renewal on its way gets time to finish. If the removal overtook it, it would register the instance again.
  const renewals = new Scope();
  scope.onCancel(() => renewals.onCancel(schedule(RELEASE_TIMEOUT, () => renewals.cancel())));

  const interval = RENEW_AFTER * ttl;
  let failures = 0;
  await scope.pause(interval);
  while (!scope.cancelled) {
    try {
      const response = await session.send(renewals, request, { timeout: renewalTimeout(session, ttl) });
      response.json();
      failures = 0;
    } catch (error) {
      if (!scope.cancelled) {
        session.report(error);
      }
      failures++;
    }
    await scope.pause(failures > 0 ? Math.min(backoff(failures), interval) : interval);
  }
  renewals.cancel();
  await session.release({ method: "DELETE", path: request.path, repeatable: true });
}
