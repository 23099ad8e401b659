// Shows a long name so that what tells it from similar names stays in view.

import { h } from "../../core/dom.js";
import { commonEnds } from "../value/diff.js";

const HEAD = 10; // characters, at least
const TAIL = 16;
const graphemes = "Segmenter" in Intl ? new Intl.Segmenter() : undefined;

/**
 * Where the name does not fit, the style sheet cuts the end of its head. The tail is the end of the name, and
 * begins earlier if the name differs from a neighbour only there.
 * @param {string} name
 * @param {string[]} neighbours
 * @returns {HTMLElement}
 */
export function clippedName(name, neighbours = []) {
  if (name.length < HEAD + TAIL) return h("span", { class: "clip", title: name }, name);
  const shared = Math.max(0, ...neighbours.map((other) => commonEnds(name, other)[0]));
  const word = shared - (/[\p{L}\d]{0,6}$/u.exec(name.slice(Math.max(shared - 6, 0), shared))?.[0].length ?? 0);
  const at = Math.min(name.length - TAIL, word >= HEAD ? word : Infinity);
  const cut = graphemes?.segment(name).containing(at).index ?? at - Number(/[\udc00-\udfff]/.test(name[at]));
  return h("span", { class: "clip halves", title: name }, h("span", {}, name.slice(0, cut)), h("span", {}, name.slice(cut)));
}
