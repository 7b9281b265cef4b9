"""The keys of one call, and the calls of one turn of an event loop, share a request without becoming less safe."""

import asyncio
import json
import threading
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest
from conftest import TIMEOUT, Proxy, eventually, fails, has_no_threads, post, refuse, swallow

import ticketing_locks as tl
from ticketing_locks import _batch, _batch_switch, _claim, _collector, _driver, _tenure, _threads, _turns

Suspend = Callable[[float], None]
Fault = Callable[[Any], Any]


@pytest.fixture(autouse=True)
def patient(monkeypatch: pytest.MonkeyPatch) -> None:
    """A slow machine must not split a batch, or end a wait for a cancel."""
    monkeypatch.setattr(_driver, "MAX_UNATTENDED", TIMEOUT)
    monkeypatch.setattr(_driver, "UNATTENDED_PART", 1)
    monkeypatch.setattr(_batch, "RELEASE_WITHIN", TIMEOUT)
    monkeypatch.setattr(_claim, "OWN_CANCEL", TIMEOUT)


@pytest.fixture
def keys(key: str) -> list[str]:
    """Sorted keys, of which the second is the one that `other` holds."""
    return [key[:-1], key, f"{key}/2", f"{key}/3"]


@pytest.fixture
def pool() -> Iterator[ThreadPoolExecutor]:
    with ThreadPoolExecutor() as pool:
        yield pool


def entries(proxy: Proxy, op: str) -> list[list[dict[str, Any]]]:
    return [body.get("locks", [body]) for body in proxy.sent(op)]


def sizes(proxy: Proxy, op: str) -> list[int]:
    return [len(request) for request in entries(proxy, op)]


def claims(proxy: Proxy, op: str, key: str) -> list[str]:
    return [entry["claim"] for request in entries(proxy, op) for entry in request if entry["key"] == key]


def for_batches(fault: Fault) -> Fault:
    return lambda send: fault(send) if "locks" in send.body else send()


def use(hold: tl.Hold, form: str = "thread") -> None:
    if form == "thread":
        hold(list)()
    else:
        asyncio.run(hold(asyncio.sleep)(0))


def start_tasks(locks: tl.Locks, keys: Sequence[str], **options: Any) -> "list[asyncio.Task[tl.Handle]]":
    return [asyncio.create_task(locks.acquire_async(key, maximum=None, lease=250, **options)) for key in keys]


async def release_all(handles: Sequence[tl.Handle]) -> None:
    await asyncio.gather(*(handle.release_async() for handle in handles))


# The keys of one call.


@pytest.mark.parametrize("form", ["thread", "task"])
def test_several_keys_need_two_requests_and_no_thread(
    proxy: Proxy, locks: tl.Locks, keys: list[str], monkeypatch: pytest.MonkeyPatch, form: str
) -> None:
    proxy.locks.holders(keys[0])  # leaves a connection
    started, start = [], _threads.Thread.start
    monkeypatch.setattr(_threads.Thread, "start", lambda thread: (started.append(thread.name), start(thread)))
    use(proxy.locks.hold(keys), form)
    assert sizes(proxy, "acquire") == sizes(proxy, "release") == [4]
    assert proxy.sent("acquire")[0]["ordered"] is True
    assert set(started) <= {"ticketing keeper"}
    assert not any(map(locks.holders, keys))


def test_many_keys_are_split_in_order(proxy: Proxy, key: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_batch, "MAX_ENTRIES", 3)
    monkeypatch.setattr(_tenure, "MAX_ENTRIES", 3)
    keys = [f"{key}/{number}" for number in range(7)]
    use(proxy.locks.hold(keys))
    assert [entry["key"] for request in entries(proxy, "acquire") for entry in request] == keys
    assert sizes(proxy, "acquire") == [3, 3, 1] and sorted(sizes(proxy, "release")) == [1, 3, 3]


def test_a_job_is_sent_singly(proxy: Proxy, keys: list[str]) -> None:
    use(proxy.locks.hold(keys, job=True))
    assert sizes(proxy, "acquire") == sizes(proxy, "release") == [1] * 4


@pytest.mark.parametrize("form", ["thread", "task"])
def test_a_call_waits_at_the_held_key_with_its_claim_and_without_later_keys(
    proxy: Proxy, locks: tl.Locks, keys: list[str], other: Callable[[], object], pool: ThreadPoolExecutor, form: str
) -> None:
    call = pool.submit(use, proxy.locks.hold(keys), form)
    eventually(lambda: len(proxy.sent("acquire")) > 1)
    holders = [locks.holders(key) for key in keys]
    other()
    call.result(TIMEOUT)
    assert [len(found) for found in holders] == [1, 1, 0, 0]
    assert len(set(claims(proxy, "acquire", keys[1]))) == 1
    assert proxy.sent("acquire")[1]["holding"] == [str(holders[0][0].token)] and "stamp" in proxy.sent("acquire")[1]
    assert not proxy.sent("cancel") and sizes(proxy, "release") == [4]


def without_order(server: str) -> Fault:
    """Let the server grant the keys behind a held one, as it does if that one looked free at first."""
    return lambda send: post(server, "acquire", **send.body | {"ordered": False})


@pytest.mark.parametrize("form", ["thread", "task"])
def test_grants_behind_a_gap_are_cancelled_before_the_wait_and_never_used(
    server: str, proxy: Proxy, keys: list[str], other: Callable[[], object], pool: ThreadPoolExecutor, form: str
) -> None:
    proxy.once["acquire"] = without_order(server)
    call = pool.submit(use, proxy.locks.hold(keys), form)
    eventually(lambda: len(proxy.sent("acquire")) > 1)
    operations = [op for op, _, _ in proxy.requests]
    other()
    call.result(TIMEOUT)
    assert operations[:4] == ["acquire", "cancel", "cancel", "acquire"]
    for key in keys[2:]:
        first, second = claims(proxy, "acquire", key)
        assert claims(proxy, "cancel", key) == [first] and first != second


def test_a_try_that_ends_at_a_gap_leaves_no_key_held(
    server: str, proxy: Proxy, locks: tl.Locks, keys: list[str], other: Callable[[], object]
) -> None:
    proxy.once["acquire"] = without_order(server)
    assert fails(tl.Held, proxy.locks.hold(keys, wait=0, lease=250)).key == keys[1]
    assert [len(locks.holders(key)) for key in keys] == [0, 1, 0, 0]


def test_after_a_lost_answer_only_the_first_key_keeps_its_claim(proxy: Proxy, keys: list[str]) -> None:
    proxy.once["acquire"] = swallow
    use(proxy.locks.hold(keys, wait=0, lease=250))
    assert [len(set(claims(proxy, "acquire", key))) for key in keys] == [1, 2, 2, 2]
    assert sorted(body["key"] for body in proxy.sent("cancel")) == keys[1:]
    assert sizes(proxy, "acquire") == [4, 1, 1, 1, 1]


def test_a_new_claim_waits_for_the_cancel_of_the_old_one(
    proxy: Proxy, keys: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(_claim, "OWN_CANCEL", 0)
    proxy.once["acquire"] = swallow
    proxy.always["cancel"] = lambda send: refuse(429, "busy")(send) if len(proxy.sent("cancel")) <= 3 else send()
    use(proxy.locks.hold(keys[:2], wait=0, lease=250))  # the grant of the old claim would make this fail with Held


def test_a_call_that_gives_up_cancels_all_claims_without_waiting_for_the_answer(
    proxy: Proxy, locks: tl.Locks, keys: list[str]
) -> None:
    async def main() -> None:
        task = asyncio.create_task(proxy.locks.acquire_async(keys, maximum=None, lease=250))
        await asyncio.to_thread(eventually, lambda: locks.holders(keys[-1]))
        task.cancel()
        await asyncio.wait([task])

    may_answer = threading.Event()
    proxy.once["acquire"] = lambda send: (send(), may_answer.wait(TIMEOUT), None)[2]
    asyncio.run(main())
    may_answer.set()
    assert sizes(proxy, "acquire") == [4] and not any(map(locks.holders, keys))


def test_a_foreign_clusters_grants_are_cancelled_and_never_used(proxy: Proxy, keys: list[str]) -> None:
    def answer_as(identity: str) -> Fault:
        return lambda send: (proxy.headers.update({"Ticketing-Identity": identity}), send())[1]

    own, foreign = f"{'a' * 16}-{'1' * 16}-1", f"{'b' * 16}-{'2' * 16}-1"
    proxy.always["acquire"] = proxy.always["ready"] = answer_as(own)
    use(proxy.locks.hold(keys[0]))
    proxy.requests.clear()
    proxy.once["acquire"] = answer_as(foreign)
    use(proxy.locks.hold(keys, wait=TIMEOUT, lease=250))
    for key in keys:
        first, *later = claims(proxy, "acquire", key)
        assert claims(proxy, "cancel", key) == [first] and later and first not in later


REFUSALS = {
    "invalid": refuse(400, "invalid"),
    "too large": refuse(413, "too_large"),
    "unsupported": refuse(422, "unsupported"),
    "a proxy's page": lambda send: (403, b"<html>"),
    "too few results": lambda send: (200, b'{"results": []}'),
}


@pytest.mark.parametrize("op", ["acquire", "release"])
@pytest.mark.parametrize("refusal", REFUSALS)
def test_a_refusal_ends_the_batches_of_its_operation_for_a_minute(
    proxy: Proxy, locks: tl.Locks, keys: list[str], suspend: Suspend, refusal: str, op: str
) -> None:
    proxy.always[op] = for_batches(REFUSALS[refusal])
    for _ in range(2):
        use(proxy.locks.hold(keys[:2], lease=250))
    assert sizes(proxy, op) == [2, 1, 1, 1, 1]
    assert sizes(proxy, "release" if op == "acquire" else "acquire") == [2, 2]
    assert not any(map(locks.holders, keys))

    proxy.always.clear()
    suspend(_batch_switch.OFF_FOR)
    use(proxy.locks.hold(keys[:2]))
    assert sizes(proxy, op)[-1] == 2


@pytest.mark.parametrize(("status", "batches"), [(429, 3), (503, 3), (500, 2)])
def test_two_failures_in_a_row_end_the_batches_unless_they_show_overload(
    proxy: Proxy, keys: list[str], status: int, batches: int
) -> None:
    proxy.always["acquire"] = for_batches(lambda send: (status, b"<html>"))
    for _ in range(3):
        use(proxy.locks.hold(keys[:2]))
    assert sizes(proxy, "acquire").count(2) == batches


def test_a_lost_answer_to_releases_is_no_loss(proxy: Proxy, keys: list[str], caplog: pytest.LogCaptureFixture) -> None:
    proxy.once["release"] = swallow
    use(proxy.locks.hold(keys))
    assert sizes(proxy, "release") == [4, 1, 1, 1, 1] and not caplog.records


def test_a_batch_of_releases_finds_the_loss_of_one_key(server: str, proxy: Proxy, keys: list[str]) -> None:
    with pytest.raises(tl.LockLost) as caught, proxy.locks.hold(keys) as lock:
        post(server, "release", key=keys[2], token=str(lock.tokens[keys[2]]))
    assert caught.value.key == keys[2] and sizes(proxy, "release") == [4]


def test_each_entry_has_the_trace_and_the_ending(proxy: Proxy, keys: list[str]) -> None:
    trace = f"00-{'a' * 32}-{'b' * 16}-01"
    with pytest.raises(KeyError), tl.Locks(proxy.address, traceparent=lambda: trace).hold(keys):
        raise KeyError
    (acquires,), (releases,) = entries(proxy, "acquire"), entries(proxy, "release")
    assert [entry["traceparent"] for entry in acquires + releases] == [trace] * 8
    assert [entry["errored"] for entry in releases] == [True] * 4


@pytest.mark.parametrize("step", ["entry", "take_result"])
@pytest.mark.parametrize("during", ["acquire", "release"])
def test_a_signal_in_the_middle_of_a_batch_strands_no_key(
    proxy: Proxy, locks: tl.Locks, keys: list[str], monkeypatch: pytest.MonkeyPatch, step: str, during: str
) -> None:
    def interrupt(claim: _claim.Claim, *arguments: Any) -> Any:
        if claim.key == keys[2] and bool(claim.grant) == (during == "release"):
            monkeypatch.setattr(_claim.Claim, step, real)
            raise KeyboardInterrupt
        return real(claim, *arguments)

    real = getattr(_claim.Claim, step)
    proxy.locks.holders(keys[0])
    monkeypatch.setattr(_claim.Claim, step, interrupt)
    pytest.raises(KeyboardInterrupt, use, proxy.locks.hold(keys, lease=250))
    eventually(lambda: has_no_threads() and not any(map(locks.holders, keys)))


def test_a_batch_without_a_turn_leaves_its_keys_to_the_lines(
    proxy: Proxy, keys: list[str], pool: ThreadPoolExecutor, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(_turns, "MAX_WAITERS", 1)
    may_answer = threading.Event()
    proxy.once["acquire"] = lambda send: may_answer.wait(TIMEOUT) and send()
    first = pool.submit(use, proxy.locks.hold(keys[0]))
    eventually(lambda: proxy.requests and not proxy.once)
    second = pool.submit(use, proxy.locks.hold(keys[1:]))
    eventually(lambda: not _turns.Line((proxy.locks._real.config, keys[1])).is_empty())
    may_answer.set()
    assert first.result(TIMEOUT) is second.result(TIMEOUT) is None
    assert sizes(proxy, "acquire") == [1] * 4


# The calls of one turn.


def test_the_first_call_of_a_turn_is_sent_alone_and_the_others_together(
    proxy: Proxy, locks: tl.Locks, keys: list[str]
) -> None:
    async def main() -> None:
        handles = await asyncio.gather(*start_tasks(proxy.locks, keys))
        assert [handle.token for handle in handles] == [locks.holders(key)[0].token for key in keys]
        await release_all(handles)

    asyncio.run(main())
    assert sorted(sizes(proxy, "acquire")) == sorted(sizes(proxy, "release")) == [1, 3]
    assert not any("ordered" in body for body in proxy.sent("acquire"))
    assert not any(map(locks.holders, keys)) and not _turns._lines.get().lines


def test_a_crowd_stays_together_and_a_later_lone_call_is_sent_at_once(proxy: Proxy, keys: list[str]) -> None:
    async def main() -> None:
        for _ in range(3):
            await release_all(await asyncio.gather(*start_tasks(proxy.locks, keys)))
        assert sorted(sizes(proxy, "acquire")) == sorted(sizes(proxy, "release")) == [1, 3, 4, 4]

        for _ in range(_collector.TURNS_AFTER_CROWD):
            await release_all(await asyncio.gather(*start_tasks(proxy.locks, keys[:1])))
        proxy.requests.clear()
        await release_all(await asyncio.gather(*start_tasks(proxy.locks, keys)))
        assert sorted(sizes(proxy, "acquire")) == [1, 3]

    asyncio.run(main())


def test_a_batch_has_each_key_once_and_a_lone_entry_has_the_single_form(proxy: Proxy, keys: list[str]) -> None:
    async def main() -> None:
        await release_all(await asyncio.gather(*start_tasks(proxy.locks, [keys[0], *[keys[1]] * 3], shared=True)))

    asyncio.run(main())
    assert len(proxy.requests) == 8 and not any("locks" in body for _, body, _ in proxy.requests)


def test_a_task_that_must_wait_goes_on_alone(proxy: Proxy, keys: list[str], other: Callable[[], object]) -> None:
    async def main() -> None:
        first, waiter, *others = start_tasks(proxy.locks, keys)
        await release_all(await asyncio.gather(first, *others))
        assert not waiter.done()
        other()
        await release_all([await waiter])

    asyncio.run(main())
    assert len(set(claims(proxy, "acquire", keys[1]))) == 1 and sizes(proxy, "acquire").count(3) == 1


@pytest.mark.parametrize("cancelled", [1, 2], ids=["the task that drives the batch", "another task"])
@pytest.mark.parametrize("is_sent", [False, True])
def test_a_cancelled_task_frees_its_key_and_harms_no_other(
    proxy: Proxy, locks: tl.Locks, keys: list[str], cancelled: int, is_sent: bool
) -> None:
    async def main() -> None:
        tasks = start_tasks(proxy.locks, keys)
        await asyncio.sleep(0)
        if is_sent:
            await asyncio.to_thread(eventually, lambda: locks.holders(keys[cancelled]))
        task = tasks.pop(cancelled)
        task.cancel()
        await asyncio.sleep(0)
        may_answer.set()
        await asyncio.wait([task])
        assert task.cancelled() and not locks.holders(keys[cancelled])
        await release_all(await asyncio.gather(*tasks))

    may_answer = threading.Event()
    proxy.always["acquire"] = for_batches(lambda send: (send(), may_answer.wait(TIMEOUT))[0])
    asyncio.run(main())
    assert claims(proxy, "cancel", keys[cancelled]) == claims(proxy, "acquire", keys[cancelled])
    assert not any(map(locks.holders, keys))


def test_after_a_lost_answer_each_task_repeats_its_own_claim(proxy: Proxy, keys: list[str]) -> None:
    async def main() -> None:
        await release_all(await asyncio.gather(*start_tasks(proxy.locks, keys, wait=TIMEOUT)))

    proxy.always["acquire"] = for_batches(swallow)
    asyncio.run(main())
    for key in keys[1:]:
        first, second = claims(proxy, "acquire", key)
        assert first == second


def test_a_malformed_grant_harms_no_other_task(proxy: Proxy, keys: list[str]) -> None:
    def damage(send: Any) -> Any:
        results = json.loads(send()[1])["results"]
        del results[0]["exclusive"]
        return 200, json.dumps({"results": results}).encode()

    async def main() -> None:
        await release_all(await asyncio.gather(*start_tasks(proxy.locks, keys)))

    proxy.always["acquire"] = for_batches(damage)
    asyncio.run(main())
    assert sorted(sizes(proxy, "acquire")) == [1, 1, 3]


def test_a_blocked_event_loop_delays_no_release(
    proxy: Proxy, locks: tl.Locks, keys: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    async def block() -> None:
        eventually(lambda: not any(map(locks.holders, keys)))

    async def main() -> None:
        handles = await asyncio.gather(*start_tasks(proxy.locks, keys))
        await asyncio.gather(*(handle.release_async() for handle in handles), block())

    monkeypatch.setattr(_batch, "RELEASE_WITHIN", 0.01)
    monkeypatch.setattr(_driver, "MAX_UNATTENDED", 2 * TIMEOUT)
    asyncio.run(main())


def test_the_grants_of_a_batch_are_renewed_while_the_event_loop_is_blocked(
    proxy: Proxy, keys: list[str], suspend: Suspend, monkeypatch: pytest.MonkeyPatch
) -> None:
    def renewed() -> set[str]:
        return {entry["key"] for request in entries(proxy, "renew") for entry in request}

    async def main() -> None:
        tasks = start_tasks(proxy.locks, keys)
        await asyncio.sleep(0)
        eventually(lambda: claims_made[0].grant)  # so that the clock's jump doesn't make its attempt overdue
        suspend(TIMEOUT)
        eventually(lambda: all(claim.grant for claim in claims_made))
        suspend(TIMEOUT)
        eventually(lambda: renewed() == set(keys))
        await release_all(await asyncio.gather(*tasks))

    def record(claim: _claim.Claim, *arguments: Any, **options: Any) -> None:
        claims_made.append(claim)
        start(claim, *arguments, **options)

    claims_made, start = [], _claim.Claim.start
    monkeypatch.setattr(_claim.Claim, "start", record)
    asyncio.run(main())


def test_the_work_for_a_list_of_keys_grows_linearly(locks, key, monkeypatch):
    looks, count = [], 600
    monkeypatch.setattr(_driver, "MAX_UNATTENDED", 0.01)  # the renewals begin while further results arrive
    next_look = _claim.Claim._next_look
    monkeypatch.setattr(_claim.Claim, "_next_look", lambda claim: looks.append(claim) or next_look(claim))
    with locks.hold([f"{key}/{index}" for index in range(count)], lease=250) as lock:
        eventually(lambda: len(lock._lease.renewing) == count)
    assert len(looks) < 10 * count
