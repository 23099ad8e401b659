// Where the user's drafts are: the button in the sidebar that lists them, and the question before they are all discarded.

import { printable } from "../../core/bytes.js";
import { openDialog } from "../../core/dialog.js";
import { h, redraw } from "../../core/dom.js";
import { formatCount } from "../../core/format.js";
import { icon } from "../../core/icons.js";
import { href, keyHref } from "../../core/router.js";
import { draftEvents, isChanged, ownDrafts } from "./drafts.js";

/** @returns {HTMLElement} which is empty while there are no drafts */
export function draftsControl() {
  const element = h("div", { class: "drafts" });
  const onclick = () => openDialog({ title: "Drafts", content: [h("p", {}, "These edits have not been saved."), draftLinks(ownDrafts())] });
  draftEvents.addEventListener("change", () => {
    const count = ownDrafts().length;
    redraw(element, count > 0 && h("button", { class: "quiet", onclick }, icon("edit"), h("span", { class: "wide" }, formatCount(count, "draft"))));
  });
  return element;
}

/** @returns {Promise<boolean>} whether the user agrees to lose the drafts by signing out. It asks only if one has changes */
export async function confirmSignOut() {
  const changed = ownDrafts().filter(({ draft }) => isChanged(draft));
  return changed.length === 0 || openDialog({
    title: "Sign out?",
    content: [h("p", {}, "These edits have not been saved, and will be discarded."), draftLinks(changed)],
    action: "Discard and sign out",
    danger: true,
  });
}

/** @type {(drafts: import("./drafts.js").Kept[]) => HTMLElement} */
function draftLinks(drafts) {
  return h("ul", { class: "draft-links" }, drafts.map(({ api, kind, path }) => {
    const address = kind === "new" ? href("keys", { api, dir: path }) : keyHref(api, path);
    // A link to the page that is shown changes no URL, and so would leave the dialog open.
    const onclick = () => link.closest("dialog")?.close();
    /** @type {HTMLElement} */
    const link = h("a", { class: "mono", href: address, onclick }, printable(path) || "the top level");
    return h("li", {}, kind === "new" && "A new key in ", link, h("small", {}, ` in ${api}`));
  }));
}
