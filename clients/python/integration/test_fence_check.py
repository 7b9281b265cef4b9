"""The fence in transactions that the application owns, as far as the table in clients/cases doesn't cover it."""

import asyncio
import unittest
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from types import SimpleNamespace

import django.test
import owners
import psycopg
import pytest
import sqlalchemy
from conftest import TIMEOUT, eventually
from databases import Database
from django.db import connection as django_connection
from django.db import connections, transaction
from owners import Account, DjangoAccount
from sqlalchemy import orm
from sqlalchemy.ext.asyncio import AsyncSession, async_scoped_session, async_sessionmaker, create_async_engine

from ticketing_locks import fence

OWNERS = """postgresql driver psycopg, postgresql driver psycopg2, mysql driver pymysql, mysql driver MySQLdb,
sqlite driver sqlite3, postgresql django psycopg, mysql django MySQLdb, sqlite django sqlite3,
postgresql session psycopg, postgresql connection psycopg2, mysql session mysqldb, mysql connection pymysql,
sqlite session pysqlite, postgresql async_session asyncpg, postgresql async_connection psycopg_async,
mysql async_session aiomysql, sqlite async_session aiosqlite""".replace("\n", " ").split(", ")


def only(*words, without="-"):
    names = [name for name in OWNERS if all(word in name for word in words) and without not in name]
    return pytest.mark.parametrize("owner", names, indirect=True)


@pytest.fixture(params=OWNERS)
def owner(request, tmp_path):
    kind, name, driver = request.param.split()
    with closing(Database(kind, tmp_path)) as database, closing(owners.create(name, database, driver)) as owner:
        yield owner


@pytest.fixture
def db(owner):
    return owner.database


def grant(token, key="it's/100%:é"):
    return SimpleNamespace(key=key, token=token, exclusive=True, durable=True)


def deposit(owner, amount, *locks, **options):
    with owner.begin() as tx:
        tx.check(*locks, **options)
        tx.write(tx.read() + amount)


def deposit_elsewhere(db, amount, lock):
    """Deposit as another process would, in a transaction that the fence begins."""
    with closing(db.connect()) as connection, db.fence.one_of_many(connection, lock) as cursor:
        cursor.execute(f"UPDATE accounts SET balance = balance + {amount}")


def test_tokens_only_rise(owner, db):
    for token in (9, 10, 2**64 - 1):
        deposit(owner, 1, grant(token), once=True)
        deposit(owner, 1, grant(token))
        pytest.raises(fence.AlreadyApplied, deposit, owner, 100, grant(token), once=True)
        pytest.raises(fence.Stale, deposit, owner, 100, grant(token - 1))
        pytest.raises(fence.Stale, deposit_elsewhere, db, 100, grant(token - 1))
    assert db.balance() == 6


@only("connection")
def test_a_read_before_the_check_is_refused(owner, db):
    with pytest.raises(ValueError, match="before the check"), owner.begin() as tx:
        balance = tx.read()
        deposit_elsewhere(db, 100, grant(1))  # the older holder wakes up
        tx.check(grant(2))
        tx.write(balance + 1)
    assert (db.balance(), db.tokens()) == (100, [1])


@only("sqlite django")
def test_sqlite_fails_a_transaction_that_read_outdated_rows(owner, db):
    with pytest.raises(django.db.OperationalError, match="locked"), owner.begin() as tx:
        balance = tx.read()
        deposit_elsewhere(db, 100, grant(1))
        tx.check(grant(2))
        tx.write(balance + 1)
    assert db.balance() == 100


def test_reads_after_a_late_check_are_never_outdated(owner, db):
    deposit_elsewhere(db, 0, grant(1))  # its next transaction doesn't change the fence's row
    in_django = isinstance(owner, owners.Django)
    keeps_snapshot = db.kind == ("sqlite" if in_django else "mysql")  # Django uses READ COMMITTED in MySQL
    try:
        with owner.begin() as tx:
            tx.read()
            deposit_elsewhere(db, 100, grant(1))
            tx.check(grant(2), first=False)
            tx.write(tx.read() + 1)
    except (ValueError, django.db.OperationalError):
        assert keeps_snapshot
    assert db.balance() == (100 if keeps_snapshot else 101)


@only("postgresql driver psycopg", without="psycopg2")
@pytest.mark.parametrize("level", ["REPEATABLE_READ", "SERIALIZABLE"])
def test_postgresql_fails_a_check_on_an_outdated_snapshot(db, level):
    deposit_elsewhere(db, 0, grant(1))
    with closing(db.connect()) as connection:
        connection.isolation_level = psycopg.IsolationLevel[level]
        connection.execute("SELECT balance FROM accounts")
        deposit_elsewhere(db, 100, grant(1))
        pytest.raises(psycopg.errors.SerializationFailure, db.fence.check, connection, grant(2), first=False)


@only("mysql driver")
def test_mysql_accepts_begin_but_not_a_snapshot(owner, db):
    with closing(db.connect(owner.driver, autocommit=True)) as connection:
        connection.cursor().execute("BEGIN")
        db.fence.check(connection, grant(1))
        connection.cursor().execute("START TRANSACTION WITH CONSISTENT SNAPSHOT")
        pytest.raises(ValueError, db.fence.check, connection, grant(2)).match("before the check")


@only(without="driver")
def test_a_caught_rejection_commits_nothing(owner, db):
    deposit_elsewhere(db, 100, grant(2))
    with owner.begin() as tx:
        tx.write(1)
        with pytest.raises((fence.Stale, ValueError)):
            tx.check(grant(1), first=False)
    assert db.balance() == 100


def test_uncommitted_work_is_never_reported_as_applied(owner, db):
    with pytest.raises(ValueError, match=r"before the check|already checked"), owner.begin() as tx:
        tx.check(grant(1), once=True)
        tx.check(grant(1), once=True)
    pytest.raises(ValueError, deposit, owner, 1, grant(1), once=True, first=False).match("needs first=True")
    assert not db.tokens()


def test_a_savepoint_after_the_check_can_roll_back(owner, db):
    with ThreadPoolExecutor(1) as pool:
        with owner.begin() as tx:
            tx.check(grant(1))
            with suppress(ZeroDivisionError), tx.savepoint():
                tx.write(1000)
                raise ZeroDivisionError
            successor = pool.submit(deposit, owner, 100, grant(2))
            eventually(db.someone_waits)
            assert not successor.done()
            tx.write(tx.read() + 1)
        successor.result(TIMEOUT)
    assert db.balance() == 101


@only(without="driver")
def test_a_check_in_a_savepoint_protects_only_that_block(owner, db):
    with owner.begin() as tx:
        with pytest.raises(ValueError, match="savepoint"), tx.savepoint():
            tx.check(grant(3))
    with owner.begin() as tx:
        with suppress(ZeroDivisionError), tx.savepoint():
            tx.check(grant(2), first=False)
            tx.write(100)
            raise ZeroDivisionError
    assert (db.balance(), db.tokens()) == (0, [])
    with owner.begin() as tx, tx.savepoint():
        tx.check(grant(1), first=False)
        tx.write(1)
    assert (db.balance(), db.tokens()) == (1, [1])


@only("postgresql driver")
def test_a_check_in_a_savepoint_of_sql_is_refused(owner, db):
    deposit(owner, 1, grant(1))
    with owner.begin() as tx, tx.savepoint():
        pytest.raises(ValueError, tx.check, grant(2)).match("inside a savepoint")
    assert db.tokens() == [1]


@only("postgresql session")
def test_a_session_ends_a_frozen_holder(owner, db, caplog):
    with closing(db.connect()) as frozen, orm.Session(owner.engine) as session:
        db.fence.check(frozen, grant(1))
        fence.PostgreSQL(frozen_after=0.05).check(session, grant(2))
        assert "of a frozen earlier holder" in caplog.text
        session.commit()
        pytest.raises(psycopg.OperationalError, frozen.commit)
    assert db.tokens() == [2]


@only("driver")
def test_several_keys(owner, db):
    with ThreadPoolExecutor(1) as pool:
        with owner.begin() as tx:
            tx.check(grant(1, "b"))
            successor = pool.submit(deposit, owner, 100, grant(3, "b"), grant(2, "a"))
            eventually(db.someone_waits)
            tx.write(tx.read() + 1)
        successor.result(TIMEOUT)
    pytest.raises(fence.Stale, deposit, owner, 1000, grant(2, "a"), grant(1, "b"), once=True)
    pytest.raises(ValueError, deposit, owner, 1000, grant(4, "a"), grant(5, "a")).match("two tokens")
    assert (db.balance(), db.tokens()) == (101, [2, 3])


@only("sqlite driver")
def test_a_hold_of_several_keys_is_fenced_on_each(owner, db, locks, key):
    with locks.hold([f"{key}-a", f"{key}-b"]) as both:
        deposit(owner, 1, both, both.of(f"{key}-b"), once=True)
        assert db.tokens() == [both.tokens[f"{key}-a"], both.tokens[f"{key}-b"]]
    with locks.hold(f"{key}-b") as successor:
        deposit(owner, 100, successor)
    pytest.raises(fence.Stale, deposit, owner, 1000, both)
    pytest.raises(fence.Stale, deposit_elsewhere, db, 1000, both)


@only("connection")
def test_autocommit_of_sqlalchemy_is_refused(owner, db):
    owner.engine = owner.engine.execution_options(isolation_level="AUTOCOMMIT")
    pytest.raises(ValueError, deposit, owner, 1, grant(1)).match("commits each statement")
    assert not db.tokens()


@only("mysql")
def test_a_table_without_transactions_is_refused(owner, db):
    db.query("ALTER TABLE ticketing_fences ENGINE=MyISAM")
    for _ in range(2):
        pytest.raises(ValueError, deposit, owner, 1, grant(1), once=True).match("InnoDB")
        pytest.raises(ValueError, deposit_elsewhere, db, 1, grant(1)).match("InnoDB")
    assert db.balance() == 0


@only("driver")
def test_wrappers_and_other_databases_are_refused(owner, db):
    class Wrapper:
        def __getattr__(self, name):
            return getattr(connection, name)

    with closing(db.connect(owner.driver)) as connection:
        pytest.raises(TypeError, db.fence.check, Wrapper(), grant(1)).match("cannot verify")
        pytest.raises(TypeError, db.fence.once(Wrapper(), grant(1)).__enter__).match("cannot begin")
        other = fence.MySQL() if db.kind == "sqlite" else fence.SQLite()
        pytest.raises(TypeError, other.check, connection, grant(1)).match("this fence is for")
        shared = SimpleNamespace(key="k", token=1, exclusive=False, durable=True)
        pytest.raises(ValueError, db.fence.check, connection, shared).match("exclusive")
    assert not db.tokens()


@only("django")
def test_django_needs_atomic_on_the_same_connection(db):
    pytest.raises(TypeError, db.fence.once(django_connection, grant(1)).__enter__).match("call check")
    pytest.raises(ValueError, db.fence.check, django_connection, grant(1)).match("atomic")
    with transaction.atomic(using="other"):
        pytest.raises(ValueError, db.fence.check, django_connection, grant(1)).match("using='default'")
    django_connection.ensure_connection()
    pytest.raises(ValueError, db.fence.check, django_connection.connection, grant(1)).match("atomic")
    pytest.raises(ValueError, db.fence.once(django_connection.connection, grant(1)).__enter__).match("framework")
    assert not db.tokens()

    db.fence.migrate(django_connection)
    for token, target in enumerate([connections["default"], django_connection.connection, None], 1):
        with transaction.atomic(), django_connection.cursor() as cursor:
            db.fence.check(target or cursor, grant(token))
        assert db.tokens() == [token]


@only("django")
def test_fenced_code_runs_in_a_test_case_of_django(db):
    class Case(django.test.TestCase):
        def runTest(self):
            DjangoAccount.objects.update(balance=5)
            pytest.raises(ValueError, db.fence.check, django_connection, grant(1)).match("atomic")
            with transaction.atomic():
                db.fence.check(django_connection, grant(1), once=True)
            with pytest.raises(fence.AlreadyApplied), transaction.atomic():
                db.fence.check(django_connection, grant(1), once=True)

    result = unittest.TestSuite([Case()]).run(unittest.TestResult())
    assert (result.testsRun, result.errors, result.failures) == (1, [], [])


@only(" session")
def test_the_fence_begins_no_transaction_under_a_session(owner, db):
    with orm.Session(owner.engine) as session:
        proxy = session.connection().connection
        pytest.raises(TypeError, db.fence.once(proxy, grant(1)).__enter__).match("call check")
        pytest.raises(TypeError, db.fence.check, proxy, grant(1)).match("cannot verify")
        pytest.raises(ValueError, db.fence.once(proxy.driver_connection, grant(1)).__enter__).match("framework")
    pytest.raises(TypeError, db.fence.check, owner.engine, grant(1)).match("cannot verify")
    assert not db.tokens()


@only(" session")
@pytest.mark.parametrize("via", ["scoped session", "connection", "driver"])
def test_a_session_forgets_objects_of_earlier_transactions(owner, db, via):
    scoped = orm.scoped_session(orm.sessionmaker(owner.engine, expire_on_commit=False))
    with scoped() as session:
        account = session.get(Account, 1)
        session.commit()
        deposit_elsewhere(db, 100, grant(1))
        connection = session.connection()
        targets = {
            "scoped session": scoped,
            "connection": connection,
            "driver": connection.connection.driver_connection,
        }
        db.fence.check(targets[via], grant(2))
        account.balance += 1
        session.commit()

        account.balance += 1000
        pytest.raises(ValueError, db.fence.check, session, grant(2)).match("changed objects")
        session.commit()
    assert db.balance() == 101


@only("sqlite session")
def test_a_session_with_several_databases_is_refused(owner, db):
    with orm.Session(sqlalchemy.create_engine("sqlite://"), binds={Account: owner.engine}) as session:
        pytest.raises(ValueError, db.fence.check, session, grant(1)).match("several databases")
        db.fence.check(session.connection(bind_arguments={"mapper": Account}), grant(1))
        session.commit()
    assert db.tokens() == [1]


@only("sqlite driver")
def test_the_synchronous_and_asynchronous_forms_are_not_confused(db):
    async def run():
        engine = create_async_engine(db.url("aiosqlite"))
        pytest.raises(TypeError, db.fence.check, AsyncSession(engine), grant(1)).match("check_async")
        with pytest.raises(TypeError, match="AsyncSession"):
            await db.fence.check_async(orm.Session(), grant(1))
        scoped = async_scoped_session(async_sessionmaker(engine), asyncio.current_task)
        await db.fence.check_async(scoped, grant(1))
        await scoped.commit()
        await engine.dispose()

    asyncio.run(run())
    assert db.tokens() == [1]
