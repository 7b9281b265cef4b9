"""A connection that takes longer than one call serves a later one, and a slow hold of many keys names its cause."""

import asyncio
import select
import socket
import socketserver
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress

import pytest
from conftest import TIMEOUT, eventually, has_no_threads, run_python, serve

import ticketing_locks as tl
from ticketing_locks import _claim, _tenure, _transport

SLOW_HANDSHAKE = 1.3  # seconds; no attempt of a call with wait=1 waits that long


class SlowRelay(socketserver.BaseRequestHandler):
    def handle(self):
        time.sleep(SLOW_HANDSHAKE)
        with suppress(OSError), socket.create_connection(self.server.target) as upstream:
            peers = {self.request: upstream, upstream: self.request}
            while ready := select.select(peers, [], [], TIMEOUT)[0]:
                data = ready[0].recv(1 << 16)
                if not data:
                    return
                peers[ready[0]].sendall(data)


@contextmanager
def slow_relay(address):
    """Yield the address of a TCP relay that delays the start of each connection."""
    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), SlowRelay) as relay:
        relay.target, relay.daemon_threads = tuple(address.split(":")), True
        threading.Thread(target=relay.serve_forever, args=(0.01,), daemon=True).start()
        try:
            yield f"127.0.0.1:{relay.server_address[1]}"
        finally:
            relay.shutdown()


def call(hold, form):
    return hold(list)() if form == "thread" else asyncio.run(hold(asyncio.sleep)(0))


def succeeds(hold, form):
    try:
        call(hold, form)
    except tl.Unavailable:
        return False
    return True


@pytest.mark.timing
def test_short_waits_get_past_a_slow_handshake(certificates, tmp_path, key, first_timeout):
    first_timeout()
    with serve(tmp_path, "--tls-cert=cert", "--tls-key=key") as address, slow_relay(address) as slow:
        locks = tl.Locks(slow, ca="cert")
        eventually(lambda: succeeds(locks.hold(key, wait=1), "task"))
    eventually(has_no_threads)


def test_a_call_whose_own_connections_all_time_out_uses_the_spare(server, key, monkeypatch):
    def time_out(*args):
        raise TimeoutError("timed out")

    monkeypatch.setattr(_transport, "Connection", time_out)  # the background thread still connects
    assert succeeds(tl.Locks(server).hold(key, wait=TIMEOUT / 4), "thread")
    eventually(has_no_threads)


def test_a_node_with_a_spare_connection_is_preferred_to_one_without_any(server, proxy):
    transport = tl.Locks([server, proxy.address])._real
    first, second = transport._nodes.values()
    second.fail(since=0)
    _transport.prepare_spare(second, transport.config.source.credentials(second.url).tls)
    eventually(second.has_spare)
    assert transport.best_node([first.address, second.address]) is second


@pytest.mark.timing
@pytest.mark.parametrize("form", ["thread", "task"])
def test_a_lookup_that_outlasts_its_call_serves_the_next_one(proxy, key, monkeypatch, form):
    thaw, lookups, look_up = threading.Event(), [], socket.getaddrinfo

    def slow_look_up(host, *args, **options):
        if host == "localhost":
            lookups.append(host)
            thaw.wait(TIMEOUT)
        return look_up("127.0.0.1", *args, **options)

    monkeypatch.setattr(socket, "getaddrinfo", slow_look_up)
    monkeypatch.setattr(_tenure, "GRACE", 0.6)
    locks = tl.Locks(f"localhost:{proxy.server_port}")
    assert not succeeds(locks.hold(key, wait=0.01), form)
    eventually(lambda: lookups)
    thaw.set()
    eventually(has_no_threads)

    call(locks.hold(key), form)
    assert len(lookups) == 1
    assert [op for op, _, _ in proxy.requests] == ["acquire", "release"]


def test_a_silent_node_gets_one_background_thread_which_does_not_delay_the_exit(certificates):
    code = """if True:
        import threading, ticketing_locks as tl
        tl._transport.FIRST_TIMEOUT, tl._spare.SPARE_TIMEOUT = 0.01, 3600
        locks = tl.Locks(ca="cert")

        def spares():
            return sum("spare" in thread.name for thread in threading.enumerate())

        while sum(node.failures for node in locks._real._nodes.values()) < 4:
            locks._real.request("holders").send({"key": "a"})
        print(spares())"""
    with socket.create_server(("127.0.0.1", 0)) as silent:
        assert run_python(f"127.0.0.1:{silent.getsockname()[1]}", code) == "1\n"


def test_a_greenlet_that_survives_a_fork_leaves_the_handshake_to_the_parent(certificates, tmp_path):
    code = """if True:
        from gevent import monkey; monkey.patch_all()
        import os, time, ticketing_locks as tl
        transport = tl.Locks(ca="cert")._real
        (node,) = transport._nodes.values()
        tl._spare.prepare_spare(node, transport.config.source.credentials(node.url).tls)
        (thread,) = tl._spare._under_way.get().values()
        time.sleep(0.1)
        child = os.fork()
        if child:
            os.waitpid(child, 0)
        while tl._spare._under_way.get() if child else thread.is_alive():
            time.sleep(0.01)
        print("parent" if child else "child", node.has_spare(), flush=True)"""
    with serve(tmp_path, "--tls-cert=cert", "--tls-key=key") as address, slow_relay(address) as slow:
        assert run_python(slow, code).endswith("parent True\n")


@pytest.mark.parametrize("form", ["thread", "task"])
def test_a_wait_that_is_too_short_for_many_free_keys_says_so(proxy, locks, key, suspend, monkeypatch, form):
    def take_long(send):
        if "locks" in send.body:
            return 413, b"<html>"
        suspend(40)
        time.sleep(2 * _tenure.SHORT_WAIT)
        return send()

    monkeypatch.setattr(_transport, "FIRST_TIMEOUT", 1000)
    monkeypatch.setattr(_claim, "ANSWER_TIMEOUT", 1000)
    monkeypatch.setattr(_claim, "MIN_TIMEOUT", 1000)
    proxy.always["acquire"] = take_long
    keys = [f"{key}/{number}" for number in range(10)]
    with pytest.raises(tl.Unavailable, match="the wait was too short for 10 keys"):
        call(proxy.locks.hold(keys, wait=100, lease=250), form)
    eventually(lambda: not any(map(locks.holders, keys)))


@pytest.mark.parametrize(("wait", "has_advice"), [(0, True), (TIMEOUT, False)])
def test_a_stalled_try_says_how_to_limit_it(key, caplog, monkeypatch, suspend, wait, has_advice):
    monkeypatch.setattr(_claim, "FIRST_WARNING", 0)
    with socket.socket() as closed, ThreadPoolExecutor() as pool:
        closed.bind(("127.0.0.1", 0))
        hold = tl.Locks(f"127.0.0.1:{closed.getsockname()[1]}").hold(key, wait=wait)
        result = pool.submit(hold(list))
        eventually(lambda: "still trying" in caplog.text)
        suspend(10 * TIMEOUT)
        assert isinstance(result.exception(TIMEOUT), tl.Unavailable)
    eventually(has_no_threads)
    assert ("pass a short positive wait" in caplog.text) == has_advice
