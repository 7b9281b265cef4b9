"""The line in which a process's waiters for one key stand before they get a connection."""

import itertools
import threading
from collections.abc import Callable, Hashable, Iterator
from contextlib import contextmanager

from ._lease import Lease
from ._threads import PerProcess

MAX_WAITERS = 64  # for one key; each needs a connection, and renewals must still get one


class _Lines:
    def __init__(self) -> None:
        self.mutex = threading.Lock()  # only the library's threads take it, so no signal handler can interrupt them
        self.lines: dict[Hashable, dict[Lease, bool]] = {}  # in order of arrival; True if it has its turn


_lines = PerProcess(_Lines)


@contextmanager
def turn(name: Hashable, lease: Lease, timeout: float) -> Iterator[Callable[[], bool]]:
    """Wait until the caller is among the first of its line, its hold has ended, or the time is up.

    The block gets a function that reports whether the caller is the very first.
    """
    shared = _lines.get()

    def is_first() -> bool:
        with shared.mutex:
            return next(iter(line)) is lease

    with shared.mutex:
        line = shared.lines.setdefault(name, {})
        line[lease] = len(line) < MAX_WAITERS
    try:
        lease.wait(lambda: line[lease] or lease.over(), timeout)
        yield is_first
    finally:
        with shared.mutex:
            del line[lease]
            admitted = [waiter for waiter in itertools.islice(line, MAX_WAITERS) if not line[waiter]]
            line.update(dict.fromkeys(admitted, True))
            if not line:
                del shared.lines[name]
        for waiter in admitted:
            waiter.notify()
