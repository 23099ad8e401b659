// The dialog that deletes a key, a directory or a prefix.

import { fetchJSON, keyPath, send } from "../../core/api.js";
import { printable } from "../../core/bytes.js";
import { curlButton } from "../../core/curl.js";
import { openDialog } from "../../core/dialog.js";
import { fill, h } from "../../core/dom.js";
import { formatCount } from "../../core/format.js";
import { go, href } from "../../core/router.js";
import { mayBelow } from "../../core/session.js";
import { messageOf, toast } from "../../core/widgets.js";
import { ROOT } from "../keys/paths.js";
import { undo } from "../past/undo.js";
import { version } from "./save.js";
import { commit, deleteCalls, read, swap } from "./store.js";
import { flatten } from "./subtree.js";

/** @typedef {import("./store.js").Api} Api */

/** @type {(api: Api, key: string) => Promise<void>} */
export async function removeKey(api, key) {
  let seen = await read(api, key);
  const calls = (/** @type {typeof seen} */ now) => (now ? deleteCalls(api, key, now) : []);
  const value = h("div", {}, seen && version(key, "Current value", seen.value));
  let response;
  const deleted = await openDialog({
    title: `Delete ${printable(key)} from ${api}`,
    action: "Delete",
    danger: true,
    content: [h("p", {}, seen ? "1 key will be deleted." : "The key no longer exists."), value],
    aside: curlButton(() => calls(seen)),
    async submit() {
      const now = (await swap(api, key, seen, calls, (result) => (response = result)))?.now;
      if (!now) return;
      fill(value, version(key, "New value", (seen = now).value));
      throw new Error("Someone else has changed this key, so it was not deleted.");
    },
  });
  if (!deleted) return;
  const expires = seen?.ttl || seen?.lease; // the server does not undo the deletion of such a key
  toast("Deleted", expires ? undefined : undoButton(api, key, response));
}

/** @type {(api: Api, dir: string) => Promise<void>} */
export async function removeDirectory(api, dir) {
  const call = { method: "DELETE", path: keyPath(api, dir), query: { recursive: api === "v2", prefix: api === "v3" } };
  const text = h("p", { role: "status" }, "Counting the keys…");
  let shown = -1, warned = false;
  const recount = async () => {
    const [number, words] = await count(api, dir);
    fill(text, h("strong", {}, words), " will be deleted", api === "v2" && ", including hidden keys", ".");
    shown = number;
  };
  recount().catch((error) => fill(text, `The keys could not be counted: ${messageOf(error)}`));
  let response;
  const deleted = await openDialog({
    title: `Delete ${printable(dir)} from ${api}`,
    action: "Delete",
    danger: true,
    content: text,
    aside: curlButton(() => call),
    async submit() {
      // It asks again only once, or a directory that keeps growing could never be deleted.
      const seen = shown;
      await recount();
      if (seen < 0) return false;
      if (shown > seen && !warned) {
        warned = true;
        throw new Error("Nothing was deleted, because keys were added in the meantime. Check the new count, and confirm again.");
      }
      response = await commit([call]);
      return true;
    },
  });
  if (!deleted) return;
  toast("Deleted", undoButton(api, dir, response));
  go(href("keys", { api, dir: api === "v2" ? dir.replace(/\/[^/]*$/, "") || "/" : dir.replace(/[^/]*\/$/, "") }));
}

/** @type {(api: Api, key: string, response?: Record<string, any>) => HTMLElement | undefined} for the response to a deletion */
function undoButton(api, key, response) {
  // If v3 found nothing to delete, the revision in its response belongs to someone else's change.
  if (!response || response.deleted === 0) return undefined;
  const index = api === "v2" ? response.node.modifiedIndex : (response.header ?? response).revision;
  // Naming the key requires permission for everything below it, which a role for a single key lacks.
  const scope = mayBelow(api, "read", key) ? key : ROOT[api];
  return h("button", { onclick: () => undo(api, scope, String(index), `Undo the deletion of ${printable(key)}`) }, "Undo");
}

/** @type {(api: Api, dir: string) => Promise<[number, string]>} */
async function count(api, dir) {
  const path = keyPath(api, dir), below = api === "v2" ? { recursive: true, hidden: true, quorum: true } : { prefix: true };
  const all = (await fetchJSON({ path, query: { ...below, count: true } })).count ?? 0;
  if (api === "v3") return [all, formatCount(all, "key")];
  // v2 counts directories too. Only a listing tells them apart.
  const response = await send({ path, query: { ...below, keysOnly: true, limit: 10_000 } });
  const keys = flatten((await response.json()).node).filter((node) => !node.dir).length;
  return [all, response.headers.has("X-Witan-After") ? `${formatCount(all)} keys and directories` : formatCount(keys, "key")];
}
