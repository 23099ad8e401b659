"""Run with: PORT=8080 gunicorn flask_app:app"""

import threading
from urllib.request import urlopen

from flask import Flask
from witan_kv import Client, Job

app = Flask(__name__)
client = Client()  # each worker process imports this file, and so has its own
settings = client.settings("/shop")
stop = threading.Event()


@app.get("/")
def color() -> str:
    return settings.get_str("color", "blue")


def call_webhook(job: Job) -> None:
    urlopen(job.value, color().encode(), timeout=30).close()


def work() -> None:
    client.queue("webhooks").work(call_webhook, max_tries=3, stop=stop)


def shut_down() -> None:
    stop.set()
    worker.join()  # the running job finishes before the client closes
    client.close()


worker = threading.Thread(target=work)
worker.start()
