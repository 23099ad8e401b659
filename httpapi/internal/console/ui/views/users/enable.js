// The dialogs that enable and disable auth, and say what follows from it (docs/without-key.md).

import { printable } from "../../core/bytes.js";
import { h } from "../../core/dom.js";
import { callers, otherApi, signIn } from "../../core/session.js";
import { notice } from "../../core/widgets.js";
import { newPassword, openChange } from "./change.js";
import { accessOf } from "./model.js";

/** @param {import("./model.js").Admin} admin */
export function enableAuth(admin) {
  const { api, dialect } = admin;
  const other = otherApi(api);
  const hasRoot = admin.shown().users.some((user) => user.name === "root");
  const password = newPassword("Password for root", hasRoot ? "Leave it empty to keep the present one, if you know it." : undefined);
  const guest = (api === "v2" && admin.shown().roles.find((role) => role.name === "guest")?.grants) || [];
  openChange(admin, {
    title: `Enable auth in ${api}`,
    action: "Enable auth",
    content: [
      notice("warn", h("ul", { class: "consequences" },
        h("li", {}, guest.length > 0
          ? `Clients without a password can only ${guest.map((grant) => `${accessOf(grant)} ${printable(grant.keys)}`).join(", ")}, as the role guest.`
          : `Clients of ${api} without a password or certificate are refused at once.`),
        h("li", {}, callers[other].enabled
          ? `The root of ${other} can no longer manage the users of ${api}, and no user of ${other} has its keys.`
          : `These users guard the keys of ${other} too if the cluster is unified (witanctl unify). Otherwise those keys are refused, ` +
            `unless the members run with --unprotected-api=${other}.`,
        !callers.v2.enabled && api === "v3" && " That includes the services, so DNS needs --dns-user."),
        h("li", {}, "A lost password of root cannot be recovered."))),
      ...password.fields,
    ],
    password,
    calls({ users, roles }, secret) {
      const root = users.find((user) => user.name === "root");
      return [
        ...root ? dialect.changeRoles("root", root.roles.includes("root") ? [] : ["root"], []) : dialect.addUser("root", secret, ["root"]),
        ...root && secret ? dialect.setPassword("root", secret) : [],
        // Otherwise the server would make one, which by default may do everything.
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
    title: `Disable auth in ${api}?`,
    action: "Disable auth",
    danger: true,
    content: h("p", {}, callers[other].enabled
      ? `While ${other} has auth, the keys of ${api} are then guarded by its users if the cluster is unified (witanctl unify), and otherwise refused to everybody, or with --unprotected-api=${api} open to everybody.`
      : "Everybody who reaches the cluster can then read and write all keys, and change its members.", " Users and roles are kept."),
    calls: () => admin.dialect.switchAuth(false),
  });
}
