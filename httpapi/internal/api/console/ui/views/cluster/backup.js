// Downloads a backup. A link could send no credentials, and would save a file that breaks off.

import { hasStatus, send } from "../../core/api.js";
import { curlButton } from "../../core/curl.js";
import { openDialog } from "../../core/dialog.js";
import { h } from "../../core/dom.js";
import { formatBytes } from "../../core/format.js";
import { rootApi } from "../../core/session.js";
import { saveFile, toast } from "../../core/widgets.js";

// A backup ends with a block of 512 bytes that begins like this (store/backup/doc.go).
const TRAILER = [0x57, 0x2a, 0x4d, 0x18, 0xf8, 0x01, 0, 0, "E".charCodeAt(0)];

/** Asks, downloads, and saves the file if it is whole. */
export function downloadBackup() {
  const stale = h("input", { type: "checkbox" });
  const staleLabel = h("label", { hidden: true }, stale, "Download this member's own copy, which may lack acknowledged writes");
  const call = () => ({ path: "v2/backup", query: { stale: stale.checked }, as: rootApi() });
  openDialog({
    title: "Download a backup",
    content: [
      h("p", {}, "The backup contains all v2 and v3 keys, and the users with their password hashes. The cluster stays available during the download."),
      h("small", {}, "The browser buffers the whole backup before saving it. If you have gigabytes of data, use curl or witanctl backup instead."),
      staleLabel,
    ],
    action: "Download",
    readsOnly: true,
    aside: curlButton(call, "-fsS", "-o", "backup.wbk"),
    submit: async () => {
      const response = await send(call()).catch((error) => {
        if (!hasStatus(error, 503) || !error.message.includes("stale=true")) throw error;
        staleLabel.hidden = false;
        throw new Error("This member has no quorum. Start the unavailable members, or select the option above.");
      });
      const file = await response.blob().catch(() => new Blob());
      // A proxy may end a broken response as if it was complete.
      const end = new Uint8Array(await file.slice(-512).arrayBuffer());
      if (!TRAILER.every((byte, i) => end[i] === byte)) throw new Error("The download was interrupted, so nothing was saved");
      const name = /filename="([^"]+)"/.exec(response.headers.get("Content-Disposition") ?? "")?.[1] ?? "backup.wbk";
      saveFile(name, file);
      toast(`Saved ${name}, ${formatBytes(file.size)}`);
    },
  });
}
