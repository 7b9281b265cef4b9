"""The fence for MySQL and MariaDB."""

from typing import Any

from ._guard import Fence, Grant
from ._transactions import Plain, Transaction

_UNKNOWN_SAVEPOINT = 1305

# The number of changed rows depends on an option of the driver, so the row stores the result.
_UPSERT = """INSERT INTO ticketing_fences (lock_key, token, accepted) VALUES (%s, %s, TRUE)
ON DUPLICATE KEY UPDATE accepted = token {} VALUES(token), token = GREATEST(token, VALUES(token))"""

# A plain SELECT would take the transaction's snapshot before the check of a further key has waited for its holder.
_RESULT = "SELECT token, accepted FROM ticketing_fences WHERE lock_key = %s FOR UPDATE"

_IS_INNODB = """SELECT count(*) FROM information_schema.tables
WHERE table_schema = DATABASE() AND table_name = 'ticketing_fences' AND engine = 'InnoDB'"""

# Old versions of MariaDB know only the first name, and MySQL only the second.
_ISOLATION = "SHOW SESSION VARIABLES WHERE variable_name IN ('tx_isolation', 'transaction_isolation')"


class MySQL(Fence):
    """The fence for MySQL and MariaDB."""

    TABLE = """CREATE TABLE IF NOT EXISTS ticketing_fences (
  lock_key varchar(128) CHARACTER SET utf8mb4 COLLATE utf8mb4_bin PRIMARY KEY,
  token    bigint unsigned NOT NULL,
  accepted boolean NOT NULL
) ENGINE=InnoDB"""
    _DATABASE = "mysql"

    def _store(self, transaction: Transaction, lock: Grant, comparison: str) -> int | None:
        transaction.execute(_UPSERT.format(comparison), lock.key, lock.token)
        stored, accepted = transaction.execute(_RESULT, lock.key).row
        return None if int(accepted) else int(stored)

    def _is_open(self, transaction: Plain) -> bool:
        autocommit = int(transaction.execute("SELECT @@autocommit").row[0])
        return self._keeps_transaction(transaction) if autocommit else self._has_used_tables(transaction)

    def _needs_begin(self, connection: Any) -> bool:
        return True

    def _keeps_transaction(self, transaction: Transaction) -> bool:
        transaction.execute("SAVEPOINT ticketing_probe")
        try:
            transaction.execute("RELEASE SAVEPOINT ticketing_probe")
        except Exception as error:
            driver_error = getattr(error, "orig", error)  # SQLAlchemy wraps it
            if _UNKNOWN_SAVEPOINT in driver_error.args:
                return False
            raise
        return True

    def _has_used_tables(self, transaction: Transaction) -> bool:
        # The server passes a savepoint to each storage engine that the transaction has used, and counts these calls.
        # Its flag "in transaction" doesn't help, because BEGIN alone sets it.
        count_calls = "SHOW SESSION STATUS LIKE 'Handler_savepoint'"
        before = int(transaction.execute(count_calls).row[1])
        self._keeps_transaction(transaction)
        return int(transaction.execute(count_calls).row[1]) != before

    def _require_fresh_reads(self, transaction: Transaction) -> None:
        isolation = transaction.execute(_ISOLATION).row[1]
        reads_current_rows = isolation in ("READ-UNCOMMITTED", "READ-COMMITTED", "SERIALIZABLE")
        if not reads_current_rows and not transaction.in_test_case and self._has_used_tables(transaction):
            raise ValueError(
                "the transaction has used tables before the check, and at REPEATABLE READ its later reads would miss "
                "what an earlier holder wrote since: check first, or use READ COMMITTED"
            )

    def _require_table(self, transaction: Transaction) -> None:
        if not int(transaction.execute(_IS_INNODB).row[0]):
            raise ValueError(
                "the table ticketing_fences doesn't use InnoDB, so the fence would protect nothing: "
                "run ALTER TABLE ticketing_fences ENGINE=InnoDB"
            )
