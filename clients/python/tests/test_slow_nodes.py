"""A client gets through to a slow node, and still leaves a frozen one."""

import asyncio
import json
import math
import threading
from contextlib import closing
from dataclasses import dataclass, field

import pytest
from conftest import TIMEOUT

from ticketing_locks import Locks, _claim, _http, _transport

FROZEN = math.inf
LEASE = 15
SUCCESS = b'HTTP/1.0 200 OK\r\n\r\n{"token": "1", "valid_ms": %d}' % (LEASE * 1000)


@dataclass
class Network:
    """Answers a transport's attempts in fake time."""

    transport: _transport.Transport
    clock: float = 0
    delays: list[float] = field(default_factory=list)
    open: set["Connection"] = field(default_factory=set)
    most_open: int = 0
    rejects_expect: bool = False

    def wait(self, connections: list["Connection"], timeout: float) -> None:
        first_answer = min(connection.answers_at for connection in connections)
        self.clock = min(self.clock + timeout, first_answer)

    def finish(self, request: _transport.Request, *delays: float, hold: float = 0) -> _transport.Answer:
        """Repeat a request until it succeeds. Each attempt gets the next delay, and the last delay repeats."""
        self.delays = list(delays)
        for _ in range(30):
            answer = request.send({}, hold=hold)
            if answer.code == "ok":
                return answer
            assert not request.refusal()
        pytest.fail("no answer has counted")

    def time_of(self, op: str, *delays: float, hold: float = 0) -> float:
        began = self.clock
        self.finish(self.transport.request(op), *delays, hold=hold)
        return self.clock - began


class Connection:
    socket = None

    def __init__(self, network: Network) -> None:
        self.network = network
        self.answers_at = FROZEN

    def send(self, method: str, path: str, headers: bytes, body: bytes) -> None:
        network = self.network
        self.expects = _transport.EXPECT_CONTINUE in headers
        self.response, self.answers_at = SUCCESS, network.clock + network.delays[0]
        if self.expects and network.rejects_expect:
            self.response, self.answers_at = b"HTTP/1.0 417 Expectation Failed\r\n\r\n", network.clock
        network.delays = network.delays[1:] or network.delays
        network.open.add(self)
        network.most_open = max(network.most_open, len(network.open))

    def receive(self) -> _http.Response | None:
        return _http._parse(self.response, closed=True) if self.network.clock >= self.answers_at else None

    def has_input(self) -> bool:
        return self.expects and self.answers_at != FROZEN

    def close(self) -> None:
        self.network.open.remove(self)


@pytest.fixture
def network(server, monkeypatch, first_timeout):
    first_timeout()
    network = Network(Locks(server)._real)
    monkeypatch.setattr(_transport, "now", lambda: network.clock)
    monkeypatch.setattr(_transport, "wait_readable", network.wait)
    monkeypatch.setattr(_transport, "Connection", lambda *args: Connection(network))
    return network


def test_acquires_adapt_to_a_slow_node_and_have_one_attempt_open(network):
    assert network.time_of("acquire", 3) == 0.5 + 1 + 2 + 3
    assert network.time_of("acquire", 5) == 0.5 + 5
    assert network.most_open == 1


def test_neither_a_long_poll_nor_an_old_late_answer_lengthens_a_retry(network):
    network.time_of("acquire", 4)
    network.time_of("acquire", 10, hold=10)
    assert network.time_of("acquire", 5, 5, 0) == 0.5 + 1


def test_an_acquire_gets_through_a_proxy_that_rejects_the_expect_header(network):
    network.rejects_expect = True
    assert network.time_of("acquire", 0.75) == 3 * 0.5 + 0.75


def test_a_real_server_confirms_a_request_before_it_decides(server, key):
    transport = Locks(server)._real
    url = transport.config.urls[0]
    headers = b"Content-Type: application/json\r\n" + _transport.EXPECT_CONTINUE
    connection = _http.Connection(url, transport.config.source.credentials(url).tls, TIMEOUT, 0)
    with closing(connection):
        with Locks(server).hold(key):
            connection.send("POST", "/v1/acquire", headers, json.dumps({"key": key, "wait": "1m"}).encode())
            _http.wait_readable([connection], TIMEOUT)
            assert connection.receive() is None
            assert connection.has_input()
        assert connection.await_response(TIMEOUT).head.status == 200


def test_a_waiter_at_a_slow_node_stays_patient(network):
    request = network.transport.request("acquire")
    for _ in range(3):
        network.finish(request, 10 + 1.5, hold=10)
    assert request.silences == 2


@pytest.mark.parametrize("op", ["acquire", "renew"])
def test_a_frozen_node_is_left_early_although_timeouts_have_adapted(network, op):
    network.time_of("acquire", 4)
    assert network.time_of(op, FROZEN, FROZEN, FROZEN, 0) == 3 * 0.5


@pytest.mark.parametrize("op", ["acquire", "renew"])
def test_earlier_outages_do_not_keep_a_waiter_or_holder_at_a_frozen_node(network, op):
    request = network.transport.request(op)
    for _ in range(10):
        network.finish(request, FROZEN, 0)
    assert network.clock == 10 * 0.5


@pytest.mark.parametrize(("delays", "sent"), [((6, FROZEN), 0), ((FROZEN, 6, FROZEN), 0.5)])
def test_a_late_renewal_counts_from_its_own_sending(network, delays, sent):
    answer = network.finish(network.transport.request("renew"), *delays)
    assert answer.valid_until == sent + LEASE
    assert network.most_open == _transport.MAX_PENDING
    assert not network.open


@pytest.mark.parametrize("form", ["thread", "task"])
def test_the_retry_of_a_slow_acquire_gets_the_rest_of_the_wait(proxy, key, first_timeout, monkeypatch, form):
    limits, send, thaw = [], _transport.Request.send, threading.Event()

    def record(request, body, **times):
        limits.append(times.get("limit"))
        return send(request, body, **times)

    first_timeout()
    monkeypatch.setattr(_claim, "ANSWER_TIMEOUT", 1000)
    monkeypatch.setattr(_transport.Request, "send", record)
    proxy.once["acquire"] = lambda send: thaw.wait(TIMEOUT) and None
    hold = proxy.locks.hold(key, wait=200)
    if form == "thread":
        hold(thaw.set)()
    else:
        asyncio.run(hold(asyncio.to_thread)(thaw.set))
    assert limits[0] < 150 < limits[1]
