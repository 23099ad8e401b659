// The control in the sidebar that shows who is signed in.

import { h } from "../../core/dom.js";

/** @returns {HTMLElement} */
export function accountControl() {
  return h("div");
}
