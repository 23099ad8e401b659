// Typed access to settings that stay current.

import { types } from "node:util";

import { InvalidNameError, InvalidValueError, NotFoundError } from "./errors.js";
import { Follower } from "./follower.js";

/**
 * @typedef {object} SettingsOptions
 * @property {string} [cache] A file, with which the program starts even if the cluster is down.
 * @property {(settings: Settings) => unknown} [onChange] It is called after each change, but not for the first
 *   version. It may be async. Changes during one call lead to one more.
 * @property {AbortSignal} [signal] Ends the first read. To stop following, call close.
 */

/**
 * @typedef {object} ParserOption
 * @property {(text: string) => unknown} [parse] A synchronous parser for another format than JSON, such as YAML or TOML.
 *   It receives the text without a byte order mark, and must return an object or a Map.
 */

const INTEGER = /^[-+]?\d+$/;
const NUMBER = /^[-+]?(\d+(\.\d*)?|\.\d+)(e[-+]?\d+)?$/i;
const BOOLEANS = new Map([["true", true], ["false", false]]);

/**
 * @param {import("./session.js").Session} session
 * @param {Follower["source"]} source
 * @param {SettingsOptions} options
 */
export async function followSettings(session, source, { cache, onChange, signal }) {
  const follower = new Follower(session, source, cache);
  await session.run(signal, (scope) => follower.load(scope));
  const settings = new Settings(follower);
  follower.follow(() => onChange?.(settings));
  return settings;
}

/**
 * Finds a name such as db/hosts/0. It ignores inherited names such as constructor, and the length of an array.
 * @param {any} values
 * @param {string} name
 * @returns {unknown}
 */
function lookUp(values, name) {
  if (typeof values !== "object" || values === null || types.isUint8Array(values)) {
    return undefined;
  }
  if (types.isMap(values)) {
    return lookUp(Object.fromEntries(values), name);
  }
  if (Object.prototype.propertyIsEnumerable.call(values, name)) {
    return values[name];
  }
  const slash = name.indexOf("/");
  return slash < 0 ? undefined : lookUp(lookUp(values, name.slice(0, slash)), name.slice(slash + 1));
}

/** @param {unknown} value */
function isMissing(value) {
  return value === undefined || value === null;
}

/**
 * The last good version of some settings. The getters send no request. A name is a path such as db/host.
 */
export class Settings {
  #follower;

  /** @param {Follower} follower */
  constructor(follower) {
    this.#follower = follower;
  }

  /**
   * Returns a copy of all values of one version. Calls of getters with an await between them may see different versions.
   * @returns {Record<string, unknown>}
   */
  snapshot() {
    return structuredClone(this.#follower.values);
  }

  /**
   * Returns a setting that is text.
   * @param {string} name
   * @param {string} [fallback]
   * @returns {string}
   * @throws {NotFoundError} If the setting is missing, and there is no fallback.
   * @throws {InvalidValueError} If it has another type.
   * @throws {InvalidNameError} If the name begins with a slash. In a file, only if just the name without it exists.
   */
  getString(name, fallback) {
    return this.#get(name, fallback, "text", (text) => text, (value) => typeof value === "string");
  }

  /**
   * Returns a setting that is an integer. It refuses one that a number cannot hold exactly.
   * @param {string} name
   * @param {number} [fallback]
   * @returns {number}
   * @throws {NotFoundError | InvalidValueError | InvalidNameError} As getString does.
   */
  getInteger(name, fallback) {
    return this.#get(name, fallback, "an integer below 2^53", (text) => INTEGER.test(text.trim()) && Number(text), Number.isSafeInteger);
  }

  /**
   * Returns a setting that is a finite number.
   * @param {string} name
   * @param {number} [fallback]
   * @returns {number}
   * @throws {NotFoundError | InvalidValueError | InvalidNameError} As getString does.
   */
  getNumber(name, fallback) {
    return this.#get(name, fallback, "a number", (text) => NUMBER.test(text.trim()) && Number(text), Number.isFinite);
  }

  /**
   * Returns a setting that is true or false.
   * @param {string} name
   * @param {boolean} [fallback]
   * @returns {boolean}
   * @throws {NotFoundError | InvalidValueError | InvalidNameError} As getString does.
   */
  getBoolean(name, fallback) {
    return this.#get(name, fallback, "true or false", (text) => BOOLEANS.get(text.trim().toLowerCase()), (value) => typeof value === "boolean");
  }

  /** Stops following. The getters keep returning the last values. */
  close() {
    return this.#follower.close();
  }

  /**
   * @param {string} name
   * @param {unknown} fallback
   * @param {string} expected
   * @param {(text: string) => unknown} parse It converts the text of a key.
   * @param {(value: unknown) => boolean} isValid
   * @returns {any}
   */
  #get(name, fallback, expected, parse, isValid) {
    const { values, source } = this.#follower;
    const stored = lookUp(values, name);
    if (name.startsWith("/")) { // a file may have such a name, but a fallback must not hide the usual mistake
      const existsWithoutSlash = isMissing(stored) && !isMissing(lookUp(values, name.replace(/^\/+/, "")));
      if (existsWithoutSlash || !source.hasTypes) {
        throw new InvalidNameError(`the name ${name} must be relative to ${source.key}, without a leading slash`);
      }
    }
    if (isMissing(stored)) {
      if (fallback === undefined) {
        throw new NotFoundError(`the setting ${name} is missing in ${source.key}`);
      }
      return fallback;
    }
    const typed = typeof stored === "string" && !source.hasTypes ? parse(stored) : stored;
    const value = typeof typed === "bigint" ? Number(typed) : typed; // some parsers of TOML return these
    if (!isValid(value)) {
      throw new InvalidValueError(`the setting ${name} in ${source.key} is not ${expected}`); // the value may be a secret
    }
    return value;
  }
}
