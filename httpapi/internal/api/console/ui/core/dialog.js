// A modal form. The browser keeps the focus inside, and gives it back afterwards.

import { abandonActions } from "./api.js";
import { fill, h } from "./dom.js";
import { preview } from "./preview.js";
import { noteDialogChange } from "./repeats.js";
import { onUserNavigation } from "./router.js";
import { onUserChange } from "./session.js";
import { errorNotice, lastingToast } from "./widgets.js";

/** @typedef {import("./dom.js").Child} Child */

/**
 * @typedef {object} Form
 * @property {string} title
 * @property {Child} [content]
 * @property {() => Child | Promise<Child>} [describe] what the action would do now. It is shown first, and must still hold when the user confirms
 * @property {string} [action] the label of the button that submits; without it there is only "Close"
 * @property {() => unknown} [submit] what it throws is shown in the form, which stays open, as it does for a result of false
 * @property {Child} [aside] beside the buttons, such as "Copy as curl"
 * @property {boolean} [danger] the action destroys something, so Enter alone does not start it
 * @property {boolean} [wide]
 * @property {boolean} [readsOnly] the action changes nothing on the server
 * @property {() => void} [discard] is called for Cancel, but not for Escape, which is easily pressed by mistake
 */

const UNKNOWN_OUTCOME = "The server had not answered, so the change may or may not have been applied. Check before you try again.";

/** @type {(selector: string) => void} as Escape does. The topmost goes first, because the one below it waits for its result */
function closeDialogs(selector) {
  for (const dialog of [...document.querySelectorAll("dialog")].reverse()) {
    if (dialog.matches(selector)) dialog.close();
  }
}

// A dialog belongs to the page and the user that opened it. One that is busy may itself be changing the user.
onUserNavigation(() => closeDialogs("*"));
onUserChange(() => closeDialogs(":not([data-busy])"));

/**
 * @param {Form} form
 * @returns {Promise<boolean>} whether it was submitted with success
 */
export function openDialog({ title, content, describe, action, submit, aside, danger, wide, readsOnly, discard }) {
  // A button that reads before it asks can be clicked again while it waits.
  if ([...document.querySelectorAll("dialog[open]")].some((open) => open.ariaLabel === title)) return Promise.resolve(false);
  const effect = describe && preview(describe);
  const failure = h("div", { tabindex: -1 });
  const confirm = h("button", { class: danger ? "danger solid" : "primary", "aria-disabled": effect && true }, action);
  const cancel = h("button", { type: "button", autofocus: danger }, action ? "Cancel" : "Close");
  const form = h("form", {},
    h("h2", {}, title),
    h("div", { class: "stack" }, effect?.element, content, failure),
    h("div", { class: "dialog-buttons" }, h("div", {}, aside), cancel, action && confirm));
  /** @type {HTMLDialogElement} */
  const dialog = h("dialog", { class: wide ? "wide-dialog" : undefined, "aria-label": title }, form);

  const isBusy = () => dialog.hasAttribute("data-busy");
  effect?.loaded.then(() => (confirm.ariaDisabled = String(isBusy())));
  cancel.onclick = () => {
    discard?.();
    noteDialogChange();
    dialog.close();
  };
  form.onsubmit = async (event) => {
    event.preventDefault();
    if (isBusy()) return;
    dialog.toggleAttribute("data-busy", true);
    confirm.ariaDisabled = "true"; // a disabled button would lose the focus
    fill(failure);
    try {
      await effect?.check();
      if ((await submit?.()) !== false) dialog.close("done");
    } catch (error) {
      fill(failure, errorNotice(error));
      // Many refusals ask to confirm again, which a second Enter must not do.
      if (document.activeElement === confirm) failure.focus();
      failure.scrollIntoView({ block: "nearest" });
    }
    noteDialogChange();
    dialog.toggleAttribute("data-busy", false);
    confirm.ariaDisabled = null;
  };
  document.body.append(dialog);
  dialog.showModal();
  dialog.scrollTop = 0; // the browser has scrolled to the focus, which may be on a button at the end
  noteDialogChange();
  return new Promise((resolve) => {
    dialog.onclose = () => {
      dialog.remove();
      if (isBusy()) abandonActions();
      if (isBusy() && !readsOnly) lastingToast(UNKNOWN_OUTCOME);
      resolve(dialog.returnValue === "done");
    };
  });
}
