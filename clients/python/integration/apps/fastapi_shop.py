"""A FastAPI application with asynchronous SQLAlchemy on PostgreSQL."""

import asyncio
import logging
import os
from typing import Annotated

import provider
from fastapi import Depends, FastAPI
from fastapi.responses import JSONResponse, StreamingResponse
from sqlalchemy.ext.asyncio import async_sessionmaker, create_async_engine
from tables import Account

from ticketing_locks import Held, Lock, LockLost, Locks, Unavailable, current_lock, fence

app = FastAPI()
LOCK_WAIT = float(os.environ.get("LOCK_WAIT", "2"))  # seconds
locks = Locks()
Session = async_sessionmaker(create_async_engine(os.environ["DATABASE_URL"]), expire_on_commit=False)
guard = fence.PostgreSQL(frozen_after=None)


async def order_lock(order_id: str):
    async with locks.hold(f"order-{order_id}", wait=LOCK_WAIT) as lock:
        yield lock


@app.post("/orders/{order_id}/ship")
async def ship(order_id: str, lock: Annotated[Lock, Depends(order_lock, scope="function")]):
    await provider.call_async(order_id)
    return {"token": lock.token}


@app.exception_handler(Held)
@app.exception_handler(Unavailable)
@app.exception_handler(LockLost)
async def lock_failed(request, error):
    logging.getLogger(__name__).warning("%s", error)  # it names your hosts, so keep it out of the response
    return JSONResponse({"detail": "try again later", "key": error.key}, status_code=503)


@app.post("/orders/{order_id}/key", dependencies=[Depends(order_lock, scope="function")])
def key():
    return current_lock().key


def order_lock_in_thread(order_id: str):
    with locks.hold(f"order-{order_id}") as lock:
        yield lock


@app.post("/orders/{order_id}/pack")
def pack(order_id: str, lock: Annotated[Lock, Depends(order_lock_in_thread, scope="function")]):
    provider.call(order_id)
    return {"token": lock.token}


@app.post("/orders/{order_id}/bill")
@locks.hold(lambda order_id: f"order-{order_id}")
async def bill(order_id: str):
    await provider.call_async(order_id)
    return {"token": current_lock().token}


@app.post("/wallets/{account_id}/deposit")
async def deposit(account_id: int):
    async with locks.hold(f"wallet-{account_id}", wait=LOCK_WAIT) as lock:
        amount = await provider.call_async(account_id)
        async with Session.begin() as session:
            await guard.check_async(session, lock)
            account = await session.get(Account, account_id)
            account.balance += amount
    return {"balance": account.balance}


async def rows(order_id):
    while True:
        yield f"{await provider.call_async(order_id)}\n"
        await asyncio.sleep(0.05)


@app.post("/orders/{order_id}/export")
async def export(order_id: str):
    async def locked_rows():
        async with locks.hold(f"order-{order_id}"):
            async for row in rows(order_id):
                yield row

    return StreamingResponse(locked_rows())


@app.post("/orders/{order_id}/export-after-release")
@locks.hold(lambda order_id: f"order-{order_id}")
async def export_after_release(order_id: str):
    """A mistake: the rows would be produced after the release."""
    return StreamingResponse(rows(order_id))
