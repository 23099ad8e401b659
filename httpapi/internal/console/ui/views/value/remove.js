// The dialog that deletes a key, a directory or a prefix.

import { fetchJSON, keyPath, send } from "../../core/api.js";
import { printable } from "../../core/bytes.js";
import { curlButton } from "../../core/curl.js";
import { openDialog } from "../../core/dialog.js";
import { fill, h } from "../../core/dom.js";
import { formatCount } from "../../core/format.js";
import { go, href } from "../../core/router.js";
import { messageOf, toast } from "../../core/widgets.js";
import { version } from "./save.js";
import { commit, deleteCalls, read, swap } from "./store.js";
import { flatten } from "./subtree.js";

/** @typedef {import("./store.js").Api} Api */

/** @type {(api: Api, key: string) => Promise<void>} */
export async function removeKey(api, key) {
  let seen = await read(api, key);
  const calls = (/** @type {typeof seen} */ now) => (now ? deleteCalls(api, key, now) : []);
  const value = h("div", {}, seen && version(key, "Its value", seen.value));
  const deleted = await openDialog({
    title: `Delete ${printable(key)} from ${api}`,
    action: "Delete",
    danger: true,
    content: [h("p", {}, seen ? "1 key will be deleted." : "The key no longer exists."), value],
    aside: curlButton(() => calls(seen)),
    async submit() {
      const now = (await swap(api, key, seen, calls))?.now;
      if (!now) return;
      fill(value, version(key, "Its new value", (seen = now).value));
      throw new Error("Someone else has changed this key, so it was not deleted.");
    },
  });
  if (deleted) toast("Deleted");
}

/** @type {(api: Api, dir: string) => Promise<void>} */
export async function removeDirectory(api, dir) {
  const call = { method: "DELETE", path: keyPath(api, dir), query: { recursive: api === "v2", prefix: api === "v3" } };
  const text = h("p", { role: "status" }, "Counting the keys…");
  let shown = -1, warned = false;
  const recount = async () => {
    const [number, words] = await count(api, dir);
    fill(text, h("strong", {}, words), " will be deleted", api === "v2" && ", hidden ones included", ".");
    shown = number;
  };
  recount().catch((error) => fill(text, `The keys could not be counted: ${messageOf(error)}`));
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
        throw new Error("Keys were added meanwhile, so nothing was deleted.");
      }
      return commit([call]);
    },
  });
  if (!deleted) return;
  toast("Deleted");
  go(href("keys", { api, dir: api === "v2" ? dir.replace(/\/[^/]*$/, "") || "/" : dir.replace(/[^/]*\/$/, "") }));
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
