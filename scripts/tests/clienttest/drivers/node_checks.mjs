// Checks of what only the JavaScript library has. ../node_test.go runs each in a driver of its own, with its client and
// its command. An unhandled rejection ends that driver, and so fails the test.

import assert from "node:assert/strict";
import { EventEmitter, getEventListeners, once } from "node:events";
import fs from "node:fs";
import os from "node:os";
import { inspect } from "node:util";

import { Client, UnavailableError } from "../../../../openapi/node/src/index.js";
import { Poller } from "../../../../openapi/node/src/poll.js";
import { CONNECTION_CHECKS, withServer } from "./node_connection_checks.mjs";

const DONE = { done: true, value: undefined };

export const CHECKS = {
  async options(client) {
    for (const call of [
      () => client.lock("l", { ttlMs: 15 }),
      () => client.set("/k", "v", { ttlMs: 60 }),
      () => client.batch([{ op: "set", key: "/k", value: "v", ttlMs: 60 }]),
      () => client.register("s", "a:1", { ttlMs: 15 }),
      () => client.queue("q").work(() => {}, { ttlMs: 15 }),
      () => client.topic("t").publish("v", { keepMs: 60 }),
    ]) {
      await assert.rejects(call(), /looks like seconds/);
    }
    await assert.rejects(client.set("/k", "v", { ttl: 60 }), /ttl is not an option here.*ttlMs/);
    await assert.rejects(client.delete("/k", { prevIndex: 2 ** 53 }), RangeError);
    await assert.rejects(client.delete("/k", { recursive: "false" }), TypeError);
    await assert.rejects(client.lock("l", { timeout: NaN }), RangeError);
    await assert.rejects(client.lock("l", new AbortController().signal), TypeError);
    await assert.rejects(client.service("s", { tags: "canary" }), TypeError);
    await assert.rejects(client.set("/k", 1), TypeError);
    await assert.rejects(client.set("/k", "\ud800"), TypeError);
    await assert.rejects(client.set("/\ud800", "v"), { name: "InvalidNameError" });
    await assert.rejects(client.get("/k"), { name: "NotFoundError", status: 404, code: 100 });
    assert.throws(() => new Client(["127.0.0.1:1"]), TypeError);
    assert.throws(() => new Client({ endpoints: "127.0.0.1:1", caFile: os.devNull }), { name: "CertificateError" });
  },

  async fields(client) {
    const first = await client.set("/fields/k", new Uint8Array([1, 2, 3]).subarray(1), { ttlMs: 600000 });
    assert.deepEqual([...first.data], [2, 3]);
    assert.equal(first.ttlMs, 600000);
    const [event] = await client.batch([{ op: "update", key: "/fields/k", value: "鍵" }]);
    assert.deepEqual([...event.prevNode.data], [2, 3]);
    const node = await client.get("/fields/k", { quorum: false });
    assert.deepEqual([node.value, node.ttlMs, node.createdIndex], ["鍵", null, first.createdIndex]);
    assert.ok(node.readIndex >= node.modifiedIndex);
    await assert.rejects(client.batch([{ op: "set", key: "/fields/other", value: "" }, { op: "create", key: "/fields/k", value: "" }]), { op: 1 });
    await assert.rejects(client.delete("/fields/k", { prevValue: "other" }), { name: "ConflictError" });
    await client.delete("/fields/k", { prevValue: "鍵" });

    await client.register("fields", "10.0.0.1:80", { weight: 2, tags: ["a"], meta: { zone: "東" } });
    const [one, other] = await Promise.all([client.service("fields"), client.service("fields")]);
    assert.equal(one, other);
    const address = "10.0.0.1:80";
    assert.deepEqual(one.instances, [{ id: address, address, host: "10.0.0.1", port: 80, weight: 2, tags: ["a"], meta: { zone: "東" } }]);

    const lease = await client.election("選挙").campaign("me");
    assert.equal((await client.election("選挙").leader()).token, lease.token);
  },

  async jobs(client) {
    const queue = client.queue("仕事");
    await queue.push("later", { delayMs: 600000 });
    const id = await queue.push("now");
    const first = await queue.claim();
    assert.deepEqual([first.id, first.value, first.attempt], [id, "now", 1]);
    await first.retry();
    await assert.rejects(first.finish(), { name: "LeaseLostError" });
    const second = await queue.claim();
    assert.equal(second.attempt, 2);
    await second.retry({ delayMs: 600000 });
    await assert.rejects(queue.claim({ timeout: 0 }), { name: "WaitTimeoutError" });
    await queue.push("broken");
    await (await queue.claim()).fail("長".repeat(1000));
  },

  async longTimes(client) {
    const month = 30 * 24 * 3600 * 1000; // more than one timer can wait
    const lease = await client.lock("long", { ttlMs: 12 * month, timeout: month });
    await assert.rejects(client.lock("long", { timeout: 50 }), { name: "WaitTimeoutError" });
    await lease.release();
  },

  async iterators(client) {
    const events = await client.watch("/iterators");
    const waiting = events.next();
    assert.deepEqual(await events.return(), DONE);
    assert.deepEqual(await waiting, DONE);

    // The message at which a subscriber leaves is not processed, so the next one receives it again.
    const topic = client.topic("iterators");
    const messages = await topic.subscribe({ name: "s" });
    await topic.publish("1");
    const id = await topic.publish("2", { keepMs: 600000 });
    for await (const message of messages) {
      if (message.id === id) {
        break;
      }
    }
    assert.deepEqual(await messages.next(), DONE);
    const { value: again } = await (await topic.subscribe({ name: "s", timeout: 5000 })).next();
    assert.equal(again.value, "2");
  },

  async signals(client) {
    const reason = new Error("stop");
    await assert.rejects(client.set("/signals", "v", { signal: AbortSignal.abort(reason) }), reason);
    const { signal } = new AbortController();
    await assert.rejects(client.get("/signals", { signal }), { name: "NotFoundError" });
    assert.equal(getEventListeners(signal, "abort").length, 0);

    // The signal of a wait has no effect on the lease that it has obtained.
    const waiting = new AbortController();
    const lease = await client.lock("signals", { signal: waiting.signal });
    waiting.abort();
    assert.equal(lease.signal.aborted, false);
    await lease.release();
    assert.equal(lease.signal.reason.name, "LeaseLostError");

    await withServer(() => {}, {}, async (stalled, server) => {
      const writing = new AbortController();
      server.on("request", () => writing.abort());
      await assert.rejects(stalled.set("/k", "v", { signal: writing.signal }), { name: "OutcomeUnknownError" });
    });
  },

  // No timer can run between the suspension and the question.
  async suspension(client) {
    const asked = await client.lock("suspension-1", { ttlMs: 100000 });
    const listened = await client.lock("suspension-2", { ttlMs: 100000 });
    const uptime = os.uptime;
    os.uptime = () => uptime() + 60;
    assert.equal(asked.lost, false);
    os.uptime = () => uptime() + 81;
    assert.equal(asked.lost, true);
    assert.equal(listened.signal.aborted, true);
  },

  async callbacks(client, { endpoints }) {
    const seen = new EventEmitter();
    const warn = console.warn;
    console.warn = (_, error) => seen.emit("warning", error);
    for (const onError of [() => assert.fail("thrown"), async () => assert.fail("rejected"), undefined]) {
      const failing = new Client({ endpoints, onError });
      const [[error]] = await Promise.all([once(seen, "warning"), failing.settings("/missing")]);
      assert.match(String(error), onError ? /thrown|rejected/ : /NotFoundError/);
      await failing.close();
    }
    console.warn = warn;

    // A callback may wait for close.
    const other = new Client({ endpoints });
    await client.set("/callbacks/k", "1");
    await other.settings("/callbacks", { onChange: () => other.close().then(() => seen.emit("closed")) });
    await Promise.all([once(seen, "closed"), client.set("/callbacks/k", "2")]);
    await client.queue("callbacks").push("job");
    await client.queue("callbacks").work(() => client.close());
  },

  async settings(client, { directory }) {
    const seen = new EventEmitter();
    await client.set("/own/file", '{"big":9007199254740993,"list":[1],"__proto__":{"a":1}}');
    const closed = await client.settingsFile("/own/file");
    assert.throws(() => closed.getInteger("big"), { name: "InvalidValueError" });
    assert.equal(closed.getInteger("list/length", 7), 7);
    assert.equal(closed.getInteger("__proto__/a"), 1);
    closed.snapshot().list[0] = 2;
    await closed.close();

    const cache = `${directory}/cache`;
    const open = await client.settingsFile("/own/file", { cache, onChange: () => seen.emit("change") });
    await Promise.all([once(seen, "change"), client.set("/own/file", '{"list":[3]}')]);
    assert.deepEqual([open.getInteger("list/0"), closed.getInteger("list/0")], [3, 1]);
    assert.deepEqual(fs.readdirSync(directory), ["cache"]);

    await client.set("/own/broken", '{"password":hunter2}');
    await assert.rejects(client.settingsFile("/own/broken"), (error) => error.name === "InvalidValueError" && !error.message.includes("hunter2"));
  },

  async responses() {
    const seen = [];
    function respond(request, response) {
      seen.push(request.headers.authorization);
      if (request.method === "GET") {
        response.writeHead(307, { Location: "/elsewhere" }).end("null");
      } else {
        response.writeHead(200, { "Content-Length": 100 }).write("{", () => response.destroy());
      }
    }
    await withServer(respond, { username: "名前", password: "пароль" }, async (client) => {
      await assert.rejects(client.get("/k"), { name: "WitanError", status: 307 });
      await assert.rejects(client.set("/k", "v"), { name: "OutcomeUnknownError" });
    });
    assert.deepEqual(seen, Array(2).fill("Basic " + Buffer.from("名前:пароль").toString("base64")));
  },

  async withLock(client) {
    assert.equal(await client.withLock("with", (lease) => lease.lost, { value: "me" }), false);
    const thrown = () => client.withLock("with", () => assert.fail("at once"), { timeout: 0 });
    await assert.rejects(thrown(), /at once/);
    await assert.rejects(thrown(), /at once/); // so the first has released the lock
    await client.withLock("with", async (lease) => {
      await assert.rejects(client.withLock("with", assert.fail, { timeout: 0 }), { name: "WaitTimeoutError", status: 409 });
      await lease.release();
    });
    await assert.rejects(client.withLock("with", { ttlMs: 1000 }), /fn must be a function/);
  },

  async parsers(client) {
    await client.set("/parsed", "hunter2");
    const read = (parse) => client.settingsFile("/parsed", { parse });
    const settings = await read(() => new Map([["ports", new Map([[80, 5n]])], ["big", 2n ** 53n]]));
    assert.equal(settings.getInteger("ports/80"), 5);
    assert.throws(() => settings.getInteger("big"), { name: "InvalidValueError" });
    for (const parse of [() => null, () => new Date(), (text) => text, async (text) => assert.fail(text), (text) => ({ [text]() {} })]) {
      await assert.rejects(read(parse), (error) => error.name === "InvalidValueError" && !inspect(error).includes("hunter2"));
    }
    await assert.rejects(read("yaml"), TypeError);
    await assert.rejects(client.settings("/parsed", { parse: JSON.parse }), TypeError);
  },

  async overlappingReads(client) {
    const events = await client.watch("/overlapping");
    const reads = [events.next(), events.next(), events.next()];
    await client.set("/overlapping", "1");
    await client.set("/overlapping", "2");
    assert.equal((await reads[0]).value.node.value, "1");
    assert.equal((await reads[1]).value.node.value, "2");
    await events.return();
    assert.deepEqual(await reads[2], DONE);
  },

  async stoppedWorker(client) {
    const queue = client.queue("stopped");
    await queue.push("job");
    await queue.work(assert.fail, { signal: AbortSignal.abort() });
    assert.equal((await queue.claim({ timeout: 0 })).attempt, 1);
  },

  /** A poll pauses briefly for a failover, and longer for an outage. */
  async pauses() {
    const limits = [100, 400, 800, 1600, 3000];
    const pauses = [];
    const session = { send: () => Promise.reject(new UnavailableError("it is down")), report() {} };
    const scope = { pause: (time) => pauses.push(time), check: () => assert.ok(pauses.length < limits.length, "enough") };
    const random = Math.random;
    Math.random = () => 1;
    await assert.rejects(new Poller(session, "/k").poll(scope, "/v2/events", {}, Infinity), /enough/);
    Math.random = random;
    assert.deepEqual(pauses, limits);
  },

  ...CONNECTION_CHECKS,
};
