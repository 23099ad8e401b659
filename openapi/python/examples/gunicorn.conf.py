import os
import sys
from typing import Any

from witan_kv import Client

bind = f"127.0.0.1:{os.environ['PORT']}"
workers = 2
graceful_timeout = 40  # longer than a job


def when_ready(server: Any) -> None:
    server.witan = Client()
    server.witan.register("shop", bind)


def on_exit(server: Any) -> None:
    server.witan.close()


def worker_exit(server: Any, worker: Any) -> None:
    if "flask_app" in sys.modules:  # the master may run this hook too
        sys.modules["flask_app"].shut_down()
