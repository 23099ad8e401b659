// The figures at the top of the cluster view, and the list of certificates.

import { printable } from "../../core/bytes.js";
import { h } from "../../core/dom.js";
import { formatBytes, formatCount, formatDuration, formatTime } from "../../core/format.js";
import { nameOf } from "../../core/report.js";
import { badge, card, table } from "../../core/widgets.js";

/** @typedef {import("../../core/report.js").Report} Report */
/** @typedef {[value: string, detail: string, tone?: string | false]} Figure */

/** @type {Record<string, string>} */
const KINDS = { certificate: "certificate", intermediate: "intermediate CA", ca: "CA", "extra-ca": "CA", crl: "revocation list" };

/**
 * @param {Report} report
 * @param {boolean} stale whether later polls have failed
 * @returns {HTMLElement}
 */
export function summary(report, stale) {
  const archived = archive(report);
  /** @type {Record<string, Figure>} */
  const figures = {
    Health: stale ? ["Unknown", "Status is unavailable"] : health(report), Size: size(report),
    ...(archived ? { Archive: stale ? ["Unknown", "Status is unavailable"] : archived } : { "Last backup": backup(report) }), Certificates: expiry(report),
  };
  return h("dl", { class: "figures" }, Object.entries(figures).map(([name, [value, detail, tone]]) =>
    h("div", { class: `card ${tone || ""}` }, h("dt", {}, name), h("dd", {}, h("strong", {}, value), h("small", {}, detail)))));
}

/**
 * @param {number} voters
 * @param {number} reachable
 * @returns {number} how many more may fail; below 0 there is no quorum
 */
export function spare(voters, reachable) {
  return reachable - Math.floor(voters / 2) - 1;
}

/**
 * @param {Report} report
 * @returns {Figure}
 */
function health({ quorum, findings }) {
  if (!quorum.ok) return ["No quorum", `${quorum.reachable} of ${formatCount(quorum.voters, "voting member")} reachable`, "bad"];
  const left = spare(quorum.voters, quorum.reachable);
  const problems = findings.filter((f) => f.severity === "problem").length;
  const detail = left > 0 ? `Survives the loss of ${formatCount(left, "member")}` : "Cannot tolerate a failure";
  return problems > 0 ? [formatCount(problems, "problem"), detail, "warn"] : ["Healthy", detail, "good"];
}

/**
 * @param {Report} report
 * @returns {Figure}
 */
function size({ members }) {
  const figures = members.flatMap((m) => m.figures ?? []);
  if (figures.length === 0) return ["Unknown", "No member has responded"];
  return [formatBytes(Math.max(...figures.map((f) => f.sizeBytes))), `${formatBytes(Math.min(...figures.map((f) => f.diskFreeBytes)))} free on the fullest disk`];
}

/**
 * @param {Report} report
 * @returns {Figure}
 */
function backup({ members, time }) {
  const [newest] = members.flatMap((m) => (m.figures?.backup ? { ...m.figures.backup, by: nameOf(m) } : []))
    .sort((a, b) => (b.last ?? "").localeCompare(a.last ?? ""));
  if (!newest) return members.some((m) => m.name && !m.figures) ? ["Unknown", "Some members did not respond"] : ["None", "No backup is scheduled"];
  const detail = `Every ${span(newest.intervalSeconds)}, by ${newest.by}`;
  if (!newest.last) return ["None yet", detail, "warn"];
  const age = -secondsTo(newest.last, time);
  return [`${span(age)} ago`, detail, age > 2 * newest.intervalSeconds && "warn"];
}

/**
 * @param {Report} report
 * @returns {Figure | undefined} the age of the freshest archive, which is what the loss of all machines would cost
 */
function archive({ members }) {
  const all = members.flatMap((m) => (m.figures?.archive ? { ageSeconds: Infinity, ...m.figures.archive, by: nameOf(m) } : []));
  if (all.length === 0) return undefined;
  const { ageSeconds, by } = all.reduce((a, b) => (b.ageSeconds < a.ageSeconds ? b : a)), late = all.filter((a) => a.late).map((a) => a.by);
  const detail = late.length > 0 ? `Overdue on ${late.join(", ")}` : `Continuous, by ${by}`;
  return ageSeconds < Infinity ? [`${span(ageSeconds)} old`, detail, late.length > 0 && "warn"] : ["None yet", detail, "warn"];
}

/**
 * @param {Report} report
 * @returns {Figure}
 */
function expiry(report) {
  const all = certificates(report), first = all.find((c) => !c.automatic);
  if (!first) return all.length > 0 ? ["Automatic", "Nothing to renew"] : ["None", "TLS is off"];
  return [first.left, `${first.use} of ${first.users.length > 1 ? formatCount(first.users.length, "member") : first.users[0]}`, first.tone];
}

/**
 * @param {Report} report
 * @returns {HTMLElement | false}
 */
export function certificatesCard(report) {
  const rows = certificates(report).map((c) => [
    h("span", { class: "mono" }, printable(c.subject)), c.use, c.users.join(", "),
    c.automatic || h("div", { class: "row" }, formatTime(new Date(c.expires)), badge(c.tone || "plain", c.left)),
  ]);
  return rows.length > 0 && card("Certificates", null, table(["Subject", "Use", "Members", "Expires"], rows));
}

/**
 * @param {Report} report
 * @returns {{subject: string, expires: string, use: string, left: string, automatic: string | false, tone: "bad" | "warn" | false, users: string[]}[]}
 *   each once, however many members use it; the first expires first
 */
function certificates({ members, time }) {
  const all = new Map();
  for (const member of members) {
    for (const { side, kind, subject, expires, soon, renews } of member.figures?.certificates ?? []) {
      const use = `${side === "peer" ? "Peer" : "Client"} ${KINDS[kind] ?? kind}`;
      const seconds = secondsTo(expires, time);
      const automatic = !soon && (renews ? "Renewed automatically" : expires.startsWith("9999-") && "Never"); // RFC 5280 §4.1.2.5
      const key = [automatic || expires, use, subject].join();
      const users = [...(all.get(key)?.users ?? []), nameOf(member)];
      all.set(key, { subject, expires, use, users, automatic, left: seconds < 0 ? "Expired" : `${span(seconds)} left`, tone: seconds < 0 ? "bad" : soon && "warn" });
    }
  }
  return [...all.keys()].sort().map((key) => all.get(key));
}

/**
 * @param {string} time
 * @param {string} now by the member's clock, because the browser's may be wrong
 * @returns {number}
 */
function secondsTo(time, now) {
  return (Date.parse(time) - Date.parse(now)) / 1000;
}

/**
 * @param {number} seconds
 * @returns {string} such as "6h 30m" or "364 days"
 */
function span(seconds) {
  return seconds < 2 * 86400 ? formatDuration(seconds).replace(/ 0.$/, "") : formatCount(Math.floor(seconds / 86400), "day");
}
