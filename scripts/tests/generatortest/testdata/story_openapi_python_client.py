"""The story of story_test.go, with the client of openapi-python-client."""

import json
import os
import ssl
from typing import Any

from witan_for_applications_client import Client, models
from witan_for_applications_client.api.witan import (
    acquire_lock, add_jobs, batch, campaign, claim_jobs, delete_key, finish_job, get_election, get_events, get_key, get_lock, get_service,
    get_settings, publish_message, put_settings, read_messages, register_instance, release_lock, renew_lock, update_instance,
)
from witan_for_applications_client.types import Response

VALUE = "a&b=c+d 100%\n第二行"

user = os.getenv("WITANCTL_USERNAME")
client = Client(
    base_url=os.environ["WITANCTL_ENDPOINTS"],
    verify_ssl=ssl.create_default_context(cafile=os.getenv("WITANCTL_CA_FILE")),
    httpx_args={"auth": (user, os.environ["WITANCTL_PASSWORD"])} if user else {},
)


def print_error(label: str, response: Response[Any]) -> None:
    print(label, response.status_code.value, response.parsed.error_code)


def op(action: str, key: str, value: str, **fields: Any) -> models.BatchOp:
    return models.BatchOp(op=models.BatchAction(action), key=key, value=value, **fields)


def attempt(*ops: models.BatchOp) -> Response[Any]:
    return batch.sync_detailed(client=client, body=models.BatchRequest(ops=list(ops)))


def write(*ops: models.BatchOp) -> models.Event:
    return attempt(*ops).parsed.events[0]


def names() -> None:
    for name in ["app/db/host", "app/a b", "app/a+b", "app/100%", "app/%41?#", "app/颜色"]:
        write(op("set", name, VALUE))
        node = get_key.sync(name, client=client).node
        print("get:", node.key, node.value)
    print("list:", ",".join(node.key for node in get_key.sync("app", client=client).node.nodes))
    old = "app/old +%颜色"
    write(op("set", old, VALUE))
    print("delete:", delete_key.sync(old, client=client).node.key)
    print_error("missing:", get_key.sync_detailed(old, client=client))


def conditions() -> None:
    node = write(op("create", "guarded", "first", ttl=600)).node
    print("ttl:", json.dumps(node.ttl > 0), json.dumps(node.expiration.year > 2000))
    print_error("exists:", attempt(op("create", "guarded", "again")))
    swap = write(op("compareAndSwap", "guarded", "second", prev_index=node.modified_index))
    print("swap:", swap.prev_node.value, swap.node.value)
    print_error("conflict:", attempt(op("compareAndSwap", "guarded", "third", prev_value="first")))


def follow() -> None:
    index = write(op("set", "followed/a", "zero")).node.modified_index
    idle = get_events.sync(client=client, prefix="/followed", since=index + 1, wait=True, timeout="100ms")
    write(op("set", "followed/a", "one"), op("set", "followed/b", "two"))
    page = get_events.sync(client=client, prefix="/followed", since=idle.index + 1, wait=True, timeout="30s")
    print("follow:", len(idle.events), ",".join(event.node.value for event in page.events))


def settings() -> None:
    put_settings.sync("config/web", client=client, body=models.PutSettingsBody.from_dict({"color": "blue", "db": {"port": 5432}}))
    first = get_settings.sync("config/web", client=client)
    same = get_settings.sync("config/web", client=client, wait=True, view=first.view, timeout="100ms")
    put_settings.sync("config/web", client=client, body=models.PutSettingsBody.from_dict({"color": "green"}))
    changed = get_settings.sync("config/web", client=client, wait=True, view=same.view, timeout="30s")
    print("settings:", first.values["db/port"], same.values["color"], changed.values["color"])


def services() -> None:
    register_instance.sync("web", "a", client=client, body=models.InstanceFields(address="10.0.0.5:8080", tags=["canary", "eu"]), ttl="10m")
    update_instance.sync("web", "a", client=client, body=models.InstanceFields(weight=0))
    instance = get_service.sync("web", client=client, tag=["canary", "eu"]).instances[0]
    print("service:", instance.host, instance.port, instance.weight, ",".join(instance.tags))


def locks() -> None:
    name = "a b+c"
    holder = acquire_lock.sync(name, client=client, ttl="10m")
    refused = acquire_lock.sync_detailed(name, client=client, ttl="10m")
    write(holder.check, op("set", "fenced", "held"))
    release_lock.sync(name, renew_lock.sync(name, holder.id, client=client).id, client=client)
    lock = get_lock.sync(name, client=client)
    print("lock:", lock.name, refused.status_code.value, len(refused.parsed.holders), lock.holder_count)
    print_error("fenced:", attempt(holder.check, op("set", "fenced", "lost")))


def elections() -> None:
    vacant = get_election.sync("scheduler", client=client).leader is None
    campaign.sync("scheduler", client=client, body=models.CampaignBody.from_dict({"host": "host-a"}), ttl="10m")
    print("election:", json.dumps(vacant), json.loads(get_election.sync("scheduler", client=client).leader.value)["host"])


def queues() -> None:
    for _ in range(2):
        add_jobs.sync("mail", client=client, body=models.NewJobs(jobs=[models.JobInput(value=VALUE)]), idempotency_key="once")
    claim = claim_jobs.sync("mail", client=client, count=1, ttl="10m").claims[0]
    finished = finish_job.sync("mail", claim.id, client=client)
    print("job:", claim.value, finished.state, json.dumps(claim_jobs.sync("mail", client=client, count=1) is None))


def topics() -> None:
    publish_message.sync("deploys", client=client, body=models.PublishMessageBody.from_dict({"text": VALUE}))
    print("topic:", json.loads(read_messages.sync("deploys", client=client).messages[0].value)["text"])


for chapter in [names, conditions, follow, settings, services, locks, elections, queues, topics]:
    chapter()
