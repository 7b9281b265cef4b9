"""The lines in which a process's claims stand before they get a thread and a connection."""

import itertools
import threading
from collections.abc import Callable, Hashable

from ._threads import PerProcess

MAX_WAITERS = 64  # that have their turn in one line; each needs a thread and a connection

Waiter = Callable[[], None]  # called when its turn comes; it never blocks


class _Lines:
    def __init__(self) -> None:
        self.mutex = threading.RLock()  # only in plain with blocks, which a signal can't leave locked
        self.lines: dict[Hashable, dict[Waiter, bool]] = {}  # from front to back; True if it has its turn


_lines = PerProcess(_Lines)


class Line:
    """A thread can repeat `join` or `leave` after a signal has interrupted its caller."""

    def __init__(self, name: Hashable) -> None:
        self._name, self._shared = name, _lines.get()

    def join(self, waiter: Waiter) -> bool:
        """Stand in the line, and report whether the waiter is among the first, which may send."""
        with self._shared.mutex:
            line = self._shared.lines.setdefault(self._name, {})
            return line.setdefault(waiter, len(line) < MAX_WAITERS)

    def jump(self, waiter: Waiter) -> None:
        """Take a turn at once, even in a full line. It counts toward the limit, so the others wait longer."""
        with self._shared.mutex:
            self._shared.lines[self._name] = {waiter: True} | self._shared.lines.get(self._name, {})

    def is_empty(self) -> bool:
        return self._name not in self._shared.lines

    def is_first(self, waiter: Waiter) -> bool:
        with self._shared.mutex:
            return next(iter(self._shared.lines.get(self._name, {})), None) == waiter

    def leave(self, leaver: Waiter) -> None:
        with self._shared.mutex:
            line = self._shared.lines.get(self._name, {})
            line.pop(leaver, None)
            if not line:
                self._shared.lines.pop(self._name, None)
                return
            admitted = [waiter for waiter, has_turn in itertools.islice(line.items(), MAX_WAITERS) if not has_turn]
            for waiter in admitted:
                waiter()  # first, so that a repeated leave calls it if a signal interrupts this one
                line[waiter] = True
