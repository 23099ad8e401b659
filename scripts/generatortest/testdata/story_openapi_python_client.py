"""The story of story_test.go, with the client of openapi-python-client."""

import os
import ssl
from io import BytesIO
from typing import Any

from witan_client import Client, models
from witan_client.api.flat_keys import get_flat_key, get_flat_keys, put_flat_key
from witan_client.api.keys import batch, delete_key, get_key, get_settings, put_settings, set_key
from witan_client.api.locks import acquire_lock, get_lock, release_lock
from witan_client.api.members import add_member, list_members, remove_member
from witan_client.api.queues import add_job, claim_job, finish_job
from witan_client.api.services import get_service, register_instance
from witan_client.types import File, Response

VALUE = "a&b=c+d 100%\n第二行"

user = os.getenv("WITANCTL_USERNAME")
client = Client(
    base_url=os.environ["WITANCTL_ENDPOINTS"],
    verify_ssl=ssl.create_default_context(cafile=os.getenv("WITANCTL_CA_FILE")),
    httpx_args={"auth": (user, os.environ["WITANCTL_PASSWORD"])} if user else {},
)


def write(key: str, value: str, **form: Any) -> Response[Any]:
    return set_key.sync_detailed(key, client=client, body=models.SetKeyDataBody(value=value, **form))


def text(value: str) -> File:
    return File(payload=BytesIO(value.encode()))


def print_error(label: str, response: Response[Any]) -> None:
    print(label, response.status_code.value, response.parsed.error_code)


def names() -> None:
    for name in ["app/db/host", "app/a b", "app/a+b", "app/100%", "app/%41?#", "app/颜色"]:
        write(name, VALUE)
        node = get_key.sync(name, client=client).node
        print("get:", node.key, node.value)
    print("list:", ",".join(node.key for node in get_key.sync("app", client=client).node.nodes))
    write("app/old +%颜色", VALUE)
    print("delete:", delete_key.sync("app/old +%颜色", client=client).node.key)
    print_error("missing:", get_key.sync_detailed("app/old +%颜色", client=client))


def conditions() -> None:
    node = write("guarded", "first", prev_exist=False, ttl=600).parsed.node
    print("ttl:", str(node.ttl > 0).lower(), str(node.expiration.year > 2000).lower())
    print_error("exists:", write("guarded", "again", prev_exist=False))
    swap = write("guarded", "second", prev_index=node.modified_index).parsed
    print("swap:", swap.prev_node.value, swap.node.value)
    print_error("conflict:", write("guarded", "third", prev_value="first"))
    ops = [
        models.BatchOp(op=models.BatchOpOp.SET, key="/batch/a b", value="space"),
        models.BatchOp(op=models.BatchOpOp.SET, key="/batch/a+b", value="plus"),
    ]
    print("batch:", ",".join(event.node.key for event in batch.sync(client=client, body=models.BatchRequest(ops=ops)).events))


def follow() -> None:
    index = write("followed", "zero").parsed.node.modified_index
    seen: list[str] = []
    while len(seen) < 3:
        event = get_key.sync("followed", client=client, wait=True, wait_index=index + 1, timeout="100ms")
        if event is not None:
            seen.append(event.node.value)
            index = event.node.modified_index
        elif not seen:  # Both changes happen while no poll is waiting.
            seen.append("empty")
            write("followed", "one")
            write("followed", "two")
    print("follow:", ",".join(seen))


def members() -> None:
    before = len(list_members.sync(client=client).members)
    added = add_member.sync(client=client, body=models.AddMemberBody(peer_ur_ls=[os.environ["PEER_URL"]]))
    during = len(list_members.sync(client=client).members)
    remove_member.sync(added.id, client=client)
    print("members:", before, during, len(list_members.sync(client=client).members))


def settings() -> None:
    put_settings.sync("config/web", client=client, body=models.PutSettingsBody.from_dict({"color": "blue", "db": {"port": 5432}}))
    first = get_settings.sync("config/web", client=client)
    same = get_settings.sync("config/web", client=client, wait=True, view=first.view, timeout="100ms")
    put_settings.sync("config/web", client=client, body=models.PutSettingsBody.from_dict({"color": "green"}))
    changed = get_settings.sync("config/web", client=client, wait=True, view=same.view, timeout="5s")
    print("settings:", first.values["db/port"], first.values["color"], same.values["color"], changed.values["color"])


def services() -> None:
    register_instance.sync("web", "a", client=client, ttl="10m", body=models.InstanceFields(address="10.0.0.5:8080"))
    instance = get_service.sync("web", client=client).instances[0]
    group = get_service.sync("web", client=client, format_=models.GetServiceFormat.PROMETHEUS)[0]
    print("service:", instance.host, instance.port, group.targets[0])


def locks() -> None:
    holder = acquire_lock.sync("nightly", client=client, ttl="10m", body=text("host-a"))
    refused = acquire_lock.sync_detailed("nightly", client=client, ttl="10m", body=text("host-b"))
    release_lock.sync("nightly", holder.id, client=client)
    print("lock:", holder.value, refused.status_code.value, get_lock.sync("nightly", client=client).holder_count)


def queues() -> None:
    add_job.sync("mail", client=client, body=text(VALUE))
    claim = claim_job.sync("mail", client=client, ttl="10m")
    finished = finish_job.sync("mail", claim.id, client=client)
    print("job:", claim.value, finished.state, "empty" if claim_job.sync("mail", client=client) is None else "claimed")


def flat_keys() -> None:
    put_flat_key.sync("app/a b+%颜色", client=client, body=text(VALUE))
    listed = get_flat_keys.sync(client=client, key="app/a b", prefix=True).kvs[0]
    print("v3:", listed.key, listed.value, get_flat_key.sync("app/a b+%颜色", client=client))


for chapter in [names, conditions, follow, members, settings, services, locks, queues, flat_keys]:
    chapter()
