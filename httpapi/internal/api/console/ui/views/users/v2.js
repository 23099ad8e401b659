// The users and roles of v2, below /v2/auth.

import { percentEncode } from "../../core/bytes.js";
import { grantsOf } from "./model.js";

/** With a cluster key, the routes would otherwise act on v3's users, which have their own tab. */
const headers = { "X-Witan-Auth-Table": "v2" };

/**
 * @param {"user" | "role"} kind
 * @param {string} name
 * @param {object} [fields] without them it is deleted
 * @returns {import("./model.js").Call[]}
 */
function change(kind, name, fields) {
  // The name is part of the path, where these would lead to another route.
  if (/\/|^\.\.?$/.test(name)) throw new Error("A v2 name cannot contain a slash, and cannot be . or ..");
  return [{ method: fields ? "PUT" : "DELETE", path: `v2/auth/${kind}s/${percentEncode(name)}`, headers, json: fields && { [kind]: name, ...fields } }];
}

/**
 * @param {"grant" | "revoke"} verb
 * @param {import("./model.js").Role} role
 * @param {import("./model.js").Grant} grant
 * @returns {import("./model.js").Call[]} without what is so already, which the server would refuse
 */
function changeAccess(verb, role, grant) {
  const held = role.grants.find(({ keys }) => keys === grant.keys);
  /** @type {(access: "read" | "write") => string[]} */
  const patterns = (access) => (grant[access] && Boolean(held?.[access]) === (verb === "revoke") ? [grant.keys] : []);
  const kv = { read: patterns("read"), write: patterns("write") };
  return kv.read.length + kv.write.length > 0 ? change("role", role.name, { [verb]: { kv } }) : [];
}

/** @type {import("./model.js").Dialect} */
export const v2 = {
  async load(ask) {
    /** @typedef {{role: string, permissions: {kv: {read?: string[], write?: string[]}}}} Role */
    /** @type {[{users?: {user: string, roles?: Role[]}[]}, {roles: Role[]}]} */
    const [{ users }, { roles }] = await Promise.all([ask({ path: "v2/auth/users", headers }), ask({ path: "v2/auth/roles", headers })]);
    return {
      users: (users ?? []).map((user) => ({ name: user.user, roles: (user.roles ?? []).map((role) => role.role) })),
      roles: roles.map(({ role, permissions: { kv } }) => ({ name: role, grants: grantsOf({ read: kv.read ?? [], write: kv.write ?? [] }) })),
    };
  },
  addUser: (name, password, roles) => change("user", name, { password, roles }),
  setPassword: (name, password) => change("user", name, { password }),
  changeRoles: (name, grant, revoke) => (grant.length + revoke.length > 0 ? change("user", name, { grant, revoke }) : []),
  deleteUser: (name) => change("user", name),
  addRole: (name) => change("role", name, {}),
  deleteRole: (name) => change("role", name),
  grant(role, grant) {
    if (!/^(\/|\*$)/.test(grant.keys)) throw new Error("A v2 key must begin with a slash, for example /app/*");
    return changeAccess("grant", role, grant);
  },
  revoke: (role, grant) => changeAccess("revoke", role, grant),
  switchAuth: (on) => [{ method: on ? "PUT" : "DELETE", path: "v2/auth/enable", headers }],
};
