"""The stop argument, with which a program ends its waits."""

from __future__ import annotations

import contextlib
from typing import Iterator, Protocol

from ._errors import ClosedError, StoppedError
from ._scope import Scope
from ._session import Session

CHECK_INTERVAL = 0.05


class Stop(Protocol):
    """An event such as threading.Event.

    The library only calls is_set. Event.wait takes a lock that set needs too, so a signal handler that interrupted
    the wait in order to set the event would deadlock.
    """

    def is_set(self) -> bool: ...


class Trigger:
    """A stop that the library sets itself, and so need not poll. It also counts as set if outer is."""

    def __init__(self, outer: Stop | None = None) -> None:
        self.outer = outer
        self.scope = Scope()

    def set(self) -> None:
        self.scope.cancel()

    def is_set(self) -> bool:
        return self.scope.cancelled or is_stopped(self.outer)


def is_stopped(stop: Stop | None) -> bool:
    return stop is not None and stop.is_set()


def check_stop(stop: Stop | None) -> None:
    if is_stopped(stop):
        raise StoppedError("the wait was stopped") from None


@contextlib.contextmanager
def stoppable(session: Session, stop: Stop | None) -> Iterator[Scope]:
    """Returns a scope for a wait. If the stop cancels it, the block raises StoppedError instead of ClosedError."""
    session.check_process()
    check_stop(stop)
    try:
        with contextlib.ExitStack() as cleanup:
            scope = Scope(session.scope)
            cleanup.callback(scope.cancel)
            source = stop
            while isinstance(source, Trigger):
                source.scope.add(scope.cancel)
                cleanup.callback(source.scope.remove, scope.cancel)
                source = source.outer
            if source is not None:
                session.spawn(lambda: cancel_at_stop(scope, stop))
            yield scope
    except ClosedError:
        check_stop(stop)
        raise


def cancel_at_stop(scope: Scope, stop: Stop | None) -> None:
    while not is_stopped(stop):
        scope.sleep(CHECK_INTERVAL)
    scope.cancel()
