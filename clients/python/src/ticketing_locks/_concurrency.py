"""How many threads send a client's renewals, if more than one request is due."""

import math
from collections import deque

MIN_SENDERS = 16  # each thread gets its own share of the GIL
USUAL_LIMIT, MAX_SENDERS = 64, 1024
LOCKS_PER_SENDER = 32  # beyond the usual limit
SAMPLES = 32  # of recent answers


class Concurrency:
    """The fastest recent answer shows how long a request must wait, without the delays that more threads would add."""

    def __init__(self) -> None:
        self._durations = deque([0.0] * SAMPLES, maxlen=SAMPLES)

    def note(self, duration: float) -> None:
        self._durations.append(duration)

    def wanted(self, backlog: int, seconds: float, locks: int) -> int:
        """Return the number of senders that get through a backlog of requests within `seconds`."""
        needed = math.ceil(backlog * min(self._durations.copy()) / seconds)
        return min(max(needed, MIN_SENDERS), most_senders(locks))


def most_senders(locks: int) -> int:
    return min(max(USUAL_LIMIT, locks // LOCKS_PER_SENDER), MAX_SENDERS)
