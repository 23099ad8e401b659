// Services, and the instances of one.

import { fetchJSON } from "../../core/api.js";
import { printable } from "../../core/bytes.js";
import { h } from "../../core/dom.js";
import { formatCount } from "../../core/format.js";
import { callers, mayBelow } from "../../core/session.js";
import { badge, empty, field, notice } from "../../core/widgets.js";
import { looksSecret, mask } from "../value/secrets.js";
import { select } from "./list.js";
import { actionButton, alarming, figures, keyLink, noneYet, pageLink, pathOf, readOnly, short, timeLeft } from "./parts.js";

/** @typedef {import("../../core/api.js").Api} Api */
/** @typedef {{id: string, address: string, weight: number, tags: string[], meta: Record<string, string>, ttl?: number, api?: Api}} Instance */
/** @typedef {{name: string, instances: Instance[]}} Service */

const MOST_SKIPPED = 20;

// Without auth in v2, the list is for the users of v3, even where --unprotected-api opens the keys of v2.
/** @type {(path: string, signal: AbortSignal) => Promise<any>} */
const read = (path, signal) => fetchJSON({ path, as: callers.v2.enabled ? "v2" : "v3" }, signal);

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
    noun: "service", filter: "name or address", columns: ["Service", "Instances", "Serving", "Draining"],
    async read(cursor, signal) {
      /** @type {{services: Service[], skipped: Skipped}} */
      const all = await read("v2/services", signal);
      const items = select(all.services, cursor, ({ name, instances }) => [name, ...instances.map(({ address }) => address)].join("\n"));
      return { items, below: leftOut(all.skipped) };
    },
    row: (/** @type {Service} */ { name, instances }) => [pageLink("services", name), formatCount(instances.length),
      serving(instances) ? formatCount(serving(instances)) : badge("bad", "0"), alarming("warn", formatCount(instances.length - serving(instances)))],
    none: () => noneYet("services", "No service is registered", "register web 10.0.0.5:8080"),
  }),
  page: (name) => ({
    noun: "instance", filter: "address or tag", columns: ["Address", "State", "Weight", "TTL", "Tags", ""],
    async read(cursor, signal) {
      /** @type {Service & {skipped: Skipped}} */
      const { instances, skipped } = await read(pathOf("services", name), signal);
      return {
        items: select(byAddress(instances), cursor, (one) => [one.id, one.address, ...one.tags, ...pairs(one)].join("\n")),
        above: [figures({ Serving: serving(instances), Draining: instances.length - serving(instances) }), readOnly(`/services/${name}`, "drain an instance")],
        below: leftOut(skipped),
      };
    },
    row: (/** @type {Instance} */ one, refresh) => [
      [keyLink(one.api ?? "v2", `/services/${name}/${one.id}`, one.address), one.api === "v3" && h("small", {}, " in v3")],
      badge(one.weight ? "good" : "warn", one.weight ? "Serving" : "Draining"), one.weight, timeLeft(one.ttl),
      [...one.tags.map((tag) => badge("info", printable(tag))),
        ...Object.entries(one.meta).map(([label, text]) => badge("plain", looksSecret(label, text) ? [short(label), "=", mask()] : short(`${label}=${text}`)))],
      one.api !== "v3" && mayBelow("v2", "write", `/services/${name}`) && actionButton(weighing(name, one), refresh)],
    none: () => empty("The service has no instances"),
  }),
};

/** @typedef {{key: string, reason: string, cause?: string, api?: Api}[]} Skipped */

/**
 * @param {Skipped} skipped
 * @returns {HTMLElement[]}
 */
function leftOut(skipped) {
  return skipped.slice(0, MOST_SKIPPED).map(({ key, reason, cause, api = "v2" }) =>
    notice("warn", keyLink(api, key), `${api === "v3" ? " in v3" : ""} is ignored: ${printable(cause ? `${reason}. Cause: ${cause}` : reason)}`));
}

/**
 * @param {string} service
 * @param {Instance} instance
 * @returns {import("./parts.js").Action} that drains or undrains it
 */
function weighing(service, { id, address, weight }) {
  const input = h("input", { type: "number", min: 1, max: 255, value: 1, required: true });
  const action = weight ? "Drain" : "Undrain";
  return {
    action, title: `${action} ${short(address)}`,
    content: weight
      ? h("p", {}, `The instance's weight changes from ${weight} to 0, so clients stop choosing it. It stays registered, and remains drained when it renews its registration.`)
      : field("Weight", input, "The instance's share of the traffic. Its previous weight was not saved."),
    call: () => ({ method: "PATCH", path: pathOf("services", service, id), json: { weight: weight ? 0 : input.valueAsNumber } }),
  };
}
