// Keys and values are bytes. A value is a Uint8Array here. A key is a string in which each byte that is
// not UTF-8 stands as a lone surrogate, U+DC80 to U+DCFF, so that any key survives a trip through a URL.

const ESCAPE = 0xdc00;
const strict = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
const encoder = new TextEncoder();

/**
 * @param {Uint8Array} bytes
 * @returns {string | undefined} undefined unless they are UTF-8
 */
export function toText(bytes) {
  try {
    return strict.decode(bytes);
  } catch {
    return undefined;
  }
}

/**
 * @param {Uint8Array} bytes
 * @returns {string} the key with these bytes
 */
export function toKey(bytes) {
  let key = toText(bytes);
  if (key !== undefined) return key;
  key = "";
  for (let i = 0; i < bytes.length;) {
    const first = bytes[i];
    const size = first < 0xc0 ? 1 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
    const character = toText(bytes.subarray(i, i + size));
    key += character ?? String.fromCharCode(ESCAPE + first);
    i += character ? size : 1;
  }
  return key;
}

/**
 * @param {string} text or a key
 * @returns {Uint8Array}
 */
export function toBytes(text) {
  const parts = text.split(/([\udc80-\udcff])/u);
  if (parts.length === 1) return encoder.encode(text);
  return Uint8Array.from(parts.flatMap((part, i) => (i % 2 ? [part.charCodeAt(0) - ESCAPE] : [...encoder.encode(part)])));
}

/**
 * @param {Uint8Array} bytes
 * @returns {string}
 */
export function toBase64(bytes) {
  let text = "";
  for (let i = 0; i < bytes.length; i += 8192) text += Reflect.apply(String.fromCharCode, null, bytes.subarray(i, i + 8192));
  return btoa(text);
}

/**
 * @param {string} base64
 * @returns {Uint8Array}
 */
export function fromBase64(base64) {
  const text = atob(base64), bytes = new Uint8Array(text.length);
  for (let i = 0; i < bytes.length; i++) bytes[i] = text.charCodeAt(i);
  return bytes;
}

/**
 * @param {string} text or a key
 * @returns {string} percent-encoded, except for its slashes
 */
export function percentEncode(text) {
  return Array.from(toBytes(text), (byte) => {
    const character = String.fromCharCode(byte);
    return /[\w.~/-]/.test(character) ? character : `%${hex(byte).toUpperCase()}`;
  }).join("");
}

/**
 * @param {string} encoded
 * @returns {string} the text or key
 */
export function percentDecode(encoded) {
  return encoded.replace(/(?:%[0-9a-f]{2})+/gi, (run) => toKey(Uint8Array.from(run.slice(1).split("%"), (digits) => parseInt(digits, 16))));
}

/**
 * Shows a key or name on one line. Control characters, those that turn the direction of text, and
 * bytes that are not UTF-8 become escapes.
 * @param {string} key
 * @returns {string}
 */
export function printable(key) {
  return key.replace(/[\p{Cc}\p{Cs}\p{Bidi_Control}\u200b\u2028\u2029\ufeff]/gu, (character) => {
    const code = character.charCodeAt(0);
    return code < 0x80 || (code & 0xff00) === ESCAPE ? `\\x${hex(code & 0xff)}` : `\\u${hex(code, 4)}`;
  });
}

/**
 * @param {number} number
 * @param {number} digits
 * @returns {string}
 */
export function hex(number, digits = 2) {
  return number.toString(16).padStart(digits, "0");
}
