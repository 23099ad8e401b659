// Starts the console, and shows the view that the URL names.

import { fill, h } from "./core/dom.js";
import { watchHealth } from "./core/health.js";
import { currentRoute } from "./core/router.js";
import { onCallerChange, startSession } from "./core/session.js";
import { SECTIONS, markSection, showSidebar } from "./core/sidebar.js";
import { empty, errorNotice } from "./core/widgets.js";

/** @typedef {import("./core/router.js").View} View */

const INCOMPLETE = "The console has not loaded all of its files.";

const root = /** @type {HTMLElement} */ (document.getElementById("view"));

/** @type {{name: string, life: AbortController, view?: View | void} | undefined} */
let shown;

/** Passes a new URL to the view that is shown, if it takes it, and otherwise replaces the view. */
function route() {
  const { name, params } = currentRoute();
  if (shown?.name === name && shown.view) {
    shown.view.update(params);
  } else {
    mount();
    root.focus({ preventScroll: true });
  }
}

/** @returns {Promise<void>} */
async function mount() {
  shown?.life.abort();
  const { name } = currentRoute();
  const next = (shown = /** @type {NonNullable<typeof shown>} */ ({ name, life: new AbortController() }));
  const { signal } = next.life;
  const section = SECTIONS.find((s) => s.name === name);
  markSection(name);
  document.title = `${section?.title ?? "Not found"} · witan`;
  if (!section) {
    fill(root, empty("Page not found", h("a", { href: "#/keys" }, "Go to the keys")));
    return;
  }
  try {
    const module = await section.load().catch(() => Promise.reject(new Error(INCOMPLETE)));
    if (!signal.aborted) {
      fill(root);
      next.view = module.mount(root, currentRoute().params, signal);
    }
  } catch (error) {
    // A browser remembers that a module failed to load, so only a reload helps.
    if (!signal.aborted) fill(root, errorNotice(error, () => location.reload()));
  }
}

/**
 * @param {HTMLLinkElement} link
 * @returns {boolean} whether its style sheet has come. Browsers show a failure as no sheet, no rules, or rules that may not be read
 */
function hasRules(link) {
  try {
    return Boolean(link.sheet?.cssRules.length);
  } catch {
    return false;
  }
}

// If a module that is imported above is missing, nothing here runs, and the text of index.html stays.
fill(root);
if (![...document.querySelectorAll("link")].every((link) => link.rel !== "stylesheet" || hasRules(link))) {
  root.before(errorNotice(INCOMPLETE, () => location.reload()));
}
showSidebar(/** @type {HTMLElement} */ (document.getElementById("sidebar")), root);
watchHealth(/** @type {HTMLElement} */ (document.getElementById("banner")));
await startSession();
onCallerChange(mount);
addEventListener("hashchange", route);
mount();
