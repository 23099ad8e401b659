"""Requests that wait in line: for a lock, a leadership, a job or a barrier.

The member that serves such a request renews the waiter's place, and removes it if the connection closes. A second
copy of the request, with the same idempotency key, takes the place over. So a waiter probes its member, and if that
fails, it sends a copy to the next member before it closes the old connection. A series of short polls would be
simpler, but each would start at the end of the line.

Only a member can tell that a lock is held, or that a queue is empty. So even after its deadline, a waiter goes on
until it has an answer or every endpoint has failed.
"""

from __future__ import annotations

import dataclasses
import queue
from dataclasses import dataclass, field
from typing import Union

from ._endpoint import Endpoint, Response
from ._errors import CertificateError, OutcomeUnknownError, UnavailableError, WaitTimeoutError, WitanError
from ._poll import POLL_GRACE
from ._scope import Scope, backoff, now
from ._session import Request, Session
from ._wire import duration

# A place expires after the lease's TTL, or after this time if that is shorter.
MAX_PLACE_TTL = 15.0

# Behind a proxy, the probes may reach other members than the request, so a copy is also sent after this time.
RESEND_AFTER = 25.0

MAX_COPIES = 3

Outcome = Union[Response, WitanError]


@dataclass(eq=False)
class Copy:
    endpoint: Endpoint
    scope: Scope
    sent: float = field(default_factory=now)


class Waiter:
    def __init__(self, session: Session, request: Request, ttl: float, deadline: float, scope: Scope) -> None:
        self._session = session
        self._scope = scope
        self._request = request
        self._deadline = deadline
        self._probe_interval = max(min(ttl, MAX_PLACE_TTL) / 6, 0.25)
        self._copies: list[Copy] = []  # the open requests, oldest first
        self._outcomes: queue.SimpleQueue[tuple[Copy, Outcome]] = queue.SimpleQueue()
        self._failures = 0
        self._untrusted: set[Endpoint] = set()
        self._failed: set[Endpoint] = set()  # those that have had their turn

    def wait(self) -> Response:
        """Returns the grant, or the final response of the newest copy."""
        try:
            newest = self._send_copy()
            while True:
                try:
                    copy, outcome = self._outcomes.get(timeout=self._probe_interval)
                except queue.Empty:
                    newest = self._probe(newest)
                    continue
                self._close(copy)
                if isinstance(outcome, Response) and (outcome.status in (200, 201) or copy is newest):
                    return outcome
                if isinstance(outcome, WitanError) and copy is newest:
                    newest = self._retry(copy, outcome)
        finally:
            for copy in list(self._copies):
                self._close(copy)

    def _send_copy(self) -> Copy:
        candidates = self._session.endpoints_except(self._failed) or self._session.endpoints_except()
        copy = Copy(candidates[0], Scope(self._scope))
        self._copies.append(copy)
        if len(self._copies) > MAX_COPIES:
            self._close(self._copies[0])
        remaining = max(self._deadline - now(), 0)
        timeout = duration(remaining) if remaining != float("inf") else None
        request = dataclasses.replace(self._request, query={**self._request.query, "wait": True, "timeout": timeout})

        def run() -> None:
            outcome: Outcome
            try:
                outcome = self._session.attempt(copy.endpoint, request, copy.scope, RESEND_AFTER * (MAX_COPIES + 1))
            except WitanError as error:
                outcome = error
            self._outcomes.put((copy, outcome))

        try:
            self._session.spawn(run)
        except UnavailableError as error:
            self._outcomes.put((copy, error))
        return copy

    def _close(self, copy: Copy) -> None:
        copy.scope.cancel()
        if copy in self._copies:
            self._copies.remove(copy)

    def _probe(self, newest: Copy) -> Copy:
        """Checks the member of the newest copy, and returns the copy that is the newest afterwards."""
        try:
            if now() >= max(self._deadline, newest.sent) + POLL_GRACE:
                raise UnavailableError(f"{newest.endpoint.url}: the response is overdue")
            self._session.attempt(newest.endpoint, Request("GET", "/readyz"), self._scope, self._probe_interval)
        except (UnavailableError, OutcomeUnknownError, CertificateError) as error:
            self._scope.check()
            if not self._outcomes.empty():
                return newest
            self._leave(newest.endpoint, error)
            return self._send_copy()
        self._failures = 0
        self._untrusted.clear()
        if now() < self._deadline:  # afterwards each endpoint gets one turn, so that the wait ends
            self._failed.clear()
        age = now() - newest.sent
        if age > MAX_PLACE_TTL:  # by now it has taken the place over
            for older in self._copies[:-1]:
                self._close(older)
        return self._send_copy() if age > RESEND_AFTER and self._outcomes.empty() else newest

    def _retry(self, failed: Copy, error: WitanError) -> Copy:
        self._scope.check()
        if not isinstance(error, (UnavailableError, OutcomeUnknownError, CertificateError)):
            raise error
        if isinstance(error, CertificateError):
            if failed.endpoint in self._untrusted:  # no other endpoint has helped
                raise error
            self._untrusted.add(failed.endpoint)
            self._session.report(error)
        elif self._failures > 0:  # a single failure is an ordinary failover
            self._report_outage(f"still waiting for {self._request.path}", error)
        self._leave(failed.endpoint, error)
        self._scope.sleep(min(backoff(self._failures), self._probe_interval))
        self._failures += 1
        return self._send_copy()

    def _leave(self, endpoint: Endpoint, error: WitanError) -> None:
        """Moves on from an endpoint that has failed, and gives up if it was the last one and the time is up."""
        self._session.demote(endpoint)
        self._failed.add(endpoint)
        if now() < self._deadline + POLL_GRACE or self._session.endpoints_except(self._failed):
            return
        path = self._request.path
        outage = self._report_outage(f"no endpoint has responded to {path}", error)
        raise WaitTimeoutError(f"the wait for {path} has timed out, because no endpoint has responded") from outage

    def _report_outage(self, summary: str, cause: WitanError) -> UnavailableError:
        outage = UnavailableError(f"{summary}: {cause}")
        outage.__cause__ = cause
        self._session.report(outage)
        return outage
