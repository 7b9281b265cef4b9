"""The program's exit: whether it has begun, and what the library must still do then.

Python runs the handlers of `atexit` only after it has joined all threads, which is too late for a thread that waits.
It has no public sign for the start of its shutdown, so this module reads the flag that `threading` sets then.
"""

import atexit
import os
import signal
import sys
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress

from ._threads import PerProcess, Thread, is_main_thread
from ._values import now

Duty = Callable[[], None]

_is_flag_inherited = False  # this process was forked during its parent's shutdown, so the flag means nothing


def is_exiting() -> bool:
    """Report whether the main thread has reached the end of the program."""
    return getattr(threading, "_SHUTTING_DOWN", False) and not _is_flag_inherited


def outlives_main_thread() -> bool:
    """Report whether the program goes on in other threads, although its main thread has ended.

    The main thread counts as alive until the pools of `concurrent.futures` have run their queued calls. A call that
    begins later comes from a thread that the program has left running, such as a scheduler's own loop.
    """
    return not threading.main_thread().is_alive()


def is_interrupted() -> bool:
    """Report whether the program exits because of Ctrl-C."""
    return isinstance(getattr(sys, "last_value", None), KeyboardInterrupt)


def program_threads() -> set[threading.Thread]:
    """Return the running threads that the program has started through `threading`."""
    return {thread for thread in threading.enumerate() if not isinstance(thread, Thread | threading._DummyThread)}


def end_of_threads(threads: set[threading.Thread], patience: float) -> Callable[[], bool]:
    """Return a function that reports whether threads have ended, or the exit hasn't come within `patience`."""
    deadline = now() + patience

    def is_over() -> bool:
        was_exit_caught = now() >= deadline and not is_exiting()
        return was_exit_caught or not any(thread.is_alive() for thread in threads)

    return is_over


def add_duty(duty: Duty) -> None:
    """Call a function at the exit, when only daemon threads are left. The newest goes first, and a signal ends all."""
    _duties.get()[duty] = None


def remove_duty(duty: Duty) -> None:
    _duties.get().pop(duty, None)


def _new_duties() -> dict[Duty, None]:
    helpers = sys.modules.get("multiprocessing.util")
    if helpers and sys.modules["multiprocessing"].parent_process():  # such a child may skip the handlers of atexit
        helpers.Finalize(None, _do_duties, exitpriority=0)
    return {}


_duties = PerProcess(_new_duties)


@atexit.register
def _do_duties() -> None:
    duties = list(_duties.get().copy())
    if not duties:
        return
    with suppress(KeyboardInterrupt), _interruptible():
        _duties.get().clear()
        for duty in reversed(duties):
            duty()


@contextmanager
def _interruptible() -> Iterator[None]:
    """Replace the program's handlers for SIGINT and SIGTERM, which may only set a flag that nobody reads any more."""
    numbers = (signal.SIGINT, signal.SIGTERM) if is_main_thread() else ()
    handlers = {number: signal.getsignal(number) for number in numbers if callable(signal.getsignal(number))}
    try:
        for number in handlers:
            signal.signal(number, signal.default_int_handler)
        yield
    finally:
        for number, handler in handlers.items():
            signal.signal(number, handler)


def _note_fork() -> None:
    global _is_flag_inherited
    _is_flag_inherited = getattr(threading, "_SHUTTING_DOWN", False)


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_note_fork)
