// Turns a typed time into an index or a revision. Only the server parses it, in the browser's time zone.

import { hasStatus, keyPath, send } from "../../core/api.js";
import { printable } from "../../core/bytes.js";
import { formatTime } from "../../core/format.js";
import { notice } from "../../core/widgets.js";

/** @typedef {import("../../core/api.js").Api} Api */
/** @typedef {import("../value/subtree.js").Gap} Gap */
/** @typedef {{position: number, time?: string}} Moment an index or a revision, and in RFC 3339 the time that chose it */

const MINUTE = 60_000;

/** @type {() => string} such as "Europe/Berlin" */
export const zoneName = () => Intl.DateTimeFormat().resolvedOptions().timeZone;

/** @type {(date: Date) => string} the browser's offset from UTC at that date, such as "+02:00" */
function offsetAt(date) {
  const behind = date.getTimezoneOffset();
  return (behind > 0 ? "-" : "+") + new Date(Math.abs(behind) * MINUTE).toISOString().slice(11, 16);
}

/** @type {(api: Api, dir: string, text: string, signal: AbortSignal) => Promise<Moment>} a bare number is an index or a revision */
export async function findMoment(api, dir, text, signal) {
  if (/^[1-9]\d{0,15}$/.test(text)) return { position: Number(text) };
  const query = { atTime: `${text}[${zoneName()}]`, prefix: api === "v3", keysOnly: true, limit: 1, partial: api === "v2" || undefined };
  const { headers } = await send({ path: keyPath(api, dir), query }, signal).catch((error) => (hasStatus(error, 404) ? error : Promise.reject(error)));
  return { position: Number(headers.get(api === "v2" ? "X-Etcd-Index" : "X-Witan-Revision")), time: headers.get("X-Witan-Time") ?? undefined };
}

/** @type {(api: Api, moment: Moment) => import("../../core/router.js").Query} with a quorum, a member of v2 that lags catches up first */
export const queryAt = (api, { position }) => (api === "v2" ? { atIndex: position, quorum: true, partial: true } : { revision: position });

/** @type {(api: Api, moment: Moment) => string} such as "2026-03-01 14:05:09 +01:00 (index 41)" */
export function formatMoment(api, { position, time }) {
  const number = `${api === "v2" ? "index" : "revision"} ${position}`;
  return time ? `${formatTime(new Date(time))} ${offsetAt(new Date(time))} (${number})` : number;
}

/** @type {(gaps: Gap[], cause: string) => string} */
const named = (gaps, cause) => [...new Set(gaps.filter((gap) => gap.cause === cause).map(({ key }) => printable(key)))].join(", ");

/** @type {(gaps: Gap[]) => string} empty unless versions are lost */
export const lossOf = (gaps) => named(gaps, "lost") &&
  `Old values are no longer in the history at or below: ${named(gaps, "lost")}. You can only restore them from a backup or the backup archive; see “witan replay”.`;

/** @type {(gaps: Gap[], fate: string) => HTMLElement[]} */
export function unknownNotices(gaps, fate) {
  const notes = [["unkept", "Keys"], ["expiring", "Expiring keys"]].filter(([cause]) => named(gaps, cause))
    .map(([cause, keys]) => notice("warn", `${keys} without a history for that time are ${fate}, at or below: ${named(gaps, cause)}`));
  return lossOf(gaps) ? [notice("bad", `The history is incomplete. ${lossOf(gaps)}`), ...notes] : notes;
}
