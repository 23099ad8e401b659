// The view "Users": who the user is in one API, and for root its users and roles.

import { fetchJSON } from "../../core/api.js";
import { fill, h, redraw } from "../../core/dom.js";
import { repeat } from "../../core/loop.js";
import { href } from "../../core/router.js";
import { APIS, callers, isKnown, isLocked, otherApi, rootApi } from "../../core/session.js";
import { markedName } from "../../core/spaces.js";
import { badge, card, errorNotice, linkGroup, pageHeader } from "../../core/widgets.js";
import { signInButton } from "./account.js";
import { disableAuth, enableAuth } from "./enable.js";
import { grantsOf } from "./model.js";
import { grantList, roleList, rolesCard, usersCard } from "./tables.js";
import { v2 } from "./v2.js";
import { patternOf, v3 } from "./v3.js";

/** @typedef {import("../../core/api.js").Api} Api */

/** @type {import("../../core/router.js").Mount} */
export function mount(root, params, signal) {
  const api = APIS.find((one) => one === params.api) ?? APIS.find((one) => callers[one].enabled && callers[one].user) ?? APIS.find((one) => callers[one].enabled) ?? "v2";
  const { enabled } = callers[api];
  const [toggle, failure, lists] = [h("div"), h("div"), h("div", { class: "stack users" })];
  const [state, explanation] = [h("div"), h("div", { class: "card-body stack" })];
  fill(root,
    pageHeader("Users", linkGroup("API", APIS.map((one) => [one, href("users", { api: one }), one === api]), "segments")),
    card(`Authentication in ${api}`, [state, toggle], explanation),
    failure, lists);
  const drawState = () => {
    const unknown = !enabled && !isKnown(api);
    toggle.hidden = unknown;
    redraw(state, unknown ? badge("plain", "Unknown") : badge(enabled ? "good" : "warn", enabled ? "Enabled" : "Disabled"));
    redraw(explanation, unknown ? h("p", {}, "The server cannot tell at the moment whether it requires a password. The console keeps asking.") : identity(api));
  };
  drawState();
  repeat(signal, 1000, drawState); // an outage is no change of the caller, so it does not mount the view again
  const as = rootApi(api);
  if (!as) return;

  /** @type {import("./model.js").Table} */
  let table = { users: [], roles: [] };
  let [asked, answered] = [0, 0]; // a slow answer must not replace a later one
  /** @type {import("./model.js").Admin} */
  const admin = {
    api, as, dialect: api === "v2" ? v2 : v3,
    shown: () => table,
    async reload() {
      const turn = ++asked;
      const loaded = await admin.dialect.load((call) => fetchJSON({ ...call, as }), table);
      if (turn < answered) return table;
      [table, answered] = [loaded, turn];
      fill(failure);
      const fixed = enabled && callers.v2.clusterKey && !callers[otherApi(api)].enabled;
      redraw(toggle, !fixed && h("button", { class: enabled ? "danger" : "primary", onclick: () => (enabled ? disableAuth : enableAuth)(admin) }, enabled ? "Disable authentication" : "Enable authentication"));
      redraw(lists, usersCard(admin), rolesCard(admin));
      return table;
    },
  };
  fill(lists, h("p", { class: "muted" }, "Loading…"));
  repeat(signal, 5000, admin.reload, (error) => {
    redraw(failure, errorNotice(error));
    if (answered === 0) fill(lists);
  });
}

/**
 * @param {Api} api
 * @returns {import("../../core/dom.js").Child}
 */
function identity(api) {
  const { enabled, user, method, roles } = callers[api];
  const other = otherApi(api);
  if (!enabled && !callers[other].enabled) return h("p", {}, "Anyone who can connect to the cluster has full access. Each API has its own users and roles.");
  if (callers[api].guardedBy) {
    return h("p", {}, `Authentication is enabled only in ${other}, whose users and roles also apply to ${api} keys`, !callers.v2.clusterKey && ["; see ", h("code", {}, "witanctl unify")],
      `. The ${api} users take effect only if you enable authentication in ${api}.`);
  }
  if (!enabled) {
    return h("p", {}, `Authentication is enabled only in ${other}, so ${isLocked(api) ? `access to ${api} keys is denied` : `--unprotected-api opens ${api} keys to everyone`}. `,
      `The ${other} root user manages the ${api} users.`, isLocked(api) && [" To share users between both APIs, run ", h("code", {}, "witanctl unify"), "."]);
  }
  const { read, write } = callers.v3.permissions;
  const grants = grantsOf(api === "v2" ? callers.v2.permissions : { read: read.map(patternOf), write: write.map(patternOf) });
  return h("dl", { class: "identity" },
    h("dt", {}, "You are"),
    h("dd", { class: "row" }, user
      ? [h("strong", { class: "name" }, markedName(user)), h("span", { class: "muted" }, `by ${method}`)]
      : [api === "v2" ? "a guest" : "not signed in", signInButton(api)]),
    h("dt", {}, "Roles"), h("dd", {}, roleList(roles)),
    h("dt", {}, "Your permissions"), h("dd", {}, roles.includes("root") ? "Everything" : grantList(grants)));
}
