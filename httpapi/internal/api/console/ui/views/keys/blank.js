// What stands in place of a list without rows.

import { credentials, keyPath, urlOf } from "../../core/api.js";
import { toBytes } from "../../core/bytes.js";
import { curl, quote } from "../../core/curl.js";
import { h } from "../../core/dom.js";
import { icon } from "../../core/icons.js";
import { may, mayBelow, readable } from "../../core/session.js";
import { command, empty } from "../../core/widgets.js";
import { elsewhere, noAccess } from "../users/account.js";
import { importButton, newKey } from "../value/actions.js";
import { ROOT } from "./paths.js";

/** @typedef {import("../../core/api.js").Api} Api */

/**
 * @param {import("./place.js").Place} place
 * @param {import("./source.js").Source} source
 * @returns {HTMLElement | undefined}
 */
export function blank({ api, dir, hidden, search }, source) {
  if (!readable(api).length) return noAccess(api, "keys", elsewhere(api));
  if (!source.complete) return source.error() ? undefined : h("p", { class: "empty" }, search.q ? "Nothing found so far" : "Loading…");
  if (source.missing) return empty("No such directory", "The directory will appear when you create a key in it.", elsewhere(api));
  const omitted = api === "v2" && !hidden && h("p", {}, "Names that begin with _ are left out, unless you select Hidden keys below.");
  if (search.q) return empty("Nothing found", "The search covers this directory and its subdirectories.", omitted, elsewhere(api, "keys", search));
  return dir === ROOT[api] ? firstKey(api) : empty("No keys here", omitted, elsewhere(api));
}

/**
 * @param {Api} api
 * @returns {HTMLElement}
 */
function firstKey(api) {
  const key = `${ROOT[api]}app/greeting`;
  const user = credentials.get(api)?.user;
  const program = `witanctl${api === "v3" ? " v3" : ""} --endpoints ${quote(urlOf({ path: "" }).slice(0, -1))}`;
  const login = user ? ` ${api === "v3" ? "--user" : "--username"} ${quote(user)}` : "";
  return empty(`No keys yet in ${api}`,
    may(api, "write", key) && [
      h("p", {}, "Create the first key here or from a shell. It will appear immediately."),
      h("div", { class: "row", "data-api": api },
        h("button", { type: "button", class: "primary", onclick: () => newKey(api, ROOT[api]) }, icon("plus"), "New key"),
        mayBelow(api, "write", ROOT[api]) && importButton(api, ROOT[api], h("button", { type: "button" }, icon("upload"), "Import a dump or JSON"))),
      command(curl({ method: "PUT", path: keyPath(api, key).replace("%2F", "/"), body: toBytes(api === "v2" ? "value=hello" : "hello") })),
      command(`${program}${login} ${api === "v2" ? "set" : "put"} ${key} hello`),
    ],
    elsewhere(api));
}
