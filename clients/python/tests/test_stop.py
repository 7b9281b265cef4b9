"""Operators stop work and pause jobs, and see why a run failed."""

import asyncio
import json
import pickle
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timedelta, timezone

import pytest
from conftest import TIMEOUT, eventually, fails, post, refuse
from opentelemetry import trace

import ticketing_locks as tl

UNUSED = tl.Locks("127.0.0.1:1")
RENEWAL = 26  # seconds after which a lease of 250 s is renewed


def test_a_stop_reaches_a_thread_and_the_lock_is_renewed_until_it_ends(proxy, locks, admin, key, suspend, caplog):
    with pytest.raises(tl.Stopped) as caught, proxy.locks.hold(key, job=True, lease=250, cooldown=3600) as lock:
        admin("actions/stop", key=key, token=str(lock.token), reason="it hangs")
        suspend(RENEWAL)
        try:
            lock.sleep(TIMEOUT)
        finally:
            suspend(RENEWAL)
            eventually(lambda: len(proxy.sent("renew")) == 2)
            assert lock.remaining > 0
            assert [holder.token for holder in locks.holders(key)] == [lock.token]

    error = pickle.loads(pickle.dumps(caught.value))
    assert (error.key, error.by, error.reason) == (key, "ana", "it hangs")
    assert caplog.messages == [f"lock {key!r}: 'ana' asks the work to stop: 'it hangs'"]
    run = admin(f"job?key={key}")["last_run"]
    assert (run["outcome"], run["stopped"]["by"]) == ("interrupted", "ana")
    assert post(proxy.target, "acquire", key=key)[0] == 200  # without the cooldown of a success


def test_a_stop_cancels_a_task_and_waits_for_its_clean_up(locks, admin, key, suspend):
    holders = []

    @locks.hold(key, job=True, lease=250, keep_output=True, stoppable=True)
    async def job():
        admin("actions/stop", key=key, token=str(tl.current_lock().token), reason="it hangs")
        suspend(RENEWAL)
        try:
            await asyncio.sleep(TIMEOUT)
        finally:
            await asyncio.sleep(0.05)
            holders.extend(locks.holders(key))

    async def main():
        with pytest.raises(tl.Stopped):
            await job()
        assert sys.version_info < (3, 11) or not asyncio.current_task().cancelling()

    asyncio.run(main())
    (holder,) = holders
    assert "await asyncio.sleep(TIMEOUT)" in output_of(admin, key, holder.token)


def output_of(admin, key, token):
    def kept():
        return admin(f"run?key={key}&token={token}").get("has_output")

    eventually(kept)
    return admin(f"run/output?key={key}&token={token}")["output"]


def test_a_holder_that_is_not_stoppable_cannot_be_asked(locks, admin, key):
    with locks.hold(key, stoppable=False):
        assert not admin(f"key?key={key}")["holders"][0].get("stoppable")
    with locks.hold(key):
        assert admin(f"key?key={key}")["holders"][0]["stoppable"]


def test_a_task_cannot_be_asked_by_default_because_its_thread_would_outlive_the_lock(locks, admin, key):
    def is_stoppable():
        return admin(f"key?key={key}")["holders"][0].get("stoppable", False)

    async def job():
        return await asyncio.to_thread(is_stoppable)

    async def block():
        async with locks.hold(key):
            return await job()

    hold = locks.hold(key)
    assert not asyncio.run(block())
    assert not asyncio.run(hold(job)())
    assert hold(is_stoppable)()
    assert asyncio.run(locks.hold(key, stoppable=True)(job)())


def test_a_stop_ends_the_wait_for_an_inner_lock_but_not_the_clean_up(fake_locks):
    fake_locks.occupy("b")
    cleaned_up = []
    with pytest.raises(tl.Stopped) as caught, UNUSED.hold("a", job=True, stoppable=True):
        threading.Timer(0.1, fake_locks.stop, ["a"]).start()
        try:
            with UNUSED.hold("b", wait=TIMEOUT):
                pytest.fail("the block ran")
        finally:
            with UNUSED.hold("c"):
                cleaned_up.append(True)
    assert caught.value.key == "a" and cleaned_up
    assert fake_locks.outcomes("a") == ["interrupted"]


def test_by_default_a_stop_breaks_no_inner_hold_off(fake_locks):
    with UNUSED.hold("a", job=True):
        fake_locks.stop("a")
        with UNUSED.hold("b"):
            pass
    assert fake_locks.outcomes("a") == ["succeeded"]


def test_a_paused_job_is_skipped_at_once_and_its_period_stays_open(locks, admin, key, caplog):
    def daily(**options):
        return locks.hold(key, once_per="day", zone="UTC", scheduled_at=start, **options)

    start = datetime.now(timezone.utc)
    with daily(warn_after=timedelta(minutes=90), alert_after=3) as lock:
        lock.report("failed")
    job = admin(f"job?key={key}")
    assert (job["warn_after_ms"], job["alert_after"]) == (90 * 60_000, 3)
    admin("actions/pause-job", key=key, for_ms=7_200_000, reason="migration")

    paused = fails(tl.Paused, daily())
    assert isinstance(paused, tl.Held) and (paused.code, paused.by, paused.reason) == ("held", "ana", "migration")
    assert abs(paused.until - start - timedelta(hours=2)) < timedelta(seconds=TIMEOUT)
    (line,) = caplog.messages
    assert all(part in line for part in ("skipped", "ana", "migration", f"{paused.until:%Y-%m-%dT%H:%M}"))
    assert daily().or_skip(pytest.fail)() is None
    fails(tl.Paused, locks.hold(key, wait=0))

    admin("actions/resume-job", key=key, reason="done")
    with daily():
        pass


def test_only_keep_output_sends_the_end_of_the_traceback(proxy, admin, key):
    for keep_output in (False, True):
        with pytest.raises(ValueError), proxy.locks.hold(key, job=True, keep_output=keep_output) as lock:
            raise ValueError("€" * 2000 + "\0 no such table \ud800")
    without, with_output = proxy.sent("release")
    assert "output" not in without and with_output["outcome"] == "failed"
    output = output_of(admin, key, lock.token)
    assert output.endswith("no such table ?\n") and output.startswith("€")
    assert 4094 <= len(with_output["output"].encode()) <= 4096


@pytest.mark.parametrize(
    "fault",
    [refuse(400, "invalid"), refuse(413, "too_large"), lambda send: (403, b"<h1>blocked</h1>"), lambda send: None],
    ids=["invalid", "long", "filter", "filter that hangs up"],
)
def test_a_rejected_output_does_not_cost_the_release(proxy, locks, key, fault):
    proxy.always["release"] = lambda send: fault(send) if "output" in proxy.sent("release")[-1] else send()
    with pytest.raises(KeyError), proxy.locks.hold(key, keep_output=True):
        raise KeyError
    assert proxy.sent("release")[-1]["outcome"] == "failed" and not locks.holders(key)


@pytest.mark.parametrize(("status", "code"), [(400, "invalid"), (422, "unsupported")])
def test_a_server_that_is_too_old_is_named(proxy, key, status, code):
    body = json.dumps({"code": code, "message": 'unknown field "stoppable"'}).encode()
    proxy.always["acquire"] = lambda send: (status, body)
    with pytest.raises(tl.Rejected, match="the server is too old"), proxy.locks.hold(key):
        pytest.fail("the work has started")
    assert len(proxy.sent("acquire")) == 1


def test_work_does_not_start_under_a_grant_that_is_already_stopped(proxy, locks, admin, key):
    def stop_and_lose_the_answer(send):
        admin("actions/stop", key=key, token=json.loads(send()[1])["token"], reason="it hangs")

    proxy.once["acquire"] = stop_and_lose_the_answer
    fails(tl.Stopped, proxy.locks.hold(key))
    eventually(lambda: not locks.holders(key))


def test_a_stop_ends_a_child_process_through_the_callbacks_for_a_loss(fake_locks):
    with pytest.raises(tl.Stopped) as caught, UNUSED.hold("a", job=True) as lock:
        with subprocess.Popen([sys.executable, "-c", f"import time; time.sleep({TIMEOUT})"]) as child:
            lock.on_lost(child.kill)
            fake_locks.stop("a", by="ana", reason="why")
        assert lock.stopped == tl.Stop("a", "ana", "why") and lock.ended
        raise subprocess.CalledProcessError(child.returncode, "child")
    assert caught.value.__cause__.returncode != 0
    assert fake_locks.outcomes("a") == ["interrupted"]


def test_work_that_returns_early_is_interrupted_but_complete_work_succeeds(fake_locks):
    with pytest.raises(tl.Stopped), UNUSED.hold("a", job=True) as lock:
        fake_locks.stop("a")
        assert lock.ended
    with UNUSED.hold("a", job=True) as lock:  # it never learns of the stop, so it has done all its work
        fake_locks.stop("a")
    assert not lock.lost and not lock.stopped
    with UNUSED.hold("a", job=True) as lock:
        fake_locks.stop("a")
        assert lock.stopped
        lock.report("succeeded")
    with pytest.raises(tl.Stopped), UNUSED.hold("a", job=True) as lock:
        lock.report("succeeded")
        fake_locks.stop("a")
        lock.check()
    assert fake_locks.outcomes("a") == ["interrupted", "succeeded", "succeeded", "succeeded"]


def test_a_loss_after_a_stop_is_reported_as_a_loss(fake_locks):
    with pytest.raises(tl.LockLost) as caught, UNUSED.hold("a") as lock:
        fake_locks.stop("a")
        try:
            lock.check()
        finally:
            fake_locks.lose("a")
    assert type(caught.value) is tl.LockLost


def test_the_stop_of_an_outer_hold_interrupts_an_inner_job(fake_locks):
    with pytest.raises(tl.Stopped), UNUSED.hold(["a", "b"]) as outer, UNUSED.hold("inner", job=True):
        fake_locks.stop("b")
        outer.check()
    assert fake_locks.outcomes("inner") == ["interrupted"]


def test_a_stop_reaches_an_async_generator(fake_locks):
    async def batches():
        async with UNUSED.hold("a", stoppable=True):
            while True:
                yield

    async def main():
        async for _ in batches():
            fake_locks.stop("a")
            await asyncio.sleep(0.001)

    pytest.raises(tl.Stopped, asyncio.run, asyncio.wait_for(main(), TIMEOUT))


def test_the_fake_pauses_and_keeps_outputs(fake_locks):
    fake_locks.pause("a", reason="migration")
    assert fails(tl.Paused, UNUSED.hold("a", once_per="day", zone="UTC")).reason == "migration"

    ran = threading.Event()
    with ThreadPoolExecutor() as pool:
        waiter = pool.submit(UNUSED.hold("a", job=True)(ran.set))
        assert not ran.wait(0.1)
        fake_locks.resume("a")
        waiter.result(TIMEOUT)

    with pytest.raises(KeyError), UNUSED.hold("a", keep_output=True, stoppable=False):
        pytest.raises(ValueError, fake_locks.stop, "a")
        raise KeyError("ledger")
    (output,) = fake_locks.outputs("a")
    assert output.startswith("Traceback") and output.endswith("KeyError: 'ledger'\n")
    pytest.raises(LookupError, fake_locks.stop, "a")


@pytest.mark.parametrize(
    "options", [{"alert_after": 0}, {"alert_after": 1.5}, {"warn_after": -1}, {"keep_output": True, "shared": True}]
)
def test_invalid_options_fail_at_once(options):
    pytest.raises(ValueError, UNUSED.hold, "a", **options)


def test_the_trace_state_is_sent_only_with_its_own_trace(proxy, key):
    state = trace.TraceState([("a", "1"), ("b", "2")])
    span = trace.NonRecordingSpan(trace.SpanContext(0xA, 0xB, False, trace.TraceFlags(1), state))
    other_trace = tl.Locks(proxy.address, traceparent=lambda: f"00-{'c' * 32}-{'d' * 16}-01")
    for client in (proxy.locks, other_trace):
        with trace.use_span(span), client.hold(key):
            pass
    assert [headers["tracestate"] for _, _, headers in proxy.requests] == ["a=1,b=2", "a=1,b=2", None, None]
