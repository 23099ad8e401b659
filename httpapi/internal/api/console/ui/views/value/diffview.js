// Shows what differs between two values, line by line: as text, or else as hex. JSON on one line is
// compared formatted, and an object of Kubernetes by its fields, unless that would hide the difference.

import { printable, toText } from "../../core/bytes.js";
import { h } from "../../core/dom.js";
import { formatBytes, formatCount } from "../../core/format.js";
import { commonEnds, diff } from "./diff.js";
import { formatJSON, isCompactJSON, isJSON } from "./json.js";
import { objectText, typeOf } from "./kubernetes.js";
import { concealed } from "./secrets.js";
import { hexLines } from "./text.js";
import { visible } from "./viewer.js";

const CONTEXT = 3; // equal lines beside a change
const MARGIN = 120; // equal characters beside a change in a line
const LONGEST = 2000; // characters of a change in a line
const ROWS = 200; // drawn at a time

/** @type {(key: string, before?: Uint8Array, after?: Uint8Array) => HTMLElement} undefined stands for no key */
export const diffView = (key, before, after) => concealed(key, [before, after], () => differences(before, after));

/** @type {(before?: Uint8Array, after?: Uint8Array) => HTMLElement} */
function differences(before = new Uint8Array(), after = new Uint8Array()) {
  const readable = readableForms([before, after]), texts = readable?.texts ?? [toText(before), toText(after)];
  const binary = texts.some((text) => text === undefined || text.includes("\0"));
  const [a, b] = binary ? [before, after].map(hexLines) : texts.map((text) => text?.match(/[^\n]*\n|[^\n]+/g) ?? []);
  const changes = diff(a, b);
  if (!changes.length) return h("p", { class: "muted" }, "The value is the same.");

  const rows = rowsOf(a, b, changes);
  const body = h("div");
  const more = h("button", { type: "button", onclick: draw }, "Show more changes");
  const total = (/** @type {"added" | "removed"} */ kind) => `${formatCount(changes.reduce((sum, change) => sum + change[kind], 0), "line")} ${kind}`;
  let next = rows.next();
  draw();
  return h("div", { class: "stack diff" },
    h("div", { class: "value-box", role: "region", "aria-label": "Differences", tabindex: 0 }, body, more),
    h("small", {}, `${total("removed")}, ${total("added")} · ${formatBytes(before.length)} → ${formatBytes(after.length)}`, readable?.note));

  /** Adds the next rows. */
  function draw() {
    for (let i = 0; i < ROWS && !next.done; i++, next = rows.next()) body.append(next.value);
    more.hidden = !!next.done;
  }
}

/** @type {(values: Uint8Array[]) => {texts: string[], note: string} | undefined} an empty value stays empty */
function readableForms(values) {
  const texts = values.map((value) => toText(value));
  let forms;
  if (values.every((value) => !value.length || typeOf(value))) {
    forms = { texts: values.map((value) => (value.length ? `${objectText(value)}\n` : "")), note: " · only decoded fields are compared" };
  } else if (texts.every((text) => text !== undefined) && texts.some((text) => isCompactJSON(text ?? ""))) {
    forms = { texts: texts.map((text = "") => (isJSON(text) ? `${formatJSON(text)}\n` : text.replace(/[^\n]$/, "$&\n"))), note: " · JSON is formatted for comparison" };
  }
  return forms && forms.texts[0] !== forms.texts[1] ? forms : undefined;
}

/** @type {(a: string[], b: string[], changes: import("./diff.js").Change[]) => Generator<HTMLElement>} */
function* rowsOf(a, b, changes) {
  const endsDiffer = a.length > 0 && b.length > 0 && a[a.length - 1].endsWith("\n") !== b[b.length - 1].endsWith("\n");
  /** @type {(tag: "del" | "ins" | "span", lines: string[], i: number, other?: string) => HTMLElement} */
  const row = (tag, lines, i, other) => h("div", { class: "diff-row" }, h("span", { "aria-hidden": true }, i + 1),
    h(tag, {}, marked(lines[i], other), endsDiffer && !lines[i].endsWith("\n") && h("span", { class: "escape" }, "no final newline")));
  let at = 0; // in b
  for (const [c, change] of [...changes, { a: a.length, removed: 0, b: b.length, added: 0 }].entries()) {
    for (const end = c > 0 ? Math.min(at + CONTEXT, change.b) : 0; at < end; at++) yield row("span", b, at);
    const skipped = change.b - at - (c < changes.length ? CONTEXT : 0);
    if (skipped > 0) yield h("div", { class: "diff-gap" }, formatCount(skipped, "unchanged line"));
    for (at += Math.max(skipped, 0); at < change.b; at++) yield row("span", b, at);
    for (let i = 0; i < change.removed; i++) yield row("del", a, change.a + i, i < change.added ? b[at + i] : undefined);
    for (let i = 0; i < change.added; i++) yield row("ins", b, at + i, i < change.removed ? a[change.a + i] : undefined);
    at += change.added;
  }
}

/** @type {(line: string, other?: string) => (string | Node)[]} the line, with a mark where it differs from the other */
function marked(line, other) {
  line = line.replace(/\n$/, "");
  if (other === undefined) return clipped(line);
  let [head, tail] = commonEnds(line, other.replace(/\n$/, ""));
  // A mark must not split a surrogate pair.
  if (/[\ud800-\udbff]/.test(line.charAt(head - 1))) head--;
  if (/[\udc00-\udfff]/.test(line.charAt(line.length - tail))) tail--;
  const end = line.length - tail;
  return [
    head > MARGIN ? "…" : "", ...visible(line.slice(Math.max(head - MARGIN, 0), head)),
    h("mark", {}, clipped(line.slice(head, end))),
    ...visible(line.slice(end, end + MARGIN)), tail > MARGIN ? "…" : "",
  ];
}

/** @type {(text: string) => (string | Node)[]} both ends of a long text, and a button for what is between them */
function clipped(text) {
  if (text.length <= LONGEST) return visible(text);
  const rest = text.slice(LONGEST / 2, -MARGIN);
  const gap = h("button", { type: "button" }, formatCount(rest.length, "more character"));
  gap.onclick = () => gap.replaceWith(printable(rest));
  return [...visible(text.slice(0, LONGEST / 2)), gap, ...visible(text.slice(-MARGIN))];
}
