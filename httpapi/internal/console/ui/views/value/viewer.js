// Shows a value as text, formatted JSON or hex. A long value is drawn in parts, so that the page stays responsive.

import { printable, toText } from "../../core/bytes.js";
import { fill, h } from "../../core/dom.js";
import { JSON_TOKEN, formatJSON, hexLines, isJSON } from "./text.js";

/** @typedef {"Text" | "JSON" | "Hex"} Format */

const FIRST_PART = 32_768; // characters, or a quarter as many bytes in hex
const MOST_MARKED = 4 * FIRST_PART;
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
  const text = toText(value);
  if (text === undefined) return ["Hex"];
  if (text.includes("\0")) return ["Hex", "Text"];
  return isJSON(text) ? ["JSON", "Text", "Hex"] : ["Text", "Hex"];
}

/** @type {(value: Uint8Array, label: string, format?: Format) => HTMLElement} */
export function viewer(value, label, format = formatsOf(value)[0]) {
  const text = toText(value)?.replace(/^\ufeff/, "").replaceAll("\r\n", "\n") ?? "";
  const whole = format === "JSON" ? formatJSON(text) : text;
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
    for (const node of format === "JSON" && part.length <= MOST_MARKED ? colored(part) : visible(part)) pre.append(node);
    more.hidden = shown >= size;
    fill(more, `Show more (${Math.floor(100 * shown / size)}% shown)`);
  }
}

/** @type {(json: string) => (string | Node)[]} */
function colored(json) {
  const nodes = [];
  let end = 0;
  for (const { 0: token, index = 0 } of json.matchAll(JSON_TOKEN)) {
    if (!/^["\w-]/.test(token)) continue;
    nodes.push(json.slice(end, index));
    end = index + token.length;
    nodes.push(h("span", { class: token[0] !== '"' ? "json-word" : json[end] === ":" ? "json-name" : "json-string" }, visible(token)));
  }
  return [...nodes, json.slice(end)];
}
