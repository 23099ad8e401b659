// Drained hosts: their notices, and the buttons that begin and end a drain.

import { printable } from "../../core/bytes.js";
import { h } from "../../core/dom.js";
import { formatDuration } from "../../core/format.js";
import { mayBelow } from "../../core/session.js";
import { field, notice } from "../../core/widgets.js";
import { actionButton, pathOf, short } from "./parts.js";

/** @typedef {{host: string, reason: string, user: string, since: string}} Drain */

/** @type {(since: string) => string} in whole minutes after the first, so that a page does not change with every poll */
export function ageOf(since) {
  const seconds = (Date.now() - Date.parse(since)) / 1000;
  return seconds < 60 ? "less than a minute" : formatDuration(seconds - seconds % 60).replace(/ 0s$/, "");
}

export const mayDrainHosts = () => mayBelow("v2", "write", "/services");

/**
 * @param {Drain} drain
 * @param {() => void} refresh
 * @returns {HTMLElement}
 */
export function drainNotice({ host, reason, user, since }, refresh) {
  const text = `${host} was drained ${ageOf(since)} ago${user && ` by ${user}`}${reason && `: ${reason}`}`;
  return notice("warn", h("div", { class: "drain" }, h("span", {}, printable(text)), mayDrainHosts() && actionButton({
    action: "Undrain host", title: `Undrain the host ${short(host)}`,
    content: h("p", {}, "Its instances get back the weights that they would have without the drain."),
    call: () => ({ method: "DELETE", path: pathOf("drains", host) }),
  }, refresh)));
}

/**
 * @param {string} host
 * @param {() => void} refresh
 * @returns {HTMLElement}
 */
export function drainHostButton(host, refresh) {
  const reason = h("input", { type: "text", maxlength: 256 }), force = h("input", { type: "checkbox" });
  return actionButton({
    action: "Drain host", title: `Drain the host ${short(host)}`,
    content: [
      h("p", {}, "The instances of all services on this host get no traffic until you undrain it, even if they restart."),
      field("Reason", reason, "Other operators see it."),
      h("label", {}, force, "Drain even if a service would have no serving instance left"),
    ],
    call: () => ({ method: "PUT", path: pathOf("drains", host), json: { reason: reason.value, force: force.checked } }),
  }, refresh);
}
