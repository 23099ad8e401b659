// What the holder of a lock or a leadership sees.

/**
 * A lock or a leadership. It is renewed until you release it. Stop working when it is lost. A paused program can miss
 * that moment, so fence your writes: send token to the other system, or begin a batch with check.
 */
export class Lease {
  #keeper;

  /** @param {import("./keeper.js").Keeper} keeper */
  constructor(keeper) {
    this.#keeper = keeper;
    /**
     * The fencing token. Each later holder has a higher one.
     * @type {number}
     * @readonly
     */
    this.token = keeper.grant.fields.token;
    /**
     * An operation that fails a batch unless the lease is still held.
     * @type {Readonly<import("./keys.js").Operation>}
     * @readonly
     */
    this.check = Object.freeze(keeper.grant.fields.check);
  }

  /** Whether somebody else may soon hold the lease, or you have released it. It is right at once after a pause. */
  get lost() {
    return this.#keeper.isLost();
  }

  /** Aborts with a LeaseLostError when the lease is lost or released. */
  get signal() {
    return this.#keeper.signal();
  }

  /**
   * Gives the lease up. A second call does nothing. If the request fails, that is reported, and the lease expires.
   * @throws {LeaseLostError} If the lease was lost before.
   */
  release() {
    return this.#keeper.release();
  }
}
