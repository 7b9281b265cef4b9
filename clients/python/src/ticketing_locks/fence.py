"""Transactions that the database rejects if a newer holder has written.

The table and the statements are those of the Go and Rust libraries, so all can protect the same data.
"""

import logging
import math
import struct
import threading
from collections.abc import Callable, Iterator, Mapping
from contextlib import AbstractContextManager, closing, contextmanager, nullcontext, suppress
from typing import Any, Protocol

from ._errors import Error, LockLost
from ._values import DAY, Duration, seconds

__all__ = ["AlreadyApplied", "Connection", "Grant", "Indeterminate", "PostgreSQL", "SQLite", "Stale"]

MIGRATE_ATTEMPTS = 3  # of several processes that create the table at once, PostgreSQL fails all but one
FROZEN_INTERVAL = 1

_CHECK = """INSERT INTO ticketing_fences (lock_key, token) VALUES ({})
ON CONFLICT (lock_key) DO UPDATE SET token = excluded.token
WHERE ticketing_fences.token {} excluded.token"""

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


class Stale(LockLost):
    """A newer holder has written. The block didn't run."""


class AlreadyApplied(Error):
    """A transaction with this token was already committed. The block didn't run."""


class Indeterminate(Error):
    """The transaction may or may not be applied. A repeated `once` finds out."""


class Grant(Protocol):
    """What the fence needs of a Lock."""

    key: str
    token: int
    exclusive: bool
    durable: bool


class Connection(Protocol):
    """A DB-API connection."""

    def cursor(self) -> Any: ...
    def commit(self) -> object: ...
    def rollback(self) -> object: ...
    def close(self) -> object: ...


class _Fence:
    TABLE: str
    _PARAMETER: str

    def __init__(self, *, allow_in_memory: bool = False) -> None:
        self._allow_in_memory = allow_in_memory

    def migrate(self, connection: Connection) -> None:
        """Create the table ticketing_fences if it doesn't exist."""
        for attempts_left in reversed(range(MIGRATE_ATTEMPTS)):
            with suppress(Exception) if attempts_left else nullcontext(), self._begin(connection) as (cursor, commit):
                cursor.execute(self.TABLE)
                commit()
                return

    def once(self, connection: Connection, lock: Grant) -> AbstractContextManager[Any]:
        """Run a block in a transaction that is applied at most once for each lock. The block gets a cursor."""
        return self._run(connection, lock, "<")

    def one_of_many(self, connection: Connection, lock: Grant) -> AbstractContextManager[Any]:
        """Run a block in one of several transactions under the same lock. A repeated one is applied again."""
        return self._run(connection, lock, "<=")

    @contextmanager
    def _run(self, connection: Connection, lock: Grant, comparison: str) -> Iterator[Any]:
        key, token, parameter = lock.key, lock.token, self._PARAMETER
        if not lock.exclusive or not 0 < token < 2**64:
            raise ValueError(f"cannot fence {key!r}: it needs the token of an exclusive lock")
        if not lock.durable and not self._allow_in_memory:
            raise ValueError(
                f"cannot fence {key!r}: after a restart, the server could grant a lock that is still in use; "
                'start it with "ticketing serve --data-dir DIR", or pass allow_in_memory=True to accept the risk'
            )
        with self._begin(connection) as (cursor, commit):
            with self._watch(cursor, lock):
                cursor.execute(_CHECK.format(f"{parameter}, {parameter}", comparison), (key, f"{token:020}"))
            if cursor.rowcount != 1:
                cursor.execute(f"SELECT token FROM ticketing_fences WHERE lock_key = {parameter}", (key,))
                if (stored := _number(cursor)) == token:
                    raise AlreadyApplied(key, f"a transaction with token {token} was already committed")
                raise Stale(key, f"stale token {token}: a newer holder has written with token {stored}")
            # Drivers begin an unfenced transaction after a commit or rollback in the block, and PostgreSQL answers
            # the commit of a failed one without an error. The savepoint reveals both.
            cursor.execute("SAVEPOINT ticketing_fence")
            with closing(connection.cursor()) as work:
                yield work
            try:
                cursor.execute("RELEASE SAVEPOINT ticketing_fence")
            except Exception as error:
                raise Indeterminate(key, f"the transaction failed or was ended inside the block: {error}") from error
            try:
                commit()
            except Exception as error:
                raise Indeterminate(key, f"outcome of the commit unknown: token {token}: {error}") from error

    @contextmanager
    def _begin(self, connection: Connection) -> Iterator[tuple[Any, Callable[[], object]]]:
        in_transaction, explicit = self._state(connection)
        if in_transaction:
            raise ValueError("the fence must begin the transaction: commit or roll back first, and read inside it")
        with closing(connection.cursor()) as cursor:
            try:
                if explicit:
                    cursor.execute("BEGIN")
                yield cursor, (lambda: cursor.execute("COMMIT")) if explicit else connection.commit
            except BaseException:
                with suppress(Exception):  # the first error explains more
                    cursor.execute("ROLLBACK") if explicit else connection.rollback()
                raise

    def _state(self, connection: Any) -> tuple[bool, bool]:
        """Return whether a transaction is open, and whether one needs an explicit BEGIN."""
        raise NotImplementedError

    def _watch(self, cursor: Any, lock: Grant) -> AbstractContextManager[None]:
        return nullcontext()


class SQLite(_Fence):
    """The fence for connections of sqlite3."""

    TABLE = """CREATE TABLE IF NOT EXISTS ticketing_fences (
  lock_key text NOT NULL PRIMARY KEY,
  token    text NOT NULL CHECK (length(token) = 20)
)"""
    _PARAMETER = "?"

    def _state(self, connection: Any) -> tuple[bool, bool]:
        if getattr(connection, "autocommit", None) is False:
            return False, False  # always in a transaction; SQLite itself fails a write after an outdated read
        return connection.in_transaction, True


class PostgreSQL(_Fence):
    """The fence for connections of psycopg 2 and 3.

    `connect` opens a second connection, which ends the session of an older holder that blocks this one and has been
    idle for `frozen_after`. None turns that off. `idle_timeout` sets idle_in_transaction_session_timeout.
    """

    TABLE = """CREATE TABLE IF NOT EXISTS ticketing_fences (
  lock_key text PRIMARY KEY,
  token    numeric(20) NOT NULL
)"""
    _PARAMETER = "%s"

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

    def _state(self, connection: Any) -> tuple[bool, bool]:
        # DB-API has no such call. 1 to 3 are libpq's states inside a transaction.
        status = getattr(getattr(connection, "info", None), "transaction_status", 0)
        return status in (1, 2, 3), getattr(connection, "autocommit", False)

    @contextmanager
    def _watch(self, cursor: Any, lock: Grant) -> Iterator[None]:
        passed = threading.Event()
        try:
            if self._idle_ms:
                cursor.execute(f"SET LOCAL idle_in_transaction_session_timeout = {self._idle_ms}")
            if self._connect:
                cursor.execute(_MARK_HOLDER, (lock.key, *struct.unpack(">ii", lock.token.to_bytes(8, "big"))))
                args = (self._connect, _number(cursor), passed)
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


def _number(cursor: Any) -> int:
    row = cursor.fetchone()
    return int(next(iter(row.values() if isinstance(row, Mapping) else row)))
