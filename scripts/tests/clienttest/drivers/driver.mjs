// Runs the commands of ../README.md with the JavaScript library. node_checks.mjs adds those that only it has.

import { EventEmitter, on } from "node:events";
import fs from "node:fs";
import readline from "node:readline";
import { inspect } from "node:util";

import { Client, WitanError } from "../../../../openapi/node/src/index.js";
import { CHECKS } from "./node_checks.mjs";

// The protocol's arguments that the library names differently. The times among them are in seconds.
const TIMES = { ttl: "ttlMs", timeout: "timeout", delay: "delayMs", keep: "keepMs" };
const GETTERS = { str: "getString", int: "getInteger", float: "getNumber", bool: "getBoolean" };

const held = new Map(); // by the ID of the command that has returned it
const controllers = new Map(); // of the running commands that are abortable or stoppable
const permits = new EventEmitter().setMaxListeners(0); // emits the ID of a command that may proceed
let client;

function emit(line) {
  process.stdout.write(JSON.stringify(line) + "\n");
}

function item(c, value) {
  emit({ id: c.id, item: true, value });
}

function causesOf(error) {
  return error?.cause === undefined ? [] : [error.cause, ...causesOf(error.cause)];
}

function describe(error) {
  const kind = error instanceof WitanError ? error.name.replace(/Error$/, "") : "Other";
  return { error: kind, message: [error, ...causesOf(error)].map((link) => String(link?.message ?? link)).join("; caused by: ") };
}

// Returns everything that a logger could print of an error.
function dump(error) {
  const buffers = Object.values(error).filter(Buffer.isBuffer);
  return [`${error.constructor.name}: ${inspect(error)}`, ...buffers.map((buffer) => buffer.toString("latin1"))].join(" ");
}

function failIfAsked(c, message) {
  if (c.failing) {
    throw c.failing === "fatal" ? undefined : new Error(message);
  }
}

// The format of parser_test.go.
function parseLines(text) {
  const values = {};
  for (const line of text.split("\n").filter((line) => line !== "" && !line.startsWith("#"))) {
    if (line === "!list") {
      return [];
    }
    const [, name, value] = /^([^=]*)=(.*)$/s.exec(line) ?? [];
    if (name === undefined) {
      throw new SyntaxError(`cannot parse ${line}`);
    }
    if (/^\d{4}-\d\d-\d\d$/.test(value)) {
      values[name] = new Date(value);
    } else {
      values[name] = /^\d+$/.test(value) ? Number(value) : value;
    }
  }
  return values;
}

function options(c, ...names) {
  const result = c.signal ? { signal: c.signal } : {};
  for (const name of names.filter((name) => name in c)) {
    if (name in TIMES) {
      result[TIMES[name]] = c[name] * 1000;
    } else {
      result[name.replace(/_(.)/g, (_, letter) => letter.toUpperCase())] = c[name];
    }
  }
  return result;
}

function valueIn(c) {
  return "data" in c ? Buffer.from(c.data, "base64") : c.value;
}

function valueOut(c, thing) {
  return c.bytes ? Buffer.from(thing.data).toString("base64") : thing.value;
}

function keep(c, thing, result) {
  held.set(c.id, thing);
  return result;
}

function lease(c, granted) {
  return keep(c, granted, granted.token);
}

async function stream(c, items, show) {
  item(c, "started");
  if (c.resume) {
    return resume(c, items, show);
  }
  for await (const next of items) {
    item(c, show(next));
  }
}

// Reads on after each error, until two errors were not timeouts.
async function resume(c, items, show) {
  for (let failures = 0; failures < 2; ) {
    try {
      const { done, value } = await items.next();
      if (done) {
        return "ended";
      }
      item(c, show(value));
    } catch (error) {
      const kind = describe(error).error;
      item(c, "!" + kind);
      failures += kind === "WaitTimeout" ? 0 : 1;
    }
  }
}

// Node's own list of resources leaves out idle connections, so this asks the kernel.
function countSockets() {
  const descriptors = fs.readdirSync("/proc/self/fd").filter((descriptor) => Number(descriptor) > 2);
  return descriptors.filter((descriptor) => fs.statSync(`/proc/self/fd/${descriptor}`, { throwIfNoEntry: false })?.isSocket()).length;
}

const COMMANDS = {
  open(c) {
    const settings = options(c, "endpoints", "username", "password", "password_file", "ca_file", "cert_file", "key_file", "timeout");
    function onError(error) {
      emit({ id: 0, ...describe(error) });
      failIfAsked(c, "the error callback fails");
    }
    client = new Client({ ...settings, onError });
  },

  // The driver itself has only its standard streams, so every timer, socket and file operation belongs to the library.
  async close() {
    await client.close();
    return countSockets() + process.getActiveResourcesInfo().filter((kind) => /Timeout|FSReq/.test(kind)).length;
  },

  get: async (c) => valueOut(c, await client.get(c.key, options(c, "quorum"))),
  set: async (c) => (await client.set(c.key, valueIn(c), options(c, "ttl", "prev_exist", "prev_index", "prev_value"))).modifiedIndex,
  delete: (c) => client.delete(c.key, options(c, "recursive", "prev_index", "prev_value")),
  list: async (c) => (await client.list(c.key, options(c, "recursive", "quorum"))).map((node) => node.key + (node.isDir ? "/" : "=" + node.value)),

  async batch(c) {
    const checks = "lease" in c ? [held.get(c.lease).check] : [];
    const operations = c.ops.map((operation) => options(operation, ...Object.keys(operation)));
    return (await client.batch([...checks, ...operations])).map(({ node }) => `${node.key}=${node.value}`);
  },

  async watch(c) {
    const after = c.after_list ? (await client.list(c.key)).readIndex : c.after;
    const events = await client.watch(c.key, { ...options(c, "timeout"), after });
    return stream(c, events, ({ action, node }) => `${action} ${node.key}=${valueOut(c, node)}`);
  },

  async settings(c) {
    const show = (current) => (c.parse ? Object.keys(current.snapshot()).length : current.snapshot());
    async function onChange(current) {
      item(c, show(current));
      failIfAsked(c, "the callback fails");
    }
    const parser = c.parse ? { parse: parseLines } : {};
    const current = await client[c.file ? "settingsFile" : "settings"](c.key, { cache: c.cache, onChange, ...parser });
    return keep(c, current, show(current));
  },

  setting: (c) => held.get(c.of)[GETTERS[c.type]](c.name, c.default ?? undefined),
  register: async (c) => keep(c, await client.register(c.name, c.address, options(c, "weight", "tags", "meta", "ttl"))),
  service: async (c) => void (await client.service(c.name)),
  deregister: (c) => held.get(c.of).close(),

  async pick(c) {
    const counts = {};
    for (let i = 0; i < c.count; i++) {
      const { address } = (await client.service(c.name, options(c, "tags"))).pick();
      counts[address] = (counts[address] ?? 0) + 1;
    }
    return counts;
  },

  lock: async (c) => lease(c, await client.lock(c.name, options(c, "ttl", "timeout", "value"))),

  with_lock(c) {
    async function block() {
      item(c, "holding");
      await c.permits.next();
      failIfAsked(c, "the block fails");
    }
    return client.withLock(c.name, block, options(c, "ttl"));
  },

  campaign: async (c) => lease(c, await client.election(c.name).campaign(c.value, options(c, "ttl", "timeout"))),
  leader: async (c) => (await client.election(c.name).leader())?.value,
  observe: (c) => stream(c, client.election(c.name).observe(options(c, "timeout")), (leader) => leader?.value ?? null),
  lost: (c) => held.get(c.of).lost,

  async await_lost(c) {
    const { signal } = held.get(c.of);
    return signal.aborted || new Promise((resolve) => signal.addEventListener("abort", () => resolve(true)));
  },

  release: (c) => held.get(c.of).release(),
  barrier: (c) => client.barrier(c.name, c.count, options(c, "timeout")),
  push: (c) => client.queue(c.name).push(valueIn(c), options(c, "delay", "timeout")),

  async claim(c) {
    const job = await client.queue(c.name).claim(options(c, "ttl", "max_tries", "timeout"));
    return keep(c, job, valueOut(c, job));
  },

  finish: (c) => held.get(c.of).finish(),
  retry: (c) => held.get(c.of).retry(options(c, "delay")),
  fail: (c) => held.get(c.of).fail(c.reason),

  work(c) {
    async function handle(job) {
      if (c.settle) {
        await job.finish();
      }
      item(c, `${job.value} ${job.attempt}`);
      if (c.hold) {
        await c.permits.next();
      }
      if (job.value === "bad") {
        throw new Error("the handler fails");
      }
      if (job.value === "fatal") {
        throw undefined;
      }
    }
    return client.queue(c.name).work(handle, options(c, "ttl", "max_tries", "timeout"));
  },

  publish: (c) => client.topic(c.name).publish(valueIn(c), options(c, "keep", "timeout")),

  async subscribe(c) {
    const messages = await client.topic(c.name).subscribe({ ...options(c, "timeout"), name: c.subscriber });
    return stream(c, messages, (message) => valueOut(c, message));
  },

  // It returns the seconds that the calls have taken.
  async repeat(c) {
    const call = { get: async () => (await client.get(c.key)).value, set: () => client.set(c.key, c.value) }[c.call];
    const start = performance.now();
    for (let i = 0; i < c.count; i++) {
      await call();
    }
    return (performance.now() - start) / 1000;
  },

  memory() {
    globalThis.gc();
    return process.memoryUsage().heapUsed;
  },

  abort: (c) => controllers.get(c.of).abort(new Error("the caller has aborted")),
  stop: (c) => controllers.get(c.of).abort(),
  proceed: (c) => permits.emit(String(c.of)),
  check: (c) => CHECKS[c.name](client, c),
};

async function run(c) {
  if (c.hold || c.op === "with_lock") {
    c.permits = on(permits, String(c.id));
  }
  if (c.abortable || c.stoppable) {
    controllers.set(c.id, new AbortController());
    c.signal = controllers.get(c.id).signal;
  }
  try {
    emit({ id: c.id, value: (await COMMANDS[c.op](c)) ?? null });
  } catch (error) {
    if (c.causes) {
      emit({ id: c.id, value: causesOf(error).map(dump) });
    } else if (c.status && error instanceof WitanError) {
      emit({ id: c.id, value: `${describe(error).error} ${error.status}` });
    } else {
      emit({ id: c.id, ...describe(error) });
    }
  } finally {
    controllers.delete(c.id);
  }
}

readline.createInterface({ input: process.stdin }).on("line", (text) => run(JSON.parse(text)));
