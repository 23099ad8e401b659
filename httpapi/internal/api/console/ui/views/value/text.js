// Turns a value into text to read or to edit, and edited text back into a value.

import { hex } from "../../core/bytes.js";
import { diff } from "./diff.js";

const BOM = "\ufeff";
const ENDING = /\r\n?|\n/g;

const DIGITS = Array.from({ length: 256 }, (_, byte) => `${hex(byte)} `);

/** @type {(bytes: Uint8Array) => string[]} 16 bytes a line, each line with its newline */
export function hexLines(bytes) {
  const lines = [];
  for (let at = 0; at < bytes.length; at += 16) {
    let digits = "", letters = "";
    for (const byte of bytes.subarray(at, at + 16)) {
      digits += DIGITS[byte];
      letters += byte >= 32 && byte < 127 ? String.fromCharCode(byte) : ".";
    }
    lines.push(`${hex(at, 6)}  ${digits.padEnd(49)}${letters}\n`);
  }
  return lines;
}

/** @type {(text: string) => string} as a textarea holds it: each line ends with LF, and there is no BOM to type before */
export const toEditable = (text) => text.replace(/^\ufeff/, "").replace(ENDING, "\n");

/** @type {(original: string, edited: string) => string} undoes toEditable. A new line gets LF or CRLF, whichever more lines have */
export function fromEditable(original, edited) {
  const bom = original.startsWith(BOM) ? BOM : "";
  const endings = original.match(ENDING) ?? [];
  const count = (/** @type {string} */ ending) => endings.filter((e) => e === ending).length;
  const usual = count("\r\n") > count("\n") ? "\r\n" : "\n";
  if (count(usual) === endings.length) return bom + edited.replaceAll("\n", usual);

  const a = toEditable(original).split("\n"), b = edited.split("\n");
  /** @type {(string | undefined)[]} */
  const kept = [];
  let i = 0;
  for (const change of [...diff(a, b), { a: a.length, removed: 0, b: b.length, added: 0 }]) {
    while (i < change.a) kept.push(endings[i++]);
    // A change can span lines that were not edited. They are found by their text, and the others by their place.
    /** @type {Map<string, string[]>} */
    const byText = new Map();
    for (let k = i + change.removed - 1; k >= i; k--) byText.get(a[k])?.push(endings[k]) ?? byText.set(a[k], [endings[k]]);
    for (let k = 0; k < change.added; k++) kept.push(byText.get(b[change.b + k])?.pop() ?? (k < change.removed ? endings[i + k] : usual));
    i += change.removed;
  }
  // Few programs take a lone CR for the end of a line, so it stays only between the two lines that it separated.
  const aroundCR = new Set(endings.flatMap((ending, k) => (ending === "\r" ? `${a[k]}\n${a[k + 1]}` : [])));
  for (let k = b.length - 2; k >= 0; k--) {
    const ending = kept[k] ?? usual;
    const joinsLF = b[k + 1].startsWith("\n"); // the two would become one CRLF
    const isMisplaced = ending === "\r" && (joinsLF || !aroundCR.has(`${b[k]}\n${b[k + 1].replace(ENDING, "")}`));
    b[k] += isMisplaced ? usual : ending;
  }
  return bom + b.join("");
}

/** @type {(text: string) => string | undefined} names the line endings, unless all are LF */
export function describeEndings(text) {
  const used = new Set(text.match(ENDING));
  if (!used.has("\r\n") && !used.has("\r")) return undefined;
  const names = [used.has("\n") && "LF", used.has("\r\n") && "CRLF", used.has("\r") && "a lone CR"];
  return `Lines end with ${names.filter(Boolean).join(" or ")}.`;
}
