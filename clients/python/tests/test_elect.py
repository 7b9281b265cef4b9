"""What the table of cases doesn't cover of elections, and of a hold's maximum."""

import asyncio
import json
import os
import signal
import subprocess
import sys
import threading
from collections.abc import Awaitable, Callable
from contextlib import suppress
from typing import Any

import pytest
from conftest import TIMEOUT, Proxy, eventually, post, refuse

import ticketing_locks as tl
from ticketing_locks import _elect
from ticketing_locks.testing import FakeServer

Suspend = Callable[[float], None]
unused = tl.Locks("127.0.0.1:1")  # for the fake


@pytest.fixture(autouse=True)
def short_pause(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_elect, "PAUSE", 0.01)


async def shut_down(lead: Callable[[tl.Lock], Awaitable[None]]) -> None:
    """Cancel an election at the first await of its function."""
    caller = asyncio.current_task()

    async def cancel_and_lead(lock: tl.Lock) -> None:
        asyncio.get_running_loop().call_soon(caller.cancel)
        await lead(lock)

    await unused.elect_async("a", cancel_and_lead)


@pytest.mark.parametrize("is_async", [False, True])
@pytest.mark.parametrize("reaction", [tl.Lock.check, lambda lock: lock.ended, lambda lock: lock.ended / 0])
def test_a_stop_and_a_loss_lead_to_a_new_campaign(fake_locks: FakeServer, is_async: bool, reaction: Any) -> None:
    events = [fake_locks.stop, fake_locks.lose]

    def lead(lock: tl.Lock) -> str:
        if events:
            events.pop(0)("a")
            reaction(lock)
        return f"{len(fake_locks.outcomes('a'))} earlier terms"

    async def lead_async(lock: tl.Lock) -> str:
        return lead(lock)

    result = asyncio.run(unused.elect_async("a", lead_async, stoppable=True)) if is_async else unused.elect("a", lead)
    assert result == "2 earlier terms"
    assert fake_locks.outcomes("a") == ["succeeded", "failed", "succeeded"]


@pytest.mark.parametrize("error", [TimeoutError(), tl.LockLost("inner", "lost"), tl.Unavailable("inner", "down")])
def test_the_functions_own_errors_reach_the_caller(fake_locks: FakeServer, error: Exception) -> None:
    def lead(lock: tl.Lock) -> None:
        raise error

    assert pytest.raises(type(error), unused.elect, "a", lead).value is error
    assert fake_locks.outcomes("a") == ["failed"]


def test_elect_refuses_an_async_function(fake_locks: FakeServer) -> None:
    pytest.raises(TypeError, unused.elect, "a", asyncio.sleep).match("elect_async")


def test_a_loss_that_only_the_release_finds_leads_to_a_new_campaign(proxy: Proxy, key: str) -> None:
    proxy.once["release"] = lambda send: send() and refuse(409, "not_current")(send)
    assert proxy.locks.elect(key, lambda lock: len(proxy.sent("release"))) == 1


@pytest.mark.skipif(sys.version_info < (3, 11), reason="needs a Python that counts cancellations")
@pytest.mark.parametrize(("is_lost", "outcome"), [(False, "succeeded"), (True, "failed")])
def test_a_swallowed_cancellation_still_ends_the_call(fake_locks: FakeServer, is_lost: bool, outcome: str) -> None:
    async def lead(lock: tl.Lock) -> None:
        with suppress(asyncio.CancelledError):
            await asyncio.sleep(TIMEOUT)
        if is_lost:
            fake_locks.lose("a")

    pytest.raises(asyncio.CancelledError, asyncio.run, shut_down(lead))
    assert fake_locks.outcomes("a") == [outcome]


@pytest.mark.skipif(sys.version_info < (3, 11), reason="needs a Python that counts cancellations")
def test_an_error_during_the_shutdown_is_no_failure(fake_locks: FakeServer) -> None:
    async def lead(lock: tl.Lock) -> None:
        with suppress(asyncio.CancelledError):
            await asyncio.sleep(TIMEOUT)
        raise ConnectionAbortedError

    pytest.raises(ConnectionAbortedError, asyncio.run, shut_down(lead))
    assert fake_locks.outcomes("a") == ["succeeded"]


@pytest.mark.skipif(sys.version_info < (3, 11), reason="needs TaskGroup")
def test_a_failed_task_group_is_no_shutdown(fake_locks: FakeServer) -> None:
    async def fail() -> None:
        raise ConnectionError

    async def lead(lock: tl.Lock) -> str:
        with suppress(Exception):
            async with asyncio.TaskGroup() as group:
                group.create_task(fail())
        if not fake_locks.outcomes("a"):
            fake_locks.lose("a")
            await asyncio.sleep(TIMEOUT)
        return "resigned"

    assert asyncio.run(unused.elect_async("a", lead)) == "resigned"
    assert fake_locks.outcomes("a")[1:] == ["succeeded"]


def test_a_new_campaign_waits_for_the_thread_of_the_lost_one(fake_locks: FakeServer) -> None:
    events: list[str] = []

    def work() -> None:
        events.append("begin")
        if len(events) == 1:
            fake_locks.lose("a")
            threading.Event().wait(0.3)
        events.append("end")

    asyncio.run(unused.elect_async("a", lambda lock: asyncio.to_thread(work)))
    assert events == ["begin", "end"] * 2


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_a_shutdown_is_a_clean_hand_over(proxy: Proxy, key: str, number: int) -> None:
    code = """if True:
        import signal, sys, ticketing_locks
        signal.signal(signal.SIGINT, signal.default_int_handler)
        signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
        ticketing_locks.Locks().elect(sys.argv[1], lambda lock: (print("leading"), lock.sleep(300)))"""
    command, env = [sys.executable, "-u", "-c", code, key], os.environ | {"TICKETING_URL": proxy.address}
    with subprocess.Popen(command, env=env, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as process:
        assert process.stdout.readline() == b"leading\n"
        process.send_signal(number)
        assert process.wait(TIMEOUT) in (143, -signal.SIGINT)
    _, body, headers = proxy.requests[-1]
    assert body["outcome"] == "succeeded" and not headers["Ticketing-Errored"]
    assert proxy.sent("acquire")[0]["warn_after"] == f"{365 * 86400 * 1000}ms"


def test_a_hung_block_loses_its_lock_a_lease_after_its_maximum(fake_locks: FakeServer, suspend: Suspend) -> None:
    with pytest.raises(tl.LockLost, match="maximum"), unused.hold("a", maximum=20, lease=250) as lock:
        suspend(15)
        assert lock.extend(20)
        suspend(15)
        lock.check()
        suspend(10)
        assert lock.lost and not lock.extend(20) and unused.holders("a")
        suspend(250)
        assert not unused.holders("a")


def test_the_maximum_ends_the_renewals_of_a_hold_that_has_lost_a_key(fake_locks: FakeServer, suspend: Suspend) -> None:
    with pytest.raises(tl.LockLost), unused.hold(["a", "b"], maximum=20, lease=250) as lock:
        eventually(lambda: len(lock._lease.renewing) == 2)
        fake_locks.lose("a")
        suspend(20)
        assert not lock._lease.needs_renewals("b")


def test_held_has_the_note_and_the_end_of_a_reservation(server: str, locks: tl.Locks, key: str) -> None:
    token = json.loads(post(server, "acquire", key=key, note="build 7")[1])["token"]
    assert post(server, "renew", key=key, token=token, **{"for": "2h"})[0] == 200
    held = pytest.raises(tl.Held, locks.hold(key, wait=0)(list)).value
    assert held.holder_note == "build 7" and 7000 < held.reserved_for <= 7200
    assert "build 7" in str(held) and "reserved" in str(held)


def test_the_fake_shows_the_holders_note(fake_locks: FakeServer) -> None:
    fake_locks.occupy("a", note="build 7")
    held = pytest.raises(tl.Held, unused.hold("a", wait=0)(list)).value
    assert (held.holder_note, held.reserved_for) == ("build 7", None) and "build 7" in str(held)
