"""Keeps a rejected transaction from committing, although the application catches the error and goes on.

A mere rollback would not do that, because drivers then begin a new transaction. A failed one would not either, because
the rollback of a savepoint repairs it. So the transaction is replaced by a read-only one: earlier writes are gone,
later ones raise an error, and the application's commit or rollback ends it as usual.
"""

import re
import weakref
from collections.abc import Callable
from contextlib import suppress
from typing import Any

from . import _sql
from ._transactions import Plain, Transaction

_MARK = "ticketing_rejected"  # a savepoint, by which a later check knows the replacement
_SQLITE_BOUNDARY = re.compile(r"\s*(?:(BEGIN)|COMMIT|END|ROLLBACK(?!.*\bTO\b))", re.IGNORECASE | re.DOTALL)

# These connections may still be in the transaction that replaced a rejected one. The others need no query to find out.
_rejected_in_mysql: weakref.WeakSet[Any] = weakref.WeakSet()


async def reject(transaction: Transaction) -> None:
    open_one = transaction.abandon()
    if not open_one:
        return
    try:
        await _replace(open_one)
    except (Exception, GeneratorExit):  # the transaction has already ended or failed, or nothing can be awaited
        raise
    except BaseException:  # a cancellation, which the caller can catch too, has left the transaction writable
        await open_one.disconnect()
        raise


async def _replace(open_one: Transaction) -> None:
    savepoints = await open_one.savepoints()
    replace = {"postgresql": _replace_in_postgresql, "mysql": _replace_in_mysql, "sqlite": _replace_in_sqlite}
    is_replaced = await replace[open_one.database](open_one)

    # The application's nested blocks must still end without an error, which would hide the rejection.
    for name in savepoints if is_replaced else ():
        await open_one.execute(f"SAVEPOINT {name}")


async def start_over(transaction: Transaction) -> None:
    """End the replacement of a rejected transaction, so that a program can check again without a rollback."""
    transaction.start_over()
    if isinstance(transaction, Plain) and await _is_replacement(transaction):
        await transaction.roll_back()


async def _is_replacement(transaction: Plain) -> bool:
    if transaction.database == "mysql":
        is_possible = transaction.connection in _rejected_in_mysql
        _rejected_in_mysql.discard(transaction.connection)
    elif transaction.database == "sqlite":
        is_possible = await transaction.number(_sql.SQLITE_WRITES_FORBIDDEN) > 0
    else:
        is_possible = False  # in PostgreSQL, the probe would fail a good transaction
    if not is_possible:
        return False
    with suppress(Exception):  # the savepoint has ended with its transaction
        await transaction.execute(f"RELEASE SAVEPOINT {_MARK}")
        return True
    return False


async def _replace_in_postgresql(transaction: Transaction) -> bool:
    await transaction.execute(_sql.POSTGRESQL_RESTART)  # fails outside a transaction
    await transaction.execute(_sql.POSTGRESQL_FORBID_WRITES)
    return True


async def _replace_in_mysql(transaction: Transaction) -> bool:
    is_open = await transaction.keeps_savepoint()
    await transaction.execute("ROLLBACK")
    if not is_open:
        return False
    await transaction.execute(_sql.MYSQL_SEAL)
    await transaction.execute(f"SAVEPOINT {_MARK}")
    _rejected_in_mysql.add(transaction.driver_connection())
    return True


async def _replace_in_sqlite(transaction: Transaction) -> bool:
    """SQLite has no read-only transaction. The connection is read-only until a trace shows the transaction's end."""
    connection = transaction.driver_connection()
    begins_by_itself = connection.isolation_level is not None and getattr(connection, "autocommit", None) is not True
    if connection.in_transaction:
        await transaction.execute("ROLLBACK")  # this also ends an earlier replacement
    elif not begins_by_itself:
        return False
    await transaction.execute("BEGIN")
    if await transaction.number(_sql.SQLITE_WRITES_FORBIDDEN):
        return True  # by the application's choice
    await transaction.execute(f"SAVEPOINT {_MARK}")
    transaction.trace(_allow_writes_at_end)
    await transaction.execute(_sql.SQLITE_FORBID_WRITES)
    return True


def _allow_writes_at_end(connection: Any) -> Callable[[str], None]:
    is_over = False

    def trace(statement: str) -> None:
        nonlocal is_over
        boundary = None if is_over else _SQLITE_BOUNDARY.match(statement)
        if not boundary:
            return
        is_over = True  # sqlite3 can't remove a callback while it runs
        connection.execute(_sql.SQLITE_ALLOW_WRITES)
        if boundary[1] and connection.in_transaction:  # the application knows that its transaction was rolled back
            connection.execute("ROLLBACK")

    return trace
