"""Leases: locks, leaderships and claims of jobs, which are renewed in the background."""

from __future__ import annotations

import contextlib
import dataclasses
import threading
import uuid
from types import TracebackType
from typing import Any, Iterator, Mapping, NoReturn

from ._endpoint import Response
from ._errors import ClosedError, LeaseLostError, OutcomeUnknownError, UnavailableError, WaitTimeoutError, WitanError
from ._line import Waiter
from ._poll import check_deadline
from ._scope import Scope, backoff, deadline_after, now
from ._session import Request, Session
from ._stop import Stop, check_stop, is_stopped, stoppable
from ._wire import duration, name_path

# Shares of the TTL.
LOST_AFTER = 0.8  # the rest is time for the holder to stop
RENEW_AFTER = 0.25
RENEWAL_TIMEOUT = 0.2  # so that a renewal can try three members before the lease is lost
PROMPT_GRANT = 0.05  # a later grant is renewed before the holder starts

# How long one request of a worker waits, if the worker can be stopped.
STOP_POLL = 1.0


class Lost(threading.Event):
    """An event that sets itself at a deadline. It reads the clock, so it is right at once after a pause.

    Its flag is a Scope, because close sets it from a signal handler, which may have interrupted a call of wait.
    """

    def __init__(self, session: Session, deadline: float) -> None:
        super().__init__()
        self._session = session
        self._deadline = deadline
        self._scope = Scope()

    def set(self) -> None:
        self._scope.cancel()

    def is_set(self) -> bool:
        if self._session.forked:
            return True
        if now() >= self._deadline:
            self.set()
        return self._scope.cancelled

    def wait(self, timeout: float | None = None) -> bool:
        end = deadline_after(timeout)
        while not self.is_set():
            if now() >= end:
                return False
            self._scope.wait(min(end, self._deadline) - now())
        return True

    def _extend(self, deadline: float) -> None:
        if not self.is_set():
            self._deadline = deadline


@dataclasses.dataclass
class Grant:
    path: str  # of the lease
    fields: Mapping[str, Any]
    ttl: float
    sent: float  # the TTL began no earlier than this

    def release_request(self) -> Request:
        """Without retry, the DELETE of a claim would finish its job."""
        return Request("DELETE", self.path, {"retry": 0} if "job" in self.fields else {}, repeatable=True)


class Acquisition:
    """The wait for one lease that is certain to last for most of its TTL."""

    def __init__(self, session: Session, request: Request, ttl: float, timeout: float | None) -> None:
        session.check_process()
        self._session = session
        self._request = dataclasses.replace(request, query={**request.query, "ttl": duration(ttl)})
        self._ttl = ttl
        self._deadline = deadline_after(timeout)
        self._unconfirmed: Grant | None = None
        self._start_over()

    def wait(self, stop: Stop | None) -> Grant:
        """At a stop, it cancels the request, and releases a grant that was already on its way."""
        with self._releasing_on_failure(), stoppable(self._session, stop) as scope:
            try:
                while (grant := self._ask(scope, self._deadline)) is None:
                    check_deadline(self._deadline, self._request.path)
            except ClosedError:
                if is_stopped(stop):
                    self._recall()
                raise
            check_stop(stop)
            return grant

    def poll(self, stop: Stop) -> Grant:
        """Looks at the stop only between short requests, so that it returns every grant. That suits only claims.

        A job that is claimed and released has used up an attempt, and workers have no place in line to lose.
        """
        with self._releasing_on_failure():
            while True:
                check_stop(stop)
                until = min(self._deadline, now() + STOP_POLL)
                try:
                    if grant := self._ask(self._session.scope, until):
                        return grant
                    check_deadline(self._deadline, self._request.path)
                except WaitTimeoutError:
                    is_last_request = until == self._deadline or now() >= self._deadline
                    if is_last_request and not stop.is_set():
                        raise

    def _ask(self, scope: Scope, deadline: float) -> Grant | None:
        """Returns None if the request must be repeated."""
        sent = now()  # a repeated request renews what an earlier copy was granted
        response = Waiter(self._session, self._request, self._ttl, deadline, scope).wait()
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
        return self._unconfirmed

    def _recall(self) -> None:
        """Asks for the grant of a cancelled request, with a copy that does not wait. Otherwise its TTL would end it."""
        with contextlib.suppress(WitanError):  # the usual answer is that the lock is held, or the queue empty
            response = self._session.send(self._request, Scope(), self._session.release_timeout)
            self._accept(response, now())

    def _start_over(self) -> None:
        self._request = dataclasses.replace(self._request, idempotency_key=uuid.uuid4().hex)

    @contextlib.contextmanager
    def _releasing_on_failure(self) -> Iterator[None]:
        try:
            yield
        except BaseException:
            if self._unconfirmed is not None:
                self._session.release(self._unconfirmed.release_request())
            raise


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


class Lease:
    """A lock or a leadership. It is renewed until you release it, for example by leaving its with block.

    lost is set when somebody else may soon hold the lease, and after you have released it. Stop working then.
    A paused program can miss that moment, so fence your writes: send token to the other system, or begin a batch
    with check.

    Entering the with block raises LeaseLostError if the lease has ended, and leaving it raises what release does.
    """

    def __init__(self, session: Session, grant: Grant) -> None:
        self.token: int = grant.fields["token"]
        self.check: Mapping[str, Any] = grant.fields["check"]
        self._lost = Lost(session, grant.sent + LOST_AFTER * grant.ttl)
        self.lost: threading.Event = self._lost
        self._session = session
        self._grant = grant
        self._ending = threading.Lock()  # whoever ends the lease takes it for good
        self._in_use = False  # by a with block or a handler
        self._scope = Scope()
        session.hold(self._close, self._keep_alive, self._scope)

    def release(self) -> None:
        """Gives the lease up. A second call does nothing. If the request fails, that is reported, and the TTL ends it.

        It raises LeaseLostError if the lease was lost before, and ClosedError after a fork.
        """
        self._session.check_process()
        was_lost = self.lost.is_set()
        if not self._end():
            return
        response = self._session.release(self._grant.release_request())
        was_revoked = response is not None and response.status == 404 and not response.repeated
        if was_lost or was_revoked:
            raise self._lost_error()

    def __enter__(self) -> Lease:
        if not self._begin_use():
            self._refuse_use()
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, traceback: TracebackType | None) -> None:
        if error is None:
            self.release()
        elif not self._session.forked:
            self._abandon()

    def _begin_use(self) -> bool:
        self._in_use = True
        return not self.lost.is_set()

    def _refuse_use(self) -> NoReturn:
        """In other libraries, entering a lock object again acquires it again."""
        self._session.check_process()
        self._abandon()
        key = self._grant.fields["key"]
        raise LeaseLostError(f"the lease {key} has ended; ask the client for a new one for each with block")

    def _abandon(self) -> bool:
        """Releases without raising, and reports whether this call has ended the lease."""
        if not self._end():
            return False
        self._session.release(self._grant.release_request())
        return True

    def _close(self) -> None:
        was_in_use = self._in_use and not self.lost.is_set()
        if self._abandon() and was_in_use:
            message = f"the client was closed while the lease {self._grant.fields['key']} was in use"
            self._session.report_during_close(LeaseLostError(message))

    def _has_ended(self) -> bool:
        return self._ending.locked()

    def _end(self) -> bool:
        """Stops the renewals, and reports whether this is the first call."""
        if not self._ending.acquire(blocking=False):
            return False
        self.lost.set()
        self._scope.cancel()
        self._session.forget(self._close, self._scope)
        return True

    def _lost_error(self, response: Response | None = None) -> LeaseLostError:
        return LeaseLostError(f"the lease {self._grant.fields['key']} was lost", response.status if response else 0)

    def _keep_alive(self) -> None:
        grant = self._grant
        pause = grant.sent + RENEW_AFTER * grant.ttl - now()
        failures = 0
        while True:
            self._scope.sleep(pause)
            if self.lost.is_set():
                break
            sent = now()
            try:
                if not renew(self._session, grant, self._scope, self._lost._deadline):
                    break
            except WitanError as error:
                if isinstance(error, ClosedError) or self._scope.cancelled:
                    return
                self._session.report(error)
                pause = min(backoff(failures), RENEWAL_TIMEOUT * grant.ttl / 2)
                failures += 1
                continue
            self._lost._extend(sent + LOST_AFTER * grant.ttl)
            pause = sent + RENEW_AFTER * grant.ttl - now()
            failures = 0
        self._scope.check()
        self.lost.set()
        self._scope.cancel()
        self._session.report(self._lost_error())
