// Work that repeats while a view is shown. A browser has six connections to a server for all its tabs,
// so a tab that is hidden sends nothing.

/**
 * @param {number} milliseconds
 * @param {AbortSignal} signal ends the wait early
 * @returns {Promise<void>}
 */
export function sleep(milliseconds, signal) {
  return new Promise((resolve) => {
    const end = () => {
      clearTimeout(timer);
      signal.removeEventListener("abort", end);
      resolve();
    };
    const timer = setTimeout(end, signal.aborted ? 0 : milliseconds);
    signal.addEventListener("abort", end);
  });
}

/**
 * Calls step, pauses, and calls it again, until signal ends. The signal that step gets also ends when
 * the tab is hidden; it is then called again once the tab is shown.
 * @param {AbortSignal} signal
 * @param {number} pause in milliseconds; after an error it is a second at least
 * @param {(signal: AbortSignal) => unknown} step
 * @param {(error: unknown) => void} [failed] gets the errors of step, except those of an ended signal
 * @returns {Promise<void>}
 */
export async function repeat(signal, pause, step, failed) {
  while (!signal.aborted) {
    const turn = new AbortController();
    const end = () => turn.abort();
    signal.addEventListener("abort", end, { signal: turn.signal });
    document.addEventListener("visibilitychange", end, { signal: turn.signal });
    try {
      if (!document.hidden) await step(turn.signal);
      await sleep(document.hidden ? 60_000 : pause, turn.signal);
    } catch (error) {
      if (!turn.signal.aborted) failed?.(error);
      await sleep(Math.max(pause, 1000), turn.signal);
    }
    end();
  }
}
