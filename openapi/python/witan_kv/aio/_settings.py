"""Settings for asyncio."""

from __future__ import annotations

import asyncio
import functools
from typing import Any, Callable, Optional

from .. import _callback, _settings
from .._errors import ClosedError
from .._scope import Scope
from . import _callbacks
from ._bridge import Bridge


class Settings:
    """The last good version of some settings, like witan_kv.Settings. The getters are not awaited."""

    def __init__(self, settings: _settings.Settings, stop_following: Callable[[], None]) -> None:
        self._settings = settings
        self._stop_following = stop_following

    def snapshot(self) -> dict[str, Any]:
        """Returns a copy of all values of one version. It raises ClosedError after a fork."""
        return self._settings.snapshot()

    def get_str(self, name: str, default: str | None = None) -> str:
        """Returns a text. It raises InvalidValueError, NotFoundError or InvalidNameError."""
        return self._settings.get_str(name, default)

    def get_int(self, name: str, default: int | None = None) -> int:
        """Returns an integer. It raises InvalidValueError, NotFoundError or InvalidNameError."""
        return self._settings.get_int(name, default)

    def get_float(self, name: str, default: float | None = None) -> float:
        """Returns a number. It raises InvalidValueError, NotFoundError or InvalidNameError."""
        return self._settings.get_float(name, default)

    def get_bool(self, name: str, default: bool | None = None) -> bool:
        """Returns true or false. It raises InvalidValueError, NotFoundError or InvalidNameError."""
        return self._settings.get_bool(name, default)

    async def close(self) -> None:
        """Stops following. The getters keep returning the last values. It raises no error."""
        self._settings.close()
        self._stop_following()

    async def __aenter__(self) -> Settings:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()


OnChange = Optional[Callable[[Settings], object]]
ThreadOnChange = Optional[Callable[[_settings.Settings], object]]


async def follow(bridge: Bridge, start: Callable[[ThreadOnChange], _settings.Settings], on_change: OnChange) -> Settings:
    _callbacks.check(on_change)
    loop = asyncio.get_running_loop()
    bridge.session.check_process()
    following = Scope(bridge.session.scope)

    @functools.cache  # on_change may run first, and must get the object that the caller gets
    def wrap(settings: _settings.Settings) -> Settings:
        return Settings(settings, following.cancel)

    def notify(settings: _settings.Settings) -> None:
        if on_change is not None:
            call_on_loop(bridge, loop, following, on_change, wrap(settings))

    try:
        started = await bridge.create(lambda: start(notify), undo=_settings.Settings.close)
    except BaseException:
        following.cancel()
        raise
    return wrap(started)


def call_on_loop(
    bridge: Bridge,
    own_loop: asyncio.AbstractEventLoop,
    following: Scope,
    on_change: Callable[[Settings], object],
    settings: Settings,
) -> None:
    """Runs in the follower's thread, and holds the next version back until on_change has ended."""
    try:
        running = Scope(following)  # close ends the wait, because on_change may be what awaits it
    except ClosedError:
        return

    def conclude(failure: BaseException | None) -> None:
        if failure is not None:
            bridge.session.report(_callback.as_exception(failure))
        running.cancel()

    try:
        loop = bridge.callbacks.start(on_change, settings, conclude, own_loop)
        while not running.wait(1) and not loop.is_closed():
            pass
    finally:
        running.cancel()
