// How names, values and durations are written in requests and responses.

import { Buffer } from "node:buffer";
import { types } from "node:util";

import { InvalidNameError, InvalidValueError } from "./errors.js";

/** @typedef {string | Uint8Array} Value */
/** @typedef {Record<string, Value | number | boolean | readonly string[] | undefined>} Query */

// UTF-8 cannot represent half of a surrogate pair, and Node would replace it in silence.
const LONE_SURROGATE = /\p{Surrogate}/u;

const CLEANED_PARTS = ["", ".", ".."];

const utf8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** @param {string} name */
function checkText(name) {
  if (typeof name !== "string") {
    throw new TypeError(`a key or a name must be a string, not ${typeof name}`);
  }
  if (LONE_SURROGATE.test(name)) {
    throw new InvalidNameError(`${JSON.stringify(name)} is not valid Unicode`);
  }
}

/**
 * Returns key, unless the server would clean it into another key, as it does with /users/eve/.. and /users/.
 * @param {string} key
 */
export function checkKey(key) {
  checkText(key);
  if (!key.startsWith("/")) {
    throw new InvalidNameError(`the key ${JSON.stringify(key)} must begin with a slash`);
  }
  if (key.slice(1).split("/").some((part) => CLEANED_PARTS.includes(part))) {
    throw new InvalidNameError(`the key ${JSON.stringify(key)} has a part that is empty, '.' or '..', so it would name another key`);
  }
  return key;
}

/**
 * Like checkKey, for reads. It accepts / and a final slash, and returns the key without that slash.
 * @param {string} key
 */
export function checkDirectory(key) {
  checkText(key);
  return key === "/" ? "" : checkKey(key.replace(/\/$/, ""));
}

/**
 * Returns the name of a lock, a queue or the like as one part of a URL's path.
 * @param {string} name
 */
export function namePath(name) {
  checkText(name);
  if (CLEANED_PARTS.includes(name) || name.includes("/")) {
    throw new InvalidNameError(`the name ${JSON.stringify(name)} must not be empty, '.' or '..', or contain a slash`);
  }
  return quote(name);
}

/**
 * Escapes every byte but a slash and the characters that a URL does not reserve.
 * @param {Value} value
 */
export function quote(value) {
  const bytes = Buffer.from(toBytes(value)).toString("latin1");
  return bytes.replace(/[^\w.~/-]/g, (byte) => "%" + byte.charCodeAt(0).toString(16).toUpperCase().padStart(2, "0"));
}

/** @param {Query} fields An undefined one is left out. */
export function encodeForm(fields) {
  const pairs = [];
  for (const [name, field] of Object.entries(fields)) {
    for (const value of Array.isArray(field) ? field : [field]) {
      if (value !== undefined) {
        pairs.push(`${name}=${quote(types.isUint8Array(value) ? value : String(value))}`);
      }
    }
  }
  return pairs.join("&");
}

/**
 * Returns a copy, so that a retry sends the same bytes even if the caller reuses its buffer.
 * @param {Value} value
 * @returns {Uint8Array}
 */
export function toBytes(value) {
  if (typeof value === "string") {
    if (LONE_SURROGATE.test(value)) {
      throw new TypeError("a value must be valid Unicode; pass a Uint8Array for other data");
    }
    return Buffer.from(value, "utf8");
  }
  if (types.isUint8Array(value)) { // Jest runs a test in another realm, where instanceof can fail
    return Buffer.from(value);
  }
  throw new TypeError(`a value must be a string or a Uint8Array, not ${typeof value}`);
}

/**
 * @param {Uint8Array} data
 * @param {string} owner
 */
export function toText(data, owner) {
  try {
    return utf8.decode(data);
  } catch {
    throw new InvalidValueError(`the value of ${owner} is not UTF-8 text; use its data instead`);
  }
}

/** @type {(value: Value) => string} */
export function toBase64(value) {
  return Buffer.from(toBytes(value)).toString("base64");
}

/** @type {(text: string) => Uint8Array} */
export function fromBase64(text) {
  return Buffer.from(text, "base64");
}

/**
 * Returns the value of a job, a message or a leader.
 * @param {{value?: string, valueBase64?: string}} item
 */
export function itemData(item) {
  return item.valueBase64 === undefined ? toBytes(item.value ?? "") : fromBase64(item.valueBase64);
}

/** @param {number | undefined} time */
export function duration(time) {
  return time === undefined || time === Infinity ? undefined : `${Math.ceil(time)}ms`;
}
