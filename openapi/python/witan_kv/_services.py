"""Service discovery: registering an instance, and picking one."""

from __future__ import annotations

import json
import random
import threading
from dataclasses import dataclass
from typing import Any, Mapping, Sequence

from ._errors import NotFoundError, WitanError
from ._grant import RENEW_AFTER, RENEWAL_TIMEOUT
from ._poll import MAX_STALE, Poller
from ._scope import Scope, backoff
from ._session import Request, Session
from ._wire import duration, name_path


@dataclass(frozen=True)
class Instance:
    """A registered address of a service."""

    id: str
    address: str
    host: str
    port: int
    weight: int
    tags: Sequence[str]
    meta: Mapping[str, str]


class Service:
    """The instances of a service. The list stays current, and during an outage it stays as it was."""

    def __init__(self, session: Session, name: str, tags: Sequence[str]) -> None:
        self._name = name
        self._path = "/v2/services/" + name_path(name)
        self._query = {"tag": tags, "quorum": True}
        self._poller = Poller(session, f"/services/{name}/")
        self._instances: tuple[Instance, ...] = ()
        self._view = ""
        self._read()

    @property
    def instances(self) -> Sequence[Instance]:
        """All instances, including those that are draining, which have the weight 0.

        It raises ClosedError after a fork.
        """
        self._poller.session.check_process()
        return self._instances

    def pick(self) -> Instance:
        """Returns a random instance, in proportion to the weights. It sends no request.

        It raises NotFoundError if no instance accepts traffic, and ClosedError after a fork.
        """
        serving = [instance for instance in self.instances if instance.weight > 0]
        if not serving:
            raise NotFoundError(f"the service {self._name} has no instance that accepts traffic")
        return random.choices(serving, [instance.weight for instance in serving])[0]

    def _follow(self) -> None:
        self._poller.follow(self._read)

    def _read(self) -> None:
        query: dict[str, Any] = dict(self._query)
        if self._poller.cluster:
            query.update(wait=True, waitIndex=self._poller.index + 1, view=self._view, maxStale=MAX_STALE)
        listing = self._poller.read(Request("GET", self._path, query)).json()
        self._view = listing["view"]
        self._instances = tuple(
            Instance(i["id"], i["address"], i["host"], i["port"], i["weight"], tuple(i["tags"]), i["meta"]) for i in listing["instances"]
        )


class Registration:
    """An instance that stays registered until you close it. After an outage, it registers again by itself."""

    def __init__(self, session: Session, service: str, fields: Mapping[str, Any], ttl: float) -> None:
        instance = name_path(fields["address"].replace("/", "_"))
        self._session = session
        self._ttl = ttl
        self._request = Request(
            "PUT", f"/v2/services/{name_path(service)}/{instance}", {"ttl": duration(ttl)}, json.dumps(fields).encode(), repeatable=True
        )
        self._closing = threading.Lock()  # the first call of close takes it for good
        self._renewing = threading.Lock()
        warning = session.send(self._request).json().get("warning")
        self._scope = Scope()
        session.hold(self.close, self._keep_alive, self._scope)
        if warning:
            session.report(WitanError(warning))

    def close(self) -> None:
        """Removes the instance. It raises no error: a failure is reported, and the instance then expires."""
        if self._session.forked or not self._closing.acquire(blocking=False):
            return
        self._scope.cancel()
        self._session.forget(self.close, self._scope)
        if self._renewing.acquire(timeout=self._session.timeout):
            self._renewing.release()
        self._session.release(Request("DELETE", self._request.path, repeatable=True))

    def __enter__(self) -> Registration:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _keep_alive(self) -> None:
        interval = RENEW_AFTER * self._ttl
        timeout = min(RENEWAL_TIMEOUT * self._ttl, self._session.timeout)
        failures = 0
        while True:
            self._scope.sleep(min(backoff(failures), interval) if failures else interval)
            try:  # close waits for a renewal instead of cancelling it, because it could arrive after the DELETE
                with self._renewing:
                    self._scope.check()
                    self._session.send(self._request, Scope(), timeout).json()
                failures = 0
            except WitanError as error:
                self._scope.check()
                self._session.report(error)
                failures += 1
