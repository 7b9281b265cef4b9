"""Tells a client when its servers have fallen behind (DESIGN.md, "Overload")."""

import itertools
import math
import os
from typing import Protocol

from ._values import now

MANY = 32  # locks whose requests are open; fewer can't have caused a delay
PATIENCE = 0.25  # seconds beyond two round trips


class Sender(Protocol):
    """A claim or a batch."""

    @property
    def running(self) -> bool: ...


class Congestion:
    """Has the open requests that no server would let wait: releases, cancels and batches.

    It has no mutex, which a fork could leave locked. Threads share it only through atomic calls.
    """

    def __init__(self) -> None:
        self._open: dict[Sender, tuple[float, int]] = {}  # since when, and for how many locks; the oldest first
        self._round_trip = math.inf  # the fastest
        self._process = os.getpid()

    def add(self, sender: Sender, locks: int = 1) -> None:
        self._open.setdefault(sender, (now(), locks))

    def remove(self, sender: Sender) -> None:
        self._open.pop(sender, None)

    def note_round_trip(self, seconds: float) -> None:
        self._round_trip = min(self._round_trip, seconds)

    def is_on(self) -> bool:
        if not self._open:
            return False
        if self._process != os.getpid():  # the requests are the parent's
            self._open, self._process = {}, os.getpid()
        first = list(itertools.islice(self._open.copy().items(), MANY))
        if sum(locks for _, (_, locks) in first) < MANY:
            return False
        oldest, (since, _) = first[0]
        if not oldest.running:  # it was added as it ended, or a signal has interrupted its end
            self.remove(oldest)
            return False
        usual = 2 * self._round_trip if self._round_trip < math.inf else 0
        return now() - since > usual + PATIENCE
