"""Runs the commands of driver.py with witan_kv.aio.Client. Each call of the library runs as a task on one loop."""

import asyncio
import concurrent.futures
import inspect
import threading
import time

import driver
from witan_kv import aio

loop = asyncio.new_event_loop()


def on_loop(function, *args, **kwargs):
    """Calls function on the loop, awaits its result if it can be awaited, and returns that to the calling thread."""
    async def call():
        result = function(*args, **kwargs)
        return await result if inspect.isawaitable(result) else result

    return blocking(asyncio.run_coroutine_threadsafe(call(), loop).result())


def blocking(thing):
    return Blocking(thing) if type(thing).__module__.startswith("witan_kv.aio") else thing


def in_thread(handler):
    """Turns a handler of driver.py, which may block, into an async function."""
    async def handle(job):
        outcome = concurrent.futures.Future()

        def run():
            try:
                outcome.set_result(handler(Blocking(job)))
            except BaseException as error:
                outcome.set_exception(error)

        threading.Thread(target=run, daemon=True).start()
        await asyncio.wrap_future(outcome)

    return handle


class Blocking:
    """Gives an object of witan_kv.aio the interface of its synchronous counterpart."""

    def __init__(self, target):
        self._target = target

    def __getattr__(self, name):
        attribute = getattr(self._target, name)
        if not callable(attribute):
            return blocking(attribute)
        return lambda *args, **kwargs: on_loop(attribute, *args, **kwargs)

    def work(self, handler, **options):
        return on_loop(self._target.work, in_thread(handler), **options)

    def __iter__(self):
        return self

    def __next__(self):
        try:
            return on_loop(self._target.__anext__)
        except StopAsyncIteration:
            raise StopIteration from None

    def __enter__(self):
        return on_loop(self._target.__aenter__)

    def __exit__(self, *error):
        return on_loop(self._target.__aexit__, *error)


async def repeat(c):
    """Returns the seconds that the calls have taken, one after another."""
    client = driver.client._target
    start = time.perf_counter()
    for _ in range(c["count"]):
        if c["call"] == "get":
            (await client.get(c["key"])).value
        else:
            await client.set(c["key"], c["value"])
    return time.perf_counter() - start


driver.connect = lambda **options: Blocking(aio.Client(**options))
driver.COMMANDS["repeat"] = lambda c: on_loop(repeat, c)
threading.Thread(target=loop.run_forever, daemon=True).start()
driver.main()
