// The step before a value is replaced: its diff, and both versions if someone else was faster.

import { printable, toText } from "../../core/bytes.js";
import { curlButton } from "../../core/curl.js";
import { openDialog } from "../../core/dialog.js";
import { h } from "../../core/dom.js";
import { formatDuration } from "../../core/format.js";
import { notice, toast } from "../../core/widgets.js";
import { diffView } from "./diffview.js";
import { errorInJSON } from "./json.js";
import { concealed } from "./secrets.js";
import { putCalls, read, sameValue, swap } from "./store.js";
import { describeEndings } from "./text.js";
import { formatsOf, viewer } from "./viewer.js";

/** @typedef {import("./store.js").Entry} Entry */
/**
 * @typedef {object} Change
 * @property {import("./store.js").Api} api
 * @property {string} key
 * @property {string} verb such as "Save"
 * @property {Uint8Array} value
 * @property {Entry} [base] the key as the user has seen it
 * @property {import("./store.js").Expiry} [expiry] without it the key keeps its own
 */

/** @type {(change: Change, now?: Entry) => Promise<boolean>} whether the value was written. now is the key as it was last read */
export async function review(change, now) {
  const { api, key, verb, value, base, expiry } = change;
  const conflict = !sameValue(now?.value, base?.value);
  const calls = (/** @type {Entry | undefined} */ entry) => putCalls(api, key, value, entry, expiry ?? entry ?? {});
  /** @type {{now?: Entry} | undefined} */
  let found;
  const submitted = await openDialog({
    title: `${verb} ${printable(key)}`,
    wide: true,
    danger: conflict,
    action: conflict ? (now ? "Overwrite" : "Create again") : verb,
    content: [
      conflict && notice("warn", now ? "Someone else has changed this key." : "This key was deleted or has expired.", " Your version is not saved yet."),
      jsonWarning(key, value, (now ?? base)?.value),
      conflict && h("div", { class: "grid" }, now ? version(key, "On the server", now.value) : base && version(key, "Last value", base.value), version(key, "Your version", value)),
      conflict && now && h("h3", {}, "Changes if you overwrite"),
      (!conflict || now) && diffView(key, now?.value, value),
      h("p", { class: "muted" }, expiryText(change, now), " ", describeEndings(toText(value) ?? "")),
    ],
    aside: curlButton(async () => {
      const fresh = await read(api, key).catch(() => now);
      return calls(sameValue(fresh?.value, now?.value) ? fresh : now);
    }),
    submit: async () => (found = await swap(api, key, now, calls)),
  });
  if (!submitted) return false;
  // The value is there already if an attempt without an answer has succeeded.
  if (found && (expiry || !sameValue(found.now?.value, value))) return review({ ...change, base: now }, found.now);
  toast("Saved");
  return true;
}

/** @type {(key: string, value: Uint8Array, previous: Uint8Array | undefined) => HTMLElement | undefined} if programs that parse the key as JSON could fail */
export function jsonWarning(key, value, previous) {
  const wasJSON = previous !== undefined && formatsOf(previous)[0] === "JSON";
  if (!wasJSON && !/\.json$/i.test(key)) return undefined;
  const text = toText(value);
  const fault = text === undefined ? "It is not UTF-8 text." : errorInJSON(text)?.message;
  if (fault) return notice("warn", "The new value is not valid JSON. ", fault);
  if (wasJSON && formatsOf(value)[0] !== "JSON") return notice("warn", "The value is a JSON object or array, and the new one is not.");
  return undefined;
}

/** @type {(key: string, title: string, value: Uint8Array) => HTMLElement} */
export function version(key, title, value) {
  return h("div", { class: "stack version" }, h("h3", {}, title), concealed(key, [value], () => viewer(value, title)));
}

/** @type {(change: Change, now?: Entry) => string} */
function expiryText({ expiry }, now) {
  if (expiry?.ttl) return `The key will expire in ${formatDuration(expiry.ttl)}.`;
  if (expiry || !(now?.lease || now?.ttl)) return "The key will not expire.";
  return now.lease ? "The key stays attached to its lease." : "The key keeps its time to live.";
}
