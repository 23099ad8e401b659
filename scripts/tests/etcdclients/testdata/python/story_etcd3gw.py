"""The story with etcd3gw, which uses the JSON API. story_test.go describes the steps."""

import inspect
import itertools
import json
import sys
import time
from base64 import b64decode, b64encode

import etcd3gw
from etcd3gw.exceptions import Etcd3Exception, WatchTimedOut

import protocol
from protocol import MIB, SILENCE, TIMEOUT, TOO_LARGE, lacking


def connect(url=protocol.ENDPOINT, password=protocol.PASSWORD, ca_cert=protocol.CA_FILE):
    client = etcd3gw.client(**protocol.address(url), protocol="https", ca_cert=ca_cert, timeout=TIMEOUT)
    # Otherwise, requests would prefer a CA from the environment.
    client.session.trust_env = False
    # The library has no login of its own, but it sends the headers of its session.
    login = client.post(client.get_url("/auth/authenticate"), json={"name": "app", "password": password})
    client.session.headers["Authorization"] = login["token"]
    return client


def refusal(call, *arguments, **options):
    """Returns how a call has failed, or else its result."""
    try:
        return call(*arguments, **options)
    except WatchTimedOut:
        return "silent"
    except Etcd3Exception as error:
        return f"refused[{type(error).__name__} {grpc_code(error.detail_text)}]"


def grpc_code(body):
    try:
        answer = json.loads(body)
    except ValueError:
        return ""  # no member has answered
    return answer.get("code") or answer["error"]["code"]


def take(watch, count):
    events, cancel = watch
    taken = list(itertools.islice(events, count))
    cancel()
    return taken


def previous_value(event):
    return b64decode(event.get("prev_kv", {}).get("value", ""))


def eventually(call, *arguments):
    """Repeats an idempotent call while the cluster elects a leader."""
    while True:
        try:
            return call(*arguments)
        except Etcd3Exception as error:
            print("retrying after", error.detail_text, file=sys.stderr)
            time.sleep(0.1)


def encode(text):
    return b64encode(text.encode()).decode()


class Story:
    def __init__(self, client):
        self.client = client

    def value(self, key):
        values = self.client.get(key)
        return values[0] if values else None

    def revision(self, key):
        [(_, metadata)] = self.client.get(key, metadata=True)
        return int(metadata["mod_revision"])

    def unknown_ca(self):
        return refusal(connect, ca_cert=None)

    def wrong_password(self):
        return refusal(connect, password="wrong")

    def forbidden_put(self):
        return refusal(self.client.put, "~secret", "")

    def keys(self):
        for key, value in ("keys/a", "1"), ("keys/b", "2"), ("keys/c", "3"), ("keys/a", "4"):
            self.client.put(key, value)
        [(a, metadata)] = self.client.get("keys/a", metadata=True)
        listed = self.client.get_prefix("keys/", sort_order="descend")
        self.client.delete("keys/b")
        return a, metadata["version"], [kv["key"] for _, kv in listed], self.value("keys/b")

    def large_value(self):
        self.client.put("large", MIB)
        state = "intact" if self.value("large") == MIB else "damaged"
        return state, refusal(self.client.put, "large", TOO_LARGE)

    def pages(self):
        for key in "pages/a", "pages/b", "pages/c":
            self.client.put(key, "")
        options = {"metadata": True, "range_end": "pages0", "limit": 2, "revision": self.revision("pages/c")}
        first = [kv["key"] for _, kv in self.client.get("pages/", **options)]
        self.client.put("pages/d", "")
        second = [kv["key"] for _, kv in self.client.get(first[-1] + b"\0", **options)]
        return first, second

    def transaction(self):
        self.client.create("txn", "first")
        swapped = self.client.replace("txn", "first", "second")
        answer = self.client.transaction({
            "compare": [{"key": encode("txn"), "result": "EQUAL", "target": "VALUE", "value": encode("first")}],
            "success": [{"request_put": {"key": encode("txn"), "value": encode("third")}}],
            "failure": [{"request_range": {"key": encode("txn")}}],
        })
        [kv] = answer["responses"][0]["response_range"]["kvs"]
        return swapped, answer.get("succeeded", False), b64decode(kv["value"])

    def lease(self):
        lease = self.client.lease(60)
        self.client.put("lease/key", "", lease=lease)
        keys = lease.keys()
        ttl = lease.refresh()
        lease.revoke()
        return keys, ttl, self.value("lease/key"), refusal(self.client.put, "lease/key", "", lease=lease)

    def lease_expiry(self):
        watch = self.client.watch("expiring", filters=["NOPUT"])
        self.client.put("expiring", "", lease=self.client.lease(5))
        [event] = take(watch, 1)
        return event["type"]

    def watch(self):
        watch = self.client.watch_prefix("watch/", prev_kv=True)
        self.client.put("watch/a", "1")
        self.client.put("watch/a", "2")
        self.client.delete("watch/a")
        return [
            f"{event.get('type', 'PUT')}({previous_value(event).decode()}>{event['kv'].get('value', b'').decode()})"
            for event in take(watch, 3)
        ]

    def watch_history(self):
        self.client.put("history", "1")
        first = self.revision("history")
        self.client.put("history", "2")
        self.client.delete("history")
        watch = self.client.watch("history", start_revision=first, filters=["NODELETE"])
        self.client.put("history", "3")
        return [event["kv"]["value"] for event in take(watch, 3)]

    def watch_large_revision(self):
        for key in "big/a", "big/b", "big/c":
            self.client.put(key, MIB)
        watch = self.client.watch_prefix("big/", prev_kv=True, fragment=True)
        self.client.delete_prefix("big/")
        return sum(previous_value(event) == MIB for event in take(watch, 3))

    def watch_progress(self):
        self.client.put("busy", "")
        start = self.revision("busy")
        return refusal(self.client.watch_once, "idle", timeout=SILENCE, start_revision=start, progress_notify=True)

    def forbidden_watch(self):
        return refusal(self.client.watch_once, "~secret", timeout=SILENCE)

    def lock(self):
        second = self.client.lock("lock", ttl=60)
        with self.client.lock("lock", ttl=60):
            early = second.acquire()
        second.acquire()
        return "shared" if early else "excluded", "acquired" if second.is_acquired() else "lost"

    def election(self):
        return lacking(dir(self.client), "elect", "campaign")

    def namespace(self):
        return lacking([*dir(self.client), *inspect.signature(etcd3gw.client).parameters], "namespace")

    def stm(self):
        return lacking(dir(self.client), "stm")

    def members(self):
        members = self.client.members()
        leader = self.client.status()["leader"]
        return sorted(member["name"] for member in members), any(member["ID"] == leader for member in members)

    def maintenance(self):
        return lacking(dir(self.client), "defrag", "alarm")

    def hash(self):
        return lacking(dir(self.client), "hash")

    def snapshot(self):
        return lacking(dir(self.client), "snapshot")

    def users(self):
        return lacking(dir(self.client), "user", "role")

    def follow_news(self):
        self.news_events, _ = self.client.watch("news")
        return "ready"

    def news(self):
        return next(self.news_events)["kv"]["value"]

    def compacted_read(self):
        return refusal(self.client.get, "news", revision=2)

    def compacted_watch(self):
        return refusal(self.client.watch_once, "news", timeout=SILENCE, start_revision=2)

    def prepare_failure(self, leader_id, follower):
        self.client = connect(follower)
        self.held = self.client.lock("held", ttl=60)
        self.held.acquire()
        return self.follow_news()

    def put_after_failure(self):
        eventually(self.client.put, "survivor", "written")
        return self.value("survivor")

    def lock_after_failure(self):
        ttl = eventually(self.held.refresh)
        return "held" if ttl > 0 and self.held.is_acquired() else "lost"

    def prepare_expiry(self, url):
        self.client = connect(url)
        self.idle_lease = self.client.lease(300)
        return self.follow_news()

    def get_after_expiry(self):
        return refusal(self.value, "news")

    def watch_after_expiry(self, revision):
        return refusal(self.client.watch_once, "news", timeout=SILENCE, start_revision=int(revision))

    def renewal_after_expiry(self):
        return refusal(self.idle_lease.refresh)

    def token_kept_by_renewals(self):
        return lacking([*dir(self.client), *dir(self.idle_lease)], "alive")


def main():
    story = Story(connect())
    for line in sys.stdin:
        try:
            step, arguments = protocol.parse(story, line)
            protocol.report(step(*arguments))
        except Exception as error:
            protocol.report_failure(error)


main()
