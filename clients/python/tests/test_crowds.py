"""What a client's calls cost each other in a burst or a long outage."""

import asyncio
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from typing import Any

import pytest
from conftest import TIMEOUT, Proxy, eventually, fails

import ticketing_locks as tl
from ticketing_locks import _claim, _congestion, _driver, _lease, _transport, _turns


@pytest.fixture(autouse=True)
def one_turn(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_turns, "MAX_WAITERS", 1)


def await_line(length: int) -> None:
    eventually(lambda: length == max(map(len, _turns._lines.get().lines.copy().values()), default=0))


def use(hold: tl.Hold, form: str) -> None:
    if form == "thread":
        hold(list)()
    else:
        asyncio.run(hold(asyncio.sleep)(0))


@pytest.fixture
def crowd(locks: tl.Locks, key: str, other: Callable[[], object]) -> Iterator[ThreadPoolExecutor]:
    """Return a pool in which a call for the held key already has the only turn."""
    with ThreadPoolExecutor() as pool:
        pool.submit(locks.hold(key)(list))
        eventually(lambda: any(key in thread.name for thread in threading.enumerate()))
        yield pool
        other()


@pytest.mark.parametrize("form", ["thread", "task"])
def test_a_call_in_line_gets_no_thread_and_sleeps(
    locks: tl.Locks, key: str, crowd: ThreadPoolExecutor, monkeypatch: pytest.MonkeyPatch, form: str
) -> None:
    lease, sleeps = _lease.Lease(15), []

    def pause(*arguments: Any) -> float:
        sleeps.append(_lease.Lease.pause(lease, *arguments))
        return sleeps[-1]

    monkeypatch.setattr(lease, "pause", pause)
    monkeypatch.setattr(locks._real, "new_lease", lambda _: lease)
    crowd.submit(use, locks.hold(key), form)
    eventually(lambda: sleeps and sleeps[-1] > TIMEOUT)
    use(tl.Locks(locks._real.config.urls[0].geturl()).hold("free", shared=True), form)  # the keeper works in order
    assert sum(key in thread.name for thread in threading.enumerate()) == 1


@pytest.mark.parametrize("form", ["thread", "task"])
def test_a_call_in_line_ends_at_its_limit(
    locks: tl.Locks, key: str, crowd: ThreadPoolExecutor, suspend: Callable[[float], None], form: str
) -> None:
    call = crowd.submit(use, locks.hold(key, wait=1000), form)
    await_line(2)
    suspend(1000)
    assert isinstance(call.exception(TIMEOUT), tl.Held | tl.Unavailable)
    await_line(1)


@pytest.fixture
def posted(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """Return the keys of the acquires that callers try to send themselves."""

    def post(request: _transport.Request, body: dict[str, Any], **times: float) -> None:
        if "claim" in body:
            keys.append(body["key"])
        real(request, body, **times)

    keys: list[str] = []
    real = _transport.Request.post
    monkeypatch.setattr(_transport.Request, "post", post)
    monkeypatch.setattr(_driver, "MAX_UNATTENDED", TIMEOUT)
    return keys


@pytest.mark.parametrize("form", ["thread", "task"])
def test_a_caller_sends_its_own_acquire_when_its_turn_comes(
    locks: tl.Locks, key: str, other: Callable[[], object], crowd: ThreadPoolExecutor, posted: list[str], form: str
) -> None:
    call = crowd.submit(use, locks.hold(key, lease=250), form)
    await_line(2)
    other()
    call.result(TIMEOUT)
    assert posted == [key]


@pytest.mark.parametrize("form", ["thread", "task"])
def test_acquires_take_turns_while_releases_are_behind(
    proxy: Proxy, key: str, posted: list[str], monkeypatch: pytest.MonkeyPatch, form: str
) -> None:
    monkeypatch.setattr(_congestion, "MANY", 1)
    thaw, congestion = threading.Event(), proxy.locks._real.congestion
    with ThreadPoolExecutor() as pool, ExitStack() as cleanup:
        cleanup.callback(thaw.set)
        proxy.once["release"] = lambda send: thaw.wait(TIMEOUT) and send()
        calls = [pool.submit(use, proxy.locks.hold(key), form)]
        eventually(congestion.is_on)
        proxy.once["acquire"] = lambda send: thaw.wait(TIMEOUT) and send()
        posted.clear()
        for keys in [key + "a"], [key + "b", key + "c", key + "d"]:
            calls.append(pool.submit(use, proxy.locks.hold(keys, lease=250), form))
            eventually(lambda: posted)
        await_line(2)
        assert posted == [key + "a"]
    assert not any(call.exception() for call in calls)
    eventually(lambda: not (congestion.is_on() or _turns._lines.get().lines))


def test_slow_answers_shorten_the_time_for_a_turn(proxy: Proxy, key: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_claim, "LATE_TURN", 1000)
    monkeypatch.setattr(_claim, "SLOW_ANSWER", 1000)
    proxy.always["acquire"] = lambda _: None
    proxy.locks._real.latency = 500
    with ThreadPoolExecutor() as pool, ExitStack() as cleanup:
        cleanup.callback(proxy.always.clear)
        pool.submit(proxy.locks.hold(key)(list))
        eventually(lambda: proxy.requests)
        assert fails(tl.Unavailable, proxy.locks.hold(key + "/short", wait=0.01)).code == "busy"


def test_a_cancelled_call_leaves_the_line(locks: tl.Locks, key: str, crowd: ThreadPoolExecutor) -> None:
    async def main() -> None:
        task = asyncio.create_task(locks.hold(key)(asyncio.sleep)(0))
        await asyncio.to_thread(await_line, 2)
        task.cancel()
        await asyncio.wait([task])

    asyncio.run(main())
    await_line(1)


@pytest.mark.parametrize("options", [{"slots": 4}, {"shared": True}])
def test_a_lock_has_more_holders_than_turns(
    locks: tl.Locks, key: str, other: Callable[[], object], options: dict[str, Any]
) -> None:
    meet = locks.hold(key, **options)(threading.Barrier(4, timeout=TIMEOUT).wait)
    with ThreadPoolExecutor(4) as pool:
        calls = [pool.submit(meet) for _ in range(4)]
        await_line(4)
        other()
    assert {call.result() for call in calls} == {0, 1, 2, 3}


def test_a_call_for_a_held_key_soon_makes_room(proxy: Proxy, key: str, other: Callable[[], object]) -> None:
    def polls() -> list[str]:
        return [body["poll"] for body in proxy.sent("acquire") if body["key"] == key]

    proxy.always["acquire"] = lambda _: None
    with ThreadPoolExecutor() as pool, ExitStack() as cleanup:
        cleanup.callback(other)
        cleanup.callback(proxy.always.clear)
        pool.submit(proxy.locks.hold(key + "/first")(list))
        eventually(lambda: proxy.requests)
        pool.submit(proxy.locks.hold(key)(list))
        await_line(2)
        free = pool.submit(proxy.locks.hold(key + "/free")(list))
        await_line(3)
        proxy.always.clear()
        assert free.result(TIMEOUT) == []
        eventually(lambda: len(polls()) > 1)
    assert polls()[0] == "10ms" != polls()[1]


def test_a_job_behind_endless_waiters_gives_up(proxy: Proxy, key: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_claim, "TRY_TIMEOUT", 0)
    monkeypatch.setattr(_claim, "LATE_TURN", 0)
    proxy.always["acquire"] = lambda _: None
    with ThreadPoolExecutor() as pool, ExitStack() as cleanup:
        cleanup.callback(proxy.always.clear)
        pool.submit(proxy.locks.hold(key)(list))
        eventually(lambda: proxy.requests)
        job = pool.submit(proxy.locks.hold(key + "/job", once_per=1, zone="UTC")(list))
        assert isinstance(job.exception(TIMEOUT), tl.Unavailable)


@pytest.mark.parametrize("form", ["thread", "task"])
@pytest.mark.parametrize("wait", [0, 0.01])
def test_a_short_wait_without_a_turn_fails_unsent(
    proxy: Proxy, key: str, monkeypatch: pytest.MonkeyPatch, form: str, wait: float
) -> None:
    monkeypatch.setattr(_claim, "TRY_TIMEOUT", 0)
    monkeypatch.setattr(_claim, "LATE_TURN", 0.05)
    proxy.always["acquire"] = lambda _: None
    with ThreadPoolExecutor() as pool, ExitStack() as cleanup:
        cleanup.callback(proxy.always.clear)
        pool.submit(proxy.locks.hold(key)(list))
        eventually(lambda: proxy.requests)
        with pytest.raises(tl.Unavailable, match="never sent"):
            use(proxy.locks.hold(key + "/short", wait=wait), form)
        await_line(1)
    assert {body["key"] for _, body, _ in proxy.requests} == {key}


@pytest.mark.parametrize("form", ["thread", "task"])
def test_only_the_first_key_of_a_call_waits_for_a_turn(
    proxy: Proxy, key: str, monkeypatch: pytest.MonkeyPatch, form: str
) -> None:
    def start(keys: list[str]) -> "asyncio.Task[Any]":
        hold = proxy.locks.hold(keys)
        return asyncio.create_task(hold(asyncio.sleep)(0) if form == "task" else asyncio.to_thread(hold(list)))

    async def main() -> None:
        first = start([f"{key}/{n}" for n in range(3)])
        await asyncio.to_thread(eventually, lambda: proxy.requests and not proxy.once)
        second = start([key])
        done, _ = await asyncio.wait([first], timeout=TIMEOUT)
        may_ask.set()
        await asyncio.gather(first, second)
        assert done

    def ask(claim: _claim.Claim, *arguments: Any) -> Any:
        if claim.key == key:  # the second call keeps the only turn
            may_ask.wait()
        return real_ask(claim, *arguments)

    may_ask, real_ask = threading.Event(), _claim.Claim._ask
    monkeypatch.setattr(_claim.Claim, "_ask", ask)
    proxy.headers["Connection"] = "close"
    proxy.once["acquire"] = lambda send: (await_line(2), send())[1]
    asyncio.run(main())


def test_a_task_whose_turn_comes_sends_without_a_thread(
    proxy: Proxy, key: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def main() -> None:
        first = asyncio.create_task(proxy.locks.acquire_async(key, maximum=None, lease=250))
        second = asyncio.create_task(proxy.locks.acquire_async([key + "/a", key + "/b"], maximum=None, lease=250))
        handles = await asyncio.gather(first, second)
        names = started.copy()
        lines = _turns._lines.get().lines.copy()
        for handle in handles:
            await handle.release_async()
        assert sum(key in name for name in names) == 1
        assert not lines

    started, start = [], _driver.Thread.start
    monkeypatch.setattr(_driver.Thread, "start", lambda thread: (started.append(thread.name), start(thread)))
    monkeypatch.setattr(_driver, "MAX_UNATTENDED", TIMEOUT)
    proxy.once["acquire"] = lambda send: (await_line(2), send())[1]
    asyncio.run(main())


def test_a_blocked_loop_piles_up_no_grants_and_delays_no_thread(proxy: Proxy, key: str) -> None:
    async def main() -> None:
        tasks = [asyncio.create_task(proxy.locks.acquire_async(f"{key}/{n}", maximum=None)) for n in range(3)]
        await asyncio.sleep(0)
        eventually(lambda: proxy.sent("acquire"))
        use(proxy.locks.hold(key), "thread")
        assert {body["key"] for body in proxy.sent("acquire")} == {key, f"{key}/0"}
        for handle in await asyncio.wait_for(asyncio.gather(*tasks), TIMEOUT):
            await handle.release_async()

    proxy.headers["Connection"] = "close"  # a call with an idle connection wouldn't stand in line
    proxy.once["acquire"] = lambda send: (await_line(3), send())[1]
    asyncio.run(main())


def test_a_task_that_waits_for_a_held_key_makes_room_in_its_loop(
    proxy: Proxy, key: str, other: Callable[[], object]
) -> None:
    async def main() -> None:
        waiter, free = (asyncio.create_task(proxy.locks.hold(name)(asyncio.sleep)(0)) for name in (key, key + "/free"))
        await asyncio.wait_for(free, TIMEOUT)
        other()
        await waiter

    proxy.headers["Connection"] = "close"
    asyncio.run(main())


def test_a_try_behind_waiters_for_its_key_is_held(locks: tl.Locks, key: str, crowd: ThreadPoolExecutor) -> None:
    fails(tl.Held, locks.hold(key, wait=0))
