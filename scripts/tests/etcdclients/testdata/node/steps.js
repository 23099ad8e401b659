// The steps on a healthy cluster, with etcd3. story_test.go describes them.
"use strict";

const { on } = require("node:events");
const { EtcdLockFailedError, Range } = require("etcd3");

const { Feed, connect, firstValue, password, refusal } = require("./support");

const MIB = Buffer.from(Array.from({ length: 1 << 20 }, (_, i) => i % 256));
const TOO_LARGE = Buffer.alloc(7 << 18);

const client = connect();
const root = connect({ auth: { username: "root", password } });

async function presence(key) {
  return (await client.get(key).exists()) ? "present" : "missing";
}

// Returns how a new client with these options fails.
async function refusedClient(options) {
  const other = connect(options);
  const outcome = await refusal(other.get("keys/a"));
  other.close();
  return outcome;
}

module.exports = {
  unknownCa: () => refusedClient({ credentials: undefined }),
  wrongPassword: () => refusedClient({ auth: { username: "app", password: "wrong" } }),
  forbiddenPut: () => refusal(client.put("~secret").value("")),

  async keys() {
    for (const [key, value] of [["keys/a", 1], ["keys/b", 2], ["keys/c", 3], ["keys/a", 4]]) {
      await client.put(key).value(value);
    }
    const { kvs: [a] } = await client.get("keys/a").exec();
    const listed = await client.getAll().prefix("keys/").sort("Key", "Descend").keys();
    await client.delete().key("keys/b");
    return [a.value, a.version, listed, await presence("keys/b")];
  },

  async largeValue() {
    await client.put("large").value(MIB);
    const stored = await client.get("large").buffer();
    return [stored.equals(MIB) ? "intact" : "damaged", await refusal(client.put("large").value(TOO_LARGE))];
  },

  async pages() {
    for (const key of ["pages/a", "pages/b", "pages/c"]) {
      await client.put(key).value("");
    }
    const first = await client.getAll().prefix("pages/").limit(2).exec();
    const keys = first.kvs.map((kv) => kv.key);
    await client.put("pages/d").value("");
    const rest = new Range(`${keys[keys.length - 1]}\0`, "pages0");
    return [keys, await client.getAll().inRange(rest).limit(2).revision(first.header.revision).keys()];
  },

  async transaction() {
    const swap = (value) =>
      client.if("txn", "Value", "==", "first").then(client.put("txn").value(value)).else(client.get("txn")).commit();
    await client.put("txn").value("first");
    const first = await swap("second");
    const second = await swap("third");
    return [first.succeeded, second.succeeded, second.responses[0].response_range.kvs[0].value];
  },

  async lease() {
    const lease = client.lease(60, { autoKeepAlive: false });
    const id = await lease.grant();
    await lease.put("lease/key").value("");
    const { keys } = await client.leaseClient.leaseTimeToLive({ ID: id, keys: true });
    const renewal = await lease.keepaliveOnce();
    await lease.revoke();
    return [keys, renewal.TTL, await presence("lease/key"), await refusal(client.put("lease/key").value("").lease(id))];
  },

  async leaseExpiry() {
    const feed = await Feed.open(client.watch().key("expiring").only("delete"));
    await client.lease(5, { autoKeepAlive: false }).put("expiring").value("");
    const [event] = await feed.lastEvents(1);
    return event.type.toUpperCase();
  },

  async watch() {
    const feed = await Feed.open(client.watch().prefix("watch/").withPreviousKV());
    await client.put("watch/a").value(1);
    await client.put("watch/a").value(2);
    await client.delete().key("watch/a");
    const events = await feed.lastEvents(3);
    return events.map((e) => `${e.type.toUpperCase()}(${e.prev_kv ? e.prev_kv.value : ""}>${e.kv.value})`).join();
  },

  async watchHistory() {
    const first = await client.put("history").value(1);
    await client.put("history").value(2);
    await client.delete().key("history");
    const feed = await Feed.open(client.watch().key("history").startRevision(first.header.revision).only("put"));
    await client.put("history").value(3);
    const events = await feed.lastEvents(3);
    return events.map((event) => event.kv.value).join();
  },

  async watchLargeRevision() {
    for (const key of ["big/a", "big/b", "big/c"]) {
      await client.put(key).value(MIB);
    }
    // The watch may be on a member that has yet to apply the puts.
    const feed = await Feed.open(client.watch().prefix("big/").only("delete").withPreviousKV());
    await client.delete().prefix("big/");
    const events = await feed.lastEvents(3);
    return events.filter((event) => event.prev_kv.value.equals(MIB)).length;
  },

  // The library asks for progress notifications on every watch.
  async watchProgress() {
    const feed = await Feed.open(client.watch().key("idle"));
    const written = await client.put("busy").value("");
    let response;
    do {
      response = await feed.nextResponse();
    } while (Number(response.header.revision) < Number(written.header.revision));
    await feed.watcher.cancel();
    return "reported";
  },

  // A refused watch blocks all later watches of its client, so this one has its own.
  forbiddenWatch: () => refusal(firstValue(connect().watch().key("~secret"))),

  async lock() {
    const take = () => client.lock("lock").do(() => "acquired");
    const early = await client.lock("lock").do(() => take().catch((error) => error));
    return [early instanceof EtcdLockFailedError ? "excluded" : early, await take()];
  },

  async election() {
    const election = client.election("election");
    const before = await election.leader();
    const observer = await election.observe();
    const changes = on(observer, "change");
    const nextLeader = async () => {
      const { value: [leader] } = await changes.next();
      return leader === undefined ? nextLeader() : leader;
    };

    const first = await election.campaign("one").wait();
    const seen = [await nextLeader()];
    const second = election.campaign("three").wait();
    await first.proclaim("two");
    seen.push(await nextLeader());
    await first.resign();
    const winner = await second;
    seen.push(await nextLeader());
    await observer.cancel();
    await winner.resign();
    return [before || "none", seen];
  },

  async namespace() {
    const tenant = client.namespace("tenant/");
    await tenant.put("key").value("");
    return [await tenant.getAll().keys(), await client.getAll().prefix("tenant/").keys()];
  },

  async stm() {
    const increment = () => client.stm({ retries: 20 }).transact(async (tx) => {
      const count = await tx.get("counter").number();
      await tx.put("counter").value(count + 1);
    });
    await client.put("counter").value(0);
    await Promise.all(Array.from({ length: 5 }, increment));
    return client.get("counter").number();
  },

  async members() {
    const { members } = await client.cluster.memberList({});
    const { leader } = await client.maintenance.status();
    return [members.map((member) => member.name).sort(), members.some((member) => member.ID === leader)];
  },

  async maintenance() {
    await root.maintenance.defragment();
    const { alarms } = await root.maintenance.alarm({ action: "Get" });
    return alarms.length;
  },

  async hash() {
    const { hash } = await root.maintenance.hash();
    return hash > 0 ? "hashed" : hash;
  },

  async snapshot() {
    const chunks = await root.maintenance.snapshot();
    return refusal(chunks.toArray().then((all) => (all.length > 0 ? "saved" : "empty")));
  },

  async users() {
    const role = await root.role("readers").create();
    await role.grant({ permission: "Read", range: root.range({ prefix: "keys/" }) });
    const user = await root.user("reader").create(password);
    await user.addRole(role);
    const duplicate = await refusal(root.user("reader").create(password));

    const auth = { username: "reader", password };
    const reader = connect({ auth });
    const read = await reader.get("keys/a");
    const write = await refusal(reader.put("keys/a").value(5));
    await user.delete();
    return [duplicate, read, write, await refusedClient({ auth })];
  },
};
