"""Checks of what only the synchronous Python client has. ../python_test.go runs them."""

import faulthandler
import itertools
import logging
import signal
import socket
import ssl
import subprocess
import sys
import threading
import types
import unittest
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

import witan_kv
from checks import LIMIT, LONG_TTL, Proxy, api, jobs_of, line_of, new_name, until


class Flag:
    """A stop that has nothing but is_set, because waiting on a stop would deadlock a signal handler."""

    def __init__(self):
        self.value = False

    def is_set(self):
        return self.value


class Check(unittest.TestCase):
    def setUp(self):
        faulthandler.dump_traceback_later(5 * LIMIT, exit=True)
        self.reports = []
        self.name = new_name()
        self.stop = Flag()
        self.background = ThreadPoolExecutor(16).submit
        self.c = self.connect()

    def connect(self, *endpoints, **options):
        client = witan_kv.Client(*endpoints, on_error=self.reports.append, **options)
        self.addCleanup(client.close)
        return client


class Stops(Check):
    def waits(self):
        c, name, stop = self.c, self.name, self.stop
        return [
            lambda: c.lock(name, stop=stop),
            lambda: c.election(name).campaign("v", stop=stop),
            lambda: c.queue(name).claim(stop=stop),
            lambda: c.barrier(name, 2, stop=stop),
        ]

    def test_stop_ends_waits_but_no_lease_and_no_write(self):
        held = [self.c.lock(self.name, stop=self.stop), self.c.election(self.name).campaign("v", stop=self.stop)]
        waits = [self.background(wait) for wait in self.waits()]
        until(lambda: line_of(self.name) == (1, 1))
        self.stop.value = True
        for wait in waits:
            self.assertRaises(witan_kv.StoppedError, wait.result, LIMIT)
        until(lambda: line_of(self.name) == (1, 0))
        self.c.batch([held[0].check, held[1].check, {"op": "set", "key": "/" + self.name, "value": "v"}])
        for lease in held:
            lease.release()
        self.assertEqual(self.reports, [])

    def test_earlier_stop_takes_nothing(self):
        self.c.queue(self.name).push("job")
        self.stop.value = True
        for wait in self.waits():
            self.assertRaises(witan_kv.StoppedError, wait)
        self.c.queue(self.name).work(self.fail, stop=self.stop)
        self.assertEqual(jobs_of(self.name), [("ready", 0)])

    def test_stop_releases_a_grant_on_its_way(self):
        proxy = Proxy("POST /v2/locks/")
        wait = self.background(self.connect(proxy.url).lock, self.name, ttl=LONG_TTL, stop=self.stop)
        self.assertTrue(proxy.caught.wait(LIMIT))
        self.stop.value = True
        self.assertRaises(witan_kv.StoppedError, wait.result, LIMIT)
        self.assertEqual(line_of(self.name), (0, 0))

    def test_ctrl_c_hands_back_a_job_on_its_way(self):
        def interrupt():
            proxy.caught.wait(LIMIT)
            signal.pthread_kill(threading.main_thread().ident, signal.SIGINT)

        signal.signal(signal.SIGINT, signal.default_int_handler)
        self.c.queue(self.name).push("job")
        proxy = Proxy("POST /v2/queues/")
        self.background(interrupt)
        self.assertRaises(KeyboardInterrupt, self.connect(proxy.url).queue(self.name).work, self.fail, ttl=LONG_TTL)
        self.assertEqual(jobs_of(self.name), [("ready", 0)])

    def test_grant_after_the_stop_is_released(self):
        holder = self.c.lock(self.name)
        with mock.patch("witan_kv._stop.CHECK_INTERVAL", LONG_TTL):  # so that the grant arrives first
            wait = self.background(self.c.lock, self.name, ttl=LONG_TTL, stop=self.stop)
            until(lambda: line_of(self.name) == (1, 1))
            self.stop.value = True
            holder.release()
            self.assertRaises(witan_kv.StoppedError, wait.result, LIMIT)
        self.assertEqual(line_of(self.name), (0, 0))

    def test_stop_and_close_end_iterators(self):
        def feeds(**options):
            leaders = self.c.election(self.name).observe(**options)
            next(leaders)
            return [self.c.watch("/" + self.name, **options), self.c.topic(self.name).subscribe(**options), leaders]

        closed = feeds()
        reads = [self.background(list, feed) for feed in feeds(stop=self.stop) + closed]
        until(lambda: all(read.running() for read in reads))
        self.stop.value = True
        for feed in closed:
            feed.close()
        self.assertEqual([read.result(LIMIT) for read in reads], [[]] * 6)

    def test_stop_saves_the_last_message_and_close_does_not(self):
        topic = self.c.topic(self.name)
        stopped, closed = topic.subscribe("stopped", stop=self.stop), topic.subscribe("closed")
        for value in "12":
            topic.publish(value)
        self.assertEqual([next(stopped).value, next(closed).value], ["1", "1"])
        self.stop.value = True
        closed.close()
        self.assertEqual(list(stopped) + list(closed), [])
        self.assertEqual([next(topic.subscribe(name)).value for name in ("stopped", "closed")], ["2", "1"])


class EveryLine(Check):
    def interrupt_at(self, step, handler, program):
        """Runs program, with a signal before the given line of all that it executes. Reports whether it got there."""
        steps = itertools.count()
        delivered = []

        def trace(frame, event, argument):
            if event == "line" and next(steps) == step:
                delivered.append(f"{frame.f_code.co_filename}:{frame.f_lineno}")
                signal.raise_signal(signal.SIGTERM)
            return trace if is_traced(frame) else None

        def is_traced(frame):  # parsing a response takes thousands of lines, and holds no lock
            return any(part in frame.f_code.co_filename for part in ("witan_kv/", "threading.py"))

        signal.signal(signal.SIGTERM, handler)
        sys.settrace(trace)
        try:
            program()
        except (witan_kv.ClosedError, witan_kv.LeaseLostError, witan_kv.OutcomeUnknownError):
            self.assertTrue(delivered)
        finally:
            sys.settrace(None)
        return bool(delivered)

    def test_close_at_every_line(self):
        def program():
            c.get("/" + self.name)
            with c.lock(new_name()) as lease:
                lease.lost.wait(0.001)

        self.c.set("/" + self.name, "v")
        for step in itertools.count():
            faulthandler.dump_traceback_later(LIMIT, exit=True)  # it shows a deadlock
            c = self.connect(timeout=3)
            name = new_name()
            c.lock(name, ttl=LONG_TTL)
            lines = []
            if not self.interrupt_at(step, lambda *_: (c.close(), lines.append(line_of(name))), program):
                break
            self.assertEqual(lines, [(0, 0)], f"step {step}")
        self.assertGreater(step, 300)


class Signals(Check):
    def test_close_while_the_logger_is_locked(self):
        c = witan_kv.Client(timeout=LONG_TTL)
        with self.assertLogs("witan_kv") as logs:
            with c.lock(self.name, ttl=LONG_TTL), logging.getLogger("witan_kv").handlers[0].lock:
                c.close()
                self.assertEqual(line_of(self.name), (0, 0))
            until(lambda: logs.output)
        self.assertIn("was in use", logs.output[0])

    def test_close_just_before_a_thread_starts(self):
        def close_and_start(thread):
            self.c.close()
            start(thread)

        start = threading.Thread.start
        with mock.patch("threading.Thread.start", close_and_start):
            self.assertRaises(witan_kv.ClosedError, self.c.lock, self.name)

    def test_close_at_exit(self):
        program = "import atexit, sys, witan_kv; c = witan_kv.Client(); atexit.register(c.close); c.lock(sys.argv[1], ttl=600)"
        result = subprocess.run([sys.executable, "-Bc", program, self.name], capture_output=True, timeout=LIMIT)
        self.assertEqual((result.returncode, result.stderr, line_of(self.name)), (0, b"", (0, 0)))

    def test_close_without_new_threads(self):
        with self.c.lock(self.name, ttl=LONG_TTL), mock.patch("threading.Thread.start", side_effect=RuntimeError):
            self.c.close()
        self.assertEqual(line_of(self.name), (0, 0))
        self.assertEqual(list(map(type, self.reports)), [witan_kv.LeaseLostError])


class Pauses(Check):
    def test_a_poll_pauses_briefly_for_a_failover_and_longer_for_an_outage(self):
        feed = self.c.watch("/" + self.name)
        with (
            mock.patch("witan_kv._session.Session.send", side_effect=witan_kv.UnavailableError("it is down")),
            mock.patch("witan_kv._scope.Scope.sleep", side_effect=[None] * 4 + [InterruptedError]) as sleep,
            mock.patch("random.uniform", return_value=1),
        ):
            self.assertRaises(InterruptedError, next, feed)
        self.assertEqual([call.args[0] for call in sleep.call_args_list], [0.1, 0.4, 0.8, 1.6, 3.0])


class Mistakes(Check):
    def test_exit_ends_work_and_returns_the_job(self):
        queue = self.c.queue(self.name)
        queue.push("job")
        for kind in (KeyboardInterrupt, SystemExit, type("Shutdown", (BaseException,), {})):
            self.assertRaises(kind, queue.work, mock.Mock(side_effect=kind), ttl=LONG_TTL, timeout=0)
            self.assertEqual(jobs_of(self.name)[0][0], "ready")
        self.assertEqual(self.reports, [])

    def test_only_a_forgotten_job_is_an_error(self):
        queue = self.c.queue(self.name)
        queue.push("job")
        with self.assertRaises(ZeroDivisionError), queue.claim():
            1 / 0
        with queue.claim() as job:
            job.retry()
        with queue.claim() as job:
            job.release()
        with self.assertRaisesRegex(witan_kv.WitanError, job.id + ".*without finish"), queue.claim():
            pass
        self.assertEqual(jobs_of(self.name), [("ready", 4)])
        with queue.claim() as job:
            job.finish()
        self.assertEqual(self.reports, [])

    def test_getaddrinfo_with_the_parameters_of_eventlet(self):
        original = socket.getaddrinfo
        with mock.patch("socket.getaddrinfo", lambda host, port, family=0, socktype=0: original(host, port, family, socktype)):
            self.c.set("/" + self.name, "v")
        self.assertEqual(api("/v2/keys/" + self.name)["node"]["value"], "v")

    def test_parser_errors_hold_nothing_of_the_file(self):
        for body, parse in ((b"hunter2", float), (b"hunter2", sys.exit), (b"hunter2\xff", dict), (b'{"hunter2"', None)):
            self.c.set("/" + self.name, body)
            with self.assertRaises(witan_kv.InvalidValueError) as caught:
                self.c.settings_file("/" + self.name, parse=parse)
            self.assertNotIn("hunter2", repr(caught.exception))
            self.assertEqual((caught.exception.__cause__, caught.exception.__context__), (None, None))

    def test_parser_may_return_any_mapping(self):
        self.c.set("/" + self.name, "5432")
        port = type("Port", (int,), {})
        view = types.MappingProxyType
        settings = self.c.settings_file("/" + self.name, parse=lambda text: view({"db": [view({"port": port(text)})]}))
        self.assertEqual(settings.get_int("db/0/port"), 5432)
        self.assertEqual(settings.snapshot(), {"db": [{"port": 5432}]})

    def test_refusal_does_not_hide_a_certificate_error(self):
        untrusted = ssl.SSLCertVerificationError("certificate verify failed")
        untrusted.reason = "CERTIFICATE_VERIFY_FAILED"
        addresses = socket.getaddrinfo("127.0.0.1", 1, type=socket.SOCK_STREAM) * 2
        for failures in itertools.permutations([untrusted, ConnectionRefusedError()]):
            with mock.patch("socket.getaddrinfo", return_value=addresses), mock.patch("ssl.SSLSocket.connect", side_effect=failures):
                self.assertRaises(witan_kv.CertificateError, self.connect("https://localhost:1").get, "/k")


unittest.main()
