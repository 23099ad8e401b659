// Signing in and out: the control in the sidebar, and the dialog.

import { credentials, hasStatus } from "../../core/api.js";
import { openDialog } from "../../core/dialog.js";
import { h, redraw } from "../../core/dom.js";
import { icon } from "../../core/icons.js";
import { href } from "../../core/router.js";
import { APIS, callers, isLocked, needsSignIn, onCallerChange, otherApi, readable, refreshSession, signIn, signOut } from "../../core/session.js";
import { spelledName } from "../../core/spaces.js";
import { empty, field, toast } from "../../core/widgets.js";
import { confirmSignOut } from "../value/draftlist.js";
import { discardDrafts } from "../value/drafts.js";

/** @typedef {import("../../core/api.js").Api} Api */

/** @returns {HTMLElement} */
export function accountControl() {
  const element = h("div", { class: "account" });
  onCallerChange(() => {
    const names = [...new Set(APIS.map((api) => spelledName(callers[api].user)))].filter(Boolean).join(", ");
    redraw(element,
      names && h("a", { class: "button quiet", href: "#/users", "aria-label": `Signed in as ${names}` }, icon("user"), h("span", { class: "clip" }, names)),
      credentials.size > 0
        ? h("button", { class: "quiet", onclick: leave }, icon("leave"), h("span", { class: "wide" }, "Sign out"))
        : APIS.some((api) => callers[api].enabled) && signInButton(undefined, ""));
  });
  return element;
}

/** @returns {Promise<void>} */
async function leave() {
  if (!await confirmSignOut()) return;
  discardDrafts();
  toast("Signed out"); // in place of one that may offer to undo this user's change
  await signOut();
}

/**
 * @param {Api} [api] the one to propose
 * @param {string} look
 * @returns {HTMLElement}
 */
export function signInButton(api, look = "primary") {
  return h("button", { class: look, "data-api": api, onclick: () => openSignIn(api) }, icon("enter"), "Sign in");
}

/**
 * @param {Api} api
 * @param {string} what
 * @param {import("../../core/dom.js").Child} [more] further advice
 * @returns {HTMLElement} says why the user may not read something, and what would help
 */
export function noAccess(api, what, more) {
  const { user } = callers[api];
  if (isLocked(api)) {
    return empty(`Access to ${api} keys is denied`, h("p", {}, `Authentication is enabled only in ${otherApi(api)}. As root, you can share its users between both APIs with `,
      h("code", {}, "witanctl unify"), `, or enable authentication in ${api} too, under `,
      h("a", { href: href("users", { api }) }, "Users"), ". Alternatively, start the members with ", h("code", {}, `--unprotected-api=${api}`), " to allow access to these keys without authentication."), more);
  }
  return user
    ? empty(`No ${what} to show`, h("p", {}, `The ${callers[api].guardedBy ?? api} roles of ${spelledName(user)} do not grant read permission for any of them.`), more)
    : empty(`Sign in to see ${what}`, signInButton(api), more);
}

/**
 * It does not ask the server, and so says nothing about what the other API has.
 * @param {Api} api in which something is missing
 * @param {string} view
 * @param {import("../../core/router.js").Query} [params]
 * @returns {HTMLElement | false} a link to the view in the other API, if the user may read keys there, or might after a sign-in
 */
export function elsewhere(api, view = "keys", params = {}) {
  const other = otherApi(api);
  return (readable(other).length > 0 || needsSignIn(other)) &&
    h("small", {}, "Each API has its own keys. ", h("a", { href: href(view, { api: other, ...params }) }, `Switch to ${other}`));
}

/** @param {Api} [proposed] */
function openSignIn(proposed) {
  const enabled = APIS.filter((api) => callers[api].enabled);
  const user = h("input", { required: true, autocomplete: "username", autocapitalize: "none", spellcheck: "false" });
  const password = h("input", { type: "password", required: true, autocomplete: "current-password" });
  const where = h("select", {}, h("option", { value: "" }, "v2 and v3"), enabled.map((api) => h("option", {}, api)));
  where.value = (credentials.size > 0 && proposed) || "";
  openDialog({
    title: "Sign in",
    action: "Sign in",
    readsOnly: true,
    content: [
      field("User", user),
      field("Password", password, "The password is kept only in this tab, until you reload or close it."),
      enabled.length > 1 && field("API", where, "Each API has its own users."),
    ],
    async submit() {
      if (user.value.includes(":")) throw new Error("A user whose name contains a colon cannot sign in with a password");
      const apis = enabled.filter((api) => api === (where.value || api));
      const results = await Promise.allSettled(apis.map((api) => signIn(api, user.value, password.value)));
      const errors = results.flatMap((result) => (result.status === "rejected" ? [result.reason] : []));
      if (errors.length === apis.length) {
        password.select();
        throw errors.find((error) => !hasStatus(error, 401)) ?? new Error("Incorrect user name or password");
      }
      await refreshSession();
      if (errors.length > 0) toast(`Signed in to ${apis.find((_, i) => results[i].status === "fulfilled")} only`);
    },
  });
}
