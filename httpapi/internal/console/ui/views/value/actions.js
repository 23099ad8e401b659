// What can be done to keys and directories.

/** @typedef {import("../../core/api.js").Api} Api */

/** @type {(api: Api, dir: string) => void} */
export function newKey() {}

/** @type {(api: Api, key: string, isDir: boolean) => void} */
export function copyKeys() {}

/** @type {(api: Api, key: string, isDir: boolean) => void} */
export function moveKeys() {}

/** @type {(api: Api, key: string, isDir: boolean) => void} */
export function deleteKeys() {}

/** @type {(api: Api, dir: string) => HTMLElement[]} */
export function directoryActions() {
  return [];
}
