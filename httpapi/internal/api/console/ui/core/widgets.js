// Small parts that several views show.

import { h } from "./dom.js";
import { icon } from "./icons.js";
import { reworded } from "./wording.js";

/** @typedef {import("./dom.js").Child} Child */
/** @typedef {"good" | "warn" | "bad" | "info" | "plain"} Tone */

/**
 * @param {string} title
 * @param {...Child} actions
 * @returns {HTMLElement}
 */
export function pageHeader(title, ...actions) {
  return h("div", { class: "page-header" }, h("h1", {}, title), h("div", { class: "row" }, ...actions));
}

/**
 * @param {string} title
 * @param {Child} actions
 * @param {...Child} content
 * @returns {HTMLElement}
 */
export function card(title, actions, ...content) {
  return h("section", { class: "card" }, h("div", { class: "card-header" }, h("h2", {}, title), h("div", { class: "row" }, actions)), ...content);
}

/**
 * @param {string[]} columns an empty name is that of a column of buttons
 * @param {Child[][]} rows
 * @returns {HTMLElement} a table, which a phone shows as a list
 */
export function table(columns, rows) {
  return h("table", {},
    h("thead", {}, h("tr", {}, columns.map((name) => h("th", { scope: "col" }, name || h("span", { class: "unseen" }, "Actions"))))),
    h("tbody", {}, rows.map((cells) => h("tr", {}, cells.map((cell, i) => h("td", { "data-label": columns[i] }, h("div", {}, cell)))))));
}

/**
 * @param {Tone} tone
 * @param {...Child} content
 * @returns {HTMLElement}
 */
export function badge(tone, ...content) {
  return h("span", { class: `badge ${tone}` }, ...content);
}

/**
 * @param {Tone} tone
 * @param {...Child} content
 * @returns {HTMLElement}
 */
export function notice(tone, ...content) {
  return h("div", { class: `notice ${tone}` }, (tone === "bad" || tone === "warn") && icon("alert"), h("div", {}, ...content));
}

/**
 * @param {unknown} error
 * @param {() => void} [retry]
 * @returns {HTMLElement}
 */
export function errorNotice(error, retry) {
  const element = notice("bad", messageOf(error));
  element.setAttribute("role", "alert");
  if (retry) element.append(h("button", { type: "button", onclick: retry }, "Try again"));
  return element;
}

/**
 * @param {unknown} error
 * @returns {string}
 */
export function messageOf(error) {
  return reworded(error instanceof Error ? error.message : String(error));
}

/**
 * @param {string} title what there is none of
 * @param {...Child} advice
 * @returns {HTMLElement}
 */
export function empty(title, ...advice) {
  return h("div", { class: "empty" }, h("p", { class: "empty-title" }, title), ...advice);
}

/**
 * @param {string} label
 * @param {HTMLElement} control
 * @param {Child} [hint]
 * @returns {HTMLElement}
 */
export function field(label, control, hint) {
  return h("div", { class: "field" }, h("label", {}, h("span", {}, label), control), hint && h("small", {}, hint));
}

/**
 * @param {string} label of the group, for screen readers
 * @param {[title: string, address: string, current: boolean][]} choices
 * @param {"tabs" | "segments"} look
 * @returns {HTMLElement} links of which one is current
 */
export function linkGroup(label, choices, look = "tabs") {
  return h("nav", { class: look, "aria-label": label }, choices.map(([title, href, current]) => h("a", { href, "aria-current": current }, title)));
}

/**
 * @param {string} text
 * @returns {HTMLElement} a shell command with a button that copies it
 */
export function command(text) {
  return h("div", { class: "command", "data-text": text }, h("pre", {}, text), copyButton("Copy", () => text));
}

/**
 * @param {string} label
 * @param {() => string | Promise<string>} text
 * @param {import("./icons.js").IconName} picture
 * @returns {HTMLButtonElement}
 */
export function copyButton(label, text, picture = "copy") {
  const button = h("button", { type: "button", class: "quiet" }, icon(picture), label);
  button.onclick = async () => {
    try {
      await copy(await text(), button);
      toast("Copied");
    } catch (error) {
      toast(`Could not copy: ${messageOf(error)}`);
    }
  };
  return button;
}

/**
 * @param {string} text
 * @param {HTMLElement} button
 * @returns {Promise<void>}
 */
async function copy(text, button) {
  if (navigator.clipboard) return navigator.clipboard.writeText(text);
  // Over plain HTTP only localhost has that API. The area is beside the button, since all outside a dialog is inert.
  const area = h("textarea", { class: "unseen" }, text);
  button.after(area);
  area.select();
  const copied = document.execCommand("copy");
  area.remove();
  button.focus();
  if (!copied) throw new Error("the browser does not allow it");
}

/**
 * Briefly confirms that something is done.
 * @param {string} message
 * @param {HTMLElement} [button] a follow-up action. The message then stays longer, and for as long as the user is on the button
 */
export function toast(message, button) {
  const element = h("div", { class: "toast", popover: "manual" }, message, button); // a popover is above dialogs
  document.getElementById("toasts")?.replaceChildren(element);
  /** @type {any} */ (element).showPopover();
  button?.addEventListener("click", () => element.remove());
  const timer = setInterval(() => {
    if (button?.matches(":hover, :focus")) return;
    clearInterval(timer);
    element.remove();
  }, button ? 20_000 : 3000);
}

/** @param {string} message something that the user must not miss, about an action that is over */
export function lastingToast(message) {
  toast(message, h("button", {}, "Dismiss"));
}

/**
 * Saves data as a file.
 * @param {string} name
 * @param {BlobPart} data
 */
export function saveFile(name, data) {
  const href = URL.createObjectURL(new Blob([data], { type: "application/octet-stream" }));
  h("a", { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}
