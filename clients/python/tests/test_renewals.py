"""The work of renewing is bounded, however many locks a client holds and however late the answers are."""

import asyncio
import math
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import AsyncExitStack, ExitStack
from pathlib import Path
from typing import Any

import pytest
from conftest import TIMEOUT, Proxy, eventually, has_no_threads, refuse, run_python, serve

import ticketing_locks as tl
from ticketing_locks import _driver, _http, _renewer, _threads, _transport, _turns

LEASE = 250
DUE = 30  # seconds after which such a lease needs a renewal

Suspend = Callable[[float], None]
Hold = Callable[[tl.Locks, int], list[tl.Handle]]


@pytest.fixture(autouse=True)
def prompt_threads(monkeypatch: pytest.MonkeyPatch) -> None:
    """The renewers notice at once that the test has advanced the clock."""
    monkeypatch.setattr(_renewer, "TICK", 0.05)


@pytest.fixture
def hold(proxy: Proxy, key: str) -> Iterator[Hold]:
    """Return a function that acquires handles. They are released after the test."""
    with ExitStack() as cleanup:

        def acquire(locks: tl.Locks, count: int) -> list[tl.Handle]:
            keys = [f"{key}/{number}" for number in range(count)]
            return [cleanup.enter_context(locks.acquire(name, maximum=None, lease=LEASE)) for name in keys]

        yield acquire


@pytest.fixture
def thaw(proxy: Proxy) -> Iterator[threading.Event]:
    """The proxy withholds the answers to renewals until this event is set."""
    event = threading.Event()
    proxy.always["renew"] = lambda send: event.wait(2 * TIMEOUT) and send()
    yield event
    event.set()


def count_threads() -> int:
    return sum(thread.name.startswith("ticketing") for thread in threading.enumerate())


def are_renewed(locks: list[Any]) -> bool:
    return all(lock.remaining > LEASE * 0.95 - DUE for lock in locks)


def test_a_thousand_locks_are_renewed_by_a_few_threads(tmp_path: Path, suspend: Suspend) -> None:
    async def main(locks: tl.Locks) -> None:
        async with AsyncExitStack() as stack:
            held: list[tl.Lock] = []
            for number in range(500):
                held.append(stack.enter_context(locks.acquire(f"handle:{number}", maximum=None, lease=LEASE)))
                held.append(await stack.enter_async_context(locks.hold(f"block:{number}", lease=LEASE)))
            suspend(DUE)
            counts: list[int] = []
            eventually(lambda: counts.append(count_threads()) or are_renewed(held))
            assert max(counts) <= 3 * _renewer.MAX_RENEWERS  # with the keeper, connectors, and those that are ending

    with serve(tmp_path) as address:
        asyncio.run(main(tl.Locks(address)))
    eventually(has_no_threads)


def test_late_answers_bring_more_connections_up_to_a_limit(
    proxy: Proxy, hold: Hold, thaw: threading.Event, suspend: Suspend, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(_renewer, "MAX_RENEWERS", 1)
    monkeypatch.setattr(_renewer, "MAX_OPEN", 3)
    monkeypatch.setattr(_transport, "MAX_DOUBLINGS", 0)
    handles = hold(proxy.locks, 20)
    suspend(DUE)
    eventually(lambda: len(proxy.sent("renew")) == 3)
    for repeats in range(1, 4):  # all attempts time out, but only the oldest renewal is repeated
        suspend(_transport.ANSWER_TIMEOUT)
        eventually(lambda repeats=repeats: len(proxy.sent("renew")) >= 3 + repeats)
    keys = [body["key"] for body in proxy.sent("renew")]
    assert sorted(map(keys.count, set(keys)))[:-1] == [1, 1]
    thaw.set()
    eventually(lambda: are_renewed(handles))


def test_a_renewal_is_repeated_if_the_node_froze_just_after_it_answered_an_earlier_one(
    proxy: Proxy, hold: Hold, thaw: threading.Event, suspend: Suspend, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(_renewer, "MAX_RENEWERS", 1)
    monkeypatch.setattr(_renewer, "MAX_OPEN", 3)
    handles = hold(proxy.locks, 10)
    proxy.once["renew"] = lambda send: eventually(lambda: len(proxy.sent("renew")) >= 2) and send()
    suspend(DUE)
    eventually(lambda: len(proxy.sent("renew")) >= 1 + _renewer.MAX_OPEN)
    del proxy.always["renew"]  # the open attempts stay unanswered
    suspend(_transport.ANSWER_TIMEOUT)
    eventually(lambda: are_renewed(handles))
    thaw.set()


def test_a_slow_server_gets_the_waiting_renewals_before_any_repeat(
    proxy: Proxy, hold: Hold, thaw: threading.Event, suspend: Suspend, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(_renewer, "MAX_RENEWERS", 1)
    monkeypatch.setattr(_renewer, "MAX_OPEN", 2)
    monkeypatch.setattr(_driver, "MAX_UNATTENDED", 0)
    handles = hold(proxy.locks, 10)
    eventually(lambda: all(handle._tenure._claims[0]._renewing for handle in handles))
    suspend(DUE)
    eventually(lambda: len(proxy.sent("renew")) == 2)
    proxy.locks._real.starved_until = math.inf
    monkeypatch.setattr(_renewer, "MAX_CONNECTORS", 0)
    monkeypatch.setattr(_renewer, "MAX_OPEN", 10)
    suspend(_transport.ANSWER_TIMEOUT)
    eventually(lambda: sum("no answer" in handle._lease.obstacle for handle in handles) == 2)
    monkeypatch.setattr(_renewer, "MAX_CONNECTORS", 1)
    eventually(lambda: len(proxy.sent("renew")) >= 10)
    assert len({body["key"] for body in proxy.sent("renew")[:10]}) == 10
    thaw.set()


def test_the_most_urgent_renewal_goes_first(
    proxy: Proxy, key: str, hold: Hold, thaw: threading.Event, suspend: Suspend, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(_renewer, "MAX_RENEWERS", 1)
    monkeypatch.setattr(_renewer, "MAX_OPEN", 1)
    monkeypatch.setattr(_driver, "MAX_UNATTENDED", 0)
    handles = hold(proxy.locks, 3)
    with proxy.locks.acquire(key, maximum=None, lease=100) as short:  # it is due later, but ends sooner
        eventually(lambda: short._tenure._claims[0]._renewing)
        suspend(DUE)
        eventually(lambda: proxy.sent("renew"))
        thaw.set()
        eventually(lambda: are_renewed(handles))
    assert key in [body["key"] for body in proxy.sent("renew")[:2]]


def test_one_timeout_moves_all_renewals_from_a_frozen_node(
    server: str, proxy: Proxy, hold: Hold, thaw: threading.Event, suspend: Suspend, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(_renewer, "MAX_RENEWERS", 2)
    monkeypatch.setattr(_renewer, "MAX_OPEN", 2)
    with Proxy(server) as healthy:
        healthy.always["ready"] = lambda send: (503, b"{}")
        handles = hold(tl.Locks([proxy.address, healthy.address]), 20)
        healthy.always.clear()
        proxy.always["ready"] = lambda send: thaw.wait(TIMEOUT) and send()
        suspend(DUE)
        eventually(lambda: len(proxy.sent("renew")) == 4)
        suspend(_transport.ANSWER_TIMEOUT)
        eventually(lambda: are_renewed(handles))
        assert len(proxy.sent("renew")) == 4
        thaw.set()
        for handle in handles:
            handle.release()


def test_a_key_that_is_refused_delays_no_other(
    proxy: Proxy, key: str, hold: Hold, suspend: Suspend, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(_renewer, "MAX_RENEWERS", 1)
    monkeypatch.setattr(_renewer, "MAX_OPEN", 1)
    first, *others = hold(proxy.locks, 3)
    busy = refuse(429, "busy")
    proxy.always["renew"] = lambda send: busy(send) if proxy.sent("renew")[-1]["key"] == first.key else send()
    suspend(DUE)
    eventually(lambda: are_renewed(others))
    assert not are_renewed([first])


def test_a_renewal_is_sent_while_the_handshakes_of_acquires_hang(
    proxy: Proxy, key: str, hold: Hold, suspend: Suspend, monkeypatch: pytest.MonkeyPatch
) -> None:
    def dial(*arguments: Any) -> Any:
        if key in threading.current_thread().name:
            hanging.append(arguments)
            may_connect.wait(TIMEOUT)
        return real_dial(*arguments)

    hanging: list[object] = []
    may_connect, real_dial = threading.Event(), _http._dial
    proxy.headers["Connection"] = "close"
    handles = hold(proxy.locks, 1)
    monkeypatch.setattr(_turns, "MAX_WAITERS", 2)
    monkeypatch.setattr(_http, "_dial", dial)
    with ThreadPoolExecutor() as pool, ExitStack() as cleanup:
        cleanup.callback(may_connect.set)
        for number in range(4):
            pool.submit(proxy.locks.hold(f"{key}/burst/{number}")(list))
        eventually(lambda: len(hanging) == 2)
        suspend(DUE)
        eventually(lambda: are_renewed(handles))


def test_acquires_leave_the_connection_of_many_locks_alone(
    proxy: Proxy, key: str, hold: Hold, suspend: Suspend, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(_renewer, "MAX_RENEWERS", 1)
    monkeypatch.setattr(_driver, "MAX_UNATTENDED", 0)
    handles = hold(proxy.locks, 2)
    eventually(lambda: all(handle._tenure._claims[0]._renewing for handle in handles))
    suspend(DUE)
    eventually(lambda: are_renewed(handles))
    proxy.locks.hold(key)(list)()
    last_operations = [operations[-1] for operations in proxy.connections if "renew" in operations]
    assert set(last_operations) == {"renew"}


@pytest.mark.parametrize(("starved_until", "expected"), [(math.inf, _renewer.MAX_CONNECTORS), (-math.inf, 10)])
def test_only_a_starved_client_opens_few_connections_at_a_time(
    proxy: Proxy, hold: Hold, suspend: Suspend, monkeypatch: pytest.MonkeyPatch, starved_until: float, expected: int
) -> None:
    def dial(*arguments: Any) -> Any:
        hanging.append(arguments)
        may_connect.wait(TIMEOUT)
        return real_dial(*arguments)

    def take_turn(renewer: _renewer.Renewer, is_starved: bool) -> bool:
        has_turn = real_take_turn(renewer, is_starved)
        asked.add(renewer)
        return has_turn

    hanging: list[object] = []
    asked: set[_renewer.Renewer] = set()
    may_connect, real_dial, real_take_turn = threading.Event(), _http._dial, _renewer.Renewer._take_connecting_turn
    proxy.headers["Connection"] = "close"
    handles = hold(proxy.locks, 10)
    proxy.locks._real.starved_until = starved_until
    monkeypatch.setattr(_transport.Request, "note_starvation", lambda request: None)
    monkeypatch.setattr(_http, "_dial", dial)
    monkeypatch.setattr(_renewer.Renewer, "_take_connecting_turn", take_turn)
    with ExitStack() as cleanup:
        cleanup.callback(may_connect.set)
        suspend(DUE)
        eventually(lambda: len(asked) == 10 and len(hanging) >= expected)
        assert len(hanging) == expected
    eventually(lambda: are_renewed(handles))


def test_acquires_take_turns_while_renewals_lack_cpu_time(
    proxy: Proxy, key: str, hold: Hold, suspend: Suspend, monkeypatch: pytest.MonkeyPatch
) -> None:
    def take_slowly(renewal: _renewer.Renewal, answer: _transport.Answer) -> None:
        take(renewal, answer)
        suspend(_renewer.BEHIND)

    take, may_answer = _renewer.Renewal.take, threading.Event()
    monkeypatch.setattr(_renewer, "MAX_RENEWERS", 1)
    monkeypatch.setattr(_renewer.Renewal, "take", take_slowly)
    monkeypatch.setattr(_transport, "STARVED_FOR", 10 * TIMEOUT)
    monkeypatch.setattr(_turns, "MAX_STARVED", 1)
    handles = hold(proxy.locks, 10)
    assert not proxy.locks._real.is_starved()
    suspend(DUE)
    eventually(lambda: are_renewed(handles))
    assert proxy.locks._real.is_starved()

    proxy.requests.clear()
    proxy.always["acquire"] = lambda send: may_answer.wait(TIMEOUT) and send()
    with ThreadPoolExecutor() as pool, ExitStack() as cleanup:
        cleanup.callback(may_answer.set)
        calls = [pool.submit(proxy.locks.hold(f"{key}/burst/{number}")(list)) for number in range(4)]
        eventually(lambda: len(_turns._lines.get().lines.get(proxy.locks._real.config, ())) == 4)
        eventually(lambda: proxy.sent("acquire"))
        assert len({body["key"] for body in proxy.sent("acquire")}) == 1
    assert [call.result() for call in calls] == [[]] * 4
    assert not _turns._lines.get().lines


def test_a_slow_server_does_not_count_as_a_lack_of_cpu_time(
    proxy: Proxy, hold: Hold, thaw: threading.Event, suspend: Suspend, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(_renewer, "MAX_RENEWERS", 1)
    monkeypatch.setattr(_renewer, "MAX_OPEN", 2)
    monkeypatch.setattr(_renewer, "BEHIND", 2 * TIMEOUT)
    monkeypatch.setattr(_transport, "STARVED_FOR", 10 * TIMEOUT)
    hold(proxy.locks, 5)
    suspend(DUE)
    eventually(lambda: len(proxy.sent("renew")) == 2)
    (renewer,) = [one for some in _renewer._process.get().renewers.values() for one in some]
    for _ in range(30):  # each step is too short for a pause of the process
        before = renewer._kept_up_at
        suspend(5)
        eventually(lambda before=before: renewer._kept_up_at >= before + 5)
    assert not proxy.locks._real.is_starved()
    thaw.set()


@pytest.mark.filterwarnings("ignore::pytest.PytestUnhandledThreadExceptionWarning")
def test_a_renewer_that_fails_has_a_successor(
    proxy: Proxy, hold: Hold, suspend: Suspend, monkeypatch: pytest.MonkeyPatch
) -> None:
    def fail_once(*arguments: Any) -> Any:
        monkeypatch.setattr(_renewer, "wait_ready", _http.wait_ready)
        raise SystemExit  # from a signal handler, which gevent runs in any greenlet

    handles = hold(proxy.locks, 1)
    monkeypatch.setattr(_renewer, "wait_ready", fail_once)
    suspend(DUE)
    eventually(lambda: are_renewed(handles))
    assert _renewer.wait_ready is _http.wait_ready


def test_the_thread_that_acquired_a_handle_is_gone_before_the_program_can_fork(
    proxy: Proxy, hold: Hold, monkeypatch: pytest.MonkeyPatch
) -> None:
    def rest_and_linger(claim: _driver.Driver, until: float) -> None:
        rest(claim, until)
        time.sleep(0.05)
        ended.append(claim)

    ended: list[_driver.Driver] = []
    rest = _driver.Driver._rest
    monkeypatch.setattr(_driver.Driver, "_rest", rest_and_linger)
    monkeypatch.setattr(_threads, "EXIT_WAIT", TIMEOUT)
    hold(proxy.locks, 1)
    assert len(ended) == 1


def test_a_held_lock_is_renewed_and_released_when_no_more_threads_can_start(proxy: Proxy, key: str) -> None:
    code = """if True:
        import atexit, sys, time, ticketing_locks as tl
        tl._renewer.MAX_INTERVAL = 0.05
        handle = tl.Locks().acquire(sys.argv[1], maximum=None, lease=250)

        def await_renewal():
            end = handle._lease._first_end
            while handle._lease._first_end == end:
                time.sleep(0.01)

        def refuse(thread):  # as Python 3.12.1 does
            raise RuntimeError("can't create new thread at interpreter shutdown")

        @atexit.register
        def clean_up():
            tl._threads.Thread.start, tl._tenure.RELEASE_WAIT = refuse, 60
            await_renewal()
            await_renewal()
            handle.release()
            print("released")

        await_renewal()"""
    proxy.headers["Connection"] = "close"  # so that each request needs a new connection
    assert run_python(proxy.address, code, key) == "released\n"
    assert not proxy.locks.holders(key)


@pytest.mark.parametrize("use", ["acquire(sys.argv[1], maximum=None, lease=250)", "hold(sys.argv[1], lease=250)"])
def test_a_lock_is_renewed_when_no_thread_can_start_after_its_grant(proxy: Proxy, key: str, use: str) -> None:
    code = f"""if True:
        import sys, threading, time, ticketing_locks as tl
        tl._renewer.MAX_INTERVAL, tl._driver.MAX_UNATTENDED, tl._tenure.RELEASE_WAIT = 0.05, 0.1, 60
        start, is_held = tl._threads.Thread.start, threading.Event()

        def start_until_held(thread):
            if is_held.is_set() or "renewer" in thread.name:
                raise RuntimeError("can't create new thread at interpreter shutdown")
            start(thread)

        def work():
            with tl.Locks().{use} as lock:
                is_held.set()
                threading.main_thread().join()
                for _ in range(2):
                    end = lock._lease._first_end
                    while lock._lease._first_end == end:
                        time.sleep(0.01)
            print("released")

        tl._threads.Thread.start = start_until_held
        threading.Thread(target=work).start()
        is_held.wait()"""
    proxy.headers["Connection"] = "close"
    assert run_python(proxy.address, code, key) == "released\n"
    assert len(proxy.sent("renew")) >= 2
    assert not proxy.locks.holders(key)
