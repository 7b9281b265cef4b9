"""How many threads send a client's renewals, if more than one request is due."""

import math
from collections import deque

MIN_SENDERS = 16  # each thread gets its own share of the GIL
USUAL_LIMIT, MAX_SENDERS = 64, 1024
LOCKS_PER_SENDER = 32  # beyond the usual limit
SAMPLES = 32  # of recent answers
SLOW_SAMPLES = 16  # this many slow answers in a row show a slow server


class Concurrency:
    """The fastest recent answer shows how long a request must wait, without the delays that more threads would add."""

    def __init__(self) -> None:
        self._durations = deque([0.0] * SAMPLES, maxlen=SAMPLES)
        self._slow_durations = deque([0.0] * SLOW_SAMPLES, maxlen=SLOW_SAMPLES)  # any other answer counts as 0

    def note(self, duration: float, is_slow: bool) -> None:
        """Note an answer. Its duration is 0 if only this process has delayed it."""
        self._durations.append(duration)
        self._slow_durations.append(duration if is_slow else 0)

    def slow_time(self) -> float:
        """Return the least time that the server has needed lately, or 0 unless it is slow."""
        return min(self._slow_durations.copy())

    def answer_time(self) -> float:
        """Return the least time for which the server has made a thread wait lately."""
        return max(min(self._durations.copy()), self.slow_time())

    def limit(self, locks: int) -> int:
        """Return the most senders that a client with this many locks may have."""
        if self.slow_time() > 0:
            return MAX_SENDERS
        return min(max(USUAL_LIMIT, locks // LOCKS_PER_SENDER), MAX_SENDERS)

    def wanted(self, backlog: int, seconds: float, locks: int) -> int:
        """Return the number of senders that get through a backlog of requests within `seconds`."""
        needed = math.ceil(backlog * self.answer_time() / seconds)
        return min(max(needed, MIN_SENDERS), self.limit(locks))
