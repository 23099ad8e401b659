"""The story of story_test.go, with the client of openapi-generator's target python."""

import os
from typing import Any, Callable

import openapi_client as witan

VALUE = "a&b=c+d 100%\n第二行"

client = witan.ApiClient(witan.Configuration(
    host=os.environ["WITANCTL_ENDPOINTS"],
    username=os.getenv("WITANCTL_USERNAME"),
    password=os.getenv("WITANCTL_PASSWORD"),
    ssl_ca_cert=os.getenv("WITANCTL_CA_FILE"),
    retries=0,
))
keys = witan.KeysApi(client)


def failure(call: Callable[[], Any]) -> witan.ApiException:
    try:
        call()
    except witan.ApiException as e:
        return e
    raise AssertionError("the call succeeded")


def print_error(label: str, call: Callable[[], Any]) -> None:
    e = failure(call)
    print(label, e.status, e.data.error_code)


def names() -> None:
    for name in ["app/db/host", "app/a b", "app/a+b", "app/100%", "app/%41?#", "app/颜色"]:
        keys.set_key(name, value2=VALUE)
        node = keys.get_key(name).node
        print("get:", node.key, node.value)
    print("list:", ",".join(node.key for node in keys.get_key("app").node.nodes))
    keys.set_key("app/old +%颜色", value2=VALUE)
    print("delete:", keys.delete_key("app/old +%颜色").node.key)
    print_error("missing:", lambda: keys.get_key("app/old +%颜色"))


def conditions() -> None:
    node = keys.set_key("guarded", value2="first", prev_exist2=False, ttl2=600).node
    print("ttl:", str(node.ttl > 0).lower(), str(node.expiration.year > 2000).lower())
    print_error("exists:", lambda: keys.set_key("guarded", value2="again", prev_exist2=False))
    swap = keys.set_key("guarded", value2="second", prev_index=node.modified_index)
    print("swap:", swap.prev_node.value, swap.node.value)
    print_error("conflict:", lambda: keys.set_key("guarded", value2="third", prev_value="first"))
    ops = [witan.BatchOp(op="set", key="/batch/a b", value="space"), witan.BatchOp(op="set", key="/batch/a+b", value="plus")]
    print("batch:", ",".join(event.node.key for event in keys.batch(witan.BatchRequest(ops=ops)).events))


def follow() -> None:
    index = keys.set_key("followed", value2="zero").node.modified_index
    seen: list[str] = []
    while len(seen) < 3:
        event = keys.get_key("followed", wait=True, wait_index=index + 1, timeout="100ms")
        if event is not None:
            seen.append(event.node.value)
            index = event.node.modified_index
        elif not seen:  # Both changes happen while no poll is waiting.
            seen.append("empty")
            keys.set_key("followed", value2="one")
            keys.set_key("followed", value2="two")
    print("follow:", ",".join(seen))


def members() -> None:
    api = witan.MembersApi(client)
    before = len(api.list_members().members)
    added = api.add_member(witan.AddMemberRequest(peerURLs=[os.environ["PEER_URL"]]))
    during = len(api.list_members().members)
    api.remove_member(added.id)
    print("members:", before, during, len(api.list_members().members))


def settings() -> None:
    keys.put_settings("config/web", {"color": "blue", "db": {"port": 5432}})
    first = keys.get_settings("config/web")
    same = keys.get_settings("config/web", wait=True, view=first.view, timeout="100ms")
    keys.put_settings("config/web", {"color": "green"})
    changed = keys.get_settings("config/web", wait=True, view=same.view, timeout="5s")
    print("settings:", first.values["db/port"], first.values["color"], same.values["color"], changed.values["color"])


def services() -> None:
    api = witan.ServicesApi(client)
    api.register_instance("web", "a", ttl="10m", instance_fields=witan.InstanceFields(address="10.0.0.5:8080"))
    instance = api.get_service("web").actual_instance.instances[0]
    group = api.get_service("web", format="prometheus").actual_instance[0]
    print("service:", instance.host, instance.port, group.targets[0])


def locks() -> None:
    api = witan.LocksApi(client)
    assert api.acquire_lock("without-value", ttl="10m", body="").token
    holder = api.acquire_lock("nightly", ttl="10m", body="host-a")
    refused = failure(lambda: api.acquire_lock("nightly", ttl="10m", body="host-b"))
    api.release_lock("nightly", holder.id)
    print("lock:", holder.value, refused.status, api.get_lock("nightly").holder_count)


def queues() -> None:
    api = witan.QueuesApi(client)
    api.add_job("mail", body=VALUE)
    claim = api.claim_job("mail", ttl="10m")
    finished = api.finish_job("mail", claim.id)
    print("job:", claim.value, finished.state, "empty" if api.claim_job("mail") is None else "claimed")


def flat_keys() -> None:
    api = witan.FlatKeysApi(client)
    api.put_flat_key("app/a b+%颜色", body=VALUE)
    api.put_flat_key("file.json", body='{"a": true}')
    assert api.get_flat_key("file.json", _headers={"Accept": "text/plain"}) == '{"a": true}'
    listed = api.get_flat_keys(key="app/a b", prefix=True).kvs[0]
    print("v3:", listed.key, listed.value, api.get_flat_key("app/a b+%颜色"))


for chapter in [names, conditions, follow, members, settings, services, locks, queues, flat_keys]:
    chapter()
