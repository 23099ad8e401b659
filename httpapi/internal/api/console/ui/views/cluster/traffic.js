// Turns the members' counters into rates and latencies.

/** @typedef {import("../../core/report.js").Report} Report */
/** @typedef {import("../../core/report.js").Traffic} Traffic */

/**
 * What all members did between two reports. Rates are per second, and latencies in seconds.
 * @typedef {{time: number, reads?: number, writes?: number, failed?: number, median?: number, p99?: number}} Point
 */

/** How far back the graphs reach, in milliseconds. */
export const WINDOW = 60_000;

const GAP = 15_000; // between reports, as when the tab was hidden

/** The points of the last WINDOW. */
export class Samples {
  /** @type {Point[]} */
  points = [];
  /** @type {Report | undefined} */
  last;

  /** @param {Report} report */
  add(report) {
    const { last } = this;
    this.last = report;
    if (!last) return;
    const time = Date.parse(report.time);
    const passed = time - Date.parse(last.time);
    if (passed === 0) return; // the server has kept its report
    // Behind a gateway another member may answer, with another clock.
    const point = passed > 0 && passed < GAP && report.self === last.self ? between(last, report, passed / 1000) : {};
    this.points = [...this.points.filter((p) => p.time < time && p.time >= time - WINDOW), { time, ...point }];
  }
}

/**
 * @param {Report} before
 * @param {Report} after
 * @param {number} seconds
 * @returns {Omit<Point, "time">}
 */
function between(before, after, seconds) {
  // A member that has restarted counts from 0 again, so it is left out for one round, like one that was away.
  const pairs = after.members.flatMap(({ id, figures }) => {
    const old = before.members.find((m) => m.id === id)?.figures;
    return figures && old?.startTime === figures.startTime ? { old: old.traffic, now: figures.traffic } : [];
  });
  /** @type {(counter: (traffic: Traffic) => number) => number} */
  const growth = (counter) => pairs.reduce((sum, { old, now }) => sum + Math.max(counter(now) - counter(old), 0), 0);
  const total = growth((t) => t.reads + t.writes);
  const bounds = pairs.find(({ now }) => now.latency.length > 0)?.now.latency ?? [];
  const buckets = bounds.map((bound, i) => ({ seconds: bound.seconds, count: growth((t) => t.latency[i]?.count ?? 0) }));
  return {
    reads: growth((t) => t.reads) / seconds, writes: growth((t) => t.writes) / seconds, failed: growth((t) => t.failed) / seconds,
    median: quantile(buckets, total * 0.5), p99: quantile(buckets, total * 0.99),
  };
}

/**
 * @param {Traffic["latency"]} buckets
 * @param {number} rank
 * @returns {number | undefined} the latency of that request, estimated within its bucket as Prometheus does
 */
function quantile(buckets, rank) {
  if (rank === 0) return undefined;
  let below = { seconds: 0, count: 0 };
  for (const bucket of buckets) {
    if (bucket.count >= rank) return below.seconds + (bucket.seconds - below.seconds) * (rank - below.count) / (bucket.count - below.count);
    below = bucket;
  }
  return below.seconds;
}
