"""The errors of the library."""

from __future__ import annotations


class WitanError(Exception):
    """The base of all errors. If the server has rejected a request, the text has the server's message.

    status is the HTTP status and code is the API's error code, or 0. op is the position of a batch's failed operation.
    """

    def __init__(self, message: str, status: int = 0, code: int = 0, op: int | None = None) -> None:
        super().__init__(message)
        self.status = status
        self.code = code
        self.op = op


class NotFoundError(WitanError):
    """The key or the setting does not exist, or the service has no instance."""


class ConflictError(WitanError):
    """A condition of a write is not met."""


class AuthError(WitanError):
    """The password is wrong, or the user lacks permission."""


class CertificateError(WitanError):
    """The server's certificate is not trusted, or the server has rejected the client's."""


class UnavailableError(WitanError):
    """No endpoint could serve the request. Nothing was changed, so you can try again."""


class OutcomeUnknownError(WitanError):
    """A write may have been applied, or may be applied later."""


class WaitTimeoutError(WitanError, TimeoutError):
    """The timeout of a wait has passed.

    For a lock, a leadership, a barrier or a job, status tells an answer from an outage. It is 409 if the lock is held
    or the barrier is not full, 204 if the queue is empty, and 0 if the cluster has given no answer.
    """


class StoppedError(WitanError):
    """The stop event of a wait is set. The call holds nothing."""


class LeaseLostError(WitanError):
    """Somebody else may hold the lock, the leadership or the job by now."""


class HistoryClearedError(WitanError):
    """Changes or messages were missed, because the cluster no longer has them."""


class ClusterReplacedError(WitanError):
    """The cluster was wiped or restored, so its values may be older than those that the client has seen."""


class InvalidNameError(WitanError, ValueError):
    """The server would change or misread this key or name, so nothing was sent."""


class InvalidValueError(WitanError, ValueError):
    """A stored value does not have the requested type."""


class ClosedError(WitanError):
    """The client is closed, or belongs to another process."""
