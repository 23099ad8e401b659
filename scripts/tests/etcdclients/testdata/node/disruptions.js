// The steps around a compaction, a killed member and an expired token, with etcd3. story_test.go describes them.
"use strict";

const { once } = require("node:events");

const { Feed, connect, eventually, firstValue, password, refusal } = require("./support");

// What one step prepares for later ones.
let client = connect();
let news;
let heldLease;
let idle;
let renewingLease;

async function followNews() {
  news = await Feed.open(client.watch().key("news"));
  return "ready";
}

module.exports = {
  followNews,

  async news() {
    const events = await news.events(1);
    return events.map((event) => event.kv.value).join();
  },

  compactedRead: () => refusal(client.get("news").revision(2)),
  compactedWatch: () => refusal(firstValue(client.watch().key("news").startRevision("2"))),

  // The library picks a host at random for each stream.
  async prepareFailure(leaderId) {
    do {
      await news.watcher.cancel();
      client = connect();
      await followNews();
    } while (news.created.header.member_id !== leaderId);

    // The library's lock renews its lease by itself, but only this field shows the renewals.
    const lock = await client.lock("held").ttl(30).acquire();
    heldLease = lock.lease;
    return "ready";
  },

  async putAfterFailure() {
    await eventually(() => client.put("survivor").value("written"));
    return eventually(() => client.get("survivor"));
  },

  async lockAfterFailure() {
    await once(heldLease, "keepaliveSucceeded");
    return (await eventually(() => client.get("held").exists())) ? "held" : "lost";
  },

  async prepareExpiry(url) {
    const logIn = async () => {
      const other = connect({ hosts: url });
      await other.get("news");
      return other;
    };
    idle = { reader: await logIn(), watcher: await logIn() };
    idle.lease = connect({ hosts: url }).lease(300, { autoKeepAlive: false });
    await idle.lease.grant();
    renewingLease = connect({ hosts: url, auth: { username: "renewer", password } }).lease(9);
    await once(renewingLease, "keepaliveSucceeded");
    client = await logIn();
    return followNews();
  },

  getAfterExpiry: () => refusal(idle.reader.get("news")),
  watchAfterExpiry: (revision) => refusal(firstValue(idle.watcher.watch().key("news").startRevision(revision))),
  renewalAfterExpiry: () => refusal(idle.lease.keepaliveOnce().then((renewal) => renewal.TTL)),
  tokenKeptByRenewals: () => refusal(renewingLease.keepaliveOnce().then(() => "accepted")),
};
