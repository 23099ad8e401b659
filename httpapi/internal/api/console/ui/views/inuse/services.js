// Services, and the instances of one.

import { fetchJSON } from "../../core/api.js";
import { printable } from "../../core/bytes.js";
import { openDialog } from "../../core/dialog.js";
import { h } from "../../core/dom.js";
import { formatCount, formatTime } from "../../core/format.js";
import { callers, mayBelow } from "../../core/session.js";
import { badge, empty, field, notice } from "../../core/widgets.js";
import { looksSecret, mask } from "../value/secrets.js";
import { ageOf, drainHostButton, drainNotice, mayDrainHosts, readHost } from "./drains.js";
import { select } from "./list.js";
import { actionButton, alarming, figures, keyLink, noneYet, pageLink, pathOf, readOnly, short, timeLeft, wholeText } from "./parts.js";

/** @typedef {import("../../core/api.js").Api} Api */
/** @typedef {{id: string, address: string, host: string, weight: number, tags: string[], meta: Record<string, string>, ttl?: number, api?: Api, down?: Outage}} Instance */
/** @typedef {{reason: string, output?: string, since: string}} Outage */
/** @typedef {Instance & {onDrainedHost: boolean}} Row */
/** @typedef {import("./drains.js").Drain} Drain */
/** @typedef {{name: string, instances: Instance[], down?: Instance[]}} Service */

const MOST_SKIPPED = 20;

// Without auth in v2, the list is for the users of v3, even where --unprotected-api opens the keys of v2.
/** @type {(path: string, signal?: AbortSignal) => Promise<any>} */
const read = (path, signal) => fetchJSON({ path, query: { down: true }, as: callers.v2.enabled ? "v2" : "v3" }, signal);

/** @type {(instances: Instance[]) => number} */
const serving = (instances) => instances.filter(({ weight }) => weight > 0).length;

/** @type {(instance: Instance) => string[]} */
const pairs = ({ meta }) => Object.entries(meta).map((pair) => pair.join("="));

/** @type {(instances: Instance[]) => Instance[]} */
const byAddress = (instances) => instances.map((one) => ({ one, key: sortKey(one.address) }))
  .sort((a, b) => Number(a.key > b.key) - Number(a.key < b.key)).map(({ one }) => one);

/**
 * @param {string} address
 * @returns {string} a text in which all numbers have one width, so that 10.0.0.9 comes before 10.0.0.10
 */
function sortKey(address) {
  return address.replace(/\[([\da-f:]+)\]|\d+/gi, (number, /** @type {string | undefined} */ ipv6) => {
    if (!ipv6) return number.padStart(10, "0");
    const [head, tail] = `${ipv6.toLowerCase()}::`.split("::").map((half) => half.split(":").filter(Boolean));
    const zeros = Array(Math.max(8 - head.length - tail.length, 0)).fill("");
    return `[${[...head, ...zeros, ...tail].map((group) => group.padStart(4, "0")).join("")}`;
  });
}

/** @type {import("./parts.js").Use} */
export const services = {
  id: "services",
  title: "Services",
  list: () => ({
    noun: "service", filter: "name or address", columns: ["Service", "Instances", "Serving", "Draining", "Down"],
    async read(cursor, signal, refresh) {
      /** @type {{services: Service[], skipped: Skipped, drains?: Drain[]}} */
      const { services: all, skipped, drains = [] } = await read("v2/services", signal);
      all.sort((a, b) => urgency(b) - urgency(a));
      return {
        items: select(all, cursor, ({ name, instances, down = [] }) => [name, ...[...instances, ...down].map(({ address }) => address)].join("\n")),
        above: [...drains.map((drain) => drainNotice(drain, refresh)), ...all.flatMap((one) => evaders(one, drains)).slice(0, MOST_SKIPPED)],
        below: leftOut(skipped),
      };
    },
    row: (/** @type {Service} */ { name, instances, down = [] }) => [pageLink("services", name), formatCount(instances.length),
      serving(instances) ? formatCount(serving(instances)) : badge("bad", "0"), alarming("warn", formatCount(instances.length - serving(instances))),
      alarming("bad", formatCount(down.length))],
    none: () => noneYet("services", "No service is registered", "register web 10.0.0.5:8080"),
  }),
  page: (name) => ({
    noun: "instance", filter: "address or tag", columns: ["Address", "State", "Weight", "TTL", "Tags", ""],
    async read(cursor, signal, refresh) {
      /** @type {Service & {skipped: Skipped, drains?: Drain[]}} */
      const { instances, down = [], skipped, drains = [] } = await read(pathOf("services", name), signal);
      const servingCount = serving(instances);
      const rows = [...byAddress(down), ...byAddress(instances)].map((one) => ({ ...one, onDrainedHost: drains.some(({ host }) => host === one.host) }));
      return {
        items: select(rows, cursor, (one) => [one.id, one.address, ...one.tags, ...pairs(one)].join("\n")),
        above: [figures({ Serving: servingCount, Draining: instances.length - servingCount, Down: down.length }),
          ...drains.filter(({ host }) => rows.some((one) => one.host === host)).map((drain) => drainNotice(drain, refresh)),
          ...evaders({ name, instances }, drains).slice(0, MOST_SKIPPED), readOnly(`/services/${name}`, "drain an instance")],
        below: leftOut(skipped),
      };
    },
    row: (/** @type {Row} */ one, refresh) => [
      [keyLink(one.api ?? "v2", `/services/${name}/${one.down ? "_down/" : ""}${one.id}`, one.address), one.api === "v3" && h("small", {}, " in v3")],
      stateOf(one), one.weight, !one.down && timeLeft(one.ttl),
      [...one.tags.map((tag) => badge("info", printable(tag))),
        ...Object.entries(one.meta).map(([label, text]) => badge("plain", looksSecret(label, text) ? [short(label), "=", mask()] : short(`${label}=${text}`)))],
      one.api !== "v3" && actions(name, one, refresh)],
    none: () => empty("The service has no instances"),
  }),
};

/** @type {(service: Service) => number} services with only down instances come first, and then those with some */
const urgency = ({ instances, down }) => (down ? 1 + Number(serving(instances) === 0) : 0);

/** @type {(instance: Instance) => import("../../core/dom.js").Child} */
function stateOf({ address, weight, down }) {
  if (!down) return badge(weight ? "good" : "warn", weight ? "Serving" : "Draining");
  return [badge("bad", "Down"), " ", h("small", { title: `Since ${formatTime(new Date(down.since))}` }, `for ${ageOf(down.since)}`),
    h("div", { class: "reason" }, printable(down.reason)), down.output && outputButton(address, down.output)];
}

/** @type {(address: string, output: string) => HTMLElement} the cause may be anywhere in a check's output, so it is shown whole or not at all */
function outputButton(address, output) {
  const onclick = () => openDialog({ title: `The output of the check of ${short(address)}`, content: wholeText(output), wide: true });
  return h("button", { "data-about": address + output, onclick }, "Show the output");
}

/** @type {(service: Service, drains: Drain[]) => HTMLElement[]} a notice for each instance that serves on a drained host */
const evaders = ({ name, instances }, drains) => instances.filter((one) => one.weight > 0 && drains.some(({ host }) => host === one.host))
  .map(({ address }) => notice("bad", `The instance ${short(address)} of ${short(name)} gets traffic although its host is drained.`));

/**
 * @param {string} service
 * @param {Row} row of v2
 * @param {() => void} refresh
 * @returns {HTMLElement | false}
 */
function actions(service, row, refresh) {
  const isHeld = row.onDrainedHost && row.weight === 0; // a new weight would have no effect yet
  return mayBelow("v2", "write", `/services/${service}`) && h("div", { class: "actions" },
    !isHeld && actionButton((row.weight ? draining : undraining)(service, row), refresh),
    row.host && !row.onDrainedHost && mayDrainHosts() && drainHostButton(row.host, refresh),
    row.down && actionButton({
      action: "Remove", title: `Remove ${short(row.address)}`,
      content: h("p", {}, "The instance is no longer shown as down, and its weight is forgotten. It can still register again."),
      call: () => ({ method: "DELETE", path: pathOf("services", service, row.id, "down") }),
    }, refresh));
}

/** @typedef {{key: string, reason: string, cause?: string, api?: Api}[]} Skipped */

/**
 * @param {Skipped} skipped
 * @returns {HTMLElement[]}
 */
function leftOut(skipped) {
  return skipped.slice(0, MOST_SKIPPED).map(({ key, reason, cause, api = "v2" }) =>
    notice("warn", keyLink(api, key), `${api === "v3" ? " in v3" : ""} is ignored: ${printable(cause ? `${reason}. Cause: ${cause}` : reason)}`));
}

/** @type {(service: string, row: Row) => import("./parts.js").Action} */
function draining(service, { id, address }) {
  return {
    action: "Drain", title: `Drain ${short(address)}`,
    async describe() {
      /** @type {Service} */
      const { instances, down = [] } = await read(pathOf("services", service));
      const now = [...instances, ...down].find((one) => one.id === id && one.api !== "v3");
      if (!now) return notice("warn", "The instance is no longer registered.");
      const servesAlone = serving(instances) === 1 && now.weight > 0 && !now.down;
      return [
        h("p", {}, `The instance's weight changes from ${now.weight} to 0, so clients stop choosing it. It stays registered, and remains drained when it renews its registration. You enter the weight again when you undrain it.`),
        servesAlone && notice("warn", `This is the last serving instance of ${short(service)}. After the drain, clients will find none.`),
      ];
    },
    call: () => ({ method: "PATCH", path: pathOf("services", service, id), json: { weight: 0 } }),
  };
}

/** @type {(service: string, row: Row) => import("./parts.js").Action} */
function undraining(service, { id, address, host }) {
  const input = h("input", { type: "number", min: 1, max: 255, value: 1, required: true });
  return {
    action: "Undrain", title: `Undrain ${short(address)}`,
    content: field("Weight", input, "The instance's share of the traffic."),
    call: () => ({ method: "PATCH", path: pathOf("services", service, id), json: { weight: input.valueAsNumber } }),
    // The list tells of drained hosts only to a user who may read all services.
    async describe() {
      const { drain, instances } = host ? await readHost(host) : { drain: undefined, instances: [] };
      const weight = instances.find((one) => one.service === service && one.id === id)?.weight;
      if (weight) input.defaultValue = String(weight); // this does not replace what the user has typed
      if (!drain) return weight ? notice("warn", `The instance has the weight ${weight} again.`) : h("p", {}, "The instance's previous weight was not saved.");
      return notice("warn", `The host ${short(host)} is drained, so the instance gets no traffic until the host is undrained. `,
        weight ? `It then gets back the weight ${weight}, unless you enter another one.` : "It then gets the weight that you enter.");
    },
  };
}
