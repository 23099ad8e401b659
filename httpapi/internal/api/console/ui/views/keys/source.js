// What the list needs of a source of rows, and the source for a caller who may not list the directory.

import { formatCount } from "../../core/format.js";
import { repeat } from "../../core/loop.js";
import { readable } from "../../core/session.js";

/**
 * @typedef {object} Source
 * @property {import("./pages.js").Entry[]} entries a new array after each change
 * @property {boolean} [loaded] the server has answered
 * @property {boolean} [complete] there are no further rows
 * @property {boolean} [missing] there is no such directory
 * @property {(key: string) => number} locate the row of a key, or the one in its place, or -1
 * @property {(enough: () => boolean) => Promise<void>} [loadUntil] reads further rows
 * @property {() => unknown} error why the rows may be out of date
 * @property {() => string} summary
 * @property {() => HTMLElement | undefined} [control] a button that belongs to the summary
 */

/**
 * @typedef {object} Observer
 * @property {() => void} redraw the source has changed
 * @property {(changes?: import("./changes.js").Change[]) => void} changed keys have changed; without a list, any may have
 * @property {() => [number, number]} inView the first row that is shown, and the one after the last
 */

/**
 * @param {import("./place.js").Place} place
 * @param {Observer} observer
 * @param {AbortSignal} signal
 * @returns {Source} the keys and directories that the caller's roles name
 */
export function openReadable({ api }, observer, signal) {
  const entries = readable(api).map(({ key, below }) => ({ key, dir: below }));
  repeat(signal, 3000, () => observer.changed()); // no one watch covers them
  return {
    entries, loaded: true, complete: true,
    locate: (key) => entries.findIndex((entry) => entry.key === key),
    error: () => undefined,
    summary: () => (entries.length ? `${formatCount(entries.length, "path")} that you can read` : ""),
  };
}
