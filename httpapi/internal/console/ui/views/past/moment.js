// Turns a typed time into an index or a revision. The server parses it, but does not know the browser's time zone.

import { hasStatus, keyPath, send } from "../../core/api.js";
import { printable } from "../../core/bytes.js";
import { formatTime } from "../../core/format.js";
import { notice } from "../../core/widgets.js";

/** @typedef {import("../../core/api.js").Api} Api */
/** @typedef {{position: number, time?: string}} Moment an index or a revision, and in RFC 3339 the time that chose it */

const MINUTE = 60_000, DAY = 1440 * MINUTE;
const WITHOUT_ZONE = /^(?:(\d{4}-\d\d-\d\d)[T ])?(\d\d?:\d\d)(:\d\d(?:[.,]\d+)?)?$/i;

/** @type {(date: Date) => string} the browser's offset from UTC at that date, such as "+02:00" */
function offsetAt(date) {
  const behind = date.getTimezoneOffset();
  return (behind > 0 ? "-" : "+") + new Date(Math.abs(behind) * MINUTE).toISOString().slice(11, 16);
}

/** @type {(text: string) => string} gives a time of day today's date and the browser's zone, where it lacks them */
export function withZone(text) {
  const [, day = formatTime(new Date()).slice(0, 10), clock, seconds = ""] = WITHOUT_ZONE.exec(text) ?? [];
  if (!clock) return text;
  const wall = `${day}T${clock.padStart(5, "0")}${seconds.replace(",", ".")}`, near = Date.parse(`${wall}Z`);
  if (Number.isNaN(near)) return text; // the server says what is wrong
  // Date would silently choose an offset where daylight saving time begins or ends.
  const candidates = [...new Set([near - DAY, near + DAY].map((time) => wall + offsetAt(new Date(time))))];
  const valid = candidates.filter((time) => time.endsWith(offsetAt(new Date(time))));
  if (valid.length === 1) return valid[0];
  throw new Error(`${text} ${valid.length ? "is ambiguous" : "does not exist"}, because the clocks were changed. Use ${candidates.join(" or ")}.`);
}

/** @type {(api: Api, dir: string, text: string, signal: AbortSignal) => Promise<Moment>} a bare number is an index or a revision */
export async function findMoment(api, dir, text, signal) {
  if (/^[1-9]\d{0,15}$/.test(text)) return { position: Number(text) };
  const query = { atTime: withZone(text), prefix: api === "v3", keysOnly: true, limit: 1, partial: api === "v2" || undefined };
  const { headers } = await send({ path: keyPath(api, dir), query }, signal).catch((error) => (hasStatus(error, 404) ? error : Promise.reject(error)));
  const time = headers.get("X-Witan-Time");
  if (!time) throw new Error("The member that answers runs an older release, which cannot go back by time. Enter an index instead.");
  return { position: Number(headers.get(api === "v2" ? "X-Etcd-Index" : "X-Witan-Revision")), time };
}

/** @type {(api: Api, moment: Moment) => import("../../core/router.js").Query} with a quorum, a member of v2 that lags catches up first */
export const queryAt = (api, { position }) => (api === "v2" ? { atIndex: position, quorum: true, partial: true } : { revision: position });

/** @type {(api: Api, moment: Moment) => string} such as "2026-03-01 14:05:09 +01:00 (index 41)" */
export function formatMoment(api, { position, time }) {
  const number = `${api === "v2" ? "index" : "revision"} ${position}`;
  return time ? `${formatTime(new Date(time))} ${offsetAt(new Date(time))} (${number})` : number;
}

/** @type {(keys: Set<string>, fate: string) => HTMLElement | false} */
export const unknownNotice = (keys, fate) =>
  keys.size > 0 && notice("warn", `Keys whose past is unknown are ${fate}, at or below: ${printable([...keys].join(", "))}`);
