// Keeps values that look secret off the screen until the user asks. This guards against onlookers and
// shared screens only: the browser has the value, and permissions decide who may read it.

import { fill, h } from "../../core/dom.js";
import { icon } from "../../core/icons.js";

const WORDS = "pass(?:word|wd|phrase)|secret|token|credential|authorization|(?<![a-z])(?:pass|pwd?|cred|dsn|jwt)" +
  "|(?:api|access|priv|private|secret|signing|encryption|master|license|client|ssh|ssl|tls)[ _.-]?key";
const NAME = new RegExp(`(?:${WORDS})s?(?![a-z])|[_.]key$|key\\.pem$|\\.(?:p12|pfx|jks)$|id_(?:rsa|ecdsa|ed25519)$|kubeconfig`, "i");
const CONTENT = new RegExp([
  "PRIVATE KEY(?: BLOCK)?-----|AGE-SECRET-KEY-",
  "://[^\\s/:@]*:[^\\s/@]+@", // a URL with a password
  `(?:${WORDS})s?\\\\?["']? *[:=] *(?!(?:true|false|null)\\b|""|\\{)\\S`, // a field of JSON, YAML or an environment file
].join("|"), "i");

/** How much of a value is checked for a preview of its first line or so. */
export const PREVIEW_CHECKED = 4096;

const lenient = new TextDecoder();

/** @type {(key: string, value?: Uint8Array | string) => boolean} by any name in the key's path, or by the content */
export function looksSecret(key, value) {
  if (!value?.length) return false;
  return NAME.test(key) || NAME.test(key.replace(/([a-z])([A-Z])/g, "$1 $2")) || CONTENT.test(typeof value === "string" ? value : lenient.decode(value));
}

/** @returns {HTMLElement} what a row shows in place of a secret */
export function mask() {
  return h("span", { class: "muted", role: "img", "aria-label": "Hidden value", title: "Hidden, because it looks like a secret" }, "••••••••");
}

/**
 * @param {string} key
 * @param {(Uint8Array | undefined)[]} values all that draw shows
 * @param {() => HTMLElement} draw
 * @param {boolean} [open] the user has asked already
 * @returns {HTMLElement} the result of draw, or for a secret a control that shows and hides it
 */
export function concealed(key, values, draw, open) {
  if (!values.some((value) => looksSecret(key, value))) return draw();
  const label = h("span", { class: "button" }, "Show the value"), content = h("div");
  const details = h("details", { class: "concealed", open }, h("summary", { class: "row" }, icon("lock"), "This looks like a secret.", label), content);
  details.ontoggle = () => {
    fill(label, details.open ? "Hide the value" : "Show the value");
    fill(content, details.open && draw());
  };
  return details;
}
