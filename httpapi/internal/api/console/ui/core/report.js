// Polls GET /v2/cluster, once for the banner and the cluster view together.

import { ApiError, fetchJSON, hasStatus } from "./api.js";
import { printable } from "./bytes.js";
import { repeat } from "./loop.js";

/**
 * openapi.yaml describes these as ClusterReport and MemberFigures.
 * @typedef {{reads: number, writes: number, failed: number, latency: {seconds: number, count: number}[]}} Traffic
 * @typedef {{side: string, kind: string, subject: string, expires: string, soon: boolean, renews?: boolean}} Certificate
 * @typedef {{version: string, startTime: string, lag: number, sizeBytes: number, memoryBytes: number, diskFreeBytes: number,
 *   certificates: Certificate[], backup?: {last?: string, intervalSeconds: number},
 *   archive?: {ageSeconds?: number, late: boolean}, traffic: Traffic}} Figures
 * @typedef {{id: string, name: string, peerURLs: string[], clientURLs: string[], isLearner?: boolean,
 *   state: string, reason?: string, figures?: Figures}} Member
 * @typedef {{name: string, leader: string, voters: string[]}} Group
 * @typedef {{self: string, time: string, quorum: {ok: boolean, reason?: string, voters: number, reachable: number},
 *   members: Member[], groups: Group[], findings: {severity: string, what: string, advice: string}[]}} Report
 */

/** @typedef {{report?: Report, error?: unknown, silent?: Member}} News the last report that came, why the last poll failed, and who did not answer it */

const PAUSE = 2000;
const PATIENCE = 6000; // a member answers within two seconds, unless it hangs

/** @type {News} */
let news = {};

/** @type {Map<(news: News) => void, boolean>} with whether each needs the user's own findings */
const listeners = new Map();

/** @type {AbortController | undefined} */
let polling;

/**
 * Calls listener after each poll, the first of which begins now.
 * @param {(news: News) => void} listener
 * @param {{asUser?: boolean, signal?: AbortSignal}} options
 */
export function followReports(listener, { asUser = false, signal } = {}) {
  listeners.set(listener, asUser);
  signal?.addEventListener("abort", () => listeners.delete(listener));
  pollNow();
}

/** Asks again without the pause. */
export function pollNow() {
  polling?.abort();
  polling = new AbortController();
  repeat(polling.signal, PAUSE, async (signal) => {
    const limit = new AbortController();
    const timer = setTimeout(() => limit.abort(new ApiError("The server is not responding")), PATIENCE);
    signal.addEventListener("abort", () => limit.abort());
    const call = { path: "v2/cluster", guest: ![...listeners.values()].includes(true) };
    tell({ report: await fetchJSON(call, limit.signal).finally(() => clearTimeout(timer)) });
  }, (error) => tell({ report: news.report, error, silent: hasStatus(error, 0) ? servingMember(news.report) : undefined }));
}

/** @type {(url: string) => string} with one name for this machine */
const sameLoopback = (url) => url.replace(/\/\/(localhost|\[::1\])(?=:|$)/, "//127.0.0.1");

/** @type {(report?: Report) => Member | undefined} the member at the page's address. At another address a gateway or a proxy may have failed instead */
function servingMember(report) {
  return report?.members.find(({ id, clientURLs }) => id === report.self && clientURLs.map(sameLoopback).includes(sameLoopback(location.origin)));
}

/** @param {News} next */
function tell(next) {
  news = next;
  for (const listener of listeners.keys()) listener(news);
}

/**
 * @param {{id: string, name: string}} member
 * @returns {string} its name, or its id until it has started
 */
export function nameOf(member) {
  return printable(member.name || member.id);
}

/**
 * @param {Group} group
 * @param {Group[]} all
 * @returns {string} its name for people: that of its API, unless v2 has several groups
 */
export function labelOf({ name }, all) {
  return name === "flat" ? "v3" : name === "0" && !all.some((g) => g.name === "1") ? "v2" : name;
}

/**
 * @param {Member} member
 * @param {Group} group
 * @returns {"leader" | "follower" | "silent"}
 */
export function roleOf(member, group) {
  if (member.state === "unreachable") return "silent"; // the others may still take it for their leader
  return group.leader === member.id ? "leader" : group.voters.includes(member.id) ? "follower" : "silent";
}
