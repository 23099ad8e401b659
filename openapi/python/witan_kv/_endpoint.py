"""HTTP requests to one member, over connections that are reused."""

from __future__ import annotations

import contextlib
import http.client
import json
import selectors
import socket
import ssl
import threading
from collections import deque
from dataclasses import dataclass
from typing import Any, Iterator, cast
from urllib.parse import urlsplit

from ._errors import (
    AuthError,
    CertificateError,
    ConflictError,
    HistoryClearedError,
    NotFoundError,
    OutcomeUnknownError,
    UnavailableError,
    WitanError,
)
from ._scope import Scope

CONNECT_TIMEOUT = 3.0
MAX_IDLE_CONNECTIONS = 16

ERROR_OF_CODE: dict[int, type[WitanError]] = {
    100: NotFoundError, 101: ConflictError, 105: ConflictError, 110: AuthError, 401: HistoryClearedError,
}

# poll has no limit on the number of a file descriptor, and costs fewer system calls than epoll.
Selector = getattr(selectors, "PollSelector", selectors.SelectSelector)


@dataclass
class Response:
    status: int
    headers: http.client.HTTPMessage
    body: bytes
    endpoint: Endpoint
    repeated: bool = False  # an earlier copy of the request may have taken effect

    @property
    def index(self) -> int:
        return int(self.headers.get("X-Etcd-Index", 0))

    def json(self) -> Any:
        """Returns the body of a successful response, and raises the error of any other."""
        if self.status >= 300:
            raise self.error()
        try:
            return json.loads(self.body)
        except ValueError:
            raise WitanError("the response is not JSON; is the endpoint a client URL of witan?", self.status) from None

    def error(self) -> WitanError:
        try:
            fields = dict(json.loads(self.body))
        except (ValueError, TypeError):  # from a proxy
            fields = {"message": f"HTTP status {self.status}", "cause": self.body[:200].decode(errors="replace").strip()}
        code = fields.get("errorCode", 0)
        kind = ERROR_OF_CODE.get(code, AuthError if self.status == 401 else WitanError)
        message = ": ".join(str(fields[name]) for name in ("message", "cause") if fields.get(name))
        return kind(message, self.status, code, fields.get("op"))


class Endpoint:
    """A client URL. Its methods are thread-safe."""

    def __init__(self, url: str, tls: ssl.SSLContext | None) -> None:
        if "@" in url:  # the message must not repeat the URL
            raise ValueError("an endpoint must not contain a password; pass username and password instead")
        if "://" not in url:
            url = ("https://" if tls else "http://") + url
        parts = urlsplit(url)
        if parts.scheme not in ("http", "https") or not parts.hostname:
            raise ValueError(f"the endpoint {url!r} must be HOST:PORT, or a URL with http or https")
        self.url = url
        self._tls = (tls or ssl.create_default_context()) if parts.scheme == "https" else None
        self._host = parts.hostname
        self._port = parts.port or (443 if self._tls else 80)
        self._authority = parts.netloc
        self._prefix = parts.path.rstrip("/")
        self._idle: deque[socket.socket] = deque()
        self._closed = False

    def send(self, scope: Scope, method: str, target: str, headers: str, body: bytes, timeout: float) -> Response:
        """Makes one attempt, and returns any response that another member would give too.

        It raises OutcomeUnknownError if the request may have had an effect, and otherwise UnavailableError or
        CertificateError.
        """
        head = f"{method} {self._prefix}{target} HTTP/1.1\r\nHost: {self._authority}\r\n{headers}Content-Length: {len(body)}\r\n\r\n"
        sock = None
        is_write_over_old_tls = False
        try:
            sock = self._take_idle() or self._connect(scope, timeout)
            if self._tls and method != "GET":
                is_write_over_old_tls = cast(ssl.SSLSocket, sock).version() != "TLSv1.3"
            response = self._exchange(scope, sock, head.encode() + body, timeout)
        except OSError as failure:
            # Behind one address, the idle connections may lead to the same dead member, and each would cost a retry.
            if not scope.cancelled:
                self._close_idle()
            raise self._classify(failure, sent=sock is not None, is_write_over_old_tls=is_write_over_old_tls) from failure
        member_fails = response.status >= 500 and response.status != 501
        if member_fails:  # for example, it is cut off, and a new connection may reach another one
            self._close_idle()
        if member_fails or response.status == 429:
            error = response.error()
            if isinstance(error, AuthError):  # too many wrong passwords
                raise error
            # A 503 without Retry-After may come from a proxy that has passed the request on.
            declined = response.status == 429 or (response.status == 503 and "Retry-After" in response.headers)
            raise (UnavailableError if declined else OutcomeUnknownError)(f"{self.url}: {error}", error.status, error.code)
        return response

    def close(self) -> None:
        self._closed = True
        self._close_idle()

    def _close_idle(self) -> None:
        with contextlib.suppress(IndexError):
            while True:
                self._idle.pop().close()

    def _classify(self, failure: Exception, sent: bool, is_write_over_old_tls: bool) -> WitanError:
        # Before TLS 1.3, a proxy can pass a write on, and then reject the certificate in a second handshake.
        if is_about_certificate(failure) and not is_write_over_old_tls:
            return CertificateError(f"{self.url}: {failure}")
        return (OutcomeUnknownError if sent else UnavailableError)(f"{self.url}: {failure}")

    def _take_idle(self) -> socket.socket | None:
        """Skips the connections that the server has closed, on which a write would have an unknown outcome."""
        with contextlib.suppress(IndexError):
            while True:
                sock = self._idle.pop()
                with Selector() as selector:
                    selector.register(sock, selectors.EVENT_READ)
                    if not selector.select(0):
                        return sock
                sock.close()
        return None

    def _connect(self, scope: Scope, timeout: float) -> socket.socket:
        # eventlet's getaddrinfo has another name for the type, so the type is passed by position.
        addresses = socket.getaddrinfo(self._host, self._port, socket.AF_UNSPEC, socket.SOCK_STREAM)
        failures: list[OSError] = []
        for family, _, _, _, address in addresses:
            try:
                return self._connect_to(scope, family, address, timeout)
            except OSError as failure:
                failures.append(failure)
        # An address that refuses the connection must not make a wrong certificate look like an outage.
        raise next(filter(is_about_certificate, failures), failures[-1])

    def _connect_to(self, scope: Scope, family: int, address: Any, timeout: float) -> socket.socket:
        sock = socket.socket(family)
        if self._tls:
            sock = self._tls.wrap_socket(sock, server_hostname=self._host)  # connect then includes the handshake
        with using(scope, sock):
            sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            sock.settimeout(min(timeout, CONNECT_TIMEOUT))
            sock.connect(address)
        return sock

    def _exchange(self, scope: Scope, sock: socket.socket, request: bytes, timeout: float) -> Response:
        with using(scope, sock), http.client.HTTPResponse(sock) as reply:
            sock.settimeout(timeout)
            with contextlib.suppress(ConnectionError, ssl.SSLEOFError):  # the server may have said why it closes
                sock.sendall(request)
            body = read_response(reply)
        if getattr(reply, "will_close") or scope.cancelled or len(self._idle) >= MAX_IDLE_CONNECTIONS:
            sock.close()
        else:
            self._idle.append(sock)
        if self._closed:
            self.close()
        return Response(reply.status, reply.headers, body, self)


def is_about_certificate(failure: Exception) -> bool:
    """With TLS 1.3, the server's alert about the client's certificate arrives only after the request.

    TLS 1.2 has no alert for a missing certificate, so a server sends handshake_failure. The other cause of that alert,
    no common cipher, is no outage either.
    """
    reason = str(getattr(failure, "reason", ""))
    return isinstance(failure, ssl.SSLError) and any(part in reason for part in ("CERTIFICATE", "UNKNOWN_CA", "ALERT_HANDSHAKE_FAILURE"))


def read_response(reply: http.client.HTTPResponse) -> bytes:
    """Returns the body. It raises only OSError, which is safe to keep as a cause.

    The errors of http.client hold bytes of the response, which may be a stored password or an echo of the client's.
    """
    try:
        reply.begin()
        return reply.read()
    except OSError:  # RemoteDisconnected is an HTTPException too
        raise
    except http.client.HTTPException as failure:
        kind = type(failure).__name__
    raise ConnectionError(f"the response is incomplete or not HTTP ({kind})")


def shut_down(sock: socket.socket) -> None:
    """Wakes a thread that is blocked on sock. It bypasses TLS, whose state belongs to that thread."""
    if hasattr(socket.socket, "shutdown"):
        socket.socket.shutdown(sock, socket.SHUT_RDWR)
        return
    with socket.fromfd(sock.fileno(), sock.family, socket.SOCK_STREAM) as duplicate:  # eventlet's class lacks the method
        duplicate.shutdown(socket.SHUT_RDWR)


@contextlib.contextmanager
def using(scope: Scope, sock: socket.socket) -> Iterator[None]:
    """Lets scope interrupt the block, and closes sock if the block fails."""
    # After the block, the socket may be closed and its descriptor reused, so an interruption must not overlap its end.
    lock = threading.RLock()  # a signal handler may close the client while its thread holds this
    in_use = True

    def interrupt() -> None:
        with lock, contextlib.suppress(OSError):
            if in_use:
                shut_down(sock)

    try:
        scope.add(interrupt)
        try:
            yield
        finally:
            scope.remove(interrupt)
            with lock:
                in_use = False
    except BaseException:
        sock.close()
        raise
