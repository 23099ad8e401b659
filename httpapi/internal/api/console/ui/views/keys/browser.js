// The left pane: one directory or one search, with its breadcrumbs, actions and status.

import { printable } from "../../core/bytes.js";
import { countdown } from "../../core/countdown.js";
import { fill, h, redraw } from "../../core/dom.js";
import { icon } from "../../core/icons.js";
import { go, href } from "../../core/router.js";
import { may, mayBelow } from "../../core/session.js";
import { badge, messageOf, notice } from "../../core/widgets.js";
import { deleteKeys, directoryActions } from "../value/actions.js";
import { draftEvents, draftOf } from "../value/drafts.js";
import { blank } from "./blank.js";
import { breadcrumbs, searchForm } from "./controls.js";
import { openDirectory } from "./directory.js";
import { bindKeyboard } from "./keyboard.js";
import { createList } from "./list.js";
import { clippedName } from "./names.js";
import { ROOT, childOf, nameIn, parentOf, prefixOf } from "./paths.js";
import { dirHref, placeHref } from "./place.js";
import { openSearch } from "./search.js";
import { openReadable } from "./source.js";

/** @typedef {import("./place.js").Place} Place */
/** @typedef {import("./pages.js").Entry} Entry */

/**
 * @param {import("./source.js").Observer["changed"]} changed
 * @param {(hasKeys: boolean | undefined) => void} reportKeys is called when the result of apiHasKeys changes
 * @param {AbortSignal} signal
 */
export function createBrowser(changed, reportKeys, signal) {
  /** @type {Place} */
  let place;
  /** @type {import("./source.js").Source} */
  let source;
  let sourceLife = new AbortController();
  let listable = false; // otherwise the rows are the places that the caller may read
  let seeks = 0;
  /** @type {boolean | undefined} what reportKeys was last told about the current API */
  let reported;

  const list = createList(describe, signal);
  const search = searchForm(() => place, open, signal);
  const crumbs = h("nav", { class: "crumbs", "aria-label": "Directory" });
  const [actions, problem, instead] = [h("div", { class: "row key-actions" }), h("div", { role: "status" }), h("div", { class: "key-blank" })];
  const [summary, control] = [h("span", { class: "number" }), h("span")];
  const hidden = h("input", { type: "checkbox", onchange: () => go(placeHref({ ...place, hidden: !place.hidden })) });
  const hiddenLabel = h("label", { title: "Keys whose names begin with _" }, hidden, "Hidden keys");
  const feed = h("a", { class: "button quiet", title: "Watch the changes in this directory" }, icon("pulse"), "Feed");
  const past = h("a", { class: "button quiet", title: "View and undo the changes in this directory" }, icon("clock"), "History");
  const element = h("section", { class: "card key-browser", "aria-label": "List of keys" },
    h("div", { class: "card-header" }, crumbs, past), actions, search.options, problem,
    h("div", { class: "key-rows" }, list.element, instead),
    h("div", { class: "row key-status" }, summary, control, hiddenLabel, feed));

  /** @type {(entry: Entry) => string} */
  const addressOf = ({ key, dir }) => (dir ? dirHref(place, key) : placeHref({ ...place, key }));

  /**
   * @param {Entry} entry
   * @param {Entry[]} neighbours
   * @returns {import("./list.js").Row}
   */
  function describe(entry, neighbours) {
    const { key, dir, deadline } = entry;
    const [name, ...others] = [entry, ...neighbours].map((row) => (listable ? nameIn(place.api, place.dir, row.key) : printable(row.key)));
    return {
      href: addressOf(entry),
      selected: !dir && key === place.key,
      content: [
        icon(dir ? "folder" : "file"),
        name ? clippedName(name, others) : h("i", { class: "clip muted" }, "(the prefix itself)"),
        dir && h("span", { class: "unseen" }, ", directory"),
        !dir && draftOf(place.api, key) && badge("warn", "draft"),
        // A deadline that passed out of view has probably been renewed. The next check tells.
        deadline !== undefined && h("small", {}, icon("clock"), deadline > performance.now() ? countdown(deadline) : "…"),
      ],
    };
  }

  /** @returns {boolean} whether the list is the complete top level, rather than a directory or a search */
  function listsWholeRoot() {
    return source.complete === true && place.dir === ROOT[place.api] && !place.search.q;
  }

  /**
   * The list takes precedence over a separate request, whose answer could show a state between two changes
   * that the list receives together. No later change of the rows would then correct that answer.
   * @returns {boolean | undefined} whether the API has keys, or undefined if the rows do not show that
   */
  function apiHasKeys() {
    if (!mayBelow(place.api, "read", ROOT[place.api])) return undefined;
    if (source.entries.length > 0) return true;
    return listsWholeRoot() ? false : undefined;
  }

  function draw() {
    const error = source.error();
    const isEmpty = source.entries.length === 0;
    const hasKeys = apiHasKeys();
    if (source.loaded && hasKeys !== reported) {
      reported = hasKeys;
      reportKeys(hasKeys);
    }
    list.show(source);
    list.element.setAttribute("aria-busy", String(!source.loaded));
    element.classList.toggle("bare", isEmpty && listsWholeRoot());
    redraw(problem, error !== undefined && notice("warn", messageOf(error)));
    redraw(instead, isEmpty && blank(place, source));
    redraw(summary, (source.loaded || place.search.q) && source.summary());
    const button = source.control?.();
    if (!button && control.contains(document.activeElement)) list.element.focus();
    if (control.firstChild !== button) fill(control, button);
  }

  /**
   * Reads as far as a key, and makes its row the active one.
   * @param {string} key
   * @returns {Promise<Entry | undefined>} the row, if the key has one
   */
  async function seek(key) {
    const [mine, from] = [++seeks, source];
    const superseded = () => mine !== seeks || from !== source;
    await from.loadUntil?.(() => superseded() || from.locate(key) < from.entries.length);
    const index = superseded() ? -1 : from.locate(key);
    if (index >= 0) list.activate(index, true);
    return from.entries[index]?.key === key ? from.entries[index] : undefined;
  }

  function open() {
    sourceLife.abort();
    const life = (sourceLife = new AbortController()).signal;
    const { api, dir } = place;
    listable = mayBelow(api, "read", dir);
    const opener = !listable ? openReadable : place.search.q ? openSearch : openDirectory;
    source = opener(place, { redraw: () => life.aborted || draw(), changed: (changes) => life.aborted || changed(changes), inView: list.inView }, life);
    const lostFocus = [crumbs, actions, instead].some((part) => part.contains(document.activeElement));
    fill(crumbs, breadcrumbs(place, (above) => dirHref(place, above)));
    fill(actions, !place.search.q && directoryActions(api, dir));
    if (lostFocus) list.element.focus();
    search.show(place);
    search.element.hidden = feed.hidden = past.hidden = !listable;
    hiddenLabel.hidden = !listable || api !== "v2";
    hidden.checked = place.hidden;
    past.href = href("past", { api, dir });
    feed.href = href("feed", { api, prefix: dir, hidden: place.hidden });
    draw();
  }

  bindKeyboard(list, {
    source: () => source,
    open: (entry) => go(addressOf(entry)),
    up: () => go(dirHref(place, place.search.q ? place.dir : parentOf(place.api, place.dir))),
    remove: ({ key, dir }) => (dir ? mayBelow : may)(place.api, "write", key) && deleteKeys(place.api, key, dir),
    seek: (text) => seek(prefixOf(place.api, place.dir).replace(/[^/]*$/, "") + text),
  });
  signal.addEventListener("abort", () => sourceLife.abort());
  draftEvents.addEventListener("change", () => list.refresh(), { signal });

  return {
    element, list: list.element, search: search.element,

    /** @param {Place} next */
    async show(next) {
      /** @type {Place | undefined} */
      const old = place;
      place = next;
      const { api, dir, key } = next;
      const same = JSON.stringify({ ...old, key: undefined }) === JSON.stringify({ ...next, key: undefined });
      if (old?.api !== api) reported = undefined;
      if (!same) open();
      list.refresh();
      if (key !== undefined && (!same || key !== old.key)) {
        // A link to a key of v2 cannot know that it is a directory.
        if ((await seek(key))?.dir && api === "v2" && place === next) go(dirHref(next, key), { replace: true });
      } else if (old?.api === api && old.dir !== dir) {
        const cameFrom = childOf(api, dir, old.dir);
        if (cameFrom) seek(cameFrom.key);
      }
    },
  };
}
