// The dialog for a new key or directory.

import { keyPath } from "../../core/api.js";
import { printable, toBytes } from "../../core/bytes.js";
import { curlButton } from "../../core/curl.js";
import { openDialog } from "../../core/dialog.js";
import { fill, h } from "../../core/dom.js";
import { formatBytes } from "../../core/format.js";
import { go, href, keyHref } from "../../core/router.js";
import { field, toast } from "../../core/widgets.js";
import { draftOf, setDraft } from "./drafts.js";
import { newDraft, syntaxNotice, textArea } from "./editor.js";
import { fileButton, keyInput, keyOf, parseTTL } from "./fields.js";
import { jsonWarning } from "./save.js";
import { Conflict, commit, putCalls } from "./store.js";

/** @type {(api: import("./store.js").Api, dir: string) => Promise<void>} */
export async function newKey(api, dir) {
  const draft = draftOf(api, dir, "new") ?? newDraft(undefined);
  const input = keyInput(api === "v2" ? dir.replace(/\/?$/, "/") : dir), initial = input.value;
  input.value = draft.newKey?.name ?? initial;
  const area = textArea(draft), syntax = syntaxNotice(draft, area), source = h("div", { class: "row spread" });
  const ttl = h("input", { name: "ttl", placeholder: "Never expires", value: draft.ttl });
  const isDir = h("input", { type: "checkbox", checked: draft.newKey?.isDir });
  const value = h("div", { class: "stack", hidden: isDir.checked }, field("Value", area), syntax, source);
  isDir.onchange = () => (value.hidden = isDir.checked);
  let file = draft.newKey?.file;
  showSource();
  for (const control of [input, isDir, area, ttl]) control.addEventListener("input", keep);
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
    discard,
    async submit() {
      const key = keyOf(api, input);
      const writes = calls();
      const warning = !isDir.checked && jsonWarning(key, content(), undefined);
      if (warning && !await openDialog({ title: `Create ${printable(key)}?`, content: warning, action: "Create anyway", danger: true })) return false;
      await commit(writes).catch((error) => {
        throw error instanceof Conflict ? new Error(`${printable(key)} already exists, and was not changed.`) : error;
      });
      discard();
      toast("Created");
      return go(isDir.checked ? href("keys", { api, dir: key }) : keyHref(api, key));
    },
  });

  /** Escape closes a dialog at once, so all fields are kept for the next one in this directory. */
  function keep() {
    draft.ttl = ttl.value;
    draft.newKey = { name: input.value, isDir: isDir.checked, file };
    setDraft(api, dir, draft, "new");
  }

  /** Ends the draft. */
  function discard() {
    setDraft(api, dir, undefined, "new");
  }

  /** @returns {Uint8Array} */
  function content() {
    return file?.bytes ?? toBytes(draft.text);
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
    file = bytes && { bytes, name };
    if (input.value === initial) input.value += keyInput(name).value;
    showSource();
    keep();
  }

  /** Shows either the file or the text. */
  function showSource() {
    area.hidden = syntax.hidden = Boolean(file);
    fill(source, file
      ? [h("span", { class: "mono" }, `${printable(file.name)} · ${formatBytes(file.bytes.length)}`), h("button", { type: "button", onclick: () => useFile() }, "Type instead")]
      : fileButton("From a file", useFile));
  }
}
