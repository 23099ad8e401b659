// The server's time. An age is measured from a time that a member has recorded, and the browser's clock may be wrong.

let offset = Date.now() - performance.now();

/** @param {Response} response that has just arrived */
export function setClock(response) {
  const time = Date.parse(response.headers.get("Date") ?? "");
  if (!Number.isNaN(time)) offset = time - performance.now();
}

/** @type {(time: string) => number} for a time in RFC 3339, to about a second */
export const secondsSince = (time) => (offset + performance.now() - Date.parse(time)) / 1000;
