// The story of story_test.go, with the client of openapi-generator's target typescript-fetch.
// Node reads the CA certificate from NODE_EXTRA_CA_CERTS.
import assert from "node:assert";
import * as witan from "./witan";

const VALUE = "a&b=c+d 100%\n第二行";

const api = new witan.WitanApi(new witan.Configuration({
  basePath: process.env.WITANCTL_ENDPOINTS,
  username: process.env.WITANCTL_USERNAME,
  password: process.env.WITANCTL_PASSWORD,
}));

function print(...words: unknown[]): void {
  console.log(words.join(" "));
}

async function failure(call: Promise<unknown>): Promise<Response> {
  const e = await call.catch((reason: unknown) => reason);
  assert(e instanceof witan.ResponseError, String(e));
  return e.response;
}

async function printError(label: string, call: Promise<unknown>): Promise<void> {
  const response = await failure(call);
  print(label, response.status, (await response.json()).errorCode);
}

async function write(...ops: witan.BatchOp[]): Promise<witan.Event> {
  return (await api.batch({ batchRequest: { ops } })).events[0];
}

async function names(): Promise<void> {
  for (const key of ["app/db/host", "app/a b", "app/a+b", "app/100%", "app/%41?#", "app/颜色"]) {
    await write({ op: "set", key, value: VALUE });
    const { node } = await api.getKey({ key });
    print("get:", node?.key, node?.value);
  }
  print("list:", (await api.getKey({ key: "app" })).node?.nodes?.map((node) => node.key));
  const key = "app/old +%颜色";
  await write({ op: "set", key, value: VALUE });
  print("delete:", (await api.deleteKey({ key })).node?.key);
  await printError("missing:", api.getKey({ key }));
}

async function conditions(): Promise<void> {
  const key = "guarded";
  const { node } = await write({ op: "create", key, value: "first", ttl: 600 });
  print("ttl:", node!.ttl! > 0, node!.expiration!.getFullYear() > 2000);
  await printError("exists:", write({ op: "create", key, value: "again" }));
  const swap = await write({ op: "compareAndSwap", key, value: "second", prevIndex: node?.modifiedIndex });
  print("swap:", swap.prevNode?.value, swap.node?.value);
  await printError("conflict:", write({ op: "compareAndSwap", key, value: "third", prevValue: "first" }));
}

async function follow(): Promise<void> {
  const { node } = await write({ op: "set", key: "followed/a", value: "zero" });
  const idle = await api.getEvents({ prefix: "/followed", since: node!.modifiedIndex! + 1, wait: true, timeout: "100ms" });
  await write({ op: "set", key: "followed/a", value: "one" }, { op: "set", key: "followed/b", value: "two" });
  const page = await api.getEvents({ prefix: "/followed", since: idle.index + 1, wait: true, timeout: "30s" });
  print("follow:", idle.events.length, page.events.map((event) => event.node?.value));
}

async function settings(): Promise<void> {
  const key = "config/web";
  await api.putSettings({ key, requestBody: { color: "blue", db: { port: 5432 } } });
  const first = await api.getSettings({ key });
  const same = await api.getSettings({ key, wait: true, view: first.view, timeout: "100ms" });
  await api.putSettings({ key, requestBody: { color: "green" } });
  const changed = await api.getSettings({ key, wait: true, view: same.view, timeout: "30s" });
  print("settings:", first.values["db/port"], same.values.color, changed.values.color);
}

async function services(): Promise<void> {
  const tags = ["canary", "eu"];
  await api.registerInstance({ name: "web", id: "a", ttl: "10m", instanceFields: { address: "10.0.0.5:8080", tags } });
  await api.updateInstance({ name: "web", id: "a", instanceFields: { weight: 0 } });
  const [instance] = (await api.getService({ name: "web", tag: tags })).instances;
  print("service:", instance.host, instance.port, instance.weight, instance.tags);
}

async function locks(): Promise<void> {
  const name = "a b+c";
  const holder = await api.acquireLock({ name, ttl: "10m" });
  const refused = await failure(api.acquireLock({ name, ttl: "10m" }));
  await write(holder.check, { op: "set", key: "fenced", value: "held" });
  const { id } = await api.renewLock({ name, id: holder.id });
  await api.releaseLock({ name, id });
  const lock = await api.getLock({ name });
  print("lock:", lock.name, refused.status, (await refused.json()).holders.length, lock.holderCount);
  await printError("fenced:", write(holder.check, { op: "set", key: "fenced", value: "lost" }));
}

async function elections(): Promise<void> {
  const name = "scheduler";
  const before = await api.getElection({ name });
  await api.campaign({ name, ttl: "10m", requestBody: { host: "host-a" } });
  const { leader } = await api.getElection({ name });
  print("election:", before.leader === null, JSON.parse(leader!.value!).host);
}

async function queues(): Promise<void> {
  const name = "mail";
  const request = { name, idempotencyKey: "once", newJobs: { jobs: [{ value: VALUE }] } };
  await api.addJobs(request);
  await api.addJobs(request);
  const [claim] = (await api.claimJobs({ name, count: 1, ttl: "10m" }))!.claims;
  const finished = await api.finishJob({ name, id: claim.id });
  print("job:", claim.value, finished.state, (await api.claimJobs({ name, count: 1 })) === null);
}

async function topics(): Promise<void> {
  await api.publishMessage({ name: "deploys", requestBody: { text: VALUE } });
  const { messages } = await api.readMessages({ name: "deploys" });
  print("topic:", JSON.parse(messages[0].value!).text);
}

async function main(): Promise<void> {
  for (const chapter of [names, conditions, follow, settings, services, locks, elections, queues, topics]) {
    await chapter();
  }
}

void main();
