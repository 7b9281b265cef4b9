"""The fence for PostgreSQL."""

import asyncio
import inspect
import logging
import math
import struct
import threading
from collections.abc import AsyncIterator, Callable, Coroutine, Sequence
from contextlib import asynccontextmanager, closing
from typing import Any

from .._threads import Thread
from .._values import DAY, Duration, seconds
from . import _sql
from ._guard import Connection, Fence, require_held
from ._locks import Grant, first_ended
from ._transactions import Plain, Transaction, async_transaction_of

log = logging.getLogger("ticketing_locks")

# In seconds.
FROZEN_INTERVAL = 1
FROZEN_TIMEOUT = 10  # for one attempt with an asynchronous connection

_OPEN_STATES = (1, 2, 3)  # libpq's PQTRANS_ACTIVE, PQTRANS_INTRANS and PQTRANS_INERROR

Connect = Callable[[], Connection | Coroutine[Any, Any, object]]
Action = tuple[str, tuple[float, ...]]  # a statement and its parameters


class PostgreSQL(Fence):
    """The fence for PostgreSQL.

    `connect` opens a second connection, which ends the session of an older holder that blocks this one and has been
    idle for `frozen_after`. It also ends the wait of a lock that is lost meanwhile.
    It is called in another thread, and may return a coroutine. None turns that off.
    `idle_timeout` sets idle_in_transaction_session_timeout.
    """

    TABLE = _sql.POSTGRESQL_TABLE
    _DATABASE = "postgresql"
    _ONCE, _MANY, _STORED = _sql.POSTGRESQL_ONCE, _sql.POSTGRESQL_MANY, _sql.POSTGRESQL_RESULT

    def __init__(
        self,
        connect: Connect | None,
        *,
        frozen_after: Duration = 10,
        idle_timeout: Duration = 0,
        allow_in_memory: bool = False,
    ) -> None:
        super().__init__(allow_in_memory=allow_in_memory)
        if connect is not None and not callable(connect):
            raise TypeError("connect must be a function that opens a new connection, or None")
        self._connect = connect
        self._frozen_after = seconds("frozen_after", frozen_after, 0.001, DAY)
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

    @asynccontextmanager
    async def _watch(self, transaction: Transaction, locks: Sequence[Grant]) -> AsyncIterator[None]:
        if self._idle_ms:
            await transaction.execute(_sql.POSTGRESQL_LIMIT_IDLE, str(self._idle_ms))
        connect = self._connect
        if not connect:
            yield
            return

        halves = struct.unpack(">ii", locks[0].token.to_bytes(8, "big"))
        pid = await transaction.number(_sql.POSTGRESQL_MARK_HOLDER, locks[0].key, *halves)
        passed, gave_up = threading.Event(), threading.Event()

        def action() -> Action:
            """Choose after connecting, which can take long. A lock that has ended has no right to go first."""
            if not first_ended(locks):
                return _sql.POSTGRESQL_END_FROZEN, (pid, self._frozen_after)
            gave_up.set()
            return _sql.POSTGRESQL_CANCEL_WAIT, (pid, halves[1])

        def watch() -> None:
            while not passed.wait(min(FROZEN_INTERVAL, self._frozen_after)):
                try:
                    _act(connect(), action)
                except Exception as error:
                    log.warning("fence: cannot end a frozen holder: %s", str(error) or type(error).__name__)

        thread = Thread("fence", watch)
        try:
            thread.start()
            yield
        except Exception:
            if gave_up.is_set():
                require_held(locks)
            raise
        finally:
            passed.set()
            thread.expect_end()


def _act(opened: Any, action: Callable[[], Action]) -> None:
    """Run a statement on the result of `connect`, and close that."""
    if inspect.iscoroutine(opened):
        asyncio.run(asyncio.wait_for(_act_async(opened, action), FROZEN_TIMEOUT))
        return
    if not hasattr(opened, "cursor"):
        raise TypeError(f"connect returned a {type(opened).__name__}: it must open a new connection")
    with closing(opened) as connection:
        try:
            connection.cursor().execute(*action())
        finally:
            connection.rollback()  # a pool may hand the connection out again as it is


async def _act_async(opening: Coroutine[Any, Any, Any], action: Callable[[], Action]) -> None:
    connection = await opening
    try:
        statement, parameters = action()
        await async_transaction_of(connection).execute(statement, *parameters)
    finally:
        await connection.close()
