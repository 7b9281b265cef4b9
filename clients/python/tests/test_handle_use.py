"""Extending a handle, using it in a with statement, and inheriting it through a fork."""

import asyncio
import math
import os
import threading
from collections.abc import Callable
from datetime import timedelta

import pytest
from conftest import TIMEOUT, Proxy, eventually, has_no_threads, run_python

import ticketing_locks as tl
from ticketing_locks.testing import FakeServer

Suspend = Callable[[float], None]

needs_fork = pytest.mark.skipif(not hasattr(os, "fork"), reason="needs fork")


def test_a_handle_lasts_for_as_long_as_it_is_extended(proxy: Proxy, key: str, suspend: Suspend) -> None:
    handle = proxy.locks.acquire([key, key + "/2"], maximum=100, lease=250)
    for _ in range(4):  # longer than the maximum and the lease
        suspend(70)
        eventually(lambda: all(handle._lease.left(name) > 200 for name in handle.tokens))
        assert handle.extend(timedelta(seconds=100)) is True
        assert 30 < handle.remaining <= 100
    suspend(100)
    assert handle.extend(100) is False
    pytest.raises(tl.LockLost, handle.release).match("maximum")


def test_extend_never_moves_the_lease(proxy: Proxy, key: str, suspend: Suspend) -> None:
    handle = proxy.locks.acquire(key, maximum=100, lease=250)
    assert handle.extend(None)
    assert 100 < handle.remaining <= 250
    assert [op for op, _, _ in proxy.requests] == ["acquire"]
    suspend(250)
    assert not handle.extend(1000)
    pytest.raises(tl.LockLost, handle.release).match("not renewed")


def test_extend_can_shorten_the_maximum(locks: tl.Locks, key: str, caplog: pytest.LogCaptureFixture) -> None:
    handle, lost = asyncio.run(locks.acquire_async(key, maximum=None, lease=250)), threading.Event()
    handle.on_lost(lost.set)
    assert handle.extend(0.01)
    assert lost.wait(TIMEOUT)
    eventually(has_no_threads)
    assert "maximum" in caplog.text


def test_extend_revives_neither_a_lost_nor_a_released_handle(locks: tl.Locks, key: str) -> None:
    with FakeServer() as fake:
        released, lost = locks.acquire(key + "/2", maximum=60), locks.acquire(key, maximum=60)
        assert released.extend(60) and lost.extend(60)
        released.release()
        fake.lose(key)
        assert not released.extend(60) and not lost.extend(60)
        assert released.ended and lost.lost


@pytest.mark.parametrize("maximum", [0, -1, math.nan])
def test_extend_needs_a_positive_maximum(locks: tl.Locks, key: str, maximum: float) -> None:
    with locks.acquire(key, maximum=None) as handle:
        pytest.raises(ValueError, handle.extend, maximum).match("invalid maximum")
        handle.check()


def use(locks: tl.Locks, key: str, form: str, work: Callable[[], object]) -> None:
    async def main() -> None:
        async with await locks.acquire_async(key, maximum=None) as handle:
            handle.check()
            work()

    if form == "task":
        asyncio.run(main())
        return
    with locks.acquire(key, maximum=None) as handle:
        handle.check()
        work()


@pytest.mark.parametrize("form", ["thread", "task"])
def test_a_with_statement_releases_a_handle(locks: tl.Locks, key: str, form: str) -> None:
    use(locks, key, form, list)
    assert not locks.holders(key)
    pytest.raises(ZeroDivisionError, use, locks, key, form, lambda: 1 / 0)
    assert not locks.holders(key)


@pytest.mark.parametrize("form", ["thread", "task"])
@pytest.mark.parametrize(("error", "seen"), [(None, tl.LockLost), (OSError, tl.LockLost), (SystemExit, SystemExit)])
def test_a_with_statement_reports_a_loss_unless_it_is_interrupted(
    locks: tl.Locks, key: str, form: str, error: type[BaseException] | None, seen: type[BaseException]
) -> None:
    def work() -> None:
        fake.lose(key)
        if error:
            raise error

    with FakeServer() as fake:
        pytest.raises(seen, use, locks, key, form, work)


DAEMON = """
import logging, os, sys, ticketing_locks
from ticketing_locks.fence._locks import first_ended

logging.basicConfig(stream=sys.stdout, format="%(levelname)s %(message)s")
handle = ticketing_locks.Locks().acquire(sys.argv[1], maximum=None, lease=250)
handle.on_end(lambda: print("callback"))
if os.fork():
    os._exit(0)
os.setsid()
exec(sys.argv[2])
print("used")
handle.release()
print(handle.lost, handle.extend(60))
"""


@needs_fork
@pytest.mark.parametrize(
    "first_use", ["handle.release()", "handle.ended", "handle.remaining", "handle.extend(1)", "first_ended([handle])"]
)
def test_a_daemon_is_warned_once_of_an_inherited_handle(server: str, locks: tl.Locks, key: str, first_use: str) -> None:
    warning, *rest = run_python(server, DAEMON, key, first_use).splitlines()
    assert warning.startswith(f"WARNING lock '{key}': this process was forked")
    assert rest == ["used", "True False"]
    assert locks.holders(key)


@needs_fork
def test_a_child_is_not_warned_of_a_handle_that_it_leaves_alone_or_that_was_released(server: str, key: str) -> None:
    code = """if True:
        import logging, os, sys, ticketing_locks
        logging.basicConfig(stream=sys.stdout)
        locks = ticketing_locks.Locks()
        kept, released = (locks.acquire(sys.argv[1] + name, maximum=None) for name in "ab")
        released.release()
        os.wait() if os.fork() else print(released.ended, locks.acquire(sys.argv[1], maximum=1000).lost)"""
    assert run_python(server, code, key) == "True False\n"


def test_a_callback_that_survives_a_fork_like_a_greenlet_is_not_called(
    locks: tl.Locks, key: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    handle, called = locks.acquire(key, maximum=None, lease=250), threading.Event()
    handle.on_end(called.set)
    with monkeypatch.context() as fork:
        fork.setattr(tl._lock, "os", type("Child", (), {"getpid": lambda: 0}))
        handle.release()
        eventually(has_no_threads)
    assert not called.is_set()
