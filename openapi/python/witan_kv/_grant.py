"""Obtaining, renewing and giving up the lease of a lock, a leadership or a job."""

from __future__ import annotations

import contextlib
import dataclasses
import threading
import uuid
from typing import Any, Iterator, Mapping

from ._endpoint import Response
from ._errors import ClosedError, OutcomeUnknownError, StoppedError, UnavailableError, WaitTimeoutError, WitanError
from ._line import Waiter
from ._poll import check_deadline
from ._scope import Scope, deadline_after, now
from ._session import Request, Session
from ._stop import Stop, check_stop, stoppable
from ._wire import duration, name_path

# Shares of the TTL.
LOST_AFTER = 0.8  # the rest is time for the holder to stop
RENEW_AFTER = 0.25
RENEWAL_TIMEOUT = 0.2  # so that a renewal can try three members before the lease is lost
PROMPT_GRANT = 0.05  # a later grant is renewed before the holder starts

# How long one request of a worker waits, if the worker can be stopped.
STOP_POLL = 1.0


@dataclasses.dataclass
class Grant:
    path: str  # of the lease
    fields: Mapping[str, Any]
    ttl: float
    sent: float  # the TTL began no earlier than this

    def release_request(self) -> Request:
        """Without retry, the DELETE of a claim would finish its job."""
        return Request("DELETE", self.path, {"retry": 0} if "job" in self.fields else {}, repeatable=True)

    def hand_back(self, session: Session) -> None:
        """Releases a grant that the program has never received, which does not use up an attempt of a job."""
        request = self.release_request()
        if "job" in self.fields:
            request = dataclasses.replace(request, query={"unused": True})
        session.release(request)


class Acquisition:
    """The wait for one lease that is certain to last for most of its TTL. If the wait fails, it holds nothing."""

    def __init__(
        self, session: Session, request: Request, ttl: float, timeout: float | None, *, is_claim: bool = False
    ) -> None:
        session.check_process()
        self._session = session
        self._request = dataclasses.replace(request, query={**request.query, "ttl": duration(ttl)})
        self._ttl = ttl
        self._deadline = deadline_after(timeout)
        self._is_claim = is_claim
        self._unconfirmed: Grant | None = None
        self._is_unanswered = False  # a request was sent, and may have been granted without our knowledge
        self._undoing = threading.Lock()  # the first call of _undo takes it for good
        self._start_over()

    def wait(self, stop: Stop | None) -> Grant:
        """At a stop, it cancels the request, and hands back a grant that was already on its way."""
        with self._undoing_on_failure(), stoppable(self._session, stop) as scope:
            while (grant := self._ask(scope, self._deadline)) is None:
                check_deadline(self._deadline, self._request.path)
            check_stop(stop)
            return grant

    def poll(self, stop: Stop) -> Grant:
        """Looks at the stop only between short requests, and hands back a grant that arrives after it.

        That suits only workers, which have no place in line to lose. Unlike a cancellation, it leaves nothing in doubt.
        """
        with self._undoing_on_failure():
            while True:
                check_stop(stop)
                until = min(self._deadline, now() + STOP_POLL)
                try:
                    if grant := self._ask(self._session.scope, until):
                        check_stop(stop)
                        return grant
                    check_deadline(self._deadline, self._request.path)
                except WaitTimeoutError:
                    is_last_request = until == self._deadline or now() >= self._deadline
                    if is_last_request and not stop.is_set():
                        raise

    def _ask(self, scope: Scope, deadline: float) -> Grant | None:
        """Returns None if the request must be repeated."""
        sent = now()  # a repeated request renews what an earlier copy was granted
        self._is_unanswered = True
        response = Waiter(self._session, self._request, self._ttl, deadline, scope).wait()
        if response.status >= 300 or response.status == 204:
            self._is_unanswered = False
        if response.status in (204, 409):
            raise WaitTimeoutError(f"the wait for {self._request.path} has timed out", response.status)
        if response.status == 410:  # an earlier copy was granted a lease, which has expired since
            self._start_over()
            return None
        grant = self._accept(response, sent)
        is_prompt = now() - sent <= PROMPT_GRANT * self._ttl
        return grant if is_prompt or confirm(self._session, grant, scope) else None

    def _accept(self, response: Response, sent: float) -> Grant:
        fields = response.json()
        self._unconfirmed = Grant(f"{self._request.path}/{name_path(fields['id'])}", fields, self._ttl, sent)
        self._is_unanswered = False
        return self._unconfirmed

    def _recall(self) -> None:
        """Asks for the grant of a cancelled request, with a copy that does not wait. Otherwise its TTL would end it."""
        query = {**self._request.query, "recall": True if self._is_claim else None}
        request = dataclasses.replace(self._request, query=query)
        with contextlib.suppress(WitanError):  # the usual answer is that nothing was granted
            self._accept(self._session.send(request, Scope(), self._session.release_timeout), now())

    def _undo(self) -> None:
        if not self._undoing.acquire(blocking=False):
            return
        if self._is_unanswered:
            self._recall()
        if self._unconfirmed is not None:
            self._unconfirmed.hand_back(self._session)

    def _start_over(self) -> None:
        self._request = dataclasses.replace(self._request, idempotency_key=uuid.uuid4().hex)

    @contextlib.contextmanager
    def _undoing_on_failure(self) -> Iterator[None]:
        """If the client is closed, close undoes the wait, because the process may not outlive that call."""
        session = self._session
        session.add_release(self._undo)
        try:
            session.scope.check()
            yield
        except BaseException as error:
            if isinstance(error, WitanError) and not isinstance(error, (ClosedError, StoppedError)):
                self._is_unanswered = False  # a recall would fail in the same way
            if not session.scope.cancelled:
                self._undo()
            raise
        finally:
            if not session.scope.cancelled:
                session.remove_release(self._undo)


def confirm(session: Session, grant: Grant, scope: Scope) -> bool:
    """Renews a grant that may have been delayed on its way. In doubt, repeating the request tells what is held."""
    try:
        grant.sent = now()
        return renew(session, grant, scope, grant.sent + LOST_AFTER * grant.ttl)
    except (UnavailableError, OutcomeUnknownError):
        scope.check()
        return False


def renew(session: Session, grant: Grant, scope: Scope, deadline: float) -> bool:
    """Reports whether the lease still exists."""
    request = Request("PUT", grant.path, {"ttl": duration(grant.ttl)}, repeatable=True)
    response = session.send(request, scope, min(RENEWAL_TIMEOUT * grant.ttl, session.timeout), deadline)
    if response.status == 404:
        return False
    response.json()
    return True
