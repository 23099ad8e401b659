// The History page: the changes in a directory, or its keys at a point in time. The directory may have been deleted since.

import { hasStatus } from "../../core/api.js";
import { printable } from "../../core/bytes.js";
import { fill, h } from "../../core/dom.js";
import { icon } from "../../core/icons.js";
import { go, href } from "../../core/router.js";
import { mayBelow, readable } from "../../core/session.js";
import { markSpaces } from "../../core/spaces.js";
import { empty, errorNotice, field, linkGroup, notice, pageHeader } from "../../core/widgets.js";
import { breadcrumbs } from "../keys/controls.js";
import { readPage } from "../keys/pages.js";
import { clean, nameIn } from "../keys/paths.js";
import { startOf, withApi } from "../keys/place.js";
import { noAccess } from "../users/account.js";
import { below } from "../value/dumpfile.js";
import { keyInput, typedKey } from "../value/fields.js";
import { concealed } from "../value/secrets.js";
import { summaryOf, viewer } from "../value/viewer.js";
import { batchNotice, changesCard } from "./changes.js";
import { findMoment, formatMoment, queryAt, unknownNotices, zoneName } from "./moment.js";
import { rollBack } from "./rollback.js";

/** @typedef {import("../../core/api.js").Api} Api */

const ROWS = 100; // read at a time

/** @type {typeof errorNotice} v2's fixed messages speak of forms and events; its cause says what is available */
const failure = (error, retry) => errorNotice((hasStatus(error, 400) && error.body.cause) || error, retry);

/** @type {import("../../core/router.js").Mount} */
export function mount(root, params, signal) {
  // The link in the sidebar has no parameters, and leads to where Keys opens. Other links without an API mean v2.
  if (Object.keys(params).length) show(root, params.api === "v3" ? "v3" : "v2", params, signal);
  else withApi("past", params, () => signal.aborted, (api) => show(root, api, params, signal));
}

/** @type {(root: HTMLElement, api: Api, params: import("../../core/router.js").Params, signal: AbortSignal) => void} */
function show(root, api, params, signal) {
  const dir = clean(api, below(params.dir ?? startOf(api))), { at } = params;
  const path = keyInput(dir), time = h("input", { value: at, placeholder: "For example, 10m", autocomplete: "off", autocapitalize: "off" });
  const form = h("form", { class: "row past-form" }, field("Directory", path), field("Time", time), h("button", {}, "Show"),
    h("small", {}, `To view the keys at a point in time, enter for example 10m, 2d, 14:02 or 2026-12-29 14:02 (time zone ${zoneName()}), `,
      `or ${api === "v2" ? "an index" : "a revision"}. Leave the time empty to list the changes.`));
  const result = h("div");
  path.required = false; // the root of v3 has no name
  form.onsubmit = (event) => {
    event.preventDefault();
    const address = href("past", { api, dir: typedKey(api, path), at: time.value.trim() || undefined });
    if (address === location.hash) load(); // "10m" is a later moment now
    else go(address);
  };
  const apiSwitch = linkGroup("API", ["v2", "v3"].map((other) => [other, href("past", { api: other }), other === api]), "segments");
  fill(root, pageHeader("History", apiSwitch, h("a", { class: "button", href: href("keys", { api, dir }) }, icon("back"), "Back to the keys")), form, result);
  load();

  /** @returns {Promise<unknown>} */
  async function load() {
    if (!mayBelow(api, "read", dir)) return fill(result, readable(api).length ? denied(api) : noAccess(api, "keys"));
    if (!at) return fill(result, changesCard(api, dir, signal));
    fill(result, h("p", { class: "empty" }, "Loading…"));
    return fill(result, await findMoment(api, dir, at, signal).then((moment) => listing(api, dir, moment, signal), failure));
  }
}

/** @type {(api: Api) => HTMLElement} leads to the directories that the user may read */
function denied(api) {
  const dirs = readable(api).map(({ key }) => clean(api, below(key))).filter((dir) => mayBelow(api, "read", dir));
  return empty("You do not have permission to read all keys in this directory",
    dirs.length > 0 && h("p", {}, "You can open the history of:"),
    ...dirs.map((dir) => h("p", {}, h("a", { class: "mono", href: href("past", { api, dir }) }, printable(dir)))));
}

/** @type {(api: Api, dir: string, moment: import("./moment.js").Moment, signal: AbortSignal) => HTMLElement} */
function listing(api, dir, moment, signal) {
  /** @type {(other: string) => string} names the moment itself, since an age would drift */
  const link = (other) => href("past", { api, dir: other, at: moment.time ?? moment.position });
  const rows = h("div", { class: "import-changes past-rows", tabindex: -1 }), end = h("div"), gaps = h("div", { class: "stack", hidden: true });
  /** @type {import("./moment.js").Gap[]} */
  const allUnknown = [];
  const rollBackButton = h("button", { class: "primary", hidden: true, onclick: () => rollBack(api, dir, moment) }, "Roll back…");
  readMore();
  if (api === "v2" && !moment.time) batchNotice(dir, moment.position, signal).then((warning) => warning && gaps.before(warning));
  return h("section", { class: "card" },
    h("div", { class: "card-header" }, h("nav", { class: "crumbs", "aria-label": "Directory" }, breadcrumbs({ api, dir }, link)), rollBackButton),
    h("div", { class: "card-body stack" }, notice("info", `Showing the keys at ${formatMoment(api, moment)}`), gaps, rows, end));

  /** @param {string} [after] the last key that is listed */
  async function readMore(after) {
    if (end.contains(document.activeElement)) rows.focus({ preventScroll: true });
    fill(end, h("p", { class: "muted" }, "Loading…"));
    try {
      const only = api === "v2" && { encoding: "base64", hidden: true, maxBytes: 4 << 20 };
      const { entries, next, missing, unknown = [] } = await readPage(api, dir, { ...queryAt(api, moment), after, limit: ROWS, keysOnly: false, ...only }, signal);
      allUnknown.push(...unknown);
      fill(gaps, unknownNotices(allUnknown, "not shown"));
      gaps.hidden = !allUnknown.length;
      rows.append(...entries.map(row));
      rollBackButton.hidden = !rows.firstChild || !mayBelow(api, "write", dir);
      fill(end, next ? h("button", { onclick: () => readMore(next) }, "Show more")
        : !rows.firstChild && gaps.hidden && empty(missing ? "The directory did not exist at that time" : "The directory was empty at that time"));
    } catch (error) {
      fill(end, failure(error, () => readMore(after)));
    }
  }

  /** @type {(entry: import("../keys/pages.js").Entry) => HTMLElement} */
  function row({ key, value }) {
    const name = h("span", { class: "mono" }, nameIn(api, dir, key) ? markSpaces(nameIn(api, dir, key)) : h("i", {}, "(the prefix itself)"));
    if (!value) return h("a", { href: link(key) }, icon("folder"), name);
    const details = h("details", {}, h("summary", {}, icon("file"), name, h("small", { class: "clip" }, summaryOf(key, value))));
    details.addEventListener("toggle", () => details.append(concealed(key, [value], () => viewer(value, "Value"))), { once: true });
    return details;
  }
}
