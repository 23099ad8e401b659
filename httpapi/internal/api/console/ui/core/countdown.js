// Times to live that count down. One timer serves all that are on the page.

import { h } from "./dom.js";
import { formatDuration } from "./format.js";

/**
 * @param {number} ttl seconds, as the server has just said
 * @returns {number} a deadline on the page's own clock, so that a wrong wall clock does not matter
 */
export function deadlineIn(ttl) {
  return performance.now() + ttl * 1000;
}

/**
 * @param {number} deadline a result of deadlineIn
 * @returns {HTMLElement}
 */
export function countdown(deadline) {
  return h("span", { class: "countdown", role: "timer", title: "Time to live", "data-deadline": Math.round(deadline) }, remaining(deadline));
}

/**
 * @param {number} deadline
 * @returns {string}
 */
function remaining(deadline) {
  return formatDuration((deadline - performance.now()) / 1000);
}

setInterval(() => {
  for (const element of document.querySelectorAll(".countdown")) {
    const text = remaining(Number(element.getAttribute("data-deadline")));
    if (element.textContent !== text) element.textContent = text;
  }
}, 250);
