// The checks of node_checks.mjs that concern connections.

import assert from "node:assert/strict";
import diagnostics from "node:diagnostics_channel";
import dns from "node:dns";
import { once } from "node:events";
import http from "node:http";

import { Client } from "../../../../openapi/node/src/index.js";

function block(time) {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, time);
}

/** Runs check with a client of a server that calls respond for each request. */
export async function withServer(respond, options, check) {
  const server = http.createServer(respond).listen(0, "127.0.0.1");
  await once(server, "listening");
  const client = new Client({ endpoints: `127.0.0.1:${server.address().port}`, ...options });
  try {
    await check(client, server);
  } finally {
    await client.close();
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
  }
}

/** Runs action after the next request has chosen its socket, and before Node hands it over. */
function beforeNextSocket(action) {
  const channel = diagnostics.channel("http.client.request.created");
  const onRequest = () => {
    channel.unsubscribe(onRequest);
    queueMicrotask(action);
  };
  channel.subscribe(onRequest);
}

export const CONNECTION_CHECKS = {
  // An abort says nothing about the member, so the other connections stay.
  async idleConnections() {
    const stalling = new AbortController();
    const respond = (request, response) => (request.url.includes("stalled") ? stalling.abort() : response.end('{"node":{}}'));
    await withServer(respond, {}, async (client, server) => {
      let connections = 0;
      server.on("connection", () => connections++);
      await Promise.all([client.get("/k"), client.get("/k")]);
      await assert.rejects(client.get("/stalled", { signal: stalling.signal }), { name: "AbortError" });
      await client.get("/k");
      await client.get("/k");
      assert.equal(connections, 2);
    });
  },

  // Node keeps the new connection of a request that is destroyed so early, and gives it to the next request.
  async cancelledBeforeItsSocket() {
    await withServer((_, response) => response.end('{"node":{}}'), {}, async (client) => {
      const reading = new AbortController();
      beforeNextSocket(() => reading.abort());
      await assert.rejects(client.get("/k", { signal: reading.signal }), { name: "AbortError" });
      // Another client's round trip outlasts the connecting.
      await withServer((_, response) => response.end('{"node":{}}'), {}, (other) => other.get("/k"));
      await client.get("/k");
    });
  },

  // A member that stops closes its idle connections. Behind one address, a new connection reaches another member.
  async closedBeforeItsUse() {
    let requests = 0;
    const respond = (_, response) => {
      requests++;
      response.end('{"node":{}}');
    };
    await withServer(respond, {}, async (client, server) => {
      await client.get("/k");
      beforeNextSocket(() => server.closeAllConnections());
      await client.set("/k", "v");
      assert.equal(requests, 2);
    });
  },

  // The loop is blocked for longer than every timeout, before a connection is made.
  async blockedLoop(_, { endpoints }) {
    const reports = [];
    const client = new Client({ endpoints, timeout: 5000, onError: (error) => reports.push(error) });
    const calls = [client.set("/blocked", "v"), client.lock("blocked", { timeout: 0 })];
    await new Promise(process.nextTick);
    block(5500);
    await Promise.all(calls);
    await client.close();
    assert.deepEqual(reports, []);
  },

  // The name has two addresses, as localhost often has. The loop is blocked while Node connects to the right one.
  async blockedConnection() {
    await withServer((_, response) => response.end('{"node":{}}'), {}, async (_, server) => {
      const delays = [1000];
      dns.lookup = (name, options, callback) => setImmediate(() => {
        callback(null, ["127.0.0.1", "127.0.0.2"].map((address) => ({ address, family: 4 })));
        block(delays.shift() ?? 0);
      });
      const client = new Client({ endpoints: `localhost:${server.address().port}` });
      await client.get("/k");
      await client.close();
    });
  },
};
