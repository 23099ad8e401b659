"""A user's password, which may come from a file that changes while the program runs.

To rotate a password, an operator writes the file first, and then changes the password in the cluster. So the file is
read again only after a refusal. A missing permission looks like a wrong password, and may come between the two steps.
The file's password therefore replaces the one in use only after it has succeeded where that one has failed.
"""

from __future__ import annotations

import base64
import contextlib
import math
import os
from pathlib import Path
from typing import Callable

from ._endpoint import Response
from ._errors import AuthError
from ._scope import now

REREAD_INTERVAL = 2.0


class Credentials:
    """Without a username, requests are anonymous. It takes no lock, for the reason that Session gives."""

    def __init__(self, username: str | None, password: str | None, file: str | os.PathLike[str] | None) -> None:
        self._username = username
        self._file = Path(file).absolute() if file else None
        self._in_use = read_password(self._file) if self._file else password or ""
        self._in_file = self._in_use
        self._next_read = -math.inf

    def send(self, attempt: Callable[[str], Response]) -> Response:
        """Calls attempt with the header line. A refused request has had no effect, so it is safe to repeat."""
        used = self._in_use
        response = attempt(self._header(used))
        if response.status != 401:
            return response
        other = self._reread()
        if other == used:
            return response
        response = attempt(self._header(other))
        if response.status != 401:
            self._in_use = other
        return response

    def _header(self, password: str) -> str:
        if not self._username:
            return ""
        login = f"{self._username}:{password}"
        return f"Authorization: Basic {base64.b64encode(login.encode()).decode()}\r\n"

    def _reread(self) -> str:
        is_due = now() >= self._next_read
        if is_due and self._file and os.path.isfile(self._file):  # a pipe would block
            with contextlib.suppress(AuthError):  # the file may be missing or empty while it is being replaced
                self._in_file = read_password(self._file)
            self._next_read = now() + REREAD_INTERVAL  # only now, so that no other thread misses the new password
        return self._in_file


def read_password(file: Path) -> str:
    try:
        password = file.read_bytes().decode("utf-8-sig", errors="replace").rstrip("\r\n")
    except OSError as error:
        raise AuthError(f"the password file {file} cannot be read: {error.strerror}") from error
    if not password or "\N{REPLACEMENT CHARACTER}" in password:  # a UnicodeDecodeError would hold the password
        raise AuthError(f"the password file {file} must contain a password in UTF-8")
    return password
