"""No wait outlasts its timeout, however short that is."""

import math
import socket
import threading
from collections.abc import Callable

import pytest
from conftest import TIMEOUT

import ticketing_locks as tl
from ticketing_locks import _http
from ticketing_locks._alarm import Alarm


def returns(call: Callable[[], object]) -> bool:
    thread = threading.Thread(target=call, daemon=True)
    thread.start()
    thread.join(TIMEOUT)
    return not thread.is_alive()


def test_sleeps_of_almost_no_time_return(locks: tl.Locks, key: str) -> None:
    with locks.hold(key, lease=250) as lock:
        assert returns(lambda: [lock.sleep(number % 1000 * 2e-8) for number in range(3000)])


@pytest.mark.parametrize("timeout", [-math.inf, -1, -1e-9, 0, 1e-9])
def test_a_time_that_has_run_out_does_not_mean_forever(timeout: float) -> None:
    assert returns(lambda: Alarm().wait(timeout))
    silent, peer = socket.socketpair()
    with silent, peer:
        assert returns(lambda: _http.wait_ready([silent], timeout))


def test_a_ring_ends_the_next_wait() -> None:
    alarm = Alarm()
    alarm.ring()
    alarm.ring()
    assert returns(lambda: alarm.wait(math.inf))
