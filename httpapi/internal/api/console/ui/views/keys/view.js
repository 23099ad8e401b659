// The keys: a list on the left and on the right the selected key or the directory's values. A phone shows one side.

import { printable } from "../../core/bytes.js";
import { fill, h } from "../../core/dom.js";
import { icon } from "../../core/icons.js";
import { mayBelow } from "../../core/session.js";
import { empty } from "../../core/widgets.js";
import { mountValue } from "../value/panel.js";
import { createBrowser } from "./browser.js";
import { jumpForm, markApi, markApisWithKeys, showApiSwitch } from "./controls.js";
import { divider } from "./divider.js";
import { placeHref, placeOf, withApi } from "./place.js";
import { mountTable } from "./table.js";

/** @type {import("../../core/router.js").Mount} */
export function mount(root, params, signal) {
  /** @type {import("./place.js").Place} */
  let place;
  /** @type {ReturnType<typeof mountValue> | undefined} */
  let panel;
  /** @type {ReturnType<typeof mountTable> | undefined} */
  let values;
  let panelLife = new AbortController();
  let latest = params;

  const browser = createBrowser(refreshPanel, (hasKeys) => markApi(apis, place.api, hasKeys), signal);
  const apis = h("div");
  const back = h("a", { class: "button quiet key-back" }, icon("back"), "Back to the list");
  const detail = h("div", { class: "key-detail" });
  const header = h("div", { class: "page-header key-header" },
    h("div", { class: "row" }, h("h1", {}, "Keys"), apis),
    h("div", { class: "row" }, jumpForm(() => place, browser.list), browser.search));
  const panes = h("div", { class: "key-panes" });
  fill(panes, browser.element, divider(panes), detail);

  /** @param {import("./changes.js").Change[]} [changes] */
  function refreshPanel(changes) {
    const { api, key } = place;
    /** @type {(change: import("./changes.js").Change) => boolean | undefined} */
    const concerns = ({ entry, removes }) => entry.key === key || (api === "v2" && removes && key?.startsWith(`${entry.key}/`));
    if (!changes || changes.some(concerns)) panel?.refresh();
    values?.changed(changes);
  }

  /** @param {import("../../core/router.js").Params} now */
  function showKey(now) {
    const { api, key } = place;
    const hadFocus = panes.contains(document.activeElement);
    const card = h("section", { class: "card", "aria-label": key === undefined ? "Values" : "Selected key" });
    panelLife.abort();
    panelLife = new AbortController();
    fill(detail, back, card);
    panes.classList.toggle("with-key", key !== undefined);
    panel = key === undefined ? undefined : mountValue(card, { api, key, params: now }, panelLife.signal);
    values = panel || place.search.q || !mayBelow(api, "read", place.dir) ? undefined : mountTable(card, place, panelLife.signal);
    if (!panel && !values) fill(card, empty("No key selected", "Choose one from the list to see its value and its history."));
    // Only a phone shows the way back, in place of the list.
    if (hadFocus) (panel && back.offsetParent ? back : browser.list).focus({ preventScroll: true });
  }

  /** @param {import("../../core/router.js").Params} now */
  function update(now) {
    latest = now;
    withApi("keys", now, () => latest !== now || signal.aborted, (api) => show(api, now));
  }

  /**
   * @param {import("../../core/api.js").Api} api
   * @param {import("../../core/router.js").Params} now
   */
  function show(api, now) {
    /** @type {typeof place | undefined} */
    const old = place;
    place = placeOf(api, now);
    if (!old) fill(root, header, panes);
    showApiSwitch(apis, "keys", api);
    if (old?.api !== api) markApisWithKeys(apis);
    back.href = placeHref({ ...place, key: undefined });
    document.title = `${printable(place.key ?? place.dir).replace(/^\/?$/, "Keys")} · witan`;
    browser.show(place);
    if (panel && old?.api === api && old.key === place.key) panel.update(now);
    else showKey(now);
  }

  signal.addEventListener("abort", () => panelLife.abort());
  fill(root, h("p", { class: "empty" }, "Loading…"));
  update(params);
  return { update };
}
