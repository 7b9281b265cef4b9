"""Work learns that its lock has ended, for whatever reason and wherever it runs."""

import asyncio
import itertools
import subprocess
import sys
import threading
import time
from concurrent.futures import Future
from contextlib import AsyncExitStack, aclosing, asynccontextmanager, nullcontext, suppress

import pytest
from conftest import TIMEOUT, eventually, post

import ticketing_locks as tl


@pytest.fixture
def unused():
    return tl.Locks("127.0.0.1:1")


def consume(main):
    tracer = sys.gettrace()
    with pytest.raises(tl.LockLost, match="took it away"):
        asyncio.run(asyncio.wait_for(main(), TIMEOUT))
    assert sys.gettrace() is tracer


async def lose(fake, key):
    fake.lose(key)
    for _ in range(5):  # the library's watcher needs a few turns of the event loop
        await asyncio.sleep(0)


@pytest.mark.parametrize("fetch", [anext, lambda items: asyncio.ensure_future(anext(items))], ids=["inline", "task"])
def test_an_async_generator_raises_when_it_resumes_after_a_loss(fake_locks, unused, fetch):
    produced = []

    async def batches(key):
        async with unused.hold(key):
            for batch in range(100):
                produced.append((key, batch))
                yield batch

    async def main():
        first, second = batches("a"), batches("b")
        await fetch(first), await fetch(second)
        await lose(fake_locks, "a"), await lose(fake_locks, "b")
        with pytest.raises(tl.LockLost):
            await fetch(first)
        await fetch(second)

    consume(main)
    assert produced == [("a", 0), ("b", 0)]


@pytest.mark.parametrize(
    "fetch", [anext, lambda items: asyncio.ensure_future(anext(items, None))], ids=["inline", "task"]
)
def test_a_loss_breaks_a_wait_inside_an_async_generator_off(fake_locks, unused, fetch):
    @asynccontextmanager
    async def wrapped():
        async with unused.hold("a"):
            yield

    async def batches():
        async with AsyncExitStack() as stack:
            await stack.enter_async_context(wrapped())
            yield
            fake_locks.lose("a")
            await asyncio.sleep(2 * TIMEOUT)

    async def main():
        items = batches()
        await fetch(items)
        await fetch(items)

    consume(main)


def test_a_loss_cancels_the_block_of_a_context_manager(fake_locks, unused):
    @asynccontextmanager
    async def leadership():
        async with unused.hold("a"):
            yield

    async def main():
        async with leadership():
            fake_locks.lose("a")
            await asyncio.sleep(2 * TIMEOUT)

    consume(main)


def test_a_generator_can_be_closed_after_a_loss(fake_locks, unused):
    async def batches():
        async with unused.hold("a", job=True):
            yield

    async def main():
        tracer = sys.gettrace()
        async with aclosing(batches()) as items:
            await anext(items)
            await lose(fake_locks, "a")
        assert sys.gettrace() is tracer

    asyncio.run(main())
    assert eventually(lambda: fake_locks.outcomes("a")) == ["failed"]


def test_a_cancelled_block_tells_its_thread_before_the_release(proxy, key, monkeypatch):
    seen = []

    def work(lock, cancel):
        lock.on_lost(lambda: (time.sleep(0.05), seen.append(proxy.sent("release"))))
        cancel()
        eventually(lambda: lock.lost)

    async def main():
        loop, task = asyncio.get_running_loop(), asyncio.current_task()
        async with proxy.locks.hold(key, job=True) as lock:
            await asyncio.to_thread(work, lock, lambda: loop.call_soon_threadsafe(task.cancel))

    pytest.raises(asyncio.CancelledError, asyncio.run, main())
    assert eventually(lambda: proxy.sent("release"))[0]["outcome"] == "interrupted"
    assert seen == [[]]


@pytest.mark.parametrize(
    ("error", "lost", "outcome", "code"),
    [
        (None, False, "succeeded", None),
        (ValueError(), False, "failed", None),
        (subprocess.CalledProcessError(3, "x"), False, "failed", 3),
        (subprocess.CalledProcessError(-9, "x"), False, "signalled", 9),
        (TimeoutError(), True, "timed_out", None),
        (subprocess.TimeoutExpired("x", 1), True, "timed_out", None),
        (KeyboardInterrupt(), True, "interrupted", None),
        (SystemExit(0), True, "interrupted", None),
        (SystemExit(2), True, "failed", 2),
    ],
    ids=repr,
)
def test_each_ending_reaches_the_work_and_the_server(proxy, key, error, lost, outcome, code):
    told, ended = [], threading.Event()
    with pytest.raises(type(error)) if error else nullcontext(), proxy.locks.hold(key, job=True) as lock:
        lock.on_lost(lambda: told.append(True))
        lock.on_end(ended.set)
        assert not lock.ended
        if error:
            raise error
    eventually(lambda: not any(thread.name.startswith("ticketing") for thread in threading.enumerate()))
    assert (lock.ended, ended.is_set(), lock.lost, bool(told)) == (True, True, lost, lost)
    assert [(body["outcome"], body.get("exit")) for body in proxy.sent("release")] == [(outcome, code)]


def test_a_task_is_cancelled_when_its_lock_ends(fake_locks, unused):
    async def main():
        async with unused.hold("a") as lock:
            task = lock.cancel_on_end(asyncio.create_task(asyncio.sleep(TIMEOUT)))
        await asyncio.wait([task])
        assert task.cancelled()

    asyncio.run(main())


@pytest.mark.parametrize("forgets", [False, True])
def test_a_block_that_ignores_its_cancellation_is_not_a_success(fake_locks, unused, forgets):
    async def main():
        async with unused.hold("a", once_per="day", zone="UTC") as lock:
            asyncio.current_task().cancel()
            with suppress(asyncio.CancelledError):
                await asyncio.sleep(TIMEOUT)
            if forgets:
                lock.report("succeeded")

    asyncio.run(main())
    assert fake_locks.outcomes("a") == ["succeeded" if forgets or sys.version_info < (3, 11) else "interrupted"]


def test_the_work_can_choose_its_outcome(fake_locks, unused):
    for outcome, error in [("failed", None), ("succeeded", SystemExit(0)), ("succeeded", ValueError())]:
        with suppress(SystemExit, ValueError), unused.hold("a", job=True) as lock:
            lock.report(outcome)
            if error:
                raise error
    assert fake_locks.outcomes("a") == ["failed", "succeeded", "failed"]
    with unused.hold("a") as lock:
        pytest.raises(ValueError, lock.report, "failed").match("job=True")
        pytest.raises(ValueError, lock.report, "ok").match("use one of")


def test_a_loss_shows_the_exception_of_the_job(server, locks, key):
    error = ValueError("disk full")
    with pytest.raises(tl.LockLost, match="disk full") as caught, locks.hold(key) as lock:
        post(server, "release", key=key, token=str(lock.token))
        raise error
    assert caught.value.__cause__ is error


class StreamingResponse:
    def __init__(self, **fields):
        vars(self).update(fields)


@pytest.mark.parametrize(
    "result",
    [
        Future,
        lambda: asyncio.sleep(0),
        lambda: map(str, "ab"),
        lambda: enumerate(zip("ab", map(str, "ab"), strict=True)),
        lambda: itertools.chain("ab"),
        lambda: StreamingResponse(body_iterator="ab"),
        lambda: StreamingResponse(response=(part for part in "ab")),
    ],
)
def test_the_decorator_refuses_results_that_work_later(fake_locks, unused, result):
    pytest.raises(TypeError, unused.hold("a")(result)).match("after the release")


def test_the_decorator_cancels_a_returned_task_and_passes_finished_results(fake_locks, unused):
    async def main():
        task = asyncio.create_task(asyncio.sleep(TIMEOUT))
        pytest.raises(TypeError, unused.hold("a")(lambda: task))
        await asyncio.wait([task])
        assert task.cancelled()

    asyncio.run(main())
    (done := Future()).set_result(1)
    for result in (done, iter([1]), enumerate("ab"), sys.stdin, StreamingResponse(response=[b"ab"])):
        assert unused.hold("a")(lambda result=result: result)() is result


def test_a_thread_that_outlives_its_block_does_not_get_the_outer_lock(fake_locks, unused):
    async def main():
        async with unused.hold("outer") as outer:
            async with unused.hold("inner"):
                ended = threading.Event()
                work = asyncio.create_task(asyncio.to_thread(lambda: ended.wait(TIMEOUT) and tl.current_lock()))
            ended.set()
            with pytest.raises(LookupError, match="'inner', which has ended"):
                await work
            assert tl.current_lock() is outer

    asyncio.run(main())


def test_the_outer_lock_is_current_after_a_block_that_ended_in_another_task(fake_locks, unused):
    async def batches():
        async with unused.hold("inner"):
            yield

    async def main():
        async with unused.hold("outer") as outer:
            items = batches()
            await anext(items)
            await asyncio.ensure_future(anext(items, None))
            assert tl.current_lock() is outer

    asyncio.run(main())


def test_a_decorator_without_a_key_does_not_skip_the_work_in_silence(unused):
    @unused.hold
    def ship(order_id):
        pass

    pytest.raises(TypeError, ship, 7).match("write @locks.hold")
