"""The entry point for asyncio."""

from __future__ import annotations

import functools
from typing import Any, Callable, Iterable, List, Mapping, Sequence

from .. import _client, _election, _lease, _services, _settings, _topic
from .._client import Path
from .._document import Parser
from .._election import Leader
from .._keys import Event, Listing, Node
from .._services import Service
from .._stop import Stop
from .._topic import Message
from ._bridge import Bridge
from ._callbacks import Callbacks
from ._feed import Feed
from ._lease import Lease, Registration, acquire
from ._opening import Opening
from ._queue import Queue
from ._settings import OnChange, Settings, ThreadOnChange, follow


class Client:
    """A client for asyncio, with the arguments, calls and errors of witan_kv.Client, which explains them in full.

    Its calls run in threads, so they never block the loop. Only the constructor reads files there, namely certificates
    and the password, and raises ValueError, AuthError or CertificateError. on_change runs on the loop that has opened
    its settings, and on_error on the oldest running loop that has used the client. Both may be async. A stop is a
    threading.Event or an asyncio.Event.

    Cancelling a task ends its wait, and releases a lease that is granted just then. A write whose task is cancelled
    may still be applied. Each call names its errors, and refers to these groups:

    - A read raises UnavailableError, AuthError, CertificateError or ClosedError, and WitanError for any other rejection.
    - A write raises those of a read, and OutcomeUnknownError.
    - A wait raises those of a read, but it reports an outage and keeps trying. It raises UnavailableError only if the
      process cannot start a thread.
    """

    def __init__(
        self,
        endpoints: str | Sequence[str] | None = None,
        *,
        username: str | None = None,
        password: str | None = None,
        password_file: Path | None = None,
        ca_file: Path | None = None,
        cert_file: Path | None = None,
        key_file: Path | None = None,
        timeout: float = 10,
        on_error: Callable[[Exception], object] | None = None,
    ) -> None:
        callbacks = Callbacks()
        callbacks.note_loop()
        self._client = _client.Client(
            endpoints,
            username=username,
            password=password,
            password_file=password_file,
            ca_file=ca_file,
            cert_file=cert_file,
            key_file=key_file,
            timeout=timeout,
            on_error=None if on_error is None else functools.partial(callbacks.report, on_error),
        )
        self._bridge = Bridge(_client.session_of(self._client), callbacks)

    async def close(self) -> None:
        """Releases all leases and registrations, and ends all waits with ClosedError, even if the task is cancelled.

        It raises no error. It reports each lease that it takes from an async with block or a running handler.
        """
        await self._bridge.close()

    async def __aenter__(self) -> Client:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    async def get(self, key: str, *, quorum: bool = True) -> Node:
        """Reads a key. It raises NotFoundError, InvalidNameError and the errors of a read."""
        return await self._bridge.request(lambda: self._client.get(key, quorum=quorum))

    async def list(self, directory: str, *, recursive: bool = False, quorum: bool = True) -> Listing:
        """Lists a directory. It raises NotFoundError, InvalidNameError and the errors of a read."""
        return await self._bridge.request(lambda: self._client.list(directory, recursive=recursive, quorum=quorum))

    async def set(
        self,
        key: str,
        value: str | bytes,
        *,
        ttl: float | None = None,
        prev_exist: bool | None = None,
        prev_index: int | None = None,
        prev_value: str | bytes | None = None,
    ) -> Node:
        """Writes a key. It raises ConflictError, NotFoundError, InvalidNameError and the errors of a write."""
        return await self._bridge.request(lambda: self._client.set(
            key, value, ttl=ttl, prev_exist=prev_exist, prev_index=prev_index, prev_value=prev_value
        ))

    async def delete(
        self, key: str, *, recursive: bool = False, prev_index: int | None = None, prev_value: str | bytes | None = None
    ) -> None:
        """Deletes a key. It raises NotFoundError, ConflictError, InvalidNameError and the errors of a write."""
        await self._bridge.request(
            lambda: self._client.delete(key, recursive=recursive, prev_index=prev_index, prev_value=prev_value)
        )

    async def batch(self, ops: Iterable[Mapping[str, Any]]) -> List[Event]:
        """Applies all or none. It raises ConflictError, NotFoundError, InvalidNameError and the errors of a write."""
        copies = [dict(op) for op in ops]  # the program's generator must run on the loop
        return await self._bridge.request(lambda: self._client.batch(copies))

    def watch(
        self, key: str, *, after: int | None = None, timeout: float | None = None, stop: Stop | None = None
    ) -> Feed[Event]:
        """Returns every change of a key, or below a directory, once and in order. timeout limits the wait for each.

        Reading raises InvalidNameError, the errors of a read, WaitTimeoutError, HistoryClearedError and
        ClusterReplacedError.
        """
        return Feed(self._bridge, lambda trigger: self._client.watch(key, after=after, stop=trigger), timeout, stop)

    def settings(self, directory: str, *, cache: Path | None = None, on_change: OnChange = None) -> Opening[Settings]:
        """Follows the keys below a directory. on_change is called for each later version, but not for the first.

        It raises InvalidNameError and the errors of a read.
        """
        def start(notify: ThreadOnChange) -> _settings.Settings:
            return self._client.settings(directory, cache=cache, on_change=notify)

        return Opening(follow(self._bridge, start, on_change))

    def settings_file(
        self, key: str, *, cache: Path | None = None, on_change: OnChange = None, parse: Parser | None = None
    ) -> Opening[Settings]:
        """Like settings, for a file in one key. It is JSON, unless you pass a parser, which runs in a thread.

        It raises NotFoundError, InvalidValueError, InvalidNameError and the errors of a read.
        """
        def start(notify: ThreadOnChange) -> _settings.Settings:
            return self._client.settings_file(key, cache=cache, on_change=notify, parse=parse)

        return Opening(follow(self._bridge, start, on_change))

    def register(
        self,
        service: str,
        address: str,
        *,
        weight: int = 1,
        tags: Sequence[str] = (),
        meta: Mapping[str, str] | None = None,
        ttl: float = 15,
    ) -> Opening[Registration]:
        """Lists an address as an instance of a service, or after an outage as soon as it can.

        It raises InvalidNameError and the errors of a write, except those of an outage.
        """
        def register() -> _services.Registration:
            return self._client.register(service, address, weight=weight, tags=tags, meta=meta, ttl=ttl)

        async def open_registration() -> Registration:
            return Registration(self._bridge, await self._bridge.create(register, undo=_services.Registration.close))

        return Opening(open_registration())

    async def service(self, name: str, *, tags: Sequence[str] = ()) -> Service:
        """Follows a service, whose pick is not awaited.

        It raises InvalidNameError and the errors of a read, but leaves an outage for pick to raise.
        """
        return await self._bridge.request(lambda: self._client.service(name, tags=tags))

    def lock(
        self,
        name: str,
        *,
        ttl: float = 15,
        value: str | bytes = "",
        timeout: float | None = None,
        stop: Stop | None = None,
    ) -> Opening[Lease]:
        """Waits for a lock. It raises WaitTimeoutError, StoppedError, InvalidNameError and the errors of a wait."""
        def lock(trigger: Stop) -> _lease.Lease:
            return self._client.lock(name, ttl=ttl, value=value, timeout=timeout, stop=trigger)

        return Opening(acquire(self._bridge, lock, stop))

    async def barrier(self, name: str, count: int, *, timeout: float | None = None, stop: Stop | None = None) -> None:
        """Returns when count participants wait at the barrier.

        It raises WaitTimeoutError, StoppedError, InvalidNameError and the errors of a wait.
        """
        await self._bridge.wait(
            lambda trigger: self._client.barrier(name, count, timeout=timeout, stop=trigger), stop, undo=lambda _: None
        )

    def election(self, name: str) -> Election:
        """Returns an election, which need not exist yet. It sends no request, and raises InvalidNameError."""
        return Election(self._bridge, self._client.election(name))

    def queue(self, name: str) -> Queue:
        """Returns a queue, which need not exist yet. It sends no request, and raises InvalidNameError."""
        return Queue(self._bridge, name)

    def topic(self, name: str) -> Topic:
        """Returns a topic, which need not exist yet. It sends no request, and raises InvalidNameError."""
        return Topic(self._bridge, self._client.topic(name))


class Election:
    """An election, like witan_kv.Election. Its candidates lead in the order in which they arrived."""

    def __init__(self, bridge: Bridge, election: _election.Election) -> None:
        self._bridge = bridge
        self._election = election

    def campaign(
        self, value: str | bytes, *, ttl: float = 15, timeout: float | None = None, stop: Stop | None = None
    ) -> Opening[Lease]:
        """Waits until the caller leads, with a value such as its address. Releasing the lease resigns.

        It raises WaitTimeoutError, StoppedError and the errors of a wait (see Client).
        """
        def campaign(trigger: Stop) -> _lease.Lease:
            return self._election.campaign(value, ttl=ttl, timeout=timeout, stop=trigger)

        return Opening(acquire(self._bridge, campaign, stop))

    async def leader(self) -> Leader | None:
        """Returns the present leader, if there is one. It raises the errors of a read (see Client)."""
        return await self._bridge.request(self._election.leader)

    def observe(self, *, timeout: float | None = None, stop: Stop | None = None) -> Feed[Leader | None]:
        """Returns the present leader, and then each change. timeout limits the wait for each.

        Reading raises WaitTimeoutError, ClusterReplacedError and the errors of a wait (see Client).
        """
        return Feed(self._bridge, lambda trigger: self._election.observe(stop=trigger), timeout, stop)


class Topic:
    """A topic, like witan_kv.Topic. It need not be created first."""

    def __init__(self, bridge: Bridge, topic: _topic.Topic) -> None:
        self._bridge = bridge
        self._topic = topic

    async def publish(self, value: str | bytes, *, keep: float | None = None, timeout: float = 60) -> str:
        """Adds a message, and returns its ID. It raises the errors of a write (see Client)."""
        return await self._bridge.request(lambda: self._topic.publish(value, keep=keep, timeout=timeout))

    def subscribe(
        self, name: str | None = None, *, timeout: float | None = None, stop: Stop | None = None
    ) -> Feed[Message]:
        """Returns the messages that are published after this call, or after the stored position of a name.

        timeout limits the wait for each. Reading raises WaitTimeoutError, ClusterReplacedError, InvalidNameError and
        the errors of a read, or with a name those of a write (see Client).
        """
        return Feed(self._bridge, lambda trigger: self._topic.subscribe(name, stop=trigger), timeout, stop)
