"""An operator's mistakes with real processes."""

import socket
import sys
import time
from contextlib import ExitStack

import pytest
import tooz
from conftest import TIMEOUT, eventually, fails, post, serve
from tooz import coordination

import ticketing_locks as tl


def start(stack, directory, *flags):
    """Start a server with an empty directory, and return its address when it grants."""
    directory.mkdir()
    address = stack.enter_context(serve(directory, *flags))
    eventually(lambda: post(address, "acquire", key="ready", shared=True)[0] == 200)
    return address


def reserve_address(stack):
    """Linux gives the port of a bound socket to nobody else, but lets a server listen on it."""
    reservation = stack.enter_context(socket.socket())
    reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    reservation.bind(("127.0.0.1", 0))
    port = reservation.getsockname()[1]
    if sys.platform != "linux":
        reservation.close()
    return f"127.0.0.1:{port}"


def start_cluster_of_one(stack, directory):
    raft_address, client_address = reserve_address(stack), reserve_address(stack)
    flags = ["--cluster-node-id=n1", f"--cluster-data-dir={directory}/data", f"--cluster-listen={raft_address}"]
    return start(stack, directory, *flags, f"--cluster-members=n1={raft_address}={client_address}")


def test_a_list_of_two_clusters_is_refused_until_one_stops(tmp_path, key, full_rounds):
    with ExitStack() as stays, ExitStack() as stops:
        first, second = start_cluster_of_one(stays, tmp_path / "1"), start_cluster_of_one(stops, tmp_path / "2")
        locks = tl.Locks([first, second])
        pytest.raises(tl.Rejected, locks.holders, key).match("different clusters")
        error = fails(tl.Rejected, locks.hold(key), "different clusters")
        assert error.code == "not_cluster" and first in str(error) and second in str(error)

        coordinator = coordination.get_coordinator(f"ticketing://{first},{second}", b"host")
        lock = coordinator.get_lock(key)
        pytest.raises(tooz.ToozError, lock.acquire).match("different clusters")

        stops.close()
        with tl.Locks([second, first]).hold(key, wait=TIMEOUT):
            pass


@pytest.mark.parametrize("op", ["renew", "release"])
def test_a_holder_is_told_that_an_emptied_server_has_lost_its_data(tmp_path, key, op, suspend):
    with ExitStack() as reservations, ExitStack() as stack:
        address = reserve_address(reservations)
        start(stack, tmp_path / "1", f"--data-dir={tmp_path}/1/data", f"--http-listen={address}")
        locks = tl.Locks(address)
        with pytest.raises(tl.LockLost, match="the server has lost its data"), locks.hold(key, lease=250) as lock:
            stack.close()
            start(stack, tmp_path / "2", f"--data-dir={tmp_path}/2/data", f"--http-listen={address}")
            if op == "renew":
                suspend(30)  # a renewal is due
            while op == "renew":
                lock.check()
                time.sleep(0.01)

        assert fails(tl.Unavailable, locks.hold(key, wait=0.1), "uses it in").code == "other_cluster"
        suspend(250)
        with locks.hold(key, wait=TIMEOUT):
            pass
