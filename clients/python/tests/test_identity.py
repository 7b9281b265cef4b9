"""Which cluster a client follows. Proxies announce identities in front of one server, which ignores the header."""

import asyncio
import gc
import json
import os
import socket
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

import pytest
from conftest import ROOT, TIMEOUT, Proxy, eventually, fails, has_no_threads, post, refuse

import ticketing_locks as tl
from ticketing_locks import _claim, _identity, _scout

TABLE = json.loads((ROOT / "clients/testdata/identities.json").read_text())
IDENTITIES = TABLE["identities"]
LOST_DATA = "the server has lost its data"
RENEWAL = 30  # seconds after which a lease of 250 s needs a renewal


@pytest.mark.parametrize("case", TABLE["cases"])
def test_the_choice_of_an_identity(case):
    choice = _identity.Choice("abc")
    for step in TABLE["cases"][case]:
        for address in "abc":
            if address in step["serving"]:
                age_ms = str(1000 * step.get("ages", {}).get(address, 0))
                choice.see(address, _identity.parse_sighting(IDENTITIES[step["serving"][address]], age_ms), step["at"])
            else:
                choice.forget(address)
        choice.settle(step["at"])

        acquire, holder, warnings = choice.for_acquire(step["at"]), choice.for_holder(), choice.take_warnings()
        assert str(choice.followed) == IDENTITIES[step["follows"]], step
        assert (" ".join(sorted(acquire.addresses)) or acquire.code) == step["acquire"], step
        assert acquire.is_conflict == ("conflict" in step), step
        assert (" ".join(sorted(holder.addresses)) or holder.code) == step["holder"], step
        assert step.get("message", "") in acquire.message
        assert [step.get("warning", "") in warning for warning in warnings] == [True] * ("warning" in step), step


@pytest.mark.parametrize("header", ["", "a-b-1", IDENTITIES["A1"] + "x", IDENTITIES["A1"].upper(), "-" * 9999])
def test_a_malformed_identity_is_none(header):
    assert _identity.parse_identity(header) == _identity.NO_IDENTITY


@pytest.mark.parametrize("header", ["", "-1", "1e9", "inf", "1, 2", "9" * 9999])
def test_a_malformed_age_is_none(header):
    assert _identity.parse_sighting(IDENTITIES["A1"], header).age == 0


def become(node, name):
    """Let a proxy announce an identity. With None, it has no leader."""
    node.always.clear()
    node.headers["Ticketing-Identity"] = IDENTITIES[name or "none"]
    if not name:
        node.always.update(dict.fromkeys(["ready", "acquire", "renew", "release"], refuse(503, "no_leader")))


def forget_grant(node, op, **fields):
    body = {"code": "not_current", "message": "an operator has released it", "known_ms": 0, **fields}
    node.always[op] = lambda send: (410, json.dumps(body).encode())


def use(locks, key):
    with locks.hold(key, wait=TIMEOUT):
        pass


@pytest.fixture
def second(server):
    with Proxy(server) as second:
        yield second


@pytest.fixture
def both(proxy, second, full_rounds):
    """A client of both proxies."""
    return tl.Locks([proxy.address, second.address])


def test_two_clusters_are_refused_until_only_one_serves(proxy, second, both, key):
    become(proxy, "A1")
    become(second, "B1")
    error = fails(tl.Rejected, both.hold(key), "different clusters")
    assert error.code == "not_cluster" and proxy.address in str(error) and second.address in str(error)
    with pytest.raises(tl.Rejected, match="different clusters"):
        both.holders(key)
    with pytest.raises(tl.Rejected, match="different clusters"):
        next(iter(both.observe(key)))
    assert not proxy.requests and not second.requests

    become(proxy, None)
    use(both, key)
    assert not proxy.requests and second.requests[0][2]["Ticketing-Identity"] == IDENTITIES["B1"]


def test_probes_have_no_token(proxy, second, key):
    fails(tl.Rejected, tl.Locks([proxy.address, second.address], token="wrong").hold(key), "rejects the client token")
    assert {"Authorization" in headers for headers in proxy.probes + second.probes} == {False}


def test_the_steady_path_asks_nobody(proxy, second, both, key):
    become(proxy, "A1")
    become(second, "A2")
    for _ in range(3):
        use(both, key)
    assert len(proxy.probes) == len(second.probes) == 1
    assert not proxy.requests


def use_in_task(locks: tl.Locks, key: str) -> None:
    async def hold() -> None:
        async with locks.hold(key, wait=TIMEOUT):
            pass

    asyncio.run(hold())


@pytest.mark.parametrize("form", [use, use_in_task])
def test_the_first_lock_uses_the_connections_of_the_probes(proxy, second, both, key, form):
    become(proxy, "A1")
    become(second, "A1")
    proxy.headers["Ticketing-Forwarded"] = "true"
    form(both, key)
    assert proxy.connections == [["ready", "acquire"]]
    assert second.connections == [["ready", "release"]]


def test_a_connection_to_another_cluster_is_not_kept(proxy, second, both, key):
    become(proxy, "A1")
    become(second, None)
    use(both, key)
    become(proxy, None)
    become(second, "B1")
    eventually(lambda: fails(tl.Unavailable, both.hold(key, wait=0.1)).code == "other_cluster")
    eventually(has_no_threads)
    assert not both._transport()._nodes[f"http://{second.address}"].has_idle()
    before = [operations.copy() for operations in second.connections]

    become(second, "A1")
    use(both, key)
    assert second.connections[: len(before)] == before


def test_a_connection_from_before_the_choice_of_a_cluster_is_not_used_for_another(proxy, second, both, key):
    become(proxy, "A1")
    become(second, "B1")
    fails(tl.Rejected, both.hold(key), "different clusters")

    become(proxy, None)
    become(second, "A1")  # as if its name led to another host now
    use(both, key)
    assert second.connections[0] == ["ready"]


def test_probes_leave_one_connection_to_a_node_until_the_client_is_gone(proxy, second, both):
    locks = tl.Locks([proxy.address, second.address])  # pytest would keep `both` alive
    for _ in range(3):
        locks._transport().scout.find_followed()
    eventually(has_no_threads)
    sockets = [connection.socket for node in locks._transport()._nodes.values() for connection, _, _ in node._idle]
    assert len(sockets) == 2

    del locks
    gc.collect()
    eventually(lambda: all(sock.fileno() == -1 for sock in sockets))


def test_a_probe_through_a_single_address_leaves_no_connection(proxy, key):
    proxy.locks._transport().scout.find_followed()
    use(proxy.locks, key)
    assert proxy.connections[0] == ["ready"]


def test_a_holder_stays_with_its_cluster_when_a_second_one_appears(proxy, second, both, key, suspend):
    become(proxy, "A1")
    become(second, None)
    with both.hold(key, lease=250):
        become(second, "B1")
        forget_grant(second, "renew", lost=True)
        proxy.once["renew"] = refuse(503, "unknown")
        suspend(RENEWAL)
        eventually(lambda: len(proxy.sent("renew")) > 1)
        assert fails(tl.Rejected, both.hold(key + "2", wait=0.1), "different clusters").code == "not_cluster"
    assert proxy.sent("release") and not second.sent("release")


@pytest.mark.parametrize("is_lasting", [False, True])
def test_a_client_with_a_cluster_waits_for_the_end_of_a_conflict(proxy, second, both, key, monkeypatch, is_lasting):
    monkeypatch.setattr(_identity, "CONFLICT_TIME", 10 * TIMEOUT)
    become(proxy, "A1")
    become(second, None)
    use(both, key)
    become(second, "B1")
    proxy.once["acquire"] = refuse(503, "no_leader")  # so the client asks all addresses again
    asked = len(second.probes)
    with ThreadPoolExecutor() as pool:
        waiter = pool.submit(use, both, key)
        eventually(lambda: len(second.probes) > asked + 3)
        assert not waiter.done() and len(proxy.sent("acquire")) == 2
        if is_lasting:
            monkeypatch.setattr(_identity, "CONFLICT_TIME", 0)
            assert waiter.exception().code == "not_cluster"
        else:
            become(second, None)
            waiter.result()
    assert not second.requests


def test_a_holder_keeps_its_lock_across_a_move(proxy, second, both, key, suspend):
    become(proxy, "A1")
    become(second, None)
    with both.hold(key, lease=250) as lock:
        become(second, "A1-moved")
        proxy.once["renew"] = refuse(503, "no_leader")  # then the old node serves again
        suspend(RENEWAL)
        eventually(lambda: second.sent("renew"))
        lock.check()
    use(both, key)
    assert len(second.sent("release")) == 2 and not proxy.sent("release")


def test_a_silent_address_is_not_awaited_but_its_late_answer_counts(proxy, second, key, monkeypatch):
    for name in ("MAX_ROUND", "PROBE_TIMEOUT"):
        monkeypatch.setattr(_scout, name, 10 * TIMEOUT)
    become(proxy, "A1")
    become(second, "B1")
    thaw = threading.Semaphore(0)
    second.always["ready"] = lambda send: thaw.acquire(timeout=2 * TIMEOUT) and send()
    locks = tl.Locks([second.address, proxy.address])
    use(locks, key)

    thaw.release()
    eventually(lambda: not any(thread.name == "ticketing probe" for thread in threading.enumerate()))
    fails(tl.Rejected, locks.hold(key, wait=0.1), "different clusters")  # although it is late again
    thaw.release()
    assert not second.requests


def test_a_silent_address_does_not_delay_the_end_of_an_election(proxy, key, monkeypatch):
    monkeypatch.setattr(_scout, "MAX_ROUND", 10 * TIMEOUT)
    monkeypatch.setattr(_scout, "PROBE_TIMEOUT", 10 * TIMEOUT)
    proxy.once["ready"] = refuse(503, "no_leader")
    with socket.create_server(("127.0.0.1", 0)) as silent:
        use(tl.Locks([f"127.0.0.1:{silent.getsockname()[1]}", proxy.address]), key)


def test_a_leader_that_missed_the_round_is_found_later(proxy, second, both, key, suspend):
    become(proxy, "A1")
    become(second, None)
    proxy.headers["Ticketing-Forwarded"] = "true"
    use(both, key)
    become(second, "A1")
    suspend(_scout.REFRESH)
    eventually(lambda: use(both, key) or second.requests)


def test_an_interrupted_round_hides_no_address(proxy, second, both, key, monkeypatch):
    def interrupt(thread):
        raise KeyboardInterrupt

    become(proxy, "A1")
    become(second, "B1")
    with monkeypatch.context() as patch, pytest.raises(KeyboardInterrupt):
        patch.setattr(threading.Thread, "start", interrupt)
        both.holders(key)
    fails(tl.Rejected, both.hold(key), "different clusters")


def test_a_restore_is_followed_at_once(proxy, key, caplog):
    become(proxy, "A1")
    use(proxy.locks, key)
    become(proxy, "A2")
    use(proxy.locks, key)
    assert len(proxy.sent("acquire")) == 2 and not proxy.probes
    assert f"following the identity {IDENTITIES['A2']}" in caplog.text


@pytest.mark.parametrize("other", ["B1", "A1", "none"])
def test_one_address_with_another_identity_is_used_after_250_s(proxy, server, key, other, suspend, caplog):
    become(proxy, "A2")
    use(proxy.locks, key)
    become(proxy, other)
    with ThreadPoolExecutor() as pool:
        waiter = pool.submit(lambda: proxy.locks.hold(key)(list)())
        eventually(lambda: len(proxy.probes) > 2)
        assert len(proxy.sent("acquire")) == 2 and "uses it in 250 s" in caplog.text
        assert json.loads(post(server, "holders", key=key)[1])["count"] == 0  # the grant was taken back
        suspend(250)
        waiter.result(TIMEOUT)
    assert "nothing else has served for 250 s" in caplog.text


def become_old(node, name):
    become(node, name)
    node.headers["Ticketing-Age-Ms"] = "9000000"


@pytest.mark.parametrize("state", ["slow", "electing"])
def test_one_wrong_address_does_not_win_an_idle_client(proxy, second, key, state, suspend):
    become(proxy, "A1")
    become(second, None)
    locks = tl.Locks([proxy.address, second.address])
    use(locks, key)
    suspend(300)

    become_old(proxy, "B1")
    thaw = threading.Event()
    if state == "slow":
        become(second, "A1")
        second.always["ready"] = lambda send: thaw.wait(TIMEOUT) and send()
    try:
        fails(tl.Unavailable, locks.hold(key, wait=2), "this client follows")
    finally:
        thaw.set()


def test_a_silent_address_does_not_delay_a_rebuild_of_long_ago(proxy, second, key, suspend):
    with socket.create_server(("127.0.0.1", 0)) as silent:
        locks = tl.Locks([proxy.address, second.address, f"127.0.0.1:{silent.getsockname()[1]}"])
        become(proxy, "A1")
        become(second, None)
        use(locks, key)
        suspend(300)

        become_old(proxy, "B1")
        become_old(second, "B1")
        use(locks, key)


def test_a_late_take_back_ends_no_accepted_grant(proxy, server, key):
    late_cancels = []

    def without_identity(send):
        proxy.headers["Ticketing-Identity"] = IDENTITIES["none"]
        proxy.once["ready"] = lambda send: become(proxy, "A1") or send()
        proxy.once["cancel"] = late_cancels.append
        proxy.once["acquire"] = overtake_cancel
        return send()

    def overtake_cancel(send):
        answer = send()
        late_cancels.pop()()
        return answer

    become(proxy, "A1")
    use(proxy.locks, key)
    proxy.once["acquire"] = without_identity
    with proxy.locks.hold(key, wait=TIMEOUT):
        assert json.loads(post(server, "holders", key=key)[1])["count"] == 1


def test_a_limited_wait_says_why_and_for_how_long(proxy, key):
    become(proxy, "A1")
    use(proxy.locks, key)
    become(proxy, "B1")
    proxy.always["acquire"] = refuse(503, "other_cluster")
    error = fails(tl.Unavailable, proxy.locks.hold(key, wait=0.1), r"has lost its data.*uses it in 2\d\d s")
    assert error.code == "other_cluster" and not proxy.sent("cancel")
    assert next(iter(proxy.locks.observe(key))).cut_off.code == "other_cluster"
    assert not proxy.sent("holders")


def test_a_load_balancer_with_a_stray_node_still_works(proxy, key):
    def stray(send):
        proxy.headers["Ticketing-Identity"] = IDENTITIES["B1"]
        proxy.once["ready"] = lambda send: become(proxy, "A1") or send()
        return refuse(503, "other_cluster")(send)

    become(proxy, "A1")
    use(proxy.locks, key)
    proxy.once["acquire"] = stray
    use(proxy.locks, key)
    assert ["ready"] in proxy.connections  # so the probe and the retry could each reach another node


@pytest.mark.parametrize("op", ["renew", "release"])
@pytest.mark.parametrize(("identity", "fields"), [("A1", {"lost": True}), ("B1", {"lost": True}), ("none", {})])
def test_a_holder_learns_that_the_server_has_lost_its_data(proxy, key, suspend, op, identity, fields):
    become(proxy, "A1")
    with pytest.raises(tl.LockLost, match=LOST_DATA), proxy.locks.hold(key, lease=250) as lock:
        forget_grant(proxy, op, **fields)
        proxy.headers["Ticketing-Identity"] = IDENTITIES[identity]
        if op == "renew":
            suspend(RENEWAL)
        while op == "renew":
            lock.check()
            time.sleep(0.01)


def test_a_holder_asks_a_stranger_if_its_cluster_is_gone(proxy, second, both, key):
    become(proxy, "A1")
    become(second, None)
    with pytest.raises(tl.LockLost, match=LOST_DATA), both.hold(key):
        become(proxy, None)
        become(second, "B1")
        forget_grant(second, "release", lost=True)


@pytest.mark.parametrize("other", ["A1", "none"])
def test_another_identity_never_prolongs_a_lock(proxy, key, other, monkeypatch, suspend, full_rounds):
    monkeypatch.setattr(_claim, "RELEASE_RETRIES", 0)
    become(proxy, "A2")
    with pytest.raises(tl.LockLost, match="not renewed in time"), proxy.locks.hold(key, lease=250) as lock:
        become(proxy, other)
        suspend(100)
        eventually(lambda: len(proxy.sent("renew")) + len(proxy.probes) > 3)
        suspend(150)
        lock.check()
    if other == "A1":  # an earlier life gets nothing once it is known
        assert len(proxy.sent("renew")) == 1 and not proxy.sent("release")


@pytest.mark.skipif(not hasattr(os, "fork"), reason="needs fork")
@pytest.mark.filterwarnings("ignore:.*fork:DeprecationWarning")
def test_a_child_inherits_neither_the_mutex_nor_the_probes(proxy, second, both, key):
    become(proxy, "A1")
    become(second, "A1")
    thaw, is_locked = threading.Event(), threading.Event()
    proxy.once["ready"] = second.once["ready"] = lambda send: thaw.wait(TIMEOUT) and send()

    def keep_mutex():
        with _scout._process.get().mutex:
            is_locked.set()
            thaw.wait(TIMEOUT)

    with ThreadPoolExecutor() as pool:
        pool.submit(use, both, key + "-parent")
        eventually(lambda: not proxy.once and not second.once)
        pool.submit(keep_mutex)
        is_locked.wait(TIMEOUT)
        child = os.fork()
        if not child:
            with suppress(BaseException):
                use(both, key)
                os._exit(0)
            os._exit(1)
        status = os.waitpid(child, 0)[1]
        thaw.set()
    assert status == 0
