"""The fence for SQLite."""

import os
from contextlib import closing
from typing import Any

from . import _sql
from ._guard import Fence
from ._locks import Grant
from ._transactions import Plain, Transaction


class SQLite(Fence):
    """A fence for SQLite, which rejects the transactions of a client that has lost its lock."""

    TABLE = _sql.SQLITE_TABLE
    _DATABASE = "sqlite"
    _STORED = _sql.SQLITE_RESULT

    async def _store(self, transaction: Transaction, lock: Grant, once: bool) -> int | None:
        result = await transaction.execute(_sql.SQLITE_ONCE if once else _sql.SQLITE_MANY, lock.key, str(lock.token))
        if result.changed == 1:
            return None
        if result.changed != 0:
            raise ValueError("the driver did not report whether the database accepted the token")
        return await transaction.number(self._STORED, lock.key)

    async def _is_open(self, transaction: Plain) -> bool:
        return self._needs_begin(transaction.connection) and bool(transaction.connection.in_transaction)

    def _needs_begin(self, connection: Any) -> bool:
        always_in_transaction = getattr(connection, "autocommit", None) is False
        return not always_in_transaction

    async def _commits_at_once(self, transaction: Transaction) -> bool:
        # By default, sqlite3 begins a transaction only before a write.
        await transaction.execute(_sql.SQLITE_EMPTY_WRITE)
        return transaction.driver_connection().in_transaction is not True

    async def _has_used_tables(self, transaction: Transaction) -> bool:
        return False  # SQLite itself fails a write after an outdated read in the same transaction

    async def _was_committed(self, transaction: Transaction, lock: Grant) -> bool:
        import sqlite3  # some builds of Python lack it

        databases = await transaction.execute("PRAGMA database_list")
        file = databases.row[2]
        if not file or transaction.in_test_case:
            return True  # no other connection can see this data
        with closing(sqlite3.connect(os.fsdecode(file))) as other:
            return await Plain(other, self._DATABASE).number(self._STORED, lock.key) == lock.token
