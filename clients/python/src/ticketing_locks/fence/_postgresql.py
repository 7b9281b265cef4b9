"""The fence for PostgreSQL."""

import asyncio
import math
import time
from collections.abc import Sequence
from typing import Any

from .._values import DAY, Duration, seconds
from . import _sql
from ._guard import Fence, log, require_held
from ._locks import Grant
from ._transactions import Plain, Transaction

_OPEN_STATES = (1, 2, 3)  # libpq's PQTRANS_ACTIVE, PQTRANS_INTRANS and PQTRANS_INERROR


class PostgreSQL(Fence):
    """A fence for PostgreSQL, which rejects the transactions of a client that has lost its lock.

    If an earlier holder freezes inside its transaction, it blocks the next holder's check. The check then ends the
    frozen database session, so the connection that you check needs the right to do that.

    Args:
        frozen_after: How long the blocking session must have been idle before a check ends it, in seconds or as a
            `timedelta`. With None, a check never ends another session.
        idle_timeout: If positive, sets PostgreSQL's idle_in_transaction_session_timeout for each checked transaction.
        allow_in_memory: Accepts locks from a server without a data directory, although such a server can grant a lock
            that is still in use after it restarts.
    """

    TABLE = _sql.POSTGRESQL_TABLE
    _DATABASE = "postgresql"
    _STORED = _sql.POSTGRESQL_RESULT

    def __init__(
        self, *, frozen_after: Duration | None = 10, idle_timeout: Duration = 0, allow_in_memory: bool = False
    ) -> None:
        super().__init__(allow_in_memory=allow_in_memory)
        self._frozen_ms = 0
        if frozen_after is not None:
            self._frozen_ms = math.ceil(seconds("frozen_after", frozen_after, 0.001, DAY) * 1000)
        self._idle_ms = math.ceil(seconds("idle_timeout", idle_timeout, 0, DAY) * 1000)

    async def _is_open(self, transaction: Plain) -> bool:
        return transaction.connection.info.transaction_status in _OPEN_STATES

    def _needs_begin(self, connection: Any) -> bool:
        return bool(connection.autocommit)

    async def _keeps_transaction(self, transaction: Transaction) -> bool:
        await transaction.execute(_sql.POSTGRESQL_SET_FLAG)
        flag = await transaction.execute(_sql.POSTGRESQL_HAS_FLAG)
        if not flag.row:
            raise ValueError("the driver returned no result: don't use the fence in a pipeline")
        return bool(flag.row[0])

    async def _has_used_tables(self, transaction: Transaction) -> bool:
        return await transaction.number(_sql.POSTGRESQL_USED_TABLES) > 0

    async def _store(self, transaction: Transaction, lock: Grant, once: bool, locks: Sequence[Grant]) -> int | None:
        """Wait for the key's row in slices, and ask the locks between them. The statements end a frozen predecessor."""
        if self._idle_ms:
            await transaction.execute(_sql.POSTGRESQL_LIMIT_IDLE, str(self._idle_ms))
        arguments = (lock.key, str(lock.token), "true" if once else "false", str(self._frozen_ms))
        await transaction.execute(_sql.POSTGRESQL_PREPARE_STORE, *arguments)

        deadline = time.monotonic() + transaction.command_timeout()  # the driver itself sees only one slice
        logged = ""
        while True:
            await transaction.execute(_sql.POSTGRESQL_TRY_STORE)
            result = await transaction.execute(_sql.POSTGRESQL_STORE_OUTCOME)
            outcome, warning = map(_text, result.row)
            if warning != logged:
                logged = warning
                log.warning("lock %r: fence: %s", lock.key, warning)

            if outcome == "accepted":
                return None
            if outcome == "rejected":
                return await transaction.number(self._STORED, lock.key)
            if outcome != "waiting":
                raise ValueError(f"the database did not report whether it accepted the token: {outcome!r}")
            require_held(locks)
            if time.monotonic() >= deadline:
                raise asyncio.TimeoutError(
                    f"another transaction has blocked the fence of {lock.key!r} for longer than command_timeout"
                )
            await transaction.execute(_sql.POSTGRESQL_PREPARE_RETRY)


def _text(value: str | bytes) -> str:
    """psycopg returns bytes from a database with the encoding SQL_ASCII."""
    return value.decode(errors="replace") if isinstance(value, bytes) else value
