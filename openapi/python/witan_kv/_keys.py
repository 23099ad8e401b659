"""Keys as the server describes them, batches, and watches."""

from __future__ import annotations

import base64
from dataclasses import dataclass
from typing import Any, Iterable, Iterator, List, Mapping

from ._poll import MAX_STALE, Poller
from ._session import Request
from ._wire import check_key, to_bytes, to_text


@dataclass(frozen=True)
class Node:
    """A key or a directory. read_index is the index at which it was read, after which you can watch it."""

    key: str
    data: bytes
    is_dir: bool
    ttl: int | None
    created_index: int
    modified_index: int
    read_index: int

    @property
    def value(self) -> str:
        """The data as text. It raises InvalidValueError if that is not UTF-8."""
        return to_text(self.data, self.key)


class Listing(List[Node]):
    """The nodes of a directory at read_index."""

    def __init__(self, nodes: Iterable[Node], read_index: int) -> None:
        super().__init__(nodes)
        self.read_index = read_index


@dataclass(frozen=True)
class Event:
    """A change. action is set, create, update, compareAndSwap, delete, compareAndDelete or expire."""

    action: str
    node: Node
    prev_node: Node | None


def node_of(fields: Mapping[str, Any], read_index: int) -> Node:
    return Node(
        fields.get("key", "/"), base64.b64decode(fields.get("value", "")), fields.get("dir", False), fields.get("ttl"),
        fields.get("createdIndex", 0), fields.get("modifiedIndex", 0), read_index,
    )


def descendants(fields: Mapping[str, Any], read_index: int) -> Iterator[Node]:
    for child in fields.get("nodes", ()):
        yield node_of(child, read_index)
        yield from descendants(child, read_index)


def event_of(fields: Mapping[str, Any]) -> Event:
    index = fields["node"]["modifiedIndex"]
    previous = node_of(fields["prevNode"], index - 1) if "prevNode" in fields else None
    return Event(fields["action"], node_of(fields["node"], index), previous)


def check_prev_index(index: int | None) -> int | None:
    if index is not None and index < 1:
        raise ValueError("prev_index must be a key's modified_index; the server would take 0 as no condition")
    return index


def encode_op(op: Mapping[str, Any]) -> dict[str, Any]:
    """Returns an operation of a batch with its values in base64."""
    if "encoding" in op:
        raise ValueError("give the values of an operation as str or bytes, without an encoding")
    encoded = {**op, "key": check_key(op["key"])}
    check_prev_index(op.get("prevIndex"))
    for name in ("value", "prevValue"):
        if name in op:
            encoded[name] = base64.b64encode(to_bytes(op[name])).decode()
            encoded["encoding"] = "base64"
    return encoded


class Changes:
    """The source of a watch: the changes after the poller's index."""

    def __init__(self, poller: Poller) -> None:
        self.poller = poller
        self._position = poller.index

    def fetch(self, deadline: float) -> list[Event]:
        query = {
            "prefix": self.poller.key,
            "since": self._position + 1,
            "minIndex": self._position or None,  # it makes a member fail that is behind, as all are after a wipe
            "wait": True,
            "maxStale": MAX_STALE,
            "encoding": "base64",
        }
        page = self.poller.poll(Request("GET", "/v2/events", query), deadline).json()
        events = [event_of(fields) for fields in page["events"]]
        self._position = page["index"]
        return events

    def acknowledge(self, item: Event) -> None:
        """The cluster stores no position for a watch."""
