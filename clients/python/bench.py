"""Measures the waits of processes on one key beside redis-py's Lock, and how fast waiting tasks drain.

cmd/peers/python.sh runs it.
"""

import asyncio
import math
import multiprocessing
import statistics
import sys
import time
from collections.abc import Callable
from contextlib import AbstractContextManager

import redis

from ticketing_locks import Locks

WORKERS = 16
WORK_SECONDS = 0.005  # inside the lock, and again between two turns
CROWDS = (64, 900)  # tasks of one process that wait for one key
SYSTEMS = {"Ticketing": None, "redis-py, default (polls every 100 ms)": 0.1, "redis-py, polls every 1 ms": 0.001}


def connect(poll: float | None) -> Callable[[], AbstractContextManager[object]]:
    if poll is None:
        locks = Locks(sys.argv[1])
        return lambda: locks.hold("bench")
    client = redis.Redis.from_url("redis://" + sys.argv[2])
    return lambda: client.lock("bench", timeout=15, sleep=poll)


def worker(poll: float | None, start: float, end: float) -> list[float]:
    """Return the waits that end after the start. That includes the last one, so a starved worker counts."""
    hold, waits = connect(poll), []
    while (began := time.monotonic()) < end:
        with hold():
            if (granted := time.monotonic()) > start:
                waits.append(granted - began)
            time.sleep(WORK_SECONDS)
        time.sleep(WORK_SECONDS)
    return waits


def measure(poll: float | None, seconds: float) -> list[float]:
    with multiprocessing.get_context("fork").Pool(WORKERS) as pool:
        start = time.monotonic() + seconds / 5
        results = pool.starmap(worker, [(poll, start, start + seconds)] * WORKERS, chunksize=1)
        elapsed = time.monotonic() - start
    waits = sorted(wait for result in results for wait in result)
    return [len(waits) / elapsed, *(1000 * waits[math.ceil(len(waits) * part) - 1] for part in (0.5, 0.99, 1))]


async def drain(tasks: int) -> tuple[float, float]:
    """Let tasks queue behind a holder. Return the seconds and the processor time from its release to their end."""
    locks, go = Locks(sys.argv[1]), asyncio.Event()

    async def work() -> None:
        await go.wait()
        async with locks.hold("drain"):
            pass

    crowd = asyncio.gather(*(work() for _ in range(tasks)))
    async with locks.hold("drain"):
        go.set()
        await asyncio.sleep(0)  # each task starts its wait
        await asyncio.sleep(0.1)
        began, used = time.monotonic(), time.process_time()
    await crowd
    return time.monotonic() - began, time.process_time() - used


def measure_drain(tasks: int) -> list[float]:
    """Repeat a small crowd, so that each figure covers about as many locks."""
    runs = [asyncio.run(drain(tasks)) for _ in range(max(CROWDS) // tasks)]
    seconds, processor = map(sum, zip(*runs, strict=True))
    return [tasks * len(runs) / seconds, 1e6 * processor / (tasks * len(runs))]


def print_table(headings: list[str], rounds: list[dict[str, list[float]]]) -> None:
    print("|", " | ".join(headings), "|")
    print("| --- |" + " ---: |" * (len(headings) - 1))
    for name in rounds[0]:
        columns = zip(*(figures[name] for figures in rounds), strict=True)
        print("|", name, *(f"| {statistics.median(c):.0f} ({min(c):.0f} to {max(c):.0f})" for c in columns), "|")


def main() -> None:
    rounds, seconds = range(int(sys.argv[3])), float(sys.argv[4])
    waits = [{name: measure(poll, seconds) for name, poll in SYSTEMS.items()} for _ in rounds]
    print_table(
        [f"{WORKERS} workers on one key", "locks/s", "median wait, ms", "p99 wait, ms", "longest wait, ms"], waits
    )
    print()
    drains = [{f"{tasks} tasks": measure_drain(tasks) for tasks in CROWDS} for _ in rounds]
    print_table(["waiting on one key", "locks/s", "client's processor time per lock, µs"], drains)


if __name__ == "__main__":
    main()
