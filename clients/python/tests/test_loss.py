"""The release after a loss says why the lock was lost, if the library can tell."""

import json
from collections.abc import Callable
from typing import Any

import pytest
from conftest import Proxy, eventually, refuse

import ticketing_locks as tl
from ticketing_locks import _keeper, _loss, _renewer

Suspend = Callable[[float], None]
LEASE = 250


@pytest.fixture(autouse=True)
def new_pulse(monkeypatch: pytest.MonkeyPatch) -> None:
    """Earlier tests have advanced the clock, so their standstills lie in the future."""
    monkeypatch.setattr(_keeper.current_keeper(), "pulse", _loss.Pulse())


def reported(proxy: Proxy) -> set[tuple[str | None, int]]:
    """Return the reason and the whole seconds of each release."""
    releases = [headers for op, _, headers in proxy.requests if op == "release"]
    assert {headers["Ticketing-Gave-Up"] for headers in releases} == {"true"}
    return {(headers["Ticketing-Loss"], int(headers.get("Ticketing-Loss-Ms", 0)) // 1000) for headers in releases}


def release_lost(handle: tl.Handle) -> None:
    eventually(lambda: handle.lost)
    with pytest.raises(tl.LockLost):
        handle.release()


def test_a_handle_reports_its_maximum_with_each_retry(proxy: Proxy, key: str, suspend: Suspend) -> None:
    handle = proxy.locks.acquire(key, maximum=20, lease=LEASE)
    suspend(100)
    proxy.once["release"] = refuse(503, "no_leader")
    release_lost(handle)
    eventually(lambda: len(proxy.sent("release")) == 2)
    ((name, seconds),) = reported(proxy)
    assert name == "maximum" and 20 <= seconds < 100


def test_a_process_that_stood_still_says_for_how_long(proxy: Proxy, key: str, suspend: Suspend) -> None:
    with pytest.raises(tl.LockLost), proxy.locks.hold(key, lease=LEASE):
        suspend(1000)
    eventually(lambda: proxy.sent("release"))
    ((name, seconds),) = reported(proxy)
    assert name == "stalled" and 999 <= seconds < 1100


@pytest.mark.parametrize(
    ("failure", "expected"),
    [
        (refuse(503, "no_leader"), "no_answer"),
        (lambda send: None, "no_answer"),
        (refuse(401, "unauthorized"), "refused"),
    ],
)
def test_a_running_process_reports_silence_or_a_refused_token(
    proxy: Proxy, key: str, suspend: Suspend, monkeypatch: pytest.MonkeyPatch, failure: Any, expected: str
) -> None:
    monkeypatch.setattr(_loss, "MIN_STANDSTILL", 10 * LEASE)  # so the clock's jumps count as running time
    monkeypatch.setattr(_renewer, "TICK", 0.05)
    proxy.always["renew"] = failure
    handle = proxy.locks.acquire(key, maximum=None, lease=LEASE)
    suspend(30)
    eventually(lambda: handle._lease.obstacle)
    suspend(LEASE)
    release_lost(handle)
    eventually(lambda: proxy.sent("release"))
    ((name, seconds),) = reported(proxy)
    assert name == expected and (LEASE / 2 < seconds < LEASE - 30 if expected == "no_answer" else seconds == 0)


def test_a_lock_that_the_server_has_ended_has_no_reason(proxy: Proxy, key: str, suspend: Suspend) -> None:
    proxy.always["renew"] = refuse(410, "not_current")
    handle = proxy.locks.acquire(key, maximum=None, lease=LEASE)
    suspend(30)
    eventually(lambda: handle.lost)
    suspend(1000)
    release_lost(handle)
    eventually(lambda: proxy.sent("release"))
    assert reported(proxy) == {(None, 0)}


@pytest.mark.parametrize(
    ("gaps", "unanswered_since", "expected"),
    [
        ([(9, 16), (16, 17)], 99, _loss.Cause("stalled", 7)),
        ([(10, 12), (13, 16), (17, 19)], 12, _loss.Cause("stalled", 3)),
        ([(12, 14)], 10.5, _loss.Cause("no_answer", 9.5)),
        ([(0, 11), (19, 100)], 11, _loss.Cause("no_answer", 9)),
        ([(10, 14)], 16, None),
        ([(15, 19)], 12, None),
        ([], 99, None),
    ],
)
def test_the_reason_is_what_took_most_of_the_time(
    monkeypatch: pytest.MonkeyPatch, gaps: list[tuple[int, int]], unanswered_since: float, expected: _loss.Cause | None
) -> None:
    pulse = _loss.Pulse()
    for start, end in gaps:
        monkeypatch.setattr(_loss, "now", lambda start=start: start)
        pulse.restart()
        monkeypatch.setattr(_loss, "now", lambda end=end: end)
        pulse.beat(1000)
    assert _loss.explain_expiry(pulse, due=10, end=20, unanswered_since=unanswered_since) == expected


def test_each_key_that_the_server_has_refused_is_given_up(proxy: Proxy, key: str, suspend: Suspend) -> None:
    refused = {"code": "not_current", "message": "it began a grace period after a crash", "grace_period": True}

    def refuse_two(send: Any) -> tuple[int, bytes]:
        results = [{"valid_ms": LEASE * 1000} if "kept" in lock["key"] else refused for lock in send.body["locks"]]
        return 200, json.dumps({"results": results}).encode()

    proxy.always["renew"] = refuse_two
    keys = [f"{key}/{name}" for name in ("first", "second", "kept")]
    with pytest.raises(tl.LockLost, match="grace period"), proxy.locks.hold(keys, lease=LEASE, job=True) as lock:
        eventually(lambda: len(lock._lease.renewing) == 3)
        suspend(30)  # until a renewal is due
        eventually(lambda: len(lock._lease._revoked) == 2)
    releases = {body["key"]: headers for op, body, headers in proxy.requests if op == "release"}
    assert [releases[key]["Ticketing-Gave-Up"] for key in keys] == ["true", "true", None]
    assert not any(headers["Ticketing-In-Time"] for headers in releases.values())
