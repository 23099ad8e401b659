"""The entry point of the library."""

from __future__ import annotations

import json
import math
import os
import ssl
import threading
import uuid
from typing import Any, Callable, Iterable, List, Mapping, Sequence, Union
from urllib.parse import quote

from ._credentials import Credentials
from ._document import Parser
from ._election import Election
from ._endpoint import Endpoint
from ._errors import CertificateError, WaitTimeoutError, WitanError
from ._feed import Feed
from ._grant import Acquisition
from ._keeper import Keeper
from ._keys import Changes, Event, Listing, Node, check_prev_index, descendants, encode_op, event_of, node_of
from ._lease import Lease
from ._line import MAX_PLACE_TTL, Waiter
from ._poll import Poller
from ._queue import Queue
from ._scope import deadline_after
from ._services import Registration, Service
from ._session import Request, Session, encode_form
from ._settings import Settings
from ._stop import Stop, stoppable
from ._topic import Topic
from ._wire import check_directory, check_key, name_path, to_bytes

DEFAULT_ENDPOINT = "127.0.0.1:2379"

Path = Union[str, "os.PathLike[str]"]


def tls_context(ca_file: Path | None, cert_file: Path | None, key_file: Path | None) -> ssl.SSLContext | None:
    if key_file and not cert_file:
        raise ValueError("key_file needs cert_file")
    if not ca_file and not cert_file:
        return None
    try:
        context = ssl.create_default_context(cafile=os.fspath(ca_file) if ca_file else None)
        if ca_file:  # a CA from a plain "openssl req -x509" has no key usage, and witanctl trusts it
            context.verify_flags &= ~ssl.VERIFY_X509_STRICT
        if cert_file:
            context.load_cert_chain(cert_file, key_file)
    except OSError as error:  # its text names no file
        files = ", ".join(os.fspath(path) for path in (ca_file, cert_file, key_file) if path)
        raise CertificateError(f"the certificates in {files} cannot be loaded: {error}") from error
    return context


class Client:
    """A client of one cluster. It is thread-safe. Times are in seconds, and a wait has no limit unless you give one.

    Without endpoints, it reads WITANCTL_ENDPOINTS, and only then also WITANCTL_USERNAME, WITANCTL_PASSWORD_FILE or
    else WITANCTL_PASSWORD, and WITANCTL_CA_FILE. password_file is read again when a member refuses the password.
    timeout is how long one endpoint may take for an ordinary request. on_error receives the errors of background
    work, which are otherwise logged. The constructor sends no request, and raises ValueError for a wrong argument,
    and AuthError or CertificateError for a file that it cannot load.

    lock, campaign, claim, barrier, work, watch, subscribe and observe accept a timeout and a stop. A stop is a
    threading.Event, which a signal handler may set. It never ends a lease that you hold, and never cancels a write.

    Each call names its errors, and refers to these groups:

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
        if password is not None and password_file:
            raise ValueError("pass either password or password_file")
        if (password is not None or password_file) and not username:
            raise ValueError("a password needs a username")
        if endpoints is None and os.environ.get("WITANCTL_ENDPOINTS"):
            endpoints = os.environ["WITANCTL_ENDPOINTS"]
            ca_file = ca_file or os.environ.get("WITANCTL_CA_FILE")
            if username is None and not cert_file:
                username, _, password = os.environ.get("WITANCTL_USERNAME", "").partition(":")
                if username and not password:
                    password_file = os.environ.get("WITANCTL_PASSWORD_FILE")
                    password = os.environ.get("WITANCTL_PASSWORD")
        if endpoints is None:
            endpoints = DEFAULT_ENDPOINT
        urls = [url.strip() for url in (endpoints.split(",") if isinstance(endpoints, str) else endpoints) if url.strip()]
        if not urls:
            raise ValueError("the list of endpoints is empty")
        tls = tls_context(ca_file, cert_file, key_file)
        credentials = Credentials(username, password, password_file)
        self._session = Session([Endpoint(url, tls) for url in urls], credentials, timeout, on_error)
        self._services: dict[tuple[str, ...], Service] = {}
        self._services_lock = threading.Lock()

    def close(self) -> None:
        """Releases all leases and registrations, ends all waits with ClosedError, and stops the client's threads.

        It raises no error, and is safe in a signal handler. It reports each lease that it takes from a with block or a
        running handler, because that code goes on without the lease. To let such code finish, use a stop instead.
        """
        self._session.close()

    def __enter__(self) -> Client:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def get(self, key: str, *, quorum: bool = True) -> Node:
        """Reads a key. Without quorum, the value can be arbitrarily old.

        It raises NotFoundError, InvalidNameError and the errors of a read (see Client).
        """
        query = "?quorum=true&encoding=base64" if quorum else "?maxStale=0&encoding=base64"
        response = self._session.send(Request("GET", "/v2/keys" + quote(check_key(key)) + query))
        return node_of(response.json()["node"], response.index)

    def list(self, directory: str, *, recursive: bool = False, quorum: bool = True) -> Listing:
        """Returns the keys and directories in a directory, sorted, without those whose names begin with _.

        It raises NotFoundError, InvalidNameError, WitanError for a key, and the errors of a read (see Client).
        """
        query = {"recursive": recursive, "quorum": quorum, "maxStale": None if quorum else 0, "encoding": "base64"}
        # A role's pattern /app/* matches /app/, but not /app.
        response = self._session.send(Request("GET", f"/v2/keys{quote(check_directory(directory))}/", query))
        fields = response.json()["node"]
        if not fields.get("dir"):
            raise WitanError(f"{directory} is not a directory; read it with get")
        return Listing(descendants(fields, response.index), response.index)

    def set(
        self,
        key: str,
        value: str | bytes,
        *,
        ttl: float | None = None,
        prev_exist: bool | None = None,
        prev_index: int | None = None,
        prev_value: str | bytes | None = None,
    ) -> Node:
        """Writes a key, which expires after ttl. The conditions ask that it exists or not, or has that index or value.

        It raises ConflictError or NotFoundError if a condition is not met, InvalidNameError, and the errors of a write
        (see Client).
        """
        data = to_bytes(value)
        options = {"ttl": None if ttl is None else math.ceil(ttl), "prevExist": prev_exist, "prevIndex": check_prev_index(prev_index)}
        request = Request("PUT", "/v2/keys" + quote(check_key(key)), {**options, "raw": True}, data)
        if prev_value is not None:  # a form keeps that value out of the URL, and so out of logs
            form = encode_form({**options, "value": data, "prevValue": to_bytes(prev_value)})
            request = Request("PUT", request.path, {}, form.encode(), "application/x-www-form-urlencoded")
        fields = self._session.send(request).json()["node"]
        return Node(key, data, False, fields.get("ttl"), fields["createdIndex"], fields["modifiedIndex"], fields["modifiedIndex"])

    def delete(self, key: str, *, recursive: bool = False, prev_index: int | None = None, prev_value: str | bytes | None = None) -> None:
        """Deletes a key, or with recursive a directory. The conditions are those of set.

        It raises NotFoundError, ConflictError, InvalidNameError and the errors of a write (see Client).
        """
        query = {"recursive": recursive or None, "prevIndex": check_prev_index(prev_index), "prevValue": prev_value}
        self._session.send(Request("DELETE", "/v2/keys" + quote(check_key(key)), query)).json()

    def batch(self, ops: Iterable[Mapping[str, Any]]) -> List[Event]:
        """Applies all operations or none. Each is a dictionary as in the API, such as a lease's check.

        It raises ConflictError or NotFoundError, whose op tells which condition is not met, InvalidNameError, and the
        errors of a write (see Client).
        """
        body = json.dumps({"ops": [encode_op(op) for op in ops]}).encode()
        response = self._session.send(Request("POST", "/v2/batch", {"encoding": "base64"}, body, "application/json"))
        return [event_of(fields) for fields in response.json()["events"]]

    def watch(
        self, key: str, *, after: int | None = None, timeout: float | None = None, stop: Stop | None = None
    ) -> Feed[Event]:
        """Returns every change of a key, or below a directory, once and in order. timeout limits the wait for each.

        It begins after this call, or after an index such as a read_index. It raises InvalidNameError and the errors of
        a read (see Client). Reading raises WaitTimeoutError and the other errors of a Feed, which include
        HistoryClearedError and ClusterReplacedError if it cannot go on without a gap.
        """
        check_directory(key)
        query = {"quorum": True, "keysOnly": True, "limit": 1}
        poller = Poller(self._session, key)
        start = poller.read(Request("GET", "/v2/keys" + quote(key), query))
        if start.status == 401 and not key.endswith("/"):  # see list
            return self.watch(key + "/", after=after, timeout=timeout, stop=stop)
        if start.status not in (200, 404):
            raise start.error()
        if after is not None:
            poller.index = after
        return Feed(Changes(poller), timeout, stop)

    def settings(self, directory: str, *, cache: Path | None = None, on_change: Callable[[Settings], object] | None = None) -> Settings:
        """Follows the keys below a directory. With a cache file, it starts even if the cluster is down.

        on_change is called for each later version, but not for the first. It raises InvalidNameError and the errors of
        a read (see Client).
        """
        return Settings(self._session, check_directory(directory), False, cache, on_change)

    def settings_file(
        self,
        key: str,
        *,
        cache: Path | None = None,
        on_change: Callable[[Settings], object] | None = None,
        parse: Parser | None = None,
    ) -> Settings:
        """Like settings, for a file that is stored in one key. It is a JSON object, unless you pass a parser.

        parse, such as yaml.safe_load or tomllib.loads, receives text without a byte order mark, and returns a mapping.
        Besides the errors of settings, it raises NotFoundError, and InvalidValueError for a broken file.
        """
        return Settings(self._session, check_key(key), True, cache, on_change, parse)

    def register(
        self, service: str, address: str, *, weight: int = 1, tags: Sequence[str] = (), meta: Mapping[str, str] | None = None, ttl: float = 15
    ) -> Registration:
        """Lists an address as an instance of a service, until you close the registration or the client.

        Register each address from one process only, because closing any registration removes the address. During an
        outage, it reports that once, and registers in the background. It raises InvalidNameError and the other errors
        of a write (see Client).
        """
        fields = {"address": address, "weight": weight, "tags": tags_of(tags), "meta": dict(meta or {})}
        return Registration(self._session, service, fields, ttl)

    def service(self, name: str, *, tags: Sequence[str] = ()) -> Service:
        """Follows the instances that have all the tags. Calls with the same arguments share one follower.

        It also returns during an outage, which a lookup then raises until the first list arrives. It raises
        InvalidNameError and the other errors of a read (see Client).
        """
        self._session.check_process()
        self._session.scope.check()
        identity = (name, *tags_of(tags))
        if identity not in self._services:
            service = Service(self._session, name, tags_of(tags))
            with self._services_lock:
                if identity not in self._services:
                    self._session.spawn(service._follow)  # first, so that no service is kept without its thread
                    self._services[identity] = service
        return self._services[identity]

    def lock(
        self,
        name: str,
        *,
        ttl: float = 15,
        value: str | bytes = "",
        timeout: float | None = None,
        stop: Stop | None = None,
    ) -> Lease:
        """Waits for a lock. value describes the holder. With timeout=0, it does not wait for another holder.

        It raises WaitTimeoutError, whose status is 409 if the lock is held and 0 if no endpoint has responded,
        StoppedError, InvalidNameError and the errors of a wait (see Client).
        """
        request = Request("POST", "/v2/locks/" + name_path(name), body=to_bytes(value))
        grant = Acquisition(self._session, request, ttl, timeout).wait(stop)
        return Lease(Keeper(self._session, grant))

    def barrier(self, name: str, count: int, *, timeout: float | None = None, stop: Stop | None = None) -> None:
        """Returns when count participants wait at the barrier.

        It raises WaitTimeoutError, StoppedError, InvalidNameError and the errors of a wait (see Client).
        """
        request = Request("POST", "/v2/barriers/" + name_path(name), {"count": count}, idempotency_key=uuid.uuid4().hex)
        with stoppable(self._session, stop) as scope:
            response = Waiter(self._session, request, MAX_PLACE_TTL, deadline_after(timeout), scope).wait()
        if response.status == 409:
            raise WaitTimeoutError(f"the wait for {request.path} has timed out: {response.error()}", response.status)
        response.json()

    def election(self, name: str) -> Election:
        """Returns an election, which need not exist yet. It sends no request, and raises InvalidNameError."""
        return Election(self._session, name)

    def queue(self, name: str) -> Queue:
        """Returns a queue, which need not exist yet. It sends no request, and raises InvalidNameError."""
        return Queue(self._session, name)

    def topic(self, name: str) -> Topic:
        """Returns a topic, which need not exist yet. It sends no request, and raises InvalidNameError."""
        return Topic(self._session, name)


def session_of(client: Client) -> Session:
    """Is for the asyncio client. A method would be part of the public interface."""
    return client._session


def tags_of(tags: Sequence[str]) -> list[str]:
    if isinstance(tags, str):  # it would count as one tag for each letter
        raise TypeError("tags must be a list of strings")
    return list(tags)
