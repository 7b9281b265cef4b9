"""A FastAPI application whose background task runs on only one instance."""

import asyncio
import logging
import os
from contextlib import asynccontextmanager

import provider
from fastapi import FastAPI

from ticketing_locks import Locks

locks = Locks()


async def process_outbox(lock):
    """Work until the task is cancelled, and then clean up for as long as the test wants."""
    with provider.recorded("outbox"):
        try:
            await asyncio.Event().wait()
        finally:
            await provider.call_async("clean-up")


@asynccontextmanager
async def lifespan(app):
    task = asyncio.create_task(locks.elect_async("outbox", process_outbox))
    task.add_done_callback(report_end)
    yield
    task.cancel()
    await asyncio.wait([task])


def report_end(task):
    if not task.cancelled():
        logging.error("the background task has ended", exc_info=task.exception())


app = FastAPI(lifespan=lifespan)


@app.post("/")
async def ready():
    return os.getpid()
