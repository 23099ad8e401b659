"""Leases, jobs and registrations for asyncio."""

from __future__ import annotations

from types import TracebackType
from typing import Any, Callable, Mapping, TypeVar

from .. import _keeper, _lease, _queue, _services
from .._scope import deadline_after, now
from .._stop import Stop
from ._bridge import Bridge
from ._threads import until_cancelled

L = TypeVar("L", bound="Lease")


class Lost:
    """Tells that somebody else may soon hold a lease, or that you have released it. It also serves as a stop."""

    def __init__(self, lost: _keeper.Lost) -> None:
        self._lost = lost

    def is_set(self) -> bool:
        """Reads the clock, so it is right at once after the loop was blocked. It raises no error."""
        return self._lost.is_set()

    async def wait(self, timeout: float | None = None) -> bool:
        """Returns True when the lease is lost, or False after timeout. It raises no error."""
        end = deadline_after(timeout)
        while not self.is_set():
            if now() >= end:
                return False
            await until_cancelled(self._lost.scope, min(end, self._lost.deadline) - now())
        return True


class Lease:
    """A lock or a leadership, like witan_kv.Lease. A thread renews it, even while the loop is blocked.

    Entering its async with block raises LeaseLostError if the lease has ended. Leaving the block releases the lease,
    even if the task is cancelled meanwhile, and raises what release does.
    """

    def __init__(self, bridge: Bridge, lease: _lease.Lease) -> None:
        self.token: int = lease.token
        self.check: Mapping[str, Any] = lease.check
        self._keeper = _lease.keeper_of(lease)
        self.lost = Lost(self._keeper.lost)
        self._bridge = bridge
        self._lease = lease

    async def release(self) -> None:
        """Gives the lease up, even if the task is cancelled. It raises LeaseLostError if the lease was lost before."""
        await self._bridge.release(self._lease.release)

    async def __aenter__(self: L) -> L:
        if not self._keeper.begin_use():
            await self._bridge.release(self._keeper.refuse_use)
        return self

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, traceback: TracebackType | None
    ) -> None:
        await self._bridge.release(lambda: self._lease.__exit__(kind, error, traceback))


async def acquire(bridge: Bridge, function: Callable[[Stop], _lease.Lease], stop: Stop | None) -> Lease:
    return Lease(bridge, await bridge.wait(function, stop, undo=lambda lease: _lease.keeper_of(lease).abandon()))


class Job(Lease):
    """A claimed job, like witan_kv.Job. finish, retry and fail take effect even if their task is cancelled."""

    def __init__(self, bridge: Bridge, job: _queue.Job) -> None:
        super().__init__(bridge, job)
        self.id: str = job.id
        self.attempt: int = job.attempt
        self.data: bytes = job.data
        self._job = job

    @property
    def value(self) -> str:
        """The data as text. It raises InvalidValueError if that is not UTF-8."""
        return self._job.value

    async def finish(self) -> None:
        """Removes the job from the queue. During an outage, it keeps trying for the claim's TTL.

        It raises LeaseLostError if the job is lost or already settled, and the errors of a write (see Client).
        """
        await self._bridge.release(self._job.finish)

    async def retry(self, delay: float = 0) -> None:
        """Returns the job to the queue, unless this was its last attempt. It raises LeaseLostError, like finish."""
        await self._bridge.release(lambda: self._job.retry(delay))

    async def fail(self, reason: str) -> None:
        """Moves the job to the failed jobs. It raises LeaseLostError and the other errors of finish."""
        await self._bridge.release(lambda: self._job.fail(reason))


class Registration:
    """An instance that stays registered until you close it. After an outage, it registers again by itself."""

    def __init__(self, bridge: Bridge, registration: _services.Registration) -> None:
        self._bridge = bridge
        self._registration = registration

    async def close(self) -> None:
        """Removes the instance, even if the task is cancelled. It raises no error, but reports a failure."""
        await self._bridge.release(self._registration.close)

    async def __aenter__(self) -> Registration:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()
