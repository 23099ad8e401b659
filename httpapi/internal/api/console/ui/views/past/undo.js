// The dialog that undoes a change. The server decides what to write, both for the preview and again when the user
// confirms, so the console never sends an old value itself.

import { hasStatus } from "../../core/api.js";
import { printable } from "../../core/bytes.js";
import { curlButton } from "../../core/curl.js";
import { openDialog } from "../../core/dialog.js";
import { fill, h } from "../../core/dom.js";
import { formatCount } from "../../core/format.js";
import { href } from "../../core/router.js";
import { errorNotice, lastingToast, messageOf, notice, toast } from "../../core/widgets.js";
import { ROOT } from "../keys/paths.js";
import { changeList } from "../value/import.js";
import { formatTotals } from "./rollback.js";
import { isDirectory, keyOf, request, undoCall, valueOf } from "./routes.js";

/** @typedef {import("./routes.js").UndoResult} UndoResult */

const MAX_LISTED = 200;
const MAX_NAMED = 10;

/** @type {Record<string, string>} by the reason of a refusal */
const CURES = {
  changed: "Skip the changed keys, or undo their later changes first.",
  expired: "Skip the changed keys, or undo their later changes first.",
  moved: "Undo the whole change, or choose to delete the added keys.",
  incomplete: "Restore the old values from a backup, or choose to undo the rest.",
};

/**
 * @param {import("./routes.js").Api} api
 * @param {string} dir only the keys at and below it are reverted, unless the user chooses the whole change
 * @param {string} index one index or revision, or several with commas between them
 * @param {string} title
 * @param {() => void} [refresh] called when the dialog closes, if keys may have changed
 */
export async function undo(api, dir, index, title, refresh) {
  const preview = h("div", { class: "stack", role: "status" });
  const skip = option("Skip the changed keys, and undo the rest");
  const whole = option("Undo the whole change, including the keys outside this directory", plan);
  const withoutTTL = option("Restore directories that had a TTL as permanent directories", plan);
  const deleteAdded = option("Delete the added keys, even if they are the only copy", plan);
  const partial = option("Undo the rest, although some keys cannot be reverted");
  /** @type {UndoResult | undefined} set only while the preview is on screen */
  let shown;
  let wholeIndex = index;
  let planning = new AbortController();
  let submitted = false;
  plan();
  await openDialog({
    title,
    wide: true,
    danger: true,
    action: "Undo",
    content: [h("p", {}, "Later changes are kept."), preview, skip.label, whole.label, withoutTTL.label, deleteAdded.label, partial.label],
    aside: curlButton(() => call({})),
    submit,
  });
  planning.abort();
  if (submitted) refresh?.();

  /** @type {(query: import("./routes.js").Query) => import("./routes.js").Call} */
  function call(query) {
    const options = {
      skipChanged: skip.box.checked,
      withoutTTL: withoutTTL.box.checked,
      deleteAdded: deleteAdded.box.checked,
      partial: partial.box.checked,
      ...query,
    };
    return whole.box.checked ? undoCall(api, ROOT[api], { index: wholeIndex, ...options }) : undoCall(api, dir, { index, ...options });
  }

  /** Shows a dry run, and offers the options that apply to it. */
  async function plan() {
    planning.abort();
    planning = new AbortController();
    const { signal } = planning;
    shown = undefined;
    fill(preview, h("p", { class: "muted" }, "Comparing…"));
    try {
      // With skipChanged, a dry run lists the conflicts instead of failing.
      /** @type {UndoResult} */
      const result = await request(call({ dryRun: true, skipChanged: true, encoding: "base64", limit: MAX_LISTED }), signal);
      signal.throwIfAborted();
      shown = result;
      wholeIndex = result.wholeIndex ?? wholeIndex;
      if (result.counts.skipped) skip.label.hidden = false;
      if (result.wholeIndex && !hasNotice(result, "unreadable")) whole.label.hidden = false;
      if (hasNotice(result, "directoryTTL")) withoutTTL.label.hidden = false;
      if (result.counts.kept) deleteAdded.label.hidden = false;
      if (hasNotice(result, "incomplete")) partial.label.hidden = false;
      fill(preview, warnings(result), describe(api, result));
    } catch (error) {
      if (!signal.aborted) fill(preview, hasStatus(error, 404) ? [errorNotice(error), rollBackAdvice(api, dir, index)] : errorNotice(error, plan));
    }
  }

  /** @returns {Promise<boolean>} */
  async function submit() {
    if (!shown) return false;
    const previewed = shown, expected = shown.counts;
    submitted = true;
    try {
      /** @type {UndoResult} */
      const result = await request(call({ keysOnly: true, limit: 1 }));
      if (result.counts.unknown > expected.unknown || result.counts.kept > expected.kept || result.counts.skipped > expected.skipped) {
        throw new Error("The keys in the warning above could not be reverted. All other keys were reverted.");
      }
      // The outcome itself tells of several batches.
      const unseen = result.notices?.filter(({ code }) => code !== "notAtomic" && !hasNotice(previewed, code)) ?? [];
      if (unseen.length > 0) lastingToast([`${outcome(result)}.`, ...unseen.map(({ text }) => messageOf(text))].join(" "));
      else toast(outcome(result));
      return true;
    } catch (error) {
      plan();
      // A conflict after the first batch keeps the server's text, which says how many changes were made.
      const cure = hasStatus(error, 409) && CURES[error.body.reason];
      if (cure) throw new Error(`Nothing was changed. ${cure}`);
      throw error;
    }
  }
}

/**
 * @param {string} text
 * @param {() => void} [onchange]
 * @returns {{box: HTMLInputElement, label: HTMLElement}} a checkbox that is hidden until it applies
 */
function option(text, onchange) {
  const box = h("input", { type: "checkbox", onchange });
  return { box, label: h("label", { hidden: true }, box, text) };
}

/** @type {(api: import("./routes.js").Api, dir: string, index: string) => HTMLElement} for a change that the History page does not list */
function rollBackAdvice(api, dir, index) {
  const before = href("past", { api, dir, at: parseInt(index, 10) - 1 });
  return h("p", {}, "To get such keys back, open ", h("a", { href: before }, "the keys before this change"),
    ", choose Roll back, and include the expiring keys. That also reverts later changes.");
}

/** @type {(result: UndoResult) => string} */
function outcome({ batches, complete, counts }) {
  if (!batches) return "Nothing was changed";
  const skipped = counts.skipped + counts.expiring;
  return (complete ? "Undone" : "Partly undone") + (batches > 1 ? ` in ${batches} batches` : "") + (skipped ? `: ${formatCount(skipped, "key")} skipped` : "");
}

/** @type {(result: UndoResult, code: string) => boolean} */
function hasNotice(result, code) {
  return result.notices?.some((n) => n.code === code) ?? false;
}

/** @type {(result: UndoResult) => import("../../core/dom.js").Leaf[]} */
function warnings({ notices = [], counts }) {
  return notices.map(({ code, text, keys }) => {
    /** @type {(total: number) => string} */
    const names = (total) => keys.slice(0, MAX_NAMED).map(printable).join(", ") + (total > MAX_NAMED ? ` and ${formatCount(total - MAX_NAMED)} more` : "");
    switch (code) {
      case "unreadable": return notice("bad", text);
      case "skipped": return notice("bad", `These keys were changed again later, so they cannot be reverted: ${names(counts.skipped)}`);
      case "unknown": return notice("bad", `Old values are no longer in the history, and can only be restored from a backup, at or below: ${names(counts.unknown)}`);
      case "kept": return notice("bad", `These added keys will be kept, because they may be the only copy of values that cannot be restored: ${names(counts.kept)}`);
      case "moved": return notice("bad", `These keys were moved here from another directory, so this undo would delete the only copy: ${names(keys.length)}`);
      case "expiring": return notice("warn", `These keys will be skipped, because they or their directory had a TTL or a lease: ${names(counts.expiring)}`,
        h("p", {}, "To get one back, open the key and choose Restore in its History tab. To get all back, choose \"Roll back to before this change\" ",
          "on the History page, and include the expiring keys. That also reverts later changes."));
      case "outside": return notice("warn", "This reverts only part of the change, which also affected keys outside this directory", keys.length ? `: ${names(counts.outside)}` : ".");
      case "directoryTTL":
      case "incomplete": return false; // their checkboxes explain them
      default: return notice("warn", text);
    }
  });
}

/** @type {(api: import("./routes.js").Api, result: UndoResult) => import("../../core/dom.js").Leaf[]} */
function describe(api, { changes, counts }) {
  const total = counts.add + counts.change + counts.remove;
  if (!total) return [h("strong", {}, "There is nothing to revert.")];
  // The server counts directories too. They can be subtracted only if the list is complete.
  const isComplete = changes.length === total;
  /** @type {(action: import("./routes.js").Edit["action"]) => number} */
  const count = (action) => (isComplete ? changes.filter((edit) => edit.action === action && !isDirectory(edit)).length : counts[action]);
  const rows = changes.map((edit) => ({
    key: keyOf(edit),
    dir: isDirectory(edit),
    value: valueOf(edit.new ?? edit.old) ?? new Uint8Array(),
    old: edit.old && { value: valueOf(edit.old) },
    remove: edit.action === "remove",
  }));
  return [
    h("p", {}, h("strong", {}, formatTotals(count("add"), count("change"), count("remove"))), !isComplete && api === "v2" && " These counts include directories."),
    ...changeList(rows, total),
  ];
}
