"""A Celery worker with three forked processes."""

import runpy
from contextlib import closing
from datetime import UTC, datetime
from functools import partial
from unittest import mock

import pytest
from applications import APPS, Application, ask_to_stop, take_away
from celery import Celery
from conftest import TIMEOUT, eventually
from databases import Database

from ticketing_locks import LockLost, Stopped


@pytest.fixture(scope="module")
def worker(locks, tmp_path_factory):
    directory = tmp_path_factory.mktemp("celery")
    for name in ("outbox", "queue", "results"):
        (directory / name).mkdir()
    noon = f"Etc/GMT{datetime.now(UTC).hour - 12:+}"  # so that the day doesn't end during the test
    with (
        closing(Database("mysql", directory)) as db,
        Application(directory, DATABASE_URL=db.url("pymysql"), TZ=noon) as worker,
    ):
        worker.run("celery --app celery_tasks worker --pool prefork --concurrency 3 --without-mingle --without-gossip")
        with mock.patch.dict("os.environ", APP_DIRECTORY=str(directory)):
            client = Celery(config_source=runpy.run_path(APPS / "celeryconfig.py"))
        worker.db, worker.send = db, partial(send, client, directory)
        yield worker


def send(client, directory, name, *args):
    """Queue a task. The broker doesn't write its files atomically, and a worker that reads an empty one exits."""
    task = client.send_task(f"celery_tasks.{name}", args)
    for message in (directory / "outbox").iterdir():
        message.rename(directory / "queue" / message.name)
    return task


def result(task):
    return task.get(TIMEOUT, interval=0.02)


def test_a_daily_task_runs_once_and_its_copies_are_skipped_without_an_error(worker, key):
    tasks = [worker.send("send_invoice", customer) for customer in [key] * 5 + [f"other-{key}"]]
    results = [result(task) for task in tasks]
    assert (results[:5].count(1), results[:5].count(None), results[5]) == (1, 4, 1)
    worker.assert_one_at_a_time(key, 1)
    assert "ERROR" not in worker.log()


def test_a_lost_run_fails_and_leaves_the_day_open(worker, locks, key):
    task, _ = worker.hang(key, lambda: worker.send("send_invoice", key))
    take_away(locks, f"invoice-{key}")
    worker.resume(key)
    assert pytest.raises(LockLost, result, task).value.key == f"invoice-{key}"
    assert result(worker.send("send_invoice", key)) == 1


def test_a_stopped_task_fails_and_its_copy_starts_only_afterwards(worker, locks, key):
    endless = worker.send("export", key, 10**9)
    eventually(lambda: worker.calls(key))
    copy = worker.send("export", key, 1)
    ask_to_stop(locks, f"export-{key}")
    pytest.raises(Stopped, result, endless).match("it hangs")
    result(copy)
    calls = worker.calls(key)
    worker.assert_one_at_a_time(key, len(calls) // 2)
    assert len({pid for _, pid in calls[:-2]}) == 1


def test_no_deposit_is_lost_and_a_paused_holder_cannot_write(worker, locks):
    for task in [worker.send("deposit", 1) for _ in range(15)]:
        result(task)
    worker.assert_one_at_a_time(1, 15)

    paused, _ = worker.hang(1, lambda: worker.send("deposit", 1))
    take_away(locks, "savings-1")
    result(worker.send("deposit", 1))
    worker.resume(1)
    pytest.raises(LockLost, result, paused)
    assert worker.db.balance() == 16
