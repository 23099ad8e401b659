// The history of a key: its versions, the diff of two of them, and restore.

import { curlButton } from "../../core/curl.js";
import { fill, h, redraw } from "../../core/dom.js";
import { formatBytes, formatTime } from "../../core/format.js";
import { go } from "../../core/router.js";
import { may } from "../../core/session.js";
import { markedName } from "../../core/spaces.js";
import { badge, empty, errorNotice } from "../../core/widgets.js";
import { diffView } from "./diffview.js";
import { readCall } from "./store.js";
import { PAGE, historyCall, v2Versions, v3Versions } from "./versions.js";

/** @typedef {import("./versions.js").Version} Version */
/** @typedef {import("../../core/router.js").Params} Params */

/**
 * The parameters "from" and "to" name the versions that are compared.
 * @param {import("./panel.js").Panel} panel
 * @param {AbortSignal} signal
 * @returns {{element: HTMLElement, show: (params: Params, changed: boolean) => void}} changed says that there may be new versions
 */
export function historyView({ api, key, link, replace }, signal) {
  let since = "";
  const open = () => (api === "v2" ? v2Versions : v3Versions)(key, signal, (start) => (since = start));
  const unit = api === "v2" ? "Index" : "Revision";
  const loading = h("p", { class: "muted" }, "Loading…");
  const failure = h("div"), list = h("div", { class: "stack" }, loading), bar = h("div", { class: "row spread" }), changes = h("div");
  /** @type {Version[]} one more than is listed, if there is one, so that the last in the list has a diff */
  let versions = [];
  /** @type {Params} */
  let params = {};
  /** @type {AsyncGenerator<Version> | undefined} goes on after versions */
  let older;
  let listed = PAGE, stale = true, busy = false, compared = "", retry = 0;
  const element = h("div", { class: "stack" }, failure, list, bar, changes);
  return {
    element,
    show(next, changed) {
      params = next;
      stale ||= changed;
      load();
    },
  };

  /** @returns {Promise<void>} */
  async function load() {
    if (busy) return;
    busy = true;
    clearTimeout(retry);
    try {
      do {
        if (stale) await loadNewer();
        const lacks = () => [params.from, params.to].some((index) => Number(index) <= (versions.at(-1)?.index ?? 0));
        while (older && (versions.length <= listed || lacks())) {
          const { done, value } = await older.next();
          if (done) older = undefined;
          else versions.push(value);
        }
        listed = Math.max(listed, versions.findIndex((v) => v.index === Number(params.to)) + 1);
        fill(failure);
        draw();
      } while (stale);
    } catch (error) {
      [versions, stale] = [[], true]; // a generator ends with its error
      if (!signal.aborted) fill(failure, errorNotice(error, load));
      loading.remove();
      retry = setTimeout(() => element.isConnected && load(), 3000);
    }
    busy = false;
  }

  /** @returns {Promise<void>} */
  async function loadNewer() {
    stale = false;
    const source = open(), newer = [];
    while (newer.length <= listed) {
      const { done, value } = await source.next();
      if (done) break;
      if (value.index === versions[0]?.index) {
        versions.unshift(...newer);
        return;
      }
      newer.push(value);
    }
    [versions, older] = [newer, source];
  }

  /** Lists another page. */
  function showOlder() {
    listed += PAGE;
    load();
  }

  /** Draws the list, and the diff if other versions are chosen. */
  function draw() {
    const find = (/** @type {string | undefined} */ index) => versions.find((v) => v.index === Number(index));
    const to = find(params.to) ?? versions[0];
    const from = find(params.from) ?? versions[versions.indexOf(to) + 1];
    redraw(list,
      !to ? empty("No history", "The history contains no changes to this key.") : h("nav", { class: "versions", "aria-label": "Versions" },
        versions.slice(0, listed).map((v) => row(v, v === to)),
        versions.length > listed && h("button", { class: "quiet", onclick: showOlder }, "Show older")),
      since !== "" && h("small", {}, `The history is complete since ${since}.`),
      api === "v3" && h("small", {}, "v3 does not record who made a change. Revisions are available back to the last compaction."),
      [params.from, params.to].some((index) => index && !find(index)) && h("small", {}, "This link refers to a version that is not in the history."));
    const choices = versions.filter((v) => v !== to);
    redraw(bar, to && [
      h("label", { class: "row" }, h("h3", {}, `${unit} ${to.index}`), choices.length > 0 && [h("span", { class: "muted" }, "compared with"),
        h("select", { "data-index": to.index, onchange: (event) => go(link({ to: String(to.index), from: event.target.value || undefined })) },
          !versions[versions.indexOf(to) + 1] && h("option", { value: "" }, "nothing"),
          choices.map((v) => h("option", { value: v.index, selected: v === from }, `${v.index} · ${v.action}`)))]),
      h("div", { class: "row", "data-index": to.index },
        curlButton(() => (api === "v2" ? historyCall(key) : readCall(api, key, to.value ? to.index : to.index - 1))),
        may(api, "write", key) && restoreButton(to)),
    ]);
    const pair = `${from?.index} ${to?.index}`;
    if (pair !== compared) fill(changes, to && diffView(key, from?.value, to.value));
    compared = pair;
  }

  /** @type {(chosen: Version) => HTMLElement | undefined} for a deletion, it restores the value that was deleted */
  function restoreButton(chosen) {
    const restored = chosen.value ? chosen : versions[versions.indexOf(chosen) + 1];
    const value = restored?.value;
    if (!value || restored === versions[0]) return undefined;
    return h("button", { class: "primary", title: `Restore the value of ${unit.toLowerCase()} ${restored.index}`, onclick: () => replace("Restore", value) }, "Restore");
  }

  /** @type {(version: Version, chosen: boolean) => HTMLElement} */
  function row({ index, action, value, time, user }, chosen) {
    return h("a", { href: link({ to: String(index), from: undefined }), "aria-current": chosen },
      h("span", { class: "number" }, index),
      h("span", {}, badge(!value ? "bad" : action === "Created" ? "good" : "plain", action)),
      h("span", { class: "clip" }, user && markedName(user)),
      h("span", { class: "muted number" }, time && formatTime(new Date(time))),
      h("span", { class: "muted number" }, value && formatBytes(value.length)));
  }
}
