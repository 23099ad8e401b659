// The story of story_test.go, with the client of @hey-api/openapi-ts.
// Node reads the CA certificate from NODE_EXTRA_CA_CERTS.
import assert from "node:assert";
import * as witan from "./witan";
import { client } from "./witan/client.gen";

type Result<T> = { data?: T; error?: unknown; response?: Response };

const VALUE = "a&b=c+d 100%\n第二行";

const { WITANCTL_ENDPOINTS: baseUrl, WITANCTL_USERNAME: user, WITANCTL_PASSWORD: password } = process.env;
client.setConfig({ baseUrl, auth: user ? `${user}:${password}` : undefined });

function print(...words: unknown[]): void {
  console.log(words.join(" "));
}

function printError(label: string, { response, error }: Result<unknown>): void {
  print(label, response?.status, (error as witan.Error).errorCode);
}

function ok<T>({ data, error }: Result<T>): NonNullable<T> {
  assert(data, JSON.stringify(error));
  return data;
}

function attempt(...ops: witan.BatchOp[]): Promise<Result<witan.BatchResult>> {
  return witan.batch({ body: { ops } });
}

async function write(...ops: witan.BatchOp[]): Promise<witan.Event> {
  return ok(await attempt(...ops)).events[0];
}

async function names(): Promise<void> {
  for (const key of ["app/db/host", "app/a b", "app/a+b", "app/100%", "app/%41?#", "app/颜色"]) {
    await write({ op: "set", key, value: VALUE });
    const { node } = ok(await witan.getKey({ path: { key } }));
    print("get:", node?.key, node?.value);
  }
  print("list:", ok(await witan.getKey({ path: { key: "app" } })).node?.nodes?.map((node) => node.key));
  const key = "app/old +%颜色";
  await write({ op: "set", key, value: VALUE });
  print("delete:", ok(await witan.deleteKey({ path: { key } })).node?.key);
  printError("missing:", await witan.getKey({ path: { key } }));
}

async function conditions(): Promise<void> {
  const key = "guarded";
  const { node } = await write({ op: "create", key, value: "first", ttl: 600 });
  print("ttl:", node!.ttl! > 0, new Date(node!.expiration!).getFullYear() > 2000);
  printError("exists:", await attempt({ op: "create", key, value: "again" }));
  const swap = await write({ op: "compareAndSwap", key, value: "second", prevIndex: node?.modifiedIndex });
  print("swap:", swap.prevNode?.value, swap.node?.value);
  printError("conflict:", await attempt({ op: "compareAndSwap", key, value: "third", prevValue: "first" }));
}

async function follow(): Promise<void> {
  const { node } = await write({ op: "set", key: "followed/a", value: "zero" });
  const idle = ok(await witan.getEvents({ query: { prefix: "/followed", since: node!.modifiedIndex! + 1, wait: true, timeout: "100ms" } }));
  await write({ op: "set", key: "followed/a", value: "one" }, { op: "set", key: "followed/b", value: "two" });
  const page = ok(await witan.getEvents({ query: { prefix: "/followed", since: idle.index + 1, wait: true, timeout: "30s" } }));
  print("follow:", idle.events.length, page.events.map((event) => event.node?.value));
}

async function settings(): Promise<void> {
  const path = { key: "config/web" };
  ok(await witan.putSettings({ path, body: { color: "blue", db: { port: 5432 } } }));
  const first = ok(await witan.getSettings({ path }));
  const same = ok(await witan.getSettings({ path, query: { wait: true, view: first.view, timeout: "100ms" } }));
  ok(await witan.putSettings({ path, body: { color: "green" } }));
  const changed = ok(await witan.getSettings({ path, query: { wait: true, view: same.view, timeout: "30s" } }));
  print("settings:", first.values["db/port"], same.values.color, changed.values.color);
}

async function services(): Promise<void> {
  const path = { name: "web", id: "a" };
  const tags = ["canary", "eu"];
  ok(await witan.registerInstance({ path, query: { ttl: "10m" }, body: { address: "10.0.0.5:8080", tags } }));
  ok(await witan.updateInstance({ path, body: { weight: 0 } }));
  const [instance] = ok(await witan.getService({ path: { name: "web" }, query: { tag: tags } })).instances;
  print("service:", instance.host, instance.port, instance.weight, instance.tags);
}

async function locks(): Promise<void> {
  const name = "a b+c";
  const holder = ok(await witan.acquireLock({ path: { name }, query: { ttl: "10m" } }));
  const refused = await witan.acquireLock({ path: { name }, query: { ttl: "10m" } });
  await write(holder.check, { op: "set", key: "fenced", value: "held" });
  const { id } = ok(await witan.renewLock({ path: { name, id: holder.id } }));
  ok(await witan.releaseLock({ path: { name, id } }));
  const lock = ok(await witan.getLock({ path: { name } }));
  print("lock:", lock.name, refused.response?.status, (refused.error as witan.LockConflict).holders.length, lock.holderCount);
  printError("fenced:", await attempt(holder.check, { op: "set", key: "fenced", value: "lost" }));
}

async function elections(): Promise<void> {
  const path = { name: "scheduler" };
  const before = ok(await witan.getElection({ path }));
  ok(await witan.campaign({ path, query: { ttl: "10m" }, body: { host: "host-a" } }));
  const { leader } = ok(await witan.getElection({ path }));
  print("election:", before.leader === null, JSON.parse(leader!.value!).host);
}

async function queues(): Promise<void> {
  const path = { name: "mail" };
  const request = { path, headers: { "Idempotency-Key": "once" }, body: { jobs: [{ value: VALUE }] } };
  ok(await witan.addJobs(request));
  ok(await witan.addJobs(request));
  const [claim] = (ok(await witan.claimJobs({ path, query: { count: 1, ttl: "10m" } })) as witan.Claims).claims;
  const finished = ok(await witan.finishJob({ path: { ...path, id: claim.id } }));
  const next = await witan.claimJobs({ path, query: { count: 1 } });
  print("job:", claim.value, finished.state, next.response?.status === 204);
}

async function topics(): Promise<void> {
  const path = { name: "deploys" };
  ok(await witan.publishMessage({ path, body: { text: VALUE } }));
  print("topic:", JSON.parse(ok(await witan.readMessages({ path })).messages[0].value!).text);
}

async function main(): Promise<void> {
  for (const chapter of [names, conditions, follow, settings, services, locks, elections, queues, topics]) {
    await chapter();
  }
}

void main();
