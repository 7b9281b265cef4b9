"""Uses handles, and releases a lost one, which sends two new marks since commit 22365ad0. Never edit it."""

import asyncio
import threading

import ticketing_locks as tl

locks = tl.Locks(name="python")

handle = locks.acquire("python", maximum=None, wait=30, note="first")
handle.check()
assert [holder.note for holder in locks.holders("python")] == ["first"]
handle.release()
handle.release()  # it does nothing


async def use_async() -> None:
    second = await locks.acquire_async("python", maximum=60, wait=0)
    assert second.token > handle.token
    await second.release_async()


asyncio.run(use_async())

lost = threading.Event()
forgotten = locks.acquire("python", maximum=1, wait=0, lease=60)
forgotten.on_lost(lost.set)
assert lost.wait(30)
try:
    forgotten.release()
except tl.LockLost:
    locks.acquire("python", maximum=60, wait=30).release()  # long before the lease ends
    print("ok")
