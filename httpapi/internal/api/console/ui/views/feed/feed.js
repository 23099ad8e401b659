// The changes below one prefix. A pause stops only the display: the changes are still read, and wait.

import { fill, h, redraw } from "../../core/dom.js";
import { formatCount } from "../../core/format.js";
import { icon } from "../../core/icons.js";
import { badge, empty, messageOf, notice } from "../../core/widgets.js";
import { follow, presentPosition } from "../keys/changes.js";
import { prefixOf } from "../keys/paths.js";
import { elsewhere } from "../users/account.js";
import { MOST_ROWS, changeRow, gapRow } from "./rows.js";

/**
 * @param {import("../../core/api.js").Api} api
 * @param {string} prefix
 * @param {boolean} hidden v2's hidden keys are shown
 * @param {AbortSignal} signal
 * @returns {HTMLElement}
 */
export function feedCard(api, prefix, hidden, signal) {
  /** @type {HTMLElement[]} The rows that are not shown yet, oldest first. */
  let waiting = [];
  let [arrived, shown] = [0, 0]; // changes since the start: all, and those before the pause
  let [started, paused] = [false, false];
  /** @type {unknown} */
  let error;

  const list = h("ol", { class: "feed-list", "aria-label": "Changes, newest first", tabindex: -1 });
  const [state, count, problem, instead] = [h("span", { role: "status" }), h("span", { class: "muted number" }), h("div"), h("div")];
  const pause = h("button", { type: "button", onclick: togglePause });
  const clear = h("button", { type: "button", class: "quiet", onclick: clearRows }, "Clear");

  function togglePause() {
    paused = !paused;
    draw();
  }

  function clearRows() {
    [waiting, arrived, shown] = [[], 0, 0];
    fill(list);
    draw();
  }

  function draw() {
    if (!paused) {
      const hadFocus = list.contains(document.activeElement);
      list.prepend(...waiting.reverse());
      while (list.childElementCount > MOST_ROWS) list.lastChild?.remove();
      if (hadFocus && !list.contains(document.activeElement)) list.focus({ preventScroll: true });
      [waiting, shown] = [[], arrived];
    }
    const dropped = shown - list.querySelectorAll("li:not(.feed-gap)").length;
    redraw(pause, icon(paused ? "play" : "pause"), paused ? "Resume" : "Pause");
    redraw(state, error !== undefined ? badge("warn", "Reconnecting") : paused ? badge("plain", "Paused") : started && badge("good", "Live"));
    redraw(count, formatCount(shown, "change"), dropped > 0 && `, the oldest ${formatCount(dropped)} dropped`, arrived > shown && `; ${formatCount(arrived - shown)} new`);
    redraw(problem, error !== undefined && notice("warn", messageOf(error)));
    redraw(instead, !list.firstChild && error === undefined && (started
      ? empty("No changes yet", `Each write in ${api} appears here as it happens.`, elsewhere(api, "feed"))
      : h("p", { class: "empty" }, "Loading…")));
  }

  /** @param {HTMLElement[]} rows */
  function add(rows) {
    waiting = waiting.concat(rows).slice(-MOST_ROWS);
    draw();
  }

  /** @type {(change: import("../keys/changes.js").Change) => boolean} */
  const isShown = ({ entry }) => (api === "v3"
    ? entry.key.startsWith(prefix) // a browser takes the prefix "." for the empty one
    : hidden || !entry.key.includes("/_", prefixOf(api, prefix).length - 1));

  follow(api, prefix, {
    values: true,
    async restart(until) {
      const position = await presentPosition(api, prefix, until);
      const rows = started ? [gapRow()] : [];
      started = true;
      add(rows);
      return position;
    },
    apply(all) {
      const changes = all.filter(isShown);
      arrived += changes.length;
      add(changes.slice(-MOST_ROWS).map((change) => changeRow(api, change)));
    },
    report(failure) {
      error = failure;
      draw();
    },
  }, signal);
  draw();
  return h("section", { class: "card feed" },
    h("div", { class: "card-header" }, h("div", { class: "row" }, state, count), h("div", { class: "row" }, clear, pause)), problem, list, instead);
}
