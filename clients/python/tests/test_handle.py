"""What the table of cases doesn't show about handles."""

import asyncio
import gc
import math
import re
import sqlite3
import threading
import time
import weakref
from collections.abc import Callable
from contextlib import closing
from datetime import timedelta
from typing import Any

import pytest
from conftest import ROOT, TIMEOUT, Proxy, eventually, has_no_threads, refuse, run_python

import ticketing_locks as tl
from ticketing_locks import _claim, fence
from ticketing_locks.testing import FakeServer


def logged_losses(caplog: pytest.LogCaptureFixture) -> list[str]:
    return [record.levelname for record in caplog.records if ": lost: " in record.getMessage()]


@pytest.mark.parametrize("maximum", [0, -1, timedelta(0), math.nan])
def test_the_maximum_must_be_positive(locks: tl.Locks, key: str, maximum: float | timedelta) -> None:
    pytest.raises(ValueError, locks.acquire, key, maximum=maximum).match("invalid maximum")


def test_the_maximum_ends_all_keys_and_threads_but_only_the_release_frees_them(
    proxy: Proxy, key: str, suspend: Callable[[float], None], caplog: pytest.LogCaptureFixture
) -> None:
    handle = proxy.locks.acquire([key, key + "/2"], maximum=timedelta(minutes=1), lease=250)
    assert 0 < handle.remaining <= 60
    suspend(60)
    pytest.raises(tl.LockLost, handle.check).match("maximum")
    eventually(has_no_threads)
    assert logged_losses(caplog) == ["ERROR"] and not proxy.sent("release")

    began = time.monotonic()
    pytest.raises(tl.LockLost, handle.release).match("maximum")
    eventually(has_no_threads)
    releases = [headers for op, _, headers in proxy.requests if op == "release"]
    assert [headers["Ticketing-Gave-Up"] for headers in releases] == ["true", "true"]
    assert all(int(headers["Ticketing-Idle-Ms"]) <= 1 + (time.monotonic() - began) * 1000 for headers in releases)
    assert logged_losses(caplog) == ["ERROR"]


def test_a_renewal_does_not_extend_the_maximum(proxy: Proxy, key: str, suspend: Callable[[float], None]) -> None:
    handle = proxy.locks.acquire(key, maximum=200, lease=250)
    suspend(100)
    eventually(lambda: handle._lease.left(key) > 150)
    assert 0 < handle.remaining <= 100
    handle.release()


def test_a_forgotten_handle_leaves_no_memory_behind(locks: tl.Locks, key: str) -> None:
    lease = weakref.ref(locks.acquire(key, maximum=0.01)._lease)
    eventually(has_no_threads)
    gc.collect()
    assert lease() is None


def test_a_loss_that_only_the_release_finds_is_logged_once(
    proxy: Proxy, key: str, caplog: pytest.LogCaptureFixture
) -> None:
    proxy.always["release"] = refuse(410, "not_current")
    pytest.raises(tl.LockLost, proxy.locks.acquire([key, key + "/2"], maximum=None).release)
    assert logged_losses(caplog) == ["ERROR"]


def test_a_handle_outlives_its_event_loop(locks: tl.Locks, key: str) -> None:
    handle = asyncio.run(locks.acquire_async(key, maximum=None))
    handle.check()
    asyncio.run(handle.release_async())
    eventually(lambda: not locks.holders(key))
    assert handle.ended and not handle.lost


@pytest.mark.parametrize("during", ["acquire", "release"])
def test_a_cancelled_call_frees_the_key(proxy: Proxy, locks: tl.Locks, key: str, during: str) -> None:
    resume = threading.Event()
    proxy.once[during] = lambda send: (during == "acquire" and send(), resume.wait(TIMEOUT), None)[2]

    async def work() -> None:
        handle = await proxy.locks.acquire_async(key, maximum=None, lease=250)
        await handle.release_async()

    async def main() -> None:
        task = asyncio.create_task(work())
        await asyncio.to_thread(eventually, lambda: proxy.sent(during) and locks.holders(key))
        task.cancel()
        resume.set()
        await task

    pytest.raises(asyncio.CancelledError, asyncio.run, main())
    eventually(lambda: not locks.holders(key))


def test_neither_a_forked_child_nor_the_exit_releases_a_handle(server: str, locks: tl.Locks, key: str) -> None:
    code = """if True:
        import os, sys, ticketing_locks
        handle = ticketing_locks.Locks().acquire(sys.argv[1], maximum=None, lease=250)
        os.wait() if os.fork() else handle.release()
        print(handle.ended)"""
    assert run_python(server, code, key) == "True\nFalse\n"
    assert locks.holders(key)


def test_the_fence_accepts_a_handle_until_its_release(locks: tl.Locks, key: str) -> None:
    guard, handle = fence.SQLite(), locks.acquire(key, maximum=None)
    with closing(sqlite3.connect(":memory:")) as db:
        guard.migrate(db)
        with db:
            guard.check(db, handle)
        handle.release()
        pytest.raises(fence.Lost, guard.check, db, handle).match("its handle was released")


def test_the_fake_grants_refuses_and_loses_handles(locks: tl.Locks, key: str) -> None:
    with FakeServer() as fake:
        locks.acquire(key, maximum=None).release()
        handle, signalled = asyncio.run(locks.acquire_async(key, maximum=None, wait=0)), threading.Event()
        handle.on_lost(signalled.set)
        pytest.raises(tl.Held, locks.acquire, key, maximum=None, wait=0)
        fake.lose(key)
        assert signalled.wait(TIMEOUT)
        pytest.raises(tl.LockLost, handle.release)


def test_the_fake_frees_a_forgotten_handle_when_its_lease_runs_out(
    locks: tl.Locks, key: str, suspend: Callable[[float], None]
) -> None:
    with FakeServer():
        forgotten = locks.acquire(key, maximum=0.01, lease=250)
        eventually(has_no_threads)
        pytest.raises(tl.Held, locks.acquire, key, maximum=None, wait=0)
        suspend(250)
        successor = locks.acquire(key, maximum=None, wait=0, lease=250)
        pytest.raises(tl.LockLost, forgotten.release).match("maximum")
        successor.release()


def test_a_call_that_runs_as_its_own_task_names_no_line_of_asyncio(locks: tl.Locks, key: str) -> None:
    handle = asyncio.run(locks.acquire_async(key, maximum=None))
    handle.release()
    assert handle._tenure._source == {}


def test_the_guide_replaces_a_redis_lock(proxy: Proxy, key: str, monkeypatch: pytest.MonkeyPatch) -> None:
    page = (ROOT / "docs/libraries/python-library.md").read_text()
    example: dict[str, Any] = {"locks": proxy.locks}
    exec(re.findall("## Replace a redis-py lock.*?```python\n(.*?)```", page, re.DOTALL)[0], example)
    lock, rival = example["AppLock"](f"order {key}"), example["AppLock"](f"order {key}")
    assert lock.acquire() is True
    assert rival.acquire(blocking=False) is False
    lock.release()
    assert rival.acquire(blocking_timeout=TIMEOUT) is True
    rival.release()

    monkeypatch.setattr(_claim, "HANDLE_TRY_TIMEOUT", 0)
    proxy.always["acquire"] = refuse(503, "no_leader")
    pytest.raises(tl.Unavailable, lock.acquire, blocking=False)
