"""Decides which requests share a batch: those of one call, and those of one turn of an event loop."""

import asyncio
from collections.abc import Hashable

from ._batch import Batch, Member
from ._threads import PerProcess
from ._transport import Transport

CROWD = 3  # requests in one turn
TURNS_AFTER_CROWD = 2  # in which no request goes ahead of the others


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


class _Turn:
    """The acquires or the releases that a client's tasks make in one turn of their event loop."""

    def __init__(self, follows_crowd: bool) -> None:
        self.follows_crowd = follows_crowd
        self.collector: Collector | None = None
        self.requests = 0


_turns: PerProcess[dict[Hashable, _Turn]] = PerProcess(dict)


def collector_of_turn(transport: Transport, op: str, name: str, loop: asyncio.AbstractEventLoop) -> Collector | None:
    """Return None for the first request in this turn of the running loop, which is sent at once.

    Just after a crowded turn, that request joins the batch too. Otherwise, each turn would split one more task off from
    the others, until hardly any of them shared a request.
    """
    turns, key, switch = _turns.get(), (transport, op, name, loop), transport.batch_switches[op]
    turn = turns.get(key)
    if not turn:
        loop.call_soon(turns.pop, key, None)
        turn = turns[key] = _Turn(follows_crowd=switch.turns_since_crowd < TURNS_AFTER_CROWD)
        switch.turns_since_crowd += 1
    turn.requests += 1
    if turn.requests == CROWD:
        switch.turns_since_crowd = 0
    if turn.requests == 1 and not turn.follows_crowd:
        return None
    if not turn.collector:
        turn.collector = Collector(transport, op, name, is_shared=True)
    return turn.collector
