"""The client for asyncio. Start with Client. Its errors and its plain results, such as Node, are those of witan_kv."""

from ._client import Client, Election, Topic
from ._feed import Feed
from ._lease import Job, Lease, Lost, Registration
from ._opening import Opening
from ._queue import Queue
from ._settings import Settings

__all__ = [
    "Client",
    "Election", "Feed", "Job", "Lease", "Lost", "Opening", "Queue", "Registration", "Settings", "Topic",
]
