"""Splits renewals into requests, and notices when batches don't get through."""

import math
from collections.abc import Iterator, Sequence

from ._answer import NO_BATCHES, NO_SERVICE, Answer
from ._renewal import Renewal
from ._values import now

MAX_ENTRIES = 1000  # of one batch, as the server limits it
MAX_BYTES = (512 << 10) - 1024  # of its entries; the rest of the server's limit is for the client's name

SINGLES_FOR = 60  # seconds after a refused batch
DOUBT_PART = 1 / 5  # of the lease; batches that have timed out for this long may be what a proxy drops


class Batching:
    """A proxy can drop or reset a batch, which looks like an outage. So the renewer then tries a single renewal.

    If that succeeds, and the next batch fails again, the batch counts as refused.
    """

    def __init__(self) -> None:
        self.is_last_chance = False  # a single renewal has succeeded since the last batch failed
        self._is_doubtful = False  # batches wait until a single renewal has succeeded
        self._failing_since = math.inf
        self._singles_until = -math.inf

    def is_on(self) -> bool:
        return not self._is_doubtful and now() >= self._singles_until

    def split(self, renewals: Sequence[Renewal]) -> Iterator[list[Renewal]]:
        """Yield the renewals of each request, in order."""
        most = MAX_ENTRIES if self.is_on() else 1
        batch: list[Renewal] = []
        size = 0
        for renewal in renewals:
            is_full = len(batch) == most or size + renewal.size > MAX_BYTES
            if is_full:
                yield batch
                batch, size = [], 0
            batch.append(renewal)
            size += renewal.size
        if batch:
            yield batch

    def note(self, renewals: Sequence[Renewal], answer: Answer, began: float, has_timed_out: bool) -> None:
        """Note how an attempt has ended. The most urgent renewal is the first."""
        is_batch = "locks" in answer.asked if answer.asked else len(renewals) > 1
        if not is_batch:
            if self._is_doubtful and answer.code not in NO_SERVICE:
                self._is_doubtful, self.is_last_chance = False, True
            return
        if answer.code == "unreachable":
            return

        is_dropped = answer.code == "unknown" and not answer.lacks_leader
        is_refused = answer.code == NO_BATCHES or (is_dropped and self.is_last_chance)
        if is_refused:
            self._singles_until = now() + SINGLES_FOR
        if is_refused or not is_dropped:
            self.is_last_chance, self._is_doubtful, self._failing_since = False, False, math.inf
            return
        self._failing_since = min(self._failing_since, began)
        may_be_slow = has_timed_out and now() - self._failing_since < renewals[0].lease.length * DOUBT_PART
        self._is_doubtful = not may_be_slow
