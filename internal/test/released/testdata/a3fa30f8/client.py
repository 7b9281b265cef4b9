"""Renews a lock and raises under it, which sends the source and the error mark since commit a3fa30f8. Never edit it."""

import time

import ticketing_locks as tl

locks = tl.Locks(name="python")
try:
    with locks.hold("python", wait=30, lease=9) as lock:
        time.sleep(4)  # until it is renewed
        lock.check()
        raise ZeroDivisionError
except ZeroDivisionError:
    assert locks.holders("python") == []
    print("ok")
