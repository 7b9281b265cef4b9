import asyncio
import itertools
import json
import os
import pickle
import socket
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from datetime import datetime, timedelta, timezone

import pytest
from conftest import TIMEOUT, Proxy, eventually, fails, post, refuse, run_python, swallow

import ticketing_locks as tl
from ticketing_locks import _claim, _tenure, _turns


def test_threads_and_tasks_exclude_each_other(locks, key):
    steps = []

    @locks.hold(key)
    def work():
        steps.append(tl.current_lock().token)
        time.sleep(0.002)
        steps.append(tl.current_lock().token)

    @locks.hold(key)
    async def work_async():
        steps.append(tl.current_lock().token)
        await asyncio.sleep(0.002)
        steps.append(tl.current_lock().token)

    async def main():
        await asyncio.gather(*(call for _ in range(20) for call in (work_async(), asyncio.to_thread(work))))

    asyncio.run(main())
    assert steps == sorted(steps) and len(set(steps)) == 40
    assert work.__name__ == "work"
    pytest.raises(LookupError, tl.current_lock)


def test_renewal_outlasts_the_lease_and_a_lost_answer(proxy, key, suspend):
    proxy.once["renew"] = swallow
    with proxy.locks.hold(key, lease=240) as lock:
        for _ in range(2):
            suspend(130)
            eventually(lambda: lock.remaining > 150)
    assert len(proxy.sent("renew")) >= 3
    assert (lock.lost, lock.remaining) == (False, 0)
    pytest.raises(tl.LockLost, lock.check)


@pytest.mark.parametrize("wait", [0, 0.05])
def test_held(locks, key, other, wait):
    error = pickle.loads(pickle.dumps(fails(tl.Held, locks.hold(key, wait=wait))))
    assert (error.key, error.code) == (key, "held")


def test_a_long_wait_keeps_its_claim_and_stamp(proxy, key, other):
    proxy.once["acquire"] = lambda send: (send(), other())[0]
    with proxy.locks.hold(key):
        first, second = proxy.sent("acquire")
    assert first["claim"] == second["claim"] and second["stamp"]


def test_surplus_waiters_wait_without_a_connection(proxy, key, other, monkeypatch):
    monkeypatch.setattr(_turns, "MAX_WAITERS", 1)
    work = proxy.locks.hold(key)(lambda: 1)
    with ThreadPoolExecutor() as pool:
        first = pool.submit(work)
        eventually(lambda: proxy.requests)
        second = pool.submit(work)
        eventually(lambda: len(proxy.requests) > 1)
        claims = {body["claim"] for body in proxy.sent("acquire")}
        other()
    assert (len(claims), first.result(), second.result()) == (1, 1, 1)


@pytest.mark.parametrize("op", ["acquire", "release"])
@pytest.mark.parametrize(
    "fault",
    [
        swallow,
        refuse(429, "busy"),
        refuse(503, "no_leader"),
        lambda _: (502, b"<html>"),
        lambda _: (200, b"{}"),
        lambda _: (200, b"[" * 500_000),  # too deep for the JSON parser
    ],
)
def test_a_failed_request_is_repeated(proxy, locks, key, op, fault):
    proxy.once[op] = fault
    with proxy.locks.hold(key, wait=0) as lock:
        assert [holder.token for holder in locks.holders(key)] == [lock.token]
    assert len(proxy.sent(op)) >= 2 and not locks.holders(key)


def test_a_late_grant_is_renewed_before_the_work_starts(proxy, key, suspend):
    proxy.once["acquire"] = lambda send: (send(), suspend(100))[0]
    with proxy.locks.hold(key, lease=60):
        assert len(proxy.sent("acquire")) == 2


def test_no_answer_is_not_held_and_strands_nothing(proxy, locks, key):
    proxy.always["acquire"] = swallow
    fails(tl.Unavailable, proxy.locks.hold(key, wait=0.1, minimum=3600))
    with locks.hold(key, wait=TIMEOUT):
        pass


def test_a_loss_reaches_the_work_while_a_renewal_hangs(proxy, locks, key, suspend):
    told, resume = threading.Event(), threading.Event()
    proxy.once["renew"] = lambda send: (suspend(140), resume.wait(TIMEOUT), send())[2]
    with pytest.raises(tl.LockLost, match="not renewed"):
        with proxy.locks.hold(key, lease=240, cooldown=3600) as lock:
            lock.on_lost(told.set)
            suspend(100)
            pytest.raises(tl.LockLost, lock.sleep, 3600)
            resume.set()
            observed = told.wait(TIMEOUT), len(locks.holders(key)), lock.lost, lock.remaining
    assert observed == (True, 1, True, 0)
    with locks.hold(key, wait=TIMEOUT):
        assert proxy.sent("release")[0]["outcome"] == "failed"


def test_a_loss_cancels_an_async_block(server, locks, key, suspend):
    async def main():
        with pytest.raises(tl.LockLost, match="renew"):
            async with locks.hold(key, lease=250) as lock:
                post(server, "release", key=key, token=str(lock.token))
                suspend(30)  # a renewal is due
                await asyncio.sleep(TIMEOUT)
                pytest.fail("not cancelled")
        await asyncio.sleep(0)
        assert sys.version_info < (3, 11) or not asyncio.current_task().cancelling()

    asyncio.run(main())


@pytest.mark.parametrize("during", ["acquire", "work", "release"])
@pytest.mark.parametrize("cancels", [1, 3])
def test_cancellation_strands_nothing(proxy, locks, key, during, cancels):
    reached, resume = threading.Event(), threading.Event()
    proxy.once[during] = lambda send: (during == "acquire" and send(), reached.set(), resume.wait(TIMEOUT), None)[3]

    @proxy.locks.hold(key, lease=250)
    async def work():
        if during == "work":
            reached.set()
            await asyncio.sleep(TIMEOUT)

    async def main():
        task = asyncio.create_task(work())
        await asyncio.to_thread(reached.wait, TIMEOUT)
        for _ in range(cancels):
            task.cancel()
            await asyncio.sleep(0)
        with pytest.raises(asyncio.CancelledError):
            await task

    asyncio.run(main())
    resume.set()
    eventually(lambda: not locks.holders(key))


def test_an_interrupt_at_any_call_strands_nothing(proxy, key):
    for position in itertools.count():
        calls = itertools.count()

        def interrupt(frame, event, arg, calls=calls, position=position):
            if frame.f_code.co_name == "_report":  # the lock is released
                sys.setprofile(None)
            # The garbage collector can run these at any time, and ignores their exceptions.
            collected = frame.f_code.co_name in ("_close_idle", "<genexpr>")
            ours = frame.f_globals.get("__package__") == "ticketing_locks" and not collected
            # Newer Pythons report the __enter__ of a mutex, but run no signal handler between it and its block.
            enters_block = event == "c_return" and arg.__name__ == "__enter__"
            if ours and event in ("call", "c_return") and not enters_block and next(calls) == position:
                raise KeyboardInterrupt

        proxy.locks.holders(key)  # with an idle connection, the caller itself sends the requests
        hold = proxy.locks.hold(key, lease=250, wait=TIMEOUT)
        try:
            sys.setprofile(interrupt)
            with hold:
                pass
            break
        except KeyboardInterrupt:
            eventually(lambda: not proxy.locks.holders(key))
        finally:
            sys.setprofile(None)
    assert position > 200


def test_sigint_cancels_a_wait(proxy, locks, key, other):
    def interrupt(send):
        answer = send()
        os.kill(int(proxy.sent("acquire")[0]["name"].rpartition("[")[2][:-1]), 2)
        return answer

    proxy.once["acquire"] = interrupt
    code = """if True:
        import signal, sys, ticketing_locks
        ticketing_locks._tenure.CLEANUP_WAIT = 60
        signal.signal(signal.SIGINT, signal.default_int_handler)
        try:
            with ticketing_locks.Locks().hold(sys.argv[1]):
                print("ran")
        except KeyboardInterrupt:
            print("interrupted")"""
    assert run_python(proxy.address, code, key) == "interrupted\n"
    other()
    assert proxy.sent("cancel") and not locks.holders(key)


def test_a_child_neither_uses_nor_releases_the_parents_lock(proxy, key):
    code = """if True:
        import os, sys, ticketing_locks
        locks, key = ticketing_locks.Locks(), sys.argv[1]
        with locks.hold(key) as lock:
            if child := os.fork():
                assert os.waitpid(child, 0)[1] == 0
                assert [holder.token for holder in locks.holders(key)] == [lock.token]
            else:
                assert lock.lost and not lock.remaining
                try:
                    with locks.hold(key + "/child"), locks.hold(key, wait=0):
                        print("two holders")
                except ticketing_locks.Held:
                    print("held")"""
    assert run_python(proxy.address, code, key) == "held\n"
    child, parent = proxy.sent("release")[0], proxy.sent("release")[-1]
    assert child["name"] != parent["name"]
    assert all(body["name"] == parent["name"] for body in proxy.sent("release") if body["key"] == key)


def test_a_daemon_keeps_the_files_that_reuse_the_parents_descriptors(server, key):
    code = """if True:
        import os, sys, ticketing_locks
        locks = ticketing_locks.Locks()
        locks.holders(sys.argv[1])
        if os.fork():
            os.wait()
        else:
            os.closerange(3, 20)
            files = [os.open(os.devnull, os.O_RDONLY) for _ in range(3, 20)]
            locks.holders(sys.argv[1])
            print(all(os.path.samestat(os.fstat(file), os.stat(os.devnull)) for file in files))"""
    assert run_python(server, code, key) == "True\n"


def test_a_waiter_that_survives_a_fork_like_a_greenlet_sends_nothing(proxy, key):
    """It needs a process of its own, because another process ID ends the library's threads for good."""
    code = """if True:
        import os, sys, threading, ticketing_locks as tl
        def send_and_fork(*request, send=tl._http.Connection.send):
            send(*request)
            os.getpid = lambda: 0
        tl._http.Connection.send, tl._transport.FIRST_TIMEOUT = send_and_fork, 60
        try:
            tl.Locks().hold(sys.argv[1]).__enter__()
        except tl.Unavailable as error:
            print(error)
        for thread in threading.enumerate():
            if sys.argv[1] in thread.name:
                thread.join()"""
    proxy.once["acquire"] = refuse(409, "waiting")
    assert "parent process" in run_python(proxy.address, code, key)
    assert len(proxy.requests) == 1


@pytest.mark.parametrize(("job", "code", "warns"), [(True, 0, True), (True, 1, False), (False, 0, False)])
def test_a_job_does_not_fail_in_silence_by_exiting(locks, key, caplog, job, code, warns):
    with pytest.raises(SystemExit), locks.hold(key, job=job):
        sys.exit(code)
    assert ("counts as interrupted" in caplog.text) == warns


def test_nested_holds(proxy, key):
    with proxy.locks.hold(key) as outer, ExitStack() as stack:
        fails(tl.Nested, tl.Locks(proxy.address).hold(key))
        assert stack.enter_context(proxy.locks.hold(key + "/inner")) is tl.current_lock()
        stack.close()
        assert tl.current_lock() is outer
    assert proxy.sent("acquire")[-1]["holding"] == [str(outer.token)]


def test_a_hold_serves_one_block(locks, key):
    with (hold := locks.hold(key)) as lock:
        fails(RuntimeError, hold)
        assert hasattr(hold, "__exit__")
        lock.check()


def test_the_decorator_refuses_work_that_would_run_later(locks, key):
    pytest.raises(TypeError, locks.hold(key), lambda: (yield))
    pytest.raises(TypeError, locks.hold(key)(lambda: (i for i in "ab")))


def test_a_job_runs_until_it_succeeds(proxy, key):
    options = {"once_per": "week", "scheduled_at": datetime.now(timezone.utc), "zone": "UTC", "overdue": timedelta(8)}
    with pytest.raises(ZeroDivisionError), proxy.locks.hold(key, **options):
        raise ZeroDivisionError
    proxy.once["release"] = swallow
    with proxy.locks.hold(key, **options):
        pass
    fails(tl.AlreadyDone, proxy.locks.hold(key, **options))
    pytest.raises(tl.AlreadyDone, proxy.locks.hold(key, **options)(pytest.fail))
    pytest.raises(tl.AlreadyDone, asyncio.run, proxy.locks.hold(key, **options)(asyncio.sleep)(0))
    assert fails(tl.Rejected, proxy.locks.hold(key, once_per="week", zone="Asia/Tokyo")).code == "zone"


def test_a_period_without_a_success_is_an_error(locks, key, other):
    fails(tl.PeriodOver, locks.hold(key, once_per=1, zone="UTC"))


def test_a_job_without_a_server_gives_up_after_a_period(proxy, key, monkeypatch):
    monkeypatch.setattr(_claim, "TRY_TIMEOUT", 0)
    proxy.always["acquire"] = refuse(503, "no_leader")
    fails(tl.Unavailable, proxy.locks.hold(key, once_per=1, zone="UTC"))


def test_the_success_of_a_period_gets_more_time_than_a_release(proxy, key, monkeypatch):
    monkeypatch.setattr(_tenure, "RELEASE_WAIT", 0)
    proxy.once["release"] = refuse(503, "no_leader")
    with proxy.locks.hold(key, once_per="day", zone="UTC"):
        pass
    assert not proxy.locks.holders(key)


def test_an_unconfirmed_success_is_raised_and_delivered_later(proxy, locks, key, monkeypatch):
    monkeypatch.setattr(_tenure, "RELEASE_WAIT", 0.1)
    proxy.always["release"] = refuse(503, "no_leader")
    with pytest.raises(tl.Unconfirmed), proxy.locks.hold(key, cooldown=3600):
        pass
    proxy.always.clear()
    eventually(lambda: not locks.holders(key))
    fails(tl.Held, locks.hold(key, wait=0))


@pytest.mark.parametrize(("options", "third"), [({"slots": 2}, 409), ({"shared": True}, 200)])
def test_shared_locks(server, locks, key, options, third):
    with locks.hold(key, note="grüße", **options) as lock:
        assert [post(server, "acquire", key=key, shared=True)[0] for _ in range(2)] == [200, third]
        assert not lock.exclusive and locks.holders(key)[0].note == "grüße"


def test_several_addresses_lead_to_the_leader(server, proxy, key, full_rounds):
    with socket.socket() as dead, Proxy(server) as follower:
        dead.bind(("127.0.0.1", 0))
        follower.headers["Ticketing-Forwarded"] = "true"
        locks = tl.Locks([f"127.0.0.1:{dead.getsockname()[1]}", follower.address, proxy.address])
        for _ in range(3):
            with locks.hold(key, wait=0):
                pass
    assert len(proxy.requests) > len(follower.requests) > 0


def test_several_addresses_must_be_a_cluster(server, proxy, key):
    assert fails(tl.Rejected, tl.Locks([server, proxy.address]).hold(key)).code == "not_cluster"


def test_the_trace_context_and_all_bits_of_a_token_are_sent(proxy, key):
    trace, token = f"00-{'a' * 32}-{'b' * 16}-01", 2**64 - 1
    proxy.once["acquire"] = lambda send: (200, json.dumps(json.loads(send()[1]) | {"token": str(token)}).encode())
    with pytest.raises(tl.LockLost), tl.Locks(proxy.address, traceparent=lambda: trace).hold(key):
        pass
    assert {headers["traceparent"] for _, _, headers in proxy.requests} == {trace}
    assert proxy.sent("release")[0]["token"] == str(token)
