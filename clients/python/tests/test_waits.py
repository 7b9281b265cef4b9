"""No wait is endless and silent, and no silent node ends one."""

import asyncio
import contextvars
import json
import os
import socket
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack

import anyio
import pytest
from conftest import PROGRAM, TIMEOUT, Proxy, eventually, fails, lock_port, post, refuse, run_python, serve

import ticketing_locks as tl
from ticketing_locks import _claim, _http, _pools, _turns


def test_a_long_wait_names_the_holder(server, locks, key, caplog, monkeypatch):
    monkeypatch.setattr(_claim, "FIRST_REPORT", 0.1)
    token = json.loads(post(server, "acquire", key=key, name="web-3", note="a\nb")[1])["token"]
    with ThreadPoolExecutor() as pool:
        waiters = [pool.submit(locks.hold(key)(list)) for _ in range(3)]
        records = eventually(lambda: len(caplog.records) >= 2 and caplog.records.copy())
        post(server, "release", key=key, token=token)
    assert [waiter.result() for waiter in waiters] == [[]] * 3
    assert records[0].levelname == "WARNING" and records[0].getMessage().endswith(r"held by 'web-3' ('a\nb')")
    assert len({record.thread for record in records}) == 1


@pytest.mark.parametrize(("options", "fits"), [({}, False), ({"slots": 2}, True), ({"shared": True}, True)])
def test_a_thread_does_not_wait_for_its_own_task(locks, key, options, fits):
    async def holder(held):
        async with locks.hold(key, **options):
            held.set()
            await asyncio.sleep(TIMEOUT)

    async def main():
        task = asyncio.create_task(holder(held := asyncio.Event()))
        await held.wait()
        fails(tl.Nested, locks.hold(key), "task of this thread")
        fails(tl.Held, locks.hold(key, wait=0))
        if fits:
            assert locks.hold(key, **options)(list)() == []
        task.cancel()

    asyncio.run(main())


def test_a_pool_thread_may_wait_for_a_lock_that_it_entered_for_another_request(locks, key):
    with ExitStack() as stack:
        contextvars.Context().run(stack.enter_context, locks.hold(key))
        fails(tl.Held, locks.hold(key, wait=0.01))


def test_a_wait_for_the_enclosing_run_is_an_error(server, proxy, key, monkeypatch):
    token = json.loads(post(server, "acquire", key=key, name="run")[1])["token"]
    monkeypatch.setenv("TICKETING_HOLDING", f"x,{token},{2**64}")
    fails(tl.Nested, proxy.locks.hold(key), "'run' holds it")
    fails(tl.Nested, proxy.locks.hold(key, wait=0.01))
    fails(tl.Nested, proxy.locks.hold(key, wait=0))  # after Held, the job would be skipped in silence
    assert proxy.sent("acquire")[0]["holding"] == [token]

    post(server, "release", key=key, token=token)
    post(server, "acquire", key=key)
    fails(tl.Held, proxy.locks.hold(key, wait=0.3))


def test_a_script_under_ticketing_run_does_not_wait_for_it(tmp_path):
    code = "import ticketing_locks; ticketing_locks.Locks().hold('a')(print)()"
    with serve(tmp_path) as address:
        command = [PROGRAM, "run", "--addr", lock_port(tmp_path), "a", "--", sys.executable, "-c", code]
        env = os.environ | {"TICKETING_URL": address}
        result = subprocess.run(command, env=env, capture_output=True, text=True, timeout=TIMEOUT)
    assert result.returncode == 1 and "Nested: lock 'a'" in result.stderr


def test_a_forked_worker_does_not_wait_for_its_parent(server, key):
    code = """if True:
        import multiprocessing, sys, ticketing_locks
        locks = ticketing_locks.Locks()
        @locks.hold(sys.argv[1])
        def work():
            return "ran"
        with locks.hold(sys.argv[1]):
            pool = multiprocessing.get_context("fork").Pool(1)
            try:
                pool.apply(work)
            except ticketing_locks.Nested:
                print("nested")
        print(pool.apply(work))
        pool.terminate()"""
    assert run_python(server, code, key) == "nested\nran\n"


@pytest.mark.parametrize("limit", [1000, 3])
def test_waiters_leave_a_thread_of_the_pool_to_the_holder(locks, key, monkeypatch, limit):
    """FastAPI runs a def dependency, the endpoint and the dependency's end as three calls in its pool."""
    monkeypatch.setattr(_pools, "MAX_POOL", limit)
    results = []

    async def request():
        hold = locks.hold(key, wait=TIMEOUT)
        try:
            await anyio.to_thread.run_sync(hold.__enter__)
        except tl.Unavailable as error:
            return results.append(error.code)
        results.append(await anyio.to_thread.run_sync(str, "ok"))
        await anyio.to_thread.run_sync(hold.__exit__, None, None, None, limiter=anyio.CapacityLimiter(1))

    async def main():
        anyio.to_thread.current_default_thread_limiter().total_tokens = 2
        await asyncio.gather(*(request() for _ in range(8)))
        assert anyio.to_thread.current_default_thread_limiter().total_tokens == 2

    asyncio.run(main())
    assert set(results) == ({"ok"} if limit > 8 else {"ok", "busy"})


def test_surplus_waiters_are_woken_in_order(locks, key, other, monkeypatch):
    monkeypatch.setattr(_turns, "MAX_WAITERS", 1)
    monkeypatch.setattr(tl._lease, "TICK", 2 * TIMEOUT)  # so only a wake-up ends a wait
    order = []

    async def work(number):
        async with locks.hold(key):
            order.append(number)

    async def main():
        tasks = []
        for number in range(20):
            tasks.append(asyncio.create_task(work(number)))
            await asyncio.to_thread(eventually, lambda: sum(map(len, _turns._lines.get().lines.values())) == len(tasks))
        tasks.pop(5).cancel()
        other()
        await asyncio.wait_for(asyncio.gather(*tasks), TIMEOUT)

    asyncio.run(main())
    assert order == [number for number in range(20) if number != 5]


@pytest.fixture
def frozen():
    """The address of a node that accepts connections and never answers."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        yield f"127.0.0.1:{listener.getsockname()[1]}"


@pytest.fixture
def thaw():
    yield (event := threading.Event())
    event.set()


@pytest.mark.timing
def test_a_frozen_node_fails_no_short_wait_and_is_avoided_afterwards(proxy, frozen, key, first_timeout, suspend):
    first_timeout()
    locks = tl.Locks([frozen, proxy.address])
    with locks.hold(key, wait=3):
        pass
    suspend(100)
    assert locks._real.scout.route("acquire", 0, lambda: False).addresses == [f"http://{proxy.address}"]


@pytest.mark.timing
def test_a_name_with_several_addresses_gets_past_a_frozen_one(server, key, first_timeout, monkeypatch):
    first_timeout()
    port, resolve = int(server.partition(":")[2]), socket.getaddrinfo

    def resolve_nodes(host, *args, **options):
        hosts = ["127.0.0.2", "127.0.0.1"] if host == "localhost" else [host]
        return [info for host in hosts for info in resolve(host, *args, **options)]

    if sys.platform != "linux":
        pytest.skip("needs Linux")
    monkeypatch.setattr(socket, "getaddrinfo", resolve_nodes)
    with socket.create_server(("127.0.0.2", port)):
        assert tl.Locks(f"localhost:{port}").hold(key, wait=3)(list)() == []


def test_an_error_names_the_silent_node(frozen, key, monkeypatch):
    monkeypatch.setattr(tl._transport, "FIRST_TIMEOUT", 0.01)
    monkeypatch.setattr(_claim, "RELEASE_RETRIES", 0)
    fails(tl.Unavailable, tl.Locks(frozen).hold(key, wait=0.01), f"acquire at {frozen}: no answer within")
    eventually(lambda: not any(key in thread.name for thread in threading.enumerate()))


@pytest.mark.timing
@pytest.mark.parametrize("arrives", [False, True])
@pytest.mark.parametrize("op", ["acquire", "renew", "release"])
def test_a_silent_connection_of_a_load_balancer_is_replaced(
    proxy, locks, key, first_timeout, suspend, thaw, op, arrives
):
    first_timeout()
    proxy.once[op] = lambda send: (arrives and send(), thaw.wait(TIMEOUT), None)[2]
    with proxy.locks.hold(key, wait=3, lease=240, cooldown=0.001) as lock:
        if op == "renew":
            suspend(100)
            eventually(lambda: lock.remaining > 200)
    assert len(proxy.sent(op)) >= 2 and len({body["claim"] for body in proxy.sent("acquire")}) == 1
    assert not locks.holders(key)


def test_the_answer_of_a_slow_server_counts_although_the_renewal_was_repeated(proxy, key, first_timeout, suspend, thaw):
    first_timeout()
    proxy.once["renew"] = lambda send: (eventually(lambda: len(proxy.sent("renew")) > 1), send())[1]
    proxy.always["renew"] = lambda send: thaw.wait(TIMEOUT) and None
    with proxy.locks.hold(key, lease=240) as lock:
        suspend(100)
        eventually(lambda: lock.remaining > 200)


def test_an_attempt_that_a_delayed_one_replaces_is_repeated(proxy, key):
    proxy.once["acquire"] = refuse(410, "superseded")
    with proxy.locks.hold(key, wait=0):
        assert len(proxy.sent("acquire")) == 2


def test_a_release_that_a_proxy_repeats_is_not_a_loss(proxy, key, caplog):
    proxy.once["release"] = lambda send: (send(), send())[1]
    with proxy.locks.hold(key):
        pass
    assert not caplog.records

    new_leader = (410, b'{"code": "not_current", "message": "", "known_ms": 0}')
    proxy.always["release"] = lambda send: (send(), new_leader)[1]
    with proxy.locks.hold(key):
        pass
    assert "not confirmed" in caplog.text
    with pytest.raises(tl.Unconfirmed), proxy.locks.hold(key, cooldown=1):
        pass


@pytest.mark.parametrize(("variable", "longest"), [("", "10000ms"), (" 0.3 sec", "300ms")])
def test_polls_grow_up_to_their_limit(server, key, monkeypatch, variable, longest):
    monkeypatch.setattr(_claim, "POLL_GROWTH", 1e9)
    monkeypatch.setattr(_claim, "FIRST_REPORT", 3600)
    monkeypatch.setenv("TICKETING_POLL", variable)
    with Proxy(server) as proxy:
        proxy.once["acquire"] = lambda send: (409, b'{"code": "waiting", "message": "", "stamp": ""}')
        proxy.always["acquire"] = refuse(409, "held")
        fails(tl.Held, proxy.locks.hold(key))
    assert [body["poll"] for body in proxy.sent("acquire")] == ["250ms", longest]


@pytest.mark.parametrize(
    "answer",
    [
        b"HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\nbody",
        b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nb\r\n3\r\nody\r\n0\r\n\r\n",
        b"HTTP/1.0 200 OK\r\n\r\nbody",
    ],
)
def test_an_answer_counts_only_when_it_is_complete(answer):
    assert not any(_http._parse(answer[:length], closed=False) for length in range(len(answer)))
    assert _http._parse(answer, closed=b"1.0" in answer).body == b"body"


def test_unanswered_attempt_is_cancelled_after_held(locks, proxy, key):
    """A paused follower may still forward it, when the key is free again."""
    proxy.once["acquire"] = lambda send: None
    with locks.hold(key):
        with pytest.raises(tl.Held), proxy.locks.hold(key, wait=0):
            pass
        eventually(lambda: proxy.sent("cancel"))
    assert proxy.sent("cancel")[0]["claim"] == proxy.sent("acquire")[0]["claim"]


@pytest.mark.parametrize("fake", ["", "fake"])
def test_an_async_hold_ends_while_the_loops_clock_is_frozen(server, key, fake):
    code = """if True:
        import asyncio, contextlib, sys, time, ticketing_locks.testing

        @ticketing_locks.Locks().hold(sys.argv[1])
        async def work():
            ticketing_locks._threads.Thread("slow to end", lambda: time.sleep(0.01), is_brief=True).start()

        time.monotonic = lambda: 1000.0  # as under freezegun
        with ticketing_locks.testing.FakeServer() if sys.argv[2] else contextlib.nullcontext():
            asyncio.run(work())
        print("ended")"""
    assert run_python(server, code, key, fake) == "ended\n"
