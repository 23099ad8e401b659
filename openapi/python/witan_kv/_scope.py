"""Time limits, and the cancellation of calls that block."""

from __future__ import annotations

import math
import random
import threading
import time
from typing import Callable

from ._errors import ClosedError


def now() -> float:
    """Reads a monotonic clock. On Linux it also counts the time in which the machine is suspended."""
    if hasattr(time, "CLOCK_BOOTTIME"):
        return time.clock_gettime(time.CLOCK_BOOTTIME)
    return time.monotonic()


def deadline_after(timeout: float | None) -> float:
    return math.inf if timeout is None else now() + timeout


def backoff(failures: int) -> float:
    """Returns the pause before a retry. The jitter keeps many clients from returning at the same moment.

    A single failure may be the crash of one member, which the others get over in milliseconds, so its pause is short.
    """
    limit = 0.1 if failures <= 1 else min(0.1 * 2.0 ** min(failures, 10), 3.0)
    return limit * random.uniform(0.5, 1)


class Scope:
    """A group of blocking calls that can be cancelled together, including those of its child scopes.

    A signal handler may close the client between any two steps of the main thread, and then wait for other threads.
    So a scope has no lock that its users share, and no threading.Event, which has one inside. It relies on the
    atomic operations of a set instead.
    """

    def __init__(self, parent: Scope | None = None) -> None:
        self.cancelled = False
        self._aborts: set[Callable[[], None]] = set()
        self._parent = parent
        if parent is not None:
            parent.add(self.cancel)

    def check(self) -> None:
        if self.cancelled:
            raise ClosedError("the client is closed")

    def wait(self, seconds: float) -> bool:
        """Pauses until the scope is cancelled or the time has passed, and reports whether it is cancelled."""
        gate = threading.Lock()
        gate.acquire()
        self._aborts.add(gate.release)
        try:
            if not self.cancelled:
                gate.acquire(timeout=min(max(seconds, 0), threading.TIMEOUT_MAX))
        finally:
            self.remove(gate.release)
        return self.cancelled

    def sleep(self, seconds: float) -> None:
        """Pauses, and raises ClosedError if the scope is cancelled."""
        self.wait(seconds)
        self.check()

    def add(self, abort: Callable[[], None]) -> None:
        """Has abort, which must not block, called when the scope is cancelled. If it is already, this raises."""
        self._aborts.add(abort)  # before the check, so that either cancel sees abort or this sees cancelled
        if self.cancelled:
            self.remove(abort)
            self.check()

    def remove(self, abort: Callable[[], None]) -> None:
        """Undoes add. If the scope is cancelled by then, abort may still be called."""
        self._aborts.discard(abort)

    def cancel(self) -> None:
        self.cancelled = True
        if self._parent is not None:
            self._parent.remove(self.cancel)
        while True:
            try:
                abort = self._aborts.pop()
            except KeyError:
                return
            abort()
