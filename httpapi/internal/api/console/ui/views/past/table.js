// The table of changes. A row expands to show its diff, with the buttons that undo it or roll back to it.

import { printable } from "../../core/bytes.js";
import { fill, h } from "../../core/dom.js";
import { formatCount, formatTime } from "../../core/format.js";
import { icon } from "../../core/icons.js";
import { mayBelow } from "../../core/session.js";
import { markSpaces, markedName } from "../../core/spaces.js";
import { badge, errorNotice, notice } from "../../core/widgets.js";
import { diffView } from "../value/diffview.js";
import { below } from "../value/dumpfile.js";
import { rollBack } from "./rollback.js";
import { isDirectory, keyOf, readChanges, valueOf } from "./routes.js";
import { undo } from "./undo.js";

/** @typedef {import("./routes.js").Change} Change */
/** @typedef {import("./routes.js").Edit} Edit */
/** @typedef {{api: import("./routes.js").Api, dir: string, signal: AbortSignal, reload: () => void}} Context */

const MAX_NAMES = 3;
const MAX_DIFFS = 50;

/** @type {Record<Edit["action"], {tone: import("../../core/widgets.js").Tone, label: string}>} */
const ACTIONS = {
  add: { tone: "good", label: "Added" },
  change: { tone: "warn", label: "Changed" },
  remove: { tone: "bad", label: "Deleted" },
};

/** @type {(context: Context) => (groups: Change[][]) => HTMLElement} the result draws the table, and keeps expanded rows when more are added */
export function changeTable(context) {
  const columns = context.api === "v2" ? ["Time", "User", "Change", "Keys", "Index"] : ["Time", "Change", "Keys", "Revision"];
  /** @type {Map<string, HTMLElement>} */
  const drawn = new Map();
  return (groups) => h("table", { class: "history" },
    h("thead", {}, h("tr", {}, columns.map((name) => h("th", { scope: "col" }, name)))),
    groups.map((group) => {
      const id = `${group[0].index} ${group.length}`;
      if (!drawn.has(id)) drawn.set(id, expandableRow(context, group));
      return drawn.get(id);
    }));
}

/** @type {(context: Context, group: Change[]) => HTMLElement} */
function expandableRow(context, group) {
  const { index, time, user, keys, incomplete } = group[0];
  // A directory is usually created or deleted along with its keys, so it is only counted when it changes alone.
  const edits = keys.every(isDirectory) ? keys : keys.filter((edit) => !isDirectory(edit));
  const names = edits.slice(0, MAX_NAMES).map((edit, i) => [i > 0 && ", ", keyName(context.dir, edit)]);
  const toggle = h("button", { "aria-expanded": false }, icon("chevron"),
    h("span", {}, names, edits.length > MAX_NAMES && ` and ${atLeast(incomplete)}${formatCount(edits.length - MAX_NAMES)} more`));
  const summary = h("tr", { class: "history-row" },
    h("td", { class: "number" }, time ? formatTime(new Date(time)) : "Unknown"),
    context.api === "v2" && h("td", { class: "history-user" }, user ? markedName(user) : h("span", { class: "muted", title: "No user was recorded" }, "—")),
    h("td", { class: "history-counts" }, group.length > 1 ? badge("warn", `Changed ${formatCount(group.length, "time")}`) : countBadges(edits, incomplete)),
    h("td", { class: "history-keys" }, toggle),
    h("td", { class: "number muted" }, index));
  const body = h("div", { class: "stack" });
  const details = h("tr", { class: "history-details", hidden: true }, h("td", { colspan: summary.cells.length }, body));
  summary.onclick = () => {
    details.hidden = !details.hidden;
    toggle.ariaExpanded = String(!details.hidden);
    if (details.hidden) return;
    if (group.length > 1) showWrites(context, group, body);
    else showDiff(context, index, body);
  };
  return h("tbody", {}, summary, details);
}

/** @type {(incomplete?: boolean) => string} what precedes a count of the keys that a change lists */
const atLeast = (incomplete) => (incomplete ? "at least " : "");

/** @type {(edits: Edit[], incomplete?: boolean) => (HTMLElement | string)[]} */
function countBadges(edits, incomplete = false) {
  return Object.entries(ACTIONS).flatMap(([action, { tone, label }]) => {
    const count = edits.filter((edit) => edit.action === action).length;
    if (count === 0) return [];
    const counted = `${incomplete ? "At least " : ""}${formatCount(count)} ${label.toLowerCase()}`;
    return [badge(tone, edits.length > 1 || incomplete ? counted : label), " "];
  });
}

/** @type {(dir: string, edit: Edit) => HTMLElement} */
function keyName(dir, edit) {
  const name = keyOf(edit).slice(below(dir).length) || keyOf(edit);
  return h("span", { class: "mono" }, markSpaces(printable(name)), isDirectory(edit) && "/", edit.new?.expires && " (TTL)");
}

/** @type {(context: Context, group: Change[], body: HTMLElement) => void} */
function showWrites(context, group, body) {
  const { api, dir, reload } = context;
  const indexes = group.map((change) => change.index).reverse().join(",");
  const title = `Undo ${formatCount(group.length, "change")} to ${printable(keyOf(group[0].keys[0]))}`;
  const button = h("button", { onclick: () => undo(api, dir, indexes, title, reload) }, `Undo these ${formatCount(group.length, "change")}`);
  fill(body, mayBelow(api, "write", dir) && h("div", {}, button), changeTable(context)(group.map((change) => [change])));
}

/** @type {(context: Context, index: number, body: HTMLElement) => Promise<void>} */
async function showDiff(context, index, body) {
  const { api, dir, signal } = context;
  fill(body, "Loading…");
  try {
    const page = await readChanges(api, dir, { index, values: true, encoding: "base64" }, signal);
    const change = page.changes.find((c) => c.index === index);
    if (!change) throw new Error("This change is no longer in the history.");
    fill(body,
      mayBelow(api, "write", dir) && revertButtons(context, change),
      change.keys.slice(0, MAX_DIFFS).map((edit) => editView(dir, edit)),
      change.keys.length > MAX_DIFFS && h("small", {}, `Showing the first ${MAX_DIFFS} of ${atLeast(change.incomplete)}${formatCount(change.keys.length)} entries.`),
      change.incomplete && notice("warn", change.truncated
        ? "This change is too large to list in full. The history still has all of its keys."
        : "This change may have affected more keys, whose old values are no longer in the history."));
  } catch (error) {
    fill(body, errorNotice(error, () => showDiff(context, index, body)));
  }
}

/** @type {(context: Context, change: Change) => HTMLElement} */
function revertButtons({ api, dir, reload }, { index, firstIndex, time }) {
  const before = () => rollBack(api, dir, { position: firstIndex - 1 }, `Change ${index} and all later changes will be reverted.`);
  const after = () => rollBack(api, dir, { position: index, time }, `Change ${index} is kept, and all later changes will be reverted.`);
  return h("div", { class: "row" },
    h("button", { class: "primary", onclick: () => undo(api, dir, String(index), `Undo change ${index}`, reload) }, "Undo this change"),
    firstIndex > 1 && h("button", { onclick: before }, "Roll back to before this change"),
    h("button", { onclick: after }, "Roll back to after this change"));
}

/** @type {(dir: string, edit: Edit) => HTMLElement[]} */
function editView(dir, edit) {
  const heading = h("div", { class: "row" }, countBadges([edit]), keyName(dir, edit));
  if (edit.old?.unknown || edit.new?.unknown) return [heading, h("small", {}, "The old or the new value is no longer in the history.")];
  if (!edit.old?.value && !edit.new?.value) return [heading];
  return [heading, diffView(keyOf(edit), valueOf(edit.old), valueOf(edit.new))];
}
