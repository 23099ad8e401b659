// The dialog that shows what a dump or a plain JSON document would change, and then merges it.

import { printable } from "../../core/bytes.js";
import { openDialog } from "../../core/dialog.js";
import { fill, h } from "../../core/dom.js";
import { formatBytes, formatCount, formatDuration } from "../../core/format.js";
import { go, href } from "../../core/router.js";
import { markSpaces } from "../../core/spaces.js";
import { badge, errorNotice, field, messageOf, notice, toast } from "../../core/widgets.js";
import { diffView } from "./diffview.js";
import { dryRun, isDocument } from "./document.js";
import { LARGEST_DUMP, below, decodeFile, readDump } from "./dumpfile.js";
import { destinationOf, keyInput } from "./fields.js";
import { apply, compare, moved } from "./merge.js";
import { sameValue } from "./store.js";
import { summaryOf } from "./viewer.js";

/** @typedef {import("./store.js").Api} Api */
/** @typedef {import("./merge.js").Change} Change */
/** @typedef {Omit<Change, "old"> & {old?: Partial<Change["old"]>}} Preview a change that is only displayed */
/** @typedef {import("../../core/dom.js").Leaf} Leaf */

/**
 * @typedef {object} Plan what an import into one directory would do
 * @property {string} dir where to show the result
 * @property {Leaf[]} description
 * @property {(progress: HTMLElement) => Promise<number>} write returns the number of changes
 */

/**
 * @typedef {object} Source a file that was read
 * @property {string} proposed the directory to import it into
 * @property {string} hint
 * @property {(target: string, signal: AbortSignal) => Promise<Plan>} plan
 */

const MOST_LISTED = 200;
const MOST_NAMED = 10;
const TYPING_PAUSE = 400; // milliseconds

/** @type {(api: Api, dir: string, file: File) => Promise<unknown>} */
export async function importFile(api, dir, file) {
  const title = `Import ${printable(file.name)} into ${api}`;
  try {
    if (file.size > LARGEST_DUMP) throw new Error(`The console can import up to ${formatBytes(LARGEST_DUMP)}. Use witanctl load, which has no limit.`);
    const bytes = new Uint8Array(await file.arrayBuffer()), text = decodeFile(bytes);
    return review(title, api, isDocument(text) ? documentSource(api, dir, file.name, text) : dumpSource(api, dir, readDump(bytes)));
  } catch (error) {
    return openDialog({ title, content: [errorNotice(error), h("p", { class: "muted" }, "Nothing was changed.")] });
  }
}

/** @type {(api: Api, dir: string, dump: import("./dumpfile.js").Dump) => Source} */
function dumpSource(api, dir, dump) {
  if (dump.api !== api) throw new Error(`This is a dump of ${dump.api}. Switch to ${dump.api} to import it, or convert it with witanctl ${api === "v3" ? "v3 " : ""}load.`);
  return {
    proposed: below(dump.root).startsWith(below(dir)) ? dump.root : dir,
    hint: `The file was exported from ${dump.root.length > 1 ? printable(dump.root) : "the root directory"}.`,
    async plan(target, signal) {
      const nodes = moved(dump, target);
      const { changes, spared } = await compare(api, target, nodes, signal);
      const isOneKey = nodes.length === 1 && nodes[0].key === target && !nodes[0].dir;
      return {
        dir: isOneKey ? target.replace(/[^/]*$/, "") : below(target),
        description: [
          listNotice("These keys are not imported, because they hold or await a lock or an election:", spared),
          ...describe(changes, nodes.filter((node) => !node.dir).length - spared.length),
        ],
        write: (progress) => writeInBatches(api, changes, progress),
      };
    },
  };
}

/** @type {(api: Api, changes: Change[], progress: HTMLElement) => Promise<number>} */
async function writeInBatches(api, changes, progress) {
  let written = 0;
  try {
    await apply(api, changes, (count) => {
      written = count;
      fill(progress, `${formatCount(written)} of ${formatCount(changes.length)} written`);
    });
  } catch (error) {
    throw new Error(`The import stopped after ${formatCount(written)} of ${formatCount(changes.length, "change")}. Importing again writes only the rest. ${messageOf(error)}`);
  }
  return changes.length;
}

/** @type {(api: Api, dir: string, fileName: string, text: string) => Source} */
function documentSource(api, dir, fileName, text) {
  if (api !== "v2") throw new Error("The console imports a plain JSON document only into v2. Switch to v2, or use witanctl v3 load.");
  return {
    proposed: dir === "/" ? `/${fileName.replace(/\.json$/i, "")}` : dir, // the route refuses the root
    hint: "Each setting becomes a key with a text value. To keep the file as it is, choose New key and then From a file. For an export of etcd, use witanctl load.",
    async plan(target, signal) {
      const result = await dryRun(target, text, signal);
      return { dir: below(target), description: describeDryRun(result), write: result.write };
    },
  };
}

/** @type {(title: string, api: Api, source: Source) => Promise<void>} */
async function review(title, api, source) {
  const input = keyInput(source.proposed), preview = h("div", { class: "stack", role: "status" }), progress = h("div", { class: "muted" });
  /** @type {Plan | undefined} only while the user sees it */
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
    content: [field("Into", input, source.hint), preview, progress],
    async submit() {
      if (!shown) return false;
      const { dir, write } = shown;
      input.readOnly = true;
      try {
        const written = await write(progress);
        toast(written ? `Imported ${formatCount(written, "change")}` : "Nothing was changed");
      } catch (error) {
        plan(0);
        throw error;
      } finally {
        input.readOnly = false;
        fill(progress);
      }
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
        const planned = await source.plan(destinationOf(api, input), signal);
        signal.throwIfAborted();
        shown = planned;
        fill(preview, planned.description);
      } catch (error) {
        if (!signal.aborted) fill(preview, errorNotice(error, () => plan(0)));
      }
    }, delay);
  }
}

/** @type {(changes: Change[], keys: number) => Leaf[]} what is overwritten comes first */
function describe(changes, keys) {
  const old = changes.filter((change) => change.old), fresh = changes.filter((change) => !change.old);
  const [created, overwritten] = [fresh, old].map((list) => list.filter((change) => !change.dir).length);
  return [
    h("p", {}, h("strong", {}, `${formatCount(created, "key")} will be created and ${formatCount(overwritten)} overwritten.`),
      ` ${formatCount(keys - created - overwritten)} already ${keys - created - overwritten === 1 ? "matches" : "match"} the file. Nothing is deleted.`),
    ...changeList(old.concat(fresh)),
  ];
}

/** @type {(result: import("./document.js").DryRun) => Leaf[]} what is lost comes first */
function describeDryRun({ changes, renamed, spared }) {
  const removals = changes.filter((change) => change.remove);
  const overwrites = changes.filter((change) => change.old && !change.remove);
  const additions = changes.filter((change) => !change.old);
  const [deleted, overwritten, created] = [removals, overwrites, additions].map((list) => list.filter((change) => !change.dir).length);
  return [
    h("p", {}, h("strong", {}, `${formatCount(created, "key")} will be created, ${formatCount(overwritten)} overwritten and ${formatCount(deleted)} deleted.`),
      " A list replaces the stored items. Other keys that the file lacks stay."),
    listNotice("Some names are changed, because a key is a path:", renamed.map(({ name, key }) => `${name} becomes ${key}`)),
    listNotice("These keys stay, because a lock or an election uses them:", spared),
    ...changeList([...removals, ...overwrites, ...additions]),
  ];
}

/** @type {(text: string, items: string[]) => Leaf} a warning, if there are any items */
function listNotice(text, items) {
  return items.length > 0 && notice("warn", text,
    ...items.slice(0, MOST_NAMED).map((item) => h("div", { class: "mono" }, printable(item))),
    items.length > MOST_NAMED && `and ${formatCount(items.length - MOST_NAMED)} more`);
}

/** @type {(changes: Preview[], total?: number) => Leaf[]} each row opens to its diff */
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
