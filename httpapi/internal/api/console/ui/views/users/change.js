// What all dialogs that change users and roles share: sending, copying as curl, and new passwords.

import { send } from "../../core/api.js";
import { curlButton } from "../../core/curl.js";
import { openDialog } from "../../core/dialog.js";
import { h } from "../../core/dom.js";
import { refreshSession } from "../../core/session.js";
import { field } from "../../core/widgets.js";

/** @typedef {import("./model.js").Admin} Admin */

/**
 * @typedef {object} Change
 * @property {(table: import("./model.js").Table, password: string) => import("./model.js").Call[]} calls
 * @property {NewPassword} [password]
 * @property {() => Promise<boolean>} [before] with false nothing is sent, and the dialog stays open
 * @property {(password: string) => unknown} [after] runs before the session is checked again
 */

/** @typedef {{fields: HTMLElement[], isEmpty: () => boolean, read: () => string}} NewPassword */

/**
 * @param {Admin} admin
 * @param {import("../../core/dialog.js").Form & Change} form
 */
export function openChange({ as, reload }, { calls, password, before, after, ...form }) {
  const plan = async (/** @type {string} */ secret) => calls(await reload(), secret).map((call) => ({ ...call, as }));
  openDialog({
    ...form,
    aside: curlButton(() => plan(password?.isEmpty() ? "" : "PASSWORD")),
    async submit() {
      if (before && !await before()) return false;
      const secret = password?.read() ?? "";
      try {
        for (const call of await plan(secret)) await send(call);
        await after?.(secret);
      } finally { // some of the calls may have had their effect
        await refreshSession().then(reload).catch(() => {}); // the page shows why not
      }
      return true;
    },
  });
}

/**
 * @param {string} label
 * @param {string} [ifEmpty] says what no password means; without it one is required
 * @returns {NewPassword}
 */
export function newPassword(label, ifEmpty) {
  const [first, second] = [0, 1].map(() => h("input", { type: "password", required: !ifEmpty, autocomplete: "new-password" }));
  return {
    fields: [field(label, first, ifEmpty), field("Repeat the password", second)],
    isEmpty: () => Boolean(ifEmpty) && !first.value,
    read() {
      if (first.value !== second.value) throw new Error("The passwords do not match");
      return first.value;
    },
  };
}
