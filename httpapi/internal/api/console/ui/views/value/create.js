// The dialog for a new key or directory.

import { keyPath } from "../../core/api.js";
import { printable, toBytes } from "../../core/bytes.js";
import { curlButton } from "../../core/curl.js";
import { openDialog } from "../../core/dialog.js";
import { fill, h } from "../../core/dom.js";
import { formatBytes } from "../../core/format.js";
import { go, href, keyHref } from "../../core/router.js";
import { field, toast } from "../../core/widgets.js";
import { drafts, newDraft, syntaxNotice, textArea } from "./editor.js";
import { fileButton, keyInput, keyOf, parseTTL } from "./fields.js";
import { jsonWarning } from "./save.js";
import { Conflict, commit, putCalls } from "./store.js";

/** @type {(api: import("./store.js").Api, dir: string) => Promise<void>} */
export async function newKey(api, dir) {
  // Escape closes a dialog at once, so the text is kept for the next one in this directory.
  const id = `new ${api} ${dir}`;
  const draft = drafts.get(id) ?? newDraft(undefined);
  drafts.set(id, draft);
  const input = keyInput(api === "v2" ? dir.replace(/\/?$/, "/") : dir), initial = input.value;
  const area = textArea(draft), syntax = syntaxNotice(draft, area), source = h("div", { class: "row spread" });
  const ttl = h("input", { name: "ttl", placeholder: "Never expires" });
  const value = h("div", { class: "stack" }, field("Value", area), syntax, source);
  const isDir = h("input", { type: "checkbox" });
  isDir.onchange = () => (value.hidden = isDir.checked);
  /** @type {Uint8Array | undefined} */
  let file;
  useFile();
  await openDialog({
    title: "New key",
    action: "Create",
    content: [
      field("Key", input, api === "v2" ? "An escape such as \\x09 stands for a character, and \\x5c for a backslash." : "To enter an arbitrary byte, use an escape such as \\xff."),
      api === "v2" && h("label", {}, isDir, "A directory"),
      value,
      field("Time to live", ttl, "Enter seconds, or a duration such as 1h 30m."),
    ],
    aside: curlButton(calls),
    discard: () => drafts.delete(id),
    async submit() {
      const key = keyOf(api, input);
      const writes = calls();
      const warning = !isDir.checked && jsonWarning(key, content(), undefined);
      if (warning && !await openDialog({ title: `Create ${printable(key)}?`, content: warning, action: "Create anyway", danger: true })) return false;
      await commit(writes).catch((error) => {
        throw error instanceof Conflict ? new Error(`${printable(key)} already exists, and was not changed.`) : error;
      });
      drafts.delete(id);
      toast("Created");
      return go(isDir.checked ? href("keys", { api, dir: key }) : keyHref(api, key));
    },
  });

  /** @returns {Uint8Array} */
  function content() {
    return file ?? toBytes(draft.text);
  }

  /** @returns {import("./store.js").Call[]} */
  function calls() {
    if (input.value === initial && initial.endsWith("/")) throw new Error("Enter a name for the key.");
    const key = keyOf(api, input), expiry = { ttl: parseTTL(ttl.value) };
    if (isDir.checked) return [{ method: "PUT", path: keyPath(api, key), query: { dir: true, prevExist: "false", ...expiry } }];
    return putCalls(api, key, content(), undefined, expiry);
  }

  /**
   * @param {Uint8Array} [bytes] without a file, the text is the value
   * @param {string} name
   */
  function useFile(bytes, name = "") {
    area.hidden = syntax.hidden = !!(file = bytes);
    if (input.value === initial) input.value += keyInput(name).value;
    fill(source, bytes
      ? [h("span", { class: "mono" }, `${printable(name)} · ${formatBytes(bytes.length)}`), h("button", { type: "button", onclick: () => useFile() }, "Type instead")]
      : fileButton("From a file", useFile));
  }
}
