// Shows a value in one of its formats. A long value is drawn in parts, so that the page stays responsive.

import { printable, toText } from "../../core/bytes.js";
import { fill, h } from "../../core/dom.js";
import { markSpaces } from "../../core/spaces.js";
import { jsonParts, looksLikeYAML, yamlParts } from "./colors.js";
import { formatJSON, isJSON } from "./json.js";
import { objectText, typeOf } from "./kubernetes.js";
import { PREVIEW_CHECKED, looksSecret, mask } from "./secrets.js";
import { hexLines } from "./text.js";

/** @typedef {"Text" | "JSON" | "YAML" | "Protobuf" | "Hex"} Format */

const FIRST_PART = 32_768; // characters, or a quarter as many bytes in hex
const MOST_MARKED = 4 * FIRST_PART;
const SUMMARY = 200; // bytes
/** @type {Partial<Record<Format, typeof jsonParts>>} */
const COLORS = { JSON: jsonParts, YAML: yamlParts, Protobuf: yamlParts };
const UNSEEN = /((?:(?![\n\t])[\p{Cc}\p{Bidi_Control}\u200b\u2028\u2029\ufeff])+)/u;

/** @type {(text: string) => (string | Node)[]} with escapes for the characters that cannot be seen */
export function visible(text) {
  return text.split(UNSEEN).map((part, i) => {
    if (i % 2 === 0) return part;
    const escape = printable(part).replaceAll("\\x0d", "\\r");
    return text.length > MOST_MARKED ? escape : h("span", { class: "escape" }, escape);
  });
}

/** @type {(value: Uint8Array) => Format[]} those that suit the value, the best first */
export function formatsOf(value) {
  if (typeOf(value)) return ["Protobuf", "Hex"];
  const text = toText(value);
  if (text === undefined) return ["Hex"];
  if (text.includes("\0")) return ["Hex", "Text"];
  return isJSON(text) ? ["JSON", "Text", "Hex"] : looksLikeYAML(text) ? ["YAML", "Text", "Hex"] : ["Text", "Hex"];
}

/** @type {(value: Uint8Array, label: string, format?: Format) => HTMLElement} */
export function viewer(value, label, format = formatsOf(value)[0]) {
  const text = toText(value)?.replace(/^\ufeff/, "").replaceAll("\r\n", "\n") ?? "";
  const whole = format === "JSON" ? formatJSON(text) : format === "Protobuf" ? objectText(value) : text;
  const size = format === "Hex" ? value.length * 4 : whole.length;
  const pre = h("pre", { class: `value-${format.toLowerCase()}` });
  const more = h("button", { type: "button", onclick: draw });
  let shown = FIRST_PART / 2;
  draw();
  return h("div", { class: "value-box", role: "region", "aria-label": label, tabindex: 0 }, value.length ? pre : h("p", { class: "muted" }, "The value is empty."), more);

  /** Draws twice as much as before. */
  function draw() {
    shown *= 2;
    const part = format === "Hex" ? hexLines(value.subarray(0, shown / 4)).join("") : whole.slice(0, shown);
    fill(pre);
    const parts = part.length <= MOST_MARKED && COLORS[format]?.(part);
    for (const node of parts ? colored(parts) : visible(part)) pre.append(node);
    if (format !== "Hex" && shown >= size && /[\t\p{Zs}]$/u.test(part)) pre.append(h("span", { class: "escape ends-blank" }));
    more.hidden = shown >= size;
    fill(more, `Show more (${Math.floor(100 * shown / size)}% shown)`);
  }
}

/** @type {(parts: import("./colors.js").Part[]) => (string | Node)[]} */
function colored(parts) {
  return parts.flatMap(([text, color]) => (!text ? [] : color ? [h("span", { class: `code-${color}` }, visible(text))] : visible(text)));
}

/** @type {(key: string, value?: Uint8Array) => HTMLElement} the value's beginning on one line, or what it is. No value stands for a directory */
export function summaryOf(key, value) {
  const description = (/** @type {string} */ words) => h("i", { class: "muted" }, words);
  if (!value?.length) return description(value ? "empty" : "directory");
  const type = typeOf(value);
  if (type) return description(`${type.kind} (${type.apiVersion})`);
  if (looksSecret(key, value.subarray(0, PREVIEW_CHECKED))) return mask();
  let end = Math.min(value.length, SUMMARY);
  while (end > SUMMARY - 3 && end < value.length && value[end] >> 6 === 2) end--; // not within a character
  const text = toText(value.subarray(0, end));
  if (text === undefined || text.includes("\0")) return description("binary");
  const line = printable(text.replace(/^\ufeff/, "").replace(/\s*\n\s*|\t/g, " ")) + (end < value.length ? "…" : "");
  return h("span", { class: "mono" }, text.includes("\n") ? line : markSpaces(line)); // a line break has become a space
}
