"""One renewer keeps all locks of a client, with a number of requests that doesn't grow with the locks."""

import json
import logging
import math
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, suppress
from typing import Any

import pytest
from conftest import TIMEOUT, Proxy, eventually, post, refuse, run_python

import ticketing_locks as tl
from ticketing_locks import (
    _answer,
    _batch_size,
    _driver,
    _http,
    _lease,
    _renewal,
    _renewer,
    _rescue,
    _transport,
    _turns,
    _values,
)
from ticketing_locks.testing import FakeServer

LEASE = 250
DUE = 30  # seconds after which such a lease needs a renewal

Suspend = Callable[[float], None]
Hold = Callable[[tl.Locks, int], list[tl.Handle]]


@pytest.fixture(autouse=True)
def prompt_threads(monkeypatch: pytest.MonkeyPatch) -> None:
    """The renewer gets each lock at once, and notices at once that the test has advanced the clock."""
    monkeypatch.setattr(_driver, "MAX_UNATTENDED", 0.05)
    monkeypatch.setattr(_renewer, "TICK", 0.05)
    monkeypatch.setattr(
        _transport, "wait_readable", lambda open, timeout: _http.wait_readable(open, min(timeout, 0.05))
    )


@pytest.fixture
def hold(proxy: Proxy, key: str) -> Iterator[Hold]:
    """Return a function that acquires handles. They are released after the test."""
    with ExitStack() as cleanup:

        def acquire(locks: tl.Locks, count: int) -> list[tl.Handle]:
            keys = [f"{key}/{number}" for number in range(count)]
            handles = [locks.acquire(name, maximum=None, lease=LEASE) for name in keys]
            for handle in handles:
                cleanup.callback(release, handle)
            eventually(lambda: count_members() >= count)
            return handles

        yield acquire


@pytest.fixture
def thaw(proxy: Proxy) -> Iterator[threading.Event]:
    """The proxy withholds the answers to renewals until this event is set."""
    event = threading.Event()
    proxy.always["renew"] = lambda send: event.wait(2 * TIMEOUT) and send()
    yield event
    event.set()


def release(handle: tl.Handle) -> None:
    with suppress(tl.LockLost):
        handle.release()


def count_members() -> int:
    return sum(len(renewer._members) for renewer in _renewer._process.get().renewers.copy().values())


def count_renewers() -> int:
    return sum(thread.name == "ticketing renewer" for thread in threading.enumerate())


def sent_keys(proxy: Proxy) -> list[list[str]]:
    """Return the keys of each request."""
    return [[entry["key"] for entry in body.get("locks", [body])] for body in proxy.sent("renew")]


def sizes(proxy: Proxy) -> list[int]:
    return [len(keys) for keys in sent_keys(proxy)]


def above(entries: int, fault: Callable[[Any], Any]) -> Callable[[Any], Any]:
    return lambda send: fault(send) if len(send.body.get("locks", [1])) > entries else send()


def page(status: int) -> Callable[[Any], Any]:
    return lambda send: (status, b"<html>")


def count_warnings(caplog: pytest.LogCaptureFixture) -> int:
    eventually(lambda: not any(thread.name == "ticketing log" for thread in threading.enumerate()))
    return caplog.text.count("smaller requests")


def await_round(handles: list[tl.Handle]) -> None:
    """Wait until the locks are renewed, and the renewer has nothing left to do."""

    def is_idle() -> bool:
        """A batch can still be under way, or wait for its retry, when small requests have renewed its locks."""
        is_any_put_off = any(renewal.slack == 0 for renewal in renewer._members.copy())
        is_sending = renewer._requests or renewer._busy_since < math.inf or count_renewers() != 1
        return not (is_any_put_off or is_sending) and renewer._plan_at > _values.now()

    (renewer,) = _renewer._process.get().renewers.values()
    eventually(lambda: are_renewed(handles) and is_idle())


def are_renewed(locks: list[Any]) -> bool:
    return all(lock.remaining > LEASE * 0.95 - DUE for lock in locks)


@pytest.mark.parametrize("count", [1, 2, 20])
def test_the_number_of_requests_does_not_grow_with_the_locks(
    proxy: Proxy, hold: Hold, suspend: Suspend, count: int
) -> None:
    handles = hold(proxy.locks, count)
    for _ in range(2):
        suspend(DUE)
        eventually(lambda: are_renewed(handles))
    assert sizes(proxy) == [count, count]
    assert ("locks" in proxy.sent("renew")[0]) == (count > 1)
    assert count_renewers() == 1


@pytest.mark.parametrize(("state", "requests"), [("", 1), ("a=" + "b" * 500, 2)])
def test_a_thousand_renewals_need_one_request_unless_they_exceed_its_size(
    proxy: Proxy, key: str, suspend: Suspend, state: str, requests: int
) -> None:
    renewals = []
    for number in range(1000):
        name, lease = f"{key}/{number}", _lease.Lease(LEASE)
        lease.extend(name, _values.now() + LEASE)
        renewals.append(_renewal.Renewal(name, 1, lease, {}, {"tracestate": state}, print))
    with ExitStack() as cleanup:
        for renewal in renewals:
            cleanup.callback(_renewer.start_renewing(proxy.locks._real, "web-1", None, renewal).remove, renewal)
        suspend(DUE)
        eventually(lambda: all(renewal.is_over() for renewal in renewals))  # the server knows none of these grants
    assert len(sizes(proxy)) == requests and sum(sizes(proxy)) == 1000


def test_a_lock_that_is_nearly_due_falls_into_step(proxy: Proxy, key: str, hold: Hold, suspend: Suspend) -> None:
    (first,) = hold(proxy.locks, 1)
    suspend(10)
    with proxy.locks.acquire(key, maximum=None, lease=LEASE) as second:
        eventually(lambda: count_members() == 2)
        suspend(16)
        eventually(lambda: proxy.sent("renew"))
        assert sent_keys(proxy) == [[first.key, second.key]]


def test_each_entry_has_its_own_lease_source_and_trace(proxy: Proxy, key: str, suspend: Suspend) -> None:
    traces = [f"00-{digit * 32}-{'b' * 16}-01" for digit in "12"]
    locks = tl.Locks(proxy.address, name="web-1", traceparent=iter(traces).__next__)
    with locks.hold(f"{key}/long", lease=LEASE), locks.hold(f"{key}/short", lease=100):
        eventually(lambda: count_members() == 2)
        suspend(DUE)
        eventually(lambda: proxy.sent("renew"))
    _, body, headers = next(request for request in proxy.requests if request[0] == "renew")
    assert body["name"] == "web-1" and "traceparent" not in headers and "Ticketing-Source" not in headers
    assert [(entry["lease"], entry["traceparent"]) for entry in body["locks"]] == [
        ("100000ms", traces[1]),  # the most urgent comes first
        ("250000ms", traces[0]),
    ]
    assert all(entry["source"].startswith("test_renewals.py:") for entry in body["locks"])


@pytest.mark.parametrize(("limit", "value"), [("MAX_ENTRIES", 4), ("MAX_BYTES", 1000)])
def test_a_batch_is_split_at_either_limit(
    proxy: Proxy, hold: Hold, suspend: Suspend, monkeypatch: pytest.MonkeyPatch, limit: str, value: int
) -> None:
    monkeypatch.setattr(_batch_size, limit, value)
    handles = hold(proxy.locks, 12)
    suspend(DUE)
    eventually(lambda: are_renewed(handles))
    assert sum(sizes(proxy)) == 12 and 1 < len(sizes(proxy)) <= 3
    assert max(sizes(proxy)) <= _batch_size.MAX_ENTRIES
    assert all(len(json.dumps(body.get("locks"))) <= _batch_size.MAX_BYTES for body in proxy.sent("renew"))


def test_a_request_that_exceeds_the_send_buffer_arrives_whole(proxy: Proxy) -> None:
    proxy.always["renew"] = refuse(413, "too_large")
    with proxy.locks._real.request("renew") as request:
        assert request.send({"key": "a" * (8 << 20)}).code == "too_large"
    assert len(proxy.sent("renew")[0]["key"]) == 8 << 20


def test_one_refusal_affects_no_other_lock(server: str, proxy: Proxy, hold: Hold, suspend: Suspend) -> None:
    def keep_first_busy(send: Any) -> Any:
        results = json.loads(send()[1])["results"]
        return 200, json.dumps({"results": [{"code": "busy", "message": "later"}, *results[1:]]}).encode()

    busy, freed, *others = hold(proxy.locks, 4)
    post(server, "release", key=freed.key, token=str(freed.token))
    proxy.once["renew"] = keep_first_busy
    suspend(DUE)
    eventually(lambda: are_renewed([busy, *others]))
    assert freed.lost
    assert sent_keys(proxy)[1:] == [[busy.key]]


def test_an_overdue_batch_is_resent_without_ended_locks_and_its_answer_counts_only_for_its_own(
    proxy: Proxy, key: str, hold: Hold, thaw: threading.Event, suspend: Suspend
) -> None:
    ended, *handles = hold(proxy.locks, 3)
    suspend(11)
    with proxy.locks.acquire(key, maximum=None, lease=LEASE) as late:
        eventually(lambda: late._tenure._claims[0]._renewing)
        may_answer = threading.Event()
        proxy.once["renew"] = lambda send: may_answer.wait(TIMEOUT) and send()
        late._tenure._claims[0]._renewing[1].put_off(_values.now() + 24)
        suspend(15)
        eventually(lambda: proxy.sent("renew"))
        ended.release()
        suspend(_transport.ANSWER_TIMEOUT)
        eventually(lambda: len(proxy.sent("renew")) == 2)
        keys = [handle.key for handle in handles]
        assert sent_keys(proxy) == [[ended.key, *keys], [*keys, late.key]]

        end = late._lease._first_end
        may_answer.set()
        eventually(lambda: len(proxy.sent("renew")) == 3)
        assert late.key in sent_keys(proxy)[2] and late._lease._first_end == end
        assert are_renewed(handles)
        assert all(handle.remaining <= LEASE * 0.95 - _transport.ANSWER_TIMEOUT for handle in handles)
        thaw.set()


def test_one_timeout_moves_all_renewals_from_a_frozen_node(
    server: str, proxy: Proxy, hold: Hold, thaw: threading.Event, suspend: Suspend
) -> None:
    with Proxy(server) as healthy:
        healthy.always["ready"] = lambda send: (503, b"{}")
        handles = hold(tl.Locks([proxy.address, healthy.address]), 20)
        healthy.always.clear()
        proxy.always["ready"] = lambda send: thaw.wait(TIMEOUT) and send()
        suspend(DUE)
        eventually(lambda: proxy.sent("renew"))
        suspend(_transport.ANSWER_TIMEOUT)
        eventually(lambda: are_renewed(handles))
        assert sizes(proxy) == sizes(healthy) == [20]
        thaw.set()
        for handle in handles:
            handle.release()


@pytest.mark.parametrize("refusal", [page(413), refuse(413, "too_large")])
def test_a_batch_that_is_too_large_is_halved_for_a_minute(
    proxy: Proxy, hold: Hold, suspend: Suspend, caplog: pytest.LogCaptureFixture, refusal: Any
) -> None:
    handles = hold(proxy.locks, 8)
    proxy.always["renew"] = above(4, refusal)
    for expected in ({8, 4}, {4}, {8, 4}):
        proxy.requests.clear()
        suspend(DUE)
        await_round(handles)
        assert set(sizes(proxy)) == expected
    assert count_warnings(caplog) == 1 and "status 413" in caplog.text


FAILURES = {
    "a refusal": refuse(400, "invalid"),
    "a proxy's page": page(403),
    "too few results": lambda send: (200, b'{"results": [{"valid_ms": 250000}]}'),
    "a single result": lambda send: (200, b'{"valid_ms": 250000}'),
    "a single loss": refuse(410, "not_current"),
    "a reset": lambda send: None,
    "a proxy's failure": page(500),
}


@pytest.mark.parametrize("failure", FAILURES)
def test_a_batch_that_keeps_failing_is_joined_by_small_requests_and_stays_on(
    proxy: Proxy, hold: Hold, suspend: Suspend, caplog: pytest.LogCaptureFixture, failure: str
) -> None:
    handles = hold(proxy.locks, 5)
    proxy.always["renew"] = above(1, FAILURES[failure])
    suspend(DUE)
    await_round(handles)
    assert sizes(proxy)[:2] == [5, 5]
    assert next(keys for keys in sent_keys(proxy) if len(keys) == 1) == [handles[0].key]
    assert count_warnings(caplog) == 1

    proxy.always.clear()
    proxy.requests.clear()
    suspend(DUE)
    eventually(lambda: are_renewed(handles))
    assert 5 in sizes(proxy)


@pytest.mark.parametrize("place", [0, 7])
def test_a_lock_that_a_proxy_rejects_keeps_no_other_from_its_renewal(
    proxy: Proxy, hold: Hold, suspend: Suspend, place: int
) -> None:
    others = hold(proxy.locks, 10)
    rejected = others.pop(place)
    proxy.always["renew"] = lambda send: page(403)(send) if rejected.key in json.dumps(send.body) else send()
    suspend(DUE)
    eventually(lambda: are_renewed(others))


def test_the_warning_is_repeated_only_after_a_full_batch_has_succeeded(
    proxy: Proxy, hold: Hold, suspend: Suspend, caplog: pytest.LogCaptureFixture
) -> None:
    handles = hold(proxy.locks, 4)
    for most, warnings in ((1, 1), (1, 1), (4, 1), (1, 2)):
        proxy.always["renew"] = above(most, page(500))
        suspend(DUE)
        await_round(handles)
        assert count_warnings(caplog) == warnings


def stranded(count: int) -> list[_renewal.Renewal]:
    """Return renewals whose batch has failed twice, the most urgent first."""
    renewals = []
    for number in range(count):
        lease = _lease.Lease(LEASE)
        lease.extend("key", _values.now() + LEASE + number)
        renewals.append(_renewal.Renewal("key", 1, lease, {}, {}, lambda answer: None))
    for _ in range(2):
        _renewal.note_failed_batch(renewals, _values.now(), has_timed_out=False)
    return renewals


def test_small_requests_grow_until_one_fails_and_begin_anew_with_the_next_failing_batch() -> None:
    rescue = _rescue.Rescue()
    for _ in range(2):
        renewals, tried, renewed = stranded(60), [], []
        rescue.add(reversed(renewals))
        assert rescue.admit("sender")
        while request := rescue.take("sender", 1000):
            tried.append(len(request))
            if len(request) <= 20:
                rescue.note_answer(len(request))
                renewed += request
                for renewal in request:
                    renewal.take(_answer.Answer("ok", "ok"), 0)
            else:
                rescue.note_failure(len(request))
            rescue.give_back(request)
        rescue.leave("sender")
        assert tried == [1, 4, 16, 39, 16, 16, 7]
        assert renewed == renewals


def test_a_rate_limit_leaves_small_requests_their_size() -> None:
    rescue = _rescue.Rescue()
    rescue.add(stranded(60))
    assert rescue.admit("sender")
    rescue.note_answer(1)
    rescue.note_failure(4, is_rate_limited=True)
    assert len(rescue.take("sender", 1000)) == 4


@pytest.mark.parametrize(
    ("answers", "failures", "senders"), [(0, 0, 1), (5, 0, 6), (99, 0, 64), (99, 2, 16), (3, 9, 1)]
)
def test_each_answer_allows_another_small_request_and_a_failure_halves_them(
    answers: int, failures: int, senders: int
) -> None:
    rescue = _rescue.Rescue()
    rescue.add(stranded(1))
    for _ in range(answers):
        rescue.note_answer(1)
    for _ in range(failures):
        rescue.note_failure(1)
    assert sum(rescue.admit(number) for number in range(100)) == senders


def test_an_overdue_batch_strands_its_locks_only_after_a_fifth_of_the_lease(suspend: Suspend) -> None:
    (renewal,) = stranded(1)
    renewal.take(_answer.Answer("ok", "ok"), 0)
    for _ in range(5):
        assert not renewal.is_stranded()
        _renewal.note_failed_batch([renewal], _values.now(), has_timed_out=True)
        suspend(LEASE / 24)
    assert renewal.is_stranded()


def test_batches_that_a_proxy_swallows_cost_no_lock(
    proxy: Proxy, hold: Hold, suspend: Suspend, monkeypatch: pytest.MonkeyPatch
) -> None:
    def swallow_batch(connection: _http.Connection, method: str, path: str, headers: bytes, body: bytes = b"") -> None:
        if b'"locks"' in body:
            silent.add(connection)
        else:
            send(connection, method, path, headers, body)

    def wait(connections: list[_http.Connection], timeout: float) -> None:
        """Let time pass only while all senders wait in vain, so that the real requests use up none of the lease."""
        if silent.issuperset(connections):
            waiting.add(threading.get_ident())
            if len(waiting) >= count_renewers():
                waiting.clear()
                suspend(min(timeout, 1))
        _http.wait_readable(connections, min(timeout, 0.002))

    waiting: set[int] = set()  # the threads that have met silence since the clock's last step
    silent: set[_http.Connection] = set()
    send, handles = _http.Connection.send, hold(proxy.locks, 3)
    ends = [handle._lease._first_end for handle in handles]
    monkeypatch.setattr(_http.Connection, "send", swallow_batch)
    monkeypatch.setattr(_transport, "wait_readable", wait)
    suspend(DUE)
    eventually(lambda: all(handle._lease._first_end > end for handle, end in zip(handles, ends, strict=True)))
    assert silent and not any(handle.lost for handle in handles)


@pytest.mark.parametrize(
    ("failure", "times"),
    [(refuse(503, "no_leader"), 3), (refuse(401, "unauthorized"), 3), (page(429), 1), (page(503), 1)],
)
def test_a_single_failure_or_one_that_cannot_depend_on_the_size_only_repeats_the_batch(
    proxy: Proxy, hold: Hold, suspend: Suspend, failure: Any, times: int
) -> None:
    handles = hold(proxy.locks, 5)
    proxy.always["renew"] = lambda send: failure(send) if len(proxy.sent("renew")) <= times else send()
    suspend(DUE)
    eventually(lambda: are_renewed(handles))
    assert sizes(proxy) == [5] * (times + 1)


def test_several_batches_use_more_connections_up_to_a_limit(
    proxy: Proxy, hold: Hold, thaw: threading.Event, suspend: Suspend, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(_renewer, "MAX_SENDERS", 4)
    monkeypatch.setattr(_batch_size, "MAX_ENTRIES", 2)
    handles = hold(proxy.locks, 20)
    suspend(DUE)
    eventually(lambda: len(proxy.sent("renew")) >= 4)
    assert count_renewers() == 4
    thaw.set()
    eventually(lambda: are_renewed(handles))
    assert sum("renew" in operations for operations in proxy.connections) == 4


def test_each_overdue_batch_has_at_most_three_copies(
    proxy: Proxy, hold: Hold, thaw: threading.Event, suspend: Suspend, monkeypatch: pytest.MonkeyPatch
) -> None:
    def count_copies(key: str) -> int:
        attempts = [attempt for sender in renewer._senders.copy() for attempt in sender.request._pending.copy()]
        return sum(attempt.body["locks"][0]["key"] == key for attempt in attempts)

    monkeypatch.setattr(_batch_size, "MAX_ENTRIES", 2)
    monkeypatch.setattr(_renewal, "SILENCE_PART", 1)
    monkeypatch.setattr(_transport.Request, "_timeout", lambda request, limit: 20)
    handles = hold(proxy.locks, 4)
    (renewer,) = _renewer._process.get().renewers.values()
    for attempts in range(1, 6):
        suspend(DUE)
        eventually(lambda attempts=attempts: len(proxy.sent("renew")) == 2 * attempts)
        expected = [min(attempts, 3)] * 2
        eventually(lambda expected=expected: [count_copies(handle.key) for handle in handles[::2]] == expected)
    thaw.set()


def test_an_answer_ends_the_silence_for_the_locks_that_still_wait(proxy: Proxy, hold: Hold, suspend: Suspend) -> None:
    may_answer = threading.Event()
    handles = hold(proxy.locks, 2)
    proxy.once["renew"] = refuse(503, "no_leader")
    proxy.always["renew"] = lambda send: (
        page(413)(send) if "locks" in send.body else may_answer.wait(TIMEOUT) and send()
    )
    suspend(DUE)
    eventually(lambda: 1 in sizes(proxy))
    silences = [handle._lease._unanswered_since.copy() for handle in handles]
    may_answer.set()
    assert silences == [{}, {}]


def test_while_no_node_serves_renewals_are_sent_one_at_a_time(
    proxy: Proxy, hold: Hold, suspend: Suspend, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(_batch_size, "MAX_ENTRIES", 1)
    handles = hold(proxy.locks, 20)
    proxy.always["renew"] = refuse(503, "no_leader")
    suspend(DUE)
    eventually(lambda: all("no_leader" in handle._lease.obstacle for handle in handles) and count_renewers() == 1)
    eventually(lambda: sent_keys(proxy)[-4:] == [[handles[0].key]] * 4)
    assert count_renewers() == 1
    proxy.always.clear()
    eventually(lambda: are_renewed(handles))


def test_a_stranger_can_end_the_locks_of_a_batch_but_not_prolong_them(
    server: str, proxy: Proxy, hold: Hold, suspend: Suspend
) -> None:
    proxy.headers["Ticketing-Identity"] = f"{'a' * 16}-{'1' * 16}-1"
    handles = hold(proxy.locks, 2)
    proxy.headers["Ticketing-Identity"] = f"{'b' * 16}-{'2' * 16}-1"
    suspend(DUE)
    eventually(lambda: len(proxy.sent("renew")) >= 2)
    assert not any(are_renewed([handle]) for handle in handles)

    for handle in handles:
        post(server, "release", key=handle.key, token=str(handle.token))
    eventually(lambda: all(handle.lost for handle in handles))
    assert all(_answer.LOST_DATA in handle._lease.loss() for handle in handles)


@pytest.mark.parametrize(
    "body",
    [b"", b"[]", b'{"results": 7}', b'{"results": "ab"}', b'{"results": [1, 2]}', b'{"results": [{}, {}]}']
    + [b'{"results": [{"valid_ms": 1}, %s]}' % last for last in (b'{"valid_ms": "1"}', b'{"code": "ok"}', b"null")],
)
def test_a_malformed_answer_extends_nothing(body: bytes) -> None:
    response = _http._parse(b"HTTP/1.0 200 OK\r\n\r\n" + body, closed=True)
    answer = _answer.parse_batch("renew", response, 0, 2)
    assert answer.code == "unknown" and not answer.parts


def test_the_fake_renews_many_locks(suspend: Suspend) -> None:
    with FakeServer():
        locks = tl.Locks("127.0.0.1:1")
        handles = [locks.acquire(f"key/{number}", maximum=None, lease=LEASE) for number in range(3)]
        eventually(lambda: count_members() == 3)
        assert len(_renewer._process.get().renewers) == 1
        suspend(DUE)
        eventually(lambda: are_renewed(handles))
        for handle in handles:
            handle.release()


def test_a_log_handler_that_blocks_delays_no_renewal(proxy: Proxy, hold: Hold, suspend: Suspend) -> None:
    class Blocking(logging.Handler):
        def emit(self, record: logging.LogRecord) -> None:
            messages.append(record.getMessage())
            may_log.wait(2 * TIMEOUT)

    def ask_to_stop(send: Any) -> Any:
        return 200, json.dumps(json.loads(send()[1]) | {"stop": True, "by": "ana"}).encode()

    messages: list[str] = []
    may_log, handler, logger = threading.Event(), Blocking(), logging.getLogger("ticketing_locks")
    handles = hold(proxy.locks, 1)
    proxy.once["renew"] = ask_to_stop
    with ExitStack() as cleanup:
        logger.addHandler(handler)
        cleanup.callback(logger.removeHandler, handler)
        cleanup.callback(may_log.set)
        suspend(DUE)
        eventually(lambda: messages)
        suspend(DUE)
        eventually(lambda: are_renewed(handles))
    assert "asks the work to stop" in messages[0]


def test_a_name_lookup_that_hangs_costs_no_lock(
    proxy: Proxy, hold: Hold, suspend: Suspend, monkeypatch: pytest.MonkeyPatch
) -> None:
    def hang_once(*arguments: Any) -> Any:
        monkeypatch.setattr(_http, "_look_up", look_up)
        may_answer.wait(2 * TIMEOUT)
        return look_up(*arguments)

    may_answer, look_up = threading.Event(), _http._look_up
    proxy.headers["Connection"] = "close"
    handles = hold(proxy.locks, 2)
    monkeypatch.setattr(_http, "_look_up", hang_once)
    with ExitStack() as cleanup:
        cleanup.callback(may_answer.set)
        suspend(DUE)
        eventually(lambda: _http._look_up is look_up)
        suspend(LEASE / 3)
        eventually(lambda: are_renewed(handles))


def test_a_renewal_is_sent_while_the_handshakes_of_acquires_hang(
    proxy: Proxy, key: str, hold: Hold, suspend: Suspend, monkeypatch: pytest.MonkeyPatch
) -> None:
    def dial(*arguments: Any) -> Any:
        if key in threading.current_thread().name:
            hanging.append(arguments)
            may_connect.wait(TIMEOUT)
        return real_dial(*arguments)

    hanging: list[object] = []
    may_connect, real_dial = threading.Event(), _http._dial
    proxy.headers["Connection"] = "close"
    handles = hold(proxy.locks, 1)
    monkeypatch.setattr(_turns, "MAX_WAITERS", 2)
    monkeypatch.setattr(_http, "_dial", dial)
    with ThreadPoolExecutor() as pool, ExitStack() as cleanup:
        cleanup.callback(may_connect.set)
        for number in range(4):
            pool.submit(proxy.locks.hold(f"{key}/burst/{number}")(list))
        eventually(lambda: len(hanging) == 2)
        suspend(DUE)
        eventually(lambda: are_renewed(handles))


def test_no_acquire_takes_the_renewers_connection_but_the_last_release_does(
    proxy: Proxy, key: str, hold: Hold, suspend: Suspend
) -> None:
    (handle,) = hold(proxy.locks, 1)
    suspend(DUE)
    eventually(lambda: are_renewed([handle]))
    (connection,) = [operations for operations in proxy.connections if "renew" in operations]
    proxy.headers["Connection"] = "close"
    proxy.locks.hold(key)(list)()
    assert connection[-1] == "renew"
    handle.release()
    assert connection[-1] == "release"


@pytest.mark.filterwarnings("ignore::pytest.PytestUnhandledThreadExceptionWarning")
def test_a_renewer_that_fails_has_a_successor(
    proxy: Proxy, hold: Hold, suspend: Suspend, monkeypatch: pytest.MonkeyPatch
) -> None:
    def fail_once(*arguments: Any) -> Any:
        monkeypatch.setattr(_transport, "wait_readable", _http.wait_readable)
        raise SystemExit  # from a signal handler, which gevent runs in any greenlet

    handles = hold(proxy.locks, 1)
    monkeypatch.setattr(_transport, "wait_readable", fail_once)
    suspend(DUE)
    eventually(lambda: are_renewed(handles))
    assert _transport.wait_readable is _http.wait_readable


def test_the_thread_that_acquired_a_handle_is_gone_before_the_program_can_fork(
    proxy: Proxy, hold: Hold, monkeypatch: pytest.MonkeyPatch
) -> None:
    def rest_and_linger(claim: _driver.Driver, until: float) -> None:
        rest(claim, until)
        time.sleep(0.05)
        ended.append(claim)

    ended: list[_driver.Driver] = []
    rest = _driver.Driver._rest
    monkeypatch.setattr(_driver.Driver, "_rest", rest_and_linger)
    hold(proxy.locks, 1)
    assert len(ended) == 1


def test_a_held_lock_is_renewed_and_released_when_no_more_threads_can_start(proxy: Proxy, key: str) -> None:
    code = """if True:
        import atexit, sys, time, ticketing_locks as tl
        tl._lease.MAX_INTERVAL = 0.05
        handle = tl.Locks().acquire(sys.argv[1], maximum=None, lease=250)

        def await_renewal():
            end = handle._lease._first_end
            while handle._lease._first_end == end:
                time.sleep(0.01)

        def refuse(thread):  # as Python 3.12.1 does
            raise RuntimeError("can't create new thread at interpreter shutdown")

        @atexit.register
        def clean_up():
            tl._threads.Thread.start, tl._tenure.RELEASE_WAIT = refuse, 60
            await_renewal()
            await_renewal()
            handle.release()
            print("released")

        await_renewal()"""
    proxy.headers["Connection"] = "close"  # so that each request needs a new connection
    assert run_python(proxy.address, code, key) == "released\n"
    assert not proxy.locks.holders(key)


@pytest.mark.parametrize("use", ["acquire(sys.argv[1], maximum=None, lease=250)", "hold(sys.argv[1], lease=250)"])
def test_a_lock_is_renewed_when_no_thread_can_start_after_its_grant(proxy: Proxy, key: str, use: str) -> None:
    code = f"""if True:
        import sys, threading, time, ticketing_locks as tl
        tl._lease.MAX_INTERVAL, tl._driver.MAX_UNATTENDED, tl._tenure.RELEASE_WAIT = 0.05, 0.1, 60
        start, is_held = tl._threads.Thread.start, threading.Event()

        def start_until_held(thread):
            if is_held.is_set() or "renewer" in thread.name:
                raise RuntimeError("can't create new thread at interpreter shutdown")
            start(thread)

        def work():
            with tl.Locks().{use} as lock:
                is_held.set()
                threading.main_thread().join()
                for _ in range(2):
                    end = lock._lease._first_end
                    while lock._lease._first_end == end:
                        time.sleep(0.01)
            print("released")

        tl._threads.Thread.start = start_until_held
        threading.Thread(target=work).start()
        is_held.wait()"""
    proxy.headers["Connection"] = "close"
    assert run_python(proxy.address, code, key) == "released\n"
    assert len(proxy.sent("renew")) >= 2
    assert not proxy.locks.holders(key)
