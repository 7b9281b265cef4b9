"""Finds the calls in threads and processes that a block has stopped waiting for, but that are still running.

A timeout or a cancellation ends only the `await`, and Python has no public way to see that. So this module uses
internals of asyncio and AnyIO (DESIGN.md, "Work that outlasts its block"). If they differ, it finds nothing.
"""

import asyncio
import functools
import gc
import sys
import threading
import weakref
from collections.abc import Callable, Iterator
from concurrent.futures import Future
from contextvars import Context
from dataclasses import dataclass
from types import FrameType
from typing import Any

from . import _nesting
from ._lease import Check
from ._stopper import cancels
from ._tenure import Tenure

_LOOKUPS = ("getaddrinfo", "getnameinfo")
_LOOKUP_DEPTH = 4  # frames above _note_call: the wrapper, wrap_future, run_in_executor, and its caller


@dataclass(frozen=True, eq=False)
class _Call:
    work: Future[Any]
    awaited: "asyncio.Future[Any]"  # stands for the work in its event loop
    task: "asyncio.Task[Any] | None"  # that has started it

    def is_abandoned(self, cut_off_task: int) -> bool:
        """Behind `asyncio.wait` or `asyncio.shield`, a cancellation reaches only the task."""
        if self.awaited.cancelled():
            return True
        task = self.task
        return task is not None and (id(task) == cut_off_task or task.cancelled() or cancels(task) > 0)


_calls: weakref.WeakKeyDictionary[Tenure, set[_Call]] = weakref.WeakKeyDictionary()


@functools.cache
def watch_calls() -> None:
    """Wrap the function through which every event loop awaits a future of `concurrent.futures`."""
    chain: Callable[[Any, Any], None] | None = getattr(asyncio.futures, "_chain_future", None)
    if not chain:
        return

    @functools.wraps(chain)
    def chain_and_note(source: Any, destination: Any) -> None:
        chain(source, destination)
        if isinstance(source, Future) and asyncio.isfuture(destination):
            _note_call(source, destination)

    vars(asyncio.futures)["_chain_future"] = chain_and_note


def _note_call(work: Future[Any], awaited: "asyncio.Future[Any]") -> None:
    tenures = _nesting.enclosing()
    if not tenures or _is_name_lookup(sys._getframe()):
        return
    call = _Call(work, awaited, asyncio.current_task(awaited.get_loop()))
    groups = [_calls.setdefault(tenure, set()) for tenure in tenures]

    def forget(_: Future[Any]) -> None:
        for group in groups:
            group.discard(call)

    for group in groups:
        group.add(call)
    work.add_done_callback(forget)


def _is_name_lookup(frame: FrameType | None) -> bool:
    """The event loop looks names up in a thread. That isn't work which needs the lock."""
    for _ in range(_LOOKUP_DEPTH):
        frame = frame and frame.f_back
    return frame is not None and frame.f_code.co_name in _LOOKUPS


def running_calls(tenure: Tenure, is_cut_off: bool) -> list[Check]:
    """Return a function for each abandoned call of a block, which reports whether that call has ended."""
    cut_off_task = tenure.task_id if is_cut_off else 0
    ends: list[Check] = []
    for call in tuple(_calls.get(tenure, ())):
        if call.awaited.cancelled():
            call.work.cancel()  # unless it has begun; the event loop would do this only in its next turn
        if call.is_abandoned(cut_off_task) and not call.work.done():
            ends.append(call.work.done)
    for worker, frame in _busy_anyio_workers():
        variables = frame.f_locals
        context, awaited = variables.get("context"), variables.get("future")
        is_own = isinstance(context, Context) and _nesting.is_inside(context, tenure)
        if is_own and asyncio.isfuture(awaited) and awaited.cancelled():
            ends.append(functools.partial(_has_moved_on, worker, frame, awaited))
    return ends


def _busy_anyio_workers() -> Iterator[tuple[threading.Thread, FrameType]]:
    """Yield the running loop's workers, each with the frame that has its call. AnyIO has a pool of its own."""
    pool = getattr(sys.modules.get("anyio._backends._asyncio"), "_threadpool_workers", None)
    try:
        workers = list(filter(_is_busy, pool.get())) if pool else []
    except (LookupError, RuntimeError):  # the loop has no pool, or isn't running
        return
    frames = _current_frames() if workers else {}
    for worker in workers:
        frame = _frame_of(type(worker).run, frames.get(worker.ident))
        if frame:
            yield worker, frame


def _is_busy(worker: Any) -> bool:
    return bool(getattr(getattr(worker, "queue", None), "unfinished_tasks", 0)) and worker.is_alive()


def _has_moved_on(worker: threading.Thread, frame: FrameType, awaited: object) -> bool:
    return not _is_busy(worker) or frame.f_locals.get("future") is not awaited


def busy_pool_workers() -> set[threading.Thread]:
    """Return the threads that are running a call for a ThreadPoolExecutor."""
    item = getattr(sys.modules.get("concurrent.futures.thread"), "_WorkItem", None)
    if not item:
        return set()
    frames = _current_frames()
    return {thread for thread in threading.enumerate() if _frame_of(item.run, frames.get(thread.ident or 0))}


def _frame_of(function: Callable[..., object], frame: FrameType | None) -> FrameType | None:
    """Return a function's frame in the stack that ends with `frame`."""
    while frame and frame.f_code is not function.__code__:
        frame = frame.f_back
    return frame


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
