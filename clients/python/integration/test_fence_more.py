"""What the table of cases doesn't cover: other processes, peewee, and programs that go on after a rejection."""

import asyncio
import importlib
import os
import pickle
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from types import SimpleNamespace

import asyncpg
import peewee
import psycopg
import pytest
import sqlalchemy
from conftest import TIMEOUT, eventually
from databases import Database
from rq.timeouts import JobTimeoutException
from sqlalchemy import orm

from ticketing_locks import Locks, fence
from ticketing_locks.testing import FakeServer


def grant(token):
    return SimpleNamespace(key="k", token=token, exclusive=True, durable=True)


@pytest.fixture
def db(request, tmp_path):
    with closing(Database(getattr(request, "param", "sqlite"), tmp_path)) as database:
        with closing(database.connect()) as connection, database.fence.once(connection, grant(2)):
            pass
        yield database


@pytest.mark.parametrize(("db", "driver"), [("sqlite", "sqlite3"), ("mysql", "pymysql")], indirect=["db"])
def test_a_new_check_or_begin_needs_no_rollback(db, driver):
    for autocommit in (False, True):
        with closing(db.connect(importlib.import_module(driver), autocommit)) as connection:
            cursor = connection.cursor()
            cursor.execute("BEGIN")
            pytest.raises(fence.Stale, db.fence.check, connection, grant(1))
            if autocommit:
                cursor.execute("BEGIN")
            db.fence.check(connection, grant(2))
            cursor.execute("UPDATE accounts SET balance = balance + 1")
            connection.commit()
    assert db.balance() == 2


def test_a_session_can_check_again_without_a_rollback(db):
    with orm.Session(sqlalchemy.create_engine(db.url("pysqlite"))) as session:
        pytest.raises(fence.Stale, db.fence.check, session, grant(1))
        db.fence.check(session, grant(3))
        session.commit()
    assert db.tokens() == [3]


@pytest.mark.parametrize("db", ["postgresql"], indirect=True)
def test_a_rejection_leaves_nested_blocks_of_asyncpg_as_itself(db):
    async def run():
        connection = await asyncpg.connect(host=db.address, user="test", database="postgres")
        with pytest.raises(fence.Stale):
            async with connection.transaction(), connection.transaction(), connection.transaction():
                await db.fence.check_async(connection, grant(1), first=False)
        await connection.close()

    asyncio.run(run())


@pytest.mark.parametrize("db", ["postgresql"], indirect=True)
def test_the_command_timeout_of_asyncpg_limits_the_whole_wait(db):
    async def run():
        pool = asyncpg.create_pool(host=db.address, user="test", database="postgres", min_size=1, command_timeout=5)
        async with pool, pool.acquire() as connection, connection.transaction():
            checking = fence.PostgreSQL(frozen_after=None).check_async(connection, grant(4))
            with pytest.raises(asyncio.TimeoutError, match="command_timeout"):
                await asyncio.wait_for(checking, TIMEOUT)
            assert await connection.fetchval("SHOW transaction_read_only") == "on"

    with closing(db.connect()) as frozen:
        db.fence.check(frozen, grant(3))
        asyncio.run(run())


@pytest.mark.parametrize("db", ["postgresql"], indirect=True)
def test_frozen_after_none_ends_no_frozen_holder(db):
    with closing(db.connect()) as frozen, closing(db.connect()) as successor:
        db.fence.check(frozen, grant(3))
        successor.execute("SET lock_timeout = 700")
        with pytest.raises(psycopg.errors.LockNotAvailable):
            fence.PostgreSQL(frozen_after=None).check(successor, grant(4))
        frozen.commit()
    assert db.tokens() == [3]


@pytest.mark.parametrize("db", ["postgresql"], indirect=True)
@pytest.mark.parametrize("driver", ["psycopg", "asyncpg"])
def test_a_lock_that_is_lost_during_its_wait_gives_up(db, driver):
    async def check_in_task(lock):
        connection = await asyncpg.connect(host=db.address, user="test", database="postgres")
        async with connection.transaction():
            with pytest.raises(fence.Lost):
                await fence.PostgreSQL(frozen_after=3600).check_async(connection, lock)
            assert await connection.fetchval("SHOW transaction_read_only") == "on"
        await connection.close()

    def check(lock):
        if driver == "asyncpg":
            return asyncio.run(check_in_task(lock))
        with closing(db.connect()) as connection:
            pytest.raises(fence.Lost, fence.PostgreSQL(frozen_after=None).check, connection, lock)
            assert connection.execute("SHOW transaction_read_only").fetchone() == ("on",)

    with ThreadPoolExecutor(1) as pool, FakeServer(), closing(db.connect()) as earlier:
        with Locks().hold("waited") as lock:
            db.fence.check(earlier, lock)
            waiter = pool.submit(check, lock)
            eventually(db.someone_waits)
        waiter.result(TIMEOUT)
        earlier.commit()
    assert db.tokens() == [2, lock.token]


@pytest.mark.parametrize("db", ["postgresql"], indirect=True)
def test_a_cancellation_during_the_rejection_lets_no_write_commit(db):
    class Cancelled(asyncpg.Connection):
        async def execute(self, statement, *parameters):
            if statement == "SET TRANSACTION READ ONLY":
                asyncio.current_task().cancel()
                await asyncio.sleep(0)
            return await super().execute(statement, *parameters)

    async def run():
        connection = await asyncpg.connect(
            host=db.address, user="test", database="postgres", connection_class=Cancelled
        )
        await connection.execute("BEGIN")
        with pytest.raises(asyncio.CancelledError):
            await db.fence.check_async(connection, grant(1))
        with pytest.raises(asyncpg.InterfaceError, match="closed"):
            await connection.execute("UPDATE accounts SET balance = 1; COMMIT")

    asyncio.run(run())
    assert db.balance() == 0


def test_another_process_can_fence(db, monkeypatch):
    with FakeServer(), Locks().hold(["a", "b"]) as lock, closing(db.connect()) as connection:
        bare = SimpleNamespace(key=lock.key, token=lock.token)
        pytest.raises(TypeError, db.fence.check, connection, bare).match("detach")
        db.fence.check(connection, pickle.loads(pickle.dumps(fence.detach(lock))))
        connection.commit()
        assert db.tokens() == [*lock.tokens.values(), 2]
        with monkeypatch.context() as patch:
            patch.setattr(lock._lease, "_pid", os.getppid())  # as in a forked child
            db.fence.check(connection, lock)


def test_peewee_does_not_commit_inside_once(db):
    class Account(peewee.Model):
        balance = peewee.IntegerField()

        class Meta:
            database, table_name = peewee.SqliteDatabase(db.address), "accounts"

    with pytest.raises(ZeroDivisionError), db.fence.once(Account._meta.database.connection(), grant(3)):
        Account.get_or_create(id=2, balance=5)
        raise ZeroDivisionError
    assert (db.query("SELECT id FROM accounts"), db.tokens()) == ([1], [2])


def test_the_job_timeout_of_rq_is_a_timeout():
    with FakeServer() as server, pytest.raises(JobTimeoutException), Locks().hold("job", job=True):
        raise JobTimeoutException
    assert server.outcomes("job") == ["timed_out"]
