// The dialogs for one user or role.

import { credentials } from "../../core/api.js";
import { fill, h } from "../../core/dom.js";
import { formatCount } from "../../core/format.js";
import { signIn } from "../../core/session.js";
import { hasOuterSpace, markedName, spelledName } from "../../core/spaces.js";
import { field } from "../../core/widgets.js";
import { newPassword, openChange } from "./change.js";
import { directoryOffer } from "./keys.js";
import { accessOf } from "./model.js";

/** @typedef {import("./model.js").Admin} Admin */
/** @typedef {import("./model.js").Table} Table */

/** @param {Admin} admin */
export function addUser(admin) {
  const name = textInput();
  const password = newPassword("Password");
  const roles = roleChoice(admin.shown(), []);
  openChange(admin, {
    title: `New user in ${admin.api}`,
    action: "Add user",
    content: [field("Name", name), ...password.fields, roles.element],
    password,
    calls(table, secret) {
      if (name.value.includes(":")) throw new Error("A user name cannot contain a colon, because the user could not sign in");
      // v2 would take the request for a change of that user's password.
      if (table.users.some((user) => user.name === name.value)) throw new Error(`The user ${spelledName(name.value)} already exists`);
      return admin.dialect.addUser(newName(name, "A user name"), secret, roles.chosen());
    },
  });
}

/**
 * @param {Admin} admin
 * @param {string} name
 */
export function setPassword(admin, name) {
  const password = newPassword("New password");
  const own = credentials.get(admin.api)?.user === name;
  openChange(admin, {
    title: `Password of ${spelledName(name)}`,
    action: "Change password",
    content: [...password.fields, h("p", { class: "muted" }, "Clients that use the old password will lose access immediately.")],
    password,
    calls: (table, secret) => admin.dialect.setPassword(named(table.users, name).name, secret),
    after: (secret) => own && signIn(admin.api, name, secret),
  });
}

/**
 * @param {Admin} admin
 * @param {string} name
 */
export function changeRoles(admin, name) {
  const before = named(admin.shown().users, name).roles;
  const roles = roleChoice(admin.shown(), before);
  openChange(admin, {
    title: `Roles of ${spelledName(name)}`,
    action: "Save",
    content: roles.element,
    calls(table) { // only what was ticked or unticked here, so that another's change stays
      const [now, chosen] = [named(table.users, name).roles, roles.chosen()];
      return admin.dialect.changeRoles(name,
        chosen.filter((role) => !before.includes(role) && !now.includes(role)),
        now.filter((role) => before.includes(role) && !chosen.includes(role)));
    },
  });
}

/**
 * @param {Admin} admin
 * @param {string} name
 */
export function deleteUser(admin, name) {
  const content = h("p", {}, "Clients that sign in as this user will lose access immediately.");
  openChange(admin, { title: `Delete the user ${spelledName(name)} from ${admin.api}?`, action: "Delete", danger: true, content, calls: () => admin.dialect.deleteUser(name) });
}

/** @param {Admin} admin */
export function addRole(admin) {
  const name = textInput();
  const content = field("Name", name, "A new role has no permissions until you grant some.");
  openChange(admin, { title: `New role in ${admin.api}`, action: "Add role", content, calls: () => admin.dialect.addRole(newName(name, "A role name")) });
}

/**
 * @param {Admin} admin
 * @param {string} name
 */
export function deleteRole(admin, name) {
  const content = h("p", {}, losers(admin, name), " will lose this role's permissions.");
  openChange(admin, { title: `Delete the role ${spelledName(name)} from ${admin.api}?`, action: "Delete", danger: true, content, calls: () => admin.dialect.deleteRole(name) });
}

/**
 * @param {Admin} admin
 * @param {string} name of the role
 */
export function grant(admin, name) {
  const keys = textInput();
  keys.placeholder = admin.api === "v2" ? "/app/*" : "app/*";
  const access = accessChoice(["Read", "Read and write", "Write"]);
  const offer = directoryOffer(admin.api, keys);
  openChange(admin, {
    title: `Grant to ${spelledName(name)}`,
    action: "Grant",
    content: [field("Keys", keys, "Enter a key, or a prefix followed by *."), offer.element, field("Access", access.element, "The role keeps the access that it already has.")],
    before: offer.accepts,
    calls: (table) => admin.dialect.grant(named(table.roles, name), { keys: newName(keys, "The keys"), ...access.chosen() }),
  });
}

/**
 * @param {Admin} admin
 * @param {string} name of the role
 * @param {import("./model.js").Grant} granted
 */
export function revoke(admin, name, granted) {
  const access = granted.read && granted.write ? accessChoice(["Read and write", "Read", "Write"]) : undefined;
  const revoked = () => ({ ...granted, ...access?.chosen() });
  const effect = h("p");
  const explain = () => fill(effect, losers(admin, name), ` will lose this role's permission to ${accessOf(revoked())} `, h("code", {}, markedName(granted.keys)), ".");
  access?.element.addEventListener("change", explain);
  explain();
  openChange(admin, {
    title: `Revoke from ${spelledName(name)}?`,
    action: "Revoke",
    danger: true,
    content: [access && field("Access", access.element), effect],
    calls: (table) => admin.dialect.revoke(named(table.roles, name), revoked()),
  });
}

/**
 * @param {Admin} admin
 * @param {string} role
 * @returns {string} who has it
 */
function losers({ api, shown }, role) {
  return api === "v2" && role === "guest" ? "Clients without a password" : formatCount(shown().users.filter((user) => user.roles.includes(role)).length, "user");
}

/**
 * @template {{name: string}} T
 * @param {T[]} list
 * @param {string} name
 * @returns {T}
 */
function named(list, name) {
  const found = list.find((item) => item.name === name);
  if (!found) throw new Error(`${spelledName(name)} no longer exists`);
  return found;
}

/** @type {(input: HTMLInputElement, what: string) => string} refuses a name that would look like another */
function newName({ value }, what) {
  if (hasOuterSpace(value)) throw new Error(`${what} cannot begin or end with a space`);
  return value;
}

/** @type {(choices: string[]) => {element: HTMLElement, chosen: () => {read: boolean, write: boolean}}} */
function accessChoice(choices) {
  const element = h("select", {}, choices.map((text) => h("option", {}, text)));
  return { element, chosen: () => ({ read: element.value !== "Write", write: element.value !== "Read" }) };
}

/** @returns {HTMLInputElement} */
function textInput() {
  return h("input", { required: true, autocomplete: "off", autocapitalize: "none", spellcheck: "false" });
}

/**
 * @param {Table} table
 * @param {string[]} held
 * @returns {{element: HTMLElement, chosen: () => string[]}}
 */
function roleChoice({ roles }, held) {
  const boxes = roles.map(({ name }) => h("input", { type: "checkbox", checked: held.includes(name) }));
  return {
    element: h("fieldset", { class: "role-choice" }, h("legend", {}, "Roles"), roles.map(({ name }, i) => h("label", {}, boxes[i], markedName(name)))),
    chosen: () => roles.filter((_, i) => boxes[i].checked).map(({ name }) => name),
  };
}
