#!/usr/bin/env python3
"""Runs the six uses of witan with only Python's standard library, and checks each result.

Usage: uses.py http://127.0.0.1:2379

All names that it uses begin with "example-".
"""

import json
import random
import sys
import urllib.error
import urllib.parse
import urllib.request
import uuid
from concurrent.futures import ThreadPoolExecutor
from typing import Any


class Witan:
    """One member or gateway."""

    def __init__(self, url: str) -> None:
        self.url = url.rstrip("/")

    def call(self, method: str, path: str, body: str = "", *, status: int = 200, **options: object) -> Any:
        """Sends a request and returns its JSON. Another status than the given one is an error."""
        query = urllib.parse.urlencode(options, doseq=True)
        request = urllib.request.Request(f"{self.url}/v2/{path}?{query}", body.encode() or None, method=method)
        if method == "POST":  # with this header, the same request may be sent again if its response is lost
            request.add_header("Idempotency-Key", str(uuid.uuid4()))
        try:
            response = urllib.request.urlopen(request, timeout=60)
        except urllib.error.HTTPError as error:
            response = error
        with response:
            text = response.read().decode()
        if response.status != status:
            raise RuntimeError(f"{method} {path}: expected status {status}, got {response.status} {text}")
        return json.loads(text) if text else None


def expect(got: object, want: object) -> None:
    if got != want:
        raise RuntimeError(f"expected {want!r}, got {got!r}")


def service_discovery(w: Witan) -> None:
    w.call("PUT", "services/example-db/a", "10.0.0.5:5432", ttl=60, status=201)
    w.call("PUT", "services/example-db/a", "10.0.0.5:5432", ttl=60)  # the same request renews
    expect([i["address"] for i in w.call("GET", "services/example-db")["instances"]], ["10.0.0.5:5432"])
    w.call("DELETE", "services/example-db/a")
    expect(w.call("GET", "services/example-db")["instances"], [])


def load_balancing(w: Witan) -> None:
    def pick_addresses() -> set[str]:
        instances = w.call("GET", "services/example-web")["instances"]
        return {i["address"] for i in random.choices(instances, [i["weight"] for i in instances], k=200)}

    w.call("PUT", "services/example-web/a", json.dumps({"address": "10.0.0.5:80", "weight": 3}), ttl=60, status=201)
    w.call("PUT", "services/example-web/b", "10.0.0.6:80", ttl=60, status=201)
    expect(pick_addresses(), {"10.0.0.5:80", "10.0.0.6:80"})
    w.call("PATCH", "services/example-web/b", json.dumps({"weight": 0}))  # drain b
    w.call("PUT", "services/example-web/b", "10.0.0.6:80", ttl=60)  # its renewal keeps the drain
    expect(pick_addresses(), {"10.0.0.5:80"})
    for instance in "a", "b":
        w.call("DELETE", f"services/example-web/{instance}")


def publish_subscribe(w: Witan) -> None:
    messages, subscriber = "topics/example-deploys/messages", "topics/example-deploys/subscribers/audit"
    w.call("PUT", subscriber)
    for text in "web 1.4", "web 1.5":
        w.call("POST", messages, text, keep="1m", status=201)
    page = w.call("GET", messages, subscriber="audit", wait=True, timeout=30)
    expect(([m["value"] for m in page["messages"]], page["missed"]), (["web 1.4", "web 1.5"], 0))
    w.call("PUT", subscriber, position=page["position"])  # only after the messages are handled
    expect(w.call("GET", messages, subscriber="audit")["messages"], [])
    w.call("DELETE", subscriber)


def coordination(w: Witan) -> None:
    def arrive(name: str) -> Any:
        return w.call("POST", "barriers/example-start", count=3, name=name, timeout=30)["passed"]

    alone = w.call("POST", "barriers/example-start", count=3, name="a", timeout=0, status=409)
    expect(alone["present"], ["a"])
    with ThreadPoolExecutor(3) as threads:
        expect(list(threads.map(arrive, ["a", "b", "c"])), [True, True, True])


def locks(w: Witan) -> None:
    lock = w.call("POST", "locks/example-nightly", "host-a", ttl=60, wait=True, timeout=30, status=201)
    expect(w.call("POST", "locks/example-nightly", "host-b", status=409)["holders"][0]["value"], "host-a")
    w.call("PUT", f"locks/example-nightly/{lock['id']}")  # renew it before the ttl is over
    fenced = json.dumps({"ops": [lock["check"], {"op": "set", "key": "/example-report", "value": "done", "ttl": 60}]})
    w.call("POST", "batch", fenced)
    w.call("DELETE", f"locks/example-nightly/{lock['id']}")
    w.call("POST", "batch", fenced, status=404)  # a former holder cannot write


def queues(w: Witan) -> None:
    claims = "queues/example-mail/claims"
    w.call("POST", "queues/example-mail/jobs", "welcome ada", status=201)
    claim = w.call("POST", claims, ttl=60, wait=True, timeout=30, status=201)
    w.call("DELETE", f"{claims}/{claim['id']}", retry=0)  # the work has failed: give the job back
    claim = w.call("POST", claims, ttl=60, wait=True, timeout=30, status=201)
    expect((claim["value"], claim["try"]), ("welcome ada", 2))
    expect(w.call("DELETE", f"{claims}/{claim['id']}")["state"], "done")
    w.call("POST", claims, status=204)


def leader_election(w: Witan) -> None:
    election = "elections/example-scheduler"
    first = w.call("POST", election, "host-a", ttl=60, status=201)
    expect(w.call("GET", election)["leader"]["value"], "host-a")
    with ThreadPoolExecutor(1) as threads:
        candidate = threads.submit(w.call, "POST", election, "host-b", ttl=60, wait=True, timeout=30, status=201)
        w.call("DELETE", f"{election}/{first['id']}")  # resign
        second = candidate.result()
    expect(w.call("GET", election)["leader"]["value"], "host-b")
    expect(second["token"] > first["token"], True)
    w.call("PUT", f"{election}/{first['id']}", status=404)  # the old leader learns that it must stop
    w.call("DELETE", f"{election}/{second['id']}")


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    for use in service_discovery, load_balancing, publish_subscribe, coordination, locks, queues, leader_election:
        use(Witan(sys.argv[1]))
        print(f"{use.__name__}: ok")


if __name__ == "__main__":
    main()
