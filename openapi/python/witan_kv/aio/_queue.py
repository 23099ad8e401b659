"""Queues and workers for asyncio."""

from __future__ import annotations

import asyncio
import contextlib
from typing import Awaitable, Callable

from .. import _callback, _queue
from .._errors import UnavailableError, WitanError
from .._lease import STOP_POLL
from .._stop import Stop, Trigger
from . import _callbacks
from ._bridge import Bridge
from ._lease import Job
from ._opening import Opening

Handler = Callable[[Job], Awaitable[object]]


class Queue:
    """A queue, like witan_kv.Queue. It need not be created first."""

    def __init__(self, bridge: Bridge, queue: _queue.Queue) -> None:
        self._bridge = bridge
        self._queue = queue

    async def push(self, value: str | bytes, *, delay: float = 0, timeout: float = 60) -> str:
        """Adds a job, and returns its ID. It raises the errors of a write (see Client)."""
        return await self._bridge.request(lambda: self._queue.push(value, delay=delay, timeout=timeout))

    def claim(
        self, *, ttl: float = 15, max_tries: int | None = None, timeout: float | None = None, stop: Stop | None = None
    ) -> Opening[Job]:
        """Waits for a job. Await its finish, retry or fail.

        Cancelling the task just as a job is granted returns that job, which costs it an attempt. work avoids that.
        It raises WaitTimeoutError, StoppedError and the errors of a wait (see Client).
        """
        def claim(trigger: Stop) -> _queue.Job:
            return self._queue.claim(ttl=ttl, max_tries=max_tries, timeout=timeout, stop=trigger)

        async def open_job() -> Job:
            return Job(self._bridge, await self._bridge.wait(claim, stop, undo=return_job))

        return Opening(open_job())

    async def work(
        self,
        handler: Handler,
        *,
        ttl: float = 15,
        max_tries: int | None = None,
        timeout: float | None = None,
        stop: Stop | None = None,
    ) -> None:
        """Awaits handler for one job after another, like witan_kv.Queue.work. Each call of handler is a task.

        A stop lets the running job finish. Cancelling work cancels the handler instead, and the job returns to the
        queue after the handler has ended. If work is cancelled while it waits, it first runs a job that is already
        granted. It raises WaitTimeoutError, AuthError and CertificateError.
        """
        _callbacks.check(handler)
        trigger = Trigger(stop)
        session = self._bridge.session
        session.check_process()
        while not trigger.is_set() and not session.scope.cancelled:
            try:
                claim = self._bridge.start_wait(lambda: self._queue._next_job(ttl, max_tries, timeout, trigger))
            except UnavailableError as error:  # there is no thread for the wait
                session.report(error)
                await asyncio.sleep(STOP_POLL)
                continue
            try:
                await claim.wait()
            except asyncio.CancelledError:
                trigger.set()
                with contextlib.suppress(WitanError):  # it must not replace the cancellation
                    if job := await self._bridge.adopt(claim, undo=return_job):
                        await self._run(handler, job)
                raise
            if (job := claim.result()) is None:
                return
            await self._run(handler, job)

    async def _run(self, handler: Handler, job: _queue.Job) -> None:
        """Gives the handler a task of its own, to tell a cancellation of work from a CancelledError of the handler."""
        task = asyncio.create_task(_callbacks.failure_of(handler, Job(self._bridge, job)))
        interruption: BaseException | None = None
        while not task.done():
            try:
                await asyncio.wait([task])
            except asyncio.CancelledError as error:
                interruption = error
                task.cancel()
        failure = asyncio.CancelledError() if task.cancelled() else task.result()
        was_cancelled = interruption is not None and isinstance(failure, asyncio.CancelledError)
        wants_exit = failure is not None and _callback.asks_to_exit(failure)
        if wants_exit:
            interruption = failure
        try:
            if was_cancelled or wants_exit:  # the job is not to blame, so it returns without a delay or a report
                await self._bridge.release(job._abandon)
            else:
                await self._bridge.release(lambda: self._queue._conclude(job, failure))
        finally:
            if interruption is not None:
                raise interruption


def return_job(job: _queue.Job | None) -> None:
    if job is not None:
        job._abandon()
