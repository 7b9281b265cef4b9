"""Turns the batches of acquires, or those of releases, off while a server or a proxy doesn't accept them."""

import math

from ._answer import Answer
from ._values import now

OFF_FOR = 60  # seconds
MAX_FAILURES = 2  # in a row


class BatchSwitch:
    """It has no mutex. A race between threads costs at most another failed batch."""

    def __init__(self) -> None:
        self.turns_since_crowd = math.inf  # of event loops, with such requests (see collector_of_turn)
        self._failures = 0
        self._off_until = -math.inf

    def is_on(self) -> bool:
        return now() >= self._off_until

    def note(self, answer: Answer) -> None:
        """Note the answer to a batch."""
        is_overload = answer.status in (429, 503) or answer.code in ("unreachable", "certificate")
        if answer.parts or is_overload:
            self._failures = 0
            return
        self._failures += 1
        if _is_refusal(answer) or self._failures >= MAX_FAILURES:
            self._failures, self._off_until = 0, now() + OFF_FOR


def _is_refusal(answer: Answer) -> bool:
    """Report whether a single request would have got another answer."""
    hits_singles_too = answer.status == 408 or answer.code in ("unauthorized", "not_cluster", "other_cluster")
    return not hits_singles_too and (answer.status == 200 or 400 <= answer.status < 500)
