// Locks and elections, and the holders and waiters of one.

import { fetchJSON } from "../../core/api.js";
import { h } from "../../core/dom.js";
import { formatCount } from "../../core/format.js";
import { mayBelow } from "../../core/session.js";
import { badge, empty, notice } from "../../core/widgets.js";
import { readLine } from "./contenders.js";
import { select } from "./list.js";
import { actionButton, byName, figures, keyLink, noneYet, pageLink, pathOf, readOnly, short, timeLeft, valueOf } from "./parts.js";

/** @typedef {import("./contenders.js").Contender} Contender */
/** @typedef {Contender & {place: number}} Placed 0 for a holder, and from 1 for the waiters */

const MOST = 1000; // names in one read, and waiters on a lock's page

const NO_BREAK = "Break is offered only for v2 locks directly in /locks. To break this one, open the holder's key and delete it. " +
  "That does not stop the holder's process, which can keep writing unless its writes check its fencing token.";

/** @type {(one: Contender) => string} */
const who = (one) => valueOf(one) || one.id;

/** @type {import("./parts.js").Use} */
export const locks = {
  id: "locks",
  title: "Locks",
  list: () => ({
    ...byName("locks", MOST), noun: "lock", columns: ["Lock", "Holders", "Waiting"],
    row: ({ name, holderCount, waiterCount }) => [pageLink("locks", name), formatCount(holderCount), formatCount(waiterCount)],
    none: () => noneYet("locks", "No locks found", "lock migration"),
  }),
  page: (name) => linePage("v2", "Holder", (signal) => fetchJSON({ path: pathOf("locks", name), query: { limit: MOST } }, signal), {
    id: "locks", name, action: "Break", what: "the lock", loses: "loses the lock immediately, and the next waiter acquires it",
  }),
};

/** @type {import("./parts.js").Use} */
export const elections = {
  id: "elections",
  title: "Elections",
  list: () => ({
    ...byName("elections", MOST), noun: "election", columns: ["Election", "Leader", "Candidates"],
    row: ({ name, leader, candidates }) => [pageLink("elections", name), leader ? h("span", { class: "mono" }, short(who(leader))) : "none", formatCount(candidates)],
    none: () => noneYet("elections", "No elections found", "elect scheduler node-1"),
  }),
  page: (name) => linePage("v2", "Leader", async (signal) => {
    const { leader, candidates } = await fetchJSON({ path: pathOf("elections", name) }, signal);
    return candidates > 1 ? readLine("v2", `/elections/${name}`, signal) : { holders: leader ? [leader] : [], waiters: [], waiterCount: 0 };
  }, { id: "elections", name, action: "Remove", what: "the leader of", loses: "stops being the leader immediately, and the next candidate takes over" }),
};

/**
 * @param {import("../../core/api.js").Api} api
 * @param {string} dir
 * @returns {import("./list.js").List<Placed>} the page of a lock or an election that was found by its directory
 */
export function lockAt(api, dir) {
  const [, id, name] = (api === "v2" && /^\/([^/]+)\/([^/]+)$/.exec(dir)) || [];
  const use = [locks, elections].find((one) => one.id === id);
  if (use) return use.page(name);
  return linePage(api, "Holder", (signal) => readLine(api, dir, signal));
}

/** @typedef {{id: string, name: string, action: string, what: string, loses: string}} Ending how a holder is removed, and the words for it */

/**
 * @param {import("../../core/api.js").Api} api
 * @param {string} holder what the first is called
 * @param {(signal: AbortSignal) => Promise<import("./contenders.js").Line>} read
 * @param {Ending} [ending]
 * @returns {import("./list.js").List<Placed>}
 */
function linePage(api, holder, read, ending) {
  const dir = `/${ending?.id}/${ending?.name}`;
  return {
    noun: "contender", filter: "value", columns: ["Value", "State", "Token", "TTL", ""],
    async read(cursor, signal) {
      const { holders, waiters, waiterCount } = await read(signal);
      const line = [...holders.map((one) => ({ ...one, place: 0 })), ...waiters.map((one, i) => ({ ...one, place: i + 1 }))];
      const limit = /\.limit-(\d+)$/.exec(holders[0]?.key ?? "")?.[1];
      return {
        items: select(line, cursor, who),
        above: [
          figures({ [`${holder}s`]: limit ? `${holders.length} of ${limit}` : holders.length, Waiting: waiterCount }),
          waiters.length === MOST && waiterCount > MOST && notice("info", `Only the first ${formatCount(MOST)} waiters are listed.`),
          ending ? readOnly(dir, `remove a ${holder.toLowerCase()}`) : holders.length > 0 && notice("plain", NO_BREAK)],
      };
    },
    row: (one, refresh) => [
      keyLink(api, one.key, who(one)), one.place ? badge("plain", `Waiting ${one.place}`) : badge("good", holder), one.token, timeLeft(one.ttl),
      ending && !one.place && mayBelow("v2", "write", dir) && actionButton(removal(ending, one), refresh)],
    none: () => empty(`No ${holder.toLowerCase()} in ${api}`),
  };
}

/**
 * @param {Ending} ending
 * @param {Contender} holder
 * @returns {import("./parts.js").Action} that names the holder's id, and so cannot hit a successor
 */
function removal({ id, name, action, what, loses }, holder) {
  return {
    action, danger: true, title: `${action} ${what} ${short(name)}`,
    content: [
      h("p", {}, h("code", {}, short(who(holder))), ` ${loses}.`),
      notice("warn", "This does not stop its process, which keeps running until it notices the loss, at the latest on its next renewal. ",
        `Until then, both it and its successor can write, unless its writes check its fencing token, ${holder.token}.`)],
    call: () => ({ method: "DELETE", path: pathOf(id, name, holder.id) }),
  };
}
