// The cluster view: lays out the parts, and draws them again after each report.

import { fill, h, redraw } from "../../core/dom.js";
import { icon } from "../../core/icons.js";
import { followReports, nameOf } from "../../core/report.js";
import { rootApi } from "../../core/session.js";
import { badge, card, empty, errorNotice, notice, pageHeader } from "../../core/widgets.js";
import { addMember } from "./add.js";
import { downloadBackup } from "./backup.js";
import { graphs } from "./graphs.js";
import { leaderPicture, legend } from "./leaders.js";
import { membersCard, withoutStates } from "./members.js";
import { certificatesCard, summary } from "./summary.js";
import { Samples } from "./traffic.js";

/** @typedef {import("../../core/report.js").Report} Report */

/** @type {import("../../core/router.js").Mount} */
export function mount(root, _params, signal) {
  const [status, top, picture, bottom] = [h("div"), h("div", { class: "cluster-parts" }), h("div"), h("div", { class: "cluster-parts" })];
  const leaders = card("Leaders", legend(), h("div", { class: "card-body" }, picture));
  const body = h("div", { class: "cluster-parts", hidden: true }, top, leaders, bottom);
  const samples = new Samples();
  /** @type {Report | undefined} */
  let shown;

  fill(root,
    pageHeader("Cluster", rootApi() && [
      h("button", { onclick: downloadBackup }, icon("download"), "Backup"),
      h("button", { onclick: () => addMember() }, icon("plus"), "Add member"),
    ]),
    fill(status, empty("Loading the cluster status…")), body);

  const drawLeaders = () => shown && !leaders.hidden && redraw(picture, leaderPicture(shown, picture.clientWidth));
  addEventListener("resize", drawLeaders, { signal });
  followReports(({ report, error, silent }) => {
    redraw(status, Boolean(error) && failure(error, Boolean(report), silent));
    if (!report) return;
    shown = report;
    samples.add(report);
    body.hidden = false;
    leaders.hidden = Boolean(error);
    const members = membersCard(error ? withoutStates(report, silent?.id) : report);
    const urgent = report.findings.some((f) => f.severity !== "note"); // then they come first
    redraw(top, summary(report, Boolean(error)), h("div", { hidden: !urgent }, urgent && findingsCard(report)), members, graphs(samples.points));
    redraw(bottom, !urgent && findingsCard(report), certificatesCard(report));
    drawLeaders();
  }, { asUser: true, signal });
}

/**
 * @param {unknown} error
 * @param {boolean} stale whether an earlier report is on the page
 * @param {import("../../core/report.js").Member} [silent]
 * @returns {HTMLElement}
 */
function failure(error, stale, silent) {
  return stale ? notice("plain", silent && `${nameOf(silent)} is not responding. `, "This is the last known status. It may be out of date.") : errorNotice(error);
}

/**
 * @param {Report} report
 * @returns {HTMLElement}
 */
function findingsCard({ findings }) {
  const items = findings.map(({ severity, what, advice }) => h("li", {},
    badge(severity === "problem" ? "bad" : severity === "warning" ? "warn" : "info", severity),
    h("div", {}, h("p", {}, what), h("small", {}, advice))));
  return card("Findings", h("small", {}, "Checks from ", h("code", {}, "witanctl doctor")),
    items.length > 0 ? h("ul", { class: "findings" }, items) : empty("No problems found"));
}
