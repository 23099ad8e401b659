"""Run with: PORT=8080 uvicorn fastapi_app:app --port 8080"""

import asyncio
import os
from contextlib import asynccontextmanager
from typing import AsyncIterator
from urllib.request import urlopen

from fastapi import FastAPI
from witan_kv.aio import Client, Job


def color() -> str:
    return str(app.state.settings.get_str("color", "blue"))


async def call_webhook(job: Job) -> None:
    response = await asyncio.to_thread(urlopen, job.value, color().encode(), 30)
    response.close()


@asynccontextmanager
async def lifespan(app: FastAPI) -> AsyncIterator[None]:
    async with Client() as c:
        app.state.settings = await c.settings("/shop")
        stop = asyncio.Event()
        worker = asyncio.create_task(c.queue("webhooks").work(call_webhook, max_tries=3, stop=stop))
        async with c.register("shop", f"127.0.0.1:{os.environ['PORT']}"):
            yield  # until SIGTERM
            stop.set()
        await worker  # the running job finishes before the client closes


app = FastAPI(lifespan=lifespan)


@app.get("/")
async def index() -> str:
    return color()
