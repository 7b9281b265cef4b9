"""Django under gunicorn, with three processes."""

import os
import signal
from concurrent import futures
from contextlib import closing

import pytest
from applications import Application, answers, take_away
from conftest import eventually
from databases import Database


@pytest.fixture(scope="module")
def bank(locks, tmp_path_factory):
    directory = tmp_path_factory.mktemp("django")
    with closing(Database("postgresql", directory)) as db, Application(directory, DATABASE_HOST=db.address) as bank:
        bank.db, bank.port = db, bank.serve("gunicorn --preload --workers 3 --timeout 0 --bind fd://{} django_bank")
        yield bank


@pytest.fixture(autouse=True)
def empty_account(bank):
    bank.db.query("UPDATE accounts SET balance = 0")
    bank.forget_calls()


def test_no_deposit_is_lost(bank):
    requests = [bank.post(bank.port, path) for path in ["/deposit/1", "/deposit-in-request/1"] * 12]
    assert sorted(answer["balance"] for answer in answers(requests)) == list(range(1, 25))
    bank.assert_one_at_a_time(1, 24)


def test_a_lock_inside_the_requests_transaction_loses_no_deposit(bank):
    requests = [bank.post(bank.port, "/deposit-without-fence/1") for _ in range(200)]
    assert len(answers(requests)) == bank.db.balance() == 200


def test_the_next_holder_waits_for_the_thread_of_a_cancelled_view(bank, locks):
    cancelled, _ = bank.hang("report", lambda: bank.post(bank.port, "/cancel/report"))
    eventually(lambda: len(bank.calls("report")) == 2)
    follower = bank.post(bank.port, "/follow/report")
    pytest.raises(futures.TimeoutError, follower.result, 0.5)
    assert locks.holders("report")
    bank.resume("report")
    answers([cancelled, follower])
    assert [event for event, _ in bank.calls("report")] == ["begin", "cancelled", "end", "held"]


def test_a_paused_holder_cannot_write_after_its_successor(bank, locks):
    paused, _ = bank.hang(1, lambda: bank.post(bank.port, "/deposit/1"))
    take_away(locks, "account-1")
    assert answers([bank.post(bank.port, "/deposit/1")]) == [{"balance": 1}]
    bank.resume(1)
    assert paused.result()[0] == 500
    assert "a newer holder has written" in bank.log()
    assert bank.db.balance() == 1


def test_a_lost_lock_rolls_the_request_back(bank, locks):
    paused, _ = bank.hang(1, lambda: bank.post(bank.port, "/deposit-in-request/1"))
    take_away(locks, "account-1")
    bank.resume(1)
    assert paused.result()[0] == 500
    assert bank.db.balance() == 0


def test_a_successor_ends_the_transaction_of_a_frozen_process(bank, locks):
    frozen, pid = bank.hang(1, lambda: bank.post(bank.port, "/deposit-in-request/1"))
    os.kill(pid, signal.SIGSTOP)
    take_away(locks, "account-1")
    assert answers([bank.post(bank.port, "/deposit/1") for _ in range(2)])
    bank.resume(1)
    os.kill(pid, signal.SIGCONT)
    assert frozen.result()[0] == 500
    assert bank.db.balance() == 2
