"""Takes locks with this library or with redis-py's Lock.

tools/benchmarks/README.md describes the drivers. One caller is a thread, and several are asyncio tasks.
"""

import asyncio
import itertools
import os
import random
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractAsyncContextManager, AbstractContextManager, ExitStack, contextmanager
from typing import Any

import redis
import redis.asyncio

from ticketing_locks import Locks

REDIS_LEASE = 30  # seconds
PAUSE = int(os.environ.get("BENCH_PAUSE_MS", "0")) / 1000
KEYS_PER_CALL = int(os.environ.get("BENCH_KEYS_PER_CALL", "1"))
RANDOM_PAUSE = int(os.environ.get("BENCH_RANDOM_MS", "0")) / 1000
IS_COLD = "BENCH_COLD" in os.environ

Hold = Callable[[str], AbstractContextManager[object]]
AsyncHold = Callable[[str], AbstractAsyncContextManager[object]]


def keys_of_call(key: str) -> list[str]:
    return [f"{key}:{number}" for number in range(KEYS_PER_CALL)]


def open_ticketing() -> tuple[Hold, AsyncHold]:
    locks = Locks()
    if KEYS_PER_CALL > 1:
        return lambda key: locks.hold(keys_of_call(key)), locks.hold
    return locks.hold, locks.hold


def open_redis() -> tuple[Hold, AsyncHold]:
    where: dict[str, Any] = {"host": "127.0.0.1", "port": int(os.environ["REDIS_PORT"])}
    where |= {"ssl": True, "ssl_ca_certs": os.environ["REDIS_CA"]}
    plain, awaited = redis.Redis(**where), redis.asyncio.Redis(**where)

    def hold_one(key: str) -> AbstractContextManager[object]:
        lock: AbstractContextManager[object] = plain.lock(key, timeout=REDIS_LEASE)
        return lock

    @contextmanager
    def hold_all(key: str) -> Iterator[None]:
        with ExitStack() as stack:
            for each in keys_of_call(key):
                stack.enter_context(hold_one(each))
            yield

    return hold_all if KEYS_PER_CALL > 1 else hold_one, lambda key: awaited.lock(key, timeout=REDIS_LEASE)


def with_new_keys(hold: Hold, hold_async: AsyncHold) -> tuple[Hold, AsyncHold]:
    numbers = itertools.count()
    return lambda key: hold(f"{key}:{next(numbers)}"), lambda key: hold_async(f"{key}:{next(numbers)}")


def repeat(hold: Hold, end: float) -> int:
    locks = 0
    while time.monotonic() < end:
        with hold("python"):
            locks += 1
        if PAUSE:
            time.sleep(PAUSE)
    return locks


async def repeat_async(hold: AsyncHold, key: str, end: float) -> int:
    locks = 0
    while time.monotonic() < end:
        async with hold(key):
            locks += 1
    return locks


async def repeat_at_random(hold: AsyncHold, key: str, end: float) -> int:
    locks = 0
    while time.monotonic() + (pause := random.expovariate(1 / RANDOM_PAUSE)) < end:
        await asyncio.sleep(pause)
        async with hold(key):
            locks += 1
            await asyncio.sleep(random.uniform(0.001, 0.005))
    return locks


async def hold_once(hold: AsyncHold, key: str, _end: float) -> int:
    async with hold(key):
        return 1


async def repeat_in_tasks(hold: AsyncHold, callers: int, end: float) -> int:
    keys = [os.environ.get("BENCH_KEY", f"python-{caller}") for caller in range(callers)]
    task = hold_once if IS_COLD else repeat_at_random if RANDOM_PAUSE else repeat_async
    return sum(await asyncio.gather(*(task(hold, key, end) for key in keys)))


def open_system() -> tuple[Hold, AsyncHold]:
    holds = {"ticketing": open_ticketing, "redis": open_redis}[sys.argv[1]]()
    return with_new_keys(*holds) if "BENCH_NEW_KEYS" in os.environ else holds


def main() -> None:
    hold, hold_async = open_system()
    loop = asyncio.new_event_loop()
    for line in sys.stdin:
        callers, milliseconds = map(int, line.split())
        if IS_COLD:
            hold, hold_async = open_system()
        end = time.monotonic() + milliseconds / 1000
        if callers == 1:
            print(repeat(hold, end), flush=True)
        else:
            print(loop.run_until_complete(repeat_in_tasks(hold_async, callers, end)), flush=True)


if __name__ == "__main__":
    main()
