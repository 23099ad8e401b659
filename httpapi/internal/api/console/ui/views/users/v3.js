// The users and roles of v3, through etcd's JSON calls.

import { toBase64, toBytes } from "../../core/bytes.js";
import { describeRange, prefixRange } from "../../core/ranges.js";

/** @typedef {import("../../core/ranges.js").Range} Range */

/**
 * @param {string} path
 * @param {object} json
 * @returns {import("./model.js").Call}
 */
function call(path, json = {}) {
  return { method: "POST", path: `v3/auth/${path}`, json };
}

/**
 * @param {Range} range
 * @returns {string} written as a pattern of v2, where that can say it
 */
export function patternOf(range) {
  const { key, below, until } = describeRange(range);
  if (until !== undefined) return until ? `from ${key} up to but excluding ${until}` : `from ${key} onward`;
  return below ? `${key}*` : key.endsWith("*") ? `the single key ${key}` : key;
}

/** @typedef {{read: boolean, write: boolean}} Access */

/** @type {(role: import("./model.js").Role, range: Range) => Access} what the role was granted for exactly this range */
function accessTo({ grants }, { key, range_end: end }) {
  const same = grants.filter(({ range }) => range?.key === key && range?.range_end === end);
  return { read: same.some((grant) => grant.read), write: same.some((grant) => grant.write) };
}

/** @type {(role: import("./model.js").Role, range: Range, access: Access) => import("./model.js").Call} */
function grantCall({ name }, range, { read, write }) {
  return call("role/grant", { name, perm: { permType: `${read ? "READ" : ""}${write ? "WRITE" : ""}`, ...range } });
}

/** @type {import("./model.js").Dialect} */
export const v3 = {
  async load(ask, known) {
    // Each user and role takes a call, so they are read only after a change. The first change leaves the revision at 1.
    const { authRevision: revision } = await ask(call("status"));
    if (known && known.revision === revision && revision !== "1") return known;
    /** @type {import("./model.js").Table} */
    const table = { users: [], roles: [], revision };
    for (const name of (await ask(call("user/list"))).users ?? []) {
      table.users.push({ name, roles: (await ask(call("user/get", { name }))).roles ?? [] });
    }
    // Users can have the role root whether it was added or not.
    for (const name of [...new Set([...(await ask(call("role/list"))).roles ?? [], "root"])].sort()) {
      /** @type {(Range & {permType?: string})[]} */
      const granted = name === "root" ? [{ ...prefixRange(""), permType: "READWRITE" }] : (await ask(call("role/get", { role: name }))).perm ?? [];
      const grants = granted.map(({ permType = "READ", ...range }) => ({ keys: patternOf(range), read: permType !== "WRITE", write: permType !== "READ", range }));
      table.roles.push({ name, grants });
    }
    return table;
  },
  addUser: (name, password, roles) => [call("user/add", { name, password }), ...v3.changeRoles(name, roles, [])],
  setPassword: (name, password) => [call("user/changepw", { name, password })],
  changeRoles: (name, grant, revoke) => [
    ...grant.map((role) => call("user/grant", { user: name, role })),
    ...revoke.map((role) => call("user/revoke", { name, role })),
  ],
  deleteUser: (name) => [call("user/delete", { name })],
  addRole: (name) => [call("role/add", { name })],
  deleteRole: (role) => [call("role/delete", { role })],
  grant(role, { keys, read, write }) {
    const range = keys.endsWith("*") ? prefixRange(keys.slice(0, -1)) : { key: toBase64(toBytes(keys)) };
    const held = accessTo(role, range);
    return [grantCall(role, range, { read: read || held.read, write: write || held.write })];
  },
  revoke(role, { range = { key: "" }, read, write }) {
    const held = accessTo(role, range);
    const left = { read: held.read && !read, write: held.write && !write };
    const removal = call("role/revoke", { role: role.name, ...range });
    if (!left.read && !left.write) return [removal];
    // A grant replaces the access without a gap, but only in the first of the ranges that begin with the same key.
    const isAlone = role.grants.filter((grant) => grant.range?.key === range.key).length === 1;
    return [...isAlone ? [] : [removal], grantCall(role, range, left)];
  },
  switchAuth: (on) => [call(on ? "enable" : "disable")],
};
