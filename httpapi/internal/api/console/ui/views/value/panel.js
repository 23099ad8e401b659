// The pane that shows one key. It keeps the key fresh, and chooses between its value, its editor and its history.

import { hasStatus } from "../../core/api.js";
import { printable, toText } from "../../core/bytes.js";
import { fill, h, redraw } from "../../core/dom.js";
import { icon } from "../../core/icons.js";
import { repeat } from "../../core/loop.js";
import { go, href } from "../../core/router.js";
import { may } from "../../core/session.js";
import { markSpaces } from "../../core/spaces.js";
import { empty, errorNotice, linkGroup, notice } from "../../core/widgets.js";
import { elsewhere } from "../users/account.js";
import { keyActions } from "./actions.js";
import { contentView } from "./content.js";
import { draftOf, setDraft } from "./drafts.js";
import { editor, newDraft } from "./editor.js";
import { historyView } from "./history.js";
import { review } from "./save.js";
import { cleanKey, read } from "./store.js";

/** @typedef {import("../../core/router.js").Params} Params */
/** @typedef {import("./store.js").Entry} Entry */
/**
 * What the tabs get from the panel.
 * @typedef {object} Panel
 * @property {import("./store.js").Api} api
 * @property {string} key
 * @property {(changes: Params) => string} link the present address with other parameters
 * @property {(verb: string, value: Uint8Array) => unknown} replace offers to write the value
 */

/**
 * @param {HTMLElement} root
 * @param {{api: import("./store.js").Api, key: string, params: Params}} shown
 * @param {AbortSignal} signal
 * @returns {{refresh: () => void, update: (params: Params) => void}}
 */
export function mountValue(root, { api, key, params }, signal) {
  key = cleanKey(api, key);
  /** @type {Entry | undefined} */
  let entry;
  /** @type {Entry | undefined} the last that existed */
  let last;
  /** @type {ReturnType<typeof editor> | undefined} */
  let editing;
  let loaded = false, changed = false, due = 0, reads = 0;

  /** @type {Panel} */
  const panel = {
    api, key,
    link: (changes) => href("keys", { ...params, ...changes }),
    replace: async (verb, value) => (await review({ api, key, verb, value, base: entry }, entry)) && refresh(),
  };
  const content = contentView(panel), history = historyView(panel, signal);
  const actions = h("div", { class: "row" }), tabs = h("div"), status = h("div"), absent = h("div", { role: "status" }), body = h("div");
  fill(root, h("div", { class: "value-panel" },
    h("div", { class: "card-header" }, h("h2", { class: "mono" }, markSpaces(printable(key))), actions),
    tabs, h("div", { class: "card-body stack" }, status, body)));
  draw();
  repeat(signal, 100, (turn) => performance.now() >= due && load(turn), (error) => {
    fill(status, errorNotice(error));
    if (!loaded) fill(absent);
  });
  return {
    refresh,
    update(next) {
      params = next;
      draw();
    },
  };

  /** Has the key read again soon. */
  function refresh() {
    due = 0;
  }

  /** @type {(turn: AbortSignal) => Promise<void>} */
  async function load(turn) {
    const mine = ++reads;
    let local = false, now;
    due = Infinity;
    try {
      now = await read(api, key, { signal: turn }).catch((error) => {
        if (!hasStatus(error, 500, 503, 504)) throw error;
        return read(api, key, { signal: turn, local: (local = true) });
      });
    } catch (error) {
      due = hasStatus(error, 400, 401, 403) ? performance.now() + 10_000 : 0;
      throw error;
    }
    if (mine !== reads) return;
    // No watcher is told when a TTL or lease is renewed, so ask again well before it ends.
    const left = (now?.deadline ?? Infinity) - performance.now();
    if (local || left < Infinity) due = Math.min(due, performance.now() + Math.min(Math.max(left / 3, 500), 5000));
    changed ||= !loaded || now?.index !== entry?.index || !now;
    [entry, last, loaded] = [now, now ?? last, true];
    fill(status, local && notice("warn", "This is one member's copy, which may be out of date."));
    draw();
  }

  /** Shows the tab that the URL names. */
  function draw() {
    const draft = draftOf(api, key);
    const inHistory = params.tab === "history", exists = entry && !entry.dir;
    editing = draft && (editing ?? editor(api, key, draft, endEditing));
    if (loaded) editing?.follow(entry);
    const editable = exists && may(api, "write", key) && toText(entry?.value ?? new Uint8Array()) !== undefined;
    redraw(actions, exists && !draft && [
      editable && h("button", { class: inHistory ? undefined : "primary", name: "edit", onclick: edit }, icon("edit"), "Edit"),
      ...keyActions(api, key, false),
    ]);
    redraw(tabs, linkGroup("Key", [
      [draft ? "Value (editing)" : "Value", panel.link({ tab: undefined, from: undefined, to: undefined }), !inHistory],
      ["History", panel.link({ tab: "history" }), inHistory],
    ]));
    if (inHistory && loaded) {
      history.show(params, changed);
      changed = false;
    } else if (!draft && entry && exists) {
      content.show(entry, params.format);
    } else {
      redraw(absent, loaded ? absence() : !status.firstChild && h("p", { class: "muted" }, "Loading…"));
    }
    const wanted = inHistory ? (loaded ? history.element : absent) : editing?.element ?? (exists ? content.element : absent);
    if (body.firstChild === wanted) return;
    fill(body, wanted);
    if (wanted === editing?.element) editing.resume();
  }

  /** @returns {HTMLElement} */
  function absence() {
    if (entry) return empty("This is a directory", h("a", { href: href("keys", { api, dir: key }) }, "Open it"));
    return empty(!last ? "This key does not exist" : last.deadline ? "This key has expired or was deleted" : "This key was deleted",
      h("div", { class: "row" },
        h("a", { class: "button", href: panel.link({ tab: "history" }) }, icon("clock"), "See its history"),
        may(api, "write", key) && h("button", { onclick: edit }, icon("plus"), "Create it")),
      !last && elsewhere(api));
  }

  /** Begins a draft. */
  function edit() {
    setDraft(api, key, newDraft(entry));
    if (params.tab) go(panel.link((params = { ...params, tab: undefined })));
    draw();
    body.querySelector("textarea")?.focus();
  }

  /** @returns {Promise<void>} */
  async function endEditing() {
    setDraft(api, key, undefined);
    await load(signal).catch(draw); // the loop tries again, and shows the error
    actions.querySelector("button")?.focus();
  }
}
