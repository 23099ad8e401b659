// Who sends which requests, as "witanctl top" lists them. Members count only during a sample, and a hidden tab asks for none.

import { fetchJSON } from "../../core/api.js";
import { fill, h, redraw } from "../../core/dom.js";
import { formatBytes, formatCount } from "../../core/format.js";
import { icon } from "../../core/icons.js";
import { repeat } from "../../core/loop.js";
import { nameOf } from "../../core/report.js";
import { rootApi } from "../../core/session.js";
import { markedName } from "../../core/spaces.js";
import { card, empty, notice, table } from "../../core/widgets.js";

/**
 * openapi.yaml describes these as Traffic. The figures are totals of the sample.
 * @typedef {{requests: number, bytes: number, seconds: number, watches: number}} Load
 * @typedef {Load & {user: string, address: string, operation: string, prefix: string}} Row
 * @typedef {{seconds: number, members: {id: string, name: string, error?: string}[], rows: Row[]}} Sample
 */

const SECONDS = 2;
const ROWS = 50;
const ORDERS = { "": "Highest load", requests: "Most requests", bytes: "Most bytes", seconds: "Most time", watches: "Most watches" };

/** @type {(report: (error?: unknown) => void, signal: AbortSignal) => HTMLElement} */
export function loadCard(report, signal) {
  if (!rootApi()) return empty("Sign in as root to see the load", "This view is restricted because it shows the users, addresses and keys of all clients.");
  const waiting = h("p", { class: "empty" }, "Sampling…");
  const body = h("div", { class: "items usage-load" }, waiting), pause = h("button", { onclick: toggle });
  const order = h("select", { "aria-label": "Order", onchange: draw }, Object.entries(ORDERS).map(([value, title]) => h("option", { value }, title)));
  /** @type {Sample | undefined} */
  let sample;
  /** @type {AbortController | undefined} */
  let sampling;
  signal.addEventListener("abort", () => sampling?.abort());
  toggle();
  return card(`All members, over ${SECONDS} seconds`, [order, pause], body);

  /** Starts or stops the samples. */
  function toggle() {
    sampling?.abort();
    sampling = sampling ? undefined : new AbortController();
    fill(pause, icon(sampling ? "pause" : "play"), sampling ? "Pause" : "Resume");
    if (!sampling) return;
    repeat(sampling.signal, 0, async (turn) => {
      const sort = order.value.replace("seconds", "time") || "share";
      sample = await fetchJSON({ path: "v2/traffic", query: { duration: `${SECONDS}s`, sort, limit: ROWS }, as: rootApi() }, turn);
      report();
      draw();
    }, (error) => {
      report(error);
      waiting.remove();
    });
  }

  function draw() {
    if (!sample) return;
    const { seconds, members } = sample, by = /** @type {keyof Load | ""} */ (order.value);
    const text = (/** @type {string} */ name) => (name ? h("span", { class: "mono" }, markedName(name)) : h("span", { class: "muted" }, "–"));
    const rate = (/** @type {number} */ total) => formatCount(Math.round(10 * total / seconds) / 10);
    const rows = [...sample.rows].sort((a, b) => (by ? b[by] - a[by] : 0)).map((row) => [
      ...[row.operation, row.prefix, row.user, row.address].map(text),
      rate(row.requests), formatBytes(row.bytes / seconds), `${rate(1000 * row.seconds)} ms`, formatCount(row.watches),
    ]);
    redraw(body, members.map((m) => m.error && notice("warn", `${nameOf(m)} is missing from the sample: ${m.error}`)),
      rows.length ? table(["Operation", "Prefix", "User", "Address", "Requests/s", "Bytes/s", "Time/s", "Watches"], rows) : empty("No requests or watches"));
  }
}
