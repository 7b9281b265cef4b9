"""Runs the fence's statements in the transaction of a driver, of Django or of SQLAlchemy.

Only known classes are accepted. An unknown wrapper may reconnect, or keep writes in memory until after the commit.
No driver or framework is imported: an object of its classes can exist only if the application has imported it.
"""

import itertools
import re
import sys
from collections.abc import Mapping, Sequence
from contextlib import closing, suppress
from typing import Any, NamedTuple

# For each driver: the database, the class of its connections, and the class of its cursors.
_DRIVERS = [
    ("postgresql", "psycopg.Connection", "psycopg.Cursor"),
    ("postgresql", "psycopg2.extensions.connection", "psycopg2.extensions.cursor"),
    ("mysql", "pymysql.connections.Connection", "pymysql.cursors.Cursor"),
    ("mysql", "MySQLdb.connections.Connection", "MySQLdb.cursors.BaseCursor"),
    ("sqlite", "sqlite3.Connection", "sqlite3.Cursor"),
]


class Result(NamedTuple):
    row: Sequence[Any]  # the first one, or an empty one
    changed: int  # DB-API's rowcount


class Transaction:
    """A connection, and what its owner knows about the current transaction."""

    database: str
    connection: Any
    in_savepoint = False
    in_test_case = False  # a test has opened a transaction around the application's, and never commits it

    def execute(self, statement: str, *parameters: object) -> Result:
        """Run a statement whose parameters are written as %s."""
        with closing(self.connection.cursor()) as cursor:
            cursor.execute(statement, parameters)
            rows = cursor.fetchall() if cursor.description else []
            row = rows[0] if rows else ()
            return Result(list(row.values()) if isinstance(row, Mapping) else row, cursor.rowcount)

    def driver_connection(self) -> Any:
        raise NotImplementedError

    def abort(self) -> None:
        """Make sure that nothing is committed, even if the application catches the fence's exception."""
        raise NotImplementedError

    def forget_reads(self) -> None:
        """Drop cached rows, which an earlier holder may have changed since."""


class Plain(Transaction):
    """A driver's connection that no framework uses."""

    def __init__(self, connection: Any, database: str) -> None:
        self.connection = connection
        self.database = database
        self.in_savepoint = getattr(connection, "_num_transactions", 0) > 1  # nested transaction blocks of psycopg

    def execute(self, statement: str, *parameters: object) -> Result:
        if self.database == "sqlite":
            statement = statement.replace("%s", "?")
        return super().execute(statement, *parameters)

    def driver_connection(self) -> Any:
        return self.connection

    def abort(self) -> None:
        if self.database == "postgresql":
            # psycopg forbids a rollback in its transaction blocks. After an error, the server commits nothing.
            self.execute("SELECT 'the fence has rejected this transaction'::integer")
        elif getattr(self.connection, "autocommit", None) is True:
            self.execute("ROLLBACK")  # sqlite3 ignores rollback() in this mode
        else:
            self.connection.rollback()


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

    def abort(self) -> None:
        self.connection.set_rollback(True)


class SQLAlchemy(Transaction):
    def __init__(self, connection: Any, session: Any) -> None:
        self.connection = connection
        self.database = connection.dialect.name.replace("mariadb", "mysql")
        self.in_savepoint = connection.in_nested_transaction()
        self._session = session

    def execute(self, statement: str, *parameters: object) -> Result:
        numbers = itertools.count()
        named = re.sub("%s", lambda _: f":p{next(numbers)}", statement)
        values = {f"p{number}": value for number, value in enumerate(parameters)}
        result = self.connection.execute(sys.modules["sqlalchemy"].text(named), values)
        changed = result.rowcount
        row = result.first() if result.returns_rows else None
        return Result(row or (), changed)

    def driver_connection(self) -> Any:
        return self.connection.connection.driver_connection

    def abort(self) -> None:
        owner = self.connection if self._session is None else self._session
        owner.rollback()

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

    if _is_async_sqlalchemy(target):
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


def awaitable_of(target: Any) -> Any:
    """Return SQLAlchemy's object that has the method run_sync."""
    if not _is_async_sqlalchemy(target):
        raise TypeError(f"check_async needs SQLAlchemy's AsyncSession or AsyncConnection, not a {_name(target)}")
    return target() if _is(target, "sqlalchemy.ext.asyncio.async_scoped_session") else target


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


def _is_async_sqlalchemy(value: object) -> bool:
    names = ("AsyncSession", "AsyncConnection", "async_scoped_session")
    return any(_is(value, f"sqlalchemy.ext.asyncio.{name}") for name in names)


def _is(value: object, qualified_name: str) -> bool:
    module, _, name = qualified_name.rpartition(".")
    kind = getattr(sys.modules.get(module), name, None)
    return isinstance(kind, type) and isinstance(value, kind)


def _name(value: object) -> str:
    return f"{type(value).__module__}.{type(value).__qualname__}"
