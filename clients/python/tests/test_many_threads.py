"""A process with a thread for each lock leaves CPU time for its renewals."""

import math
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest
from conftest import TIMEOUT, eventually

import ticketing_locks as tl
from ticketing_locks import _keeper, _lease


def test_a_sleeping_holder_does_not_poll_but_learns_of_a_loss_after_the_machine_slept(
    locks: tl.Locks, key: str, suspend: Callable[[float], None], monkeypatch: pytest.MonkeyPatch
) -> None:
    def pause(*arguments: Any) -> float:
        sleeps.append(_lease.Lease.pause(handle._lease, *arguments))
        return sleeps[-1]

    sleeps: list[float] = []
    handle = locks.acquire(key, maximum=None, lease=250)
    monkeypatch.setattr(handle._lease, "pause", pause)
    with ThreadPoolExecutor() as pool:
        sleeper = pool.submit(handle.sleep, 1000)
        eventually(lambda: sleeps)
        suspend(250)
        assert isinstance(sleeper.exception(TIMEOUT), tl.LockLost)
    assert sleeps[0] > TIMEOUT
    pytest.raises(tl.LockLost, handle.release)


def test_a_holder_does_not_wait_for_the_threads_of_other_claims(suspend: Callable[[float], None]) -> None:
    class Charge:
        def __init__(self, name: str) -> None:
            self.name, self.due = name, 0.0

        def is_holding(self) -> bool:
            return self.name == "holder"

        def is_freeing(self) -> bool:
            return self.name == "release"

        def take_over(self) -> None:
            served.append(self.name)
            self.due = math.inf
            suspend(_keeper.TICK)  # the start of a thread in a starved process

    served: list[str] = []
    keeper = _keeper.Keeper()
    keeper._charges = {Charge(name): None for name in ("first", "second", "third", "release")}
    keeper._look_after_charges()
    keeper._charges[Charge("holder")] = None
    for _ in range(3):
        keeper._look_after_charges()
    assert served == ["release", "holder", "first", "second", "third"]
