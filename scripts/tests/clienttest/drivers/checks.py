"""What python_checks.py and asyncio_checks.py share. They use the member in $WITANCTL_ENDPOINTS."""

import contextlib
import json
import os
import socket
import threading
import time
import uuid
from urllib.parse import urlsplit
from urllib.request import ProxyHandler, Request, build_opener

MEMBER = os.environ["WITANCTL_ENDPOINTS"]

# Only a broken library takes this long. It is far below LONG_TTL, so that no check passes because a lease has expired.
LIMIT = 60
LONG_TTL = 600


def new_name():
    return uuid.uuid4().hex


def api(path, method="GET"):
    with build_opener(ProxyHandler({})).open(Request(MEMBER + path, method=method), timeout=LIMIT) as response:
        return json.load(response)


def line_of(lock):
    """Returns the numbers of holders and of waiters."""
    fields = api("/v2/locks/" + lock)
    return fields["holderCount"], fields["waiterCount"]


def jobs_of(queue):
    return [(job["state"], job["tries"]) for job in api(f"/v2/queues/{queue}/jobs")["jobs"]]


def until(condition):
    deadline = time.monotonic() + LIMIT
    while not condition():
        assert time.monotonic() < deadline, "the condition has not come true"
        time.sleep(0.01)


class Proxy:
    """Stands in front of the member, and holds back the response to the first request that begins with the prefix."""

    def __init__(self, prefix):
        self.caught = threading.Event()
        self.deliver = threading.Event()
        self._prefix = prefix.encode()
        self._listener = socket.create_server(("127.0.0.1", 0))
        self.url = "http://127.0.0.1:%d" % self._listener.getsockname()[1]
        threading.Thread(target=self._accept, daemon=True).start()

    def _accept(self):
        member = urlsplit(MEMBER)
        while True:
            near = self._listener.accept()[0]
            far = socket.create_connection((member.hostname, member.port))
            marked = threading.Event()
            threading.Thread(target=self._requests, args=(near, far, marked), daemon=True).start()
            threading.Thread(target=self._responses, args=(far, near, marked), daemon=True).start()

    def _requests(self, near, far, marked):
        with near, contextlib.suppress(OSError):
            while data := near.recv(65536):
                if data.startswith(self._prefix) and not self.caught.is_set():
                    marked.set()
                far.sendall(data)
        with contextlib.suppress(OSError):
            far.shutdown(socket.SHUT_RDWR)

    def _responses(self, far, near, marked):
        with far, contextlib.suppress(OSError):
            while data := far.recv(65536):
                if marked.is_set():
                    self.caught.set()
                    self.deliver.wait()
                near.sendall(data)
