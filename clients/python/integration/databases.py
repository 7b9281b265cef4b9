"""Real database servers on sockets. Each starts on first use, and ends with the process."""

import atexit
import functools
import glob
import os
import shutil
import signal
import sqlite3
import subprocess
import tempfile
import time
from contextlib import closing

import psycopg
import pymysql
import pytest

from ticketing_locks import fence

START_TIMEOUT = 120
USER = None if os.geteuid() else "nobody"  # the servers refuse to run as root


def start(install, serve, stop, connect):
    """Run the two commands in a new directory, for which they have {}. Return it once the server answers."""
    home = tempfile.mkdtemp(prefix="fence")
    atexit.register(shutil.rmtree, home)
    if USER:
        shutil.chown(home, USER)
    with open(f"{home}/log", "w+") as log:
        options = {"cwd": home, "user": USER, "stdout": log, "stderr": log}
        installed = subprocess.run([word.format(home) for word in install], timeout=START_TIMEOUT, **options)
        if installed.returncode != 0:
            log.seek(0)
            pytest.fail(f"{install[0]} failed:\n{log.read()}")
        process = subprocess.Popen([word.format(home) for word in serve], **options)
        atexit.register(process.wait)
        atexit.register(process.send_signal, stop)

        deadline = time.monotonic() + START_TIMEOUT
        while process.poll() is None and time.monotonic() < deadline:
            try:
                connect(home).close()
                return home
            except (psycopg.OperationalError, pymysql.OperationalError):
                time.sleep(0.05)
        log.seek(0)
        pytest.fail(f"{serve[0]} did not start:\n{log.read()}")


@functools.cache
def postgresql():
    """Return the directory of the socket."""
    initdb = max(glob.glob("/usr/lib/postgresql/*/bin/initdb"), default=shutil.which("initdb"))
    if not initdb:
        pytest.skip("needs PostgreSQL")
    return start(
        [initdb, "-N", "-Atrust", "-Utest", "-EUTF8", "--no-locale", "data"],
        [os.path.dirname(initdb) + "/postgres", "-FDdata", "-h", "", "-k", "{}"],
        signal.SIGQUIT,
        lambda home: psycopg.connect(host=home, user="test", dbname="postgres"),
    )


@functools.cache
def mariadb():
    """Return the path of the socket."""
    mariadbd = shutil.which("mariadbd", path=os.environ["PATH"] + ":/usr/sbin")
    if not mariadbd:
        pytest.skip("needs MariaDB")
    common = ["--no-defaults", "--datadir={}/data", "--innodb-flush-log-at-trx-commit=0", "--innodb-log-file-size=4M"]
    common.append("--tmpdir={}")  # in a shared directory, a starting server deletes other servers' temporary tables
    home = start(
        ["mariadb-install-db", *common, "--auth-root-authentication-method=normal"],
        [mariadbd, *common, "--socket={}/socket", "--skip-networking", "--debug-no-sync"],
        signal.SIGKILL,
        lambda home: pymysql.connect(unix_socket=home + "/socket", user="root", database="test"),
    )
    return home + "/socket"


class Database:
    """A database with the fence's table, and an account whose balance is 0."""

    def __init__(self, kind, directory):
        self.kind = kind
        if kind == "postgresql":
            self.address, self.fence = postgresql(), fence.PostgreSQL()
        elif kind == "mysql":
            self.address, self.fence = mariadb(), fence.MySQL()
        else:
            self.address, self.fence = str(directory / "db"), fence.SQLite()
        self._observer = self.connect(autocommit=True)
        if kind == "sqlite":
            self.query("PRAGMA journal_mode = WAL")
        for table in ("accounts", "payments", "ticketing_fences"):
            self.query(f"DROP TABLE IF EXISTS {table}")
        self.query("CREATE TABLE accounts (id integer PRIMARY KEY, balance integer NOT NULL)")
        self.query("INSERT INTO accounts VALUES (1, 0)")
        self.fence.migrate(self._observer)

    def close(self):
        self._observer.close()

    def connect(self, driver=None, autocommit=False):
        if self.kind == "postgresql":
            connection = (driver or psycopg).connect(host=self.address, user="test", dbname="postgres")
            connection.autocommit = autocommit
            return connection
        if self.kind == "mysql":
            driver = driver or pymysql
            options = {"autocommit": autocommit}
            if driver is pymysql:
                options["ssl_disabled"] = True  # loading the system's CAs takes long
            return driver.connect(unix_socket=self.address, user="root", database="test", charset="utf8mb4", **options)
        level = None if autocommit else ""
        return sqlite3.connect(self.address, timeout=60, isolation_level=level, check_same_thread=False)

    def url(self, driver):
        """Return the URL for SQLAlchemy."""
        no_tls = "&ssl_disabled=true" if driver == "pymysql" else ""
        return {
            "postgresql": f"postgresql+{driver}://test@/postgres?host={self.address}",
            "mysql": f"mysql+{driver}://root@/test?unix_socket={self.address}&charset=utf8mb4{no_tls}",
            "sqlite": f"sqlite+{driver}:///{self.address}?timeout=60",
        }[self.kind]

    def query(self, statement):
        """Return the first column, as another connection sees it."""
        with closing(self._observer.cursor()) as cursor:
            cursor.execute(statement)
            return cursor.description and [row[0] for row in cursor.fetchall()]

    def balance(self):
        return self.query("SELECT balance FROM accounts")[0]

    def tokens(self):
        return [int(token) for token in self.query("SELECT token FROM ticketing_fences ORDER BY lock_key")]

    def someone_waits(self):
        """Report whether a check waits for another transaction. SQLite can't tell, so it gets a moment to get there."""
        if self.kind == "postgresql":
            return self.query("SELECT pid FROM pg_stat_activity WHERE wait_event_type = 'Lock'")
        if self.kind == "mysql":
            return self.query("SELECT id FROM information_schema.processlist WHERE info LIKE 'INSERT INTO ticketing%'")
        time.sleep(0.05)
        return True
