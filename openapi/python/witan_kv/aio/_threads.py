"""Threads that run blocking calls, and how a task waits for them."""

from __future__ import annotations

import asyncio
import contextlib
import math
import queue
import threading
from concurrent.futures import Future
from typing import Callable, TypeVar

from .._errors import ClosedError, UnavailableError
from .._scope import Scope
from .._session import Session

T = TypeVar("T")

MAX_POOL_SIZE = 64


async def until_cancelled(scope: Scope, seconds: float = math.inf) -> None:
    """Is Scope.wait for a task."""
    loop = asyncio.get_running_loop()
    woken: asyncio.Future[None] = loop.create_future()

    def wake() -> None:
        if not woken.done():
            woken.set_result(None)

    def wake_from_thread() -> None:
        with contextlib.suppress(RuntimeError):  # the loop is closed
            loop.call_soon_threadsafe(wake)

    try:
        scope.add(wake_from_thread)
    except ClosedError:
        return
    timer = loop.call_later(seconds, wake) if seconds < math.inf else None
    try:
        await woken
    finally:
        scope.remove(wake_from_thread)
        if timer is not None:
            timer.cancel()


class Call(Future[T]):
    """A blocking call. Cancelling a task that awaits it leaves the call and its result alone."""

    def __init__(self, function: Callable[[], T]) -> None:
        super().__init__()
        self._function = function
        self._running = Scope()

    def run(self) -> None:
        if not self.set_running_or_notify_cancel():
            return
        try:
            self.set_result(self._function())
        except BaseException as error:
            self.set_exception(error)
        self._running.cancel()

    async def wait(self) -> None:
        await until_cancelled(self._running)

    async def wait_to_end(self) -> None:
        """Is wait for a task that is cancelled already. anyio would cancel it again at every await."""
        while not self._running.cancelled:
            with contextlib.suppress(asyncio.CancelledError):
                await self.wait()

    async def outcome(self) -> T:
        await self.wait()
        return self.result()


class Pool:
    """Up to MAX_POOL_SIZE threads, which begin their tasks in order.

    Unlike ThreadPoolExecutor, it makes do with the threads that it has if the process cannot start another.
    """

    def __init__(self, session: Session) -> None:
        self._session = session
        self._tasks: queue.SimpleQueue[Callable[[], None] | None] = queue.SimpleQueue()
        self._lock = threading.Lock()  # guards the two counts
        self._size = 0
        self._unfinished = 0
        self._closed = False

    def reserve(self) -> None:
        """Starts the first thread, after which submit cannot fail."""
        if self._size == 0:
            self.submit(lambda: None)

    def submit(self, task: Callable[[], None]) -> None:
        if not self._session.forked:
            with self._lock:
                if not self._closed:
                    self._grow_if_busy()
                    self._unfinished += 1
                    self._tasks.put(task)
                    return
        self._session.spawn(task)  # the synchronous client knows what each call does after a close or a fork

    def close(self) -> None:
        """Ends the threads after their tasks."""
        with self._lock:
            self.discard()

    def discard(self) -> None:
        """Is close for the garbage collector, which must take no lock."""
        self._closed = True
        self._tasks.put(None)

    def _grow_if_busy(self) -> None:
        if self._unfinished < self._size or self._size == MAX_POOL_SIZE:
            return
        try:
            self._session.spawn(self._serve)
            self._size += 1
        except UnavailableError:
            if self._size == 0:
                raise

    def _serve(self) -> None:
        while task := self._tasks.get():
            task()
            del task  # an idle thread must not keep a result alive
            with self._lock:
                self._unfinished -= 1
        self._tasks.put(None)  # for the next thread
