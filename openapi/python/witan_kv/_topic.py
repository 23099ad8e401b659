"""Topics, which deliver each message to all subscribers."""

from __future__ import annotations

from dataclasses import dataclass

from ._errors import HistoryClearedError, OutcomeUnknownError, UnavailableError
from ._feed import Feed
from ._poll import Poller
from ._queue import append
from ._session import Request, Session
from ._stop import Stop
from ._wire import duration, item_data, name_path, to_bytes, to_text


@dataclass(frozen=True)
class Message:
    """A message of a topic."""

    id: str
    data: bytes

    @property
    def value(self) -> str:
        """The data as text. It raises InvalidValueError if that is not UTF-8."""
        return to_text(self.data, f"the message {self.id}")


class Messages:
    """The source of a subscription. subscriber is the path at which a named one stores its position."""

    def __init__(self, poller: Poller, path: str, position: str, subscriber: str) -> None:
        self.poller = poller
        self._path = path
        self._position = position
        self._subscriber = subscriber

    def fetch(self, deadline: float) -> list[Message]:
        page = self.poller.poll(Request("GET", self._path, {"after": self._position, "wait": True}), deadline).json()
        if page["missed"]:
            missed = f"{page['missed']} messages in {self.poller.key}"
            self.poller.session.report(HistoryClearedError(f"{missed} expired or were deleted before they were read"))
        messages = [Message(item["id"], item_data(item)) for item in page["messages"]]
        self._position = page["position"]
        return messages

    def acknowledge(self, item: Message) -> None:
        if not self._subscriber:
            return
        try:
            self.poller.session.send(Request("PUT", self._subscriber, {"position": item.id}, repeatable=True)).json()
        except (UnavailableError, OutcomeUnknownError) as error:  # the next position covers this one
            self.poller.session.report(error)


class Topic:
    """A topic. It need not be created first."""

    def __init__(self, session: Session, name: str) -> None:
        self._session = session
        self._path = "/v2/topics/" + name_path(name)
        self._key = f"/topics/{name}/"

    def publish(self, value: str | bytes, *, keep: float | None = None, timeout: float = 60) -> str:
        """Adds a message, which is kept for 24 hours by default, and returns its ID. It retries like Queue.push.

        It raises the errors of a write (see Client).
        """
        query = {"keep": None if keep is None else duration(keep)}
        return append(self._session, Request("POST", self._path + "/messages", query, to_bytes(value)), timeout)

    def subscribe(
        self, name: str | None = None, *, timeout: float | None = None, stop: Stop | None = None
    ) -> Feed[Message]:
        """Returns the messages that are published after this call, in order. timeout limits the wait for each.

        With a name, the cluster stores the position, and a later subscriber of that name continues there. A message
        counts as processed when you ask for the next one. Messages that have expired unread are reported.

        It raises InvalidNameError and the errors of a read, or with a name those of a write (see Client). Reading
        raises WaitTimeoutError, ClusterReplacedError and the other errors of a Feed.
        """
        poller = Poller(self._session, self._key)
        if name is None:
            subscriber = ""
            start = poller.read(Request("GET", self._path + "/messages", {"after": "now"}))
        else:
            subscriber = f"{self._path}/subscribers/{name_path(name)}"
            start = self._session.send(Request("PUT", subscriber, repeatable=True))
        return Feed(Messages(poller, self._path + "/messages", start.json()["position"], subscriber), timeout, stop)
