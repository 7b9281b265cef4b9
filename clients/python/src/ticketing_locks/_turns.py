"""The line in which a process's waiters for one key stand before they get a connection."""

import itertools
import threading
from collections.abc import Hashable

from ._lease import Lease
from ._threads import PerProcess

MAX_WAITERS = 64  # for one key; each needs a connection, and renewals must still get one


class _Lines:
    def __init__(self) -> None:
        self.mutex = threading.RLock()  # only in plain with blocks, which a signal can't leave locked
        self.lines: dict[Hashable, dict[Lease, bool]] = {}  # in order of arrival; True if it has its turn


_lines = PerProcess(_Lines)


class Place:
    """A place in a line. A thread can repeat `join` or `leave` after a signal has interrupted its caller."""

    def __init__(self, name: Hashable, lease: Lease) -> None:
        self._name, self._lease, self._shared = name, lease, _lines.get()

    def join(self) -> bool:
        """Stand in the line, and report whether this place is among the first, which may send."""
        with self._shared.mutex:
            line = self._shared.lines.setdefault(self._name, {})
            return line.setdefault(self._lease, len(line) < MAX_WAITERS)

    def has_turn(self) -> bool:
        """It takes no mutex, for which thousands of waiting threads would compete."""
        return self._shared.lines.get(self._name, {}).get(self._lease, False)

    def is_first(self) -> bool:
        with self._shared.mutex:
            return next(iter(self._shared.lines[self._name])) is self._lease

    def leave(self) -> None:
        with self._shared.mutex:
            line = self._shared.lines.get(self._name, {})
            line.pop(self._lease, None)
            if not line:
                self._shared.lines.pop(self._name, None)
                return
            admitted = [waiter for waiter in itertools.islice(line, MAX_WAITERS) if not line[waiter]]
            line.update(dict.fromkeys(admitted, True))
        for waiter in admitted:
            waiter.notify()
