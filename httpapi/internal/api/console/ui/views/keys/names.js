// Shows a long name so that what tells it from similar names stays in view.

import { h } from "../../core/dom.js";
import { markSpaces } from "../../core/spaces.js";
import { commonEnds } from "../value/diff.js";

const HEAD = 10; // characters, at least
const TAIL = 16;
const NEAR = 18; // two differences within so many characters are in view together
const NEIGHBOURS = 8; // on each side
const graphemes = "Segmenter" in Intl ? new Intl.Segmenter() : undefined;

/** @type {<T>(list: T[], i: number) => T[]} the rows from which a row is told apart */
export const neighboursOf = (list, i) => [...list.slice(Math.max(i - NEIGHBOURS, 0), i), ...list.slice(i + 1, i + 1 + NEIGHBOURS)];

/**
 * Where the name does not fit, the style sheet cuts the ends of its parts, first that of the head. The last part is
 * the end of the name. A part begins where the name first differs from a neighbour, and where it last does.
 * @param {string} name
 * @param {string[]} neighbours
 * @returns {HTMLElement}
 */
export function clippedName(name, neighbours = []) {
  if (name.length < HEAD + TAIL) return h("span", { class: "clip", title: name }, markSpaces(name));
  /** @type {(at: number) => number} */
  const wordStart = (at) => at - (/[\p{L}\d]{0,6}$/u.exec(name.slice(Math.max(at - 6, 0), at))?.[0].length ?? 0);
  const differences = neighbours.map((other) => wordStart(commonEnds(name, other)[0])).filter((at) => at >= HEAD);
  const first = Math.min(...differences), last = Math.max(...differences);
  const starts = [0, ...(last - first > NEAR ? [first, last] : [first]).map((wanted) => {
    const at = Math.min(name.length - TAIL, wanted);
    return graphemes?.segment(name).containing(at).index ?? at - Number(/[\udc00-\udfff]/.test(name[at]));
  })];
  return h("span", { class: "clip halves", title: name }, starts.map((start, i) => h("span", {}, markSpaces(name, start, starts[i + 1]))));
}
