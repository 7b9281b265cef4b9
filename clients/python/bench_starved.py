"""Holds many locks for internal/test/starved, which describes the commands. The argument is "threads" or "asyncio"."""

import asyncio
import ctypes
import itertools
import os
import random
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from ticketing_locks import Error, Handle, Locks

IS_ASYNC = sys.argv[1] == "asyncio"
THREADS = 200
CHECK_INTERVAL = 0.5  # seconds
WORK_STEP = 0.005  # seconds
HOUR = 3600
HOT_KEYS = 16
LONGEST_NAP = 50e-6  # seconds

locks = Locks()
loop = asyncio.new_event_loop()
numbers = itertools.count()
held: list[Handle] = []
least_left: list[float] = []  # the result of each check since the last answer


def check() -> None:
    least_left.append(min((handle.remaining for handle in held), default=HOUR))


def keep_checking() -> None:
    while True:
        time.sleep(CHECK_INTERVAL)
        check()


def compute(seconds: float) -> None:
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        pass


async def compute_in_steps() -> None:
    while True:
        compute(WORK_STEP)
        await asyncio.sleep(0)


def keep_blocking(milliseconds: int) -> None:
    sleep_with_gil = ctypes.PyDLL(None).usleep
    while True:
        sleep_with_gil(milliseconds * 1000)


def new_key() -> str:
    return f"order:{os.getpid()}:{next(numbers)}"


def hot_key() -> str:
    return f"hot:{next(numbers) % HOT_KEYS}"


def call(command: str) -> bool:
    """Report whether the call has succeeded."""
    try:
        if command in ("hold", "gather"):
            held.append(locks.acquire(new_key(), maximum=HOUR))
            return True
        if command == "contend":
            with locks.hold(hot_key()) as lock:
                lock.sleep(random.uniform(0, LONGEST_NAP))
            return True
        with locks.hold(new_key(), wait=0) if command == "try" else locks.hold(new_key()):
            return True
    except Error:
        return False


async def call_async(command: str) -> bool:
    try:
        if command in ("hold", "gather"):
            held.append(await locks.acquire_async(new_key(), maximum=HOUR))
            return True
        if command == "contend":
            async with locks.hold(hot_key()):
                await asyncio.sleep(random.uniform(0, LONGEST_NAP))
            return True
        async with locks.hold(new_key(), wait=0) if command == "try" else locks.hold(new_key()):
            return True
    except Error:
        return False


def in_threads(command: str, count: int) -> list[bool]:
    if command == "hold":
        return [call(command) for _ in range(count)]
    with ThreadPoolExecutor(THREADS) as pool:
        return list(pool.map(call, [command] * count))


async def in_tasks(command: str, count: int) -> list[bool]:
    if command == "hold":
        return [await call_async(command) for _ in range(count)]
    return await asyncio.gather(*(call_async(command) for _ in range(count)))


def start_worker() -> None:
    if IS_ASYNC:
        asyncio.run_coroutine_threadsafe(compute_in_steps(), loop)
    else:
        threading.Thread(target=compute, args=[HOUR], daemon=True).start()


def run(command: str, count: int) -> list[bool]:
    """Return whether each call has succeeded."""
    if command == "work":
        for _ in range(count):
            start_worker()
        return []
    if command == "block":
        threading.Thread(target=keep_blocking, args=[count], daemon=True).start()
        return []
    if IS_ASYNC:
        return asyncio.run_coroutine_threadsafe(in_tasks(command, count), loop).result()
    return in_threads(command, count)


def main() -> None:
    threading.Thread(target=keep_checking, daemon=True).start()
    threading.Thread(target=loop.run_forever, daemon=True).start()
    for line in sys.stdin:
        command, count = line.split()
        results = run(command, int(count))
        check()
        lost = sum(handle.lost for handle in held)
        print(results.count(False), lost, int(min(least_left) * 1000), flush=True)
        least_left.clear()
    os._exit(0)


if __name__ == "__main__":
    main()
