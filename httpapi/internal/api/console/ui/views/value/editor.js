// Edits a value as text.

import { toBytes, toText } from "../../core/bytes.js";
import { openDialog } from "../../core/dialog.js";
import { fill, h } from "../../core/dom.js";
import { errorNotice, notice } from "../../core/widgets.js";
import { isChanged } from "./drafts.js";
import { parseTTL } from "./fields.js";
import { errorInJSON, formatJSON, isCompactJSON, isJSON, spacedLike } from "./json.js";
import { withLineNumbers } from "./linenumbers.js";
import { review, version } from "./save.js";
import { sameValue } from "./store.js";
import { fromEditable, toEditable } from "./text.js";

/** @typedef {import("./store.js").Api} Api */
/** @typedef {import("./store.js").Entry} Entry */
/** @typedef {import("./drafts.js").Draft} Draft */

const LONGEST_FORMATTED = 4 << 20; // characters; a browser is slow to edit more

/** @type {(base: Entry | undefined) => Draft} */
export function newDraft(base) {
  const stored = textOf(base), formatted = isCompactJSON(stored) ? formatJSON(stored) : undefined;
  const compact = formatted && formatted.length <= LONGEST_FORMATTED ? true : undefined;
  const text = (compact && formatted) || toEditable(stored);
  return { base, initial: text, text, compact, expiry: "keep", ttl: "", selection: [0, 0], scroll: { top: 0, left: 0 } };
}

/** @type {(entry?: Entry) => string} */
const textOf = (entry) => (entry && toText(entry.value)) ?? "";

/** @type {(draft: Draft) => Uint8Array} what it would save */
export function valueOf({ base, text, compact }) {
  const stored = textOf(base);
  return toBytes(compact && !errorInJSON(text) ? spacedLike(stored, text) : fromEditable(stored, text));
}

/** @type {(draft: Draft, area: HTMLTextAreaElement) => HTMLElement} says where a text that is meant as JSON is not */
export function syntaxNotice(draft, area) {
  const element = h("div", { role: "status" }), wasJSON = isJSON(draft.initial);
  const check = () => {
    const error = (wasJSON ? /^\s*["[{]/ : /^\s*(?:\[\s*)?\{\s*"/).test(area.value) && errorInJSON(area.value);
    const show = () => {
      area.setSelectionRange(error ? error.at : 0, error ? error.at + 1 : 0);
      area.blur(); // a browser scrolls to the selection when the focus comes
      area.focus();
    };
    fill(element, error && notice("warn", `This is not valid JSON. ${error.message} `, h("button", { type: "button", class: "link", onclick: show }, "Go to the error")));
  };
  area.addEventListener("input", check);
  check();
  return element;
}

/** @type {(draft: Draft) => HTMLTextAreaElement} */
export function textArea(draft) {
  const area = h("textarea", { "aria-label": "Value", spellcheck: "false", autocapitalize: "off" });
  area.oninput = () => (draft.text = area.value);
  area.value = draft.text;
  area.setSelectionRange(...draft.selection);
  area.onblur = () => (draft.selection = [area.selectionStart, area.selectionEnd]);
  area.onscroll = () => {
    if (area.isConnected) draft.scroll = { top: area.scrollTop, left: area.scrollLeft };
  };
  return area;
}

/**
 * @param {Api} api
 * @param {string} key
 * @param {Draft} draft
 * @param {() => unknown} done is called when the draft is saved or discarded
 * @returns {{element: HTMLElement, follow: (now?: Entry) => void, resume: () => void}} follow tells it what the key is now.
 *   resume scrolls to where the user was, which a browser forgets for an element that leaves the page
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
  const compact = h("input", { type: "checkbox" });
  compact.onchange = () => (draft.compact = compact.checked);
  const offerCompact = () => {
    compact.disabled = draft.compact === undefined || Boolean(errorInJSON(area.value));
    compact.checked = Boolean(draft.compact) && !compact.disabled; // other text is saved as it was typed
  };
  area.addEventListener("input", offerCompact);
  offerCompact();
  const element = h("form", { class: "stack editor", onsubmit: save }, warning, withLineNumbers(area), syntaxNotice(draft, area), failure,
    draft.compact !== undefined && h("label", {}, compact, "Save on one line, like the stored value"),
    h("div", { class: "row spread" },
      h("div", { class: "row" }, expiry, ttl),
      h("div", { class: "row" }, h("button", { type: "button", onclick: discard }, "Discard"), h("button", { class: "primary", title: "Ctrl+Enter" }, "Review and save"))),
    theirs);
  area.onkeydown = (event) => {
    if (event.key === "Enter" && (event.ctrlKey || event.metaKey)) save(event);
  };
  return { element, follow, resume: () => area.scrollTo(draft.scroll) };

  /** @type {(entry?: Entry) => void} */
  function follow(entry) {
    const known = sameValue(entry?.value, now?.value);
    now = entry;
    if (known) return;
    const changed = !sameValue(now?.value, base?.value);
    fill(warning, changed && notice("warn", now ? "Someone else has changed this key; their version is below." : "This key was deleted or has expired.", " Your edits are still in the editor."));
    fill(theirs, changed && now && version(key, "On the server", now.value));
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
      const value = valueOf(draft);
      const chosen = draft.expiry === "keep" ? undefined : { ttl: draft.expiry === "ttl" ? parseTTL(draft.ttl) : undefined };
      if (await review({ api, key, verb: "Save", value, base, expiry: chosen }, now)) done();
    } catch (error) {
      fill(failure, errorNotice(error));
    }
  }

  /** @returns {Promise<void>} */
  async function discard() {
    if (!isChanged(draft) || await openDialog({ title: "Discard your changes?", content: h("p", {}, "Your changes have not been saved."), action: "Discard", danger: true })) done();
  }
}
