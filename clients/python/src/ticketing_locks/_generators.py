"""Stops an async generator whose lock is lost.

The task that entered a block is the wrong one to cancel if the block yields (PEP 789). That task may be gone, and a
cancellation outside the generator never becomes LockLost. So the task that is inside the generator is cancelled. If
there is none, the generator raises as soon as it resumes.
"""

import asyncio
import gc
import inspect
import sys
import threading
from collections.abc import Callable
from types import FrameType
from typing import Any

_local = threading.local()


def owning_generator(frame: FrameType | None) -> FrameType | None:
    """Return the frame of the async generator whose block begins with this call of __aenter__, if there is one.

    The block of a context manager is in its caller, so those are skipped.
    """
    while frame and (_is_context_manager(frame) or _is_contextlib_generator(frame)):
        frame = frame.f_back
    return frame if frame and frame.f_code.co_flags & inspect.CO_ASYNC_GENERATOR else None


def _is_context_manager(frame: FrameType) -> bool:
    return frame.f_code.co_name in ("__aenter__", "enter_async_context")


def _is_contextlib_generator(frame: FrameType) -> bool:
    caller = frame.f_back if frame.f_code.co_flags & inspect.CO_ASYNC_GENERATOR else None
    return caller is not None and caller.f_globals.get("__name__") == "contextlib"


def task_inside(frame: FrameType) -> "asyncio.Task[Any] | None":
    """Return the task that awaits something inside the generator."""
    for task in asyncio.all_tasks():
        awaited: object = task.get_coro()
        while awaited is not None:
            if inspect.isasyncgen(awaited) and awaited.ag_frame is frame:
                return task
            awaited = _awaited_by(awaited)
    return None


def _awaited_by(awaitable: object) -> object:
    if type(awaitable).__name__ in ("async_generator_asend", "async_generator_athrow", "anext_awaitable"):
        return next(iter(gc.get_referents(awaitable)), None)  # these have no attribute for their generator
    return getattr(awaitable, "cr_await", None) or getattr(awaitable, "ag_await", None)


def raise_on_resume(frame: FrameType, fail: Callable[[], None]) -> None:
    """Call `fail` inside a suspended generator when it resumes. Only a trace function can do that.

    The thread is traced, and so slower, until `forget` is called.
    """

    def trace(frame: FrameType, event: str, argument: object) -> Any:
        if event == "exception":  # the generator is being closed
            forget(frame)
            return None
        if event in ("opcode", "line"):
            frame.f_trace_opcodes = False
            fail()
        return trace

    armed = _armed()
    if not armed:
        _local.previous = sys.gettrace()
    armed.add(frame)
    frame.f_trace, frame.f_trace_opcodes = trace, True
    sys.settrace(_trace_nothing)


def forget(frame: FrameType) -> None:
    armed = _armed()
    if frame in armed:
        armed.remove(frame)
        frame.f_trace, frame.f_trace_opcodes = None, False
        sys.settrace(_trace_nothing if armed else _local.previous)  # an exception has switched tracing off


def _armed() -> set[FrameType]:
    armed: set[FrameType] = vars(_local).setdefault("armed", set())
    return armed


def _trace_nothing(frame: FrameType, event: str, argument: object) -> None:
    """A frame's own trace function is called only while its thread has one."""
