// The view "In use": a tab for each use, with its list or the page of one item. The URL has list, name and part, or
// api and lock for a lock that has no route; and q for the filter.

import { printable } from "../../core/bytes.js";
import { fill, h } from "../../core/dom.js";
import { icon } from "../../core/icons.js";
import { go, href } from "../../core/router.js";
import { APIS, mayBelow, needsSignIn, readable } from "../../core/session.js";
import { empty, linkGroup, pageHeader } from "../../core/widgets.js";
import { clean } from "../keys/paths.js";
import { noAccess } from "../users/account.js";
import { findCard } from "./find.js";
import { leases } from "./leases.js";
import { showList } from "./list.js";
import { elections, lockAt, locks } from "./locks.js";
import { isName, readableNames } from "./parts.js";
import { queues } from "./queues.js";
import { services } from "./services.js";
import { topics } from "./topics.js";

/** @typedef {import("./parts.js").Use} Use */
/** @typedef {import("./list.js").List<any> | HTMLElement} Content a list, or why there is none */

const USES = [services, locks, elections, queues, topics, leases];

/** @type {(use: Use) => boolean} */
const mayList = (use) => (use === leases ? readable("v3") : readableNames(use.id))?.length !== 0;

/** @type {(api: string, dir: string, text: string) => HTMLElement} */
const keysLink = (api, dir, text) => h("a", { href: href("keys", { api, dir }) }, text);

/** @type {import("../../core/router.js").Mount} */
export function mount(root, first, signal) {
  let life = new AbortController(), shown = "";
  /** @type {ReturnType<typeof showList> | undefined} */
  let listing;
  signal.addEventListener("abort", () => life.abort());

  /** @param {import("../../core/router.js").Params} params */
  function update({ q = "", ...place }) {
    if (shown === href("in-use", place)) return listing?.setFilter(q);
    if (shown) root.focus({ preventScroll: true });
    shown = href("in-use", place);
    life.abort();
    life = new AbortController();

    const use = place.lock ? locks : USES.find(({ id }) => id === place.list) ?? USES.find(mayList) ?? services;
    const { heading, content } = place.lock ? lockPage(place.api === "v2" ? "v2" : "v3", place.lock)
      : place.name ? itemPage(use, place.name, place.part)
        : { heading: undefined, content: mayList(use) ? use.list() : noAccess(use === leases ? "v3" : "v2", use.id) };
    const typed = (/** @type {string} */ text) => go(href("in-use", { ...place, q: text || undefined }), { replace: true });
    listing = content instanceof HTMLElement ? undefined : showList(content, q, typed, life.signal);
    fill(root, pageHeader("In use"),
      linkGroup("Resource types", USES.map((one) => [one.title, href("in-use", { list: one.id }), one === use])),
      heading && h("div", { class: "item-heading" },
        h("a", { class: "button quiet", href: href("in-use", { list: use.id }), "aria-label": `All ${use.id}` }, icon("back")), heading),
      content instanceof HTMLElement ? h("div", { class: "card" }, content) : listing?.element,
      !heading && unlisted(use, life.signal));
    root.scrollTop = 0;
  }
  update(first);
  return { update };
}

/**
 * @param {Use} use
 * @param {string} name
 * @param {string} [part]
 * @returns {{heading: HTMLElement[], content: Content}}
 */
function itemPage(use, name, part) {
  const title = h("h2", {}, printable(name)), dir = clean("v2", `/${use.id}/${name}`);
  if (use === leases) return { heading: [title], content: mayList(use) ? use.page(name) : noAccess("v3", "leases") };
  // A service may have instances in v3, so the server decides about it.
  if (!mayBelow("v2", "read", dir) && !(use === services && mayList(use))) return { heading: [title], content: refused("v2", use.id, `${dir}/*`) };
  return {
    heading: [title, keysLink("v2", dir, "Keys")],
    content: isName(name) ? use.page(name, part) : empty("This name cannot be shown here", h("p", {}, "If a name contains a slash, you can only view its keys.")),
  };
}

/**
 * @param {import("../../core/api.js").Api} api
 * @param {string} name
 * @returns {{heading: HTMLElement[], content: Content}}
 */
function lockPage(api, name) {
  const dir = clean(api, api === "v2" ? name.replace(/^(?!\/)/, "/locks/") : name), below = api === "v2" ? dir : `${dir}/`;
  return {
    heading: [h("h2", {}, printable(dir)), keysLink(api, below, `Keys in ${api}`)],
    content: mayBelow(api, "read", below) ? lockAt(api, dir) : refused(api, "locks", `${dir}/*`),
  };
}

/** @type {(api: import("../../core/api.js").Api, what: string, keys: string) => HTMLElement} */
const refused = (api, what, keys) => (readable(api).length === 0 ? noAccess(api, what) : empty(`Your roles do not allow reading ${printable(keys)}`));

/**
 * @param {Use} use
 * @param {AbortSignal} signal
 * @returns {import("../../core/dom.js").Child} the ways to what its route does not list
 */
function unlisted(use, signal) {
  if (use === services || use === leases) return false;
  const dir = `/${use.id}`;
  const nested = mayBelow("v2", "read", dir) && ["Names that contain a slash are not listed. You can find them in the ", keysLink("v2", dir, `keys of ${dir}`), ". "];
  if (use === queues || use === topics) return nested && h("p", { class: "muted" }, nested);

  const readsAny = APIS.some((api) => readable(api).some(({ below }) => below));
  const advice = h("p", { class: "muted" }, nested, "v3 locks and elections can use any prefix, so they are not listed. Enter a name here to search both APIs, or open the holder's lease.");
  return [
    readsAny && findCard(dir, advice, signal),
    // While v2 asks for a sign-in too, one request is enough.
    needsSignIn("v3") && !needsSignIn("v2") && h("div", { class: "card" }, noAccess("v3", "v3 locks and elections"))];
}
