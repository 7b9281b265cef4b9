"""The owners of transactions: drivers, Django and SQLAlchemy, behind one interface.

`with owner.begin() as transaction` commits at the end of the block, or rolls back after an exception.
"""

import asyncio
import importlib
import inspect
import threading
from contextlib import closing, contextmanager
from types import SimpleNamespace

import django
import sqlalchemy
from django.conf import settings
from django.db import connections, models, transaction
from sqlalchemy import orm
from sqlalchemy.ext.asyncio import AsyncSession, create_async_engine

settings.configure(DATABASES={})
django.setup()


class DjangoAccount(models.Model):
    balance = models.IntegerField()

    class Meta:
        app_label, db_table = "bank", "accounts"


class Base(orm.DeclarativeBase):
    pass


class Account(Base):
    __tablename__ = "accounts"
    id: orm.Mapped[int] = orm.mapped_column(primary_key=True)
    balance: orm.Mapped[int]


class Driver:
    def __init__(self, database, driver):
        self.database, self.driver = database, importlib.import_module(driver)

    @contextmanager
    def begin(self):
        with closing(self.database.connect(self.driver)) as connection:
            cursor = connection.cursor()

            def read():
                cursor.execute("SELECT balance FROM accounts")
                return cursor.fetchall()[0][0]

            @contextmanager
            def savepoint():
                cursor.execute("SAVEPOINT inner_block")
                try:
                    yield
                except Exception:
                    cursor.execute("ROLLBACK TO SAVEPOINT inner_block")
                    raise

            yield SimpleNamespace(
                check=lambda *locks, **options: self.database.fence.check(cursor, *locks, **options),
                read=read,
                write=lambda balance: cursor.execute(f"UPDATE accounts SET balance = {balance}"),
                savepoint=savepoint,
            )
            connection.commit()

    def close(self):
        pass


class Django:
    def __init__(self, database, driver=None):
        self.database = database
        names = {"postgresql": ("postgres", "test"), "mysql": ("test", "root"), "sqlite": (database.address, "")}
        name, user = names[database.kind]
        backend = "django.db.backends." + database.kind.replace("sqlite", "sqlite3")
        default = {"ENGINE": backend, "NAME": name, "USER": user, "HOST": database.address}
        if database.kind == "sqlite":
            default["OPTIONS"] = {"timeout": 60}
        self.close()
        connections.settings = connections.configure_settings({"default": default, "other": dict(default)})

    @contextmanager
    def begin(self):
        try:
            with transaction.atomic():
                yield SimpleNamespace(
                    check=lambda *locks, **options: self.database.fence.check(django.db.connection, *locks, **options),
                    read=lambda: DjangoAccount.objects.get_or_create(pk=1)[0].balance,
                    write=lambda balance: DjangoAccount(pk=1, balance=balance).save(),
                    savepoint=transaction.atomic,
                )
        finally:
            django.db.connection.close()

    def close(self):
        for connection in connections.all(initialized_only=True):
            connection.close()
            del connections[connection.alias]


class SQLAlchemy:
    """A session or a connection, synchronous or not. It keeps objects in memory, and writes them at the commit."""

    def __init__(self, database, driver, *, session, asynchronous):
        self.database, self.session = database, session
        self.engine = (create_async_engine if asynchronous else sqlalchemy.create_engine)(database.url(driver))
        self.new_session = AsyncSession if asynchronous else orm.Session
        self.check = database.fence.check_async if asynchronous else database.fence.check
        self.loop = asyncio.new_event_loop()
        self.thread = threading.Thread(target=self.loop.run_forever, daemon=True)
        self.thread.start()

    def wait(self, result):
        if not inspect.isawaitable(result):
            return result
        return asyncio.run_coroutine_threadsafe(asyncio.wait_for(result, None), self.loop).result()

    @contextmanager
    def enter(self, manager):
        asynchronous = hasattr(manager, "__aenter__")
        value = self.wait(manager.__aenter__() if asynchronous else manager.__enter__())
        leave = manager.__aexit__ if asynchronous else manager.__exit__
        try:
            yield value
        except BaseException as error:
            self.wait(leave(type(error), error, error.__traceback__))
            raise
        self.wait(leave(None, None, None))

    @contextmanager
    def begin(self):
        kept = []  # a session forgets objects that nothing refers to

        def load():
            kept.append(self.wait(target.get(Account, 1)))
            return kept[-1]

        def read():
            return load().balance if self.session else self.wait(target.scalar(sqlalchemy.select(Account.balance)))

        def write(balance):
            if self.session:
                load().balance = balance
            else:
                self.wait(target.execute(sqlalchemy.update(Account).values(balance=balance)))

        manager = self.new_session(self.engine) if self.session else self.engine.connect()
        with self.enter(manager) as target, self.enter(target.begin()):
            yield SimpleNamespace(
                check=lambda *locks, **options: self.wait(self.check(target, *locks, **options)),
                read=read,
                write=write,
                savepoint=lambda: self.enter(target.begin_nested()),
            )

    def close(self):
        self.wait(self.engine.dispose())
        self.loop.call_soon_threadsafe(self.loop.stop)
        self.thread.join()
        self.loop.close()


def create(name, database, driver):
    if name in ("driver", "django"):
        return (Driver if name == "driver" else Django)(database, driver)
    return SQLAlchemy(database, driver, session="session" in name, asynchronous="async" in name)
