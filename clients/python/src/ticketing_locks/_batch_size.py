"""Splits renewals into batches, and halves those that a proxy finds too large."""

import math
from collections.abc import Iterator, Sequence

from ._renewal import Renewal
from ._values import now

MAX_ENTRIES = 1000  # of one batch, as the server limits it
MAX_BYTES = (512 << 10) - 1024  # of its entries; the rest of the server's limit is for the client's name

HALVED_FOR = 60  # seconds


class BatchSize:
    """It has no mutex. A race between threads costs at most another refusal."""

    def __init__(self) -> None:
        self._halved = MAX_ENTRIES
        self._halved_until = -math.inf

    def entries(self) -> int:
        """Return the most entries that a request may have now."""
        return self._halved if now() < self._halved_until else MAX_ENTRIES

    def halve(self, refused: int) -> None:
        """Note that a batch with this many entries was too large."""
        self._halved = min(self.entries(), math.ceil(refused / 2))
        self._halved_until = now() + HALVED_FOR

    def split(self, renewals: Sequence[Renewal]) -> Iterator[list[Renewal]]:
        """Yield the renewals of each request, in order."""
        most = self.entries()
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
