"""Calls of the program's own functions, which run on the event loop, and may be async."""

from __future__ import annotations

import asyncio
import contextlib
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
    """Lets the library's threads start tasks on the loop that has used the client last."""

    def __init__(self) -> None:
        self._loop: asyncio.AbstractEventLoop | None = None
        self._tasks: set[asyncio.Task[None]] = set()  # a loop keeps only weak references to its tasks

    def note_loop(self) -> None:
        with contextlib.suppress(RuntimeError):
            self._loop = asyncio.get_running_loop()

    def start(
        self, function: Callable[[T], object], argument: T, then: Callable[[BaseException | None], None]
    ) -> asyncio.AbstractEventLoop:
        """Calls function in a task, and passes its failure to then. It raises RuntimeError if there is no open loop."""
        loop = self._loop
        if loop is None:
            raise RuntimeError("the client has no event loop")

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
