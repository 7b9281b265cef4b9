"""Keeps a lock that is left inside a transaction until that ends (DESIGN.md, "Locks in Django's transactions")."""

import logging
from contextvars import ContextVar
from functools import partial

from . import _django
from ._outcome import Ending
from ._postponed import Postponed
from ._tenure import Tenure
from ._threads import PerProcess
from ._values import now

log = logging.getLogger("ticketing_locks")

EARLY = (
    "lock %r: released before the end of its transaction, because %s, so the next holder can read old data: "
    "acquire your locks before the transaction begins"
)
OTHER_REQUEST = "the transaction has asked for another lock, or with other options"


class _KeptLock:
    def __init__(self, tenure: Tenure, ending: Ending, connections: set[_django.Connection]) -> None:
        self.tenure, self._ending = tenure, ending
        self.connections = connections  # those whose transaction is still open
        limit = now() + tenure.lease.length
        expire = partial(self._finish, "the transaction has outlasted its block by a whole lease")
        self.postponed = Postponed(tenure.keys[0], lambda: now() >= limit, expire, due=limit)

    def release(self, early_because: str = "") -> None:
        self.postponed.replace(partial(self._finish, early_because))

    def give_to(self, successor: Tenure) -> bool:
        """Report whether a request was identical, and now has the lock."""

        def hand_over() -> None:
            _kept.get().discard(self)
            successor.succeed(self.tenure)

        return successor.can_succeed(self.tenure) and self.postponed.replace(hand_over)

    def _finish(self, early_because: str) -> None:
        _kept.get().discard(self)
        try:
            if early_because and not self.tenure.lease.loss():
                log.warning(EARLY, self.tenure.keys[0], early_because)
        finally:
            self.tenure.finish_unseen(self._ending)


_kept: PerProcess[set[_KeptLock]] = PerProcess(set)

# A task that a transaction waits for, as in async_to_sync, has that transaction's context, but not its connections.
_in_context: ContextVar[frozenset[_KeptLock]] = ContextVar("ticketing_locks_kept", default=frozenset())


def keep(tenure: Tenure, ending: Ending) -> bool:
    """Report whether the caller is inside a transaction, which takes over the release."""
    is_eligible = tenure.options.slots == 1 and not tenure.options.is_job
    connections = _django.connections_in_transaction() if is_eligible else None
    if not connections or not tenure.set_aside(ending):
        return False
    lock = _KeptLock(tenure, ending, connections)
    lock.postponed.start()
    tenure.is_postponed = True
    for connection in connections:
        _django.watch(connection, _note_end)
    _kept.get().add(lock)
    _in_context.set(_in_context.get() & _kept.get() | {lock})
    return True


def take_back(tenure: Tenure, in_task: bool) -> None:
    """Give a request the lock that its transaction keeps for it, or else release all that the transaction keeps.

    A caller never waits with a kept lock, so keeping them causes no deadlock between locks.
    """
    kept = _kept.get().copy()
    if not kept:
        return
    connections = _django.connections_in_transaction()
    own = {lock for lock in kept if lock.connections & connections}
    for lock in own:
        is_given = lock.give_to(tenure)
        if is_given:
            return
    if in_task:
        own |= kept & _in_context.get()
    for lock in own:
        lock.release(OTHER_REQUEST)


def _note_end(connection: _django.Connection) -> None:
    for lock in _kept.get().copy():
        if connection in lock.connections:
            lock.connections = lock.connections - {connection}
            if not lock.connections:
                lock.release()
