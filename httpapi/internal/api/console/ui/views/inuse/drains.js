// Drained hosts: their notices, and the buttons that begin and end a drain.

import { fetchJSON, hasStatus } from "../../core/api.js";
import { printable, toBytes } from "../../core/bytes.js";
import { secondsSince } from "../../core/clock.js";
import { h } from "../../core/dom.js";
import { formatCount, formatDuration } from "../../core/format.js";
import { mayBelow } from "../../core/session.js";
import { field, notice, table } from "../../core/widgets.js";
import { actionButton, pathOf, short } from "./parts.js";

/** @typedef {{host: string, reason: string, user: string, since: string}} Drain */
/** @typedef {{drain?: Drain, instances: {service: string, id: string, address: string, weight: number, down: boolean}[]}} Host with the weights that apply without a drain */

const LONGEST_REASON = 256; // bytes, as service.MaxReasonBytes
const MOST_LISTED = 200;
const V3_INSTANCES_SERVE = 105; // the error code of a drain that has succeeded in v2

/** @type {(host: string) => Promise<Host>} */
export const readHost = (host) => fetchJSON({ path: pathOf("drains", host) });

/** @type {(since: string) => string} in whole minutes after the first, so that a page does not change with every poll */
export function ageOf(since) {
  const seconds = secondsSince(since);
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
    describe: async () => describeHost(await readHost(host), "Its instances get back the weights that they would have without the drain."),
    call: () => ({ method: "DELETE", path: pathOf("drains", host) }),
  }, refresh)));
}

/**
 * @param {string} host
 * @param {() => void} refresh
 * @returns {HTMLElement}
 */
export function drainHostButton(host, refresh) {
  const reason = h("input", { type: "text" }), force = h("input", { type: "checkbox" });
  reason.oninput = () => {
    const size = toBytes(reason.value).length;
    reason.setCustomValidity(size > LONGEST_REASON ? `The reason has ${size} bytes, and can have up to ${LONGEST_REASON}.` : "");
  };
  return actionButton({
    action: "Drain host", title: `Drain the host ${short(host)}`,
    content: [
      field("Reason", reason, `Other operators see it. It can have up to ${LONGEST_REASON} bytes.`),
      h("label", {}, force, "Drain even if a service would have no serving instance left"),
    ],
    call: () => ({ method: "PUT", path: pathOf("drains", host), json: { reason: reason.value, force: force.checked } }),
    describe: async () => describeHost(await readHost(host), "The v2 instances of all services on this host get no traffic until you undrain it, even if they restart."),
    recover(error) {
      if (hasStatus(error, 409) && error.body.errorCode === V3_INSTANCES_SERVE) return { warning: error.body.cause };
      throw error;
    },
  }, refresh);
}

/** @type {(host: Host, effect: string) => import("../../core/dom.js").Child} */
function describeHost({ drain, instances }, effect) {
  const rows = instances.slice(0, MOST_LISTED).map(({ service, address, weight, down }) =>
    [short(service), [h("span", { class: "mono" }, short(address)), down && h("small", {}, " down")], weight]);
  return [
    h("p", {}, effect),
    drain && notice("info", "The host is drained", drain.user && ` by ${printable(drain.user)}`, drain.reason ? `: ${printable(drain.reason)}` : "."),
    rows.length > 0 ? h("div", { class: "affected", tabindex: 0 }, table(["Service", "Address", "Weight"], rows)) : h("p", { class: "muted" }, "You can see no v2 instance on this host."),
    instances.length > MOST_LISTED && h("small", {}, `The first ${MOST_LISTED} of ${formatCount(instances.length)} instances are listed.`),
  ];
}
