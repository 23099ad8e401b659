// Groups repeated writes to one key, so that a status key does not push other changes off the screen.

import { keyOf } from "./routes.js";

/** @typedef {import("./routes.js").Change} Change */

// Status keys are often written in turns, so writes this close together are grouped even with other changes between them.
const MAX_GAP_MS = 5 * 60_000;

/**
 * Only overwrites by the same user are grouped. A creation, a deletion or a batch always has its own row.
 * @param {Change[]} changes newest first
 * @returns {Change[][]} one group per table row, ordered by its newest change
 */
export function fold(changes) {
  const groups = [];
  /** @type {Map<string, Change[]>} for each key, the group that its next older write may join */
  const open = new Map();
  for (const [i, change] of changes.entries()) {
    const [edit] = change.keys;
    if (change.keys.length !== 1 || edit.action !== "change" || change.incomplete) {
      for (const other of change.keys) open.delete(keyOf(other));
      groups.push([change]);
      continue;
    }
    let group = open.get(keyOf(edit)) ?? [];
    const newer = group.at(-1);
    const isNear = newer === changes[i - 1] || Date.parse(newer?.time ?? "") - Date.parse(change.time ?? "") <= MAX_GAP_MS;
    if (!newer || newer.user !== change.user || !isNear) {
      group = [];
      groups.push(group);
      open.set(keyOf(edit), group);
    }
    group.push(change);
  }
  return groups;
}
