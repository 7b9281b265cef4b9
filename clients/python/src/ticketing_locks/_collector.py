"""Decides which requests share a batch: those of one call, and those of one turn of an event loop."""

import asyncio
from collections.abc import Hashable

from ._batch import Batch, Member
from ._threads import PerProcess
from ._transport import Transport


class Collector:
    """Puts the acquires or the releases of one thread into as few batches as possible."""

    def __init__(self, transport: Transport, op: str, name: str, is_shared: bool = False) -> None:
        self._transport, self._op, self._name, self._is_shared = transport, op, name, is_shared
        self._batches: list[Batch] = []

    def add(self, member: Member) -> Batch | None:
        """Return the batch that a claim has joined, or None if the claim must go alone."""
        if not (self._batches and self._batches[-1].is_open()):
            has_order_to_keep = self._batches and self._batches[-1].is_ordered
            if has_order_to_keep or not self._transport.takes_batches(self._op):
                return None
            self._batches.append(Batch(self._transport, self._op, self._name, self._is_shared))
        batch = self._batches[-1]
        return batch if batch.add(member) else None

    def send(self) -> None:
        for batch in self._batches:
            batch.send()


_turns: PerProcess[dict[Hashable, Collector | None]] = PerProcess(dict)


def collector_of_turn(transport: Transport, op: str, name: str, loop: asyncio.AbstractEventLoop) -> Collector | None:
    """Return None for the first request in this turn of the running loop, which is sent at once."""
    turns, turn = _turns.get(), (transport, op, name, loop)
    if turn not in turns:
        loop.call_soon(turns.pop, turn, None)
        turns[turn] = None
    elif not turns[turn]:
        turns[turn] = Collector(transport, op, name, is_shared=True)
    return turns[turn]
