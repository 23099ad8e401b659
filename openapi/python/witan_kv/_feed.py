"""The iterator of a watch, a subscription or an election's observer."""

from __future__ import annotations

import threading
from collections import deque
from typing import Iterator, Protocol, TypeVar

from ._errors import ClusterReplacedError, HistoryClearedError, StoppedError, WitanError
from ._poll import Poller, check_deadline
from ._scope import deadline_after
from ._stop import Stop, Trigger, check_stop, stoppable

T = TypeVar("T")


class Source(Protocol[T]):
    """What a feed reads. It keeps the position, which a poll that fails leaves unchanged."""

    poller: Poller

    def fetch(self, deadline: float) -> list[T]:
        """Makes one successful poll, and returns its items, if any."""

    def acknowledge(self, item: T) -> None:
        """Notes that the reader has processed an item."""


class Feed(Iterator[T]):
    """An endless iterator of changes, messages or leaders. One thread at a time may read it.

    A read raises WaitTimeoutError, AuthError, CertificateError or ClosedError, and you can read on without a gap.
    After HistoryClearedError or ClusterReplacedError, every later read raises that error again. A feed sends requests
    only while you wait for an item, and it ends when you close it or set its stop.
    """

    def __init__(self, source: Source[T], timeout: float | None, stop: Stop | None) -> None:
        self._source = source
        self._timeout = timeout
        self._stop = Trigger(stop)
        self._items: deque[T] = deque()
        self._reading = threading.Lock()
        self._unacknowledged: list[T] = []  # the item that was returned last, if any
        self._gap: WitanError | None = None

    def __iter__(self) -> Feed[T]:
        return self

    def __next__(self) -> T:
        try:
            return self._read(self._timeout, self._stop)
        except StoppedError:
            raise StopIteration from None

    def close(self) -> None:
        """Ends the feed, and a read that is waiting. The last message does not count as processed.

        It raises no error.
        """
        if not self._source.poller.session.forked:  # the connection of a waiting read belongs to the parent
            self._stop.set()

    def _read(self, timeout: float | None, stop: Stop) -> T:
        if not self._reading.acquire(blocking=False):
            raise ValueError("another thread is reading this iterator")
        try:
            self._acknowledge()
            check_stop(stop)
            if not self._items:
                self._fill(deadline_after(timeout), stop)
                check_stop(stop)
            self._unacknowledged.append(self._items[0])
            return self._items.popleft()
        finally:
            self._reading.release()

    def _acknowledge(self) -> None:
        """It also runs after a stop, so that the next subscriber of the same name does not repeat the message."""
        is_closed = self._stop.scope.cancelled
        if self._unacknowledged and not is_closed:
            self._source.acknowledge(self._unacknowledged.pop())

    def _fill(self, deadline: float, stop: Stop) -> None:
        if self._gap is not None:
            raise self._gap.with_traceback(None)
        poller = self._source.poller
        try:
            with stoppable(poller.session, stop) as scope:
                poller.scope = scope
                while not (items := self._source.fetch(deadline)):
                    check_deadline(deadline, poller.key)
                self._items.extend(items)
        except (HistoryClearedError, ClusterReplacedError) as error:
            self._gap = error
            raise


def read_item(feed: Feed[T], timeout: float | None, stop: Stop) -> T:
    """Is next with other limits, for the asyncio client. A method would be part of the public interface."""
    return feed._read(timeout, stop)
