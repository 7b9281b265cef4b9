"""What a client's calls cost each other in a burst or a long outage."""

from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack

import pytest
from conftest import TIMEOUT, Proxy, eventually, refuse

import ticketing_locks as tl
from ticketing_locks import _claim, _outage, _turns


@pytest.fixture(autouse=True)
def one_turn(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_turns, "MAX_WAITERS", 1)


def test_a_call_for_a_held_key_soon_makes_room(proxy: Proxy, key: str, other: Callable[[], object]) -> None:
    def polls() -> list[str]:
        return [body["poll"] for body in proxy.sent("acquire") if body["key"] == key]

    def await_line(length: int) -> None:
        eventually(lambda: length in map(len, _turns._lines.get().lines.copy().values()))

    proxy.always["acquire"] = lambda _: None
    with ThreadPoolExecutor() as pool, ExitStack() as cleanup:
        cleanup.callback(other)
        cleanup.callback(proxy.always.clear)
        pool.submit(proxy.locks.hold(key + "/first")(list))
        eventually(lambda: proxy.requests)
        pool.submit(proxy.locks.hold(key)(list))
        await_line(2)
        free = pool.submit(proxy.locks.hold(key + "/free")(list))
        await_line(3)
        proxy.always.clear()
        assert free.result(TIMEOUT) == []
        eventually(lambda: len(polls()) > 1)
    assert polls()[0] == "10ms" != polls()[1]


def test_a_job_behind_endless_waiters_gives_up(proxy: Proxy, key: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_claim, "TRY_TIMEOUT", 0)
    proxy.always["acquire"] = lambda _: None
    with ThreadPoolExecutor() as pool, ExitStack() as cleanup:
        cleanup.callback(proxy.always.clear)
        pool.submit(proxy.locks.hold(key)(list))
        eventually(lambda: proxy.requests)
        job = pool.submit(proxy.locks.hold(key + "/job", once_per=1, zone="UTC")(list))
        assert isinstance(job.exception(TIMEOUT), tl.Unavailable)


def test_an_outage_behind_a_proxy_piles_up_no_connections(proxy: Proxy, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_outage, "LONG_OUTAGE", 0)
    monkeypatch.setattr(_outage, "TURN_INTERVAL", 0)
    proxy.always["holders"] = refuse(503, "no_leader")  # unlike a server, the proxy leaves each connection open
    transport = proxy.locks._transport()
    with transport.request("holders") as request:
        for _ in range(3):
            assert request.send({}).code == "no_leader"
    assert not any(node.has_idle() for node in transport._nodes.values())


def test_an_answer_of_a_leader_ends_the_outage(proxy: Proxy, key: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_outage, "LONG_OUTAGE", 0)
    monkeypatch.setattr(_outage, "TURN_INTERVAL", TIMEOUT)
    failures = [refuse(503, "no_leader")] * 2
    proxy.always["acquire"] = lambda send: failures.pop()(send) if failures else send()
    proxy.locks.hold(key)(list)()
    assert ["Ticketing-Keep-Alive" in headers for _, _, headers in proxy.requests] == [False, False, True, False]
