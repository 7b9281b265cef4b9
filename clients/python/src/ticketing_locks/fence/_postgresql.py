"""The fence for PostgreSQL."""

import logging
import math
import struct
import threading
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from typing import Any

from .._values import DAY, Duration, seconds
from ._guard import Connection, Fence, Grant
from ._transactions import Plain, Transaction

FROZEN_INTERVAL = 1
_OPEN_STATES = (1, 2, 3)  # libpq's PQTRANS_ACTIVE, PQTRANS_INTRANS and PQTRANS_INERROR

# A transaction keeps a lock on each table that it has used. Smaller numbers belong to the system's catalogs.
_HAS_USED_TABLES = """SELECT count(*) FROM pg_locks
WHERE pid = pg_backend_pid() AND locktype = 'relation' AND relation >= 16384"""

# Shows other sessions the key's hash and the halves of the token, which they can't read from the uncommitted row.
_MARK_HOLDER = """SELECT pg_backend_pid(),
  pg_try_advisory_xact_lock_shared(1953195520, hashtext(%s)) AND
  pg_try_advisory_xact_lock_shared(1953195521, %s) AND
  pg_try_advisory_xact_lock_shared(1953195522, %s)"""

# Ends the idle sessions that block a session and have a smaller token of its key.
_END_FROZEN = """WITH RECURSIVE blockers (pid) AS (
  SELECT %s::integer UNION SELECT unnest(pg_blocking_pids(pid)) FROM blockers
), marks AS (
  SELECT pid, array_agg(objid::bigint ORDER BY classid) AS mark FROM pg_locks
  WHERE locktype = 'advisory' AND objsubid = 2 AND classid BETWEEN 1953195520 AND 1953195522
  GROUP BY pid HAVING count(*) = 3
)
SELECT pg_terminate_backend(theirs.pid)
FROM blockers JOIN marks theirs USING (pid) JOIN pg_stat_activity USING (pid), marks mine
WHERE mine.pid = %s::integer AND theirs.mark[1] = mine.mark[1] AND theirs.mark < mine.mark
  AND wait_event_type = 'Client' AND extract(epoch FROM clock_timestamp() - state_change) >= %s::float8"""


class PostgreSQL(Fence):
    """The fence for PostgreSQL.

    `connect` opens a second connection, which ends the session of an older holder that blocks this one and has been
    idle for `frozen_after`. None turns that off. `idle_timeout` sets idle_in_transaction_session_timeout.
    """

    TABLE = """CREATE TABLE IF NOT EXISTS ticketing_fences (
  lock_key text PRIMARY KEY,
  token    numeric(20) NOT NULL
)"""
    _DATABASE = "postgresql"

    def __init__(
        self,
        connect: Callable[[], Connection] | None,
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

    def _is_open(self, transaction: Plain) -> bool:
        return transaction.connection.info.transaction_status in _OPEN_STATES

    def _needs_begin(self, connection: Any) -> bool:
        return bool(connection.autocommit)

    def _keeps_transaction(self, transaction: Transaction) -> bool:
        transaction.execute("SELECT set_config('ticketing.in_transaction', '1', true)")  # until the transaction ends
        row = transaction.execute("SELECT length(current_setting('ticketing.in_transaction', true))").row
        if not row:
            raise ValueError("the driver returned no result: don't use the fence in a pipeline")
        return bool(row[0])

    def _has_used_tables(self, transaction: Transaction) -> bool:
        return int(transaction.execute(_HAS_USED_TABLES).row[0]) > 0

    @contextmanager
    def _watch(self, transaction: Transaction, lock: Grant) -> Iterator[None]:
        passed = threading.Event()
        try:
            if self._idle_ms:
                transaction.execute(f"SET LOCAL idle_in_transaction_session_timeout = {self._idle_ms}")
            if self._connect:
                halves = struct.unpack(">ii", lock.token.to_bytes(8, "big"))
                pid = int(transaction.execute(_MARK_HOLDER, lock.key, *halves).row[0])
                args = (self._connect, pid, passed)
                threading.Thread(target=self._end_frozen, args=args, name="ticketing fence", daemon=True).start()
            yield
        finally:
            passed.set()

    def _end_frozen(self, connect: Callable[[], Connection], pid: int, passed: threading.Event) -> None:
        while not passed.wait(min(FROZEN_INTERVAL, self._frozen_after)):
            try:
                with closing(connect()) as connection:
                    connection.cursor().execute(_END_FROZEN, (pid, pid, self._frozen_after))
                    connection.rollback()
            except Exception as error:
                logging.getLogger("ticketing_locks").warning("fence: cannot end a frozen holder: %s", error)
