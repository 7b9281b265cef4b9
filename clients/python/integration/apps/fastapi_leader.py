"""A FastAPI application whose background task runs on only one instance."""

import asyncio
import logging
import os
from contextlib import asynccontextmanager

import provider
from fastapi import FastAPI

from ticketing_locks import Locks

locks = Locks()


async def process_outbox():
    """Work until the task is cancelled, and then clean up for as long as the test wants."""
    with provider.recorded("outbox"):
        try:
            await asyncio.Event().wait()
        finally:
            await provider.call_async("clean-up")


async def run_while_active(stopping):
    while not stopping.is_set():
        try:
            async with locks.hold("outbox"):
                await process_outbox()  # is cancelled if the lock is lost
        except Exception:
            logging.exception("the background task has stopped")
        await asyncio.sleep(1)


@asynccontextmanager
async def lifespan(app):
    stopping = asyncio.Event()
    task = asyncio.create_task(run_while_active(stopping))
    yield
    stopping.set()  # keeps the loop from starting the work again
    task.cancel()
    await asyncio.wait([task])


app = FastAPI(lifespan=lifespan)


@app.post("/")
async def ready():
    return os.getpid()
