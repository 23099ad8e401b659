// The live graphs of requests and latency.

import { h, svg } from "../../core/dom.js";
import { formatCount } from "../../core/format.js";
import { card } from "../../core/widgets.js";
import { WINDOW } from "./traffic.js";

/** @typedef {import("./traffic.js").Point} Point */
/** @typedef {[field: keyof Point, label: string, colour: string]} Line */

/**
 * @param {Point[]} points
 * @returns {HTMLElement}
 */
export function graphs(points) {
  return h("div", { class: "grid" },
    graph("Requests per second", points, [["reads", "reads", "info"], ["writes", "writes", "lead"], ["failed", "failed", "bad"]], 1,
      (rate) => formatCount(Number(rate.toFixed(rate < 10 ? 1 : 0)))),
    graph("Latency", points, [["median", "median", "lead"], ["p99", "p99", "warn"]], 0.001,
      (seconds) => (seconds < 1 ? `${Number((seconds * 1000).toPrecision(2))} ms` : `${seconds.toFixed(1)} s`)));
}

/**
 * @param {string} title
 * @param {Point[]} points
 * @param {Line[]} lines
 * @param {number} least the lowest top of the scale
 * @param {(value: number) => string} format
 * @returns {HTMLElement}
 */
function graph(title, points, lines, least, format) {
  const values = points.flatMap((point) => lines.flatMap(([field]) => point[field] ?? []));
  const peak = Math.max(0, ...values);
  const top = roundUp(Math.max(peak, least));
  const keys = lines.map(([field, label, colour]) => {
    const now = points.at(-1)?.[field];
    return h("small", { class: `key ${colour}` }, h("strong", {}, now === undefined ? "–" : format(now)), ` ${label}`);
  });
  const drawn = lines.filter(([field]) => points.some((point) => point[field])).map(([field, , colour]) => {
    const runs = runsOf(points, field, top);
    return svg("g", { class: colour },
      svg("path", { class: "area", d: runs.map((run) => `M${run[0][0]} 100L${run.join("L")}V100Z`).join("") }),
      svg("path", { class: "line", d: runs.map((run) => `M${run[0]}L${run.join("L")}`).join("") }));
  });
  return card(title, keys, h("div", { class: "graph" },
    svg("svg", { viewBox: "0 0 100 100", preserveAspectRatio: "none", role: "img", "aria-label": `${title} in the last minute: at most ${format(peak)}` },
      svg("path", { class: "rules", d: "M0 0H100M0 50H100M0 100H100" }), drawn),
    h("small", { class: "scale" }, format(top)),
    peak === 0 && h("small", { class: "idle" }, points.length > 0 ? "No requests for keys" : "Measuring…"),
    h("small", {}, "1 minute ago"), h("small", {}, "now")));
}

/**
 * @param {Point[]} points
 * @param {keyof Point} field
 * @param {number} top
 * @returns {number[][][]} the stretches without a gap, as x and y from 0 to 100
 */
function runsOf(points, field, top) {
  const end = points[points.length - 1].time;
  /** @type {number[][][]} */
  const runs = [[]];
  for (const { time, [field]: value } of points) {
    if (value === undefined) runs.push([]);
    else runs[runs.length - 1].push([(end - time) / WINDOW, value / top].map((part) => Math.round(1000 - 1000 * part) / 10));
  }
  return runs.filter((run) => run.length > 0);
}

/**
 * @param {number} value
 * @returns {number} the next of 1, 2, 5, 10, 20, …
 */
function roundUp(value) {
  const power = 10 ** Math.floor(Math.log10(value));
  return power * ([1, 2, 5].find((step) => step * power >= value) ?? 10);
}
