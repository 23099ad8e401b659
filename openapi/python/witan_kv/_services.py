"""Service discovery: registering an instance, and picking one."""

from __future__ import annotations

import contextlib
import copy
import json
import random
import threading
from dataclasses import dataclass
from typing import Any, Mapping, Sequence

from ._errors import NotFoundError, OutcomeUnknownError, UnavailableError, WitanError
from ._grant import RENEW_AFTER, RENEWAL_TIMEOUT
from ._poll import MAX_STALE, Poller
from ._scope import Scope, backoff
from ._session import Request, Session
from ._wire import duration, name_path

OUTAGE = (UnavailableError, OutcomeUnknownError)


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
        self._instances: tuple[Instance, ...] | None = None
        self._failure = WitanError("")  # why there is no list yet
        self._view = ""
        with contextlib.suppress(UnavailableError):
            self._step()

    @property
    def instances(self) -> Sequence[Instance]:
        """All instances, including those that are draining, which have the weight 0.

        Until the first list arrives, it raises the error of the last request, such as UnavailableError. It raises
        ClosedError after a fork.
        """
        self._poller.session.check_process()
        if self._instances is None:
            failure = self._failure
            raise copy.copy(failure) from failure.__cause__  # threads must not share a traceback
        return self._instances

    def pick(self) -> Instance:
        """Returns a random instance, in proportion to the weights. It sends no request.

        It raises NotFoundError if no instance accepts traffic, and the errors of instances.
        """
        serving = [instance for instance in self.instances if instance.weight > 0]
        if not serving:
            raise NotFoundError(f"the service {self._name} has no instance that accepts traffic")
        return random.choices(serving, [instance.weight for instance in serving])[0]

    def _follow(self) -> None:
        self._poller.follow(self._step)

    def _step(self) -> None:
        try:
            self._read()
        except WitanError as error:
            self._failure = error
            raise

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
        self._is_pending = False  # an outage has kept the cluster from confirming the first request
        try:
            notice = warning_of(session.send(self._request).json())
        except OUTAGE as outage:
            if session.scope.cancelled:
                raise
            self._is_pending = True
            notice = UnavailableError(f"cannot register {service} yet, and will keep trying: {outage}")
            notice.__cause__ = outage
        self._scope = Scope()
        session.hold(self.close, self._keep_alive, self._scope)
        if notice:
            session.report(notice)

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
        failures = 1 if self._is_pending else 0
        while True:
            self._scope.sleep(min(backoff(failures), interval) if failures else interval)
            try:  # close waits for a renewal instead of cancelling it, because it could arrive after the DELETE
                with self._renewing:
                    self._scope.check()
                    warning = warning_of(self._session.send(self._request, Scope(), timeout).json())
                if self._is_pending and warning:
                    self._session.report(warning)
                self._is_pending = False
                failures = 0
            except WitanError as error:
                self._scope.check()
                is_known = self._is_pending and isinstance(error, OUTAGE)
                if not is_known:
                    self._session.report(error)
                failures += 1


def warning_of(fields: Mapping[str, Any]) -> WitanError | None:
    return WitanError(fields["warning"]) if fields.get("warning") else None
