import glob
import os
import re
import shutil
import signal
import sqlite3
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, suppress
from types import SimpleNamespace
from unittest import mock

import psycopg
import psycopg2
import pytest
from conftest import ROOT, TIMEOUT, eventually

from ticketing_locks import fence

POSTGRES = ["psycopg", "psycopg autocommit", "psycopg2", "psycopg2 autocommit"]
SQLITE = ["sqlite", "sqlite autocommit"]


@pytest.fixture(scope="module")
def postgres():
    initdb = max(glob.glob("/usr/lib/postgresql/*/bin/initdb"), default=shutil.which("initdb"))
    if not initdb:
        pytest.skip("needs PostgreSQL")
    programs, user = os.path.dirname(initdb), None if os.geteuid() else "nobody"  # it refuses to run as root
    with tempfile.TemporaryDirectory() as home:
        if user:
            shutil.chown(home, user)
        subprocess.run(
            [initdb, "-N", "-Atrust", "-Utest", "-EUTF8", "--no-locale", "data"], cwd=home, user=user, check=True
        )
        command, dsn = (
            [programs + "/postgres", "-FDdata", "-h", "", "-k", home],
            f"host={home} user=test dbname=postgres",
        )
        with subprocess.Popen(command, cwd=home, user=user) as process:
            try:
                eventually(lambda: psycopg.pq.PGconn.ping(dsn.encode()) == psycopg.pq.Ping.OK)
                yield dsn
            finally:
                process.send_signal(signal.SIGQUIT)


@pytest.fixture(params=SQLITE + POSTGRES)
def db(request, tmp_path):
    driver, _, autocommit = request.param.partition(" ")
    dsn = driver != "sqlite" and request.getfixturevalue("postgres")

    def connect():
        if dsn:
            connection = (psycopg if driver == "psycopg" else psycopg2).connect(dsn)
            connection.autocommit = bool(autocommit)
        else:
            level = None if autocommit else ""
            connection = sqlite3.connect(
                tmp_path / "db", timeout=TIMEOUT, isolation_level=level, check_same_thread=False
            )
        return stack.enter_context(closing(connection))

    def query(statement):
        with closing(connect()) as connection, connection:
            (cursor := connection.cursor()).execute(statement)
            return cursor.description and [row[0] for row in cursor.fetchall()]

    with ExitStack() as stack:
        if dsn:
            query("DROP TABLE IF EXISTS payments, ticketing_fences")
        query("CREATE TABLE payments (n integer)")
        guard, connection = fence.PostgreSQL(connect) if dsn else fence.SQLite(), connect()
        guard.migrate(connection)
        yield SimpleNamespace(
            fence=guard,
            connect=connect,
            connection=connection,
            query=query,
            paid=lambda: len(query("SELECT n FROM payments")),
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
    pytest.raises(ValueError, pay, db.fence.once(db.connection, grant(1, durable=False))).match("data-dir")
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
        pay(fence.PostgreSQL(db.connect, frozen_after=0.05).once(db.connect(), grant(2)))
    assert db.query("SELECT n FROM payments") == [1]


@pytest.mark.parametrize("db", ["psycopg"], indirect=True)
def test_options(db):
    guard = fence.PostgreSQL(None, idle_timeout=90, allow_in_memory=True)
    with guard.once(db.connection, grant(1, durable=False)) as cursor:
        assert cursor.execute("SHOW idle_in_transaction_session_timeout").fetchone() == ("90s",)


def test_the_statements_are_those_of_the_go_library():
    source = re.sub(r"\$\d", "%s", "".join(file.read_text() for file in (ROOT / "client/fence").glob("*.go")))
    check = fence._CHECK.format("%s, %s", "<")
    for statement in (fence.PostgreSQL.TABLE, fence.SQLite.TABLE, check, fence._MARK_HOLDER, fence._END_FROZEN):
        assert f"`{statement}`" in source
