"""Settings that stay current: the keys of a directory, or a file in one key."""

from __future__ import annotations

import base64
import copy
import json
import os
import re
from typing import Any, Callable, TypeVar
from urllib.parse import quote

from . import _cache, _callback
from ._document import Parser, parse_json, parse_with
from ._errors import InvalidNameError, InvalidValueError, NotFoundError, UnavailableError
from ._poll import MAX_STALE, Poller
from ._scope import Scope
from ._session import Request, Session

T = TypeVar("T")

INTEGER = re.compile(r"[-+]?[0-9]+")
INTEGER_KEY = re.compile(r"0|-?[1-9][0-9]{0,29}")
NUMBER = re.compile(r"[-+]?([0-9]+\.?[0-9]*|\.[0-9]+)([eE][-+]?[0-9]+)?")


class DirectorySource:
    """One key for each setting. All values are text."""

    has_types = False

    def __init__(self, poller: Poller, key: str) -> None:
        self.path = "/v2/settings" + quote(key or "/")
        self._poller = poller
        self._view = ""

    def fetch(self) -> bytes | None:
        """Returns the settings, or None if they do not exist. After the first call, it waits for a change."""
        query = {"wait": True, "view": self._view} if self._view and self._poller.cluster else {}
        fields = self._poller.read(Request("GET", self.path, query)).json()
        self._view = fields["view"]
        return json.dumps({"values": fields["values"], "base64": fields.get("base64", {})}).encode() if fields["exists"] else None

    def parse(self, body: bytes) -> dict[str, Any]:
        fields = json.loads(body)
        binary = {base64.b64decode(name).decode(errors="surrogateescape"): base64.b64decode(data) for name, data in fields["base64"].items()}
        return {**fields["values"], **binary}


class FileSource:
    """A file in one key. Without a parser, it is JSON."""

    has_types = True

    def __init__(self, poller: Poller, key: str, parser: Parser | None) -> None:
        self._parser = parser
        self.path = "/v2/keys" + quote(key)
        self._poller = poller
        self._is_current = False

    def fetch(self) -> bytes | None:
        while self._is_current:
            self._is_current = False  # after an error, the file is read again too
            query = {"wait": True, "waitIndex": self._poller.index + 1, "maxStale": MAX_STALE}
            self._is_current = self._poller.read(Request("GET", self.path, query)).status == 204
        response = self._poller.read(Request("GET", self.path, {"quorum": True, "raw": True}))
        if response.status not in (200, 404):
            raise response.error()
        self._is_current = True
        return response.body if response.status == 200 else None

    def parse(self, body: bytes) -> dict[str, Any]:
        return parse_json(body) if self._parser is None else parse_with(self._parser, body)


def lookup(values: Any, name: str) -> Any:
    """Finds a name such as db/hosts/0, or returns None."""
    if isinstance(values, list):
        values = {str(position): item for position, item in enumerate(values)}
    if not isinstance(values, dict):
        return None
    if name in values:
        return values[name]
    first, slash, rest = name.partition("/")
    child = values.get(first)
    if child is None and INTEGER_KEY.fullmatch(first):  # YAML reads the key in "80: web" as a number
        child = values.get(int(first))
    return lookup(child, rest) if slash else child


class Settings:
    """The last good version of some settings. The getters send no request.

    A name is a path such as db/host. A getter raises InvalidValueError for a value of another type, and NotFoundError
    for a missing one, unless you give a default. For a directory, a name with a leading slash raises InvalidNameError.
    For a file, it does so if only the name without the slash exists. After a fork, the getters raise ClosedError.
    """

    def __init__(
        self,
        session: Session,
        key: str,
        is_file: bool,
        cache: str | os.PathLike[str] | None,
        on_change: Callable[[Settings], object] | None,
        parser: Parser | None = None,
    ) -> None:
        session.check_process()
        _callback.check(on_change)
        if parser is not None and not callable(parser):
            raise TypeError("parse must be a function, such as yaml.safe_load")
        self._session = session
        self._key = key or "/"
        self._cache = None if cache is None else os.path.abspath(cache)
        self._on_change = on_change
        self._poller = Poller(session, key if is_file else key + "/", Scope(session.scope))
        self._source: FileSource | DirectorySource
        self._source = FileSource(self._poller, key, parser) if is_file else DirectorySource(self._poller, key)
        self._values: dict[str, Any] = {}
        self._body: bytes | None = None  # as last fetched, even if it is broken
        try:
            self._start()
            session.spawn(lambda: self._poller.follow(self._step))
        except BaseException:
            self.close()
            raise

    def snapshot(self) -> dict[str, Any]:
        """Returns a copy of all values of one version. Two calls of a getter may see different versions.

        It raises ClosedError after a fork.
        """
        self._session.check_process()
        return copy.deepcopy(self._values)

    def get_str(self, name: str, default: str | None = None) -> str:
        """Returns a text. It raises InvalidValueError, NotFoundError or InvalidNameError."""
        return self._get(name, default, str, "text", lambda text: text)

    def get_int(self, name: str, default: int | None = None) -> int:
        """Returns an integer. It raises InvalidValueError, NotFoundError or InvalidNameError."""
        return self._get(name, default, int, "an integer", lambda text: int(text) if INTEGER.fullmatch(text.strip()) else None)

    def get_float(self, name: str, default: float | None = None) -> float:
        """Returns a number. It raises InvalidValueError, NotFoundError or InvalidNameError."""
        return self._get(name, default, float, "a number", lambda text: float(text) if NUMBER.fullmatch(text.strip()) else None)

    def get_bool(self, name: str, default: bool | None = None) -> bool:
        """Returns true or false. It raises InvalidValueError, NotFoundError or InvalidNameError."""
        return self._get(name, default, bool, "true or false", lambda text: {"true": True, "false": False}.get(text.strip().lower()))

    def close(self) -> None:
        """Stops following. The getters keep returning the last values. It raises no error."""
        if not self._session.forked:
            self._poller.scope.cancel()

    def __enter__(self) -> Settings:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _get(self, name: str, default: T | None, kind: type[T], expected: str, parse: Callable[[str], T | None]) -> T:
        self._session.check_process()
        values = self._values
        value = lookup(values, name)
        if name.startswith("/"):  # a file may have such a name, but a default must not hide the usual mistake
            exists_without_slash = value is None and lookup(values, name.lstrip("/")) is not None
            if exists_without_slash or not self._source.has_types:
                raise InvalidNameError(f"the name {name!r} must be relative to {self._key}, without a leading slash")
        if value is None:
            if default is None:
                raise NotFoundError(f"the setting {name} is missing in {self._key}")
            return default
        if isinstance(value, str) and not self._source.has_types:
            value = parse(value)
        is_bool = isinstance(value, bool)  # True is an int too
        if kind is float and isinstance(value, int) and not is_bool:
            value = float(value)
        if isinstance(value, kind) and is_bool == (kind is bool):
            return value
        raise InvalidValueError(f"the setting {name} in {self._key} is not {expected}")  # the value may be a secret

    def _start(self) -> None:
        try:
            self._accept(self._source.fetch())
        except (UnavailableError, NotFoundError, InvalidValueError) as error:
            is_new_directory = isinstance(error, NotFoundError) and not self._source.has_types
            if self._load_cache(keep_position=isinstance(error, UnavailableError)) or is_new_directory:
                self._session.report(error)
            else:
                raise

    def _load_cache(self, keep_position: bool) -> bool:
        if self._cache is None or not os.path.exists(self._cache):
            return False
        try:
            version = _cache.load(self._cache, self._source.path)
            self._values = self._parse(version.body)
        except (OSError, ValueError, KeyError) as error:
            self._session.report(error)
            return False
        if keep_position:  # so that an older state is noticed
            self._poller.cluster = version.cluster
            self._poller.index = version.index
            self._body = version.body
        return True

    def _step(self) -> None:
        body = self._source.fetch()
        previous = self._values
        if body == self._body:
            return
        try:
            self._accept(body)
            # Unlike ==, repr tells 1 from True, and finds NaN unchanged. Unlike JSON, it accepts dates as keys.
            if self._on_change is not None and repr(self._values) != repr(previous):
                _callback.call(self._on_change, self)
        except SystemExit:  # it would end only this thread, and leave the program with old settings
            self._session.report(RuntimeError("on_change cannot end the program with sys.exit; set an event for the main thread instead"))
        except BaseException as error:  # not a reason to pause before the next poll, or to stop following
            self._session.report(_callback.as_exception(error))

    def _parse(self, body: bytes) -> dict[str, Any]:
        try:
            return self._source.parse(body)
        except (ValueError, RecursionError) as error:  # JSON's error holds the whole file
            problem = str(error)
        raise InvalidValueError(f"the settings {self._key} are not valid: {problem}")

    def _accept(self, body: bytes | None) -> None:
        self._body = body
        if body is None:
            raise NotFoundError(f"the settings {self._key} do not exist")
        self._values = self._parse(body)
        if self._cache is not None:
            try:
                _cache.save(self._cache, _cache.Version(self._source.path, self._poller.cluster, self._poller.index, body))
            except OSError as error:
                self._session.report(error)
