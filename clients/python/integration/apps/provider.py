"""Stands for a slow service that the applications call. It records each call, and a test can make one hang."""

import asyncio
import os
import time
from contextlib import contextmanager
from pathlib import Path

DIRECTORY = Path(os.environ["APP_DIRECTORY"])
DURATION = 0.005


def record(event, subject):
    with (DIRECTORY / "calls").open("a") as file:
        file.write(f"{event} {subject} {os.getpid()}\n")


@contextmanager
def recorded(subject):
    """Yield a function that reports whether the call must go on hanging."""
    hanging = DIRECTORY / f"hanging-{subject}"
    try:
        (DIRECTORY / f"hang-{subject}").rename(hanging)
        hangs = hanging.exists
    except FileNotFoundError:
        hangs = bool
    record("begin", subject)
    try:
        yield hangs
    finally:
        record("end", subject)


def call(subject):
    with recorded(subject) as hangs:
        time.sleep(DURATION)
        while hangs():
            time.sleep(0.02)
    return 1


async def call_async(subject):
    with recorded(subject) as hangs:
        await asyncio.sleep(DURATION)
        while hangs():  # noqa: ASYNC110 - another process ends the wait
            await asyncio.sleep(0.02)
    return 1
