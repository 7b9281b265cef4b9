"""Keeps waiters from using up the thread pool of FastAPI and Starlette.

A `def` dependency gives its thread back after it has the lock, and then needs one for the endpoint. If waiters have
taken all of them, the holder never finishes.
"""

import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from importlib import import_module

from ._errors import Unavailable

MAX_POOL = 1000  # threads


@contextmanager
def spare_thread(key: str) -> Iterator[None]:
    """If the caller is a worker thread of AnyIO, enlarge its pool by one while the block waits."""
    if "anyio.to_thread" not in sys.modules:
        yield
        return
    from_thread, to_thread = import_module("anyio.from_thread"), import_module("anyio.to_thread")

    def resize(change: int) -> None:
        limiter = to_thread.current_default_thread_limiter()
        if change > 0 and limiter.borrowed_tokens >= MAX_POOL:
            raise Unavailable(key, f"{MAX_POOL} threads of the pool are busy: wait with async with instead", "busy")
        limiter.total_tokens = max(1, limiter.total_tokens + change)

    enlarged = False
    with suppress(RuntimeError):  # another kind of thread
        from_thread.run_sync(resize, 1)
        enlarged = True
    try:
        yield
    finally:
        if enlarged:
            with suppress(RuntimeError):  # the event loop has ended
                from_thread.run_sync(resize, -1)
