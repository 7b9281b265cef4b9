"""How many threads send a client's renewals, if more than one request is due."""

import math
from collections import deque

MIN_SENDERS = 16  # each thread gets its own share of the GIL
MAX_SENDERS = 1024  # if the server is slow or far away
SAMPLES = 32  # of recent answers


class Concurrency:
    """The fastest recent answer shows how long a request must wait, without the delays that more threads would add."""

    def __init__(self) -> None:
        self._durations = deque([0.0] * SAMPLES, maxlen=SAMPLES)

    def note(self, duration: float) -> None:
        self._durations.append(duration)

    def wanted(self, backlog: int, seconds: float) -> int:
        """Return the number of senders that get through a backlog of requests within `seconds`."""
        needed = math.ceil(backlog * min(self._durations.copy()) / seconds)
        return min(max(needed, MIN_SENDERS), MAX_SENDERS)
