// Loads a directory's changes page by page, and says how complete the list is.

import { printable } from "../../core/bytes.js";
import { fill, h } from "../../core/dom.js";
import { href } from "../../core/router.js";
import { empty, errorNotice, notice } from "../../core/widgets.js";
import { breadcrumbs } from "../keys/controls.js";
import { fold } from "./fold.js";
import { formatMoment } from "./moment.js";
import { readChanges } from "./routes.js";
import { changeTable } from "./table.js";

const PAGE_SIZE = 100;

/** @type {(api: import("./routes.js").Api, dir: string, signal: AbortSignal, all?: boolean) => HTMLElement} all includes frequently written keys */
export function changesCard(api, dir, signal, all = false) {
  /** @type {import("./routes.js").Change[]} */
  const changes = [];
  const busy = new Set();
  const table = changeTable({ api, dir, signal, reload });
  const list = h("div", { tabindex: -1 });
  const footer = h("div", { class: "card-body row" });
  const crumbs = breadcrumbs({ api, dir }, (other) => href("past", { api, dir: other }));
  const card = h("section", { class: "card" },
    h("div", { class: "card-header" }, h("nav", { class: "crumbs", "aria-label": "Directory" }, crumbs)), list, footer);
  readMore();
  return card;

  /** @param {boolean} withBusy */
  function reload(withBusy = all) {
    card.replaceWith(changesCard(api, dir, signal, withBusy));
  }

  /**
   * @param {number} [after]
   * @returns {Promise<unknown>}
   */
  async function readMore(after) {
    if (footer.contains(document.activeElement)) list.focus({ preventScroll: true });
    fill(footer, h("p", { class: "muted" }, "Loading…"));
    try {
      const page = await readChanges(api, dir, { after, all, limit: PAGE_SIZE }, signal);
      for (const key of page.busy ?? []) busy.add(printable(key));
      if (page.next && !page.changes.length) return readMore(page.next);
      changes.push(...page.changes);
      fill(list, changes.length ? table(fold(changes)) : empty("No changes in the history of this directory"));
      const since = page.since ? formatMoment(api, { position: page.since, time: page.sinceTime }) : "the cluster was created";
      return fill(footer,
        !!page.next && h("button", { onclick: () => readMore(page.next) }, "Show more"),
        h("small", {}, `The history is complete since ${since}. `,
          api === "v2" ? "Keys with a TTL are not listed." : "Keys with a lease are not listed, and v3 does not record who made a change.",
          busy.size > 0 && ` Most changes to these frequently written keys are hidden: ${[...busy].join(", ")}.`),
        busy.size > 0 && !all && h("button", { onclick: () => reload(true) }, "Show hidden changes"));
    } catch (error) {
      return fill(footer, errorNotice(error, () => readMore(after)));
    }
  }
}

/** @type {(dir: string, index: number, signal: AbortSignal) => Promise<HTMLElement | undefined>} only advice, so it never fails */
export async function batchNotice(dir, index, signal) {
  const row = (await readChanges("v2", dir, { index }, signal).catch(() => undefined))?.changes.find((c) => index < c.index && c.keys.length > 1);
  return row && notice("warn", `This index is inside the batch from ${row.firstIndex} to ${row.index}. Enter ${row.firstIndex - 1} for the state before it, or ${row.index} for the state after it.`);
}
