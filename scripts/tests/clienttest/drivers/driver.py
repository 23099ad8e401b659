"""Runs the commands of ../README.md with the Python library."""

import asyncio
import base64
import datetime
import gc
import json
import os
import re
import sys
import threading
import time

import witan_kv

START_THREAD = threading.Thread.start

printing = threading.Lock()
held = {}  # by the ID of the command that has returned it
stops = {}  # by the ID of the command that they stop
permits = {}  # by the ID of the command that waits for proceed
client = None
connect = witan_kv.Client  # driver_aio.py replaces it


def emit(**line):
    with printing:
        print(json.dumps(line), flush=True)


def causes_of(error):
    """Returns the chain that a traceback prints."""
    cause = error.__cause__ or (None if error.__suppress_context__ else error.__context__)
    return [] if cause is None else [cause, *causes_of(cause)]


def describe(error):
    kind = type(error).__name__.removesuffix("Error") if isinstance(error, witan_kv.WitanError) else "Other"
    return {"error": kind, "message": "; ".join(map(str, [error, *causes_of(error)]))}


def options(c, *names):
    return {name: c[name] for name in names if name in c}


def wait_options(c, *names):
    stop = {"stop": stops[c["id"]]} if c.get("stoppable") else {}
    return {**options(c, "timeout", *names), **stop}


def fail_as_told(c):
    if c.get("failing") == "fatal":
        raise asyncio.CancelledError()
    if c.get("failing"):
        raise RuntimeError("the callback fails")


def value_in(c):
    return base64.b64decode(c["data"]) if "data" in c else c["value"]


def value_out(c, thing):
    return base64.b64encode(thing.data).decode() if c.get("bytes") else thing.value


def keep(c, thing, result=None):
    held[c["id"]] = thing
    return result


def stream(c, items, show):
    emit(id=c["id"], item=True, value="started")
    serious_errors = 0
    while serious_errors < 2:
        try:
            for item in items:
                emit(id=c["id"], item=True, value=show(item))
            return "ended"
        except witan_kv.WitanError as error:
            if not c.get("resume"):
                raise
            emit(id=c["id"], item=True, value="!" + describe(error)["error"])
            serious_errors += not isinstance(error, witan_kv.WaitTimeoutError)


def open_client(c):
    def report(error):
        emit(id=0, **describe(error))
        fail_as_told(c)

    global client
    settings = options(c, "endpoints", "username", "password", "password_file", "ca_file", "cert_file", "key_file", "timeout")
    client = connect(**settings, on_error=report)


def close(c):
    client.close()
    return sum(thread.name == "witan_kv" for thread in threading.enumerate())


def batch(c):
    checks = [held[c["lease"]].check] if "lease" in c else []
    api_names = {"prev_exist": "prevExist", "prev_index": "prevIndex", "prev_value": "prevValue"}
    ops = [{api_names.get(name, name): value for name, value in op.items()} for op in c["ops"]]
    return [event.node.key + "=" + event.node.value for event in client.batch(checks + ops)]


def list_nodes(c):
    nodes = client.list(c["key"], **options(c, "recursive", "quorum"))
    return [node.key + ("/" if node.is_dir else "=" + node.value) for node in nodes]


def watch(c):
    after = client.list(c["key"]).read_index if c.get("after_list") else c.get("after")
    events = client.watch(c["key"], after=after, **wait_options(c))
    return stream(c, events, lambda event: f"{event.action} {event.node.key}={value_out(c, event.node)}")


def observe(c):
    return stream(c, client.election(c["name"]).observe(**wait_options(c)), lambda leader: leader and leader.value)


def subscribe(c):
    messages = client.topic(c["name"]).subscribe(c.get("subscriber"), **wait_options(c))
    return stream(c, messages, lambda message: value_out(c, message))


def parse_lines(text):
    """Stands in for a parser of YAML: it returns dates, has keys that are no text, and quotes its input in errors."""
    def scalar(word):
        if re.fullmatch(r"\d{4}-\d\d-\d\d", word):
            return datetime.date.fromisoformat(word)
        return int(word) if word.isdigit() else word

    values = {}
    for line in text.split("\n"):
        if line == "!list":
            return []
        if line and not line.startswith("#"):
            name, equals, value = line.partition("=")
            if not equals:
                raise LookupError(f"there is no = in {line}")
            values[scalar(name)] = scalar(value)
    return values


def settings(c):
    def show(current):
        return len(current.snapshot()) if "parse" in c else current.snapshot()

    def changed(current):
        emit(id=c["id"], item=True, value=show(current))
        fail_as_told(c)

    follow = client.settings_file if c.get("file") else client.settings
    parser = {"parse": parse_lines} if "parse" in c else {}
    current = follow(c["key"], cache=c.get("cache"), on_change=changed, **parser)
    return keep(c, current, show(current))


def lease(c, granted):
    return keep(c, granted, granted.token)


def with_lock(c):
    with client.lock(c["name"], **options(c, "ttl")):
        emit(id=c["id"], item=True, value="holding")
        permits[c["id"]].acquire()
        if c.get("failing"):
            raise RuntimeError("the block fails")


def claim(c):
    job = client.queue(c["name"]).claim(**wait_options(c, "ttl", "max_tries"))
    return keep(c, job, value_out(c, job))


def work(c):
    def handle(job):
        if c.get("settle"):
            job.finish()
        emit(id=c["id"], item=True, value=f"{job.value} {job.attempt}")
        if c.get("hold"):
            permits[c["id"]].acquire()
        if job.value == "bad":
            raise RuntimeError("the handler fails")
        if job.value == "fatal":
            raise asyncio.CancelledError()

    client.queue(c["name"]).work(handle, **wait_options(c, "ttl", "max_tries"))


def limit_threads(c):
    def start(thread):
        if thread.name.startswith("witan_kv"):
            raise RuntimeError("can't start new thread")
        START_THREAD(thread)

    threading.Thread.start = start if c["limited"] else START_THREAD


def service(c):
    client.service(c["name"])


def pick(c):
    counts = {}
    for _ in range(c["count"]):
        address = client.service(c["name"], tags=c.get("tags", ())).pick().address
        counts[address] = counts.get(address, 0) + 1
    return counts


def fork(c):
    """Returns the exit status of a child, which is 0 if everything fails loudly there."""
    pid = os.fork()
    if pid:
        return os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])
    silent = 0 if held[c["lease"]].lost.is_set() else 1
    for call in (lambda: client.get("/k"), lambda: client.lock("l"), held[c["lease"]].release, held[c["settings"]].snapshot):
        try:
            call()
            silent += 1
        except witan_kv.ClosedError:
            pass
    client.close()
    os._exit(silent)


def misuse(c):
    """Returns the kinds of error that a Python programmer's mistakes raise."""
    async def handle(_):
        pass

    def enter_twice():
        lock = client.lock("reused")
        for _ in range(2):
            with lock:
                pass

    client.set("/rounded", "v", ttl=60.5)
    queue = client.queue(c["name"])
    mistakes = [
        enter_twice,
        lambda: queue.work(handle),
        lambda: queue.work(lambda job: handle(job), max_tries=1, timeout=0.2),
        lambda: client.settings("/a", on_change=handle),
    ]
    kinds = []
    for mistake in mistakes:
        try:
            mistake()
        except Exception as error:
            kinds.append(type(error).__name__)
    client.settings("/exits", on_change=lambda current: emit(id=c["id"], item=True, value=current.snapshot()) or sys.exit(1))
    return kinds


def repeat(c):
    """Returns the seconds that the calls have taken."""
    key = c["key"]
    if c.get("peer"):
        import etcd
        host, port = c["peer"].split(":")
        peer = etcd.Client(host=host, port=int(port))
        call = {"get": lambda: peer.read(key, quorum=True).value, "set": lambda: peer.write(key, c["value"])}[c["call"]]
    else:
        call = {"get": lambda: client.get(key).value, "set": lambda: client.set(key, c["value"])}[c["call"]]
    start = time.perf_counter()
    for _ in range(c["count"]):
        call()
    return time.perf_counter() - start


def memory(c):
    gc.collect()
    with open("/proc/self/statm") as statm:
        return int(statm.read().split()[1]) * os.sysconf("SC_PAGE_SIZE")


COMMANDS = {
    "open": open_client,
    "close": close,
    "get": lambda c: value_out(c, client.get(c["key"], **options(c, "quorum"))),
    "set": lambda c: client.set(c["key"], value_in(c), **options(c, "ttl", "prev_exist", "prev_index", "prev_value")).modified_index,
    "delete": lambda c: client.delete(c["key"], **options(c, "recursive", "prev_index", "prev_value")),
    "list": list_nodes,
    "batch": batch,
    "watch": watch,
    "settings": settings,
    "setting": lambda c: getattr(held[c["of"]], "get_" + c["type"])(c["name"], c.get("default")),
    "register": lambda c: keep(c, client.register(c["name"], c["address"], **options(c, "weight", "tags", "meta", "ttl"))),
    "service": service,
    "deregister": lambda c: held[c["of"]].close(),
    "pick": pick,
    "lock": lambda c: lease(c, client.lock(c["name"], **wait_options(c, "ttl", "value"))),
    "with_lock": with_lock,
    "campaign": lambda c: lease(c, client.election(c["name"]).campaign(c["value"], **wait_options(c, "ttl"))),
    "leader": lambda c: getattr(client.election(c["name"]).leader(), "value", None),
    "observe": observe,
    "lost": lambda c: held[c["of"]].lost.is_set(),
    "await_lost": lambda c: held[c["of"]].lost.wait(),
    "release": lambda c: held[c["of"]].release(),
    "barrier": lambda c: client.barrier(c["name"], c["count"], **wait_options(c)),
    "push": lambda c: client.queue(c["name"]).push(value_in(c), **options(c, "delay", "timeout")),
    "claim": claim,
    "finish": lambda c: held[c["of"]].finish(),
    "retry": lambda c: held[c["of"]].retry(**options(c, "delay")),
    "fail": lambda c: held[c["of"]].fail(c["reason"]),
    "work": work,
    "stop": lambda c: stops[c["of"]].set(),
    "proceed": lambda c: permits[c["of"]].release(),
    "publish": lambda c: client.topic(c["name"]).publish(value_in(c), **options(c, "keep", "timeout")),
    "subscribe": subscribe,
    "fork": fork,
    "misuse": misuse,
    "limit_threads": limit_threads,
    "repeat": repeat,
    "memory": memory,
}


def run(c):
    try:
        emit(id=c["id"], value=COMMANDS[c["op"]](c))
    except Exception as error:
        if c.get("status") and isinstance(error, witan_kv.WitanError):
            emit(id=c["id"], value=f"{describe(error)['error']} {error.status}")
        elif c.get("causes"):
            emit(id=c["id"], value=[f"{type(cause).__name__}: {cause!r}" for cause in causes_of(error)])
        else:
            emit(id=c["id"], **describe(error))


def main():
    for text in sys.stdin:
        command = json.loads(text)
        if command.get("stoppable"):  # here, so that it exists before the next command runs
            stops[command["id"]] = threading.Event()
        if command.get("hold") or command["op"] == "with_lock":
            permits[command["id"]] = threading.Semaphore(0)
        threading.Thread(target=run, args=(command,), daemon=True).start()


if __name__ == "__main__":
    main()
