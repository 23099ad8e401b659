// The story of story_test.go, with openapi-fetch and the types of openapi-typescript.
// Node reads the CA certificate from NODE_EXTRA_CA_CERTS.
import assert from "node:assert";
import createClient from "openapi-fetch";
import type { components, paths } from "./witan/schema";

type Schemas = components["schemas"];
type Form = { value: string; ttl?: number; prevExist?: boolean; prevIndex?: number; prevValue?: string };
type Result = { data?: Schemas["Event"] | string; error?: Schemas["Error"]; response: Response };

const VALUE = "a&b=c+d 100%\n第二行";

const { WITANCTL_ENDPOINTS: baseUrl, WITANCTL_USERNAME: user, WITANCTL_PASSWORD: password } = process.env;
const client = createClient<paths>({
  baseUrl,
  headers: user ? { Authorization: "Basic " + Buffer.from(`${user}:${password}`).toString("base64") } : {},
});

function print(...words: unknown[]): void {
  console.log(words.join(" "));
}

function printError(label: string, { response, error }: Result): void {
  print(label, response.status, error?.errorCode);
}

function write(key: string, body: Form): Promise<Result> {
  return client.PUT("/v2/keys/{key}", { params: { path: { key } }, body, headers: { "Content-Type": "application/x-www-form-urlencoded" } });
}

function read(key: string): Promise<Result> {
  return client.GET("/v2/keys/{key}", { params: { path: { key } } });
}

function eventOf({ data, error }: Result): Schemas["Event"] {
  assert(typeof data === "object", JSON.stringify(error));
  return data;
}

async function names(): Promise<void> {
  for (const key of ["app/db/host", "app/a b", "app/a+b", "app/100%", "app/%41?#", "app/颜色"]) {
    await write(key, { value: VALUE });
    const { node } = eventOf(await read(key));
    print("get:", node?.key, node?.value);
  }
  print("list:", eventOf(await read("app")).node?.nodes?.map((node) => node.key));
  const key = "app/old +%颜色";
  await write(key, { value: VALUE });
  print("delete:", eventOf(await client.DELETE("/v2/keys/{key}", { params: { path: { key } } })).node?.key);
  printError("missing:", await read(key));
}

async function conditions(): Promise<void> {
  const { node } = eventOf(await write("guarded", { value: "first", prevExist: false, ttl: 600 }));
  print("ttl:", node!.ttl! > 0, new Date(node!.expiration!).getFullYear() > 2000);
  printError("exists:", await write("guarded", { value: "again", prevExist: false }));
  const swap = eventOf(await write("guarded", { value: "second", prevIndex: node?.modifiedIndex }));
  print("swap:", swap.prevNode?.value, swap.node?.value);
  printError("conflict:", await write("guarded", { value: "third", prevValue: "first" }));
  const ops: Schemas["BatchOp"][] = [{ op: "set", key: "/batch/a b", value: "space" }, { op: "set", key: "/batch/a+b", value: "plus" }];
  const { data } = await client.POST("/v2/batch", { body: { ops } });
  print("batch:", data?.events.map((event) => event.node?.key));
}

async function follow(): Promise<void> {
  const key = "followed";
  let index = eventOf(await write(key, { value: "zero" })).node!.modifiedIndex!;
  const seen: string[] = [];
  while (seen.length < 3) {
    const result = await client.GET("/v2/keys/{key}", { params: { path: { key }, query: { wait: true, waitIndex: index + 1, timeout: "100ms" } } });
    const isEmpty = result.response.ok && result.data === undefined;
    if (!isEmpty) {
      const { node } = eventOf(result);
      seen.push(node!.value!);
      index = node!.modifiedIndex!;
    } else if (seen.length === 0) { // Both changes happen while no poll is waiting.
      seen.push("empty");
      await write(key, { value: "one" });
      await write(key, { value: "two" });
    }
  }
  print("follow:", seen);
}

async function members(): Promise<void> {
  const count = async (): Promise<number | undefined> => (await client.GET("/v2/members")).data?.members.length;
  const before = await count();
  const added = await client.POST("/v2/members", { body: { peerURLs: [process.env.PEER_URL!] } });
  const during = await count();
  await client.DELETE("/v2/members/{id}", { params: { path: { id: added.data!.id } } });
  print("members:", before, during, await count());
}

async function settings(): Promise<void> {
  const path = { key: "config/web" };
  const poll = async (view: string | undefined, timeout: string): Promise<Schemas["Settings"]> =>
    (await client.GET("/v2/settings/{key}", { params: { path, query: { wait: true, view, timeout } } })).data!;
  await client.PUT("/v2/settings/{key}", { params: { path }, body: { color: "blue", db: { port: 5432 } } });
  const first = await poll(undefined, "5s");
  const same = await poll(first.view, "100ms");
  await client.PUT("/v2/settings/{key}", { params: { path }, body: { color: "green" } });
  const changed = await poll(same.view, "5s");
  print("settings:", first.values["db/port"], first.values.color, same.values.color, changed.values.color);
}

async function services(): Promise<void> {
  const name = "web";
  await client.PUT("/v2/services/{name}/{id}", { params: { path: { name, id: "a" }, query: { ttl: "10m" } }, body: { address: "10.0.0.5:8080" } });
  const { data: service } = await client.GET("/v2/services/{name}", { params: { path: { name } } });
  const { data: groups } = await client.GET("/v2/services/{name}", { params: { path: { name }, query: { format: "prometheus" } } });
  assert(service && !Array.isArray(service) && Array.isArray(groups));
  print("service:", service.instances[0].host, service.instances[0].port, groups[0].targets[0]);
}

async function locks(): Promise<void> {
  const name = "nightly";
  const params = { path: { name }, query: { ttl: "10m" } };
  const { data: holder } = await client.POST("/v2/locks/{name}", { params, body: "host-a", bodySerializer: (text) => text });
  const refused = await client.POST("/v2/locks/{name}", { params, body: "host-b", bodySerializer: (text) => text });
  await client.DELETE("/v2/locks/{name}/{id}", { params: { path: { name, id: holder!.id } } });
  const { data: lock } = await client.GET("/v2/locks/{name}", { params: { path: { name } } });
  print("lock:", holder?.value, refused.response.status, lock?.holderCount);
}

async function queues(): Promise<void> {
  const path = { name: "mail" };
  await client.POST("/v2/queues/{name}/jobs", { params: { path }, body: VALUE, bodySerializer: (text) => text });
  const { data: claim } = await client.POST("/v2/queues/{name}/claims", { params: { path, query: { ttl: "10m" } } });
  assert(typeof claim === "object");
  const finished = await client.DELETE("/v2/queues/{name}/claims/{id}", { params: { path: { ...path, id: claim.id } } });
  const next = await client.POST("/v2/queues/{name}/claims", { params: { path } });
  print("job:", claim.value, finished.data?.state, next.response.status === 204 ? "empty" : "claimed");
}

async function flatKeys(): Promise<void> {
  const path = { key: "app/a b+%颜色" };
  await client.PUT("/v3/keys/{key}", { params: { path }, body: VALUE, bodySerializer: (text) => text });
  const { data: page } = await client.GET("/v3/keys", { params: { query: { key: "app/a b", prefix: true } } });
  assert(typeof page === "object");
  const { data: value } = await client.GET("/v3/keys/{key}", { params: { path }, parseAs: "text" });
  print("v3:", page.kvs?.[0].key, page.kvs?.[0].value, value);
}

async function main(): Promise<void> {
  for (const chapter of [names, conditions, follow, members, settings, services, locks, queues, flatKeys]) {
    await chapter();
  }
}

void main();
