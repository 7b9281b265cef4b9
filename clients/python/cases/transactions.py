"""The driver's transactions. SQLAlchemy's pools also keep the connections of the plain drivers."""

import asyncio
import functools
import inspect
import threading
from contextlib import contextmanager

import asyncpg
import django
import psycopg
import sqlalchemy
from django.conf import settings
from django.db import connections, transaction
from sqlalchemy import orm
from sqlalchemy.ext.asyncio import AsyncSession, create_async_engine

from ticketing_locks import fence

settings.configure(DATABASES={"default": {}})
django.setup()

SYNC = {"postgresql": "psycopg", "mysql": "mysqldb", "sqlite": "pysqlite"}
ASYNC = {"postgresql": "asyncpg", "mysql": "aiomysql", "sqlite": "aiosqlite"}
DIALECTS = {"psycopg2": "psycopg2", "pymysql": "pymysql"}
REJECTIONS = [(fence.AlreadyApplied, "applied"), (fence.Lost, "lost"), (fence.Stale, "stale"), (ValueError, "refused")]

setup = threading.Lock()


class Base(orm.DeclarativeBase):
    pass


class Row(Base):
    __tablename__ = "case_rows"
    name: orm.Mapped[str] = orm.mapped_column(primary_key=True)


class Database:
    """The pool and the fence for one driver and URL."""

    def __init__(self, driver, url, loop):
        self.loop, self.url, self.alias = loop, url, url
        parts = sqlalchemy.make_url(url.replace("sqlite:///", "sqlite:////"))  # with three, the path is relative
        kind = parts.drivername
        query = {"ssl_disabled": "true"} if driver == "pymysql" else {}  # loading the system's CAs takes long
        self.engine = sqlalchemy.create_engine(
            parts.set(drivername=f"{kind}+{DIALECTS.get(driver, SYNC[kind])}", query=query), pool_reset_on_return=None
        )
        fences = {
            "postgresql": functools.partial(fence.PostgreSQL, frozen_after=1),
            "mysql": fence.MySQL,
            "sqlite": fence.SQLite,
        }
        self.fence = fences[kind]()
        connection = self.engine.raw_connection()
        self.fence.migrate(connection)
        connection.close()

        if driver == "sqlalchemy-async":
            self.engine = create_async_engine(parts.set(drivername=f"{kind}+{ASYNC[kind]}"))
        if driver == "asyncpg":
            self.pool = self.wait(asyncpg.create_pool(url, min_size=0, max_size=4, loop=loop))
        if driver == "django":
            backend = "django.db.backends." + kind.replace("sqlite", "sqlite3")
            own = {"ENGINE": backend, "NAME": parts.database, "USER": parts.username, "HOST": parts.host or ""}
            complete = connections.configure_settings({"default": own | {"PORT": parts.port}})
            connections.settings[url] = complete["default"]

    def wait(self, result):
        async def complete():
            return await result

        if not inspect.isawaitable(result):
            return result
        return asyncio.run_coroutine_threadsafe(complete(), self.loop).result()


database = functools.cache(Database)


class Plain:
    """The base of all owners. `blocks` has the context managers of the open transactions."""

    is_async = False

    def __init__(self, db):
        self.db, self.blocks = db, []
        self.target = self.open()

    def open(self):
        self.pooled = self.db.engine.raw_connection()
        return self.pooled.driver_connection

    def close(self):
        self.pooled.close()

    def execute(self, statement):
        cursor = self.target.cursor()
        cursor.execute(statement)
        cursor.close()

    def write(self, name):
        self.execute(f"INSERT INTO case_rows VALUES ('{name}')")

    def without_transaction(self):
        self.pooled.detach()
        if self.db.engine.name == "sqlite":
            self.target.isolation_level = None
        elif self.db.engine.name == "mysql":
            self.target.autocommit(True)
        else:
            self.target.autocommit = True

    def new_block(self):
        if isinstance(self.target, psycopg.Connection):
            return self.target.transaction()
        return self.savepoint() if self.blocks else self.outermost()

    @contextmanager
    def outermost(self):
        if self.db.engine.name == "sqlite":
            self.execute("BEGIN")
        try:
            yield
        except InterruptedError:
            self.target.rollback()
            raise
        self.target.commit()

    @contextmanager
    def savepoint(self):
        self.execute("SAVEPOINT nested")
        try:
            yield
        except InterruptedError:
            self.execute("ROLLBACK TO SAVEPOINT nested")
            raise
        self.execute("RELEASE SAVEPOINT nested")

    def begin(self):
        block = self.new_block()
        self.db.wait(block.__aenter__() if self.is_async else block.__enter__())
        self.blocks.append(block)

    def end(self, error):
        if not self.blocks:
            return
        block, details = self.blocks.pop(), (error and type(error), error, None)
        self.db.wait(block.__aexit__(*details) if self.is_async else block.__exit__(*details))

    def check(self, lock, once):
        check = self.db.fence.check_async if self.is_async else self.db.fence.check
        self.db.wait(check(self.target, lock, once=once))


class AsyncPsycopg(Plain):
    is_async = True

    def open(self):
        return self.db.wait(psycopg.AsyncConnection.connect(self.db.url, autocommit=True))

    def close(self):
        self.db.wait(self.target.close())

    def execute(self, statement):
        self.db.wait(self.target.execute(statement))

    def without_transaction(self):
        pass

    def new_block(self):
        return self.target.transaction()


class Asyncpg(AsyncPsycopg):
    def open(self):
        return self.db.wait(self.db.pool.acquire())

    def close(self):
        self.db.wait(self.db.pool.release(self.target))


class Django(Plain):
    def open(self):
        return connections[self.db.alias]

    def close(self):
        self.target.close()

    def without_transaction(self):
        pass

    def new_block(self):
        return transaction.atomic(using=self.db.alias)


class Session(Plain):
    """It begins without a block, which would refuse all work after a rejection by itself."""

    def open(self):
        return orm.Session(self.db.engine)

    def close(self):
        self.db.wait(self.target.close())

    def execute(self, statement):
        self.db.wait(self.target.execute(sqlalchemy.text(statement)))

    def write(self, name):
        self.target.add(Row(name=name))

    def without_transaction(self):
        self.db.wait(self.target.connection(execution_options={"isolation_level": "AUTOCOMMIT"}))

    def new_block(self):
        return self.target.begin_nested() if self.blocks else self.outermost()

    @contextmanager
    def outermost(self):
        try:
            yield
        except InterruptedError:
            self.target.rollback()
            raise
        self.target.commit()


class SessionInTask(Session):
    is_async = True

    def open(self):
        return AsyncSession(self.db.engine)

    def new_block(self):
        return self.target.begin_nested() if self.blocks else self.target.begin()


OWNERS = {
    "psycopg-async": AsyncPsycopg,
    "asyncpg": Asyncpg,
    "django": Django,
    "sqlalchemy": Session,
    "sqlalchemy-async": SessionInTask,
}


def answer(action, rejections=()):
    try:
        action()
    except Exception as error:
        return next((word for kind, word in rejections if isinstance(error, kind)), f"error {error!r}")
    return "ok"


def run(actor, words, loop, lock_of):
    """Obey the commands of one transaction, until its outermost block has ended."""
    start, driver, url = words
    try:
        with setup:
            db = database(driver, url, loop)
        owner = OWNERS.get(driver, Plain)(db)
    except Exception as error:
        actor.say(f"error {error!r}")
        return
    actor.say(answer(owner.begin if start == "begin" else owner.without_transaction))
    actions = {
        "fence": lambda hold, once="": owner.check(lock_of(hold), bool(once)),
        "read": lambda: owner.execute("SELECT name FROM case_rows"),
        "execute": lambda *words: owner.execute(" ".join(words)),
        "write": owner.write,
        "savepoint": owner.begin,
        "commit": lambda: owner.end(None),
        "rollback": lambda: owner.end(InterruptedError()),
    }
    while True:
        command, *arguments = actor.commands.get()
        result = answer(functools.partial(actions[command], *arguments), REJECTIONS if command == "fence" else ())
        if command in ("commit", "rollback") and not owner.blocks:
            break
        actor.say(result)
    if result != "ok" and type(owner) is Plain:
        owner.pooled.invalidate()
    else:
        answer(owner.close)
    actor.say(result)
