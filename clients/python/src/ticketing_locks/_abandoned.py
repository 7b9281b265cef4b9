"""Finds the calls of `asyncio.to_thread` that a block has stopped waiting for, but that are still running.

A timeout or a cancellation ends only the `await`. Python has no public way to see that, so this module looks at what
the threads of `concurrent.futures` are running. If their internals aren't as expected, it finds nothing.
"""

import asyncio
import gc
import sys
import threading
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import Future
from contextvars import Context
from types import FrameType
from typing import Any


def running_calls(is_own: Callable[[Context], bool]) -> list[Future[Any]]:
    """Return the futures of the abandoned calls whose context is the caller's own."""
    found = []
    for item in _work_items():
        function = getattr(item, "fn", None) or getattr(item, "task", [None])[0]  # the latter from Python 3.14 on
        context = getattr(getattr(function, "func", None), "__self__", None)
        if isinstance(context, Context) and is_own(context) and _is_abandoned(item.future):
            found.append(item.future)
    return found


def after_all(calls: Sequence[Future[Any]], callback: Callable[[], None]) -> None:
    """Call back once, in the thread of the call that ends last, or at once if all have ended."""
    first = threading.Lock()

    def look(_: Future[Any]) -> None:
        if not all(call.done() for call in calls):
            return
        is_first = first.acquire(blocking=False)
        if is_first:
            callback()

    for call in calls:
        call.add_done_callback(look)


def _work_items() -> Iterator[Any]:
    """Yield what the threads of all pools are running."""
    pools = sys.modules.get("concurrent.futures.thread")
    workers = getattr(pools, "_threads_queues", None)
    run = getattr(getattr(pools, "_WorkItem", None), "run", None)
    if not (workers and run):
        return
    frames = _current_frames()
    for reference in workers.keyrefs():
        worker = reference()
        frame = frames.get(worker.ident) if worker else None
        while frame and frame.f_code is not run.__code__:
            frame = frame.f_back
        if frame:
            yield frame.f_locals.get("self")


def _current_frames() -> dict[int, FrameType]:
    """Python 3.11 can deadlock if it collects garbage during this call."""
    must_pause = sys.version_info[:2] == (3, 11) and gc.isenabled()
    try:
        if must_pause:
            gc.disable()
        return sys._current_frames()
    finally:
        if must_pause:
            gc.enable()


def _is_abandoned(call: Future[Any]) -> bool:
    """Report whether the future that stands for a call in its event loop was cancelled."""
    for callback in getattr(call, "_done_callbacks", ()):
        names = getattr(getattr(callback, "__code__", None), "co_freevars", ())
        if "destination" in names:
            awaited = callback.__closure__[names.index("destination")].cell_contents
            return asyncio.isfuture(awaited) and awaited.cancelled()
    return False
