"""What all parts of a client share: failover between the endpoints, threads, and the things to release.

close may run in a signal handler, while the interrupted thread is anywhere in the library. So the session takes no
lock, for the reason that Scope gives, and close limits each wait for another thread.
"""

from __future__ import annotations

import logging
import math
import os
import threading
from dataclasses import dataclass, field
from typing import Any, Callable, Collection, Mapping
from urllib.parse import urlencode

from . import _callback
from ._credentials import Credentials
from ._endpoint import Endpoint, Response
from ._errors import AuthError, CertificateError, ClosedError, OutcomeUnknownError, UnavailableError, WitanError
from ._scope import Scope, backoff, now

log = logging.getLogger("witan_kv")

# The limit for one attempt to release something. What is not released expires by its TTL.
RELEASE_TIMEOUT = 2.0

# How long close waits for on_error to take a report.
REPORT_TIMEOUT = 1.0


@dataclass
class Request:
    method: str
    path: str
    query: Mapping[str, Any] = field(default_factory=dict)  # None leaves a parameter out
    body: bytes = b""
    content_type: str = "text/plain"
    idempotency_key: str = ""
    repeatable: bool = False  # a second copy does no harm, even without an idempotency key

    def target(self) -> str:
        query = encode_form(self.query)
        return f"{self.path}?{query}" if query else self.path


def encode_form(fields: Mapping[str, Any]) -> str:
    given = {name: str(value).lower() if isinstance(value, bool) else value for name, value in fields.items() if value is not None}
    return urlencode(given, doseq=True)


def log_error(error: Exception) -> None:
    log.warning("%s: %s", type(error).__name__, error, exc_info=None if isinstance(error, WitanError) else error)


class Session:
    def __init__(self, endpoints: list[Endpoint], credentials: Credentials, timeout: float, on_error: Callable[[Exception], object] | None) -> None:
        self.timeout = timeout
        self.release_timeout = min(timeout, RELEASE_TIMEOUT)
        self.scope = Scope()  # of everything but the releases, which must outlast it
        self._endpoints = endpoints
        self._preferred = 0
        self._credentials = credentials
        self._on_error = on_error
        self._pid = os.getpid()
        self._threads: set[threading.Thread] = set()
        self._prune_threads_at = 0
        self._releases: set[Callable[[], None]] = set()

    @property
    def forked(self) -> bool:
        return os.getpid() != self._pid

    def check_process(self) -> None:
        """A child process lacks the threads, and shares the connections. Call this before taking any lock."""
        if self.forked:
            raise ClosedError("this client was created before a fork; create a new Client in the child process")

    def report(self, error: Exception) -> None:
        """Passes on an error that has no caller to raise it to."""
        if self._on_error is None:
            log_error(error)
            return
        try:
            _callback.call(self._on_error, error)
        except BaseException as failure:  # even an exit, which would end only the thread that reports
            if _callback.is_ctrl_c(failure):
                raise
            log.exception("on_error has failed")

    def report_during_close(self, error: Exception) -> None:
        """Like report, but it waits only briefly. The code that a signal has interrupted may hold the logger's lock."""
        reporter = threading.Thread(target=self.report, args=(error,), name="witan_kv report", daemon=True)
        try:
            reporter.start()
        except RuntimeError:
            self.report(error)
        else:
            reporter.join(REPORT_TIMEOUT)

    def endpoints_except(self, excluded: Collection[Endpoint] = ()) -> list[Endpoint]:
        """Returns the endpoints in the order in which to try them."""
        first = self._preferred
        return [endpoint for endpoint in self._endpoints[first:] + self._endpoints[:first] if endpoint not in excluded]

    def demote(self, endpoint: Endpoint) -> None:
        """Moves on to the next endpoint, unless another thread has done so already."""
        position = self._endpoints.index(endpoint)
        if self._preferred == position:
            self._preferred = (position + 1) % len(self._endpoints)

    def attempt(self, endpoint: Endpoint, request: Request, scope: Scope, timeout: float) -> Response:
        headers = ""
        if request.body:
            headers += f"Content-Type: {request.content_type}\r\n"
        if request.idempotency_key:
            headers += f"Idempotency-Key: {request.idempotency_key}\r\n"
        return self._credentials.send(
            lambda authorization: endpoint.send(scope, request.method, request.target(), authorization + headers, request.body, timeout)
        )

    def send(self, request: Request, scope: Scope | None = None, timeout: float | None = None, deadline: float = math.inf) -> Response:
        """Tries each endpoint once, for up to timeout each. A write moves on only if a second copy does no harm."""
        self.check_process()
        scope = scope or self.scope
        is_write = request.method != "GET"
        may_repeat = not is_write or request.repeatable or request.idempotency_key != ""
        failures: list[WitanError] = []
        uncertain = False
        for endpoint in self.endpoints_except():
            limit = min(timeout or self.timeout, deadline - now())
            if limit <= 0 or scope.cancelled:
                break
            try:
                response = self.attempt(endpoint, request, scope, limit)
            except (UnavailableError, OutcomeUnknownError, CertificateError, ClosedError) as failure:
                failures.append(failure)
                uncertain = uncertain or (is_write and isinstance(failure, OutcomeUnknownError))
                if not scope.cancelled:
                    self.demote(endpoint)
                if uncertain and not may_repeat:
                    break
                continue
            except AuthError as failure:
                if not uncertain:
                    raise
                failures.append(failure)
                break
            for skipped in failures:
                if isinstance(skipped, CertificateError):  # unlike an outage, it does not pass by itself
                    self.report(skipped)
            response.repeated = uncertain
            return response
        causes = "; ".join(map(str, failures)) or "the time is up"
        last = failures[-1] if failures else None
        if uncertain:
            raise OutcomeUnknownError(f"the write may or may not have been applied: {causes}") from last
        scope.check()
        if any(isinstance(failure, CertificateError) for failure in failures):
            raise CertificateError(causes) from last
        raise UnavailableError(f"no endpoint can serve the request: {causes}") from last

    def repeat(
        self,
        request: Request,
        failure: UnavailableError | OutcomeUnknownError,
        deadline: float,
        timeout: float | None = None,
        max_pause: float = math.inf,
    ) -> Response:
        """Repeats a write with an idempotency key after its failure, until the deadline or until the client closes."""
        failures = 0
        while now() < deadline:
            failures += 1
            uncertain = isinstance(failure, OutcomeUnknownError)
            try:
                self.scope.sleep(min(backoff(failures), max_pause, deadline - now()))
                response = self.send(request, timeout=timeout, deadline=deadline)
            except OutcomeUnknownError as error:
                failure = error
                continue
            except UnavailableError:
                continue
            except WitanError:
                break
            response.repeated = response.repeated or uncertain
            return response
        raise failure

    def release(self, request: Request) -> Response | None:
        """Sends a DELETE, also while the client closes. It reports a failure, and then returns None."""
        try:
            response = self.send(request, Scope(), self.release_timeout)
            if response.status != 404:
                response.json()
            return response
        except WitanError as error:
            self.report(error)
            return None

    def spawn(self, task: Callable[[], object]) -> None:
        """Runs a task that ends when its scope is cancelled. It raises UnavailableError if no thread can be started."""
        def run() -> None:
            try:
                task()
            except ClosedError:
                pass

        thread = threading.Thread(target=run, name="witan_kv", daemon=True)
        try:
            thread.start()
        except RuntimeError as error:
            raise UnavailableError(f"cannot start a thread: {error}") from error
        self._threads.add(thread)  # only now, because close cannot join a thread that has not started
        if len(self._threads) > self._prune_threads_at:  # not every time, because there may be thousands of waiters
            self._threads.difference_update([other for other in self._threads.copy() if not other.is_alive()])
            self._prune_threads_at = 2 * len(self._threads)

    def hold(self, release: Callable[[], None], renew: Callable[[], None], scope: Scope) -> None:
        """Runs renew in scope, and has release called at close. If that is not possible, it releases and raises.

        Only the first call of release may have an effect, and that call must cancel scope and call forget.
        """
        try:
            self.add_release(release)
            self.scope.add(scope.cancel)
            self.spawn(renew)
        except BaseException:
            release()
            raise

    def forget(self, release: Callable[[], None], scope: Scope) -> None:
        self.remove_release(release)
        self.scope.remove(scope.cancel)

    def add_release(self, release: Callable[[], None]) -> None:
        """Has release called at close. Only its first call may have an effect."""
        self._releases.add(release)

    def remove_release(self, release: Callable[[], None]) -> None:
        self._releases.discard(release)

    def close(self) -> None:
        if self.forked:  # the leases and the connections belong to the parent
            return
        self.scope.cancel()
        releases = self._releases.copy()
        for release in releases:
            try:
                self.spawn(release)
            except UnavailableError:  # as in an atexit function
                release()
        deadline = now() + self.timeout + len(self._endpoints) * self.release_timeout  # a callback may block
        for thread in self._threads.copy() - {threading.current_thread()}:
            thread.join(max(deadline - now(), 0))
        for release in releases:  # in case the interrupted thread has kept the new ones from running
            release()
        for endpoint in self._endpoints:
            endpoint.close()
