// Icons, as strokes on a grid of 24 by 24.

import { svg } from "./dom.js";

const PATHS = {
  alert: "M12 4 2.5 20h19ZM12 10v4.5m0 2.7v.1",
  back: "m14 6-6 6 6 6",
  bars: "M4 6h16M4 12h10M4 18h5",
  book: "M12 6.5C10 5 7 4.5 3.5 5v13c3.5-.5 6.5 0 8.5 1.5 2-1.5 5-2 8.5-1.5V5C17 4.5 14 5 12 6.5Zm0 0v13",
  check: "m5 12.5 4.5 4.5L19 7.5",
  chevron: "m10 6 6 6-6 6",
  clock: "M3 12a9 9 0 1 0 18 0 9 9 0 0 0-18 0Zm9-5v5l3 2",
  close: "m6 6 12 12M18 6 6 18",
  cluster: "M9.5 3.5h5v5h-5Zm-6.5 12h5v5H3Zm13 0h5v5h-5ZM10.5 8.5l-4 7m7-7 4 7M8 18h8",
  copy: "M9 9h11v11H9Zm6-3V4H4v11h2",
  download: "M12 4v11m-4.5-4 4.5 4.5 4.5-4.5M5 20h14",
  edit: "m4 20 1-4.5L16.5 4 20 7.5 8.5 19ZM14 6.5l3.5 3.5",
  enter: "M14 4h6v16h-6M3 12h11m-4-4 4 4-4 4",
  file: "M6 3h8l4 4v14H6Zm8 0v4h4",
  folder: "M3 5.5h6l2 2.5h10v11H3Z",
  key: "M3.5 15.5a4.5 4.5 0 1 0 9 0 4.5 4.5 0 0 0-9 0Zm7.7-3.2L20 3.5m-3.5 3.5 3 3",
  leave: "M10 4H4v16h6m0-8h11m-4-4 4 4-4 4",
  lock: "M5 11h14v9.5H5Zm3 0V7.5a4 4 0 0 1 8 0V11",
  moon: "M20 14.5A8.5 8.5 0 1 1 9.5 4 7 7 0 0 0 20 14.5Z",
  move: "M4 12h15m-5.5-6 6 6-6 6",
  pause: "M8.5 5v14m7-14v14",
  play: "M7 5v14l12-7Z",
  plus: "M12 5v14M5 12h14",
  pulse: "M2.5 12h4l3-7.5 5 15 3-7.5h4",
  search: "M4 10.5a6.5 6.5 0 1 0 13 0 6.5 6.5 0 0 0-13 0Zm11.2 4.7L20 20",
  sun: "M8 12a4 4 0 1 0 8 0 4 4 0 0 0-8 0Zm4-9v1.5m0 15V21M3 12h1.5m15 0H21M5.6 5.6l1.1 1.1m10.6 10.6 1.1 1.1m0-12.8-1.1 1.1M6.7 17.3l-1.1 1.1",
  terminal: "m5 7 5 5-5 5m8 1h6",
  trash: "M4 7h16M9 7V4h6v3M6 7l1 13h10l1-13",
  upload: "M12 16V5M7.5 9 12 4.5 16.5 9M5 20h14",
  user: "M8 8a4 4 0 1 0 8 0 4 4 0 0 0-8 0ZM4.5 20.5c1-7 14-7 15 0",
};

/** @typedef {keyof typeof PATHS} IconName */

/**
 * @param {IconName} name
 * @returns {SVGElement} a decoration, which screen readers skip
 */
export function icon(name) {
  return svg("svg", { class: "icon", viewBox: "0 0 24 24", "aria-hidden": true }, svg("path", { d: PATHS[name] }));
}
