// The part of a dialog that describes what an action would do now, for actions whose request has no condition.

import { fill, h } from "./dom.js";
import { errorNotice } from "./widgets.js";

/**
 * @param {() => import("./dom.js").Child | Promise<import("./dom.js").Child>} describe asked at once, and again by check
 * @returns {{element: HTMLElement, loaded: Promise<unknown>, check: () => Promise<void>}} check throws unless the user has seen what describe says now
 */
export function preview(describe) {
  const element = h("div", { class: "stack", role: "status" }, h("p", { class: "muted" }, "Loading…"));
  let isShown = false, hasChanged = false;
  const loaded = show().catch((error) => isShown || fill(element, errorNotice(error)));
  return { element, loaded, check };

  /** @returns {Promise<void>} */
  async function show() {
    fill(element, await describe());
    isShown = true;
  }

  /** @returns {Promise<void>} */
  async function check() {
    const seen = isShown ? element.textContent : undefined;
    await show();
    if (seen === undefined) throw new Error("Nothing was changed yet. Check the details above, and confirm again.");
    // It asks again only once, or an action on something that keeps changing could never be confirmed.
    if (seen === element.textContent || hasChanged) return;
    hasChanged = true;
    throw new Error("Nothing was changed, because the details above are different now. Check them, and confirm again.");
  }
}
