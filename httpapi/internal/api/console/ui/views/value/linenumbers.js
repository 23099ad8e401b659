// Shows line numbers beside a plain text area, which keeps the browser's own undo and input methods.

import { h } from "../../core/dom.js";

/** @type {(text: string) => number} */
function countLines(text) {
  let lines = 1;
  for (let at = text.indexOf("\n"); at >= 0; at = text.indexOf("\n", at + 1)) lines++;
  return lines;
}

/** @type {(area: HTMLTextAreaElement, lines: number) => number} in pixels */
function lineHeight(area, lines) {
  const style = getComputedStyle(area);
  if (area.scrollHeight <= area.clientHeight) return parseFloat(style.lineHeight);
  // On a zoomed page the browser rounds each line's height, and that error would add up in a long file.
  const padding = parseFloat(style.paddingTop) + parseFloat(style.paddingBottom);
  return (area.scrollHeight - padding) / lines;
}

/** @type {(area: HTMLTextAreaElement) => HTMLElement} the area with its numbers. It turns off wrapping, so that each line is one row */
export function withLineNumbers(area) {
  const numbers = h("div");
  const gutter = h("div", { class: "line-numbers", "aria-hidden": "true" }, numbers);
  let lines = countLines(area.value);
  area.wrap = "off";
  area.addEventListener("input", () => {
    lines = countLines(area.value);
    draw();
  });
  area.addEventListener("scroll", draw);
  new ResizeObserver(() => requestAnimationFrame(draw)).observe(area); // draw can resize the area, which an observer may not
  return h("div", { class: "numbered" }, gutter, area);

  /** Draws only the numbers in view, because a value can have a million lines. */
  function draw() {
    if (!area.isConnected) return;
    const height = lineHeight(area, lines);
    const above = Math.max(Math.floor(area.scrollTop / height) - 1, 0); // one more shows in the top padding
    const shown = Math.min(Math.ceil(area.clientHeight / height) + 2, lines - above);
    numbers.textContent = Array.from({ length: shown }, (_, row) => above + row + 1).join("\n");
    numbers.style.translate = `0 ${above * height - area.scrollTop}px`;
    gutter.style.setProperty("--digits", String(String(lines).length));
  }
}
