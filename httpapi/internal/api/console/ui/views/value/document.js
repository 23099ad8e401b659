// Imports a plain JSON document through PUT /v2/settings, which alone knows how a document becomes keys.

import { fetchJSON, hasStatus } from "../../core/api.js";
import { percentEncode, toBytes } from "../../core/bytes.js";
import { TextError, tokensOf } from "./json.js";

/** @typedef {import("./import.js").Preview} Preview */
/** @typedef {{value?: string, dir?: boolean, expires?: boolean}} KeyState */
/** @typedef {{key: string, old?: KeyState, new?: KeyState}} ChangedKey */

/**
 * @typedef {object} DryRun
 * @property {Preview[]} changes
 * @property {{name: string, key: string}[]} renamed
 * @property {string[]} spared
 * @property {() => Promise<number>} write returns the number of changes. It fails if the directory is no longer as in the dry run
 */

/** @type {(text: string) => boolean} whether it is meant as a JSON object, and does not call itself a dump */
export function isDocument(text) {
  if (!/^\s*\{/.test(text)) return false;
  let depth = 0, previous = "", name = "";
  try {
    for (const { text: token } of tokensOf(text)) {
      if (token === ":") name = previous;
      const isFormat = depth === 1 && previous === ":" && name.toLowerCase() === '"format"';
      if (isFormat && token.startsWith('"witan-dump')) return false;
      if (token === "{" || token === "[") depth++;
      if (token === "}" || token === "]") depth--;
      previous = token;
    }
  } catch (error) {
    if (!(error instanceof TextError)) throw error; // the route reports a syntax error
  }
  return true;
}

/** @type {(dir: string, text: string, signal: AbortSignal) => Promise<DryRun>} */
export async function dryRun(dir, text, signal) {
  // The text is sent as it is, because JSON.parse would round numbers and drop duplicate names.
  const call = { method: "PUT", path: `v2/settings${percentEncode(dir)}`, body: toBytes(text), headers: { "Content-Type": "application/json" } };
  const hidden = true; // so that the view covers every key that the preview can show
  const { view, changes, renamed = [], spared = [] } = await fetchJSON({ ...call, query: { hidden, dryRun: true } }, signal);
  return { changes: changes.map(previewOf), renamed, spared, write };

  /** @returns {Promise<number>} */
  async function write() {
    try {
      return (await fetchJSON({ ...call, query: { hidden, view } })).changes.length;
    } catch (error) {
      if (!hasStatus(error, 412)) throw error;
      throw new Error("Someone else has changed this directory, so nothing was imported. Check the new list of changes, and import again.");
    }
  }
}

/** @type {(change: ChangedKey) => Preview} */
function previewOf({ key, old, new: next }) {
  const shown = next ?? old;
  return {
    key,
    dir: Boolean(shown?.dir),
    value: toBytes(shown?.value ?? ""),
    old: old && { value: toBytes(old.value ?? ""), ttl: Number(old.expires ?? false) },
    remove: !next,
  };
}
