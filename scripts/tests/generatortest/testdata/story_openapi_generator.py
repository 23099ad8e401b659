"""The story of story_test.go, with the client of openapi-generator's target python."""

import json
import os
from typing import Any, Callable

import openapi_client as witan

VALUE = "a&b=c+d 100%\n第二行"

api = witan.WitanApi(witan.ApiClient(witan.Configuration(
    host=os.environ["WITANCTL_ENDPOINTS"],
    username=os.getenv("WITANCTL_USERNAME"),
    password=os.getenv("WITANCTL_PASSWORD"),
    ssl_ca_cert=os.getenv("WITANCTL_CA_FILE"),
    retries=0,
)))


def failure(call: Callable[[], Any]) -> witan.ApiException:
    try:
        call()
    except witan.ApiException as e:
        return e
    raise AssertionError("the call succeeded")


def print_error(label: str, call: Callable[[], Any]) -> None:
    e = failure(call)
    print(label, e.status, e.data.error_code)


def op(action: str, key: str, value: str, **fields: Any) -> witan.BatchOp:
    return witan.BatchOp(op=action, key=key, value=value, **fields)


def write(*ops: witan.BatchOp) -> witan.Event:
    return api.batch(witan.BatchRequest(ops=list(ops))).events[0]


def names() -> None:
    for name in ["app/db/host", "app/a b", "app/a+b", "app/100%", "app/%41?#", "app/颜色"]:
        write(op("set", name, VALUE))
        node = api.get_key(name).node
        print("get:", node.key, node.value)
    print("list:", ",".join(node.key for node in api.get_key("app").node.nodes))
    old = "app/old +%颜色"
    write(op("set", old, VALUE))
    print("delete:", api.delete_key(old).node.key)
    print_error("missing:", lambda: api.get_key(old))


def conditions() -> None:
    node = write(op("create", "guarded", "first", ttl=600)).node
    print("ttl:", json.dumps(node.ttl > 0), json.dumps(node.expiration.year > 2000))
    print_error("exists:", lambda: write(op("create", "guarded", "again")))
    swap = write(op("compareAndSwap", "guarded", "second", prev_index=node.modified_index))
    print("swap:", swap.prev_node.value, swap.node.value)
    print_error("conflict:", lambda: write(op("compareAndSwap", "guarded", "third", prev_value="first")))


def follow() -> None:
    index = write(op("set", "followed/a", "zero")).node.modified_index
    idle = api.get_events(prefix="/followed", since=index + 1, wait=True, timeout="100ms")
    write(op("set", "followed/a", "one"), op("set", "followed/b", "two"))
    page = api.get_events(prefix="/followed", since=idle.index + 1, wait=True, timeout="30s")
    print("follow:", len(idle.events), ",".join(event.node.value for event in page.events))


def settings() -> None:
    api.put_settings("config/web", {"color": "blue", "db": {"port": 5432}})
    first = api.get_settings("config/web")
    same = api.get_settings("config/web", wait=True, view=first.view, timeout="100ms")
    api.put_settings("config/web", {"color": "green"})
    changed = api.get_settings("config/web", wait=True, view=same.view, timeout="30s")
    print("settings:", first.values["db/port"], same.values["color"], changed.values["color"])


def services() -> None:
    api.register_instance("web", "a", witan.InstanceFields(address="10.0.0.5:8080", tags=["canary", "eu"]), ttl="10m")
    api.update_instance("web", "a", witan.InstanceFields(weight=0))
    instance = api.get_service("web", tag=["canary", "eu"]).instances[0]
    print("service:", instance.host, instance.port, instance.weight, ",".join(instance.tags))


def locks() -> None:
    name = "a b+c"
    holder = api.acquire_lock(name, ttl="10m")
    refused = failure(lambda: api.acquire_lock(name, ttl="10m"))
    write(holder.check, op("set", "fenced", "held"))
    api.release_lock(name, api.renew_lock(name, holder.id).id)
    lock = api.get_lock(name)
    print("lock:", lock.name, refused.status, len(refused.data.holders), lock.holder_count)
    print_error("fenced:", lambda: write(holder.check, op("set", "fenced", "lost")))


def elections() -> None:
    vacant = api.get_election("scheduler").leader is None
    api.campaign("scheduler", {"host": "host-a"}, ttl="10m")
    print("election:", json.dumps(vacant), json.loads(api.get_election("scheduler").leader.value)["host"])


def queues() -> None:
    for _ in range(2):
        api.add_jobs("mail", witan.NewJobs(jobs=[witan.JobInput(value=VALUE)]), idempotency_key="once")
    claim = api.claim_jobs("mail", count=1, ttl="10m").claims[0]
    finished = api.finish_job("mail", claim.id)
    print("job:", claim.value, finished.state, json.dumps(api.claim_jobs("mail", count=1) is None))


def topics() -> None:
    api.publish_message("deploys", {"text": VALUE})
    print("topic:", json.loads(api.read_messages("deploys").messages[0].value)["text"])


for chapter in [names, conditions, follow, settings, services, locks, elections, queues, topics]:
    chapter()
