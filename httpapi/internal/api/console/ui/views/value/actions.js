// What can be done to keys and directories, and the buttons for it.

import { h } from "../../core/dom.js";
import { icon } from "../../core/icons.js";
import { may, mayBelow, writesAny } from "../../core/session.js";
import { messageOf, toast } from "../../core/widgets.js";
import { newKey } from "./create.js";
import { exportDirectory } from "./export.js";
import { filePicker } from "./fields.js";
import { importFile } from "./import.js";
import { relocate } from "./relocate.js";
import { removeDirectory, removeKey } from "./remove.js";
import { cleanKey } from "./store.js";

export { newKey };

/** @typedef {import("./store.js").Api} Api */

/** @type {(api: Api, key: string, isDir: boolean) => Promise<void>} */
export function deleteKeys(api, key, isDir) {
  return (isDir ? removeDirectory : removeKey)(api, key).catch((error) => toast(messageOf(error)));
}

/** @type {(api: Api, key: string, isDir: boolean) => HTMLElement[]} those of copy, move and delete that the caller may use */
export function keyActions(api, key, isDir) {
  // The root stays where it is, and only a prefix with a slash at its end is a directory.
  if (isDir && (api === "v2" ? key === "/" : !key.endsWith("/"))) return [];
  const allows = isDir ? mayBelow : may;
  if (!allows(api, "read", key)) return [];
  const writes = allows(api, "write", key) && (api === "v3" || may(api, "write", key));
  /** @type {(label: string, picture: import("../../core/icons.js").IconName, onclick: () => unknown) => HTMLElement} */
  const button = (label, picture, onclick) => {
    const name = `${label} ${!isDir ? "key" : api === "v2" ? "directory" : "prefix"}`;
    return h("button", { class: "quiet", "aria-label": name, title: name, "data-key": `${api} ${key}`, onclick }, icon(picture), !isDir && label);
  };
  return [
    ...(writesAny(api) ? [button("Copy", "copy", () => relocate("Copy", api, key, isDir))] : []),
    ...(writes ? [
      button("Move", "move", () => relocate("Move", api, key, isDir)),
      button("Delete", "trash", () => deleteKeys(api, key, isDir)),
    ] : []),
  ];
}

/** @type {(api: Api, dir: string) => (HTMLElement | false)[]} */
export function directoryActions(api, dir) {
  dir = cleanKey(api, dir);
  const create = h("button", { "data-key": `${api} ${dir}`, onclick: () => newKey(api, dir) }, icon("plus"), "New key");
  const writes = mayBelow(api, "write", dir);
  // A dump cannot stand for a prefix that ends within a name.
  const dumps = mayBelow(api, "read", dir) && (api === "v2" || /(^|\/)$/.test(dir));
  /** @type {(name: string, picture: import("../../core/icons.js").IconName, onclick?: () => unknown) => HTMLElement} */
  const button = (name, picture, onclick) => h("button", { class: "quiet", "aria-label": name, title: name, onclick }, icon(picture));
  return [
    writes && create,
    dumps && button("Export as a dump", "download", () => exportDirectory(api, dir)),
    dumps && writes && importButton(api, dir, button("Import a dump or JSON", "upload")),
    ...keyActions(api, dir, true),
  ];
}

/** @type {(api: Api, dir: string, button: HTMLElement) => HTMLElement} */
export const importButton = (api, dir, button) => filePicker(button, (file) => importFile(api, dir, file));
