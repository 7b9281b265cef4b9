"""Runs the fence's statements in the transaction of a driver, of Django or of SQLAlchemy.

Only known classes are accepted. An unknown wrapper may reconnect, or keep writes in memory until after the commit.
No driver or framework is imported: an object of its classes can exist only if the application has imported it.
"""

import gc
import itertools
import math
import re
import sys
import weakref
from collections.abc import Callable, Mapping, Sequence
from contextlib import closing, suppress
from typing import Any, ClassVar, NamedTuple

from . import _sql
from ._pending_rollback import block_writes_on_error, is_blocked

_UNKNOWN_SAVEPOINT = 1305  # MySQL's error

# For each driver: the database, the class of its connections, and the class of its cursors.
_DRIVERS = [
    ("postgresql", "psycopg.Connection", "psycopg.Cursor"),
    ("postgresql", "psycopg2.extensions.connection", "psycopg2.extensions.cursor"),
    ("mysql", "pymysql.connections.Connection", "pymysql.cursors.Cursor"),
    ("mysql", "MySQLdb.connections.Connection", "MySQLdb.cursors.BaseCursor"),
    ("sqlite", "sqlite3.Connection", "sqlite3.Cursor"),
]
_ASYNC_DRIVERS = ("asyncpg.Connection", "psycopg.AsyncConnection", "psycopg.AsyncCursor")


class Result(NamedTuple):
    row: Sequence[Any]  # the first one, or an empty one
    changed: int  # DB-API's rowcount


class Transaction:
    """A connection, and what its owner knows about the current transaction."""

    database: str
    connection: Any
    in_savepoint = False
    in_test_case = False  # a test has opened a transaction around the application's, and never commits it

    async def execute(self, statement: str, *parameters: object) -> Result:
        """Run a statement whose parameters are written as %s."""
        with closing(self.connection.cursor()) as cursor:
            cursor.execute(statement, parameters)
            rows = cursor.fetchall() if cursor.description else []
            return Result(_values(rows[0] if rows else ()), cursor.rowcount)

    async def number(self, statement: str, *parameters: object) -> int:
        """Return the first value of a query, or 0 if it has no row."""
        result = await self.execute(statement, *parameters)
        return int(result.row[0]) if result.row else 0

    async def keeps_savepoint(self) -> bool:
        """In MySQL, try whether a transaction lasts from one statement to the next."""
        await self.execute(_sql.MYSQL_SAVEPOINT)
        try:
            await self.execute(_sql.MYSQL_RELEASE)
        except Exception as error:
            driver_error = getattr(error, "orig", error)  # SQLAlchemy wraps it
            if _UNKNOWN_SAVEPOINT in driver_error.args:
                return False
            raise
        return True

    def driver_connection(self) -> Any:
        return self.connection

    def command_timeout(self) -> float:
        """Return the seconds after which asyncpg gives up on a statement, or infinity. It has no public way to tell."""
        config = getattr(self.driver_connection(), "_config", None)
        return getattr(config, "command_timeout", None) or math.inf

    def trace(self, callback_for: Callable[[Any], Callable[[str], None]]) -> None:
        """In SQLite, set the trace callback that a function returns for the connection of sqlite3."""
        connection = self.driver_connection()
        connection.set_trace_callback(callback_for(connection))

    async def savepoints(self) -> list[str]:
        """Return the savepoints of the owner's open blocks, from the outermost one. The rollback must follow."""
        return []

    def abandon(self) -> "Transaction | None":
        """Tell the owner of a rejection. Return the transaction in which the application could still write."""
        return self

    async def disconnect(self) -> None:
        """Close the connection without a wait."""
        self.connection.close()

    def start_over(self) -> None:
        """Leave the read-only transaction that `abandon` has begun."""

    def forget_reads(self) -> None:
        """Drop cached rows, which an earlier holder may have changed since."""


class Plain(Transaction):
    """A driver's connection that no framework uses."""

    def __init__(self, connection: Any, database: str) -> None:
        self.connection = connection
        self.database = database
        self.in_savepoint = getattr(connection, "_num_transactions", 0) > 1  # nested transaction blocks of psycopg

    async def execute(self, statement: str, *parameters: object) -> Result:
        if self.database == "sqlite":
            statement = statement.replace("%s", "?")
        return await super().execute(statement, *parameters)

    async def savepoints(self) -> list[str]:
        return [f"_pg3_{depth + 1}" for depth in range(getattr(self.connection, "_num_transactions", 0))]

    async def roll_back(self) -> None:
        if getattr(self.connection, "autocommit", None) is True:
            await self.execute("ROLLBACK")  # sqlite3 ignores rollback() in this mode
        else:
            self.connection.rollback()


class AsyncPsycopg(Plain):
    async def execute(self, statement: str, *parameters: object) -> Result:
        async with self.connection.cursor() as cursor:
            await cursor.execute(statement, parameters)
            row = await cursor.fetchone() if cursor.description else None
            return Result(_values(row or ()), cursor.rowcount)

    async def disconnect(self) -> None:
        await self.connection.close()


class Asyncpg(Transaction):
    database = "postgresql"

    def __init__(self, connection: Any) -> None:
        self.connection = connection

    async def execute(self, statement: str, *parameters: object) -> Result:
        numbers = itertools.count(1)
        numbered = re.sub("%s", lambda _: f"${next(numbers)}", statement)
        if statement.startswith("SELECT"):
            row = await self.connection.fetchrow(numbered, *parameters)
            return Result(tuple(row or ()), -1)
        status = await self.connection.execute(numbered, *parameters)  # such as "INSERT 0 1"
        count = status.split()[-1]
        return Result((), int(count) if count.isdigit() else -1)

    async def disconnect(self) -> None:
        self.connection.terminate()

    async def savepoints(self) -> list[str]:
        """The connection doesn't list its blocks. A search of the heap is slow, so only a savepoint causes one."""
        with suppress(Exception):
            await self.execute(_sql.POSTGRESQL_REQUIRE_OUTERMOST)
            return []
        connection = getattr(self.connection, "_con", self.connection)  # behind a pool's proxy
        blocks = [block for block in gc.get_referrers(connection) if _is(block, "asyncpg.transaction.Transaction")]
        names = [block._id for block in blocks if block._id and block._state.name == "STARTED"]
        return sorted(names, key=lambda name: (len(name), name))  # they contain a counter


class Django(Transaction):
    def __init__(self, connection: Any) -> None:
        self.connection = connection
        self.database = connection.vendor
        self.in_savepoint = any(connection.savepoint_ids)
        from_test = [getattr(block, "_from_testcase", False) for block in connection.atomic_blocks]
        self.in_test_case = any(from_test)
        if all(from_test):
            raise ValueError(
                f"the fence needs a transaction: call it inside transaction.atomic(using={connection.alias!r})"
            )

    def driver_connection(self) -> Any:
        return self.connection.connection

    def abandon(self) -> Transaction | None:
        # A block without a savepoint passes the mark on to the block around it. A test's data must survive.
        wrapper = self.connection
        wrapper.set_rollback(True)
        own_blocks = sum(not getattr(block, "_from_testcase", False) for block in wrapper.atomic_blocks)
        kept = len(wrapper.savepoint_ids) - own_blocks + 1 if self.in_test_case else 0
        wrapper.savepoint_ids[kept:] = [None] * len(wrapper.savepoint_ids[kept:])

        # The application can clear the mark, or use the driver's connection.
        return None if self.in_test_case else Plain(wrapper.connection, self.database)


class SQLAlchemy(Transaction):
    _replacements: ClassVar[weakref.WeakSet[Any]] = weakref.WeakSet()  # they follow rejected transactions

    def __init__(self, connection: Any, session: Any) -> None:
        self.connection = connection
        self.database = connection.dialect.name.replace("mariadb", "mysql")
        self.in_savepoint = connection.in_nested_transaction()
        self._session = session

    async def execute(self, statement: str, *parameters: object) -> Result:
        numbers = itertools.count()
        named = re.sub("%s", lambda _: f"(:p{next(numbers)})", statement)  # "::" must not follow a name
        values = {f"p{number}": value for number, value in enumerate(parameters)}
        result = self.connection.execute(sys.modules["sqlalchemy"].text(named), values)
        changed = result.rowcount
        row = result.first() if result.returns_rows else None
        return Result(row or (), changed)

    def driver_connection(self) -> Any:
        return self.connection.connection.driver_connection

    def trace(self, callback_for: Callable[[Any], Callable[[str], None]]) -> None:
        if not self.connection.dialect.is_async:
            super().trace(callback_for)
            return
        adapter = self.connection.connection.dbapi_connection  # of aiosqlite, whose thread also runs the callback
        adapter.run_async(lambda driver: driver.set_trace_callback(callback_for(driver._conn)))

    async def savepoints(self) -> list[str]:
        names: list[str] = []
        nested = self.connection.get_nested_transaction()
        while nested:
            names.insert(0, nested._savepoint)
            nested = nested._previous_nested
        return names

    def abandon(self) -> Transaction | None:
        if self.in_savepoint:
            return self  # after SQLAlchemy's own rollback, no transaction could begin until the nested block has ended
        try:
            self._restart()
        except sys.modules["sqlalchemy.exc"].InvalidRequestError:
            return None  # inside `with begin()`, which refuses all further work
        self._replacements.add(self.connection.get_transaction())
        return self

    async def disconnect(self) -> None:
        self.connection.invalidate()

    def start_over(self) -> None:
        is_rejected = self.connection.get_transaction() in self._replacements or is_blocked(self.connection)
        if is_rejected and not self.in_savepoint:
            self._restart()

    def _restart(self) -> None:
        if self._session is None:
            with block_writes_on_error(self.connection):
                self.connection.rollback()
                self.connection.begin()  # reconnects if the connection was lost
            return
        bind = self.connection if self._session.bind is self.connection else self.connection.engine
        with block_writes_on_error(self._session):
            self._session.rollback()  # returns the connection to the pool, where another user can take it
            self.connection = self._session.connection(bind_arguments={"bind": bind})

    def forget_reads(self) -> None:
        if self._session is None:
            return
        if self._session.dirty or self._session.deleted:
            raise ValueError(
                "the session has changed objects that it read before the check, and an earlier holder may have "
                "written since: check first, then read and change them"
            )
        self._session.expire_all()


def transaction_of(target: Any) -> Transaction:
    """Return the transaction of a connection, cursor or session. A framework's connection leads to that framework."""
    if _is(target, "sqlalchemy.orm.scoped_session"):
        target = target()
    if _is(target, "sqlalchemy.orm.Session"):
        return _of_session(target)
    if _is(target, "sqlalchemy.engine.Connection"):
        return _sqlalchemy_owner(target) or SQLAlchemy(target, None)

    if _is(target, "django.db.backends.utils.CursorWrapper"):
        return Django(target.db)
    if _is(target, "django.utils.connection.ConnectionProxy") and hasattr(target, "vendor"):
        return Django(sys.modules["django.db"].connections[target.alias])
    if _is(target, "django.db.backends.base.base.BaseDatabaseWrapper"):
        return Django(target)

    if any(_is(target, cursor) for _, _, cursor in _DRIVERS):
        target = target.connection
    if database := database_of(target):
        if owner := _django_owner(target):
            return Django(owner)
        return _sqlalchemy_owner(target) or Plain(target, database)

    if _is_async_sqlalchemy(target) or any(_is(target, name) for name in _ASYNC_DRIVERS):
        raise TypeError(f"{_name(target)} is asynchronous: use await check_async(...)")
    raise TypeError(
        f"the fence cannot verify the transaction of a {_name(target)}: pass Django's connection, SQLAlchemy's session "
        "or connection, or a connection or cursor of psycopg, psycopg2, PyMySQL, mysqlclient or sqlite3"
    )


def plain(connection: Any) -> Plain:
    """Return a connection on which the fence can begin and commit a transaction without a framework's knowledge."""
    advice = "with Django or SQLAlchemy, call check() inside their transaction"
    database = database_of(connection)
    if not database:
        raise TypeError(
            f"the fence cannot begin a transaction on a {_name(connection)}: "
            f"pass a connection of psycopg, psycopg2, PyMySQL, mysqlclient or sqlite3; {advice}"
        )
    if _django_owner(connection) or _sqlalchemy_owner(connection):
        raise ValueError(f"the fence cannot begin a transaction on a connection that a framework uses: {advice}")
    return Plain(connection, database)


def sqlalchemy_async(target: Any) -> Any:
    """Return SQLAlchemy's object that has the method run_sync, or None for any other target."""
    if not _is_async_sqlalchemy(target):
        return None
    return target() if _is(target, "sqlalchemy.ext.asyncio.async_scoped_session") else target


def async_transaction_of(target: Any) -> Transaction:
    """Return the transaction of an asynchronous driver's connection or cursor."""
    if _is(target, "asyncpg.Connection"):  # a pool's proxy counts as one
        return Asyncpg(target)
    if _is(target, "psycopg.AsyncCursor"):
        target = target.connection
    if _is(target, "psycopg.AsyncConnection"):
        return AsyncPsycopg(target, "postgresql")
    raise TypeError(
        f"check_async cannot verify the transaction of a {_name(target)}: pass a connection of asyncpg, "
        "psycopg's AsyncConnection, or SQLAlchemy's AsyncSession or AsyncConnection"
    )


def database_of(connection: object) -> str:
    """Return the database of a driver's connection, or "" for any other object."""
    return next((database for database, name, _ in _DRIVERS if _is(connection, name)), "")


def _of_session(session: Any) -> SQLAlchemy:
    binds = getattr(session, "binds", None) or getattr(session, "_Session__binds", {})  # private before version 2.1
    databases = {session.bind, *binds.values()} - {None}
    if len(databases) > 1:
        raise ValueError(
            "the session has several databases, and a check protects one: "
            "pass session.connection(bind_arguments={'mapper': Model})"
        )
    if is_blocked(session):  # a program can check again without a rollback
        with block_writes_on_error(session):
            session.rollback()
            session.connection()
    return SQLAlchemy(session.connection(), session)


def _django_owner(connection: object) -> Any:
    if "django.db" not in sys.modules or not sys.modules["django.conf"].settings.configured:
        return None
    wrappers = sys.modules["django.db"].connections.all(initialized_only=True)
    return next((wrapper for wrapper in wrappers if wrapper.connection is connection), None)


def _sqlalchemy_owner(connection: object) -> SQLAlchemy | None:
    """Find the session that uses a connection of SQLAlchemy or of a driver. SQLAlchemy has no public way to do that."""
    sessions = getattr(sys.modules.get("sqlalchemy.orm.session"), "_sessions", None)
    for reference in sessions.valuerefs() if sessions else []:
        session = reference()
        with suppress(AttributeError):  # the session has no transaction, or no longer exists
            for used, *_ in list(session.get_transaction()._connections.values()):
                driver_connection = getattr(used._dbapi_connection, "dbapi_connection", None)
                if connection is used or connection is driver_connection:
                    return SQLAlchemy(used, session)
    return None


def _values(row: Sequence[Any] | Mapping[str, Any]) -> Sequence[Any]:
    return list(row.values()) if isinstance(row, Mapping) else row


def _is_async_sqlalchemy(value: object) -> bool:
    names = ("AsyncSession", "AsyncConnection", "async_scoped_session")
    return any(_is(value, f"sqlalchemy.ext.asyncio.{name}") for name in names)


def _is(value: object, qualified_name: str) -> bool:
    module, _, name = qualified_name.rpartition(".")
    kind = getattr(sys.modules.get(module), name, None)
    return isinstance(kind, type) and isinstance(value, kind)


def _name(value: object) -> str:
    return f"{type(value).__module__}.{type(value).__qualname__}"
