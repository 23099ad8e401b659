// Reads protobuf's wire format without a schema, and writes it as indented lines. Fields have numbers
// there and no names, and whether bytes are a text or a message is a guess.

import { hex, toText } from "../../core/bytes.js";
import { formatCount } from "../../core/format.js";

/** @typedef {{number: number, bytes?: Uint8Array, scalar?: string}} Field with a length it has bytes, and otherwise a scalar */

const [VARINT, FIXED64, LENGTH, FIXED32] = [0, 1, 2, 5]; // the wire types, without the obsolete groups
const MOST_FIELDS = 20_000; // that are read of one message
const DEEPEST = 24;
const SHOWN_BYTES = 32;

/** @type {(bytes: Uint8Array, most?: number) => {fields: Field[], unread: number}} stops before a field that is damaged */
export function readMessage(bytes, most = MOST_FIELDS) {
  /** @type {Field[]} */
  const fields = [];
  let at = 0, end = 0;
  for (let field; fields.length < most && (field = readField()); end = at) fields.push(field);
  return { fields, unread: bytes.length - end };

  /** @returns {bigint | undefined} */
  function varint() {
    for (let value = 0n, shift = 0n; at < bytes.length && shift < 70n; shift += 7n) {
      value |= BigInt(bytes[at] & 0x7f) << shift;
      if (bytes[at++] < 0x80) return value;
    }
    return undefined;
  }

  /** @returns {Field | undefined} */
  function readField() {
    const tag = Number(varint() ?? 0), number = Math.floor(tag / 8), type = tag % 8;
    if (number < 1 || number >= 2 ** 29) return undefined;
    const value = type === VARINT || type === LENGTH ? varint() : { [FIXED64]: 8n, [FIXED32]: 4n }[type];
    if (value === undefined) return undefined;
    if (type === VARINT) return { number, scalar: String(BigInt.asIntN(64, value)) };
    if (value > bytes.length - at) return undefined;
    const content = bytes.subarray(at, (at += Number(value)));
    return type === LENGTH ? { number, bytes: content } : { number, scalar: `0x${digits(content).reverse().join("")}` };
  }
}

/** @type {(bytes: Uint8Array) => string[]} */
const digits = (bytes) => Array.from(bytes, (byte) => hex(byte));

/** @type {(bytes?: Uint8Array) => Field[] | undefined} undefined unless all of it is a message */
export function wholeMessage(bytes) {
  const message = bytes && readMessage(bytes);
  return message?.unread === 0 ? message.fields : undefined;
}

/** @type {(name: string | number, field: Field, depth: number) => Generator<string>} in the look of YAML */
export function* fieldLines(name, { bytes, scalar }, depth) {
  const indent = "  ".repeat(depth), start = `${indent}${name}:`;
  if (!bytes) return yield `${start} ${scalar}`;
  const text = toText(bytes), isText = text !== undefined && !/(?![\t\r\n])\p{Cc}/u.test(text);
  // Many a word is a valid message too. But a newline is the tag of field 1, with which most messages begin.
  const fields = depth < DEEPEST && (!isText || text[0] === "\n") ? wholeMessage(bytes) : undefined;
  if (fields) {
    yield start;
    for (const field of fields) yield* fieldLines(field.number, field, depth + 1);
  } else if (!isText) {
    yield `${start} ${digits(bytes.subarray(0, SHOWN_BYTES)).join(" ")}${bytes.length > SHOWN_BYTES ? " …" : ""} # ${formatCount(bytes.length, "byte")}`;
  } else if (/\n./.test(text)) {
    yield `${start} |`;
    for (const line of text.replace(/\n$/, "").split("\n")) yield `${indent}  ${line}`;
  } else {
    yield `${start} ${/^[{[]".*[}\]]$/.test(text) && !text.includes("'") ? `'${text}'` : JSON.stringify(text)}`;
  }
}
