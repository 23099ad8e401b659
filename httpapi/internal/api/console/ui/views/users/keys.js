// The field for the keys of a grant. It offers the keys below a directory to a user who has named only the directory.

import { ApiError, fetchJSON, keyPath } from "../../core/api.js";
import { printable } from "../../core/bytes.js";
import { fill, h } from "../../core/dom.js";
import { notice } from "../../core/widgets.js";

/** @typedef {import("../../core/api.js").Api} Api */

/**
 * @param {Api} api
 * @param {HTMLInputElement} input
 * @returns {{element: HTMLElement, accepts: () => Promise<boolean>}} accepts is false once for each directory, and shows the offer
 */
export function directoryOffer(api, input) {
  const element = h("div", { role: "status" });
  let offeredFor = "";
  input.addEventListener("input", withdraw);
  return { element, accepts };

  function withdraw() {
    offeredFor = "";
    fill(element);
  }

  /** @returns {Promise<boolean>} */
  async function accepts() {
    const keys = input.value;
    if (keys === offeredFor || keys.trimEnd().endsWith("*") || !await isDirectory(api, keys)) return true;
    const pattern = keys.replace(/\/?$/, "/*");
    const use = () => {
      input.value = pattern;
      input.focus();
      withdraw();
    };
    offeredFor = keys;
    fill(element, notice("warn", `${printable(keys)} is a directory, and this grant would not cover the keys in it. To grant it anyway, choose Grant again. `,
      h("button", { type: "button", class: "link", onclick: use }, `Use ${printable(pattern)}`)));
    return false;
  }
}

/** @type {(api: Api, key: string) => Promise<boolean>} false if the server cannot tell, since this is only advice */
async function isDirectory(api, key) {
  if (api === "v2" && !key.startsWith("/")) return false;
  if (key.endsWith("/")) return true;
  const query = { keysOnly: true, limit: 1, prefix: api === "v3" };
  try {
    const { node, kvs } = await fetchJSON({ path: keyPath(api, api === "v2" ? key : `${key}/`), query });
    return Boolean(node?.dir || kvs?.length);
  } catch (error) {
    if (error instanceof ApiError) return false;
    throw error; // the user has left the dialog
  }
}
