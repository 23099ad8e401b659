// Tells "port" from "port ". The style sheet draws the mark, so the text that people copy stays as it is.

import { printable } from "./bytes.js";
import { h } from "./dom.js";

/** @type {(name: string) => boolean} */
export const hasOuterSpace = (name) => name !== name.trim();

/** @type {(name: string) => HTMLElement} a name on one line, with its outer spaces marked */
export const markedName = (name) => h("span", {}, markSpaces(printable(name)));

/** @type {(name: string) => string} for plain text, where only quotes can show an outer space */
export const spelledName = (name) => (hasOuterSpace(name) ? `"${printable(name)}"` : printable(name));

/**
 * Marks the spaces at either end of a name or a value. A directory's final slash does not count as the end.
 * @param {string} text
 * @param {number} [start] with end, the part of text to return
 * @param {number} [end]
 * @returns {(HTMLElement | string)[]}
 */
export function markSpaces(text, start = 0, end = text.length) {
  const name = text.replace(/\/$/, ""), first = name.length - name.trimStart().length;
  const cuts = [0, first, Math.max(first, name.trimEnd().length), name.length, text.length];
  return cuts.slice(1).flatMap((cut, i) => {
    const part = text.slice(Math.max(cuts[i], start), Math.min(cut, end));
    return part ? [i % 2 ? part : h("span", { class: "outer-space" }, part)] : [];
  });
}
