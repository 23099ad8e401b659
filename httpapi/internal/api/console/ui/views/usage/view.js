// What fills the cluster and who loads it, as two tabs.

import { fill, h, redraw } from "../../core/dom.js";
import { href } from "../../core/router.js";
import { errorNotice, linkGroup, pageHeader } from "../../core/widgets.js";
import { showApiSwitch } from "../keys/controls.js";
import { withApi } from "../keys/place.js";
import { loadCard } from "./load.js";
import { sizes } from "./sizes.js";

/** @type {import("../../core/router.js").Mount} */
export function mount(root, params, signal) {
  const apis = h("div"), tabs = h("div"), problem = h("div"), content = h("div", { class: "stack usage" });
  let life = new AbortController();

  /** @param {import("../../core/router.js").Params} now */
  function update(now) {
    life.abort();
    const until = (life = new AbortController()).signal, isLoad = now.tab === "load";
    /** @type {(error?: unknown) => void} */
    const report = (error) => redraw(problem, Boolean(error) && errorNotice(error));
    report();
    if (content.contains(document.activeElement)) root.focus({ preventScroll: true });
    apis.hidden = isLoad;
    redraw(tabs, linkGroup("Usage", [["Size", href("usage"), !isLoad], ["Load", href("usage", { tab: "load" }), isLoad]]));
    fill(content, isLoad ? loadCard(report, until) : h("p", { class: "empty" }, "Counting…"));
    if (isLoad) return;
    withApi("usage", now, () => until.aborted, async (api) => {
      showApiSwitch(apis, "usage", api);
      const parts = await sizes(api, now, () => update(now), until).catch((error) => void (until.aborted || report(error)));
      if (!until.aborted) fill(content, parts);
    });
  }

  fill(root, pageHeader("Usage", apis), tabs, problem, content);
  signal.addEventListener("abort", () => life.abort());
  update(params);
  return { update };
}
