"""The fence for SQLite."""

import os
from contextlib import closing
from typing import Any

from ._guard import STORED_TOKEN, Fence, Grant
from ._transactions import Plain, Transaction


class SQLite(Fence):
    """The fence for SQLite."""

    TABLE = """CREATE TABLE IF NOT EXISTS ticketing_fences (
  lock_key text NOT NULL PRIMARY KEY,
  token    text NOT NULL CHECK (length(token) = 20)
)"""
    _DATABASE = "sqlite"

    def _is_open(self, transaction: Plain) -> bool:
        return self._needs_begin(transaction.connection) and bool(transaction.connection.in_transaction)

    def _needs_begin(self, connection: Any) -> bool:
        always_in_transaction = getattr(connection, "autocommit", None) is False
        return not always_in_transaction

    def _keeps_transaction(self, transaction: Transaction) -> bool:
        # By default, sqlite3 begins a transaction only before a write.
        transaction.execute("DELETE FROM ticketing_fences WHERE 0")
        return transaction.driver_connection().in_transaction is True

    def _has_used_tables(self, transaction: Transaction) -> bool:
        return False  # SQLite itself fails a write after an outdated read in the same transaction

    def _was_committed(self, transaction: Transaction, lock: Grant) -> bool:
        import sqlite3  # some builds of Python lack it

        file = transaction.execute("PRAGMA database_list").row[2]
        if not file or transaction.in_test_case:
            return True  # no other connection can see this data
        with closing(sqlite3.connect(os.fsdecode(file))) as other:
            row = Plain(other, self._DATABASE).execute(STORED_TOKEN, lock.key).row
        return bool(row) and int(row[0]) == lock.token
