"""Work that goes on after its block: a thread whose await was cancelled, or a forked child."""

import asyncio
import multiprocessing
import socket
import threading
from concurrent.futures import Future, ProcessPoolExecutor
from contextlib import suppress

import anyio
import pytest
from conftest import TIMEOUT, eventually, run_python

import ticketing_locks as tl


class Work:
    """A function for a thread, which runs until the test lets it return."""

    def __init__(self) -> None:
        self.started, self.may_return = threading.Event(), threading.Event()

    def __call__(self) -> None:
        self.started.set()
        self.may_return.wait(TIMEOUT)

    async def time_out(self) -> None:
        call = asyncio.ensure_future(asyncio.to_thread(self))
        await asyncio.to_thread(self.started.wait, TIMEOUT)
        await asyncio.wait_for(call, 0.001)


@pytest.mark.parametrize(("caught", "outcome"), [((), "timed_out"), (asyncio.TimeoutError, "succeeded")])
def test_a_thread_keeps_the_lock_after_a_timeout(proxy, key, suspend, caught, outcome):
    work = Work()

    async def main() -> None:
        with suppress(asyncio.TimeoutError):
            async with proxy.locks.hold(key, job=True, lease=250) as lock:
                with suppress(caught):
                    await work.time_out()
        try:
            assert lock.lost and lock.ended
            pytest.raises(tl.LockLost, lock.check)
            suspend(30)  # until a renewal is due
            await asyncio.to_thread(eventually, lambda: proxy.sent("renew"))
            assert not proxy.sent("release")
        finally:
            work.may_return.set()

    asyncio.run(main())
    assert [body["outcome"] for body in eventually(lambda: proxy.sent("release"))] == [outcome]


def in_executor(work):
    return asyncio.get_running_loop().run_in_executor(None, work)


def in_own_thread(work):
    future = Future()
    future.set_running_or_notify_cancel()
    threading.Thread(target=lambda: future.set_result(work())).start()
    return asyncio.wrap_future(future)


async def in_task_group(work):
    async with anyio.create_task_group() as group:
        group.start_soon(asyncio.to_thread, work)


WAYS = {
    "run_in_executor": in_executor,
    "wrap_future": in_own_thread,
    "anyio": anyio.to_thread.run_sync,
    "gather": lambda work: asyncio.gather(asyncio.sleep(TIMEOUT), anyio.to_thread.run_sync(work)),
    "wait_for": lambda work: asyncio.wait_for(in_executor(work), TIMEOUT),
    "wait": lambda work: asyncio.wait([in_executor(work)]),
    "shield": lambda work: asyncio.shield(in_executor(work)),
    "task group": in_task_group,
}


@pytest.mark.parametrize("way", WAYS)
def test_a_cancellation_keeps_the_lock_for_the_awaited_work(fake_locks, locks, way):
    work = Work()

    async def block() -> None:
        async with locks.hold("outer"), locks.hold("inner"):
            await WAYS[way](work)

    async def main() -> None:
        task = asyncio.create_task(block())
        try:
            await asyncio.to_thread(work.started.wait, TIMEOUT)
            task.cancel()
            await asyncio.wait([task])
            assert task.cancelled() and locks.holders("outer") and locks.holders("inner")
        finally:
            work.may_return.set()
        await asyncio.to_thread(eventually, lambda: not (locks.holders("outer") or locks.holders("inner")))

    asyncio.run(main())


def test_a_process_pool_keeps_the_lock(fake_locks, locks):
    context = multiprocessing.get_context("spawn")
    ours, theirs = context.Pipe()

    async def main() -> None:
        async with locks.hold("a"):
            call = pool.submit(theirs.recv)
            eventually(call.running)
            with suppress(asyncio.TimeoutError):
                await asyncio.wait_for(asyncio.wrap_future(call), 0.001)

    with ours, theirs, ProcessPoolExecutor(1, context) as pool:
        try:
            asyncio.run(main())
            assert locks.holders("a")
        finally:
            ours.send("return")
        eventually(lambda: not locks.holders("a"))


def test_a_name_lookup_or_a_call_that_has_not_begun_keeps_no_lock(fake_locks, locks, monkeypatch):
    lookup = Work()
    monkeypatch.setattr(socket, "getaddrinfo", lambda *_: lookup())

    async def main() -> None:
        try:
            async with locks.hold("a"):
                call = asyncio.ensure_future(asyncio.get_running_loop().getaddrinfo("localhost", 80))
                await asyncio.to_thread(lookup.started.wait, TIMEOUT)
                call.cancel()
                asyncio.wrap_future(Future()).cancel()
            assert not locks.holders("a")
        finally:
            lookup.may_return.set()

    asyncio.run(main())


def test_a_stop_or_a_loss_is_raised_although_a_thread_goes_on(fake_locks, locks):
    async def main(end, error: type[Exception]) -> None:
        work = Work()
        try:
            with pytest.raises(error):
                async with locks.hold(error.__name__, job=True, stoppable=True):
                    await asyncio.to_thread(lambda: (end(error.__name__), work()))
            assert not fake_locks.outcomes(error.__name__)
        finally:
            work.may_return.set()

    asyncio.run(main(fake_locks.stop, tl.Stopped))
    asyncio.run(main(fake_locks.lose, tl.LockLost))
    assert eventually(lambda: fake_locks.outcomes("Stopped")) == ["interrupted"]


def test_other_threads_do_not_delay_the_release(locks, key):
    earlier, background = Work(), Work()

    async def main() -> None:
        with suppress(asyncio.TimeoutError):
            await earlier.time_out()
        with suppress(asyncio.TimeoutError):
            async with locks.hold(key):
                task = asyncio.ensure_future(asyncio.to_thread(background))
                await asyncio.to_thread(background.started.wait, TIMEOUT)
                await asyncio.wait_for(asyncio.sleep(TIMEOUT), 0.001)
        holders = locks.holders(key)
        earlier.may_return.set()
        background.may_return.set()
        await task
        assert not holders

    asyncio.run(main())


@pytest.mark.parametrize("parent", ["os._exit(0)", "sys.exit(0)", "pass"])
def test_a_child_that_outlasts_its_parents_block_learns_of_the_loss(server, key, parent):
    code = f"""if True:
        import os, sys, time, ticketing_locks
        locks, key, process = ticketing_locks.Locks(), sys.argv[1], os.getpid()
        try:
            with locks.hold(key):
                if os.fork():
                    {parent}
                else:
                    while os.getppid() == process and locks.holders(key):
                        time.sleep(0.01)
            os.wait()
        except ticketing_locks.LockLost as error:
            print(error)"""
    assert "acquire the lock after forking" in run_python(server, code, key)
