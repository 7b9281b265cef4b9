"""Several keys, observing, schedules, traces, keys from arguments, and the fake for users' tests."""

import asyncio
import json
import math
import pickle
import ssl
import threading
from datetime import datetime, timedelta, timezone
from importlib.metadata import version

import pytest
from conftest import TIMEOUT, eventually, fails, has_no_threads, post, refuse
from opentelemetry import trace

import ticketing_locks as tl
from ticketing_locks import _tenure

AT_IMPORT = tl.Locks("127.0.0.1:1")


@AT_IMPORT.hold(lambda order: f"order-{order}", wait=0)
def charge(order, step=list):
    step()
    return tl.current_lock().key


def test_several_keys_are_acquired_in_byte_order_and_released_together(proxy, locks, key):
    keys = [key + suffix for suffix in ("é", "b", "😀", "Z", "\uffff")]
    with proxy.locks.hold([*keys, keys[0]]) as lock:
        assert lock.key == keys[0] and lock.tokens == {key: locks.holders(key)[0].token for key in keys}
        assert (lock.of(keys[1]).key, lock.of(keys[1]).token) == (keys[1], lock.tokens[keys[1]])
        fails(tl.Nested, proxy.locks.hold([key, keys[2]]))
    (acquire,), (release,) = proxy.sent("acquire"), proxy.sent("release")
    assert [entry["key"] for entry in acquire["locks"]] == sorted(keys, key=str.encode)
    assert len(release["locks"]) == len(keys)
    assert not any(map(locks.holders, keys))


def test_a_held_key_frees_the_others_without_their_minimum(locks, key, other):
    assert fails(tl.Held, locks.hold([key[:-1], key], wait=0, minimum=3600)).key == key
    assert locks.hold(key[:-1], wait=TIMEOUT)(list)() == []


def test_the_loss_of_one_key_ends_the_hold(fake_locks):
    with pytest.raises(tl.LockLost) as caught, AT_IMPORT.hold(["a", "b"]) as lock:
        fake_locks.lose("b")
        assert lock.lost and AT_IMPORT.holders("a")
    assert caught.value.key == "b"


def test_a_key_that_is_lost_during_the_wait_for_the_next_is_acquired_again(fake_locks):
    def disturb():
        first = eventually(lambda: any(lease.has("a") for lease in fake_locks._leases) and AT_IMPORT.holders("a"))
        fake_locks.lose("a")
        eventually(lambda: AT_IMPORT.holders("a") not in ([], first))
        fake_locks.free("b")

    fake_locks.occupy("b")
    threading.Thread(target=disturb).start()
    with AT_IMPORT.hold(["a", "b"], wait=TIMEOUT) as lock:
        assert AT_IMPORT.holders("a")[0].token == lock.token


def test_an_observer_sees_changes_and_its_own_outage(proxy, locks, key):
    states = iter(proxy.locks.observe(key))
    assert next(states) == tl.Observation((), 0)
    with locks.hold(key, note="web-3:80") as lock:
        held = next(states)
        assert (held.count, held.holders[0].token, held.holders[0].note) == (1, lock.token, "web-3:80")
        proxy.always["holders"] = refuse(503, "no_leader")
        outage = next(states)
        assert outage.cut_off.code == "no_leader" and outage.holders == held.holders
        proxy.always.clear()
        assert next(states) == held
    assert next(states).count == 0
    proxy.always["holders"] = refuse(403, "denied")
    pytest.raises(tl.Rejected, next, states)


def test_an_async_observer_can_be_cancelled(proxy, locks, key):
    async def follow(counts):
        async for state in proxy.locks.observe(key):
            counts.put_nowait(state.count)

    async def main():
        task = asyncio.create_task(follow(counts := asyncio.Queue()))
        assert await counts.get() == 0
        async with locks.hold(key):
            assert await counts.get() == 1
        assert await counts.get() == 0
        task.cancel()
        await asyncio.wait([task])

    asyncio.run(main())  # the proxy checks that no thread stays


def test_async_observers_keep_their_connections_and_threads(proxy, server, key, monkeypatch):
    monkeypatch.setattr(tl._fetcher, "LINGER", TIMEOUT)
    count, threads = 3 * tl._nodes.MAX_UNATTENDED, set()
    all_connected = threading.Barrier(count, timeout=TIMEOUT)

    async def main():
        observers = [aiter(proxy.locks.observe(key)) for _ in range(count)]
        proxy.always["holders"] = lambda send: (all_connected.wait(), send())[1]
        for holders in range(3):
            states = await asyncio.gather(*map(anext, observers))
            assert {state.count for state in states} == {holders}
            threads.update(thread for thread in threading.enumerate() if key in thread.name)
            proxy.always.clear()
            post(server, "acquire", key=key, shared=True, lease="250s")
        await asyncio.gather(*(observer.aclose() for observer in observers))

    earlier = tl._nodes.pools.get().observers.copy()
    asyncio.run(main())
    assert len(proxy.connections) == len(threads) == count
    eventually(lambda: tl._nodes.pools.get().observers <= earlier)


def test_the_thread_of_an_abandoned_observer_ends(proxy, key, monkeypatch):
    monkeypatch.setattr(tl._fetcher, "LINGER", 0)

    async def main():
        states = aiter(proxy.locks.observe(key))
        assert (await anext(states)).count == 0
        await asyncio.to_thread(eventually, has_no_threads)
        async with proxy.locks.hold(key):
            assert (await anext(states)).count == 1

    asyncio.run(main())


def test_a_schedule_succeeds_once_per_tick(proxy, key, caplog):
    tick = datetime.now(timezone.utc).replace(hour=0, minute=0, second=0, microsecond=0)
    options = {"schedule": "0 0 * * *", "zone": "UTC", "late_after": 600, "scheduled_at": tick}
    with tl.Locks(proxy.address, name="web-3").hold(key, **options) as lock:
        assert (lock.tick, lock.warning) == (tick, "")

    done = pickle.loads(pickle.dumps(fails(tl.AlreadyDone, proxy.locks.hold(key, **options))))
    assert (done.tick, done.succeeded_for, done.period_end) == (tick, tick, tick + timedelta(1))
    assert (done.succeeded_by, done.expected) == ("web-3", True) and done.succeeded_at >= tick
    assert not caplog.records

    assert not fails(tl.AlreadyDone, proxy.locks.hold(key, once_per="day", zone="UTC", scheduled_at=tick)).expected
    assert "perhaps by mistake" in caplog.text and "has the schedule" in caplog.text
    with proxy.locks.hold(key, **options, again=True, overdue=math.inf) as lock:
        assert lock.tick == tick and proxy.sent("acquire")[-1]["overdue"] == "0s"


def test_a_schedule_uses_the_zone_of_cron_and_may_start_early(proxy, key, monkeypatch):
    monkeypatch.setenv("CRON_TZ", "Asia/Tokyo")
    with proxy.locks.hold(key, schedule="@yearly") as lock:
        assert (lock.tick.month, lock.tick.day, lock.tick.hour) == (12, 31, 15)
    assert "started_at" in proxy.sent("acquire")[0]
    assert fails(tl.Rejected, proxy.locks.hold(key, schedule="61 * * * *")).code == "schedule"


@pytest.mark.parametrize("again", [False, True])
def test_work_does_not_start_after_its_period(proxy, locks, key, monkeypatch, again):
    monkeypatch.setattr(_tenure, "PROMPT_GRANT", 0)

    def outage(send):
        start = datetime.fromisoformat(proxy.sent("acquire")[0]["scheduled_at"]).replace(microsecond=0)
        eventually(lambda: datetime.now(timezone.utc) > start + timedelta(seconds=1))

    proxy.once["acquire"] = outage
    work = proxy.locks.hold(key, once_per=1, zone="UTC", again=again)(list)
    if again:
        assert work() == []
    else:
        pytest.raises(tl.PeriodOver, work)
        eventually(lambda: proxy.sent("cancel") and not locks.holders(key))


def test_a_run_for_an_earlier_period_starts(locks, key, monkeypatch):
    monkeypatch.setattr(_tenure, "PROMPT_GRANT", 0)
    earlier = datetime.now(timezone.utc) - timedelta(minutes=2)
    assert locks.hold(key, once_per="minute", zone="UTC", scheduled_at=earlier)(list)() == []


def test_the_current_span_is_sent_without_a_callback(proxy, key):
    span = trace.NonRecordingSpan(trace.SpanContext(0xA, 0xB, False, trace.TraceFlags(1)))
    with trace.use_span(span), proxy.locks.hold(key):
        pass
    with proxy.locks.hold(key):
        pass
    header = f"00-{'a':0>32}-{'b':0>16}-01"
    assert [headers["traceparent"] for _, _, headers in proxy.requests] == [header, header, None, None]


def test_a_key_comes_from_the_arguments(fake_locks):
    class Bank:
        @AT_IMPORT.hold(lambda source, target: [f"account-{source}", f"account-{target}"])
        async def transfer(self, amount, source, target="cash"):
            return list(tl.current_lock().tokens)

    assert (charge(7), charge(order="{0.x}")) == ("order-7", "order-{0.x}")
    assert charge("a b\n" * 99) == tl.key_for("order-" + "a b\n" * 99)
    assert asyncio.run(Bank().transfer(5, 1)) == ["account-1", "account-cash"]
    assert AT_IMPORT.hold(lambda *args: args[1])(lambda a, b: tl.current_lock().key)("x", "y") == "y"
    pytest.raises(TypeError, AT_IMPORT.hold(lambda order: order)(charge), 7).match("must return a str")
    fails(TypeError, AT_IMPORT.hold(lambda: "a"), "decorator")


def test_braces_in_a_key_stay_and_get_a_warning(fake_locks, caplog):
    assert AT_IMPORT.hold("{tag}")(lambda order: tl.current_lock().key)(7) == "{tag}" and not caplog.records
    assert AT_IMPORT.hold("o-{order}")(lambda order: tl.current_lock().key)(7) == "o-{order}"
    assert "lambda order: f'o-{order}'" in caplog.text


def test_or_skip_skips_only_for_its_own_key(fake_locks):
    daily = AT_IMPORT.hold("a", once_per="day", zone="UTC").or_skip(lambda: "ran")
    assert [daily(), daily()] == ["ran", None]
    fake_locks.occupy("order-7")
    assert asyncio.run(AT_IMPORT.hold("order-7", wait=0).or_skip(asyncio.sleep)(0, "ran")) is None
    pytest.raises(tl.Held, AT_IMPORT.hold("b").or_skip(charge), 7)


def test_the_fake_reaches_a_decorator_that_was_bound_at_import(fake_locks):
    pytest.raises(tl.LockLost, charge, 7, lambda: fake_locks.lose("order-7"))
    pytest.raises(LookupError, fake_locks.lose, "order-7")
    fake_locks.occupy("order-7")
    pytest.raises(tl.Held, charge, 7)
    fake_locks.free("order-7")
    assert charge(7) == "order-7"


@pytest.mark.parametrize("fake", [False, True])
def test_the_fake_behaves_like_the_server(request, locks, key, fake):
    if fake:
        request.getfixturevalue("fake_locks")

    def attempt(suffix, **options):
        try:
            return locks.hold(key + suffix, wait=0, **options)(lambda: "ran")()
        except tl.Error as error:
            return error.code

    def elsewhere(**options):
        results = []
        thread = threading.Thread(target=lambda: results.append(attempt("", **options)))
        thread.start(), thread.join()
        return results[0]

    with locks.hold(key, slots=2):
        assert [elsewhere(), elsewhere(slots=2), elsewhere(shared=True)] == ["held", "ran", "ran"]
    week = {"once_per": "week", "zone": "UTC", "scheduled_at": datetime.now(timezone.utc)}
    assert [attempt("w", **week), attempt("w", **week), attempt("w", **week, again=True)] == ["ran", "done", "ran"]
    assert [attempt("c", cooldown=99), attempt("c"), attempt("m", minimum=99), attempt("m")] == ["ran", "held"] * 2
    assert 0 < fails(tl.Held, locks.hold(key + "c", wait=0)).cooldown <= 100
    if fake:
        request.getfixturevalue("fake_locks").next_period()
        assert [attempt("w", **week), attempt("c")] == ["ran", "ran"]


def test_only_a_client_without_secrets_can_be_pickled(server, key, monkeypatch):
    monkeypatch.setenv("TICKETING_URL", server)
    data = pickle.dumps(tl.Locks(name="copy"))
    monkeypatch.delenv("TICKETING_URL")
    with (hold := pickle.loads(data).hold(key)) as lock:
        assert json.loads(post(server, "holders", key=key)[1])["holders"][0]["name"] == "copy"
        for value in (
            lock,
            hold,
            tl.Locks(token="secret"),
            tl.Locks("a:1", ca=ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)),
        ):
            pytest.raises(TypeError, pickle.dumps, value).match("cannot pickle .*: (use|pass)")


def test_the_version_is_that_of_the_package():
    assert tl.__version__ == version("ticketing-locks")
