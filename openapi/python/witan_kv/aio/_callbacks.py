"""Calls of the program's own functions, which run on the event loop, and may be async."""

from __future__ import annotations

import asyncio
import inspect
from typing import Callable, TypeVar

from .. import _callback
from .._session import log, log_error

T = TypeVar("T")


async def failure_of(function: Callable[[T], object], argument: T) -> BaseException | None:
    """Calls function, and returns what it has raised."""
    try:
        result = function(argument)
        if inspect.isawaitable(result):
            await result
        else:
            _callback.check_result(function, result)
    except BaseException as error:
        return error
    return None


def check(function: object) -> None:
    """Raises TypeError for a generator function, whose call would do none of its work."""
    if not inspect.iscoroutinefunction(function):
        _callback.check(function)


class Callbacks:
    """Lets the library's threads start tasks on the program's loops."""

    def __init__(self) -> None:
        self._loops: list[asyncio.AbstractEventLoop] = []  # those that have used the client, oldest first
        self._tasks: set[asyncio.Task[None]] = set()  # a loop keeps only weak references to its tasks

    def note_loop(self) -> None:
        try:
            loop = asyncio.get_running_loop()
        except RuntimeError:
            return
        if loop not in self._loops:  # the list is replaced, because other threads read it
            self._loops = [*(other for other in self._loops if not other.is_closed()), loop]

    def start(
        self,
        function: Callable[[T], object],
        argument: T,
        then: Callable[[BaseException | None], None],
        own_loop: asyncio.AbstractEventLoop | None = None,
    ) -> asyncio.AbstractEventLoop:
        """Calls function in a task, and passes its failure to then. It raises RuntimeError if there is no open loop.

        The task runs on own_loop for as long as that is open.
        """
        loop = self._main_loop() if own_loop is None or own_loop.is_closed() else own_loop

        async def run() -> None:
            failure = await failure_of(function, argument)
            if failure is not None and _callback.asks_to_exit(failure):
                then(None)
                raise failure  # it ends the loop, as it does in any task
            then(failure)

        def create_task() -> None:
            task = asyncio.create_task(run())
            self._tasks.add(task)
            task.add_done_callback(self._tasks.discard)

        loop.call_soon_threadsafe(create_task)
        return loop

    def report(self, on_error: Callable[[Exception], object], error: Exception) -> None:
        """Does not wait for on_error, because the thread that reports may have a lease to renew."""
        def log_failure(failure: BaseException | None) -> None:
            if failure is not None:
                log.error("on_error has failed", exc_info=failure)

        try:
            self.start(on_error, error, log_failure)
        except RuntimeError:
            log_error(error)

    def _main_loop(self) -> asyncio.AbstractEventLoop:
        """Returns the oldest loop that runs, so that a thread's short-lived loop does not take the callbacks over."""
        open_loops = [loop for loop in self._loops if not loop.is_closed()]
        if not open_loops:
            raise RuntimeError("the client has no open event loop")
        return next((loop for loop in open_loops if loop.is_running()), open_loops[-1])
