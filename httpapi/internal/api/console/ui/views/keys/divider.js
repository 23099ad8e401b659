// The bar between the panes, after WAI-ARIA's window splitter.

import { h } from "../../core/dom.js";

// The width of the first pane, in percent.
const [LEAST, USUAL, MOST, STEP] = [20, 36, 70, 2];
let share = USUAL; // it lasts as long as the page

/**
 * @param {HTMLElement} panes gets the width as --share
 * @returns {HTMLElement}
 */
export function divider(panes) {
  const bar = h("div", {
    class: "key-divider", role: "separator", tabindex: 0, title: "Drag to resize",
    "aria-label": "Width of the list", "aria-orientation": "vertical", "aria-valuemin": LEAST, "aria-valuemax": MOST,
  });
  /** @param {number} percent */
  const resize = (percent) => {
    share = Math.min(Math.max(percent, LEAST), MOST);
    panes.style.setProperty("--share", `${share}%`);
    bar.setAttribute("aria-valuenow", share.toFixed());
  };
  bar.onpointerdown = (event) => event.button || bar.setPointerCapture(event.pointerId);
  bar.onpointermove = ({ pointerId, clientX }) => {
    const { left, width } = panes.getBoundingClientRect();
    if (bar.hasPointerCapture(pointerId)) resize(100 * (clientX - left - bar.offsetWidth / 2) / width);
  };
  bar.ondblclick = () => resize(USUAL);
  bar.onkeydown = (event) => {
    const wanted = { ArrowLeft: share - STEP, ArrowRight: share + STEP, Home: LEAST, End: MOST, Enter: USUAL }[event.key];
    if (!wanted || event.altKey || event.ctrlKey || event.metaKey) return;
    event.preventDefault();
    resize(wanted);
  };
  resize(share);
  return bar;
}
