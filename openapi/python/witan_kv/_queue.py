"""Queues, which hand each job to one worker at a time."""

from __future__ import annotations

import dataclasses
import uuid
from types import TracebackType
from typing import Any, Callable, Mapping

from . import _callback
from ._errors import ClosedError, OutcomeUnknownError, StoppedError, UnavailableError, WitanError
from ._grant import RENEWAL_TIMEOUT, Acquisition
from ._keeper import Keeper
from ._lease import Lease
from ._scope import Scope, backoff, now
from ._session import Request, Session
from ._stop import Stop, is_stopped
from ._wire import duration, item_data, name_path, to_bytes, to_text

# The server remembers an idempotency key for twice this time.
MAX_REPEAT_TIME = 300.0

MAX_RETRY_DELAY = 300.0


def append(session: Session, request: Request, timeout: float) -> str:
    """Adds a job or a message exactly once, and returns its ID."""
    deadline = now() + min(timeout, MAX_REPEAT_TIME)
    idempotent = dataclasses.replace(request, idempotency_key=uuid.uuid4().hex)
    try:
        response = session.send(idempotent, deadline=deadline)
    except OutcomeUnknownError as error:
        response = session.repeat(idempotent, error, deadline)
    if response.repeated and response.status >= 300:  # this says nothing about the first copy
        raise OutcomeUnknownError(f"the write may or may not have been applied: {response.error()}")
    if response.status in (401, 403, 413):  # the role or the size may allow the write, but not its idempotency record
        response = session.send(request, deadline=deadline)
    return str(response.json()["id"])


class Job(Lease):
    """A claimed job. attempt is 1 for its first claim. Releasing it unfinished returns it to the queue.

    So does the end of its with block, which raises WitanError if the block has neither settled the job nor raised.
    """

    def __init__(self, keeper: Keeper) -> None:
        super().__init__(keeper)
        self.id: str = keeper.grant.fields["job"]
        self.attempt: int = keeper.grant.fields["try"]
        self.data: bytes = item_data(keeper.grant.fields)

    @property
    def value(self) -> str:
        """The data as text. It raises InvalidValueError if that is not UTF-8."""
        return to_text(self.data, f"the job {self.id}")

    def __enter__(self) -> Job:
        super().__enter__()
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, traceback: TracebackType | None
    ) -> None:
        is_unsettled = error is None and not self._keeper.has_ended()
        super().__exit__(kind, error, traceback)
        if is_unsettled:  # otherwise a worker's loop would repeat the job for ever
            mistake = f"the with block of the job {self.id} has ended without finish, retry or fail"
            raise WitanError(f"{mistake}, so the job was returned to its queue")

    def finish(self) -> None:
        """Removes the job from the queue. During an outage, it keeps trying for the claim's TTL.

        It raises LeaseLostError if the job is lost or already settled, and the errors of a write (see Client).
        """
        settle(self._keeper, {})

    def retry(self, delay: float = 0) -> None:
        """Returns the job to the queue, or moves it to the failed jobs after its last attempt.

        delay postpones the next attempt. It raises LeaseLostError and the other errors of finish.
        """
        settle(self._keeper, {"retry": duration(delay)})

    def fail(self, reason: str) -> None:
        """Moves the job to the failed jobs. It raises LeaseLostError and the other errors of finish."""
        settle(self._keeper, {"fail": reason.encode()[:1024].decode(errors="ignore") or "failed"})


def settle(keeper: Keeper, query: Mapping[str, Any]) -> None:
    """Finishes, returns or fails a job, as the query says."""
    session, grant = keeper.session, keeper.grant
    session.check_process()
    was_lost = keeper.lost.is_set()
    if not keeper.end() or was_lost:
        raise keeper.lost_error()
    timeout = min(RENEWAL_TIMEOUT * grant.ttl, session.timeout)
    request = Request("DELETE", grant.path, query, idempotency_key=name_path(grant.fields["id"]))
    deadline = now() + min(grant.ttl, MAX_REPEAT_TIME)
    try:
        # Closing the client must not cancel the first attempt, or a job that is done would run again.
        response = session.send(request, Scope(), timeout, deadline)
    except (UnavailableError, OutcomeUnknownError) as error:
        response = session.repeat(request, error, deadline, timeout, max_pause=timeout / 2)
    if response.status == 404:
        raise keeper.lost_error(response)
    response.json()


class Queue:
    """A queue. It need not be created first."""

    def __init__(self, session: Session, name: str) -> None:
        self._session = session
        self._name = name
        self._path = queue_path(name)

    def push(self, value: str | bytes, *, delay: float = 0, timeout: float = 60) -> str:
        """Adds a job, and returns its ID. If a response is lost, it retries for up to timeout without a duplicate.

        delay postpones the job. It raises the errors of a write (see Client), and UnavailableError at once.
        """
        query = {"delay": duration(delay) if delay else None}
        return append(self._session, Request("POST", self._path + "/jobs", query, to_bytes(value)), timeout)

    def claim(
        self, *, ttl: float = 15, max_tries: int | None = None, timeout: float | None = None, stop: Stop | None = None
    ) -> Job:
        """Waits for a job. Call its finish, retry or fail. After max_tries attempts, a job counts as failed.

        A job that is granted just at a stop returns to the queue, and keeps its attempt.
        It raises WaitTimeoutError, StoppedError and the errors of a wait (see Client).
        """
        keeper = Claimer(self._session, self._name, ttl, max_tries, timeout).claim(stop)
        keeper.deliver()
        return Job(keeper)

    def work(
        self,
        handler: Callable[[Job], object],
        *,
        ttl: float = 15,
        max_tries: int | None = None,
        timeout: float | None = None,
        stop: Stop | None = None,
    ) -> None:
        """Calls handler for one job after another, and returns after a stop, or when the client is closed.

        A job is finished when handler returns. If handler raises an exception, that is reported, and the job returns
        to the queue with a delay that doubles from one second. timeout limits the wait for each job. A stop lets the
        running job finish, whereas closing the client hands that job to another worker at once.

        It raises WaitTimeoutError, AuthError and CertificateError, and TypeError for an async handler. After
        KeyboardInterrupt, SystemExit or a BaseException of your own, it returns the job, and passes the exception on.
        """
        self._session.check_process()
        _callback.check(handler)
        claimer = Claimer(self._session, self._name, ttl, max_tries, timeout)
        while keeper := claimer.next_job(stop):
            try:
                if begin_job(keeper, stop):
                    conclude(keeper, failure_of(handler, Job(keeper)))
            finally:
                keeper.abandon()  # after a stop, KeyboardInterrupt and the like


def queue_path(name: str) -> str:
    return "/v2/queues/" + name_path(name)


class Claimer:
    """Claims the jobs of one queue, on the same terms. Each job must be delivered or abandoned."""

    def __init__(self, session: Session, name: str, ttl: float, max_tries: int | None, timeout: float | None) -> None:
        self._session = session
        self._request = Request("POST", queue_path(name) + "/claims", {"maxTries": max_tries})
        self._ttl = ttl
        self._timeout = timeout

    def claim(self, stop: Stop | None) -> Keeper:
        return Keeper(self._session, self._acquisition().wait(stop))

    def next_job(self, stop: Stop | None) -> Keeper | None:
        """Returns the next job of a worker, or None if the worker must return."""
        failures = 0
        while not is_stopped(stop):
            try:
                return self.claim(None) if stop is None else Keeper(self._session, self._acquisition().poll(stop))
            except (ClosedError, StoppedError):
                break
            except UnavailableError as error:  # there is no thread for the renewals
                self._session.report(error)
                failures += 1
                self._session.scope.wait(backoff(failures))
        return None

    def _acquisition(self) -> Acquisition:
        return Acquisition(self._session, self._request, self._ttl, self._timeout, is_claim=True)


def begin_job(keeper: Keeper, stop: Stop | None) -> bool:
    """Reports whether a worker may call its handler. From then on, the claim counts as an attempt."""
    if is_stopped(stop) or not keeper.begin_use():
        return False
    keeper.deliver()
    return True


def conclude(keeper: Keeper, failure: BaseException | None) -> None:
    """Finishes a job whose handler has ended, or returns it with a delay."""
    query = {}
    if failure is not None:
        keeper.session.report(_callback.as_exception(failure))
        query = {"retry": duration(min(2.0 ** min(keeper.grant.fields["try"] - 1, 10), MAX_RETRY_DELAY))}
    try:
        if not keeper.has_ended():  # otherwise the handler has settled the job, or the client has closed
            settle(keeper, query)
    except WitanError as error:
        keeper.session.report(error)


def failure_of(handler: Callable[[Job], object], job: Job) -> BaseException | None:
    """Calls handler, and returns what it has raised."""
    try:
        _callback.call(handler, job)
    except BaseException as error:
        if _callback.asks_to_exit(error):
            raise
        return error
    return None
