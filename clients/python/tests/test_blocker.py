"""What an error says about the holder. The shared cases cover the real server."""

import pickle

import pytest

import ticketing_locks as tl
from ticketing_locks.testing import FakeServer


def held(locks, *keys):
    with pytest.raises(tl.Held) as caught, locks.hold(keys, wait=0):
        pytest.fail("the lock was granted")
    return caught.value


@pytest.mark.parametrize(("name", "shown"), [("web-1\r", r"'web-1\r'"), ("", "a client without a name")])
def test_the_fake_names_the_holder(locks, name, shown):
    with FakeServer() as fake:
        fake.occupy("k", name=name)
        error = pickle.loads(pickle.dumps(held(locks, "j", "k")))  # as a task queue does
    assert (error.key, error.holder, error.holder_count) == ("k", name, 1)
    assert error.held_for > 0 and f": {shown} has held it for " in str(error)


def test_the_fake_names_nobody_during_a_pause(locks):
    with FakeServer() as fake:
        fake.occupy("k")
        fake.pause("k")
        error = held(locks, "k")
    assert (error.holder, error.held_for, error.holder_count) == (None, None, None)
