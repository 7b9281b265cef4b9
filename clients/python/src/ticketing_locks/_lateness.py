"""How late a client's recent answers were, which tells an acquire how long a working node may need."""

import math

MEMORY = 10  # seconds for which a late answer counts


class Lateness:
    """It has no mutex. A race between threads can lose a value, which costs at most another attempt."""

    def __init__(self) -> None:
        self._seconds = 0.0
        self._expiry = -math.inf

    def recent(self, clock: float) -> float:
        return self._seconds if clock < self._expiry else 0

    def note(self, seconds: float, clock: float) -> None:
        """Note the time by which an answer exceeded its poll."""
        if seconds > self.recent(clock):
            self._seconds, self._expiry = seconds, clock + MEMORY
