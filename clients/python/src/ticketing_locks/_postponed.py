"""A release that follows later than the end of its block."""

import threading
from collections.abc import Callable
from contextlib import suppress

from . import _exit
from ._keeper import TICK, current_keeper
from ._threads import Thread
from ._values import now

POLL = 0.05  # seconds between two looks at the condition


class Postponed:
    """Runs an action in a thread once a condition is true, which the keeper checks from `due` on (see Charge).

    An exiting program checks it a last time.
    """

    def __init__(self, key: str, condition: Callable[[], bool], action: Callable[[], None], due: float) -> None:
        self._key, self._condition, self._action = key, condition, action
        self.due = due
        self._mutex = threading.RLock()  # only in plain with blocks, which a signal can't leave locked
        self._is_over = False
        self._keeper = current_keeper()

    def start(self) -> None:
        _exit.add_duty(self._run_if_due)
        self._keeper.add(self, is_task=True)  # its claims already tell the keeper whether the process may fork

    def replace(self, action: Callable[[], None]) -> bool:
        """Run another action in its place, and return True. If one has already begun, wait for that instead."""
        with self._mutex:
            if self._is_over:
                return False
            self._is_over = True
            self._keeper.remove(self)
            try:
                action()
            finally:
                _exit.remove_duty(self._run_if_due)
        return True

    def _run_if_due(self) -> None:
        if self._condition():
            self.replace(self._action)

    # The keeper.

    def is_holding(self) -> bool:
        return False

    def is_freeing(self) -> bool:
        return True

    def take_over(self) -> None:
        is_due = self._condition()
        self.due = now() + (TICK if is_due else POLL)
        if is_due:
            with suppress(RuntimeError):  # the interpreter exits, or has too many threads
                Thread(f"release {self._key}", self._run_if_due).start()

    def wake_caller(self) -> None:
        """Do nothing, because no caller waits for this."""
