// A modal form. The browser keeps the focus inside, and gives it back afterwards.

import { abandonActions } from "./api.js";
import { fill, h } from "./dom.js";
import { errorNotice, toast } from "./widgets.js";

/** @typedef {import("./dom.js").Child} Child */

/**
 * @typedef {object} Form
 * @property {string} title
 * @property {Child} content
 * @property {string} [action] the label of the button that submits; without it there is only "Close"
 * @property {() => unknown} [submit] what it throws is shown in the form, which stays open, as it does for a result of false
 * @property {Child} [aside] beside the buttons, such as "Copy as curl"
 * @property {boolean} [danger] the action destroys something, so Enter alone does not start it
 * @property {boolean} [wide]
 * @property {boolean} [readsOnly] the action changes nothing on the server
 * @property {() => void} [discard] is called for Cancel, but not for Escape, which is easily pressed by mistake
 */

const UNKNOWN_OUTCOME = "The server had not answered, so the change may or may not have been applied. Check before you try again.";

/**
 * @param {Form} form
 * @returns {Promise<boolean>} whether it was submitted with success
 */
export function openDialog({ title, content, action, submit, aside, danger, wide, readsOnly, discard }) {
  const failure = h("div");
  const confirm = h("button", { class: danger ? "danger solid" : "primary" }, action);
  const cancel = h("button", { type: "button", autofocus: danger }, action ? "Cancel" : "Close");
  const form = h("form", {},
    h("h2", {}, title),
    h("div", { class: "stack" }, content, failure),
    h("div", { class: "dialog-buttons" }, h("div", {}, aside), cancel, action && confirm));
  /** @type {HTMLDialogElement} */
  const dialog = h("dialog", { class: wide ? "wide-dialog" : undefined, "aria-label": title }, form);

  let busy = false;
  cancel.onclick = () => {
    discard?.();
    dialog.close();
  };
  form.onsubmit = async (event) => {
    event.preventDefault();
    if (busy) return;
    busy = true;
    confirm.ariaDisabled = "true"; // a disabled button would lose the focus
    fill(failure);
    try {
      if ((await submit?.()) !== false) dialog.close("done");
    } catch (error) {
      fill(failure, errorNotice(error));
    }
    busy = false;
    confirm.ariaDisabled = null;
  };
  document.body.append(dialog);
  dialog.showModal();
  return new Promise((resolve) => {
    dialog.onclose = () => {
      dialog.remove();
      if (busy) abandonActions();
      if (busy && !readsOnly) toast(UNKNOWN_OUTCOME, h("button", {}, "Dismiss"));
      resolve(dialog.returnValue === "done");
    };
  });
}
