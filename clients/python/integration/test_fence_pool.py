"""A failed check blocks writes even if SQLAlchemy can't get a connection for the read-only transaction."""

import asyncio
from contextlib import closing
from types import SimpleNamespace

import pytest
import sqlalchemy
from conftest import TIMEOUT
from databases import Database
from sqlalchemy import event, exc, orm
from sqlalchemy.ext.asyncio import AsyncSession, create_async_engine

from ticketing_locks import fence

DEPOSIT = sqlalchemy.text("UPDATE accounts SET balance = balance + 1")
SYNCHRONOUS = {"sqlite": "pysqlite", "postgresql": "psycopg2"}
ASYNCHRONOUS = {"sqlite": "aiosqlite", "postgresql": "asyncpg"}


def grant(token):
    return SimpleNamespace(key="k", token=token, exclusive=True, durable=True)


@pytest.fixture(params=["sqlite", "postgresql"])
def db(request, tmp_path):
    with closing(Database(request.param, tmp_path)) as database:
        with closing(database.connect()) as connection, database.fence.once(connection, grant(2)):
            pass
        yield database


@pytest.fixture
def engine(db):
    options = {"poolclass": sqlalchemy.pool.QueuePool, "pool_size": 1, "max_overflow": 0, "pool_timeout": 0.01}
    engine = sqlalchemy.create_engine(db.url(SYNCHRONOUS[db.kind]), future=True, **options)
    yield engine
    engine.dispose()


def reject_with_empty_pool(db, engine, session):
    """Fail a check, while another user of the pool takes the connection that the session's rollback returns."""
    taken = []
    event.listen(session, "after_soft_rollback", lambda *_: taken.append(engine.connect()), once=True)
    pytest.raises(fence.Stale, db.fence.check, session, grant(1))
    taken.pop().close()


def assert_refuses_writes(target):
    for _ in range(2):  # a refused commit must not end the refusal
        pytest.raises(exc.PendingRollbackError, target.execute, DEPOSIT)
        pytest.raises(exc.PendingRollbackError, target.commit)


@pytest.mark.parametrize("ending", ["rollback", "close", "check"])
def test_a_pool_timeout_during_the_rejection_lets_no_write_commit(db, engine, ending):
    with orm.Session(engine) as session:
        reject_with_empty_pool(db, engine, session)
        assert_refuses_writes(session)
        if ending == "check":
            db.fence.check(session, grant(3))
        else:
            getattr(session, ending)()
        session.execute(DEPOSIT)
        session.commit()
    assert db.balance() == 1


def test_a_later_check_that_fails_keeps_writes_blocked(db, engine):
    with orm.Session(engine) as session:
        reject_with_empty_pool(db, engine, session)
        with engine.connect():
            pytest.raises(exc.TimeoutError, db.fence.check, session, grant(3))
        assert_refuses_writes(session)
        pytest.raises(fence.Stale, db.fence.check, session, grant(1))
        pytest.raises(exc.DBAPIError, session.execute, DEPOSIT).match("read-?only")


def test_a_check_that_could_not_start_can_be_repeated_in_the_same_block(db, engine):
    with orm.Session(engine) as session, session.begin():
        with engine.connect():
            pytest.raises(exc.TimeoutError, db.fence.check, session, grant(3))
        db.fence.check(session, grant(3))
        session.execute(DEPOSIT)
    assert db.balance() == 1


def test_a_session_without_autobegin_can_begin_after_a_rejection(db, engine):
    with orm.Session(engine, autobegin=False) as session:
        session.begin()
        pytest.raises(fence.Stale, db.fence.check, session, grant(1))
        pytest.raises(exc.InvalidRequestError, session.execute, DEPOSIT)
        with session.begin():
            db.fence.check(session, grant(3))
    assert db.tokens() == [3]


def test_a_session_works_again_after_a_rejection_in_the_block_of_its_connection(db, engine):
    with engine.connect() as connection, orm.Session(connection) as session:
        with connection.begin():
            pytest.raises(fence.Stale, db.fence.check, session, grant(1))
            pytest.raises(exc.InvalidRequestError, session.execute, DEPOSIT)
        with connection.begin():
            session.execute(DEPOSIT)
    assert db.balance() == 1


def test_a_check_does_not_hide_a_failed_flush(db, engine):
    class Missing(orm.declarative_base()):
        __tablename__ = "missing"
        id = sqlalchemy.Column(sqlalchemy.Integer, primary_key=True)

    with orm.Session(engine) as session:
        session.add(Missing())
        pytest.raises(exc.DBAPIError, session.flush)
        for _ in range(2):  # the first check must not let the second one roll back
            pytest.raises(exc.PendingRollbackError, db.fence.check, session, grant(3))


@pytest.mark.parametrize("owner", ["session", "connection"])
@pytest.mark.parametrize("ending", ["rollback", "check"])
def test_a_failed_reconnect_lets_no_write_commit(db, engine, owner, ending):
    def refuse(*_):
        raise ConnectionRefusedError

    with orm.Session(engine) if owner == "session" else engine.connect() as target:
        target.begin()
        connection = target.connection() if owner == "session" else target
        connection.invalidate()
        event.listen(engine, "do_connect", refuse)
        pytest.raises(exc.PendingRollbackError, db.fence.check, target, grant(1))
        event.remove(engine, "do_connect", refuse)
        assert_refuses_writes(target)
        if ending == "check":
            db.fence.check(target, grant(3))
        else:
            target.rollback()
        target.execute(DEPOSIT)
        target.commit()
    assert db.balance() == 1


@pytest.mark.parametrize("owner", ["session", "connection"])
def test_a_failed_rollback_lets_no_write_commit(db, engine, owner):
    def lose(connection):
        connection.invalidate()
        raise ConnectionResetError

    with orm.Session(engine) if owner == "session" else engine.connect() as target:
        event.listen(engine, "rollback", lose, once=True)
        pytest.raises(fence.Stale, db.fence.check, target, grant(1))
        assert_refuses_writes(target)


def test_writes_whose_rollback_failed_never_commit(db, engine):
    def fail(_):
        raise TimeoutError

    with engine.connect() as connection:
        connection.execute(DEPOSIT)
        event.listen(engine, "rollback", fail, once=True)
        pytest.raises(fence.Stale, db.fence.check, connection, grant(1), first=False)
        connection.rollback()
        connection.execute(sqlalchemy.text("SELECT 1"))
        connection.commit()
    assert db.balance() == 0


def test_a_cancellation_during_the_wait_for_the_pool_lets_no_write_commit(db):
    async def run():
        options = {"poolclass": sqlalchemy.pool.AsyncAdaptedQueuePool, "pool_size": 1, "max_overflow": 0}
        engine = create_async_engine(db.url(ASYNCHRONOUS[db.kind]), **options)
        taken = []

        def take_connection_and_cancel(*_):
            taken.append(engine.sync_engine.connect())
            asyncio.get_running_loop().call_soon(checking.cancel)  # runs once the check waits for the pool

        try:
            async with AsyncSession(engine) as session:
                event.listen(session.sync_session, "after_soft_rollback", take_connection_and_cancel, once=True)
                checking = asyncio.create_task(db.fence.check_async(session, grant(1)))
                await asyncio.wait([checking], timeout=TIMEOUT)
                assert checking.cancelled()
                await session.run_sync(lambda _: taken.pop().close())
                await session.run_sync(assert_refuses_writes)
                await db.fence.check_async(session, grant(3))
                await session.execute(DEPOSIT)
                await session.commit()
        finally:
            await engine.dispose()

    asyncio.run(run())
    assert db.balance() == 1
