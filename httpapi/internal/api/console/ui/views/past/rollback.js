// The dialog that shows what rolling a directory back would change, and then writes exactly that.

import { printable } from "../../core/bytes.js";
import { openDialog } from "../../core/dialog.js";
import { fill, h } from "../../core/dom.js";
import { formatCount } from "../../core/format.js";
import { go, href } from "../../core/router.js";
import { errorNotice, messageOf, notice, toast } from "../../core/widgets.js";
import { ROOT } from "../keys/paths.js";
import { changeList } from "../value/import.js";
import { apply } from "../value/merge.js";
import { formatMoment, lossOf, unknownNotices } from "./moment.js";
import { plan, readState } from "./plan.js";
import { readChanges } from "./routes.js";

/** @typedef {import("../value/merge.js").Change} Change */

/** @type {(api: import("../../core/api.js").Api, dir: string, moment: import("./moment.js").Moment, effect?: string) => Promise<void>} */
export async function rollBack(api, dir, moment, effect = "") {
  const preview = h("div", { class: "stack", role: "status" }), progress = h("div", { class: "muted" });
  const expiring = h("input", { type: "checkbox", onchange: compare });
  /** @type {import("./plan.js").State | undefined} the old state that the preview is based on */
  let then;
  /** @type {Change[] | undefined} only while the user sees them */
  let shown;
  let comparing = new AbortController();
  compare();
  await openDialog({
    title: `Roll back ${dir === ROOT[api] ? "all keys" : printable(dir)} in ${api}`,
    wide: true,
    danger: true,
    action: "Roll back",
    content: [h("p", {}, `This restores the state at ${formatMoment(api, moment)}. ${effect}`), preview, h("label", {}, expiring, "Include locks and other expiring keys"), progress],
    async submit() {
      if (!shown) return false;
      await checkStillKnown(shown);
      const total = formatCount(shown.length, "change");
      let written = 0;
      expiring.disabled = true;
      try {
        await apply(api, shown, (count) => fill(progress, `${formatCount((written = count))} of ${total} written`));
      } catch (error) {
        compare();
        throw new Error(`Stopped after ${formatCount(written)} of ${total}. The list shows the remaining changes. ${messageOf(error)}`);
      } finally {
        expiring.disabled = false;
        fill(progress);
      }
      if (lossOf(then?.unknown ?? [])) {
        compare();
        throw new Error(`Made ${total}, but some keys could not be restored.`);
      }
      toast(written ? "Rolled back" : "Nothing was changed");
      return go(href("keys", { api, dir }));
    },
  });
  comparing.abort();

  /**
   * Throws if a value has left the history since the preview. It may be a leaked secret that was erased on purpose,
   * by "forget" in v2 or by a compaction in v3, so every attempt checks again.
   * @param {Change[]} changes
   */
  async function checkStillKnown(changes) {
    const { signal } = comparing, known = await readState(api, dir, moment.position, signal);
    signal.throwIfAborted();
    if (changes.every(({ key, remove }) => remove || known.items.has(key))) return;
    compare();
    throw new Error("Nothing was changed, because some old values are no longer in the history. The list shows the remaining changes.");
  }

  /** @returns {Promise<void>} */
  async function compare() {
    comparing.abort();
    const { signal } = (comparing = new AbortController());
    shown = undefined;
    fill(preview, h("p", { class: "muted" }, "Comparing…"));
    try {
      await checkBatch(api, dir, moment, signal);
      const past = await readState(api, dir, moment.position, signal);
      const now = await readState(api, dir, undefined, signal);
      const { changes, left } = plan(api, past, now, expiring.checked);
      const spared = [...new Set([...past.spared, ...now.spared])].join(" and ");
      const sparedNotice = spared !== "" && notice("info", `${spared} will be left alone, apart from any settings there. To roll back a queue or a topic, open its directory.`);
      signal.throwIfAborted();
      then = past;
      shown = changes;
      fill(preview, unknownNotices(past.unknown, "skipped"), sparedNotice, describe(changes, left));
    } catch (error) {
      if (!signal.aborted) fill(preview, errorNotice(error, compare));
    }
  }
}

/**
 * Throws if an index has only a part of a batch that changed several keys in the directory. That state never existed.
 * @param {import("../../core/api.js").Api} api
 * @param {string} dir
 * @param {import("./moment.js").Moment} moment
 * @param {AbortSignal} signal
 */
async function checkBatch(api, dir, { position, time }, signal) {
  if (api !== "v2" || time || !position) return;
  const { changes } = await readChanges(api, dir, { index: position }, signal);
  const batch = changes.find(({ index, keys }) => position < index && keys.length > 1);
  if (!batch) return;
  throw new Error(`Index ${position} is inside the batch from ${batch.firstIndex} to ${batch.index}, and has only a part of it. `
    + `Enter ${batch.firstIndex - 1} for the state before the batch, or ${batch.index} for the state after it.`);
}

/** @type {(created: number, overwritten: number, deleted: number) => string} */
export function formatTotals(created, overwritten, deleted) {
  return `${formatCount(created, "key")} will be created, ${formatCount(overwritten)} overwritten and ${formatCount(deleted)} deleted.`;
}

/** @type {(changes: Change[], left: number) => import("../../core/dom.js").Leaf[]} */
function describe(changes, left) {
  const keys = changes.filter((change) => !change.dir);
  const created = keys.filter((change) => !change.old).length, deleted = keys.filter((change) => change.remove).length;
  const counts = formatTotals(created, keys.length - created - deleted, deleted);
  return [
    h("p", {}, h("strong", {}, changes.length ? counts : "There is nothing to change."), left > 0 && ` ${formatCount(left, "expiring key")} will be skipped.`),
    ...changeList(changes),
  ];
}
