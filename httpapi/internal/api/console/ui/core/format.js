// Numbers, sizes and times as people read them.

const numbers = new Intl.NumberFormat("en");

/**
 * @param {number} count
 * @param {string} [noun] in the singular
 * @returns {string} such as "1,200 keys"
 */
export function formatCount(count, noun) {
  return numbers.format(count) + (noun ? ` ${noun}${count === 1 ? "" : "s"}` : "");
}

/**
 * @param {number} bytes
 * @returns {string} such as "1.5 MiB"
 */
export function formatBytes(bytes) {
  const power = Math.min(Math.floor(Math.log2(Math.max(bytes, 1)) / 10), 4);
  const size = bytes / 1024 ** power;
  return `${size.toFixed(power > 0 && size < 10 ? 1 : 0)} ${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
}

/**
 * @param {number} seconds
 * @returns {string} the two largest units, such as "2h 5m"
 */
export function formatDuration(seconds) {
  const s = Math.max(Math.ceil(seconds), 0);
  const parts = [`${Math.floor(s / 86400)}d`, `${Math.floor(s / 3600) % 24}h`, `${Math.floor(s / 60) % 60}m`, `${s % 60}s`];
  const first = parts.findIndex((part) => !part.startsWith("0"));
  return first < 0 ? "0s" : parts.slice(first, first + 2).join(" ");
}

/**
 * @param {Date} date
 * @returns {string} in the browser's time zone, such as "2026-03-01 14:05:09"
 */
export function formatTime(date) {
  return new Date(date.getTime() - date.getTimezoneOffset() * 60_000).toISOString().slice(0, 19).replace("T", " ");
}
