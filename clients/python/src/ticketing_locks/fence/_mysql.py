"""The fence for MySQL and MariaDB."""

from typing import Any

from . import _sql
from ._guard import Fence
from ._locks import Grant
from ._transactions import Plain, Transaction


class MySQL(Fence):
    """A fence for MySQL and MariaDB, which rejects the transactions of a client that has lost its lock."""

    TABLE = _sql.MYSQL_TABLE
    _DATABASE = "mysql"
    _STORED = _sql.MYSQL_STORED

    async def _store(self, transaction: Transaction, lock: Grant, once: bool) -> int | None:
        await transaction.execute(_sql.MYSQL_ONCE if once else _sql.MYSQL_MANY, lock.key, str(lock.token))
        result = await transaction.execute(_sql.MYSQL_RESULT, lock.key)
        stored, accepted = result.row
        return None if int(accepted) else int(stored)

    async def _is_open(self, transaction: Plain) -> bool:
        if await transaction.number(_sql.MYSQL_AUTOCOMMIT):
            return await transaction.keeps_savepoint()
        return await self._has_used_tables(transaction)

    def _needs_begin(self, connection: Any) -> bool:
        return True

    async def _commits_at_once(self, transaction: Transaction) -> bool:
        return not await transaction.keeps_savepoint()

    async def _has_used_tables(self, transaction: Transaction) -> bool:
        # The server's flag "in transaction" doesn't help, because BEGIN alone sets it.
        before = await transaction.execute(_sql.MYSQL_SAVEPOINT_CALLS)
        await transaction.keeps_savepoint()
        after = await transaction.execute(_sql.MYSQL_SAVEPOINT_CALLS)
        return int(after.row[1]) != int(before.row[1])

    async def _require_fresh_reads(self, transaction: Transaction) -> None:
        isolation = await transaction.execute(_sql.MYSQL_ISOLATION)
        reads_current_rows = isolation.row[1] in ("READ-UNCOMMITTED", "READ-COMMITTED", "SERIALIZABLE")
        if not reads_current_rows and not transaction.in_test_case and await self._has_used_tables(transaction):
            raise ValueError(
                "the transaction has used tables before the check, and at REPEATABLE READ its later reads would miss "
                "what an earlier holder wrote since: check first, or use READ COMMITTED"
            )

    async def _require_table(self, transaction: Transaction) -> None:
        engine = await transaction.execute(_sql.MYSQL_ENGINE)
        if not engine.row or engine.row[0] not in ("InnoDB", b"InnoDB"):
            raise ValueError(
                "the table ticketing_fences doesn't use InnoDB, so the fence would protect nothing: "
                "run ALTER TABLE ticketing_fences ENGINE=InnoDB"
            )
