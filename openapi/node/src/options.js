// Checks of the caller's options. JavaScript ignores a misspelled one, which would drop a condition or a TTL.

/**
 * @typedef {object} CallOptions
 * @property {AbortSignal} [signal] Ends the call with the signal's reason.
 */

/**
 * @typedef {object} WaitOptions
 * @property {number} [timeout] The limit of the wait, in milliseconds.
 * @property {AbortSignal} [signal] Ends the wait with the signal's reason.
 */

/** @typedef {WaitOptions & {ttlMs?: number}} LeaseOptions */

export const DEFAULT_TTL = 15000;

/** @type {Record<string, (name: string, value: any) => void>} */
const CHECKS = {
  timeout: checkLimit,
  delayMs: checkDuration,
  keepMs: checkTTL,
  ttlMs: checkTTL,
  after: (name, value) => checkInteger(name, value, 0),
  prevIndex: (name, value) => checkInteger(name, value, 1), // the server would take 0 as no condition
  prevExist: checkBoolean,
  quorum: checkBoolean,
  recursive: checkBoolean,
  onChange: checkFunction,
  onError: checkFunction,
  parse: checkFunction,
  tags(name, value) {
    if (!Array.isArray(value)) {
      throw new TypeError(`${name} must be an array of strings`);
    }
  },
  signal(name, value) {
    if (typeof value?.addEventListener !== "function") {
      throw new TypeError(`${name} must be an AbortSignal`);
    }
  },
};

/**
 * Returns options, if it has only the given names and their values are valid.
 * @template {object} T
 * @param {T} options
 * @param {...(keyof T & string)} names
 * @returns {T}
 */
export function checkOptions(options, ...names) {
  if (typeof options !== "object" || Object.prototype.toString.call(options) !== "[object Object]") {
    throw new TypeError(`the options must be an object with any of ${names.join(", ")}`);
  }
  for (const [name, value] of Object.entries(options)) {
    if (!names.some((known) => known === name)) {
      throw new TypeError(`${name} is not an option here; the options are ${names.join(", ")}`);
    }
    if (value !== undefined) {
      CHECKS[name]?.(name, value);
    }
  }
  return options;
}

/** @type {(name: string, value: unknown) => void} */
export function checkFunction(name, value) {
  if (typeof value !== "function") {
    throw new TypeError(`${name} must be a function`);
  }
}

/** @type {(name: string, value: unknown) => void} */
function checkBoolean(name, value) {
  if (typeof value !== "boolean") {
    throw new TypeError(`${name} must be true or false`);
  }
}

/** @type {(name: string, value: number, lowest: number) => void} */
function checkInteger(name, value, lowest) {
  if (!Number.isSafeInteger(value) || value < lowest) {
    throw new RangeError(`${name} must be an integer of at least ${lowest}`);
  }
}

/** @type {(name: string, value: number) => void} */
function checkDuration(name, value) {
  if (!Number.isFinite(value) || value < 0) {
    throw new RangeError(`${name} must be a number of milliseconds, and not negative`);
  }
}

/** @type {(name: string, value: number) => void} */
function checkLimit(name, value) {
  if (value !== Infinity) {
    checkDuration(name, value);
  }
}

/** @type {(name: string, value: number) => void} */
function checkTTL(name, value) {
  checkDuration(name, value);
  if (value < 1000) {
    throw new RangeError(`${name} is in milliseconds and must be at least 1000, but ${value} looks like seconds`);
  }
}
