"""What the holder of a lock or a leadership sees."""

from __future__ import annotations

import threading
from types import TracebackType
from typing import Any, Mapping

from ._keeper import Keeper


class Lease:
    """A lock or a leadership. It is renewed until you release it, for example by leaving its with block.

    lost is set when somebody else may soon hold the lease, and after you have released it. Stop working then.
    A paused program can miss that moment, so fence your writes: send token to the other system, or begin a batch
    with check.

    Entering the with block raises LeaseLostError if the lease has ended, and leaving it raises what release does.
    """

    def __init__(self, keeper: Keeper) -> None:
        self.token: int = keeper.grant.fields["token"]
        self.check: Mapping[str, Any] = keeper.grant.fields["check"]
        self.lost: threading.Event = keeper.lost
        self._keeper = keeper

    def release(self) -> None:
        """Gives the lease up. A second call does nothing. If the request fails, that is reported, and the TTL ends it.

        It raises LeaseLostError if the lease was lost before, and ClosedError after a fork.
        """
        self._keeper.release()

    def __enter__(self) -> Lease:
        if not self._keeper.begin_use():
            self._keeper.refuse_use()
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, traceback: TracebackType | None) -> None:
        if error is None:
            self.release()
        elif not self._keeper.session.forked:
            self._keeper.abandon()


def keeper_of(lease: Lease) -> Keeper:
    """Is for the asyncio client. A method would be part of the public interface."""
    return lease._keeper
