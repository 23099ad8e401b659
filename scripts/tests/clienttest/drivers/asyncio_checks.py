"""Checks of what only the asyncio client has, above all cancellation. ../asyncio_test.go runs them."""

import asyncio
import faulthandler
import gc
import inspect
import sys
import threading
import time
import unittest
from concurrent.futures import Future, ThreadPoolExecutor
from unittest import mock

import checks
import witan_kv
from checks import LIMIT, LONG_TTL, Proxy, api, jobs_of, line_of, new_name
from witan_kv import aio


async def until(condition):
    await asyncio.to_thread(checks.until, condition)


def library_threads():
    return {thread for thread in threading.enumerate() if thread.name == "witan_kv"}


async def cancel_repeatedly(task, times=20):
    """Cancels at every await, as anyio does."""
    for _ in range(times):
        task.cancel()
        await asyncio.sleep(0)


class Check(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self):
        faulthandler.dump_traceback_later(5 * LIMIT, exit=True)
        self.reports = []
        self.name = new_name()
        self.key = "/" + self.name
        self.c = self.connect()

    def connect(self, *endpoints):
        client = aio.Client(*endpoints, on_error=self.reports.append)
        self.addAsyncCleanup(client.close)
        return client

    async def cancel(self, task):
        task.cancel()
        await asyncio.wait([task], timeout=LIMIT)
        self.assertTrue(task.cancelled())


class Interface(Check):
    async def test_same_calls_and_options(self):
        def options(function):
            return [(p.name, p.kind, p.default) for p in inspect.signature(function).parameters.values()]

        for name in ("Client", "Election", "Feed", "Job", "Lease", "Queue", "Registration", "Settings", "Topic"):
            for call, function in inspect.getmembers(getattr(witan_kv, name), inspect.isfunction):
                if not call.startswith("_") or (name, call) == ("Client", "__init__"):
                    self.assertEqual(options(getattr(getattr(aio, name), call)), options(function), (name, call))

    async def test_every_call_names_its_errors(self):
        for module in (witan_kv, aio):
            for name in set(module.__all__) - {"Opening"}:
                for call, function in vars(getattr(module, name)).items():
                    if inspect.isfunction(function) and not call.startswith("_"):
                        self.assertRegex(function.__doc__ or "", r"raises\s+(no\s+error|[\s\S]*Error|the\s+errors)", (name, call))

    async def test_loop_does_no_io(self):
        def only_in_threads(*args):
            self.assertIsNot(threading.current_thread(), threading.main_thread())
            return send(*args)

        send = witan_kv._endpoint.Endpoint.send
        with mock.patch("witan_kv._endpoint.Endpoint.send", only_in_threads):
            await self.c.set(self.key + "/color", "blue")
            async with self.c.settings(self.key) as settings, self.c.register(self.name, "a:1"), self.c.lock(self.name):
                self.assertEqual(settings.get_str("color"), "blue")
                self.assertEqual((await self.c.service(self.name)).pick().address, "a:1")
            await self.c.lock(self.name)
            await self.c.close()
        self.assertEqual((line_of(self.name), self.reports), ((0, 0), []))

    async def test_callbacks_run_on_the_loop(self):
        seen = asyncio.Queue()

        async def on_change(settings):
            await seen.put((settings, settings.get_int("n")))
            raise asyncio.CancelledError()

        async with aio.Client(on_error=seen.put) as c:
            await c.set(self.key + "/n", "0")
            settings = await c.settings(self.key, on_change=on_change)
            for n in (1, 2):
                await c.set(self.key + "/n", str(n))
                self.assertEqual(await seen.get(), (settings, n))
                self.assertIsInstance((await seen.get()).__cause__, asyncio.CancelledError)

    async def test_callbacks_stay_on_their_loop(self):
        def on_change(_):
            loops.put_nowait(asyncio.get_running_loop())
            raise RuntimeError("the callback fails")

        loops = asyncio.Queue()
        async with aio.Client(on_error=lambda _: loops.put_nowait(asyncio.get_running_loop())) as c:
            await self.c.set(self.key + "/n", "0")
            await c.settings(self.key, on_change=on_change)
            await asyncio.to_thread(asyncio.run, c.get(self.key + "/n"))
            await self.c.set(self.key + "/n", "1")
            for _ in range(2):
                self.assertIs(await asyncio.wait_for(loops.get(), LIMIT), asyncio.get_running_loop())

    async def test_on_change_stays_with_a_second_loop(self):
        async def follow():
            threads = asyncio.Queue()
            async with self.c.settings(self.key, on_change=lambda _: threads.put_nowait(threading.current_thread())):
                await self.c.set(self.key + "/n", "1")
                self.assertIs(await asyncio.wait_for(threads.get(), LIMIT), threading.current_thread())

        await self.c.set(self.key + "/n", "0")
        await asyncio.to_thread(asyncio.run, follow())

    async def test_callback_may_close_the_client(self):
        closed = asyncio.Event()

        async def on_change(_):
            await c.close()
            closed.set()

        c = aio.Client(timeout=LONG_TTL, on_error=self.reports.append)
        await c.settings(self.key, on_change=on_change)
        await self.c.set(self.key + "/n", "1")
        await asyncio.wait_for(closed.wait(), LIMIT)

    async def test_no_thread_remains(self):
        before = library_threads()
        await self.c.lock(self.name)
        await asyncio.gather(*(self.c.set(self.key, "v") for _ in range(200)))
        self.assertLessEqual(len(library_threads() - before), 64 + 4)
        await self.c.close()
        self.assertEqual(library_threads() - before, set())
        with self.assertRaises(witan_kv.ClosedError):
            await self.c.get(self.key)
        await aio.Client().get(self.key)  # and nobody closes it
        gc.collect()
        await until(lambda: not library_threads() - before)


class Leases(Check):
    async def test_cancelled_waiter_leaves_the_line(self):
        async with self.c.lock(self.name):
            waiter = asyncio.create_task(self.c.lock(self.name, ttl=LONG_TTL))
            await until(lambda: line_of(self.name) == (1, 1))
            await self.cancel(waiter)
            await until(lambda: line_of(self.name) == (1, 0))

    async def test_grant_on_its_way_is_released(self):
        proxy = Proxy("POST /v2/locks/")
        waiter = asyncio.create_task(self.connect(proxy.url).lock(self.name, ttl=LONG_TTL))
        await until(proxy.caught.is_set)
        await self.cancel(waiter)
        await until(lambda: line_of(self.name) == (0, 0))

    async def test_result_that_the_task_has_not_received_is_undone(self):
        def thread_has_result():
            owners = [release.__self__ for release in self.c._client._session._releases.copy()]
            return any(not isinstance(owner, witan_kv._grant.Acquisition) for owner in owners)

        def is_held():
            return line_of(self.name) != (0, 0) or api(f"/v2/services/{self.name}?quorum=true")["instances"]

        for call in (lambda: self.c.lock(self.name, ttl=LONG_TTL), lambda: self.c.register(self.name, "a:1", ttl=LONG_TTL)):
            task = asyncio.create_task(call())
            await asyncio.sleep(0)
            checks.until(thread_has_result)  # the loop is blocked until the thread has it
            if task.done():  # the thread was faster than the task's first step
                await task.result().__aexit__(None, None, None)
            else:
                await self.cancel(task)
            await until(lambda: not is_held())

    async def test_cancellation_at_any_moment(self):
        async def hold(name):
            async with self.c.lock(name, ttl=LONG_TTL):
                await asyncio.sleep(0.001)

        names = [new_name() for _ in range(60)]
        for position, name in enumerate(names):
            task = asyncio.create_task(hold(name))
            await asyncio.sleep(position / 5000)
            while task.cancel():  # again at every await, as anyio does
                await asyncio.sleep(0)
        await until(lambda: all(line_of(name) == (0, 0) for name in names))
        self.assertEqual(self.reports, [])

    async def test_release_survives_cancellation_while_it_waits_for_a_thread(self):
        proxy = Proxy("DELETE /v2/locks/")
        c = self.connect(proxy.url)
        with mock.patch("witan_kv.aio._threads.MAX_POOL_SIZE", 1):
            first, second = await c.lock(new_name()), await c.lock(self.name, ttl=LONG_TTL)
            releasing = [asyncio.create_task(lease.release()) for lease in (first, second)]
            await until(proxy.caught.is_set)
            for task in releasing:
                task.cancel()
            proxy.deliver.set()
        await until(lambda: line_of(self.name) == (0, 0))

    async def test_waiters_leave_a_thread_for_the_release(self):
        async def take_turn():
            async with self.c.lock(self.name, ttl=LONG_TTL):
                await self.c.set(self.key, "v")

        asyncio.get_running_loop().set_default_executor(ThreadPoolExecutor(1))
        async with self.c.lock(self.name, ttl=LONG_TTL):
            waiters = [asyncio.create_task(take_turn()) for _ in range(80)]
            await until(lambda: line_of(self.name) == (1, 80))
        await asyncio.wait_for(asyncio.gather(*waiters), LIMIT)

    async def test_release_needs_no_new_thread(self):
        lease = await self.c.lock(self.name, ttl=LONG_TTL)
        with mock.patch("threading.Thread.start", side_effect=RuntimeError):
            await lease.release()
        self.assertEqual(line_of(self.name), (0, 0))

    async def test_task_awaits_the_loss(self):
        lease = await self.c.lock(self.name, ttl=4)
        self.assertFalse(await lease.lost.wait(0.01))
        watch = self.c.watch(self.key, stop=lease.lost)
        await self.c.delete("/locks/" + self.name, recursive=True)
        self.assertTrue(await lease.lost.wait(LIMIT))
        self.assertEqual([event async for event in watch], [])
        with self.assertRaises(witan_kv.LeaseLostError):
            async with lease:
                self.fail("the block runs without its lease")

    async def test_stop_ends_waits(self):
        stop = asyncio.Event()
        await self.c.lock(self.name)
        calls = [self.c.lock(self.name, stop=stop), self.c.queue(self.name).claim(stop=stop), self.c.barrier(self.name, 2, stop=stop)]
        waits = asyncio.gather(*calls, return_exceptions=True)
        await until(lambda: line_of(self.name) == (1, 1))
        stop.set()
        self.assertEqual(list(map(type, await waits)), [witan_kv.StoppedError] * 3)


class Feeds(Check):
    async def test_feed_starts_before_the_next_write(self):
        proxy = Proxy("GET /v2/keys/")
        c = self.connect(proxy.url)
        events = c.watch(self.key)
        write = asyncio.create_task(c.set(self.key, "v"))
        await until(proxy.caught.is_set)
        self.assertEqual((await asyncio.wait([write], timeout=0.2))[0], set())
        proxy.deliver.set()
        self.assertEqual((await events.__anext__()).node.value, "v")
        await write

    async def test_cancelled_reads_lose_nothing(self):
        async def write():
            for value in values:
                await self.c.set(self.key, value)
                await self.c.topic(self.name).publish(value)

        async def read(feed):
            items = []
            while len(items) < len(values):
                task = asyncio.ensure_future(feed.__anext__())
                await asyncio.sleep(len(items) % 3 / 1000)
                task.cancel()
                await asyncio.wait([task])
                if not task.cancelled():
                    items.append(task.result())
            return items

        values = [str(number) for number in range(30)]
        reads = [read(self.c.watch(self.key)), read(self.c.topic(self.name).subscribe("billing"))]
        events, messages, _ = await asyncio.wait_for(asyncio.gather(*reads, write()), LIMIT)
        self.assertEqual([event.node.value for event in events], values)
        self.assertEqual([message.value for message in messages], values)

    async def test_undelivered_message_is_not_acknowledged(self):
        stop = asyncio.Event()
        topic = self.c.topic(self.name)
        messages = await topic.subscribe("billing", stop=stop)
        read = asyncio.ensure_future(messages.__anext__())
        await asyncio.sleep(0)
        await self.cancel(read)
        await topic.publish("1")
        await until(messages._read.call.done)
        stop.set()
        self.assertEqual([message async for message in messages], [])
        self.assertEqual((await topic.subscribe("billing", timeout=LIMIT).__anext__()).value, "1")

    async def test_abandoned_read_ends_and_can_be_resumed(self):
        events = await self.c.watch(self.key)
        read = asyncio.ensure_future(events.__anext__())
        await asyncio.sleep(0)
        await self.cancel(read)
        await until(events._read.call.done)
        await self.c.set(self.key, "v")
        self.assertEqual((await events.__anext__()).node.value, "v")


class Workers(Check):
    async def test_handler_is_cancelled_once_and_returns_its_job_after_it_has_ended(self):
        started, may_end = asyncio.Event(), asyncio.Event()
        states = []

        async def handle(job):
            try:
                started.set()
                await asyncio.sleep(LONG_TTL)
            finally:
                await may_end.wait()
                states.append(await asyncio.to_thread(jobs_of, self.name))

        await self.c.queue(self.name).push("job")
        worker = asyncio.create_task(self.c.queue(self.name).work(handle, ttl=LONG_TTL))
        await started.wait()
        await cancel_repeatedly(worker)
        may_end.set()
        await self.cancel(worker)
        self.assertEqual((states, jobs_of(self.name), self.reports), ([[("claimed", 1)]], [("ready", 1)], []))

    @unittest.skipIf(sys.version_info < (3, 11), "a task cannot tell that it is being cancelled")
    async def test_handler_that_is_cancelled_already_is_left_alone(self):
        tasks, may_end = asyncio.Queue(), asyncio.Event()
        cleanup = mock.Mock()

        async def handle(job):
            try:
                tasks.put_nowait(asyncio.current_task())
                await asyncio.sleep(LONG_TTL)
            finally:
                await may_end.wait()
                cleanup()

        await self.c.queue(self.name).push("job")
        worker = asyncio.create_task(self.c.queue(self.name).work(handle, ttl=LONG_TTL))
        (await tasks.get()).cancel()  # asyncio.run cancels both tasks
        await cancel_repeatedly(worker)
        may_end.set()
        await self.cancel(worker)
        cleanup.assert_called_once()

    async def test_cancelled_worker_hands_back_a_granted_job(self):
        await self.c.queue(self.name).push("job")
        proxy = Proxy("POST /v2/queues/")
        handle = mock.AsyncMock()
        worker = asyncio.create_task(self.connect(proxy.url).queue(self.name).work(handle, ttl=LONG_TTL, max_tries=1))
        await until(proxy.caught.is_set)
        await cancel_repeatedly(worker)
        self.assertFalse(worker.done())
        proxy.deliver.set()
        await self.cancel(worker)
        self.assertEqual((handle.await_count, jobs_of(self.name)), (0, [("ready", 0)]))

    async def test_job_that_the_task_has_not_received_keeps_its_attempt(self):
        queue = self.c.queue(self.name)
        await queue.push("job")
        for call in (lambda: queue.claim(ttl=LONG_TTL), lambda: queue.work(self.fail, ttl=LONG_TTL)):
            proxy = Proxy("POST /v2/queues/")
            queue = self.connect(proxy.url).queue(self.name)
            with mock.patch("witan_kv.aio._threads.Call.set_result", autospec=True, side_effect=Future.set_result) as returned:
                task = asyncio.create_task(call())
                await until(proxy.caught.is_set)
                proxy.deliver.set()
                checks.until(lambda: returned.called)  # the loop is blocked until the thread has the job
            await self.cancel(task)
            await until(lambda: jobs_of(self.name) == [("ready", 0)])

    async def test_forgotten_job_is_an_error(self):
        await self.c.queue(self.name).push("job")
        with self.assertRaisesRegex(witan_kv.WitanError, "without finish"):
            async with self.c.queue(self.name).claim():
                pass
        self.assertEqual(jobs_of(self.name), [("ready", 1)])

    async def test_exit_ends_work(self):
        await self.c.queue(self.name).push("job")
        with self.assertRaises(SystemExit):
            await self.c.queue(self.name).work(mock.AsyncMock(side_effect=SystemExit), ttl=LONG_TTL, timeout=0)
        self.assertEqual(jobs_of(self.name), [("ready", 1)])

    async def test_close_waits_for_a_cancelled_finish(self):
        def finish_late():
            time.sleep(0.5)  # close would have returned the job by now
            finish()

        await self.c.queue(self.name).push("job")
        job = await self.c.queue(self.name).claim(ttl=LONG_TTL)
        finish = job._job.finish
        job._job.finish = finish_late
        finishing = asyncio.create_task(job.finish())
        await asyncio.sleep(0)
        finishing.cancel()
        await self.c.close()
        self.assertEqual(jobs_of(self.name), [])


unittest.main()
