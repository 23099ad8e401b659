// The banner that tells of a lost member, quorum or connection.

import { hasStatus } from "./api.js";
import { h, redraw } from "./dom.js";
import { followReports, nameOf } from "./report.js";
import { messageOf, notice } from "./widgets.js";

/** @typedef {import("./report.js").Report} Report */

/** @param {HTMLElement} banner */
export function watchHealth(banner) {
  let troubled = false;
  followReports(({ report, error }) => {
    const trouble = error ? outage(error, report) : report && troubleIn(report);
    redraw(banner, troubled && trouble); // one bad poll may be an election, or a busy moment
    troubled = Boolean(trouble);
  });
}

/**
 * @param {unknown} error
 * @param {Report} [last]
 * @returns {HTMLElement | undefined}
 */
function outage(error, last) {
  if (hasStatus(error, 429)) return undefined; // a limit: the server runs
  const others = (last?.members ?? []).filter((m) => m.id !== last?.self && m.state === "ready" && /^https?:/.test(m.clientURLs[0]));
  const links = others.map((m, i) => [i > 0 && ", ", h("a", { href: `${m.clientURLs[0]}/ui/${location.hash}` }, nameOf(m))]);
  return notice("bad", h("strong", {}, hasStatus(error, 0) ? "No connection. " : "Service unavailable. "), messageOf(error), ". Retrying automatically.",
    links.length > 0 && h("span", {}, " Other members: ", links));
}

/**
 * @param {Report} report
 * @returns {HTMLElement | undefined}
 */
function troubleIn({ quorum, members }) {
  const ailing = members.filter((m) => m.state === "unreachable" || m.state === "unready");
  const lost = ailing.filter((m) => m.state === "unreachable");
  const details = h("a", { href: "#/cluster" }, "Details");
  if (!quorum.ok) {
    return notice("bad", h("strong", {}, "No quorum. "), `${quorum.reason}. `, lost.length > 0 && `Unavailable: ${lost.map(nameOf).join(", ")}. `,
      "Writes will fail, and the data shown may be stale. ", details);
  }
  if (ailing.length === 0) return undefined;
  return notice("warn",
    ailing.map((m) => [h("strong", {}, nameOf(m), m.state === "unready" ? " is not ready" : " cannot be reached"), `: ${m.reason}. `]),
    "The cluster has a quorum. ", details);
}
