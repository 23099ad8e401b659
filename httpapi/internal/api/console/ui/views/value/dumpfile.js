// The JSON of "witanctl dump", written and read. cmd/witanctl/internal/treefile defines the format.

import { fromBase64, printable, toBase64, toBytes, toKey, toText } from "../../core/bytes.js";
import { formatCount } from "../../core/format.js";
import { compareKeys } from "../keys/paths.js";
import { locate } from "../keys/sorted.js";
import { TextError, tokensOf } from "./json.js";
import { cleanKey } from "./store.js";

/** @typedef {import("./store.js").Api} Api */
/** @typedef {import("./store.js").Expiry & {key: string, dir: boolean, value: Uint8Array}} DumpNode its lease is in decimal */
/** @typedef {{api: Api, root: string, nodes: DumpNode[]}} Dump the nodes are in the order of their keys */
/** @typedef {{at: number, fields: Map<string, string>, nodes?: Fields[]}} Fields an object: its offset, and its names in lower case */

export const LARGEST_DUMP = 64 << 20; // bytes; the page holds a dump in memory
const LONGEST_KEY = 32 << 10;
const KINDS = {
  v2: { format: "witan-dump/1", last: "index", longestTTL: 7e9, top: ["root"], node: ["key", "value", "encoding", "dir", "ttl"] },
  v3: { format: "witan-dump/2", last: "revision", longestTTL: 9e9, top: ["root", "rootencoding"], node: ["key", "keyencoding", "value", "encoding", "ttl", "lease"] },
};
const USE_WITANCTL = "For YAML, TOML, .properties and .env files, and the exports of etcd and Consul, use witanctl load.";

/** @type {(root: string) => string} what the keys below a root begin with */
export const below = (root) => (root === "" || root.endsWith("/") ? root : `${root}/`);

/** @type {(nodes: DumpNode[], key: string) => boolean} whether one of the sorted nodes of v2 lies below the key */
export const hasBelow = (nodes, key) => nodes[locate(nodes, `${key}/`)]?.key.startsWith(`${key}/`) ?? false;

/** @type {(bytes: Uint8Array) => [text: string, encoding?: string]} */
function encode(bytes) {
  const text = toText(bytes);
  return text === undefined ? [toBase64(bytes), "base64"] : [text];
}

/** @type {(object: object) => string} without characters that a terminal would act on */
const stringify = (object) => JSON.stringify(object).replace(/[\p{Cc}\u2028\u2029]/gu, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`);

/** @type {(api: Api, dir: string) => string} the text before the nodes */
export function dumpStart(api, dir) {
  const [root, rootEncoding] = encode(toBytes(dir));
  return `${stringify({ format: KINDS[api].format, root, rootEncoding }).slice(0, -1)},"nodes":[`;
}

/** @type {(item: import("./subtree.js").Item) => string} commas go between the nodes */
export function dumpNode(item) {
  const [key, keyEncoding] = encode(toBytes(item.key)), [value, encoding] = encode(item.value);
  // A key whose lease has just ended must neither become permanent nor bring the lease back.
  const expiry = !item.lease ? { ttl: item.ttl } : item.ttl ? { lease: BigInt(item.lease).toString(16), ttl: item.ttl } : { ttl: 1 };
  return `\n  ${stringify({ key, keyEncoding, dir: item.dir, value: value || undefined, encoding, ...expiry })}`;
}

/** @type {(api: Api, position: number) => string} the text after the nodes */
export const dumpEnd = (api, position) => `\n],"${KINDS[api].last}":${position}}\n`;

/** @type {(bytes: Uint8Array) => string} UTF-16 is what Windows PowerShell makes of a command's output */
export function decodeFile(bytes) {
  const [a, b] = bytes;
  if (a === 0x1f && b === 0x8b) throw new Error("The file is compressed with gzip. Unpack it first.");
  const encoding = a === 0xff && b === 0xfe ? "UTF-16LE" : a === 0xfe && b === 0xff ? "UTF-16BE" : "UTF-8";
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    const text = new TextDecoder(encoding).decode(bytes);
    throw new TextError(text, text.indexOf("\ufffd"), `the file is not valid ${encoding} text`);
  }
}

/** @type {(text: string) => Fields} a scalar stays as it is spelled, so that a version 1.10 does not become 1.1 */
function readFields(text) {
  const tokens = tokensOf(text);
  const next = () => /** @type {import("./json.js").Token} */ (tokens.next().value);
  /** @type {(start: import("./json.js").Token, isTop: boolean) => Fields} */
  const readObject = ({ text: sign, at }, isTop) => {
    if (sign !== "{") throw new TextError(text, at, "a node must be an object");
    /** @type {Fields} */
    const object = { at, fields: new Map() };
    for (let token = next(); token.text !== "}"; token = next()) {
      if (token.text === ",") continue;
      const name = JSON.parse(token.text).toLowerCase(), value = next() && next();
      if (object.fields.has(name)) throw new TextError(text, token.at, `the field ${quoted(name)} occurs twice`);
      if (isTop && name === "nodes" && value.text === "[") {
        object.nodes = [];
        for (let item = next(); item.text !== "]"; item = next()) if (item.text !== ",") object.nodes.push(readObject(item, false));
      } else if (value.text === "[" || value.text === "{") {
        throw new TextError(text, value.at, `${quoted(name)} must not be a list or an object`);
      }
      object.fields.set(name, value.text[0] === '"' ? JSON.parse(value.text) : value.text === "null" ? "" : value.text);
    }
    return object;
  };
  const top = readObject(next(), true);
  next(); // fails if anything follows
  return top;
}

/** @type {(key: string) => string} */
const quoted = (key) => `"${printable(key.slice(0, 200))}"`;

/** @type {(bytes: Uint8Array) => Dump} or throws an error that names the cause */
export function readDump(bytes) {
  const text = decodeFile(bytes);
  if (!text.trim()) throw new Error("The file is empty.");
  if (/^["']?format["']?: *["']?witan-dump/m.test(text) && !/^\s*\{/.test(text)) throw new Error("This dump is YAML, and the console reads only JSON. Load it with witanctl load.");
  if (!text.includes("witan-dump")) throw new Error(`The file is not a dump, and not a JSON object. ${USE_WITANCTL}`);
  if (/^\s*\[/.test(text)) throw new Error("The file contains a JSON array, but a dump must be an object.");
  const top = readFields(text), format = top.fields.get("format") ?? "";
  const api = format === KINDS.v3.format ? "v3" : "v2", kind = KINDS[api];
  if (format !== kind.format) throw new Error(`The format ${quoted(format)} is unknown. This console reads witan-dump/1 and witan-dump/2.`);
  if (!top.fields.has(kind.last)) throw new Error(`The dump is truncated: its last field, "${kind.last}", is missing.`);
  if (!top.nodes && top.fields.get("nodes")) throw new Error('"nodes" must be a list.');

  /** @type {(object: {at: number}, cause: string) => TextError} */
  const errorAt = ({ at }, cause) => new TextError(text, at, cause);
  /** @type {(object: Fields, known: string[]) => void} */
  const checkFields = (object, known) => {
    for (const name of object.fields.keys()) if (!known.includes(name)) throw errorAt(object, `a dump of ${api} has no field ${quoted(name)}`);
  };
  /** @type {(object: Fields, name: string, encodingName: string) => Uint8Array} */
  const bytesOf = (object, name, encodingName) => {
    const data = object.fields.get(name) ?? "", encoding = object.fields.get(encodingName);
    if (/\p{Cs}/u.test(data)) throw errorAt(object, `"${name}" contains an unpaired surrogate`);
    if (encoding && encoding !== "base64") throw errorAt(object, `the encoding ${quoted(encoding)} is unknown`);
    try {
      return encoding ? fromBase64(data) : toBytes(data);
    } catch {
      throw errorAt(object, `"${name}" is not valid base64`);
    }
  };
  checkFields(top, ["format", "nodes", kind.last, ...kind.top]);
  const root = cleanKey(api, toKey(bytesOf(top, "root", "rootencoding")));

  /** @type {(object: Fields) => DumpNode & {at: number}} */
  const nodeOf = (object) => {
    checkFields(object, kind.node);
    const name = bytesOf(object, "key", "keyencoding"), key = cleanKey(api, toKey(name)), value = bytesOf(object, "value", "encoding");
    const [dir, ttl, lease] = ["dir", "ttl", "lease"].map((field) => object.fields.get(field) || "");
    const id = /^-?[\da-f]{1,16}$/i.test(lease) ? BigInt(`0x${lease.replace("-", "")}`) * (lease[0] === "-" ? -1n : 1n) : undefined;
    const fault = (!name.length && "has no name")
      || (name.length > LONGEST_KEY && `is longer than ${formatCount(LONGEST_KEY, "byte")}`)
      || (key !== root && !key.startsWith(below(root)) && `is not below the root ${quoted(root)}`)
      || (!["", "true", "false"].includes(dir) && 'has a "dir" that is neither true nor false')
      || ((dir === "true" ? value.length > 0 : api === "v2" && key === "/") && "is a directory and cannot have a value")
      || ((!/^\d*$/.test(ttl) || Number(ttl) > kind.longestTTL) && `has a "ttl" that is not a whole number from 0 to ${formatCount(kind.longestTTL)}`)
      || (lease && (id === undefined || BigInt.asIntN(64, id) !== id) && 'has a "lease" that is not a hexadecimal number of at most 63 bits')
      || (id && !Number(ttl) && 'has a "lease" but no "ttl"');
    if (fault) throw errorAt(object, `the key ${quoted(key)} ${fault}`);
    return { at: object.at, key, dir: dir === "true", value, ttl: Number(ttl) || undefined, lease: id ? String(id) : undefined };
  };
  const nodes = (top.nodes ?? []).map(nodeOf).sort((a, b) => compareKeys(a.key, b.key));
  nodes.forEach((node, i) => {
    if (node.key === nodes[i - 1]?.key) throw errorAt(node, `the key ${quoted(node.key)} occurs twice`);
    if (api === "v2" && !node.dir && hasBelow(nodes, node.key)) throw errorAt(node, `the key ${quoted(node.key)} has both a value and keys below it`);
  });
  return { api, root, nodes };
}
