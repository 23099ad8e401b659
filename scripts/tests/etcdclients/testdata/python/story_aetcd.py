"""The story with aetcd. story_test.go describes the steps."""

import asyncio
import inspect
import io
import sys

import aetcd

import protocol
from protocol import MIB, SILENCE, TIMEOUT, TOO_LARGE, lacking


async def connect(url=protocol.ENDPOINT, user="app", password=protocol.PASSWORD):
    client = aetcd.Client(**protocol.address(url), username=user, password=password, timeout=TIMEOUT)
    await client.connect()
    return client


async def refusal(call):
    """Returns how a call has failed, or else its result."""
    try:
        return await call
    except aetcd.WatchTimeoutError:
        return "silent"
    except aetcd.ClientError as error:
        code = error.__cause__.code().name if error.__cause__ else ""
        return f"refused[{type(error).__name__} {code}]"


async def take(watch, count):
    events = aiter(watch)
    return [await anext(events) for _ in range(count)]


async def eventually(call):
    """Repeats an idempotent call while the cluster elects a leader."""
    while True:
        try:
            return await call()
        except aetcd.ClientError as error:
            print("retrying after", repr(error), file=sys.stderr)
            await asyncio.sleep(0.1)


def parameters(function):
    return inspect.signature(function).parameters


class Story:
    def __init__(self, client):
        self.client = client

    async def value(self, key):
        found = await self.client.get(key)
        return found.value if found else None

    async def unknown_ca(self):
        return lacking(parameters(aetcd.Client), "cert", "tls", "ssl", "credentials")

    async def wrong_password(self):
        return await refusal(connect(password="wrong"))

    async def forbidden_put(self):
        return await refusal(self.client.put(b"~secret", b""))

    async def keys(self):
        for key, value in (b"keys/a", b"1"), (b"keys/b", b"2"), (b"keys/c", b"3"), (b"keys/a", b"4"):
            await self.client.put(key, value)
        a = await self.client.get(b"keys/a")
        listed = await self.client.get_prefix(b"keys/", sort_order="descend")
        await self.client.delete(b"keys/b")
        return a.value, a.version, [kv.key for kv in listed], await self.value(b"keys/b")

    async def large_value(self):
        await self.client.put(b"large", MIB)
        state = "intact" if await self.value(b"large") == MIB else "damaged"
        return state, await refusal(self.client.put(b"large", TOO_LARGE))

    async def pages(self):
        return lacking(parameters(aetcd.Client.get_range), "limit", "revision")

    async def transaction(self):
        ops = self.client.transactions
        await self.client.put(b"txn", b"first")
        swapped = await self.client.replace(b"txn", b"first", b"second")
        swapped_again, responses = await self.client.transaction(
            compare=[ops.value(b"txn") == b"first"], success=[ops.put(b"txn", b"third")], failure=[ops.get(b"txn")])
        value, _ = responses[0][0]
        return swapped, swapped_again, value

    async def lease(self):
        lease = await self.client.lease(60)
        await self.client.put(b"lease/key", b"", lease=lease)
        keys = list(await lease.keys())
        renewal = await lease.refresh()
        await lease.revoke()
        left = await self.value(b"lease/key")
        return keys, renewal.TTL, left, await refusal(self.client.put(b"lease/key", b"", lease=lease))

    async def lease_expiry(self):
        watch = await self.client.watch(b"expiring", kind=aetcd.EventKind.DELETE)
        await self.client.put(b"expiring", b"", lease=await self.client.lease(5))
        [event] = await take(watch, 1)
        await watch.cancel()
        return event.kind

    async def watch(self):
        watch = await self.client.watch_prefix(b"watch/", prev_kv=True)
        await self.client.put(b"watch/a", b"1")
        await self.client.put(b"watch/a", b"2")
        await self.client.delete(b"watch/a")
        events = await take(watch, 3)
        await watch.cancel()
        return [f"{event.kind}({event.prev_kv.value.decode()}>{event.kv.value.decode()})" for event in events]

    async def watch_history(self):
        first = await self.client.put(b"history", b"1")
        await self.client.put(b"history", b"2")
        await self.client.delete(b"history")
        watch = await self.client.watch(b"history", start_revision=first.header.revision, kind=aetcd.EventKind.PUT)
        await self.client.put(b"history", b"3")
        events = await take(watch, 3)
        await watch.cancel()
        return [event.kv.value for event in events]

    async def watch_large_revision(self):
        for key in b"big/a", b"big/b", b"big/c":
            await self.client.put(key, MIB)
        watch = await self.client.watch_prefix(b"big/", prev_kv=True, fragment=True)
        await self.client.delete_prefix(b"big/")
        events = await take(watch, 3)
        await watch.cancel()
        return sum(event.prev_kv.value == MIB for event in events)

    async def watch_progress(self):
        written = await self.client.put(b"busy", b"")
        return await refusal(self.client.watch_once(
            b"idle", timeout=SILENCE, start_revision=written.header.revision, progress_notify=True))

    async def forbidden_watch(self):
        return await refusal(self.client.watch_once(b"~secret", timeout=SILENCE))

    async def lock(self):
        second = self.client.lock(b"lock")
        async with self.client.lock(b"lock"):
            early = await second.acquire(timeout=1)
            waiting = asyncio.create_task(second.acquire(timeout=None))
        await waiting
        return "shared" if early else "excluded", "acquired" if await second.is_acquired() else "lost"

    async def election(self):
        return lacking(dir(self.client), "elect", "campaign")

    async def namespace(self):
        return lacking([*dir(self.client), *parameters(aetcd.Client)], "namespace")

    async def stm(self):
        return lacking(dir(self.client), "stm")

    async def members(self):
        names = sorted([member.name async for member in self.client.members()])
        status = await self.client.status()
        return names, status.leader.name in names

    async def maintenance(self):
        async with await connect(user="root") as root:
            await root.defragment()
            return len([alarm async for alarm in root.list_alarms()])

    async def hash(self):
        async with await connect(user="root") as root:
            return await refusal(root.hash())

    async def snapshot(self):
        async with await connect(user="root") as root:
            snapshot = io.BytesIO()
            await root.snapshot(snapshot)
        return "saved" if snapshot.tell() > 0 else "empty"

    async def users(self):
        return lacking(dir(aetcd.Client), "user", "role")

    async def follow_news(self):
        self.news_events = aiter(await self.client.watch(b"news"))
        return "ready"

    async def news(self):
        event = await anext(self.news_events)
        return event.kv.value

    async def compacted_read(self):
        return lacking(parameters(aetcd.Client.get), "revision")

    async def compacted_watch(self):
        return await refusal(take(await self.client.watch(b"news", start_revision=2), 1))

    async def prepare_failure(self, leader_id, follower):
        await self.client.close()
        self.client = await connect(follower)
        self.held = self.client.lock(b"held")
        await self.held.acquire()
        return await self.follow_news()

    async def put_after_failure(self):
        await eventually(lambda: self.client.put(b"survivor", b"written"))
        return await self.value(b"survivor")

    async def lock_after_failure(self):
        renewal = await eventually(self.held.refresh)
        return "held" if renewal.TTL > 0 and await self.held.is_acquired() else "lost"

    async def prepare_expiry(self, url):
        await self.client.close()
        self.client = await connect(url)
        self.idle_lease = await self.client.lease(300)
        await self.follow_news()
        # This client has no stream yet when its token expires.
        self.watcher = await connect(url)
        await self.watcher.get(b"news")
        return "ready"

    async def get_after_expiry(self):
        return await refusal(self.value(b"news"))

    async def watch_after_expiry(self, revision):
        return await refusal(self.watcher.watch_once(b"news", timeout=SILENCE, start_revision=int(revision)))

    async def renewal_after_expiry(self):
        return await refusal(self.idle_lease.refresh())

    async def token_kept_by_renewals(self):
        return lacking([*dir(self.client), *dir(self.idle_lease)], "alive")


async def main():
    story = Story(await connect())
    while line := await asyncio.to_thread(sys.stdin.readline):
        try:
            step, arguments = protocol.parse(story, line)
            protocol.report(await asyncio.wait_for(step(*arguments), TIMEOUT))
        except Exception as error:
            protocol.report_failure(error)


asyncio.run(main())
