"""Extends handles, and keeps several through a renewal, as a user's program does."""

import contextlib
import time

import ticketing_locks as tl


def await_renewal(handle: tl.Handle) -> None:
    while True:
        before = handle.remaining
        time.sleep(0.05)
        handle.check()
        if handle.remaining > before:
            return


locks = tl.Locks(name="python")
keys = ["python-1", "python-2", "python-3"]

with contextlib.ExitStack() as stack:
    handles = [stack.enter_context(locks.acquire(key, maximum=60, wait=30)) for key in keys]
    for handle in handles:
        assert handle.extend(None)
    await_renewal(handles[-1])
    try:
        tl.Locks().acquire(keys[0], maximum=60, wait=0.2)
        raise AssertionError("the lock has two holders")
    except tl.Held as error:
        assert error.holder == "python"

for key, handle in zip(keys, handles, strict=True):
    assert not handle.extend(60)
    assert not locks.holders(key)
print("ok")
