// The dialog that copies or moves a key, a directory or a prefix.

import { ApiError, hasStatus } from "../../core/api.js";
import { printable } from "../../core/bytes.js";
import { curlButton, quote } from "../../core/curl.js";
import { openDialog } from "../../core/dialog.js";
import { fill, h } from "../../core/dom.js";
import { go, href, keyHref } from "../../core/router.js";
import { command, field, messageOf, toast } from "../../core/widgets.js";
import { prefixOf } from "../keys/paths.js";
import { moveDrafts } from "./drafts.js";
import { keyInput, keyOf } from "./fields.js";
import { Conflict, commit } from "./store.js";
import { TooLarge, plan } from "./transfer.js";

/** @type {(verb: "Copy" | "Move", api: import("./store.js").Api, from: string, isDir: boolean) => Promise<boolean>} */
export function relocate(verb, api, from, isDir) {
  const input = keyInput(from), advice = h("div"), moves = verb === "Move";
  const target = () => (api === "v3" && isDir ? keyOf(api, input).replace(/\/?$/, "/") : keyOf(api, input));
  const isMoved = (/** @type {string} */ key) => (isDir ? key.startsWith(prefixOf(api, from)) : key === from);
  return openDialog({
    title: `${verb} ${printable(from)}`,
    action: verb,
    content: [field("To", input, `The destination must not exist yet. ${api === "v2" ? "TTLs" : "Leases"} are preserved.${isDir && !moves ? " Locks are not copied." : ""}`), advice],
    aside: curlButton(async () => (await plan(api, from, target(), isDir, moves))[moves ? "move" : "copy"]),
    async submit() {
      const to = target();
      fill(advice);
      try {
        const steps = await plan(api, from, to, isDir, moves);
        toast(moves ? await move(steps) : await commit(steps.copy).then(() => "Copied"));
      } catch (error) {
        if (error instanceof Conflict) throw new Error(`Nothing was changed: ${printable(to)} already exists${moves ? ", or the original has just changed" : ""}.`);
        if (!isDir || !isTooLarge(error)) throw error;
        // With a slash at its end, witanctl would put the directory inside the target.
        const paths = [from, api === "v3" ? to.slice(0, -1) : to].map(quote).join(" ");
        fill(advice, command(`witanctl ${api === "v3" ? "v3 " : ""}${moves ? "mv --non-atomic" : "cp -r"} -- ${paths}`));
        throw new Error("Nothing was changed, because the data is too large for one request. Use the command above, which sends several.");
      }
      if (moves) moveDrafts(api, (key) => (isMoved(key) ? to + key.slice(from.length) : undefined));
      go(isDir ? href("keys", { api, dir: to }) : keyHref(api, to));
    },
  });
}

/** @type {(error: unknown) => boolean} */
function isTooLarge(error) {
  return error instanceof TooLarge || hasStatus(error, 413) || (error instanceof ApiError && /too many op|too large|larger than|longer than --max-body|at most|different key groups/.test(error.message));
}

/** @type {(steps: import("./transfer.js").Plan) => Promise<string>} in one step if the limits allow, and else in two */
async function move({ move: both, copy, remove }) {
  try {
    await commit(both);
    return "Moved";
  } catch (error) {
    if (!remove || !isTooLarge(error)) throw error;
  }
  await commit(copy);
  await commit(remove).catch((error) => {
    throw new Error(error instanceof Conflict ? "The copy was created, but the original was not deleted because someone has changed it." : `The copy was created, but the original could not be deleted: ${messageOf(error)}`);
  });
  return "Moved in two steps: copied, then removed";
}
