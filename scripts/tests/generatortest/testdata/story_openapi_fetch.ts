// The story of story_test.go, with openapi-fetch and the types of openapi-typescript.
// Node reads the CA certificate from NODE_EXTRA_CA_CERTS.
import assert from "node:assert";
import createClient from "openapi-fetch";
import type { components, paths } from "./witan/schema";

type Schemas = components["schemas"];
type Result<T> = { data?: T; error?: unknown; response: Response };

const VALUE = "a&b=c+d 100%\n第二行";

const { WITANCTL_ENDPOINTS: baseUrl, WITANCTL_USERNAME: user, WITANCTL_PASSWORD: password } = process.env;
const client = createClient<paths>({
  baseUrl,
  headers: user ? { Authorization: "Basic " + Buffer.from(`${user}:${password}`).toString("base64") } : {},
});

function print(...words: unknown[]): void {
  console.log(words.join(" "));
}

function printError(label: string, { response, error }: Result<unknown>): void {
  print(label, response.status, (error as Schemas["Error"]).errorCode);
}

function ok<T>({ data, error }: Result<T>): NonNullable<T> {
  assert(data, JSON.stringify(error));
  return data;
}

function attempt(...ops: Schemas["BatchOp"][]): Promise<Result<Schemas["BatchResult"]>> {
  return client.POST("/v2/batch", { body: { ops } });
}

async function write(...ops: Schemas["BatchOp"][]): Promise<Schemas["Event"]> {
  return ok(await attempt(...ops)).events[0];
}

async function names(): Promise<void> {
  for (const key of ["app/db/host", "app/a b", "app/a+b", "app/100%", "app/%41?#", "app/颜色"]) {
    await write({ op: "set", key, value: VALUE });
    const { node } = ok(await client.GET("/v2/keys/{key}", { params: { path: { key } } }));
    print("get:", node?.key, node?.value);
  }
  print("list:", ok(await client.GET("/v2/keys/{key}", { params: { path: { key: "app" } } })).node?.nodes?.map((node) => node.key));
  const key = "app/old +%颜色";
  await write({ op: "set", key, value: VALUE });
  print("delete:", ok(await client.DELETE("/v2/keys/{key}", { params: { path: { key } } })).node?.key);
  printError("missing:", await client.GET("/v2/keys/{key}", { params: { path: { key } } }));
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
  const idle = ok(await client.GET("/v2/events", { params: { query: { prefix: "/followed", since: node!.modifiedIndex! + 1, wait: true, timeout: "100ms" } } }));
  await write({ op: "set", key: "followed/a", value: "one" }, { op: "set", key: "followed/b", value: "two" });
  const page = ok(await client.GET("/v2/events", { params: { query: { prefix: "/followed", since: idle.index + 1, wait: true, timeout: "30s" } } }));
  print("follow:", idle.events.length, page.events.map((event) => event.node?.value));
}

async function settings(): Promise<void> {
  const path = { key: "config/web" };
  ok(await client.PUT("/v2/settings/{key}", { params: { path }, body: { color: "blue", db: { port: 5432 } } }));
  const first = ok(await client.GET("/v2/settings/{key}", { params: { path } }));
  const same = ok(await client.GET("/v2/settings/{key}", { params: { path, query: { wait: true, view: first.view, timeout: "100ms" } } }));
  ok(await client.PUT("/v2/settings/{key}", { params: { path }, body: { color: "green" } }));
  const changed = ok(await client.GET("/v2/settings/{key}", { params: { path, query: { wait: true, view: same.view, timeout: "30s" } } }));
  print("settings:", first.values["db/port"], same.values.color, changed.values.color);
}

async function services(): Promise<void> {
  const path = { name: "web", id: "a" };
  const tags = ["canary", "eu"];
  ok(await client.PUT("/v2/services/{name}/{id}", { params: { path, query: { ttl: "10m" } }, body: { address: "10.0.0.5:8080", tags } }));
  ok(await client.PATCH("/v2/services/{name}/{id}", { params: { path }, body: { weight: 0 } }));
  const [instance] = ok(await client.GET("/v2/services/{name}", { params: { path: { name: "web" }, query: { tag: tags } } })).instances;
  print("service:", instance.host, instance.port, instance.weight, instance.tags);
}

async function locks(): Promise<void> {
  const name = "a b+c";
  const holder = ok(await client.POST("/v2/locks/{name}", { params: { path: { name }, query: { ttl: "10m" } } }));
  const refused = await client.POST("/v2/locks/{name}", { params: { path: { name }, query: { ttl: "10m" } } });
  await write(holder.check, { op: "set", key: "fenced", value: "held" });
  const { id } = ok(await client.PUT("/v2/locks/{name}/{id}", { params: { path: { name, id: holder.id } } }));
  ok(await client.DELETE("/v2/locks/{name}/{id}", { params: { path: { name, id } } }));
  const lock = ok(await client.GET("/v2/locks/{name}", { params: { path: { name } } }));
  print("lock:", lock.name, refused.response.status, (refused.error as Schemas["LockConflict"]).holders.length, lock.holderCount);
  printError("fenced:", await attempt(holder.check, { op: "set", key: "fenced", value: "lost" }));
}

async function elections(): Promise<void> {
  const path = { name: "scheduler" };
  const before = ok(await client.GET("/v2/elections/{name}", { params: { path } }));
  ok(await client.POST("/v2/elections/{name}", { params: { path, query: { ttl: "10m" } }, body: { host: "host-a" } }));
  const { leader } = ok(await client.GET("/v2/elections/{name}", { params: { path } }));
  print("election:", before.leader === null, JSON.parse(leader!.value!).host);
}

async function queues(): Promise<void> {
  const path = { name: "mail" };
  const request = { params: { path, header: { "Idempotency-Key": "once" } }, body: { jobs: [{ value: VALUE }] } };
  ok(await client.POST("/v2/queues/{name}/batch/jobs", request));
  ok(await client.POST("/v2/queues/{name}/batch/jobs", request));
  const [claim] = ok(await client.POST("/v2/queues/{name}/batch/claims", { params: { path, query: { count: 1, ttl: "10m" } } })).claims;
  const finished = ok(await client.DELETE("/v2/queues/{name}/claims/{id}", { params: { path: { ...path, id: claim.id } } }));
  const next = await client.POST("/v2/queues/{name}/batch/claims", { params: { path, query: { count: 1 } } });
  print("job:", claim.value, finished.state, next.response.status === 204);
}

async function topics(): Promise<void> {
  const path = { name: "deploys" };
  ok(await client.POST("/v2/topics/{name}/messages", { params: { path }, body: { text: VALUE } }));
  print("topic:", JSON.parse(ok(await client.GET("/v2/topics/{name}/messages", { params: { path } })).messages[0].value!).text);
}

async function main(): Promise<void> {
  for (const chapter of [names, conditions, follow, settings, services, locks, elections, queues, topics]) {
    await chapter();
  }
}

void main();
