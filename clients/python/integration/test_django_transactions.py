"""Locks that are left inside Django's transactions, in this process, with SQLite and the fake."""

import multiprocessing
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from typing import Any

import django
import pytest
from asgiref.sync import async_to_sync, sync_to_async
from conftest import TIMEOUT, eventually
from django.conf import settings
from django.db import connection, connections, transaction
from django.db.transaction import atomic
from django.test import TestCase

import ticketing_locks as tl
from ticketing_locks.testing import FakeServer

locks = tl.Locks()
EARLY = "released before the end of its transaction"


@pytest.fixture(scope="module", autouse=True)
def databases(tmp_path_factory: pytest.TempPathFactory) -> None:
    directory = tmp_path_factory.mktemp("sqlite")
    engine = {"ENGINE": "django.db.backends.sqlite3"}
    settings.configure(DATABASES={name: engine | {"NAME": directory / name} for name in ("default", "other")})
    django.setup()


@pytest.fixture(autouse=True)
def fake() -> Iterator[FakeServer]:
    with FakeServer() as fake:
        yield fake
    connections.close_all()


def use(key: str | list[str] = "a", **options: Any) -> int:
    with locks.hold(key, **{"wait": 0, "lease": 250} | options) as lock:
        return lock.token


def use_handle() -> int:
    with locks.acquire("a", maximum=3600, wait=0, lease=250) as handle:
        handle.release()
    assert not handle.extend(60)
    return handle.token


@locks.hold("a", wait=0, lease=250)
def use_decorator() -> int:
    return tl.current_lock().token


@pytest.mark.parametrize("call", [use, use_handle, use_decorator])
@pytest.mark.parametrize("end", [list, lambda: 1 / 0, lambda: connection.close()], ids=["commit", "rollback", "close"])
def test_the_lock_lasts_until_the_end(call: Callable[[], int], end: Callable[[], object], caplog: Any) -> None:
    with suppress(ZeroDivisionError), atomic():
        assert call() == call() == locks.holders("a")[0].token
        end()
    assert not locks.holders("a") and not caplog.records


def test_a_savepoint_does_not_end_it() -> None:
    with atomic():
        with suppress(ZeroDivisionError), atomic(), locks.hold("a", lease=250):
            raise ZeroDivisionError
        with atomic():
            assert locks.holders("a")
        assert locks.holders("a")
    assert not locks.holders("a")


def test_it_lasts_until_the_transactions_of_all_databases_have_ended() -> None:
    with atomic(using="other"):
        with atomic():
            use()
        assert locks.holders("a")
    assert not locks.holders("a")


def test_a_manual_transaction_ends_with_its_commit() -> None:
    transaction.set_autocommit(False)
    with atomic():
        token = use()
    assert locks.holders("a")
    with locks.hold("a", wait=0, lease=250) as lock:  # outside atomic, but in the same transaction
        assert lock.token == token
    assert locks.holders("a")
    transaction.commit()
    assert not locks.holders("a")
    use()
    assert not locks.holders("a")


def test_the_work_ends_with_its_block() -> None:
    ended = threading.Event()
    with atomic():
        with locks.hold("a", lease=250) as first:
            first.on_end(ended.set)
        eventually(ended.is_set)
        with locks.hold("a", lease=250) as second:
            second.check()
            assert first.ended and not first.lost and not first.remaining
            pytest.raises(tl.LockLost, first.check)


def test_nested_locks_both_come_back(caplog: Any) -> None:
    nested = locks.hold("b", lease=250)(lambda: (tl.current_lock().token, use()))
    with atomic():
        assert nested() == nested()
        assert locks.holders("a") and locks.holders("b")
    assert not (locks.holders("a") or locks.holders("b") or caplog.records)


@pytest.mark.parametrize("other", [{"key": "b"}, {"key": ["a", "b"]}, {"note": "n"}, {"shared": True}, {"job": True}])
def test_any_other_request_releases_it_first(other: dict[str, Any], caplog: Any) -> None:
    with atomic():
        token = use()
        assert use(**other) != token
        assert token not in [holder.token for holder in locks.holders("a")]
    assert caplog.text.count(EARLY) == 1


def test_a_minimum_still_refuses_the_second_request() -> None:
    with atomic():
        use(minimum=60)
        pytest.raises(tl.Held, use, minimum=60)


def test_another_transaction_neither_gets_nor_releases_it() -> None:
    with atomic(), ThreadPoolExecutor(1) as pool:
        use()
        pytest.raises(tl.Held, pool.submit(atomic(use)).result)
        pool.submit(connections.close_all).result()
        assert locks.holders("a")


def test_it_ends_after_one_more_lease(caplog: Any) -> None:
    with atomic():
        use(lease=6)
        eventually(lambda: not locks.holders("a"))
        assert "by a whole lease" in caplog.text


@pytest.mark.parametrize("options", [{"job": True}, {"shared": True}, {"slots": 2}])
def test_jobs_and_locks_that_are_not_exclusive_end_at_once(options: dict[str, Any]) -> None:
    with atomic():
        use(**options)
        assert not locks.holders("a")


def test_an_earlier_callback_finds_the_lock_free(caplog: Any) -> None:
    tokens: list[int] = []
    with atomic():
        transaction.on_commit(lambda: tokens.append(use()))
        tokens.append(use())
    assert tokens[0] < tokens[1] and not caplog.records


def test_a_lost_lock_does_not_come_back(fake: FakeServer, caplog: Any) -> None:
    with atomic():
        token = use()
        fake.lose("a")
        assert use() > token
        fake.lose("a")
    assert "lost: the test took it away" in caplog.text and EARLY not in caplog.text


def test_a_transaction_of_an_async_view_keeps_it() -> None:
    @sync_to_async
    @atomic
    def work() -> list[tl.Holder]:
        use()
        return locks.holders("a")

    async def view() -> None:
        assert await work()
        assert not locks.holders("a")

    async_to_sync(view)()


def test_async_code_inside_the_transaction_does_not_wait_for_it(caplog: Any) -> None:
    @locks.hold("a", wait=0)
    async def work() -> str:
        return "ran"

    with atomic():
        use()
        assert async_to_sync(work)() == "ran"
    assert EARLY in caplog.text


def test_a_forked_child_neither_gets_nor_releases_it() -> None:
    def use_in_child() -> None:
        pytest.raises(tl.Held, use)
        assert locks.holders("a")

    with atomic():
        use()
        child = multiprocessing.get_context("fork").Process(target=use_in_child, daemon=True)
        child.start()
        child.join(TIMEOUT)
        assert child.exitcode == 0
    assert not locks.holders("a")


class TestInsideATestCase(TestCase):
    def test_the_lock_ends_with_its_block(self) -> None:
        with self.captureOnCommitCallbacks() as callbacks, atomic():
            use()
            assert not locks.holders("a")
        assert not callbacks
