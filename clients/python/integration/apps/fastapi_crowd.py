"""A FastAPI application whose answers say when each request had its lock. TestFastAPIThroughKilledLeader runs it."""

import asyncio
import time

from fastapi import FastAPI

from ticketing_locks import Locks

app = FastAPI()
locks = Locks()


@app.post("/orders/{order_id}")
async def ship(order_id: str):
    async with locks.hold(f"order-{order_id}", wait=120, lease=60) as lock:
        began = time.monotonic_ns()
        await asyncio.sleep(0.005)
        return {"key": lock.key, "token": lock.token, "began": began, "ended": time.monotonic_ns()}
