// The cancellation of requests and pauses.

import { schedule } from "./clock.js";

/**
 * A group of waits that can be cancelled together, including those of its child scopes. Unlike an AbortSignal, it
 * needs no event objects, and a cancelled child leaves its parent at once.
 */
export class Scope {
  cancelled = false;
  /** @type {unknown} */
  reason;
  /** @type {Set<() => void>} */
  #listeners = new Set();
  #detach = () => {};

  /** @param {Scope} [parent] It refers to this scope until one of them is cancelled. */
  constructor(parent) {
    if (parent) {
      this.#detach = parent.onCancel(() => this.cancel(parent.reason));
    }
  }

  /** Throws the reason if the scope is cancelled. */
  check() {
    if (this.cancelled) {
      throw this.reason;
    }
  }

  /**
   * Has listener called when the scope is cancelled, or now if it is. It returns a function that undoes this.
   * @param {() => void} listener
   * @returns {() => void}
   */
  onCancel(listener) {
    if (this.cancelled) {
      listener();
    } else {
      this.#listeners.add(listener);
    }
    return () => this.#listeners.delete(listener);
  }

  /** @param {unknown} [reason] */
  cancel(reason) {
    if (this.cancelled) {
      return;
    }
    this.cancelled = true;
    this.reason = reason;
    this.#detach();
    for (const listener of this.#listeners) {
      listener();
    }
    this.#listeners.clear();
  }

  /**
   * Pauses until the time has passed or the scope is cancelled.
   * @param {number} time
   * @returns {Promise<void>}
   */
  pause(time) {
    return new Promise((resolve) => {
      const timer = new Scope(this);
      timer.onCancel(schedule(time, () => timer.cancel()));
      timer.onCancel(resolve);
    });
  }
}
