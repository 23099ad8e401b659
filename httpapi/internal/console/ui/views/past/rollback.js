// The dialog that shows what bringing a directory back would change, and then writes exactly that.

import { printable } from "../../core/bytes.js";
import { openDialog } from "../../core/dialog.js";
import { fill, h } from "../../core/dom.js";
import { formatCount } from "../../core/format.js";
import { go, href } from "../../core/router.js";
import { errorNotice, messageOf, toast } from "../../core/widgets.js";
import { ROOT } from "../keys/paths.js";
import { changeList } from "../value/import.js";
import { apply } from "../value/merge.js";
import { formatMoment, lossOf, unknownNotices } from "./moment.js";
import { plan, readState } from "./plan.js";

/** @typedef {import("../value/merge.js").Change} Change */

/** @type {(api: import("../../core/api.js").Api, dir: string, moment: import("./moment.js").Moment) => Promise<void>} */
export async function rollBack(api, dir, moment) {
  const preview = h("div", { class: "stack", role: "status" }), progress = h("div", { class: "muted" });
  const expiring = h("input", { type: "checkbox", onchange: compare });
  /** @type {import("./plan.js").State | undefined} not read again after the first write, because the rollback's own writes may push it out of the history */
  let then;
  /** @type {Change[] | undefined} only while the user sees them */
  let shown;
  let comparing = new AbortController(), hasWritten = false;
  compare();
  await openDialog({
    title: `Bring back ${dir === ROOT[api] ? "all keys" : printable(dir)} in ${api}`,
    wide: true,
    danger: true,
    action: "Bring back",
    content: [h("p", {}, `As it was at ${formatMoment(api, moment)}.`), preview, h("label", {}, expiring, "Include locks and other expiring keys"), progress],
    async submit() {
      if (!shown) return false;
      if (api === "v2" && !hasWritten) await checkStillKnown(shown);
      const total = formatCount(shown.length, "change");
      let written = 0;
      expiring.disabled = true;
      try {
        await apply(api, shown, (count) => fill(progress, `${formatCount((written = count))} of ${total} written`));
      } catch (error) {
        compare();
        throw new Error(`Stopped after ${formatCount(written)} of ${total}. The list shows what is left. ${messageOf(error)}`);
      } finally {
        hasWritten ||= written > 0;
        expiring.disabled = false;
        fill(progress);
      }
      if (lossOf(then?.unknown ?? [])) {
        compare();
        throw new Error(`Made ${total}, but not all keys are back.`);
      }
      toast(written ? "Brought back" : "Nothing was changed");
      return go(href("keys", { api, dir }));
    },
  });
  comparing.abort();

  /**
   * Throws if a value has been forgotten while the dialog was open.
   * @param {Change[]} changes
   */
  async function checkStillKnown(changes) {
    const { signal } = comparing, known = await readState(api, dir, moment.position, signal);
    signal.throwIfAborted();
    if (changes.every(({ key, remove }) => remove || known.items.has(key))) return;
    then = known;
    compare();
    throw new Error("Nothing was changed, because some earlier values are no longer known. The list shows what is left.");
  }

  /** @returns {Promise<void>} */
  async function compare() {
    comparing.abort();
    const { signal } = (comparing = new AbortController());
    shown = undefined;
    fill(preview, h("p", { class: "muted" }, "Comparing…"));
    try {
      then ??= await readState(api, dir, moment.position, signal);
      const { changes, left } = plan(api, then, await readState(api, dir, undefined, signal), expiring.checked);
      signal.throwIfAborted();
      fill(preview, unknownNotices(then.unknown, "left alone"), describe((shown = changes), left));
    } catch (error) {
      if (!signal.aborted) fill(preview, errorNotice(error, compare));
    }
  }
}

/** @type {(changes: Change[], left: number) => import("../../core/dom.js").Leaf[]} */
export function describe(changes, left) {
  const keys = changes.filter((change) => !change.dir);
  const created = keys.filter((change) => !change.old).length, deleted = keys.filter((change) => change.remove).length;
  const counts = `${formatCount(created, "key")} will be created, ${formatCount(keys.length - created - deleted)} overwritten and ${formatCount(deleted)} deleted.`;
  return [
    h("p", {}, h("strong", {}, changes.length ? counts : "There is nothing to change."), left > 0 && ` ${formatCount(left, "expiring key")} will be left alone.`),
    ...changeList(changes),
  ];
}
