"""While no node serves, a client's requests and handshakes don't grow with its calls."""

import socket
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from typing import Any

import pytest
from conftest import TIMEOUT, Proxy, eventually, fails, has_no_threads, refuse

import ticketing_locks as tl
from ticketing_locks import _http, _outage, _probe, _reuse, _scout, _spare, _transport

OPERATIONS = ("ready", "acquire", "renew", "release", "cancel", "holders")


@pytest.fixture(params=[1, 3], ids=["one URL", "three URLs"])
def nodes(request: pytest.FixtureRequest, server: str, monkeypatch: pytest.MonkeyPatch) -> Iterator[list[Proxy]]:
    """A busy machine must not cause timeouts, or make a connection look old."""
    for name in ("BALANCER_TIMEOUT", "PROBE_TIMEOUT", "MAX_ROUND"):
        monkeypatch.setattr(_scout, name, TIMEOUT)
    monkeypatch.setattr(_reuse, "TRUSTED", TIMEOUT)
    with ExitStack() as stack:
        proxies = [stack.enter_context(Proxy(server)) for _ in range(request.param)]
        stack.callback(recover, proxies)
        yield proxies


def recover(nodes: list[Proxy]) -> None:
    for node in nodes:
        node.always.clear()


def begin_outage(nodes: list[Proxy], locks: tl.Locks | None = None) -> tl.Locks:
    """Let no node have a leader, and return a client that knows it."""
    for node in nodes:
        node.always.update(dict.fromkeys(OPERATIONS, refuse(503, "no_leader")))
    locks = locks or tl.Locks([node.address for node in nodes])
    assert next(iter(locks.observe("any"))).cut_off
    assert locks._real.scout.outage.is_on
    for node in nodes:
        node.requests.clear()
    return locks


def count_probes(nodes: list[Proxy]) -> int:
    return sum(len(node.probes) for node in nodes)


def await_probes(nodes: list[Proxy], rounds: int) -> None:
    expected = count_probes(nodes) + rounds * len(nodes)
    eventually(lambda: count_probes(nodes) >= expected)


def use(locks: tl.Locks, key: str) -> None:
    with locks.hold(key, wait=TIMEOUT):
        pass


def test_waiting_calls_share_one_probe_instead_of_retrying(
    nodes: list[Proxy], key: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    locks = tl.Locks([node.address for node in nodes])
    handles = [locks.acquire(f"{key}/held/{number}", maximum=None, lease=250) for number in range(5)]
    monkeypatch.setattr(_outage.Outage, "pause", lambda outage: TIMEOUT)
    monkeypatch.setattr(_scout, "MAX_ROUND", 0.2)
    begin_outage(nodes, locks)
    with ThreadPoolExecutor(30) as pool:
        before = count_probes(nodes)
        calls = [pool.submit(use, locks, f"{key}/{number}") for number in range(20)]
        calls += [pool.submit(handle.release) for handle in handles]
        eventually(lambda: len(locks._real.scout.outage.listeners) >= len(calls))
        eventually(lambda: sum(len(node.requests) for node in nodes) >= len(handles))
        assert count_probes(nodes) <= before + len(nodes)
        assert [op for node in nodes for op, _, _ in node.requests] == ["release"] * len(handles)  # first attempts

        recover(nodes)
        with locks._real.request("renew") as renewal:  # it doesn't wait for the probe, and its answer ends the outage
            assert renewal.send({"key": key, "token": "1"}).code == "not_current"
        for call in calls:
            call.result(TIMEOUT / 2)


def test_a_call_fails_with_the_probes_reason_and_leaves_nothing_running(nodes: list[Proxy], key: str) -> None:
    locks = begin_outage(nodes)
    before = count_probes(nodes)
    error = fails(tl.Unavailable, locks.hold(key, wait=0.001), r"acquire at 127\.0\.0\.1:\d+: no_leader")
    assert error.code == "no_leader" and count_probes(nodes) > before
    eventually(has_no_threads)
    assert not any(node.requests for node in nodes)  # not even a cancel


def test_a_new_call_does_not_fail_on_stale_knowledge(nodes: list[Proxy], key: str) -> None:
    locks = begin_outage(nodes)
    eventually(has_no_threads)
    recover(nodes)
    with locks.hold(key, wait=0.001):
        assert not locks._real.scout.outage.is_on


def test_a_drained_server_gets_a_release(nodes: list[Proxy], key: str) -> None:
    locks = tl.Locks([node.address for node in nodes])
    with locks.hold(key, cooldown=1, lease=250):  # without a confirmed release, it raises Unconfirmed
        begin_outage(nodes, locks)
        for node in nodes:
            del node.always["release"]
    assert sum(len(node.sent("release")) for node in nodes) == 1


@pytest.mark.parametrize("page", [(200, b"<html>"), (404, b"<html>"), (503, b"<html>"), None])
def test_a_proxy_that_hides_the_probes_path_does_not_prolong_an_outage(nodes: list[Proxy], key: str, page: Any) -> None:
    locks = begin_outage(nodes)
    recover(nodes)
    for node in nodes:
        node.always["ready"] = lambda send: page
    use(locks, key)


def test_an_outage_opens_no_connection_between_two_turns(
    nodes: list[Proxy], key: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(_outage.Outage, "take_turn", lambda outage: False)
    locks = begin_outage(nodes)
    with ThreadPoolExecutor() as pool:
        call = pool.submit(use, locks, key)
        await_probes(nodes, 2)
        connections = [len(node.connections) for node in nodes]
        await_probes(nodes, 3)
        assert [len(node.connections) for node in nodes] == connections
        assert all(node.probes[-1]["Ticketing-Keep-Alive"] == "true" for node in nodes)
        recover(nodes)
        call.result()


def test_trial_connections_do_not_pile_up(nodes: list[Proxy], key: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_outage.Outage, "take_turn", lambda outage: True)
    locks = begin_outage(nodes)
    with ThreadPoolExecutor() as pool:
        call = pool.submit(use, locks, key)
        await_probes(nodes, 4)
        assert all(len(node._idle) <= 2 for node in locks._real._nodes.values())
        assert all(len(node.connections) >= 2 for node in nodes)
        recover(nodes)
        call.result()


class Clock:
    """The fake time of an Outage."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch, addresses: str) -> None:
        self.time, self.outage = 0.0, _outage.Outage()
        self.outage.set_addresses(addresses)
        monkeypatch.setattr(_outage, "now", lambda: self.time)

    def fail(self, address: str, began: float | None = None, code: str = "unknown") -> bool:
        self.time += 0.01
        self.outage.note(address, address, self.time if began is None else began, _transport.Answer(code, ""))
        return self.outage.is_on


def test_an_outage_needs_all_urls_to_fail_in_a_row(monkeypatch: pytest.MonkeyPatch) -> None:
    clock = Clock(monkeypatch, "abc")
    assert not any(clock.fail(address) for address in "aaaab")
    assert not clock.fail("c", code="held")
    assert [clock.fail(address) for address in "cab"] == [False, False, True]
    assert not clock.fail("a", code="certificate")


def test_one_frozen_node_behind_a_balancer_is_no_outage(monkeypatch: pytest.MonkeyPatch) -> None:
    clock = Clock(monkeypatch, "a")
    assert not any(clock.fail("a", began=0) for _ in range(10))
    assert [clock.fail("a") for _ in range(2)] == [False, True]


def test_the_pause_grows_only_after_an_ordinary_election(monkeypatch: pytest.MonkeyPatch) -> None:
    clock = Clock(monkeypatch, "a")
    clock.fail("a")
    for clock.time, longest in ((0.1, 0.1), (2, 0.1), (4, 0.6), (3600, 1)):
        assert longest * 0.49 <= clock.outage.pause() <= longest


@pytest.mark.parametrize(("addresses", "expected"), [("a", 20), ("abc", 5)])
def test_a_long_outage_has_few_turns(monkeypatch: pytest.MonkeyPatch, addresses: str, expected: int) -> None:
    clock, turns = Clock(monkeypatch, addresses), 0
    clock.fail("a")
    for step in range(160):
        clock.time = 100 + step / 16
        turns += clock.outage.take_turn()
    assert turns == expected


def test_a_probe_that_has_timed_out_gets_twice_the_time(
    server: str, monkeypatch: pytest.MonkeyPatch, suspend: Callable[[float], None]
) -> None:
    def time_out(url: Any, tls: Any, timeout: float, rotation: int) -> None:
        timeouts.append(timeout)
        suspend(timeout)
        raise TimeoutError

    timeouts: list[float] = []
    monkeypatch.setattr(_probe, "Connection", time_out)
    monkeypatch.setattr(_probe, "continue_in_background", lambda *arguments: None)
    transport = tl.Locks(server)._real
    node = transport.best_node([f"http://{server}"])
    tls = transport.config.source.credentials(node.url).tls
    for _ in range(7):
        _probe.probe_node(node, tls, transport.scout.outage, 0.5, 0, transport.scout.followed)
    assert timeouts == [0.5, 1, 2, 4, 8, 10, 10]


def test_a_slow_handshake_continues_and_later_attempts_wait_for_it(
    certificates: None, monkeypatch: pytest.MonkeyPatch
) -> None:
    def dial(*arguments: Any) -> socket.socket:
        dials.append(arguments)
        return real_dial(*arguments)

    dials: list[object] = []
    real_dial = _http._dial
    monkeypatch.setattr(_http, "_dial", dial)
    monkeypatch.setattr(_spare, "SPARE_TIMEOUT", TIMEOUT)
    monkeypatch.setattr(_outage, "LIST_TURN", TIMEOUT)
    monkeypatch.setattr(_transport, "FIRST_TIMEOUT", 0.05)
    with socket.create_server(("127.0.0.1", 0)) as first, socket.create_server(("127.0.0.1", 0)) as second:
        locks = tl.Locks([f"127.0.0.1:{silent.getsockname()[1]}" for silent in (first, second)], ca="cert")
        with locks._real.request("renew") as request:
            assert {request.send({}, limit=0.05).code for _ in range(8)} == {"unreachable"}
        assert len(dials) == 2
    eventually(has_no_threads)


def test_a_slow_renewal_is_awaited_instead_of_replaced(
    server: str, proxy: Proxy, monkeypatch: pytest.MonkeyPatch
) -> None:
    thaw = threading.Event()
    monkeypatch.setattr(_outage, "LIST_TURN", TIMEOUT)
    with Proxy(server) as second, ExitStack() as cleanup:
        cleanup.callback(thaw.set)
        proxy.always["renew"] = second.always["renew"] = lambda send: thaw.wait(TIMEOUT) and send()
        request = cleanup.enter_context(tl.Locks([proxy.address, second.address])._real.request("renew"))
        body = {"key": "a", "token": "1"}
        assert {request.send(body, limit=0.01).code for _ in range(8)} == {"unknown"}
        thaw.set()
        assert request.send(body).code == "not_current"
        eventually(lambda: proxy.sent("renew") and second.sent("renew"))
        assert len(proxy.connections) == len(second.connections) == 1
