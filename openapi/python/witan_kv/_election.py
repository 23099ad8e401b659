"""Leader elections."""

from __future__ import annotations

from dataclasses import dataclass

from ._endpoint import Response
from ._feed import Feed
from ._grant import Acquisition
from ._keeper import Keeper
from ._lease import Lease
from ._poll import Poller
from ._session import Request, Session
from ._stop import Stop
from ._wire import item_data, name_path, to_bytes, to_text


@dataclass(frozen=True)
class Leader:
    """The leader of an election, with its fencing token and the value of its campaign."""

    token: int
    data: bytes

    @property
    def value(self) -> str:
        """The data as text. It raises InvalidValueError if that is not UTF-8."""
        return to_text(self.data, "the leader")


def leader_in(response: Response) -> Leader | None:
    fields = response.json()["leader"]
    return Leader(fields["token"], item_data(fields)) if fields else None


class Leaders:
    """The source of an observer: the present leader, and then each change."""

    def __init__(self, poller: Poller, path: str) -> None:
        self.poller = poller
        self._path = path
        self._has_started = False
        self._leader: Leader | None = None

    def fetch(self, deadline: float) -> list[Leader | None]:
        query = {"wait": True, "token": self._leader.token if self._leader else 0} if self._has_started else {}
        leader = leader_in(self.poller.poll(Request("GET", self._path, query), deadline))
        if self._has_started and leader == self._leader:
            return []
        self._has_started = True
        self._leader = leader
        return [leader]

    def acknowledge(self, item: Leader | None) -> None:
        """The cluster stores no position for an observer."""


class Election:
    """An election. Its candidates lead in the order in which they arrived."""

    def __init__(self, session: Session, name: str) -> None:
        self._session = session
        self._path = "/v2/elections/" + name_path(name)
        self._key = f"/elections/{name}/"

    def campaign(
        self, value: str | bytes, *, ttl: float = 15, timeout: float | None = None, stop: Stop | None = None
    ) -> Lease:
        """Waits until the caller leads, with a value such as its address. Releasing the lease resigns.

        It raises WaitTimeoutError, StoppedError and the errors of a wait (see Client).
        """
        request = Request("POST", self._path, body=to_bytes(value))
        grant = Acquisition(self._session, request, ttl, timeout).wait(stop)
        return Lease(Keeper(self._session, grant))

    def leader(self) -> Leader | None:
        """Returns the present leader, if there is one. It raises the errors of a read (see Client)."""
        return leader_in(self._session.send(Request("GET", self._path)))

    def observe(self, *, timeout: float | None = None, stop: Stop | None = None) -> Feed[Leader | None]:
        """Returns the present leader, and then each change. It may skip a leader that led only briefly.

        timeout limits the wait for each. Reading raises WaitTimeoutError, ClusterReplacedError and the other errors
        of a Feed.
        """
        return Feed(Leaders(Poller(self._session, self._key), self._path), timeout, stop)
