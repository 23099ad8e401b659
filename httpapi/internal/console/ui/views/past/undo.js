// The dialog that reverts one change of v2 and keeps the later ones, by the rules of "witanctl undo".

import { fromBase64, printable } from "../../core/bytes.js";
import { openDialog } from "../../core/dialog.js";
import { fill, h } from "../../core/dom.js";
import { errorNotice, toast } from "../../core/widgets.js";
import { apply } from "../value/merge.js";
import { sameValue } from "../value/store.js";
import { checkNames } from "../value/subtree.js";
import { unknownNotices } from "./moment.js";
import { readState, withAncestors } from "./plan.js";
import { describe } from "./rollback.js";

/** @typedef {import("../value/subtree.js").Item} Item */
/** @typedef {{value?: string, dir?: boolean, expires?: boolean, unknown?: boolean}} KeyState its value is in base64 */
/** @typedef {{key: string, action: "add" | "change" | "remove", old?: KeyState, new?: KeyState}} Edit */
/** @typedef {{index: number, firstIndex: number, time?: string, user?: string, incomplete?: boolean, keys: Edit[]}} Row */
/** @typedef {{changes: import("../value/merge.js").Change[], left: number, gaps: import("./moment.js").Gap[]}} Reversal */

/** @type {(item?: Item, state?: KeyState) => boolean} */
const has = (item, state) => (!item || !state ? !item && !state
  : !state.unknown && !item.dir === !state.dir && !item.ttl === !state.expires && sameValue(item.value, fromBase64(state.value ?? "")));

/** @type {(dir: string, row: Row, now: Map<string, Item>) => Reversal} throws if a key has changed since */
function revert(dir, { keys, incomplete }, now) {
  checkNames(keys);
  const own = new Set(keys.map(({ key }) => key)), others = [...now.keys()].filter((key) => !own.has(key));
  const occupied = new Set(others.flatMap((key) => withAncestors("v2", key)));
  const needed = new Set(keys.flatMap(({ key, old }) => (old ? withAncestors("v2", key) : [])));
  const conflicts = others.filter((key) => needed.has(key) && !now.get(key)?.dir), lost = incomplete ? [dir] : [], removals = [], writes = [];
  let left = 0;
  for (const { key, old: before, new: after } of keys) {
    const old = now.get(key), inPlace = !!before && !before.dir === !old?.dir;
    if (has(old, before) || (!old && before?.dir && before.expires)) continue;
    const expired = !old && after?.expires && !before?.dir;
    if (!(expired || has(old, after)) || (occupied.has(key) && before && !before.dir)) conflicts.push(key);
    else if (before?.unknown) lost.push(key);
    else if (before?.expires) left++;
    else if (before || !old?.dir || !(occupied.has(key) || key === dir)) {
      if (old && !inPlace) removals.push({ key, dir: !!old.dir, value: old.value, old, remove: true });
      // Its keys create a directory, which a role such as /app/* may not do itself.
      if (before && (old || key !== dir || keys.length === 1)) writes.push({ key, dir: !!before.dir, value: fromBase64(before.value ?? ""), old: inPlace ? old : undefined });
    }
  }
  if (conflicts.length) throw new Error(`It cannot be undone, because of later changes of ${conflicts.slice(0, 20).map(printable).join(", ")}. Undo those first.`);
  return { changes: [...removals.reverse(), ...writes], left, gaps: lost.map((key) => ({ key, cause: "lost" })) };
}

/** @type {(dir: string, index: number, read: () => Promise<Row>, wrote: () => void) => Promise<void>} */
export async function undo(dir, index, read, wrote) {
  const preview = h("div", { class: "stack", role: "status" }, "Comparing…"), closed = new AbortController();
  const compare = async () => revert(dir, await read(), (await readState("v2", dir, undefined, closed.signal)).items);
  let shown = false, written = 0;
  compare().then(({ changes, left, gaps }) => {
    shown = true;
    fill(preview, unknownNotices(gaps, "left alone"), describe(changes, left));
  }, (error) => fill(preview, errorNotice(error)));
  await openDialog({
    title: `Undo change ${index} of ${printable(dir)}`,
    wide: true,
    danger: true,
    action: "Undo",
    content: [h("p", {}, "Later changes stay."), preview],
    async submit() {
      if (!shown) return false;
      const { changes, gaps } = await compare(); // a key may have been changed or forgotten while the dialog was open
      await apply("v2", changes, (count) => (written = count), false);
      if (gaps.length) throw new Error("The rest is undone, but not all keys are back.");
      return toast(written ? "Undone" : "Nothing was changed");
    },
  });
  closed.abort();
  if (written) wrote();
}
