"""A background task may wait for the lock of the block that started it, but no block waits for itself for ever."""

import asyncio
from collections.abc import Callable

import pytest
from conftest import TIMEOUT, Proxy, eventually

import ticketing_locks as tl
from ticketing_locks import _tenure


async def use(hold: tl.Hold, form: str = "task") -> tl.Lock:
    if form == "thread":
        return await asyncio.to_thread(hold(tl.current_lock))
    async with hold as lock:
        return lock


@pytest.mark.parametrize("form", ["task", "thread"])
def test_background_work_gets_the_lock_after_its_parent(
    proxy: Proxy, key: str, monkeypatch: pytest.MonkeyPatch, form: str
) -> None:
    monkeypatch.setattr(_tenure, "NESTED_WAIT", TIMEOUT)

    async def main() -> None:
        async with proxy.locks.hold(key) as parent:
            task = asyncio.create_task(use(proxy.locks.hold(key), form))
            await asyncio.to_thread(eventually, lambda: task.done() or len(proxy.sent("acquire")) > 1)
        assert (await task).token > parent.token

    asyncio.run(main())
    assert not any("holding" in body for body in proxy.sent("acquire"))


@pytest.mark.parametrize("form", ["task", "thread"])
@pytest.mark.parametrize("wait", [None, 0, 0.01])
def test_work_that_its_parent_awaits_is_nested(
    locks: tl.Locks, key: str, monkeypatch: pytest.MonkeyPatch, form: str, wait: float | None
) -> None:
    monkeypatch.setattr(_tenure, "NESTED_WAIT", 0.1 if wait is None else 2 * TIMEOUT)

    async def main() -> None:
        async with locks.hold(key):
            with pytest.raises(tl.Nested, match="still holds it"):
                await asyncio.wait_for(asyncio.create_task(use(locks.hold(key, wait=wait), form)), TIMEOUT)

    asyncio.run(main())
    eventually(lambda: not locks.holders(key))


def test_a_task_keeps_waiting_for_another_client_after_its_parent_has_ended(
    proxy: Proxy,
    key: str,
    other: Callable[[], object],
    suspend: Callable[[float], None],
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(_tenure, "NESTED_WAIT", TIMEOUT)
    monkeypatch.setattr(tl._lease, "TICK", 0.01)
    monkeypatch.setattr(_tenure.Tenure, "_must_poll", lambda _: True)  # so that the task sees the clock jump

    async def main() -> None:
        async with proxy.locks.hold(key + "/parent"):
            task = asyncio.create_task(use(proxy.locks.hold([key, key + "/parent"])))
            await asyncio.sleep(0)
        suspend(TIMEOUT)
        await asyncio.sleep(0.05)
        other()
        assert len((await task).tokens) == 2

    asyncio.run(main())


def test_the_same_task_and_a_loop_inside_a_block_fail_without_a_request(proxy: Proxy, key: str) -> None:
    async def main() -> None:
        async with proxy.locks.hold(key):
            await use(proxy.locks.hold(key))

    pytest.raises(tl.Nested, asyncio.run, main())
    with proxy.locks.hold(key):
        pytest.raises(tl.Nested, asyncio.run, use(proxy.locks.hold(key)))
    assert len(proxy.sent("acquire")) == 2
