"""The work of the recipes' jobs, as internal/test/recipetest describes it."""

import os
import time
from pathlib import Path

import psycopg

from ticketing_locks import fence

KEYS = os.environ["JOBS"].split(",")
URL = os.environ["DATABASE_URL"]

guard = fence.PostgreSQL()


def say(line: str) -> None:
    os.write(1, f"{line}\n".encode())


def write_report(lock) -> None:
    tick = int(lock.tick.timestamp())
    say(f"started {lock.key} {tick}")
    try:
        while Path(os.environ["GATES"], f"{lock.key}.{tick}").exists():
            lock.check()
            time.sleep(0.1)
        with psycopg.connect(URL) as connection:
            guard.check(connection, lock)
            connection.execute("INSERT INTO ticks VALUES (%s, %s, %s)", (lock.key, tick, os.environ["INSTANCE"]))
    finally:
        say(f"ended {lock.key} {tick}")
