"""A FastAPI application of which only one instance may run."""

import signal
from contextlib import asynccontextmanager

from fastapi import FastAPI

from ticketing_locks import Locks

locks = Locks()


@asynccontextmanager
async def lifespan(app):
    async with locks.hold("scheduler") as lock:
        lock.on_lost(lambda: signal.raise_signal(signal.SIGTERM))
        yield


app = FastAPI(lifespan=lifespan)


@app.post("/")
async def ready():
    return True
