"""Calls that can be awaited, or used in async with."""

from __future__ import annotations

from types import TracebackType
from typing import Any, AsyncContextManager, Coroutine, Generator, TypeVar

T = TypeVar("T", bound=AsyncContextManager[Any])


class Opening(Coroutine[Any, Any, T]):
    """A call that returns something to release, such as a lease. Await it, or use it directly in async with.

    It is a coroutine, so asyncio.create_task accepts it.
    """

    def __init__(self, coroutine: Coroutine[Any, Any, T]) -> None:
        self._coroutine = coroutine

    def __await__(self) -> Generator[Any, None, T]:
        return self._coroutine.__await__()

    def send(self, value: Any) -> Any:
        return self._coroutine.send(value)

    def throw(self, *error: Any) -> Any:
        return self._coroutine.throw(*error)

    def close(self) -> None:
        self._coroutine.close()

    async def __aenter__(self) -> T:
        self._result = await self._coroutine
        await self._result.__aenter__()
        return self._result

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, traceback: TracebackType | None
    ) -> None:
        await self._result.__aexit__(kind, error, traceback)
