"""Uses the library with YAML, TOML, and the green threads that the argument names. See ../install/python-ecosystem.sh."""

import sys

if sys.argv[1] == "eventlet":
    import eventlet as green
    green.monkey_patch()
else:
    import gevent as green
    import gevent.monkey
    gevent.monkey.patch_all()

import queue
import threading
import tomllib
import unittest

import tomlkit
import yaml

import witan_kv


class Ecosystem(unittest.TestCase):
    def setUp(self):
        self.reports = queue.Queue()
        self.c = witan_kv.Client(on_error=self.reports.put)
        self.addCleanup(self.c.close)
        self.name = f"{sys.argv[1]}-{self._testMethodName}"
        self.key = "/" + self.name

    def test_lock_is_handed_over(self):
        with self.c.lock(self.name) as first:
            waiter = green.spawn(self.c.lock, self.name)
            self.assertFalse(first.lost.wait(0.1))
        second = waiter.wait() if sys.argv[1] == "eventlet" else waiter.get()
        self.assertGreater(second.token, first.token)

    def test_close_ends_a_wait(self):
        events = self.c.watch(self.key)
        threading.Timer(0.1, self.c.close).start()
        self.assertRaises(witan_kv.ClosedError, next, events)

    def test_worker_survives_a_green_timeout(self):
        stop = threading.Event()

        def handle(job):
            if job.attempt == 1:
                with green.Timeout(0.01):
                    green.sleep(60)
            stop.set()

        self.c.queue(self.name).push("job")
        self.c.queue(self.name).work(handle, stop=stop)
        self.assertIsInstance(self.reports.get_nowait().__cause__, green.Timeout)

    def test_yaml(self):
        changes = queue.Queue()
        self.c.set(self.key, "\ufeffports: {80: web}\nsince: 2024-01-01\n2024-12-25: closed\nlimit: .nan\n")
        settings = self.c.settings_file(self.key, parse=yaml.safe_load, on_change=lambda s: changes.put(s.snapshot()))
        self.assertEqual(settings.get_str("ports/80"), "web")
        self.c.set(self.key, "ports: {80: web}\nsince: 2025-01-01\n2024-12-25: closed\nlimit: .nan\n")
        self.assertEqual(changes.get()["since"].year, 2025)
        for broken in ('password: "hunter2', "- hunter2", "", "loop: &loop [*loop]"):
            self.c.set(self.key, broken)
            error = self.reports.get()
            self.assertIsInstance(error, witan_kv.InvalidValueError)
            self.assertNotIn("hunter2", str(error))

    def test_toml(self):
        self.c.set(self.key, '\ufeffopen = true\r\n[db]\r\nport = 5432\r\nhosts = ["a"]\r\n')
        for parse in (tomllib.loads, tomlkit.parse):
            settings = self.c.settings_file(self.key, parse=parse)
            self.assertEqual(settings.get_int("db/port"), 5432)
            self.assertEqual(settings.get_str("db/hosts/0"), "a")
            self.assertIs(settings.get_bool("open"), True)
            self.assertEqual(settings.snapshot(), {"open": True, "db": {"port": 5432, "hosts": ["a"]}})


unittest.main(argv=sys.argv[:1])
