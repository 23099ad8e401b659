// The pane that shows one key.

import { printable } from "../../core/bytes.js";
import { fill, h } from "../../core/dom.js";

/**
 * @param {HTMLElement} root
 * @param {{api: import("../../core/api.js").Api, key: string, params: import("../../core/router.js").Params}} shown
 * @param {AbortSignal} _signal
 * @returns {{refresh: () => void, update: (params: import("../../core/router.js").Params) => void}}
 */
export function mountValue(root, { key }, _signal) {
  fill(root, h("div", { class: "card-header" }, h("h2", {}, printable(key))));
  return { refresh() {}, update() {} };
}
