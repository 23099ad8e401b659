// The dialog that saves a directory or a prefix as a dump.

import { printable, toBytes } from "../../core/bytes.js";
import { quote } from "../../core/curl.js";
import { openDialog } from "../../core/dialog.js";
import { fill, h } from "../../core/dom.js";
import { formatBytes, formatCount } from "../../core/format.js";
import { command, saveFile, toast } from "../../core/widgets.js";
import { isDownKey } from "../past/layout.js";
import { LARGEST_DUMP, dumpEnd, dumpNode, dumpStart } from "./dumpfile.js";
import { checkNames, readSubtree } from "./subtree.js";

/** @type {(api: import("./store.js").Api, dir: string) => Promise<boolean>} */
export function exportDirectory(api, dir) {
  const isRoot = dir === (api === "v2" ? "/" : ""), progress = h("div", { class: "muted", role: "status" });
  const name = `${isRoot ? "all" : dir.match(/[\p{L}\d_-][\p{L}\d._-]*/gu)?.join("-").slice(-100) ?? "keys"}.${api}.json`;
  return openDialog({
    title: `Export ${isRoot ? "all keys" : printable(dir)} from ${api}`,
    action: "Export",
    readsOnly: true,
    content: [
      h("p", {}, `The file will contain the keys, their values and their ${api === "v2" ? "TTLs, including hidden keys" : "leases"}. This command writes the same dump:`),
      command(`witanctl ${api === "v3" ? "v3 " : ""}dump${isRoot ? "" : ` ${dir[0] === "-" ? "-- " : ""}${quote(dir)}`} > ${quote(name)}`),
      progress,
    ],
    async submit() {
      const parts = [toBytes(dumpStart(api, dir))];
      let keys = 0, size = 0;
      for await (const { items: found, position, more } of readSubtree(api, dir)) {
        const items = found.filter(({ key }) => api !== "v2" || !isDownKey(key));
        if (api === "v2") checkNames(items);
        const part = toBytes((size && items.length ? "," : "") + items.map(dumpNode).join(",") + (more ? "" : dumpEnd(api, position)));
        parts.push(part);
        size += part.length;
        if (parts[0].length + size > LARGEST_DUMP) throw new Error(`The console can export up to ${formatBytes(LARGEST_DUMP)}. Use the command above, which has no limit.`);
        keys += items.filter((item) => !item.dir).length;
        fill(progress, `${formatCount(keys, "key")} read`);
      }
      saveFile(name, new Blob(parts));
      toast(`Exported ${formatCount(keys, "key")}`);
    },
  });
}
