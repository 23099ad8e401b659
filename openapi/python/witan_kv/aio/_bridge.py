"""Runs the calls of the synchronous client for tasks, which can be cancelled at any await.

All rules about failover, leases and retries stay in the synchronous client. What remains is to choose a thread for
each call, and to look after a call whose task is gone. There are three kinds of call, which share no threads:

- A request takes a limited time. Requests share a pool, so a burst does not open a connection for each.
- A wait can last for ever, so it gets a thread of its own. A Trigger ends it when its task is cancelled.
- A release gives something up. It runs even if its task is cancelled, in a pool that nothing else can fill.

The loop's default executor is not used, because a few dozen waiters would fill it and block their holder's release.
"""

from __future__ import annotations

import concurrent.futures
import contextlib
import functools
import threading
import weakref
from typing import Any, Callable, TypeVar

from .. import _callback
from .._errors import UnavailableError
from .._session import Session
from .._stop import Stop, Trigger
from ._callbacks import Callbacks
from ._threads import Call, Pool

T = TypeVar("T")


class Bridge:
    def __init__(self, session: Session, callbacks: Callbacks) -> None:
        self.session = session
        self.callbacks = callbacks
        self._request_pool = Pool(session)
        self._release_pool = Pool(session)
        self._feed_starts: set[Call[Any]] = set()  # those that have not finished
        self._releases: set[Call[Any]] = set()  # likewise
        self._closing: Call[threading.Thread] | None = None
        for pool in (self._request_pool, self._release_pool):
            weakref.finalize(self, pool.discard)

    async def request(self, function: Callable[[], T]) -> T:
        """If the task is cancelled, a request that has not begun is dropped, and any other goes on."""
        call = self._start(function, self._request_pool.submit)
        try:
            return await call.outcome()
        finally:
            call.cancel()

    async def create(self, function: Callable[[], T], undo: Callable[[T], object]) -> T:
        """Is request for a result that must be closed."""
        self._release_pool.reserve()
        return await self.adopt(self._start(function, self._request_pool.submit), undo)

    async def wait(self, function: Callable[[Stop], T], stop: Stop | None, undo: Callable[[T], object]) -> T:
        """Runs a call that accepts a stop, and stops it if the task is cancelled."""
        trigger = Trigger(stop)
        try:
            return await self.adopt(self.start_wait(lambda: function(trigger)), undo)
        finally:
            trigger.set()

    async def adopt(self, call: Call[T], undo: Callable[[T], object]) -> T:
        """Returns the result of call. If the task is cancelled before it has received that result, undo gets it."""
        def undo_result(_: object) -> None:
            if not call.cancelled() and call.exception() is None:
                self.start_release(lambda: undo(call.result()))

        try:
            await call.wait()
        except BaseException:
            call.cancel()
            call.add_done_callback(undo_result)
            raise
        return call.result()

    async def release(self, function: Callable[[], T]) -> T:
        """If the task is cancelled, the call still runs, and its error is reported."""
        def report_failure(_: object) -> None:
            if (failure := call.exception()) is not None:
                self.session.report(_callback.as_exception(failure))

        call = self.start_release(function)
        try:
            await call.wait()
        except BaseException:
            call.add_done_callback(report_failure)
            raise
        return call.result()

    def start_wait(self, function: Callable[[], T]) -> Call[T]:
        self._release_pool.reserve()  # now, because waiters may take all threads that the process can start
        return self._start(function, self.session.spawn)

    def start_feed(self, function: Callable[[], T]) -> Call[T]:
        """Runs the first request of a watch or a subscription, which the program need not await.

        Later calls wait for it, so that the feed does not miss what the program writes next.
        """
        self.callbacks.note_loop()
        call = Call(function)
        self._request_pool.submit(call.run)
        track(self._feed_starts, call)
        return call

    async def close(self) -> None:
        if self.session.forked:
            return
        self.callbacks.note_loop()
        if self._closing is None:
            self.session.scope.cancel()
            closing = Call(functools.partial(self._close_session, self._releases.copy()))
            with contextlib.suppress(UnavailableError):  # if the pool has no thread, there is nothing to release
                self._release_pool.submit(closing.run)
                self._closing = closing
            self._request_pool.close()
            self._release_pool.close()
        if self._closing is not None:
            last_thread = await self._closing.outcome()
            last_thread.join()  # it has no task left

    def _close_session(self, releases: set[Call[Any]]) -> threading.Thread:
        concurrent.futures.wait(releases)  # otherwise close could return a job that is being finished
        self.session.close()
        return threading.current_thread()

    def _start(self, function: Callable[[], T], submit: Callable[[Callable[[], None]], None]) -> Call[T]:
        self.callbacks.note_loop()
        call = Call(function)
        feed_starts = self._feed_starts.copy()

        def run_after_feed_starts() -> None:
            concurrent.futures.wait(feed_starts)
            call.run()

        submit(run_after_feed_starts if feed_starts and not self.session.forked else call.run)
        return call

    def start_release(self, function: Callable[[], T]) -> Call[T]:
        self.callbacks.note_loop()
        call = Call(function)
        self._release_pool.submit(call.run)
        track(self._releases, call)
        return call


def track(unfinished: set[Call[Any]], call: Call[Any]) -> None:
    unfinished.add(call)
    call.add_done_callback(lambda _: unfinished.discard(call))
