"""One renewer keeps all locks of a client, with a number of requests that doesn't grow with the locks."""

import json
import logging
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
    _batching,
    _concurrency,
    _driver,
    _http,
    _lease,
    _renewal,
    _renewer,
    _threads,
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


def for_batches(fault: Callable[[Any], Any]) -> Callable[[Any], Any]:
    return lambda send: fault(send) if "locks" in send.body else send()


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
    monkeypatch.setattr(_batching, limit, value)
    handles = hold(proxy.locks, 12)
    suspend(DUE)
    eventually(lambda: are_renewed(handles))
    assert sum(sizes(proxy)) == 12 and 1 < len(sizes(proxy)) <= 3
    assert max(sizes(proxy)) <= _batching.MAX_ENTRIES
    assert all(len(json.dumps(body.get("locks"))) <= _batching.MAX_BYTES for body in proxy.sent("renew"))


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
        late._tenure._claims[0]._renewing[1].put_off(20)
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


REFUSALS = {
    "an old node": refuse(400, "invalid"),
    "an old node's limit": refuse(413, "too_large"),
    "a proxy's page": lambda send: (403, b"<html>"),
    "too few results": lambda send: (200, b'{"results": [{"valid_ms": 250000}]}'),
    "a single result": lambda send: (200, b'{"valid_ms": 250000}'),
    "a reset": lambda send: None,
    "a proxy's failure": lambda send: (502, b"<html>"),
}


@pytest.mark.parametrize("refusal", REFUSALS)
def test_a_refused_batch_is_sent_singly_and_tried_again_after_a_minute(
    proxy: Proxy, hold: Hold, suspend: Suspend, refusal: str
) -> None:
    handles = hold(proxy.locks, 5)
    proxy.always["renew"] = for_batches(REFUSALS[refusal])
    suspend(DUE)
    eventually(lambda: are_renewed(handles))
    assert sizes(proxy).count(1) >= 5 and sum(size > 1 for size in sizes(proxy)) <= 2

    proxy.always.clear()  # as if a balancer led to an upgraded node now
    for seconds, size in ((DUE, 1), (_batching.SINGLES_FOR, 5)):
        eventually(lambda: count_renewers() == 1)
        proxy.requests.clear()
        suspend(seconds)
        eventually(lambda: are_renewed(handles))
        assert set(sizes(proxy)) == {size}


def test_batches_that_a_proxy_swallows_cost_no_lock(
    proxy: Proxy, hold: Hold, suspend: Suspend, monkeypatch: pytest.MonkeyPatch
) -> None:
    def swallow_batch(connection: _http.Connection, method: str, path: str, headers: bytes, body: bytes = b"") -> None:
        if b'"locks"' in body:
            silent.add(connection)
        else:
            send(connection, method, path, headers, body)

    def wait(connections: list[_http.Connection], timeout: float) -> None:
        if silent.issuperset(connections):
            suspend(timeout)
        else:
            _http.wait_readable(connections, timeout)

    silent: set[_http.Connection] = set()
    send, handles = _http.Connection.send, hold(proxy.locks, 5)
    monkeypatch.setattr(_http.Connection, "send", swallow_batch)
    monkeypatch.setattr(_transport, "wait_readable", wait)
    suspend(DUE)
    eventually(lambda: are_renewed(handles))
    assert silent


@pytest.mark.parametrize("failure", [refuse(503, "no_leader"), refuse(429, "busy"), refuse(401, "unauthorized")])
def test_what_a_single_renewal_would_get_too_does_not_end_the_batches(
    proxy: Proxy, hold: Hold, suspend: Suspend, failure: Any
) -> None:
    handles = hold(proxy.locks, 5)
    proxy.always["renew"] = lambda send: failure(send) if len(proxy.sent("renew")) <= 3 else send()
    suspend(DUE)
    eventually(lambda: are_renewed(handles))
    assert sizes(proxy) == [5] * 4


def test_single_renewals_use_more_connections_up_to_a_limit(
    proxy: Proxy, hold: Hold, thaw: threading.Event, suspend: Suspend, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(_concurrency, "MAX_SENDERS", 4)
    handles = hold(proxy.locks, 20)
    proxy.once["renew"] = refuse(400, "invalid")
    suspend(DUE)
    eventually(lambda: len(proxy.sent("renew")) >= 1 + 4)
    assert count_renewers() == 4
    thaw.set()
    eventually(lambda: are_renewed(handles))
    assert sum("renew" in operations for operations in proxy.connections) == 4


def test_answers_after_a_timeout_count_as_slow_ones(
    proxy: Proxy, hold: Hold, thaw: threading.Event, suspend: Suspend, monkeypatch: pytest.MonkeyPatch
) -> None:
    durations: list[float] = []
    monkeypatch.setattr(_concurrency.Concurrency, "note", lambda _, duration, is_slow: durations.append(duration))
    monkeypatch.setattr(_transport, "FIRST_TIMEOUT", TIMEOUT)
    handles = hold(proxy.locks, 8)
    proxy.once["renew"] = refuse(400, "invalid")
    suspend(DUE)
    eventually(lambda: len(proxy.sent("renew")) == 1 + 8)
    suspend(LEASE / 4)
    eventually(lambda: all(handle._lease.obstacle for handle in handles))
    thaw.set()
    eventually(lambda: sum(duration >= LEASE / 4 for duration in durations) >= 2)


def test_an_answer_ends_the_silence_for_the_locks_that_still_wait(
    proxy: Proxy, hold: Hold, suspend: Suspend, monkeypatch: pytest.MonkeyPatch
) -> None:
    may_answer = threading.Event()
    monkeypatch.setattr(_transport, "FIRST_TIMEOUT", TIMEOUT)
    handles = hold(proxy.locks, 2)
    proxy.once["renew"] = refuse(503, "no_leader")
    old_node = refuse(400, "invalid")
    proxy.always["renew"] = lambda send: old_node(send) if "locks" in send.body else may_answer.wait(TIMEOUT) and send()
    suspend(DUE)
    eventually(lambda: 1 in sizes(proxy))
    silences = [handle._lease._unanswered_since.copy() for handle in handles]
    may_answer.set()
    assert silences == [{}, {}]


@pytest.mark.parametrize(
    ("locks", "fastest", "is_slow", "expected"),
    [
        (8000, 0.001, False, 16),
        (1000, 0.1, False, 50),
        (1000, 1, False, 64),
        (8000, 0.1, False, 250),
        (10**6, 1, False, 1024),
        (1000, 1, True, 500),
        (8000, 1, True, 1024),
    ],
)
def test_only_slow_answers_and_many_locks_bring_more_connections(
    locks: int, fastest: float, is_slow: bool, expected: int
) -> None:
    concurrency = _concurrency.Concurrency()
    for duration in [fastest, 5] * _concurrency.SAMPLES:
        concurrency.note(duration, is_slow or duration > fastest)
    assert concurrency.wanted(locks, 2, locks) == expected


def test_a_slow_old_server_gets_more_than_the_usual_limit(
    proxy: Proxy, hold: Hold, suspend: Suspend, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(_concurrency, "USUAL_LIMIT", 2)
    monkeypatch.setattr(_concurrency, "SLOW_SAMPLES", 1)
    monkeypatch.setattr(_transport, "FIRST_TIMEOUT", TIMEOUT)
    handles = hold(proxy.locks, 20)
    turns = threading.Semaphore(0)
    proxy.once["renew"] = refuse(400, "invalid")
    proxy.always["renew"] = lambda send: turns.acquire(timeout=TIMEOUT) and send()
    suspend(DUE)
    eventually(lambda: len(proxy.sent("renew")) == 1 + 2)
    suspend(2 * LEASE * _renewal.SLOW_PART)
    (renewer,) = _renewer._process.get().renewers.values()
    eventually(lambda: all(attempt.looks == 2 for sender in renewer._senders for attempt in sender.request._pending))
    turns.release()
    eventually(lambda: len(proxy.sent("renew")) >= 1 + _concurrency.MIN_SENDERS)
    turns.release(100)
    eventually(lambda: are_renewed(handles))


@pytest.mark.parametrize("takes_batches", [True, False])
def test_acquires_give_way_only_to_late_single_renewals(
    proxy: Proxy, key: str, hold: Hold, suspend: Suspend, monkeypatch: pytest.MonkeyPatch, takes_batches: bool
) -> None:
    monkeypatch.setattr(_turns, "MAX_BEHIND", 1)
    monkeypatch.setattr(_renewal, "PROMPT", 10 * LEASE)
    handles = hold(proxy.locks, 3)
    if not takes_batches:
        proxy.always["renew"] = for_batches(refuse(400, "invalid"))
    with monkeypatch.context() as slow_machine:
        slow_machine.setattr(_renewer, "CATCH_UP", 100)
        suspend(DUE)
        eventually(lambda: are_renewed(handles))
    suspend(2 * DUE)
    eventually(lambda: are_renewed(handles))

    may_answer = threading.Event()
    proxy.requests.clear()
    proxy.always["acquire"] = lambda send: may_answer.wait(TIMEOUT) and send()
    with ThreadPoolExecutor() as pool, ExitStack() as cleanup:
        cleanup.callback(may_answer.set)
        calls = [pool.submit(proxy.locks.hold(f"{key}/burst/{number}")(list)) for number in range(4)]
        if not takes_batches:
            eventually(lambda: len(_turns._lines.get().lines.get(proxy.locks._real.config, ())) == 4)
        eventually(lambda: len({body["key"] for body in proxy.sent("acquire")}) == (4 if takes_batches else 1))
    assert [call.result() for call in calls] == [[]] * 4
    assert not _turns._lines.get().lines


def test_acquires_do_not_give_way_to_renewals_that_an_outage_has_delayed(
    proxy: Proxy, hold: Hold, suspend: Suspend, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(_renewal, "PROMPT", 10 * LEASE)
    handles = hold(proxy.locks, 3)
    (renewer,) = _renewer._process.get().renewers.values()
    proxy.once["renew"] = refuse(400, "invalid")
    proxy.always["renew"] = refuse(503, "no_leader")
    suspend(DUE)
    eventually(lambda: renewer._is_failing)
    suspend(DUE)
    del proxy.always["renew"]
    eventually(lambda: are_renewed(handles))
    assert not proxy.locks._real.is_behind()


def test_an_answer_that_this_process_reads_late_is_not_slow(locks: tl.Locks, key: str, suspend: Suspend) -> None:
    locks.acquire(key, maximum=None).release()  # leaves a connection
    with locks._real.request("renew") as request:
        request.look_times = [1]
        body = {"key": key, "token": "1", "lease": "1s"}
        request.post(body)
        attempt = request.awaited()
        assert attempt
        _http.wait_readable([attempt.connection], TIMEOUT)
        suspend(2)
        answer = request.send(body)
    assert (answer.code, answer.looks) == ("not_current", 0)


def test_while_no_node_serves_single_renewals_are_sent_one_at_a_time(
    proxy: Proxy, hold: Hold, suspend: Suspend, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(_batching, "MAX_ENTRIES", 1)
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
    answer = _answer.parse_batch(response, 0, 2)
    assert answer.code == _answer.NO_BATCHES and not answer.parts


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
    monkeypatch.setattr(_threads, "EXIT_WAIT", TIMEOUT)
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
