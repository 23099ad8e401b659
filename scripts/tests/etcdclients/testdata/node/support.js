// How the steps connect and wait.
"use strict";

const { on, once } = require("node:events");
const { readFileSync } = require("node:fs");
const { setTimeout: delay } = require("node:timers/promises");
const { Etcd3 } = require("etcd3");

const password = process.env.STORY_PASSWORD;

function connect({ hosts = process.env.STORY_ENDPOINTS, ...options } = {}) {
  return new Etcd3({
    // Node refuses an IP address as the name of a TLS server, and gRPC passes it on.
    hosts: hosts.replaceAll("127.0.0.1", "localhost").split(","),
    credentials: { rootCertificate: readFileSync(process.env.STORY_CA_FILE) },
    auth: { username: "app", password },
    ...options,
  });
}

// Returns how a call has failed, or else its result.
async function refusal(call) {
  try {
    return await call;
  } catch (error) {
    return `refused[${error.code || error.constructor.name}]`;
  }
}

// Repeats an idempotent call while the cluster elects a leader.
async function eventually(call) {
  for (;;) {
    try {
      return await call();
    } catch (error) {
      console.error("retrying after", String(error));
      await delay(100);
    }
  }
}

// Feed queues the responses of a watch from its beginning, so that none is missed between two reads.
class Feed {
  static async open(builder) {
    const feed = new Feed(builder.watcher());
    [feed.created] = await once(feed.watcher, "connected");
    return feed;
  }

  constructor(watcher) {
    this.watcher = watcher;
    this.responses = on(watcher, "data");
  }

  async nextResponse() {
    const { value } = await this.responses.next();
    return value[0];
  }

  // Returns the events of as many responses as it takes to have at least count.
  async events(count) {
    const events = [];
    while (events.length < count) {
      const response = await this.nextResponse();
      events.push(...response.events);
    }
    return events;
  }

  // Like events, but then cancels the watch.
  async lastEvents(count) {
    const events = await this.events(count);
    await this.watcher.cancel();
    return events;
  }
}

// Returns the value of the first event of a watch.
async function firstValue(builder) {
  const feed = await Feed.open(builder);
  const [event] = await feed.lastEvents(1);
  return event.kv.value;
}

module.exports = { Feed, connect, eventually, firstValue, password, refusal };
