// The lists of users and of roles, which root sees.

import { printable } from "../../core/bytes.js";
import { h } from "../../core/dom.js";
import { icon } from "../../core/icons.js";
import { callers } from "../../core/session.js";
import { markedName } from "../../core/spaces.js";
import { badge, card, empty, table } from "../../core/widgets.js";
import { addRole, addUser, changeRoles, deleteRole, deleteUser, grant, revoke, setPassword } from "./dialogs.js";
import { accessOf } from "./model.js";

/** @typedef {import("./model.js").Admin} Admin */
/** @typedef {import("./model.js").Grant} Grant */

/**
 * @param {Admin} admin
 * @returns {HTMLElement}
 */
export function usersCard(admin) {
  const { users } = admin.shown();
  const rows = users.map(({ name, roles }) => [
    h("strong", { class: "name" }, markedName(name)),
    roleList(roles),
    [
      action("Roles", `Roles of ${name}`, () => changeRoles(admin, name)),
      action("Password", `Password of ${name}`, () => setPassword(admin, name)),
      action(icon("trash"), `Delete the user ${name}`, () => deleteUser(admin, name), name === "root" && callers[admin.api].enabled),
    ],
  ]);
  return card("Users", h("button", { onclick: () => addUser(admin) }, icon("plus"), "New user"),
    rows.length > 0 ? table(["User", "Roles", ""], rows) : empty("No users yet", h("p", {}, "Add users before you enable authentication, so that your clients do not lose access.")));
}

/**
 * @param {Admin} admin
 * @returns {HTMLElement}
 */
export function rolesCard(admin) {
  const rows = admin.shown().roles.map(({ name, grants }) => [
    [h("strong", { class: "name" }, markedName(name)), admin.api === "v2" && name === "guest" && h("small", {}, " without a password")],
    name === "root" ? h("span", { class: "muted" }, "Everything")
      : grantList(grants, (granted) => action(icon("close"), `Revoke ${granted.keys} from ${name}`, () => revoke(admin, name, granted))),
    name !== "root" && [
      action("Grant", `Grant to ${name}`, () => grant(admin, name)),
      action(icon("trash"), `Delete the role ${name}`, () => deleteRole(admin, name)),
    ],
  ]);
  return card("Roles", h("button", { onclick: () => addRole(admin) }, icon("plus"), "New role"), table(["Role", "Permissions", ""], rows));
}

/**
 * @param {string[]} roles
 * @returns {HTMLElement}
 */
export function roleList(roles) {
  if (roles.length === 0) return h("span", { class: "muted" }, "None");
  return h("div", { class: "row" }, roles.map((role) => badge(role === "root" ? "warn" : "plain", markedName(role))));
}

/**
 * @param {Grant[]} grants
 * @param {(grant: Grant) => HTMLElement} [button]
 * @returns {HTMLElement}
 */
export function grantList(grants, button) {
  if (grants.length === 0) return h("span", { class: "muted" }, "No keys");
  return h("div", { class: "row" }, grants.map((granted) =>
    h("span", { class: "grant", "data-access": accessOf(granted) }, h("code", {}, markedName(granted.keys)), " ", h("small", {}, accessOf(granted)), button?.(granted))));
}

/**
 * @param {Node | string} content
 * @param {string} label names all that onclick depends on, as redraw asks
 * @param {() => void} onclick
 * @param {boolean} disabled
 * @returns {HTMLElement}
 */
function action(content, label, onclick, disabled = false) {
  return h("button", { class: "quiet", "aria-label": printable(label), title: printable(label), disabled, onclick }, content);
}
