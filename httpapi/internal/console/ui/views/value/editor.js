// Edits a value as text. A draft outlives its view, and ends only when it is saved or discarded.

import { toBytes, toText } from "../../core/bytes.js";
import { openDialog } from "../../core/dialog.js";
import { fill, h } from "../../core/dom.js";
import { errorNotice, notice } from "../../core/widgets.js";
import { parseTTL } from "./fields.js";
import { review, version } from "./save.js";
import { sameValue } from "./store.js";
import { fromEditable, toEditable } from "./text.js";

/** @typedef {import("./store.js").Api} Api */
/** @typedef {import("./store.js").Entry} Entry */
/** @typedef {{base?: Entry, initial: string, text: string, expiry: string, ttl: string}} Draft expiry is a choice of the editor */

/** @type {Map<string, Draft>} by API and key */
export const drafts = new Map();

/** @type {(draft: Draft) => boolean} */
export const isChanged = (draft) => draft.text !== draft.initial || draft.expiry !== "keep";

addEventListener("beforeunload", (event) => {
  if ([...drafts.values()].some(isChanged)) event.preventDefault();
});

/** @type {(base: Entry | undefined) => Draft} */
export function newDraft(base) {
  const text = toEditable((base && toText(base.value)) ?? "");
  return { base, initial: text, text, expiry: "keep", ttl: "" };
}

/** @type {(draft: Draft) => HTMLTextAreaElement} */
export function textArea(draft) {
  const area = h("textarea", { "aria-label": "Value", spellcheck: "false", autocapitalize: "off" });
  area.oninput = () => (draft.text = area.value);
  area.value = draft.text;
  area.setSelectionRange(0, 0);
  return area;
}

/**
 * @param {Api} api
 * @param {string} key
 * @param {Draft} draft
 * @param {() => unknown} done is called when the draft is saved or discarded
 * @returns {{element: HTMLElement, follow: (now?: Entry) => void}} follow tells it what the key is now
 */
export function editor(api, key, draft, done) {
  const { base } = draft;
  let now = base;
  const area = textArea(draft);
  const warning = h("div", { role: "status" }), theirs = h("div"), failure = h("div");
  const ttl = h("input", { name: "ttl", "aria-label": "Time to live", placeholder: "1h 30m", size: 8, value: draft.ttl });
  ttl.oninput = () => (draft.ttl = ttl.value);
  const expires = base?.lease || base?.ttl;
  const expiry = h("select", { "aria-label": "Expiry", onchange: showExpiry },
    h("option", { value: "keep" }, base?.lease ? "Keep the lease" : expires ? "Keep the time to live" : "Never expires"),
    h("option", { value: "ttl" }, "Expires in…"),
    expires && h("option", { value: "never" }, "Never expires"));
  expiry.value = draft.expiry;
  showExpiry();
  const element = h("form", { class: "stack editor", onsubmit: save }, warning, area, failure,
    h("div", { class: "row spread" },
      h("div", { class: "row" }, expiry, ttl),
      h("div", { class: "row" }, h("button", { type: "button", onclick: discard }, "Discard"), h("button", { class: "primary", title: "Ctrl+Enter" }, "Review and save"))),
    theirs);
  area.onkeydown = (event) => {
    if (event.key === "Enter" && (event.ctrlKey || event.metaKey)) save(event);
  };
  return { element, follow };

  /** @type {(entry?: Entry) => void} */
  function follow(entry) {
    const known = sameValue(entry?.value, now?.value);
    now = entry;
    if (known) return;
    const changed = !sameValue(now?.value, base?.value);
    fill(warning, changed && notice("warn", now ? "Someone else has changed this key; their version is below." : "This key was deleted or has expired.", " Your text is kept."));
    fill(theirs, changed && now && version("On the server", now.value));
  }

  /** Follows the choice of an expiry. */
  function showExpiry() {
    draft.expiry = expiry.value;
    ttl.required = draft.expiry === "ttl";
    ttl.hidden = !ttl.required;
  }

  /** @type {(event: Event) => Promise<void>} */
  async function save(event) {
    event.preventDefault();
    if (!element.reportValidity()) return;
    fill(failure);
    try {
      const value = toBytes(fromEditable((base && toText(base.value)) ?? "", draft.text));
      const chosen = draft.expiry === "keep" ? undefined : { ttl: draft.expiry === "ttl" ? parseTTL(draft.ttl) : undefined };
      if (await review({ api, key, verb: "Save", value, base, expiry: chosen }, now)) done();
    } catch (error) {
      fill(failure, errorNotice(error));
    }
  }

  /** @returns {Promise<void>} */
  async function discard() {
    if (!isChanged(draft) || await openDialog({ title: "Discard your changes?", content: h("p", {}, "They are not saved."), action: "Discard", danger: true })) done();
  }
}
