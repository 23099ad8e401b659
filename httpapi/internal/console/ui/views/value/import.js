// The dialog that shows what a dump would change, and then merges it.

import { printable } from "../../core/bytes.js";
import { openDialog } from "../../core/dialog.js";
import { fill, h } from "../../core/dom.js";
import { formatBytes, formatCount, formatDuration } from "../../core/format.js";
import { go, href } from "../../core/router.js";
import { markSpaces } from "../../core/spaces.js";
import { badge, errorNotice, field, messageOf, toast } from "../../core/widgets.js";
import { diffView } from "./diffview.js";
import { LARGEST_DUMP, below, readDump } from "./dumpfile.js";
import { keyInput, typedKey } from "./fields.js";
import { apply, compare, moved } from "./merge.js";
import { sameValue } from "./store.js";
import { summaryOf } from "./viewer.js";

/** @typedef {import("./store.js").Api} Api */
/** @typedef {import("./merge.js").Change} Change */
/** @typedef {Omit<Change, "old"> & {old?: Partial<Change["old"]>}} Preview a change that is only displayed */

const MOST_LISTED = 200;
const TYPING_PAUSE = 400; // milliseconds

/** @type {(api: Api, dir: string, file: File) => Promise<unknown>} */
export async function importFile(api, dir, file) {
  const title = `Import ${printable(file.name)} into ${api}`;
  try {
    if (file.size > LARGEST_DUMP) throw new Error(`The console can import up to ${formatBytes(LARGEST_DUMP)}. Use witanctl load, which has no limit.`);
    const dump = readDump(new Uint8Array(await file.arrayBuffer()));
    if (dump.api !== api) throw new Error(`This is a dump of ${dump.api}. Switch to ${dump.api} to import it, or convert it with witanctl ${api === "v3" ? "v3 " : ""}load.`);
    return review(title, dump, below(dump.root).startsWith(below(dir)) ? dump.root : dir);
  } catch (error) {
    return openDialog({ title, content: [errorNotice(error), h("p", { class: "muted" }, "Nothing was changed.")] });
  }
}

/** @type {(title: string, dump: import("./dumpfile.js").Dump, proposed: string) => Promise<void>} */
async function review(title, dump, proposed) {
  const { api } = dump;
  const input = keyInput(proposed), preview = h("div", { class: "stack", role: "status" }), progress = h("div", { class: "muted" });
  /** @type {{dir: string, changes: Change[]} | undefined} only while the user sees it */
  let shown;
  let comparing = new AbortController();
  input.required = false; // the root of v3 has no name
  input.oninput = () => plan(TYPING_PAUSE);
  input.onkeydown = (event) => {
    if (event.key === "Enter") event.preventDefault(); // it must not overwrite keys
  };
  plan(0);
  await openDialog({
    title,
    wide: true,
    action: "Import",
    content: [field("Into", input, `The file was exported from ${dump.root.length > 1 ? printable(dump.root) : "the root directory"}.`), preview, progress],
    async submit() {
      if (!shown) return false;
      const { dir, changes } = shown;
      let written = 0;
      input.readOnly = true;
      try {
        await apply(api, changes, (count) => fill(progress, `${formatCount((written = count))} of ${formatCount(changes.length)} written`));
      } catch (error) {
        plan(0);
        throw new Error(`The import stopped after ${formatCount(written)} of ${formatCount(changes.length, "change")}. Importing again writes only the rest. ${messageOf(error)}`);
      } finally {
        input.readOnly = false;
        fill(progress);
      }
      toast(changes.length ? `Imported ${formatCount(changes.length, "change")}` : "Nothing was changed");
      return go(href("keys", { api, dir }));
    },
  });
  comparing.abort();

  /** @type {(delay: number) => void} */
  function plan(delay) {
    comparing.abort();
    const { signal } = (comparing = new AbortController());
    shown = undefined;
    fill(preview, h("p", { class: "muted" }, "Comparing…"));
    setTimeout(async () => {
      try {
        signal.throwIfAborted();
        const target = typedKey(api, input), nodes = moved(dump, target), changes = await compare(api, target, nodes, signal);
        signal.throwIfAborted();
        const isOneKey = nodes.length === 1 && nodes[0].key === target && !nodes[0].dir;
        shown = { dir: isOneKey ? target.replace(/[^/]*$/, "") : below(target), changes };
        fill(preview, describe(changes, nodes.filter((node) => !node.dir).length));
      } catch (error) {
        if (!signal.aborted) fill(preview, errorNotice(error, () => plan(0)));
      }
    }, delay);
  }
}

/** @type {(changes: Change[], keys: number) => import("../../core/dom.js").Leaf[]} what is overwritten comes first */
function describe(changes, keys) {
  const old = changes.filter((change) => change.old), fresh = changes.filter((change) => !change.old);
  const [created, overwritten] = [fresh, old].map((list) => list.filter((change) => !change.dir).length);
  return [
    h("p", {}, h("strong", {}, `${formatCount(created, "key")} will be created and ${formatCount(overwritten)} overwritten.`),
      ` ${formatCount(keys - created - overwritten)} already ${keys - created - overwritten === 1 ? "matches" : "match"} the file. Nothing is deleted.`),
    ...changeList(old.concat(fresh)),
  ];
}

/** @type {(changes: Preview[], total?: number) => import("../../core/dom.js").Leaf[]} each row opens to its diff */
export function changeList(changes, total = changes.length) {
  return [
    changes.length > 0 && h("div", { class: "import-changes" }, changes.slice(0, MOST_LISTED).map(row)),
    total > MOST_LISTED && h("small", {}, `The first ${MOST_LISTED} of ${formatCount(total)} changes are listed.`),
  ];
}

/** @type {(change: Preview) => HTMLElement} */
function row({ key, dir, value, ttl, lease, old, remove }) {
  const expiry = lease ? `attached to lease ${BigInt(lease).toString(16)}` : ttl ? `expires in ${formatDuration(ttl)}` : (old?.ttl || old?.lease) && "no longer expires";
  const details = h("details", {}, h("summary", {},
    remove ? badge("bad", "Deleted") : old ? badge("warn", sameValue(value, old.value) ? "Expiry" : "Changed") : badge("good", "Added"),
    h("span", { class: "mono" }, markSpaces(printable(key))),
    h("small", { class: "clip" }, (!remove && expiry) || summaryOf(key, dir ? undefined : value))));
  details.addEventListener("toggle", () => details.append(dir ? h("p", { class: "muted" }, "A directory has no value.") : diffView(key, old?.value, remove ? undefined : value)), { once: true });
  return details;
}
