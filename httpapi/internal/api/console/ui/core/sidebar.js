// The sections of the console, and the bar that leads to them.

import { fill, h } from "./dom.js";
import { icon } from "./icons.js";
import { accountControl } from "../views/users/account.js";
import { draftsControl } from "../views/value/draftlist.js";
import { themeButton } from "./theme.js";

/**
 * @typedef {object} Section
 * @property {string} name the first part of its URL
 * @property {string} title
 * @property {import("./icons.js").IconName} icon
 * @property {() => Promise<{mount: import("./router.js").Mount}>} load
 */

/** @type {Section[]} */
export const SECTIONS = [
  { name: "keys", title: "Keys", icon: "key", load: () => import("../views/keys/view.js") },
  { name: "past", title: "History", icon: "clock", load: () => import("../views/past/view.js") },
  { name: "feed", title: "Live feed", icon: "pulse", load: () => import("../views/feed/view.js") },
  { name: "in-use", title: "In use", icon: "lock", load: () => import("../views/inuse/view.js") },
  { name: "usage", title: "Usage", icon: "bars", load: () => import("../views/usage/view.js") },
  { name: "cluster", title: "Cluster", icon: "cluster", load: () => import("../views/cluster/view.js") },
  { name: "users", title: "Users", icon: "user", load: () => import("../views/users/view.js") },
];

const links = new Map(SECTIONS.map((s) => [s.name, h("a", { href: `#/${s.name}` }, icon(s.icon), s.title)]));

/**
 * @param {HTMLElement} bar
 * @param {HTMLElement} content what a keyboard may skip to
 */
export function showSidebar(bar, content) {
  fill(bar,
    h("button", { class: "skip", onclick: () => content.focus() }, "Skip to content"),
    h("a", { class: "brand", href: "#/keys" }, h("img", { src: "favicon.svg", alt: "", width: 28, height: 28 }), "witan"),
    h("nav", { "aria-label": "Sections" }, [...links.values()]),
    h("div", { class: "tools" },
      draftsControl(),
      accountControl(),
      h("a", { class: "button quiet", href: "../docs/" }, icon("book"), h("span", { class: "wide" }, "API docs")),
      themeButton()));
}

/** @param {string} name of the section that is shown */
export function markSection(name) {
  for (const [section, link] of links) link.ariaCurrent = section === name ? "page" : null;
}
