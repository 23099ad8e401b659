// The story of story_test.go, with the client of openapi-generator's target typescript-fetch.
// Node reads the CA certificate from NODE_EXTRA_CA_CERTS.
import assert from "node:assert";
import * as witan from "./witan";

const VALUE = "a&b=c+d 100%\n第二行";

const configuration = new witan.Configuration({
  basePath: process.env.WITANCTL_ENDPOINTS,
  username: process.env.WITANCTL_USERNAME,
  password: process.env.WITANCTL_PASSWORD,
});
const keys = new witan.KeysApi(configuration);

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

async function names(): Promise<void> {
  for (const key of ["app/db/host", "app/a b", "app/a+b", "app/100%", "app/%41?#", "app/颜色"]) {
    await keys.setKey({ key, value2: VALUE });
    const event = await keys.getKey({ key });
    print("get:", event?.node?.key, event?.node?.value);
  }
  const listing = await keys.getKey({ key: "app" });
  print("list:", listing?.node?.nodes?.map((node) => node.key));
  const key = "app/old +%颜色";
  await keys.setKey({ key, value2: VALUE });
  print("delete:", (await keys.deleteKey({ key })).node?.key);
  await printError("missing:", keys.getKey({ key }));
}

async function conditions(): Promise<void> {
  const key = "guarded";
  const { node } = await keys.setKey({ key, value2: "first", prevExist2: false, ttl2: 600 });
  print("ttl:", node!.ttl! > 0, node!.expiration!.getFullYear() > 2000);
  await printError("exists:", keys.setKey({ key, value2: "again", prevExist2: false }));
  const swap = await keys.setKey({ key, value2: "second", prevIndex: node?.modifiedIndex });
  print("swap:", swap.prevNode?.value, swap.node?.value);
  await printError("conflict:", keys.setKey({ key, value2: "third", prevValue: "first" }));
  const ops: witan.BatchOp[] = [{ op: "set", key: "/batch/a b", value: "space" }, { op: "set", key: "/batch/a+b", value: "plus" }];
  const { events } = await keys.batch({ batchRequest: { ops } });
  print("batch:", events.map((event) => event.node?.key));
}

async function follow(): Promise<void> {
  const key = "followed";
  let index = (await keys.setKey({ key, value2: "zero" })).node!.modifiedIndex!;
  const seen: string[] = [];
  while (seen.length < 3) {
    const event = await keys.getKey({ key, wait: true, waitIndex: index + 1, timeout: "100ms" });
    if (event !== null) {
      seen.push(event!.node!.value!);
      index = event!.node!.modifiedIndex!;
    } else if (seen.length === 0) { // Both changes happen while no poll is waiting.
      seen.push("empty");
      await keys.setKey({ key, value2: "one" });
      await keys.setKey({ key, value2: "two" });
    }
  }
  print("follow:", seen);
}

async function members(): Promise<void> {
  const api = new witan.MembersApi(configuration);
  const count = async (): Promise<number> => (await api.listMembers()).members.length;
  const before = await count();
  const { id } = await api.addMember({ addMemberRequest: { peerURLs: [process.env.PEER_URL!] } });
  const during = await count();
  await api.removeMember({ id });
  print("members:", before, during, await count());
}

async function settings(): Promise<void> {
  const key = "config/web";
  await keys.putSettings({ key, requestBody: { color: "blue", db: { port: 5432 } } });
  const first = await keys.getSettings({ key });
  const same = await keys.getSettings({ key, wait: true, view: first.view, timeout: "100ms" });
  await keys.putSettings({ key, requestBody: { color: "green" } });
  const changed = await keys.getSettings({ key, wait: true, view: same.view, timeout: "5s" });
  print("settings:", first.values["db/port"], first.values.color, same.values.color, changed.values.color);
}

async function services(): Promise<void> {
  const api = new witan.ServicesApi(configuration);
  await api.registerInstance({ name: "web", id: "a", ttl: "10m", instanceFields: { address: "10.0.0.5:8080" } });
  const service = await api.getService({ name: "web" });
  const groups = await api.getService({ name: "web", format: "prometheus" });
  assert(!Array.isArray(service) && Array.isArray(groups));
  print("service:", service.instances[0].host, service.instances[0].port, groups[0].targets[0]);
}

async function locks(): Promise<void> {
  const api = new witan.LocksApi(configuration);
  const name = "nightly";
  const holder = await api.acquireLock({ name, ttl: "10m", body: "host-a" });
  const refused = await failure(api.acquireLock({ name, ttl: "10m", body: "host-b" }));
  await api.releaseLock({ name, id: holder.id });
  print("lock:", holder.value, refused.status, (await api.getLock({ name })).holderCount);
}

async function queues(): Promise<void> {
  const api = new witan.QueuesApi(configuration);
  const name = "mail";
  await api.addJob({ name, body: VALUE });
  const claim = await api.claimJob({ name, ttl: "10m" });
  const finished = await api.finishJob({ name, id: claim!.id });
  print("job:", claim?.value, finished.state, (await api.claimJob({ name })) === null ? "empty" : "claimed");
}

async function flatKeys(): Promise<void> {
  const api = new witan.FlatKeysApi(configuration);
  const key = "app/a b+%颜色";
  await api.putFlatKey({ key, body: VALUE });
  const page = await api.getFlatKeys({ key: "app/a b", prefix: true });
  print("v3:", page?.kvs?.[0].key, page?.kvs?.[0].value, await api.getFlatKey({ key }));
}

async function main(): Promise<void> {
  for (const chapter of [names, conditions, follow, members, settings, services, locks, queues, flatKeys]) {
    await chapter();
  }
}

void main();
