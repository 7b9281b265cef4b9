"""A FastAPI application whose answers say when each request had its lock. TestFastAPIThroughKilledLeader runs it."""

import asyncio
import time

from fastapi import FastAPI

from ticketing_locks import Locks, _claim, _tenure, _transport

# The library warns of slow answers, which a starved machine causes too. So it gets slow timers, as the cluster does.
SLOWDOWN = 20
_transport.FIRST_TIMEOUT *= SLOWDOWN
_claim.FIRST_REPORT *= SLOWDOWN
_tenure.RELEASE_WAIT *= SLOWDOWN

app = FastAPI()
locks = Locks()


@app.post("/orders/{order_id}")
async def ship(order_id: str):
    async with locks.hold(f"order-{order_id}", wait=120, lease=60) as lock:
        began = time.monotonic_ns()
        await asyncio.sleep(0.005)
        return {"key": lock.key, "token": lock.token, "began": began, "ended": time.monotonic_ns()}
