"""Finds the transactions of Django, if the program has loaded it, and sees them end."""

import sys
import weakref
from collections.abc import Callable
from typing import Any

FIRST_VERSION = (4, 1)  # earlier ones don't show which transaction belongs to a TestCase
ENDINGS = ("commit", "rollback", "close")

Connection = Any  # one thread's DatabaseWrapper for one database

# Their watched transaction hasn't ended. If the program has turned autocommit off, it outlasts `atomic`.
_unfinished: weakref.WeakSet[Connection] = weakref.WeakSet()


def connections_in_transaction() -> set[Connection]:
    """Return the caller's connections with an open transaction. In a TestCase, `atomic` is only a savepoint."""
    connections = getattr(sys.modules.get("django.db"), "connections", None)
    is_in_use = connections is not None and "settings" in vars(connections)  # reading them could raise
    if not (connections and is_in_use and sys.modules["django"].VERSION >= FIRST_VERSION):
        return set()
    return set(filter(_is_in_transaction, connections.all(initialized_only=True)))


def _is_in_transaction(connection: Connection) -> bool:
    has_begun = connection.in_atomic_block or (connection in _unfinished and not connection.autocommit)
    is_open = has_begun and not connection.closed_in_transaction
    return is_open and not any(getattr(block, "_from_testcase", False) for block in connection.atomic_blocks)


def watch(connection: Connection, callback: Callable[[Connection], None]) -> None:
    """Call back after each of a connection's transactions, before its `on_commit` callbacks. This can be repeated.

    `on_commit` itself wouldn't do: it misses a rollback, and forgets its callback at the rollback of a savepoint.
    """
    _unfinished.add(connection)
    for name in ENDINGS:
        method = getattr(connection, name)
        if not isinstance(method, _Watched):
            setattr(connection, name, _Watched(connection, method, callback))


class _Watched:
    def __init__(
        self, connection: Connection, method: Callable[[], object], callback: Callable[[Connection], None]
    ) -> None:
        self._connection, self._method, self._callback = connection, method, callback

    def __call__(self) -> object:
        result = self._method()  # if this fails, Django rolls back or closes the connection next
        _unfinished.discard(self._connection)
        self._callback(self._connection)
        return result
