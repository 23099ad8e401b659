"""Queues and workers for asyncio."""

from __future__ import annotations

import asyncio
from typing import Awaitable, Callable

from .. import _callback, _queue
from .._errors import UnavailableError
from .._grant import STOP_POLL
from .._keeper import Keeper
from .._stop import Stop, Trigger
from . import _callbacks
from ._bridge import Bridge
from ._lease import Job
from ._opening import Opening

Handler = Callable[[Job], Awaitable[object]]


class Queue:
    """A queue, like witan_kv.Queue. It need not be created first."""

    def __init__(self, bridge: Bridge, name: str) -> None:
        self._bridge = bridge
        self._name = name
        self._queue = _queue.Queue(bridge.session, name)

    async def push(self, value: str | bytes, *, delay: float = 0, timeout: float = 60) -> str:
        """Adds a job, and returns its ID. It raises the errors of a write (see Client)."""
        return await self._bridge.request(lambda: self._queue.push(value, delay=delay, timeout=timeout))

    def claim(
        self, *, ttl: float = 15, max_tries: int | None = None, timeout: float | None = None, stop: Stop | None = None
    ) -> Opening[Job]:
        """Waits for a job. Await its finish, retry or fail.

        A job that is granted just as the task is cancelled returns to the queue, and keeps its attempt.
        It raises WaitTimeoutError, StoppedError and the errors of a wait (see Client).
        """
        claimer = _queue.Claimer(self._bridge.session, self._name, ttl, max_tries, timeout)

        async def open_job() -> Job:
            keeper = await self._bridge.wait(claimer.claim, stop, undo=Keeper.abandon)
            keeper.deliver()
            return Job(self._bridge, _queue.Job(keeper))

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

        A stop lets the running job finish. Cancelling work cancels the handler instead, only once, and the job returns
        to the queue after the handler has ended. A job that is granted after a stop or a cancellation does not run,
        and keeps its attempt. It raises WaitTimeoutError, AuthError and CertificateError.
        """
        _callbacks.check(handler)
        trigger = Trigger(stop)
        session = self._bridge.session
        session.check_process()
        claimer = _queue.Claimer(session, self._name, ttl, max_tries, timeout)
        while not trigger.is_set() and not session.scope.cancelled:
            try:
                claim = self._bridge.start_wait(lambda: claimer.next_job(trigger))
            except UnavailableError as error:  # there is no thread for the wait
                session.report(error)
                await asyncio.sleep(STOP_POLL)
                continue
            try:
                await claim.wait()
            except asyncio.CancelledError:
                trigger.set()
                await claim.wait_to_end()
                if claim.exception() is None and (keeper := claim.result()):
                    await self._bridge.start_release(keeper.abandon).wait_to_end()
                raise
            if (keeper := claim.result()) is None:
                return
            await self._run(handler, keeper, trigger)

    async def _run(self, handler: Handler, keeper: Keeper, stop: Stop) -> None:
        """Gives the handler a task of its own, to tell a cancellation of work from a CancelledError of the handler."""
        has_begun = False

        async def handle() -> BaseException | None:
            nonlocal has_begun
            has_begun = _queue.begin_job(keeper, stop)
            return await _callbacks.failure_of(handler, Job(self._bridge, _queue.Job(keeper))) if has_begun else None

        task = asyncio.create_task(handle())
        interruption: BaseException | None = await outlast(task)
        failure = asyncio.CancelledError() if task.cancelled() else task.result()
        was_cancelled = interruption is not None and isinstance(failure, asyncio.CancelledError)
        wants_exit = failure is not None and _callback.asks_to_exit(failure)
        if wants_exit:
            interruption = failure
        try:
            if was_cancelled or wants_exit:  # the job is not to blame, so it returns without a delay or a report
                await self._bridge.start_release(keeper.abandon).wait_to_end()
            elif has_begun:
                await self._bridge.release(lambda: _queue.conclude(keeper, failure))
            else:
                await self._bridge.release(keeper.abandon)
        finally:
            if interruption is not None:
                raise interruption


async def outlast(task: asyncio.Task[BaseException | None]) -> asyncio.CancelledError | None:
    """Waits until task has ended, and returns the caller's cancellation, if any.

    Only the first cancellation is passed on. anyio repeats it at every await, which would cut the task's cleanup short.
    """
    cancellation = None
    while not task.done():
        try:
            await asyncio.wait([task])
        except asyncio.CancelledError as error:
            if cancellation is None and not task.cancelling():  # at its end, asyncio.run cancels all tasks itself
                task.cancel()
            cancellation = error
    return cancellation
