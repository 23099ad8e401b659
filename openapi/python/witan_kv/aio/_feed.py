"""Watches, subscriptions and observers for asyncio."""

from __future__ import annotations

import asyncio
import contextlib
from typing import Any, AsyncIterator, Callable, Generator, Generic, TypeVar

from .. import _feed
from .._errors import StoppedError, WaitTimeoutError
from .._scope import deadline_after, now
from .._stop import Stop, Trigger
from ._bridge import Bridge

T = TypeVar("T")

# How long a read goes on after its task was cancelled. Otherwise a reader that is always cancelled before a response
# can arrive, for example by a short asyncio.wait_for, would never receive an item.
LINGER = 1.0


class Read(Generic[T]):
    """One read of the synchronous feed. It outlives a task that is cancelled, and keeps its item for the next."""

    def __init__(self, bridge: Bridge, feed: _feed.Feed[T], deadline: float, stop: Stop) -> None:
        trigger = Trigger(stop)
        self.call = bridge.start_wait(lambda: _feed.read_item(feed, deadline - now(), trigger))
        self._trigger = trigger
        self._linger: asyncio.TimerHandle | None = None

    async def wait(self) -> None:
        if self._linger is not None:
            self._linger.cancel()
        try:
            await self.call.wait()
        except asyncio.CancelledError:
            self._linger = asyncio.get_running_loop().call_later(LINGER, self._trigger.set)
            raise


class Feed(AsyncIterator[T]):
    """An endless iterator for async for, with the errors of witan_kv.Feed. One task at a time may read it.

    Cancelling a read loses no item. The feed starts in the background, and before any later request of its client.
    To be sure that it also sees what another program does next, await the feed itself. That raises the errors of the
    start, which reading raises otherwise.
    """

    def __init__(
        self, bridge: Bridge, start: Callable[[Stop], _feed.Feed[T]], timeout: float | None, stop: Stop | None
    ) -> None:
        trigger = Trigger(stop)
        self._bridge = bridge
        self._timeout = timeout
        self._stop = trigger
        self._start = bridge.start_feed(lambda: start(trigger))
        self._read: Read[T] | None = None
        self._is_reading = False

    def __await__(self) -> Generator[Any, None, Feed[T]]:
        yield from self._start.outcome().__await__()
        return self

    def __aiter__(self) -> Feed[T]:
        return self

    async def __anext__(self) -> T:
        if self._is_reading:
            raise ValueError("another task is reading this iterator")
        self._is_reading = True
        try:
            return await self._next()
        except StoppedError:
            raise StopAsyncIteration from None
        finally:
            self._is_reading = False

    async def close(self) -> None:
        """Ends the feed, and a read that is waiting. The last message does not count as processed.

        It raises no error.
        """
        if not self._bridge.session.forked:
            self._stop.set()

    aclose = close  # for contextlib.aclosing

    async def _next(self) -> T:
        # A further read would acknowledge the last item, which must not happen after close, or if it was not delivered.
        is_closed = self._stop.scope.cancelled
        if is_closed or (self._read is not None and self._stop.is_set()):
            raise StopAsyncIteration
        feed = await self._start.outcome()
        deadline = deadline_after(self._timeout)
        if self._read is not None:
            with contextlib.suppress(StoppedError, WaitTimeoutError):  # these were meant for the cancelled task
                return await self._finish(self._read)
        self._read = Read(self._bridge, feed, deadline, self._stop)
        return await self._finish(self._read)

    async def _finish(self, read: Read[T]) -> T:
        await read.wait()
        self._read = None
        return read.call.result()
