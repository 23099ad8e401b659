import { fill } from "../../core/dom.js";
import { pageHeader } from "../../core/widgets.js";

/** @type {import("../../core/router.js").Mount} */
export function mount(root) {
  fill(root, pageHeader("Cluster"));
}
