// Users and roles in one shape for both APIs. v2.js and v3.js translate it.

/** @typedef {import("../../core/api.js").Call} Call */
/** @typedef {{name: string, roles: string[]}} User */
/** @typedef {{keys: string, read: boolean, write: boolean, range?: import("../../core/ranges.js").Range}} Grant keys is a pattern, such as app/* */
/** @typedef {{name: string, grants: Grant[]}} Role */
/** @typedef {{users: User[], roles: Role[], revision?: string}} Table */

/**
 * An API's routes for users and roles. A change is a list of requests, so that it can also be copied.
 * @typedef {object} Dialect
 * @property {(ask: (call: Call) => Promise<any>, known?: Table) => Promise<Table>} load
 * @property {(name: string, password: string, roles: string[]) => Call[]} addUser
 * @property {(name: string, password: string) => Call[]} setPassword
 * @property {(name: string, grant: string[], revoke: string[]) => Call[]} changeRoles
 * @property {(name: string) => Call[]} deleteUser
 * @property {(name: string) => Call[]} addRole
 * @property {(name: string) => Call[]} deleteRole
 * @property {(role: Role, grant: Grant) => Call[]} grant adds to the role's access to these keys
 * @property {(role: Role, grant: Grant) => Call[]} revoke removes only the access that grant names
 * @property {(on: boolean) => Call[]} switchAuth
 */

/**
 * What the dialogs work with.
 * @typedef {object} Admin
 * @property {import("../../core/api.js").Api} api
 * @property {import("../../core/api.js").Api} as whose root the user is
 * @property {Dialect} dialect
 * @property {() => Table} shown
 * @property {() => Promise<Table>} reload shows and returns the table as it is now
 */

/**
 * @param {{read: boolean, write: boolean}} grant
 * @returns {string}
 */
export function accessOf({ read, write }) {
  return [read && "read", write && "write"].filter(Boolean).join(" and ");
}

/**
 * @param {Record<"read" | "write", string[]>} patterns
 * @returns {Grant[]}
 */
export function grantsOf({ read, write }) {
  return [...new Set([...read, ...write])].sort().map((keys) => ({ keys, read: read.includes(keys), write: write.includes(keys) }));
}
