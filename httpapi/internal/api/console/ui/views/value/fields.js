// The inputs for a key, a time to live and a file.

import { printable, toBytes, toKey } from "../../core/bytes.js";
import { h } from "../../core/dom.js";
import { formatBytes } from "../../core/format.js";
import { icon } from "../../core/icons.js";
import { messageOf, toast } from "../../core/widgets.js";
import { cleanKey } from "./store.js";

const ESCAPE = /\\(?:x([0-9a-f]{2})|u([0-9a-f]{4}))/g;
const LARGEST_FILE = 32 << 20; // no setting lets a member take more

/** @type {(key: string) => HTMLInputElement} with escapes for what an input cannot hold */
export function keyInput(key) {
  const value = printable(key.replace(ESCAPE, (text) => `\\x5c${text.slice(1)}`));
  const input = h("input", { class: "mono", name: "key", value, required: true, spellcheck: "false", autocomplete: "off", autocapitalize: "off" });
  input.setSelectionRange(value.length, value.length);
  return input;
}

/** @type {(api: import("./store.js").Api, input: HTMLInputElement) => string} which may be the root */
export function typedKey(api, input) {
  const typed = input.value.replace(ESCAPE, (_, byte, unit) => String.fromCharCode(parseInt(unit ?? byte, 16) + (byte >= "80" ? 0xdc00 : 0)));
  return cleanKey(api, toKey(toBytes(typed)));
}

/** @type {(api: import("./store.js").Api, input: HTMLInputElement) => string} a key or directory to write, which may be the root */
export function destinationOf(api, input) {
  const key = typedKey(api, input);
  // v2 sends names in JSON, where each byte that is not UTF-8 becomes U+FFFD.
  const unreadable = api === "v2" && /[\p{Cs}\ufffd]/u.exec(key)?.[0];
  if (unreadable) throw new Error(`v2 cannot show this name, because ${printable(unreadable)} stands for a byte that is not valid UTF-8. To enter a backslash, write \\x5c.`);
  return key;
}

/** @type {(api: import("./store.js").Api, input: HTMLInputElement) => string} */
export function keyOf(api, input) {
  const key = destinationOf(api, input);
  if (key === cleanKey(api, "")) throw new Error("Enter a name for the key.");
  return key;
}

/** @type {(text: string) => number | undefined} the seconds of "90" or "1h 30m"; undefined for no text */
export function parseTTL(text) {
  if (!text.trim()) return undefined;
  let seconds = 0;
  const rest = text.replace(/(\d+)\s*([dhms]|$)/g, (_, count, /** @type {string} */ unit) => {
    seconds += count * ({ d: 86400, h: 3600, m: 60 }[unit] ?? 1);
    return "";
  });
  if (rest.trim() || seconds < 1 || seconds > 7e9) throw new Error("The TTL must be between 1 and 7,000,000,000 seconds, for example 90 or 1h 30m.");
  return seconds;
}

/** @type {(button: HTMLElement, take: (file: File) => unknown) => HTMLElement} makes the button ask for a file */
export function filePicker(button, take) {
  const input = h("input", { type: "file", hidden: true });
  button.onclick = () => input.click();
  input.onchange = () => {
    if (input.files?.[0]) take(input.files[0]);
    input.value = ""; // so that the same file can be chosen again
  };
  return h("span", {}, button, input);
}

/** @type {(label: string, take: (value: Uint8Array, name: string) => unknown) => HTMLElement} a button that reads a value from a file */
export function fileButton(label, take) {
  return filePicker(h("button", { type: "button", class: "quiet" }, icon("upload"), label), async (file) => {
    try {
      if (file.size > LARGEST_FILE) throw new Error(`${formatBytes(file.size)} is too large for a value`);
      take(new Uint8Array(await file.arrayBuffer()), file.name);
    } catch (error) {
      toast(`Could not read the file: ${messageOf(error)}`);
    }
  });
}
