// Shows an object as Kubernetes stores it: the bytes "k8s\0", then the message runtime.Unknown. The numbers
// of the fields are those of k8s.io/apimachinery, in the generated.proto of pkg/runtime and pkg/apis/meta/v1.

import { printable, toKey } from "../../core/bytes.js";
import { formatCount } from "../../core/format.js";
import { fieldLines, readMessage, wholeMessage } from "./protobuf.js";

/** @typedef {import("./protobuf.js").Field} Field */

const MAGIC = [0x6b, 0x38, 0x73, 0];
const MOST_LINES = 20_000;

/** @type {Record<number, string>} */
const ENVELOPE = { 3: "contentEncoding", 4: "contentType" }; // after typeMeta, and raw with the object

/** @type {Record<number, string>} */
const OBJECT_META = {
  1: "name", 2: "generateName", 3: "namespace", 4: "selfLink", 5: "uid", 6: "resourceVersion", 7: "generation", 8: "creationTimestamp",
  9: "deletionTimestamp", 10: "deletionGracePeriodSeconds", 11: "labels", 12: "annotations", 13: "ownerReferences", 14: "finalizers", 17: "managedFields",
};

/** @type {(fields: Field[] | undefined, number: number) => Field | undefined} */
const find = (fields, number) => fields?.find((field) => field.number === number);

/** @type {(field?: Field) => string} */
const nameIn = (field) => printable(toKey(field?.bytes?.subarray(0, 400) ?? new Uint8Array()));

/** @type {(value: Uint8Array) => {apiVersion: string, kind: string} | undefined} undefined unless it is such an object */
export function typeOf(value) {
  if (MAGIC.some((byte, i) => value[i] !== byte)) return undefined;
  const typeMeta = find(readMessage(value.subarray(MAGIC.length), 4).fields, 1)?.bytes;
  const fields = typeMeta && readMessage(typeMeta, 2).fields;
  return find(fields, 2)?.bytes?.length ? { apiVersion: nameIn(find(fields, 1)), kind: nameIn(find(fields, 2)) } : undefined;
}

/** @type {(value: Uint8Array) => string} in the look of YAML, for a value that has a type */
export function objectText(value) {
  const lines = [];
  for (const line of objectLines(value)) {
    if (lines.length === MOST_LINES) return `${lines.join("\n")}\n# The rest is shown only under Hex.`;
    lines.push(line);
  }
  return lines.join("\n");
}

/** @type {(value: Uint8Array) => Generator<string>} */
function* objectLines(value) {
  for (const [name, text] of Object.entries(typeOf(value) ?? {})) yield `${name}: ${text}`;
  const envelope = readMessage(value.subarray(MAGIC.length));
  for (const field of envelope.fields) {
    if (field.number > 2 && field.bytes?.length !== 0) yield* fieldLines(ENVELOPE[field.number] ?? field.number, field, 0);
  }
  const object = readMessage(find(envelope.fields, 2)?.bytes ?? new Uint8Array());
  for (const field of object.fields) {
    // Kubernetes writes the uid and the creationTimestamp even if they are empty, which tells ObjectMeta from other messages.
    const meta = field.number === 1 ? wholeMessage(field.bytes) : undefined;
    yield* meta && find(meta, 5)?.bytes && find(meta, 8)?.bytes ? metadataLines(meta) : fieldLines(field.number, field, 0);
  }
  const unread = envelope.unread + object.unread;
  if (unread) yield `# ${formatCount(unread, "more byte")} could not be read as fields. See Hex.`;
}

/** @type {(fields: Field[]) => Generator<string>} without the fields that are empty */
function* metadataLines(fields) {
  yield "metadata:";
  let last;
  for (const field of fields.filter(({ bytes }) => bytes?.length !== 0)) {
    const name = OBJECT_META[field.number] ?? field.number;
    const parts = /Timestamp$|^labels$|^annotations$/.test(name) ? wholeMessage(field.bytes) : undefined;
    const first = find(parts, 1), second = find(parts, 2), time = new Date(1000 * Number(first?.scalar)).toJSON();
    if (time) {
      yield `  ${name}: ${time.replace(".000", "")}`;
    } else if (first?.bytes && second) { // an entry of a map
      if (name !== last) yield `  ${name}:`;
      yield* fieldLines(nameIn(first), second, 2);
    } else {
      yield* fieldLines(name, field, 1);
    }
    last = name;
  }
}
