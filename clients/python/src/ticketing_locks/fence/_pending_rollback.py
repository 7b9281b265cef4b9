"""Blocks the writes of an SQLAlchemy session or connection that has no database connection to make read-only.

SQLAlchemy has a state for that, which follows a failed flush or commit: every statement and commit raises
PendingRollbackError until the application rolls back or closes. There is no public way to enter that state.
"""

import sys
import weakref
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import Any

_failed: weakref.WeakSet[Any] = weakref.WeakSet()  # the transactions that this module has put into that state


@contextmanager
def block_writes_on_error(owner: Any) -> Iterator[None]:
    """Leave a session or connection waiting for a rollback if the block raises an error or is canceled."""
    try:
        yield
    except BaseException:
        is_connection = isinstance(owner, sys.modules["sqlalchemy.engine"].Connection)
        fail = _fail_connection if is_connection else _fail_session
        with suppress(Exception):  # the owner already refuses all work, for example inside `with begin()`
            fail(owner)
        raise


def is_blocked(owner: Any) -> bool:
    """Report whether a session or connection waits for a rollback because of `block_writes_on_error`."""
    return owner.get_transaction() in _failed


def _fail_session(session: Any) -> None:
    block = getattr(session.bind, "_trans_context_manager", None)  # only a session bound to a connection has one
    if block and not block.is_active:
        return  # the connection's `with begin()` refuses all further work, and its end wouldn't unblock the session
    transaction = session.get_nested_transaction() or session.get_transaction()
    if transaction is None:
        if not getattr(session, "autobegin", True):
            return  # the session refuses all work until the application calls begin()
        transaction = session.begin()
    inner = transaction._begin()  # as in a flush, whose rollback deactivates the transaction around it
    _failed.add(transaction)
    inner.rollback(_capture_exception=True)


def _fail_connection(connection: Any) -> None:
    if connection._trans_context_manager:
        return  # `with begin()` refuses all further work
    kind = sys.modules["sqlalchemy.engine"].RootTransaction
    transaction = kind.__new__(kind)  # the constructor would connect to the database
    transaction.connection = connection
    transaction.is_active = False
    connection._transaction = transaction
    _failed.add(transaction)
    connection.invalidate()  # if a rollback has failed, its writes must not reach the next transaction
