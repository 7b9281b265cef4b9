"""Measures the waits of processes on one key beside redis-py's Lock.

tools/benchmarks/python.sh runs it.
"""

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


if __name__ == "__main__":
    main()
