"""Transactions that the fence begins and commits."""

import importlib
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, suppress
from types import SimpleNamespace
from unittest import mock

import psycopg
import pytest
from databases import Database

from ticketing_locks import fence

POSTGRES = ["psycopg", "psycopg autocommit", "psycopg2", "psycopg2 autocommit"]
MYSQL = ["pymysql", "pymysql autocommit", "MySQLdb", "MySQLdb autocommit"]
SQLITE = ["sqlite3", "sqlite3 autocommit"]


@pytest.fixture(params=SQLITE + POSTGRES + MYSQL)
def db(request, tmp_path):
    driver, _, autocommit = request.param.partition(" ")
    kind = "postgresql" if request.param in POSTGRES else "mysql" if request.param in MYSQL else "sqlite"
    database = Database(kind, tmp_path)
    database.query("CREATE TABLE payments (n integer)")

    def connect():
        return stack.enter_context(closing(database.connect(importlib.import_module(driver), bool(autocommit))))

    with closing(database), ExitStack() as stack:
        yield SimpleNamespace(
            fence=database.fence,
            connect=connect,
            connection=connect(),
            query=database.query,
            paid=lambda: len(database.query("SELECT n FROM payments")),
        )


def grant(token, durable=True):
    return SimpleNamespace(key="it's/100%é", token=token, exclusive=True, durable=durable)


def pay(transaction):
    with transaction as cursor:
        cursor.execute("INSERT INTO payments VALUES (1)")


def test_tokens_only_rise(db):
    for token in (9, 10, 2**31, 2**63, 2**64 - 1):
        pay(db.fence.once(db.connection, grant(token)))
        pay(db.fence.one_of_many(db.connection, grant(token)))
        pytest.raises(fence.AlreadyApplied, pay, db.fence.once(db.connection, grant(token)))
        for form in (db.fence.once, db.fence.one_of_many):
            pytest.raises(fence.Stale, pay, form(db.connection, grant(token - 1)))
    assert db.paid() == 10


def test_a_failure_rolls_back_the_work_and_the_token(db):
    with pytest.raises(KeyboardInterrupt), db.fence.once(db.connection, grant(2)) as cursor:
        cursor.execute("INSERT INTO payments VALUES (1)")
        raise KeyboardInterrupt
    with pytest.raises(fence.Indeterminate), db.fence.once(db.connection, grant(2)) as cursor:
        cursor.execute("ROLLBACK")
    pay(db.fence.once(db.connection, grant(1)))
    assert db.paid() == 1


def test_racing_holders_pay_once(db):
    def work(token):
        with suppress(fence.Stale), db.fence.once(db.connect(), grant(token)) as cursor:
            cursor.execute("SELECT n FROM payments")
            if not cursor.fetchall() and not db.paid():  # the second query widens the race
                cursor.execute("INSERT INTO payments VALUES (1)")

    with ThreadPoolExecutor(6) as pool:
        list(pool.map(work, range(1, 7)))
    assert db.paid() == 1


def test_what_cannot_be_fenced_is_refused(db, locks, key):
    with locks.hold(key, slots=2) as lock:
        pytest.raises(ValueError, pay, db.fence.once(db.connection, lock)).match("exclusive")
    pytest.raises(ValueError, pay, db.fence.once(db.connection, grant(1, durable=False))).match("without --in-memory")
    with locks.hold(key) as lock, db.fence.once(db.connection, lock) as cursor:
        cursor.execute("INSERT INTO payments VALUES (1)")
        pytest.raises(ValueError, pay, db.fence.one_of_many(db.connection, lock)).match("must begin")
    assert db.paid() == 1


@pytest.mark.parametrize("db", POSTGRES, indirect=True)
def test_a_caught_database_error_is_no_success(db):
    with pytest.raises(fence.Indeterminate), db.fence.once(db.connection, grant(1)) as cursor, suppress(Exception):
        cursor.execute("SELECT 1/0")


@pytest.mark.parametrize("db", ["psycopg"], indirect=True)
def test_a_repeat_resolves_an_unanswered_commit(db):
    db.connection.row_factory, commit = psycopg.rows.dict_row, db.connection.commit
    with mock.patch.object(db.connection, "commit", lambda: (commit(), 1 / 0)):
        pytest.raises(fence.Indeterminate, pay, db.fence.once(db.connection, grant(1)))
    pytest.raises(fence.AlreadyApplied, pay, db.fence.once(db.connection, grant(1)))


@pytest.mark.parametrize("db", POSTGRES, indirect=True)
def test_a_successor_ends_a_frozen_holder(db):
    with pytest.raises(fence.Indeterminate), db.fence.once(db.connection, grant(1)) as cursor:
        cursor.execute("INSERT INTO payments VALUES (2)")
        pay(fence.PostgreSQL(frozen_after=0.05).once(db.connect(), grant(2)))
    assert db.query("SELECT n FROM payments") == [1]


@pytest.mark.parametrize("db", ["psycopg"], indirect=True)
def test_options(db):
    guard = fence.PostgreSQL(idle_timeout=90, allow_in_memory=True)
    with guard.once(db.connection, grant(1, durable=False)) as cursor:
        assert cursor.execute("SHOW idle_in_transaction_session_timeout").fetchone() == ("90s",)


@pytest.mark.parametrize("db", ["psycopg2"], indirect=True)
def test_a_driver_that_is_wrong_about_its_transaction_is_refused(db):
    db.connection.cursor().execute("COMMIT")  # psycopg2 now sends no BEGIN
    pytest.raises(ValueError, pay, db.fence.once(db.connection, grant(1))).match("commits each statement")
    assert not db.query("SELECT token FROM ticketing_fences")


@pytest.mark.parametrize("db", ["psycopg"], indirect=True)
def test_a_pipeline_is_not_reported_as_applied(db):
    with db.connection.pipeline():
        pytest.raises(ValueError, pay, db.fence.once(db.connection, grant(1))).match("pipeline")
    assert not db.query("SELECT token FROM ticketing_fences")


@pytest.mark.parametrize("db", MYSQL, indirect=True)
def test_an_implicit_commit_is_no_success(db):
    with pytest.raises(fence.Indeterminate), db.fence.once(db.connection, grant(1)) as cursor:
        cursor.execute("TRUNCATE payments")


def test_migrate_leaves_an_open_transaction_alone(db):
    with db.fence.once(db.connection, grant(1)):
        pytest.raises(ValueError, db.fence.migrate, db.connection).match("must begin")
    db.fence.migrate(db.connection)
    pytest.raises(fence.AlreadyApplied, pay, db.fence.once(db.connection, grant(1)))
