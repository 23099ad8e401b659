// Turns the bytes of a settings file into its values. A parser's error quotes the text, which may hold a password, so
// neither its message nor the error itself is passed on.

import { types } from "node:util";

import { InvalidValueError } from "./errors.js";

/** @typedef {(text: string) => unknown} Parser */

/**
 * It removes a byte order mark, and accepts UTF-16 with one, as editors on Windows save it.
 * @param {Uint8Array} body
 */
function decode(body) {
  const encoding = { 0xfffe: "utf-16le", 0xfeff: "utf-16be" }[body[0] * 256 + body[1]] ?? "utf-8";
  return new TextDecoder(encoding, { fatal: true }).decode(body);
}

/**
 * Unlike typeof, it excludes null, arrays, dates and promises.
 * @param {unknown} value
 * @returns {value is Record<string, unknown>}
 */
function isRecord(value) {
  return Object.prototype.toString.call(value) === "[object Object]";
}

/**
 * @param {Uint8Array} body
 * @param {string} key
 * @returns {Record<string, any>}
 */
export function parseJSON(body, key) {
  let document;
  try {
    document = JSON.parse(decode(body));
  } catch (error) {
    const position = / at position \d+/.exec(String(error)) ?? "";
    throw new InvalidValueError(`the settings ${key} are not valid JSON${position}`);
  }
  if (!isRecord(document)) {
    throw new InvalidValueError(`the settings ${key} must be a JSON object`);
  }
  return document;
}

/**
 * @param {Parser} parser
 * @param {Uint8Array} body
 * @param {string} key
 */
export function parseWith(parser, body, key) {
  /** @param {string} reason */
  const invalid = (reason) => new InvalidValueError(`the settings ${key} are not valid: ${reason}`);
  let text;
  try {
    text = decode(body);
  } catch {
    throw invalid("they are not text in UTF-8 or UTF-16");
  }
  let document;
  try {
    document = parser(text);
  } catch (/** @type {any} */ error) {
    throw invalid(`the parser has failed with ${error?.constructor?.name ?? typeof error}`);
  }
  if (types.isPromise(document)) {
    document.catch(() => {}); // an unhandled rejection would end the process, and print the parser's error
  }
  const values = types.isMap(document) ? Object.fromEntries(document) : document;
  if (!isRecord(values)) {
    throw invalid("the parser must return a mapping");
  }
  try {
    return structuredClone(values); // as snapshot will, and so that the parser cannot change them later
  } catch {
    throw invalid("the parser must return plain data, which structuredClone can copy");
  }
}
