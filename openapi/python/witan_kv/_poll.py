"""Long polls that survive failures, and never go back to an older state."""

from __future__ import annotations

import dataclasses
import math
from typing import Callable
from urllib.parse import quote

from ._endpoint import Response
from ._errors import ClosedError, ClusterReplacedError, UnavailableError, WaitTimeoutError
from ._scope import Scope, backoff, now
from ._session import Request, Session
from ._wire import duration

# A frozen member is left after POLL_TIME + POLL_GRACE, so even two of them cost less than the promised 35 s.
POLL_TIME = 10.0
POLL_GRACE = 5.0

# The maxStale of a poll. A member that is cut off for this long fails the poll, instead of staying silent.
MAX_STALE = "10s"

INDEX_NOT_REACHED = 203


class Poller:
    """Reads one key or directory again and again. It remembers the cluster and the index that it has seen."""

    def __init__(self, session: Session, key: str, scope: Scope | None = None) -> None:
        self.session = session
        self.scope = scope or session.scope
        self.index = 0
        self.cluster = ""
        self.key = key
        self._failures = 0

    def read(self, request: Request, deadline: float = math.inf) -> Response:
        """Sends a request once. It raises UnavailableError for a state that is older than one seen before."""
        timeout = None
        if request.query.get("wait"):
            wait = min(POLL_TIME, max(deadline - now(), 0.001))
            request = dataclasses.replace(request, query={**request.query, "timeout": duration(wait)})
            timeout = wait + POLL_GRACE
        response = self.session.send(request, self.scope, timeout, deadline + POLL_GRACE)
        self._advance(response)
        self._failures = 0
        return response

    def poll(self, request: Request, deadline: float) -> Response:
        """Like read, but it reports an outage and retries until the deadline."""
        while True:
            try:
                if self._failures:
                    self._check_not_wiped(deadline)
                return self.read(request, deadline)
            except UnavailableError as error:
                self.session.report(error)
                self._failures += 1
                self.scope.sleep(min(backoff(self._failures), deadline - now()))
                check_deadline(deadline, self.key)

    def follow(self, step: Callable[[], None]) -> None:
        """Calls step until the scope is cancelled. It reports every error, and goes on after a pause."""
        failures = 0
        while True:
            try:
                step()
                failures = 0
            except Exception as error:
                if isinstance(error, ClosedError) and self.scope.cancelled:
                    return
                self.session.report(error)
                failures += 1
                self.scope.sleep(backoff(failures))

    def _advance(self, response: Response) -> None:
        if response.status >= 300 and response.status != 404:
            return
        cluster = response.headers.get("X-Etcd-Cluster-Id", self.cluster)
        if self.cluster not in ("", cluster):
            raise self._replaced(f"its ID has changed from {self.cluster} to {cluster}")
        if response.index < self.index:
            self._check_not_wiped(math.inf)
            self.session.demote(response.endpoint)
            raise UnavailableError(f"a member is behind: it is at index {response.index}, and this client has seen {self.index}")
        self.cluster = cluster
        self.index = response.index

    def _check_not_wiped(self, deadline: float) -> None:
        """A wiped cluster keeps its ID. It differs from a lagging member in that a quorum does not know the index."""
        query = {"quorum": True, "atIndex": self.index, "keysOnly": True, "limit": 1}
        response = self.session.send(Request("GET", "/v2/keys" + quote(self.key), query), self.scope, deadline=deadline + POLL_GRACE)
        if response.status == 400 and response.error().code == INDEX_NOT_REACHED:
            raise self._replaced(f"it has not reached the index {self.index}, which this client has seen")

    def _replaced(self, evidence: str) -> ClusterReplacedError:
        self.cluster = ""
        self.index = 0
        return ClusterReplacedError(f"the cluster of {self.key} was replaced: {evidence}")


def check_deadline(deadline: float, subject: str) -> None:
    if now() >= deadline:
        raise WaitTimeoutError(f"the wait for {subject} has timed out")
