// The leases of v3, and the keys of one. A lease is named by its ID in hex, as in etcdctl.

import { fetchJSON } from "../../core/api.js";
import { fromBase64, toKey } from "../../core/bytes.js";
import { h } from "../../core/dom.js";
import { formatCount, formatDuration } from "../../core/format.js";
import { href } from "../../core/router.js";
import { empty } from "../../core/widgets.js";
import { ROWS, select } from "./list.js";
import { figures, keyLink, pageLink, timeLeft } from "./parts.js";

const KEEP = 30_000; // how long the list keeps a row, which costs a request
const AT_ONCE = 4;

/** @type {(call: string, json: object, signal: AbortSignal) => Promise<any>} */
const ask = (call, json, signal) => fetchJSON({ method: "POST", path: `v3/lease/${call}`, json }, signal);

/** @type {(base64: string) => string} */
const keyOf = (base64) => toKey(fromBase64(base64));

/**
 * @param {string} name
 * @param {AbortSignal} signal
 * @returns {Promise<{left: number, granted: number, keys: string[]}>} left is negative if it has ended; the keys are in base64
 */
async function readLease(name, signal) {
  const lease = await ask("timetolive", { ID: String(BigInt.asIntN(64, BigInt(`0x${name}`))), keys: true }, signal);
  return { left: Number(lease.TTL ?? 0), granted: Number(lease.grantedTTL ?? 0), keys: lease.keys ?? [] };
}

/** @type {import("./parts.js").Use} */
export const leases = {
  id: "leases",
  title: "Leases",
  list() {
    /** @type {Map<string, {granted: number, count: number, first?: string, read: number}>} */
    const known = new Map();
    return {
      noun: "lease", filter: "ID", columns: ["Lease", "Granted TTL", "Keys", "First key"],
      async read(cursor, signal) {
        /** @type {{ID: string}[]} */
        const all = (await ask("leases", {}, signal)).leases ?? [];
        const items = select(all.map(({ ID }) => BigInt.asUintN(64, BigInt(ID)).toString(16).padStart(16, "0")).sort(), cursor, String);
        for (const [name, { read }] of known) if (performance.now() - read > KEEP) known.delete(name);
        const missing = items.slice(0, ROWS).filter((name) => !known.has(name));
        while (missing.length > 0) {
          await Promise.all(missing.splice(0, AT_ONCE).map(async (name) => {
            const { granted, keys } = await readLease(name, signal);
            known.set(name, { granted, count: keys.length, first: keys[0], read: performance.now() });
          }));
        }
        return { items };
      },
      row(name) {
        const { granted = 0, count = 0, first } = known.get(name) ?? {};
        return [h("span", { class: "mono" }, pageLink("leases", name)), formatDuration(granted), formatCount(count), first && keyLink("v3", keyOf(first))];
      },
      none: () => empty("No v3 leases"),
    };
  },
  page(name) {
    const suffix = `/${name.replace(/^0+/, "").toLowerCase()}`; // of the key with which a lease contends for a lock
    let ended = false;
    return {
      noun: "key", filter: "key", columns: ["Key", ""],
      async read(cursor, signal) {
        if (!/^[\da-f]{1,16}$/i.test(name)) throw new Error("A lease ID must have 1 to 16 hexadecimal digits");
        const { left, granted, keys } = await readLease(name, signal);
        ended = left < 0;
        return { items: select(keys.map(keyOf).sort(), cursor, String), above: !ended && figures({ "Time left": timeLeft(left), "Granted TTL": formatDuration(granted) }) };
      },
      row: (key) => [keyLink("v3", key),
        key.endsWith(suffix) && h("a", { class: "button", href: href("in-use", { api: "v3", lock: key.slice(0, -suffix.length) }) }, "Show the lock")],
      none: () => empty(ended ? "The lease has expired, was revoked, or never existed" : "No keys are attached to this lease"),
    };
  },
};
