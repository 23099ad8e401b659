// The edits that have not been saved. A draft outlives its view, and belongs to the user who typed it.
//
// A draft holds a value that the next person at this tab may have no right to read. So when a session ends, its drafts
// are set aside until the same user returns. A guest's are no secret, and pass to whoever signs in to save them.

import { callers, isGuarded, isLocked, onUserChange } from "../../core/session.js";

/** @typedef {import("./store.js").Api} Api */
/**
 * @typedef {object} Draft
 * @property {import("./store.js").Entry} [base]
 * @property {string} initial
 * @property {string} text
 * @property {boolean} [compact] for JSON on one line, which is edited formatted: whether it is saved on one line again
 * @property {string} expiry a choice of the editor
 * @property {string} ttl
 * @property {[number, number]} selection
 * @property {{top: number, left: number}} scroll
 * @property {NewKey} [newKey] the other fields of the dialog "New key"
 */
/** @typedef {{name: string, isDir: boolean, file?: {bytes: Uint8Array, name: string}}} NewKey */
/** @typedef {"edit" | "new"} Kind the edit of a key, or a new key in a directory */
/** @typedef {{api: Api, kind: Kind, path: string, owner: string, draft: Draft}} Kept */

/** @type {Kept[]} the drafts of all users. A guest's have an empty owner */
let kept = [];

/** Gets a "change" event when a draft of the present user begins or ends. */
export const draftEvents = new EventTarget();

/** @type {(next: Kept[]) => void} */
function keep(next) {
  kept = next;
  draftEvents.dispatchEvent(new Event("change"));
}

/** @type {(one: Kept) => boolean} without authentication, everybody may read everything */
const isOwn = ({ api, owner }) => owner === callers[api].user || (!isGuarded(api) && !isLocked(api));

/** @type {() => Kept[]} those of the present user */
export const ownDrafts = () => kept.filter(isOwn);

/** @type {(api: Api, kind: Kind, path: string) => Kept | undefined} */
const find = (api, kind, path) => kept.find((one) => one.api === api && one.kind === kind && one.path === path && isOwn(one));

/** @type {(api: Api, path: string, kind?: Kind) => Draft | undefined} */
export const draftOf = (api, path, kind = "edit") => find(api, kind, path)?.draft;

/** @type {(api: Api, path: string, draft: Draft | undefined, kind?: Kind) => void} */
export function setDraft(api, path, draft, kind = "edit") {
  const old = find(api, kind, path);
  const others = kept.filter((one) => one !== old);
  keep(draft ? [...others, { api, kind, path, owner: callers[api].user, draft }] : others);
}

/** @type {(draft: Draft) => boolean} a new key is kept only once something was entered */
export const isChanged = (draft) => Boolean(draft.newKey) || draft.text !== draft.initial || draft.compact === false || draft.expiry !== "keep";

/** Discards the drafts of the present user. */
export function discardDrafts() {
  keep(kept.filter((one) => !isOwn(one)));
}

/** @type {(api: Api, renamed: (key: string) => string | undefined) => void} lets edits follow the keys that were moved */
export function moveDrafts(api, renamed) {
  for (const one of ownDrafts()) {
    const path = one.api === api && one.kind === "edit" ? renamed(one.path) : undefined;
    if (path !== undefined && !draftOf(api, path)) one.path = path;
  }
  keep(kept);
}

onUserChange(() => {
  for (const one of kept) one.owner ||= callers[one.api].user;
  keep(kept);
});

addEventListener("beforeunload", (event) => {
  if (kept.some(({ draft }) => isChanged(draft))) event.preventDefault();
});
