// The async iterators of watches, subscriptions and elections. They are not generators, because a generator ends for
// good at its first error, and a timeout is an error after which the caller may want to read on.

import { ClusterReplacedError, HistoryClearedError } from "./errors.js";
import { Scope } from "./scope.js";

/**
 * Returns an iterator that calls read for each item, one call at a time. If read fails, it must keep its position.
 * Between two calls of next, nothing runs and the client does not refer to the iterator, so the caller may simply drop it.
 * @template T
 * @param {import("./session.js").Session} session
 * @param {AbortSignal | undefined} signal
 * @param {(scope: Scope) => Promise<T>} read
 * @returns {AsyncIterableIterator<T>}
 */
export function stream(session, signal, read) {
  /** It is cancelled when the caller leaves the iterator. */
  const open = new Scope();
  /** @type {Promise<unknown>} It resolves when the latest call of next has ended. */
  let idle = Promise.resolve();
  /** @type {Error | undefined} Items were missed, so every later read fails too. */
  let gap;

  /** @type {(call: Scope) => Promise<IteratorResult<T>>} */
  async function advance(call) {
    if (open.cancelled) {
      return { done: true, value: undefined };
    }
    if (gap) {
      throw gap;
    }
    const detach = open.onCancel(() => call.cancel());
    try {
      return { done: false, value: await read(call) };
    } catch (error) {
      if (open.cancelled) {
        return { done: true, value: undefined };
      }
      if (error instanceof HistoryClearedError || error instanceof ClusterReplacedError) {
        gap = error;
      }
      throw error;
    } finally {
      detach();
    }
  }

  /** @param {Scope} call */
  function enqueue(call) {
    const result = idle.then(() => advance(call));
    idle = result.catch(() => {});
    return result;
  }

  return {
    next: () => session.run(signal, enqueue),
    async return() {
      open.cancel();
      await idle;
      return { done: true, value: undefined };
    },
    [Symbol.asyncIterator]() {
      return this;
    },
  };
}
