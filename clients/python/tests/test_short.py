"""A short hold is cheap, and as safe as a long one. A limited wait ends on time, and leaves little behind."""

import asyncio
import re
import socket
import sys
import threading
import time
import types
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path
from urllib.parse import urlsplit

import pytest
from conftest import TIMEOUT, eventually, fails, has_no_threads, post, refuse, run_python

import ticketing_locks as tl
from ticketing_locks import _backlog, _claim, _driver, _http, _keeper, _nodes, _tenure, _threads


def use(locks, key):
    with locks.hold(key):
        pass


async def use_async(locks, key):
    async with locks.hold(key):
        pass


def our_threads():
    return [thread.name for thread in threading.enumerate() if thread.name.startswith("ticketing")]


def record(monkeypatch, cls):
    """Return a list that gets each new object of a class."""
    made, create = [], cls.__init__

    def init(self, *args, **options):
        create(self, *args, **options)
        made.append(self)

    monkeypatch.setattr(cls, "__init__", init)
    return made


@pytest.fixture
def busy(monkeypatch):
    """The process counts as busy, and each hold as short, however slow the machine is."""
    monkeypatch.setattr(_keeper, "BUSY_AFTER", 1)
    monkeypatch.setattr(_driver, "MAX_UNATTENDED", TIMEOUT)
    monkeypatch.setattr(_driver, "UNATTENDED_PART", 1)


@pytest.fixture
def warm(proxy, key):
    """A client with an idle connection, so that its next caller sends the requests itself."""
    proxy.locks.holders(key)
    proxy.requests.clear()
    return proxy.locks


def test_a_short_hold_needs_two_requests_and_no_thread_or_connection(busy, proxy, warm, key, monkeypatch):
    use(warm, key)
    threads, connections = record(monkeypatch, _threads.Thread), record(monkeypatch, _http.Connection)
    for _ in range(3):
        use(warm, key)
        asyncio.run(use_async(warm, key))
    assert [op for op, _, _ in proxy.requests] == ["acquire", "release"] * 7
    assert (threads, connections) == ([], [])


def test_a_main_thread_that_pauses_between_locks_keeps_its_keeper(
    locks: tl.Locks, key: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    threads = record(monkeypatch, _threads.Thread)

    def starts_no_thread() -> bool:
        threads.clear()
        time.sleep(0.01)
        use(locks, key)
        return not threads

    eventually(starts_no_thread)


def test_a_refused_try_needs_no_thread(busy, warm, key, other, monkeypatch):
    threads = record(monkeypatch, _threads.Thread)
    fails(tl.Held, warm.hold(key, wait=0))
    assert {thread.name for thread in threads} <= {"ticketing keeper"}


def test_the_connections_of_a_burst_are_kept_and_then_given_back(busy, locks, key, other, monkeypatch, suspend):
    connections = record(monkeypatch, _http.Connection)

    async def burst(keys):
        await asyncio.gather(*(use_async(locks, key) for key in keys))

    async def main():
        waiters = asyncio.create_task(burst([key] * 20))
        await asyncio.to_thread(eventually, lambda: len(connections) >= 20)
        other()
        await waiters

    asyncio.run(main())
    made = len(connections)
    asyncio.run(burst([f"{key}/{number}" for number in range(20)]))
    assert len(connections) == made

    suspend(_nodes.MAX_IDLE_TIME)
    eventually(lambda: not our_threads())
    assert {connection.socket.fileno() for connection in connections} == {-1}


@pytest.mark.parametrize("blocks", ["before the grant", "after the grant"])
def test_a_blocked_event_loop_loses_no_lock(proxy, warm, key, suspend, monkeypatch, blocks):
    monkeypatch.setattr(tl._lease, "TICK", 0.01)
    leases = record(monkeypatch, tl._lease.Lease)

    def block():
        suspend(_driver.MAX_UNATTENDED)
        eventually(lambda: leases[0].has(key))
        for _ in range(3):  # longer than the lease
            suspend(100)
            eventually(lambda: leases[0].left() > 150)

    async def main():
        if blocks == "before the grant":
            asyncio.get_running_loop().call_soon(block)
        async with warm.hold(key, lease=240) as lock:
            if blocks == "after the grant":
                block()
            lock.check()

    asyncio.run(main())
    assert len(proxy.sent("acquire")) == len(proxy.sent("release")) == 1


def test_a_connection_that_a_blocked_loop_watches_serves_no_other_request(busy, proxy, warm, key, monkeypatch):
    is_blocked = threading.Event()
    proxy.once["acquire"] = lambda send: (is_blocked.wait(TIMEOUT), send())[1]
    claims, connections = record(monkeypatch, _claim.Claim), record(monkeypatch, _http.Connection)

    async def main():
        task = asyncio.create_task(warm.hold(key, lease=240)(asyncio.sleep)(0))
        for _ in range(3):  # until the loop watches the socket
            await asyncio.sleep(0)
        claims[0].hand_over()
        is_blocked.set()
        eventually(lambda: claims[0].grant)
        warm.holders(key)
        assert len(connections) == 1
        await task

    asyncio.run(main())


def test_a_caller_does_not_use_a_grant_with_little_of_its_lease_left(busy, proxy, warm, key, suspend):
    proxy.once["acquire"] = lambda send: (send(), suspend(45))[0]
    with warm.hold(key, lease=60):
        assert len(proxy.sent("acquire")) == 2


@pytest.mark.parametrize("is_lost", [False, True])
def test_a_release_completes_while_the_event_loop_is_blocked(proxy, warm, locks, key, suspend, caplog, is_lost):
    if is_lost:
        proxy.once["release"] = lambda send: None

    def block():
        eventually(lambda: proxy.sent("release"))
        suspend(2)
        eventually(lambda: not locks.holders(key) and not our_threads())
        suspend(100)

    async def main():
        async with warm.hold(key, cooldown=1):  # so the end raises unless the release is confirmed
            asyncio.get_running_loop().call_soon(block)

    asyncio.run(main())
    assert len(proxy.sent("release")) == 1 + is_lost and not caplog.records


@pytest.mark.parametrize("turns", [1, 3])
@pytest.mark.parametrize("during", ["acquire", "release"])
def test_a_cancellation_of_a_caller_that_waits_for_its_answer_strands_nothing(proxy, warm, locks, key, during, turns):
    resume = threading.Event()
    proxy.once[during] = lambda send: (during == "acquire" and send(), resume.wait(TIMEOUT), None)[2]

    async def work():
        async with warm.hold(key, lease=250):
            pass

    async def main():
        task = asyncio.create_task(work())
        await asyncio.to_thread(eventually, lambda: proxy.sent(during) and locks.holders(key))
        for _ in range(turns):
            task.cancel()
            await asyncio.sleep(0)
        resume.set()
        await asyncio.wait([task])
        assert task.cancelled()

    asyncio.run(main())
    eventually(lambda: not locks.holders(key))


def test_a_signal_at_the_end_of_an_async_block_releases_the_lock(locks, key, monkeypatch):
    def interrupt(*arguments):
        raise TimeoutError

    monkeypatch.setattr(_tenure.Tenure, "ending", interrupt)
    pytest.raises(TimeoutError, asyncio.run, use_async(locks, key))
    eventually(lambda: not locks.holders(key))


def test_a_loop_that_cannot_watch_sockets_leaves_them_to_a_thread(proxy, warm, key, monkeypatch):
    asked = threading.Event()
    proxy.once["acquire"] = lambda send: (asked.wait(TIMEOUT), send())[1]

    def add_reader(*arguments):
        asked.set()
        raise NotImplementedError

    async def main():
        monkeypatch.setattr(asyncio.get_running_loop(), "add_reader", add_reader)
        await use_async(warm, key)

    monkeypatch.setattr(_driver, "MAX_UNATTENDED", TIMEOUT)
    asyncio.run(main())
    assert asked.is_set() and [op for op, _, _ in proxy.requests] == ["acquire", "release"]


def test_a_hold_says_why_it_has_no_thread_and_gets_one_later(proxy, key, caplog, monkeypatch):
    start = _threads.Thread.start

    def start_after_warning(thread):
        if key in thread.name and not caplog.records:
            raise RuntimeError("can't start new thread")
        start(thread)

    monkeypatch.setattr(_threads.Thread, "start", start_after_warning)
    use(proxy.locks, key)
    assert "no thread for its requests: can't start new thread" in caplog.text


@pytest.mark.filterwarnings("ignore::pytest.PytestUnhandledThreadExceptionWarning")
@pytest.mark.parametrize("has_started", [False, True])
def test_a_keeper_that_fails_has_a_successor_and_the_claim_one_thread(busy, proxy, key, monkeypatch, has_started):
    start, run, starts, runs = _threads.Thread.start, _claim.Claim._run, [], []

    def fail_once(thread):
        if key in thread.name:
            starts.append(thread)
        is_interrupted = starts == [thread]
        if has_started or not is_interrupted:
            start(thread)
        if is_interrupted:
            raise SystemExit  # from a signal handler, which gevent runs in any greenlet

    def drive_late(claim, thread, drive=_claim.Claim._drive):
        eventually(lambda: len(starts) > 1)
        drive(claim, thread)

    monkeypatch.setattr(_threads.Thread, "start", fail_once)
    monkeypatch.setattr(_claim.Claim, "_drive", drive_late)
    monkeypatch.setattr(_claim.Claim, "_run", lambda claim: (runs.append(claim), run(claim)))
    proxy.locks.hold(key, wait=TIMEOUT)(list)()
    eventually(has_no_threads)
    assert len(runs) == 1


def test_a_wait_that_can_get_no_thread_does_not_block_the_exit(server, key, other):
    code = """if True:
        import atexit, sys, ticketing_locks as tl
        tl._keeper.BUSY_AFTER = 1
        tl.Locks().hold(sys.argv[1] + "/first")(list)()

        def refuse(thread):  # as Python 3.12.1 does
            raise RuntimeError("can't create new thread at interpreter shutdown")

        @atexit.register
        def clean_up():
            tl._threads.Thread.start, tl._tenure.CLEANUP_WAIT = refuse, 0
            try:
                tl.Locks().hold(sys.argv[1])(list)()
            except RuntimeError as error:
                print(error)"""
    assert "interpreter shutdown" in run_python(server, code, key)


def test_no_module_uses_cached_property_whose_mutex_a_fork_can_leave_locked():
    sources = Path(tl.__file__).parent.rglob("*.py")
    assert not [path.name for path in sources if re.search(r"@(functools\.)?cached_property", path.read_text())]


def test_a_busy_process_forks_without_a_thread(server, key):
    code = """if True:
        import os, sys, threading, ticketing_locks
        ticketing_locks._keeper.BUSY_AFTER = 1
        ticketing_locks._threads.EXIT_WAIT = 60
        ticketing_locks._transport.FIRST_TIMEOUT = 60
        ticketing_locks.Locks().hold(sys.argv[1])(list)()
        print(threading.active_count(), flush=True)
        if os.fork():
            print(threading.active_count(), os.wait()[1])
        else:
            ticketing_locks.Locks().hold(sys.argv[1])(list)()"""
    assert run_python(server, code, key) == "2\n1 0\n"


@pytest.mark.parametrize(("worker", "threads"), [(0, []), (1, ["ticketing keeper"])])
def test_the_master_of_uwsgi_never_keeps_a_thread(busy, locks, key, monkeypatch, worker, threads):
    monkeypatch.setitem(sys.modules, "uwsgi", types.SimpleNamespace(worker_id=lambda: worker))
    eventually(has_no_threads)
    use(locks, key)
    assert our_threads() == threads


@pytest.mark.parametrize("form", ["thread", "task"])
def test_a_wait_ends_within_its_grace_although_the_name_lookup_hangs(server, key, monkeypatch, suspend, form):
    thaw, lookups, look_up = threading.Event(), [], socket.getaddrinfo
    monkeypatch.setattr(socket, "getaddrinfo", lambda *a, **k: (lookups.append(a), thaw.wait(), look_up(*a, **k))[2])
    monkeypatch.setattr(tl._lease, "TICK", 0.01)
    monkeypatch.setattr(_tenure, "CLEANUP_WAIT", 10 * TIMEOUT)
    hold = tl.Locks(server).hold(key, wait=1000)
    call = hold(list) if form == "thread" else lambda: asyncio.run(hold(asyncio.sleep)(0))
    with ThreadPoolExecutor() as pool:
        try:
            result = pool.submit(call)
            eventually(lambda: lookups)
            suspend(1000 + _tenure.GRACE)
            assert isinstance(result.exception(TIMEOUT), tl.Unavailable)
        finally:
            thaw.set()
    eventually(has_no_threads)
    assert post(server, "acquire", key=key, wait="30s")[0] == 200


def test_lookups_that_hang_keep_a_limited_number_of_threads(monkeypatch):
    thaw, lookups = threading.Event(), []
    monkeypatch.setattr(_http, "MAX_LOOKUPS", 2)
    monkeypatch.setattr(socket, "getaddrinfo", lambda *a, **k: (lookups.append(a), thaw.wait(TIMEOUT), [])[2])
    with ThreadPoolExecutor() as pool:
        for _ in range(2):
            pool.submit(_http._look_up, "localhost", 1, TIMEOUT)
        eventually(lambda: len(lookups) == 2)
        try:
            pytest.raises(TimeoutError, _http._look_up, "localhost", 1, 0).match("earlier lookups")
        finally:
            thaw.set()


def test_callers_that_give_up_share_one_thread_for_their_cancels(proxy, locks, key, monkeypatch):
    monkeypatch.setattr(_claim, "OWN_CANCEL", 0)
    monkeypatch.setattr(_tenure, "CLEANUP_WAIT", 0)
    proxy.always["acquire"] = lambda send: (send(), refuse(503, "unknown")(send))[1]
    proxy.always["cancel"] = refuse(503, "no_leader")
    keys = [f"{key}/{number}" for number in range(5)]
    for name in keys:
        fails(tl.Unavailable, proxy.locks.hold(name, wait=0.001, lease=250))
    eventually(lambda: has_no_threads() or len(our_threads()) == 1)
    assert all(map(locks.holders, keys))

    proxy.always.clear()
    eventually(lambda: not any(map(locks.holders, keys)))


def test_a_timeout_keeps_the_connections_that_have_answered_meanwhile():
    closed, node = [], _nodes.Node(urlsplit("http://127.0.0.1:1"))
    for answered in (1, 3):
        node.keep(types.SimpleNamespace(close=lambda answered=answered: closed.append(answered)), answered)
    node.fail(since=2)
    assert closed == [1]
    node.close_idle(0, 0)


def test_a_full_backlog_drops_its_oldest_cancel_and_warns_once(monkeypatch, caplog):
    monkeypatch.setattr(_backlog, "MAX_BACKLOG", 2)
    backlog, delivered = _backlog.Backlog(), []

    def slow():
        for number in range(5):
            backlog.deliver(f"k{number}", lambda number=number: delivered.append(number))

    monkeypatch.setattr(_backlog, "WARNING_INTERVAL", TIMEOUT)
    backlog.deliver("slow", slow)
    assert delivered == [3, 4]
    assert caplog.text.count("given up freeing") == caplog.text.count("lock 'k0'") == 1


@pytest.mark.parametrize("op", ["release", "cancel"])
def test_giving_up_a_release_or_cancel_is_logged(proxy, key, monkeypatch, caplog, op):
    monkeypatch.setattr(_claim, "RELEASE_RETRIES", 0)
    proxy.always[op] = refuse(503, "no_leader")
    if op == "cancel":
        proxy.always["acquire"] = refuse(503, "unknown")
    with suppress(tl.Unavailable), proxy.locks.hold(key, wait=0.001):
        pass
    eventually(lambda: f"lock '{key}' and perhaps others may stay locked" in caplog.text)
