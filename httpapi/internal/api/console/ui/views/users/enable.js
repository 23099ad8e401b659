// The dialogs that enable and disable auth, and say what follows from it (docs/without-key.md).

import { h } from "../../core/dom.js";
import { callers, otherApi, signIn } from "../../core/session.js";
import { spelledName } from "../../core/spaces.js";
import { notice } from "../../core/widgets.js";
import { newPassword, openChange } from "./change.js";
import { accessOf } from "./model.js";

/** @param {import("./model.js").Admin} admin */
export function enableAuth(admin) {
  const { api, dialect } = admin;
  const other = otherApi(api);
  const hasRoot = admin.shown().users.some((user) => user.name === "root");
  const password = newPassword("Password for root", hasRoot ? "Leave this empty to keep the current password, but only if you know it." : undefined);
  const guest = (api === "v2" && admin.shown().roles.find((role) => role.name === "guest")?.grants) || [];
  openChange(admin, {
    title: `Enable authentication in ${api}`,
    action: "Enable authentication",
    content: [
      notice("warn", h("ul", { class: "consequences" },
        h("li", {}, guest.length > 0
          ? `Clients without a password can only ${guest.map((grant) => `${accessOf(grant)} ${spelledName(grant.keys)}`).join(", ")}, as the role guest.`
          : `${api} clients without a password or certificate will lose access immediately.`),
        h("li", {}, callers[other].enabled
          ? `The ${other} root user will no longer manage ${api} users, and ${other} users will have no access to ${api} keys.`
          : `With shared users (witanctl unify), these users also apply to ${other} keys. Otherwise, access to those keys is denied, ` +
        `unless the members run with --unprotected-api=${other}.`,
        !callers.v2.enabled && api === "v3" && " This also applies to services, so DNS requires --dns-user."),
        h("li", {}, "If you lose the root password, it cannot be recovered."))),
      ...password.fields,
    ],
    password,
    calls({ users, roles }, secret) {
      const root = users.find((user) => user.name === "root");
      return [
        ...root ? dialect.changeRoles("root", root.roles.includes("root") ? [] : ["root"], []) : dialect.addUser("root", secret, ["root"]),
        ...root && secret ? dialect.setPassword("root", secret) : [],
        // Otherwise the server would make one, to which --auth-guest may give permissions.
        ...api === "v2" && !roles.some((role) => role.name === "guest") ? dialect.addRole("guest") : [],
        ...dialect.switchAuth(true),
      ];
    },
    after: (secret) => secret && signIn(api, "root", secret),
  });
}

/** @param {import("./model.js").Admin} admin */
export function disableAuth(admin) {
  const { api } = admin;
  const other = otherApi(api);
  openChange(admin, {
    title: `Disable authentication in ${api}?`,
    action: "Disable authentication",
    danger: true,
    content: h("p", {}, callers[other].enabled
      ? `Authentication stays enabled in ${other}. With shared users (witanctl unify), its users will also apply to ${api} keys. ` +
        `Otherwise, access to those keys will be denied, unless --unprotected-api=${api} opens them to everyone.`
      : "Anyone who can connect to the cluster will be able to read and write all keys, and to add and remove members.", " Users and roles are kept."),
    calls: () => admin.dialect.switchAuth(false),
  });
}
