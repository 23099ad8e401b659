"""Calls of the program's own functions."""

from __future__ import annotations

import inspect
import threading
from typing import Callable, TypeVar

T = TypeVar("T")


def call(function: Callable[[T], object], argument: T) -> None:
    check_result(function, function(argument))


def check_result(function: object, result: object) -> None:
    """Raises TypeError if a call has only created a coroutine or a generator, and so has done none of its work."""
    if inspect.iscoroutine(result):
        result.close()
    if inspect.isawaitable(result) or inspect.isgenerator(result) or inspect.isasyncgen(result):
        raise not_plain(function)


def check(function: object) -> None:
    """Finds the same mistake in advance, where that is possible."""
    if inspect.iscoroutinefunction(function) or inspect.isgeneratorfunction(function) or inspect.isasyncgenfunction(function):
        raise not_plain(function)


def not_plain(function: object) -> TypeError:
    return TypeError(f"{function!r} must be an ordinary function; witan_kv.aio.Client also accepts an async function")


def asks_to_exit(error: BaseException) -> bool:
    """Tells a request to end the program from a failure.

    A class outside Exception is such a request, also the program's own, which its signal handler may raise. The two
    exceptions are known by name, so that nothing need be imported: asyncio's CancelledError, and the Timeout of gevent
    and eventlet.
    """
    if isinstance(error, Exception) or type(error).__name__ in ("CancelledError", "Timeout"):
        return False
    return not isinstance(error, BaseExceptionGroup) or any(map(asks_to_exit, error.exceptions))


def is_ctrl_c(error: BaseException) -> bool:
    """In any other thread, a KeyboardInterrupt would end only that thread."""
    return isinstance(error, KeyboardInterrupt) and threading.current_thread() is threading.main_thread()


def as_exception(error: BaseException) -> Exception:
    """Returns what a callback has raised in the form that on_error accepts."""
    if isinstance(error, Exception):
        return error
    wrapper = RuntimeError(f"a callback or a handler has raised {error!r}")
    wrapper.__cause__ = error
    return wrapper
