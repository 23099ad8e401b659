// The picture of who leads which raft group: a box for each member, with a tile for its replica of each group.

import { h, svg } from "../../core/dom.js";
import { labelOf, nameOf, roleOf } from "../../core/report.js";
import { stateOf } from "./members.js";

/** @typedef {import("../../core/report.js").Report} Report */
/** @typedef {import("../../core/report.js").Group} Group */

const GAP = 12; // between boxes, and inside their edges
const HEAD = 40; // above the tiles
const SPACE = 4; // between tiles

/** @returns {HTMLElement[]} */
export function legend() {
  return Object.entries({ leader: "leader", follower: "follower", silent: "non-voting or unreachable" }).map(([role, text]) => h("small", { class: `key ${role}` }, text));
}

/**
 * @param {Report} report
 * @param {number} width in pixels
 * @returns {SVGElement}
 */
export function leaderPicture({ members, groups }, width) {
  const [tileWidth, tileHeight] = groups.length > 8 ? [30, 22] : [56, 40];
  const rows = Math.ceil(members.length / Math.max(Math.floor((width + GAP) / (groups.length > 8 ? 160 : 140)), 1));
  const columns = Math.ceil(members.length / rows);
  const boxWidth = Math.min((width + GAP) / columns - GAP, groups.length > 8 ? width : 400);
  const perRow = Math.max(Math.min(Math.floor((boxWidth - 2 * GAP + SPACE) / (tileWidth + SPACE)), groups.length), 1);
  const step = (boxWidth - 2 * GAP + SPACE) / perRow;
  const boxHeight = HEAD + Math.ceil(groups.length / perRow) * (tileHeight + SPACE) - SPACE + GAP;
  /** @type {(group: Group) => string} */
  const label = (group) => labelOf(group, groups);

  const boxes = members.map((member, i) => {
    const name = [...nameOf(member)];
    const room = Math.floor((boxWidth - 44) / 8.5);
    const tiles = groups.map((group, j) => {
      const [x, y, role] = [GAP + (j % perRow) * step, HEAD + Math.floor(j / perRow) * (tileHeight + SPACE), roleOf(member, group)];
      return svg("g", { class: role },
        svg("rect", { x, y, width: step - SPACE, height: tileHeight, rx: 5 }),
        svg("text", { x: x + (step - SPACE) / 2, y: y + tileHeight / 2 }, label(group)));
    });
    return svg("g", { transform: `translate(${(i % columns) * (boxWidth + GAP)} ${Math.floor(i / columns) * (boxHeight + GAP)})` },
      svg("rect", { class: "box", width: boxWidth, height: boxHeight, rx: 9 }),
      svg("circle", { class: stateOf(member)[0], cx: GAP + 4, cy: 21, r: 4 }),
      svg("text", { class: "name", x: GAP + 16, y: 21 }, name.length > room ? `${name.slice(0, room - 1).join("")}…` : name.join("")),
      tiles);
  });

  const leaderless = groups.filter((group) => !members.some((member) => roleOf(member, group) === "leader"));
  const sentences = members.map((member) => `${nameOf(member)} leads ${groups.filter((g) => roleOf(member, g) === "leader").map(label).join(", ") || "no group"}.`);
  if (leaderless.length > 0) sentences.push(`Without a leader: ${leaderless.map(label).join(", ")}.`);
  const height = rows * (boxHeight + GAP) - GAP;
  return svg("svg", { class: `leaders${groups.length > 8 ? " dense" : ""}`, viewBox: `0 0 ${width} ${height}`, role: "img", "aria-label": sentences.join(" ") }, boxes);
}
