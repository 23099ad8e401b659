// Reads JSON as tokens, and lays them out. JSON.parse would round numbers, reorder names and drop
// duplicates, and each browser words its errors differently, some without a position.

import { printable } from "../../core/bytes.js";
import { diff } from "./diff.js";

/** @typedef {{text: string, at: number}} Token a string, a number, a word or a sign, and its offset */

const DEEPEST_INDENT = 40; // or the result would grow with the square of the depth
const SPACE = /[ \t\r\n]*/y;
const WORD = /[\w.+-]+|[^]/uy;
const LITERAL = /^(?:true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?)$/;
const STRING_STOP = /["\\]|[^ -\uffff]/g;
const ESCAPE = /\\(?:["\\/bfnrt]|u[0-9a-fA-F]{4})/y;

/** An error at a place in a text. Lines and columns count from 1, and columns count characters. */
export class TextError extends Error {
  /**
   * @param {string} text
   * @param {number} at
   * @param {string} cause
   */
  constructor(text, at, cause) {
    const lines = text.slice(0, at).split(/\r\n?|\n/);
    const column = lines[lines.length - 1].replace(/[\u{10000}-\u{10ffff}]/gu, " ").length + 1;
    super(`Line ${lines.length}, column ${column}: ${cause}.`);
    this.at = at;
  }
}

/** @type {(pattern: RegExp, text: string, at: number) => RegExpExecArray | null} */
function matchAt(pattern, text, at) {
  pattern.lastIndex = at;
  return pattern.exec(text);
}

/** @type {(text: string, start: number) => number} the offset after the string that begins at start */
function endOfString(text, start) {
  for (let at = start + 1; ; at += 2) {
    at = matchAt(STRING_STOP, text, at)?.index ?? text.length;
    if (text[at] === '"') return at + 1;
    if (at === text.length || "\r\n".includes(text[at])) throw new TextError(text, start, "this string has no closing quote on the same line");
    if (text[at] !== "\\") throw new TextError(text, at, "a control character in a string must be escaped");
    if (!matchAt(ESCAPE, text, at)) throw new TextError(text, at, "invalid escape sequence; write a backslash as \\\\");
  }
}

/** @type {(text: string) => Generator<Token>} throws a TextError at the first token that is not JSON. It skips a BOM */
export function* tokensOf(text) {
  /** @type {string[]} the signs that close what is open */
  const open = [];
  /** @type {"value" | "name" | "colon" | "comma"} */
  let next = "value";
  for (let at = Number(text[0] === "\ufeff"), last = ""; ; at += last.length) {
    at += matchAt(SPACE, text, at)?.[0].length ?? 0;
    const token = text[at] === '"' ? text.slice(at, endOfString(text, at)) : matchAt(WORD, text, at)?.[0] ?? "";
    const close = open.at(-1);
    if (!token && !close && next === "comma") return;
    if (token === close && (next === "comma" || last === "{" || last === "[")) {
      open.pop();
      next = "comma";
    } else if (next === "value" && (token === "{" || token === "[")) {
      open.push(token === "{" ? "}" : "]");
      next = token === "{" ? "name" : "value";
    } else if (next === "value" && (token[0] === '"' || LITERAL.test(token))) {
      next = "comma";
    } else if (next === "name" && token[0] === '"') {
      next = "colon";
    } else if (close && token === { colon: ":", comma: ",", name: undefined, value: undefined }[next]) {
      next = token === "," && close === "}" ? "name" : "value";
    } else {
      const wanted = { value: "a value", name: "a name in double quotes", colon: "a colon", comma: close ? `a comma or ${close}` : "the end" }[next];
      throw new TextError(text, at, `expected ${wanted}, but ${token ? `found ${printable(token.slice(0, 30))}` : "the text ends"}`);
    }
    yield { text: (last = token), at };
  }
}

/** @type {(text: string) => TextError | undefined} */
export function errorInJSON(text) {
  try {
    try {
      JSON.parse(text); // it is much faster
    } catch {
      for (const tokens = tokensOf(text); !tokens.next().done;);
    }
    return undefined;
  } catch (error) {
    if (error instanceof TextError) return error;
    throw error;
  }
}

/** @type {(text: string) => boolean} whether it is an object or an array */
export const isJSON = (text) => /^\s*[[{]/.test(text) && !errorInJSON(text);

/** @type {(text: string) => boolean} whether it is an object or an array on one line */
export const isCompactJSON = (text) => !/[\r\n]/.test(text.trim()) && isJSON(text);

/** @type {(text: string) => string} changes only the white space of valid JSON */
export function formatJSON(text) {
  let depth = 0, out = "", last = "";
  for (const { text: token } of tokensOf(text)) {
    const opened = last === "{" || last === "[", closes = token === "}" || token === "]";
    depth += Number(opened) - Number(closes);
    if (opened !== closes || last === ",") out += `\n${"  ".repeat(Math.min(depth, DEEPEST_INDENT))}`;
    out += (last = token) === ":" ? ": " : token;
  }
  return out;
}

/**
 * Undoes formatJSON after an edit. A token that stays or is replaced keeps the white space before it, and
 * a new one gets what the original has at such a place.
 * @param {string} original valid JSON
 * @param {string} edited valid JSON
 * @returns {string}
 */
export function spacedLike(original, edited) {
  const tokens = [...tokensOf(original)], a = tokens.map((token) => token.text), b = Array.from(tokensOf(edited), (token) => token.text);
  /** @type {(i: number) => string} before a token, or after the last */
  const gap = (i) => original.slice(i && tokens[i - 1].at + a[i - 1].length, tokens[i]?.at);
  /** @type {(list: string[], i: number) => string} names the place before a token by the sign beside it */
  const place = (list, i) => (/^[,:]$/.test(list[i - 1]) ? list[i - 1] : /^[[{]$/.test(list[i - 1]) ? list[i - 1] + /^[\]}]$/.test(list[i]) : `before ${list[i]}`);
  /** @type {Map<string, string>} */
  const usual = new Map();
  for (let i = a.length - 1; i > 0; i--) usual.set(place(a, i), gap(i));
  usual.set(",", usual.get(",") ?? usual.get(":") ?? "");

  let out = gap(0), j = 0;
  /** @type {(i: number) => string} writes the next token, which stands for token i of the original */
  const write = (i) => (out += (!j ? "" : i > 0 && place(a, i) === place(b, j) ? gap(i) : usual.get(place(b, j)) ?? "") + b[j++]);
  for (const change of [...diff(a, b), { a: a.length, removed: 0, b: b.length, added: 0 }]) {
    while (j < change.b) write(change.a - change.b + j);
    for (let k = 0; k < change.added; k++) write(k < change.removed ? change.a + k : -1);
  }
  return out + gap(a.length);
}
