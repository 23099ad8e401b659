"""Client for the witan key-value store. Start with Client, or with aio.Client in asyncio.

The manual's page is docs/python.md.
"""

from ._client import Client
from ._election import Election, Leader
from ._errors import (
    AuthError,
    CertificateError,
    ClosedError,
    ClusterReplacedError,
    ConflictError,
    HistoryClearedError,
    InvalidNameError,
    InvalidValueError,
    LeaseLostError,
    NotFoundError,
    OutcomeUnknownError,
    StoppedError,
    UnavailableError,
    WaitTimeoutError,
    WitanError,
)
from ._feed import Feed
from ._keys import Event, Listing, Node
from ._lease import Lease
from ._queue import Job, Queue
from ._services import Instance, Registration, Service
from ._settings import Settings
from ._topic import Message, Topic

__all__ = [
    "Client",
    "Election", "Event", "Feed", "Instance", "Job", "Leader", "Lease", "Listing", "Message", "Node", "Queue",
    "Registration", "Service", "Settings", "Topic",
    "AuthError", "CertificateError", "ClosedError", "ClusterReplacedError", "ConflictError", "HistoryClearedError",
    "InvalidNameError", "InvalidValueError", "LeaseLostError", "NotFoundError", "OutcomeUnknownError",
    "StoppedError", "UnavailableError", "WaitTimeoutError", "WitanError",
]
