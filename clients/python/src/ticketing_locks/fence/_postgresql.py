"""The fence for PostgreSQL."""

import asyncio
import math
import time
from collections.abc import Iterable, Sequence
from typing import Any, NamedTuple

from .._values import DAY, Duration, seconds
from . import _sql
from ._guard import IN_SAVEPOINT, NO_TRANSACTION, USED_TABLE, Fence, log, require_held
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

    async def _commits_at_once(self, transaction: Transaction) -> bool:
        return False  # `_store_all` finds out

    async def _has_used_tables(self, transaction: Transaction) -> bool:
        return False  # `_store_all` finds out

    async def _store_all(
        self, transaction: Transaction, locks: Sequence[Grant], once: bool, first: bool
    ) -> list[int | None]:
        obstacles: list[int | None] = []
        while True:
            rest = locks[len(obstacles) :]
            await self._prepare_store(transaction, rest, once, inspect=first and not obstacles)
            attempt = await _store_in_slices(transaction, rest, locks)
            obstacles += [None] * attempt.accepted
            if attempt.outcome == "rejected":
                obstacles.append(await transaction.number(self._STORED, rest[attempt.accepted].key))
            elif attempt.outcome != "accepted":
                raise _refusal(attempt)
            if len(obstacles) == len(locks):
                return obstacles

    async def _prepare_store(self, transaction: Transaction, locks: Sequence[Grant], once: bool, inspect: bool) -> None:
        result = await transaction.execute(
            _sql.POSTGRESQL_PREPARE_STORE,
            _array(lock.key for lock in locks),
            _array(str(lock.token) for lock in locks),
            "true" if once else "false",
            str(self._frozen_ms),
            str(self._idle_ms),
            "all" if inspect else "none",
        )
        if not result.row:
            raise ValueError("the driver returned no result: don't use the fence in a pipeline")


class _Attempt(NamedTuple):
    outcome: str
    accepted: int  # how many keys have passed
    warning: str


async def _store_in_slices(transaction: Transaction, rest: Sequence[Grant], locks: Sequence[Grant]) -> _Attempt:
    """Wait for a blocked key's row in slices, and ask the locks between them. The SQL ends a frozen predecessor."""
    deadline = time.monotonic() + transaction.command_timeout()  # the driver itself sees only one slice
    attempt = await _try_store(transaction)
    while attempt.outcome == "waiting":
        key, logged = rest[attempt.accepted].key, attempt.warning
        require_held(locks)
        if time.monotonic() >= deadline:
            raise asyncio.TimeoutError(
                f"another transaction has blocked the fence of {key!r} for longer than command_timeout"
            )
        await transaction.execute(_sql.POSTGRESQL_PREPARE_RETRY)
        attempt = await _try_store(transaction)
        if attempt.warning != logged:
            log.warning("lock %r: fence: %s", key, attempt.warning)
    return attempt


async def _try_store(transaction: Transaction) -> _Attempt:
    await transaction.execute(_sql.POSTGRESQL_TRY_STORE)
    result = await transaction.execute(_sql.POSTGRESQL_STORE_OUTCOME)
    outcome, accepted, warning = map(_text, result.row)
    return _Attempt(outcome, int(accepted), warning)


def _refusal(attempt: _Attempt) -> ValueError:
    messages = {
        "no_transaction": NO_TRANSACTION,
        "used_table": USED_TABLE,
        "in_savepoint": IN_SAVEPOINT,
        "uninspected": f"the database doesn't say whether the transaction has already used a table: {attempt.warning}",
    }
    unknown = f"the database did not report whether it accepted the token: {attempt.outcome!r}"
    return ValueError(messages.get(attempt.outcome, unknown))


def _array(values: Iterable[str]) -> str:
    """Return an array in PostgreSQL's syntax, because each driver has its own way to pass a list."""
    escaped = (value.replace("\\", "\\\\").replace('"', '\\"') for value in values)
    return "{" + ",".join(f'"{value}"' for value in escaped) + "}"


def _text(value: str | bytes) -> str:
    """psycopg returns bytes from a database with the encoding SQL_ASCII."""
    return value.decode(errors="replace") if isinstance(value, bytes) else value
