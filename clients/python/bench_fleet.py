"""Plays the clients of BenchmarkOutage in internal/test/starved. The argument is their number."""

import itertools
import logging
import os
import sys
import threading
import time
from collections.abc import Callable
from contextlib import suppress

from ticketing_locks import Error, Locks

# In seconds.
CALL_INTERVAL = 5
WAIT = 5
WORK = 0.05

granted: list[str] = []
lost: list[str] = []


def start(work: Callable[..., None], *arguments: object) -> None:
    threading.Thread(target=work, args=arguments, daemon=True).start()


def call(locks: Locks, key: str) -> None:
    with suppress(Error), locks.hold(key, wait=WAIT):
        granted.append(key)
        time.sleep(WORK)


def keep_holding(locks: Locks, key: str) -> None:
    while True:
        with suppress(Error), locks.hold(key, wait=WAIT) as lock:
            while not lock.lost:
                time.sleep(1)
            lost.append(key)
        time.sleep(1)


def play(number: int, count: int) -> None:
    time.sleep(CALL_INTERVAL * number / count)
    locks = Locks()
    start(keep_holding, locks, f"shard:{number}")
    for calls in itertools.count():
        time.sleep(CALL_INTERVAL)
        start(call, locks, f"order:{number}:{calls}")


def main() -> None:
    logging.disable()
    count = int(sys.argv[1])
    for number in range(count):
        start(play, number, count)
    for _ in sys.stdin:
        print(len(granted), len(lost), flush=True)
    os._exit(0)


if __name__ == "__main__":
    main()
