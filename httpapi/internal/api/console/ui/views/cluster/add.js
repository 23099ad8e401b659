// Adds a member, and shows the command that starts it.

import { fetchJSON } from "../../core/api.js";
import { printable } from "../../core/bytes.js";
import { curlButton, quote } from "../../core/curl.js";
import { openDialog } from "../../core/dialog.js";
import { fill, h } from "../../core/dom.js";
import { pollNow } from "../../core/report.js";
import { callers, isKnown, refreshSession, rootApi } from "../../core/session.js";
import { command, field, messageOf, notice, toast } from "../../core/widgets.js";

/** @typedef {{id: string, name: string, peerURLs: string[], clientURLs: string[]}} Listed */

const plain = { class: "mono", required: true, spellcheck: "false", autocapitalize: "off" };

/** @type {(urls: string[]) => string} */
const schemeOf = (urls) => (urls.some((url) => url.startsWith("https:")) ? "https" : "http");

/** @param {Listed} [added] a member that is added already, and only needs its command */
export async function addMember(added) {
  try {
    if (!isKnown("v2")) await refreshSession(); // it tells whether the cluster has a key
    /** @type {{members: Listed[]}} */
    const { members } = await fetchJSON({ path: "v2/members" });
    await (callers.v2.clusterKey ? showJoin : announce)(members.filter((m) => m.name), added);
  } catch (error) {
    toast(messageOf(error));
  }
}

/** @type {(started: Listed[], added?: Listed) => Promise<unknown>} with a cluster key a member adds itself, so nothing is sent */
function showJoin(started, added) {
  const join = started.map((m) => m.peerURLs[0].replace(/^\w+:\/\/|:2380$/g, "")).join();
  const known = added && new URL(added.peerURLs[0]), line = h("div");
  const address = h("input", { ...plain, placeholder: "10.0.0.4", value: known?.hostname.replace(/[[\]]/g, ""), readonly: Boolean(added) });
  const port = known && known.port !== "2380" ? ` --initial-advertise-peer-urls ${quote(known.origin)} --listen-peer-urls ${quote(listenURL(known.origin))}` : "";
  const draw = () => fill(line, command(`witan --cluster-key cluster.key --address ${quote(address.value.trim() || "ADDRESS")} --join ${quote(join)}${port}`));
  address.oninput = draw;
  draw();
  return openDialog({
    title: added ? "Start the new member" : "Add a member",
    content: [
      field("Address", address, "The IP address or host name at which the other members reach the new machine."),
      h("p", {}, "Copy the cluster key to the new machine, and run this command there. The member joins over TLS, and becomes a voting member once it has caught up."),
      line,
    ],
    submit: () => false, // Enter must not take the command away
    wide: true,
  });
}

/** @type {(started: Listed[], added?: Listed) => Promise<void>} */
async function announce(started, added) {
  const peerScheme = schemeOf(started.flatMap((m) => m.peerURLs)), clientScheme = schemeOf(started.flatMap((m) => m.clientURLs));
  const name = h("input", { ...plain, pattern: "[^,=]+", title: "A name without a comma or an equals sign" });
  const peer = h("input", { ...plain, type: "url", placeholder: `${peerScheme}://10.0.0.4:2380`, value: added?.peerURLs[0], readonly: Boolean(added) });
  const client = h("input", { ...plain, type: "url", placeholder: `${clientScheme}://10.0.0.4:2379` });
  const call = () => ({ method: "POST", path: "v2/members", json: { peerURLs: [peer.value] }, as: rootApi() });
  let start = "";
  const done = await openDialog({
    title: added ? "Start the new member" : "Add a member",
    content: [
      field("Name", name),
      field("Peer URL", peer, "The URL that the other members connect to. The new member can vote once it has started and caught up."),
      field("Client URL", client, "The URL that clients connect to."),
    ],
    action: added ? "Show the command" : "Add member",
    aside: !added && curlButton(call),
    submit: async () => {
      /** @type {{members: Listed[]}} */
      const { members } = await fetchJSON({ path: "v2/members" }); // first, so that nothing fails after the change
      const chosen = name.value.trim();
      if (!chosen || members.some((m) => m.name === chosen)) throw new Error("Enter a unique name for the member");
      const clientURL = client.value.replace(/\/$/, "");
      if (!/^https?:\/\/[^/?#@]+:\d+$/.test(clientURL)) throw new Error(`The client URL must look like ${clientScheme}://HOST:PORT`);
      if (clientURL === peer.value) throw new Error("The client URL and the peer URL must use different ports");
      /** @type {Listed} */
      const member = added ?? await fetchJSON(call());
      start = startCommand({ ...member, name: chosen }, clientURL, members.filter((m) => m.id !== member.id));
      pollNow();
    },
  });
  if (!done) return;
  openDialog({
    title: `Start ${printable(name.value.trim())}`,
    content: [
      h("p", {}, "The member was added. Run this command on its machine, with an empty data directory:"),
      command(start),
      start.includes("https://") && notice("info", "Add the same TLS certificate flags that the other members use."),
    ],
    wide: true,
  });
}

/**
 * @param {Listed} member
 * @param {string} clientURL
 * @param {Listed[]} others
 * @returns {string}
 */
function startCommand(member, clientURL, others) {
  const flags = {
    name: [member.name],
    "initial-cluster-state": ["existing"],
    "initial-cluster": [...others, member].flatMap((m) => m.peerURLs.map((url) => `${m.name}=${url}`)),
    "initial-advertise-peer-urls": member.peerURLs,
    "listen-peer-urls": member.peerURLs.map(listenURL),
    "advertise-client-urls": [clientURL],
    "listen-client-urls": [listenURL(clientURL)],
  };
  return ["witan", ...Object.entries(flags).map(([flag, values]) => `--${flag}=${quote(values.join())}`)].join(" \\\n  ");
}

/**
 * @param {string} url
 * @returns {string} with all addresses in place of a host name, on which a server cannot listen
 */
function listenURL(url) {
  return url.replace(/\/\/(?!localhost:|[\d.]+:|\[)[^:]+/, "//0.0.0.0");
}
