"""Holds many locks for internal/test/starved, which describes the commands. The argument is "threads" or "asyncio"."""

import asyncio
import os
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from ticketing_locks import Error, Handle, Locks

THREADS = 200
CHECK_INTERVAL = 0.5  # seconds
HOUR = 3600

locks = Locks()
held: list[Handle] = []
least_left: list[float] = []  # the result of each check since the last answer


def check() -> None:
    least_left.append(min((handle.remaining for handle in held), default=HOUR))


def keep_checking() -> None:
    while True:
        time.sleep(CHECK_INTERVAL)
        check()


def call(command: str, number: int) -> bool:
    """Report whether the call has succeeded."""
    try:
        if command == "hold":
            held.append(locks.acquire(f"shard:{number}", maximum=HOUR))
            return True
        with locks.hold(f"order:{number}", wait=0) if command == "try" else locks.hold(f"order:{number}"):
            return True
    except Error:
        return False


async def call_async(command: str, number: int) -> bool:
    try:
        if command == "hold":
            held.append(await locks.acquire_async(f"shard:{number}", maximum=HOUR))
            return True
        async with locks.hold(f"order:{number}", wait=0) if command == "try" else locks.hold(f"order:{number}"):
            return True
    except Error:
        return False


def in_threads(command: str, count: int) -> list[bool]:
    if command == "hold":
        return [call(command, number) for number in range(count)]
    with ThreadPoolExecutor(THREADS) as pool:
        return list(pool.map(lambda number: call(command, number), range(count)))


async def in_tasks(command: str, count: int) -> list[bool]:
    if command == "hold":
        return [await call_async(command, number) for number in range(count)]
    return await asyncio.gather(*(call_async(command, number) for number in range(count)))


def main() -> None:
    threading.Thread(target=keep_checking, daemon=True).start()
    loop = asyncio.new_event_loop()
    for line in sys.stdin:
        command, count = line.split()
        if sys.argv[1] == "asyncio":
            results = loop.run_until_complete(in_tasks(command, int(count)))
        else:
            results = in_threads(command, int(count))
        check()
        lost = sum(handle.lost for handle in held)
        print(results.count(False), lost, int(min(least_left) * 1000), flush=True)
        least_left.clear()
    os._exit(0)


if __name__ == "__main__":
    main()
