// The table of members, and the removal of one.

import { send } from "../../core/api.js";
import { printable } from "../../core/bytes.js";
import { curlButton } from "../../core/curl.js";
import { openDialog } from "../../core/dialog.js";
import { h } from "../../core/dom.js";
import { formatBytes, formatCount } from "../../core/format.js";
import { icon } from "../../core/icons.js";
import { labelOf, nameOf, pollNow, roleOf } from "../../core/report.js";
import { rootApi } from "../../core/session.js";
import { badge, card, notice, table, toast } from "../../core/widgets.js";
import { addMember } from "./add.js";
import { spare } from "./summary.js";

/** @typedef {import("../../core/report.js").Report} Report */
/** @typedef {import("../../core/report.js").Member} Member */

/** @type {Record<string, [import("../../core/widgets.js").Tone, string]>} */
const STATES = {
  ready: ["good", "Ready"], unready: ["warn", "Not ready"], unreachable: ["bad", "Unreachable"],
  unstarted: ["plain", "Not started"],
  silent: ["bad", "Not responding"], unknown: ["plain", "Unknown"],
};

/** @type {Report} the one that is drawn; buttons outlive the report that made them */
let latest;

/**
 * @param {Member} member
 * @returns {[import("../../core/widgets.js").Tone, string]}
 */
export function stateOf(member) {
  return STATES[member.state] ?? ["plain", member.state];
}

/**
 * @param {Report} last
 * @param {string} [silent] the id of the member that does not respond to the page
 * @returns {Report} without the states and leaders, which may have changed since
 */
export function withoutStates(last, silent) {
  const members = last.members.map((m) => ({ ...m, state: m.id === silent ? "silent" : "unknown", reason: undefined }));
  return { ...last, members, groups: [] };
}

/**
 * @param {Report} report
 * @returns {HTMLElement}
 */
export function membersCard(report) {
  latest = report;
  const rows = report.members.map((m) => [
    [h("div", { class: "row" }, h("strong", { title: `ID ${m.id}` }, nameOf(m)),
      leaderBadge(m, report), m.id === report.self && badge("plain", "this member"), m.isLearner && badge("info", "learner")),
    h("small", {}, printable(m.clientURLs[0] ?? m.peerURLs[0]))],
    [badge(...stateOf(m)), m.reason && h("small", { class: "reason" }, m.reason)],
    ...figuresOf(m),
    buttons(m, report),
  ]);
  return card("Members", null, h("div", { class: "members" }, table(["Name", "State", "Version", "Lag", "Size", "Memory", ...(rootApi() ? [""] : [])],
    rows.map((cells) => (rootApi() ? cells : cells.slice(0, -1))))));
}

/**
 * @param {Member} member
 * @param {Report} report
 * @returns {HTMLElement | false} each group has a leader of its own, so it names the groups unless the member leads all
 */
function leaderBadge(member, { groups }) {
  const led = groups.filter((group) => roleOf(member, group) === "leader");
  if (led.length === groups.length) return led.length > 0 && badge("good", "leader");
  return led.length > 0 && badge("good", "leader of ", led.length > 2 ? formatCount(led.length, "group") : led.map((group) => labelOf(group, groups)).join(", "));
}

/**
 * @param {Member} member
 * @returns {(string | HTMLElement)[]}
 */
function figuresOf({ figures }) {
  if (!figures) return ["–", "–", "–", "–"];
  const numbers = [formatCount(figures.lag), formatBytes(figures.sizeBytes), formatBytes(figures.memoryBytes)];
  return [printable(figures.version), ...numbers.map((text) => h("span", { class: "number" }, text))];
}

/**
 * @param {Member} member
 * @param {Report} report
 * @returns {(HTMLElement | false)[]}
 */
function buttons(member, { quorum }) {
  const own = { class: "quiet", "data-id": member.id };
  return [
    !member.name && h("button", { ...own, onclick: () => addMember(member) }, icon("terminal"), "How to start"),
    (quorum.voters > 1 || !votes(member)) &&
      h("button", { ...own, "aria-label": `Remove ${nameOf(member)}`, title: "Remove", onclick: () => removeMember(member.id) }, icon("trash")),
  ];
}

/**
 * @param {Member} member
 * @returns {boolean}
 */
function votes(member) {
  return !member.isLearner && member.state !== "unstarted";
}

/** @param {string} id */
function removeMember(id) {
  const member = /** @type {Member} */ (latest.members.find((m) => m.id === id));
  const call = { method: "DELETE", path: `v2/members/${id}`, as: rootApi() };
  openDialog({
    title: `Remove ${nameOf(member)}?`,
    content: [
      member.name !== "" && h("p", {}, "The member will stop, and cannot rejoin this cluster with its old data."),
      id === latest.self && notice("warn", "This member is serving the console. Unless you use a gateway, open the console on another member afterwards."),
    ],
    describe: () => effectOnQuorum(latest.members.find((m) => m.id === id) ?? member, latest.quorum),
    action: "Remove",
    danger: true,
    aside: curlButton(() => call),
    submit: async () => {
      await send(call);
      toast(`Removed ${nameOf(member)}`);
      pollNow();
    },
  });
}

/**
 * @param {Member} member
 * @param {Report["quorum"]} quorum
 * @returns {HTMLElement} what removing the member does to it
 */
function effectOnQuorum(member, quorum) {
  if (!quorum.ok) return notice("bad", "You cannot remove a member without a quorum. Start the unavailable members, or run witan recover.");
  if (!votes(member)) return notice("info", "It is not a voting member, so the quorum does not change.");
  const voters = quorum.voters - 1;
  const reachable = quorum.reachable - (member.state === "unreachable" ? 0 : 1);
  const left = spare(voters, reachable);
  const after = `That leaves ${formatCount(voters, "voting member")}, with a quorum of ${reachable - left}. `;
  if (left < 0) return notice("bad", after, `Only ${reachable} can be reached, so the cluster would lose its quorum.`);
  if (left === 0) return notice("warn", after, "If one more member fails, the cluster will lose its quorum.");
  return notice("info", after, `The cluster still survives the loss of ${formatCount(left, "member")}.`);
}
