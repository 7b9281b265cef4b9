"""Uses each option that commit 6972cd6 added to the Python library and that reaches the server. Never edit it."""

from datetime import datetime, timezone

import ticketing_locks as tl

locks = tl.Locks(name="python")
nightly = {"schedule": "0 2 * * *", "zone": "UTC", "late_after": 600, "scheduled_at": datetime.now(timezone.utc)}
with locks.hold("python/nightly", **nightly) as lock:
    tick = lock.tick
    assert tick is not None and tick.hour == 2
try:
    with locks.hold("python/nightly", **nightly):
        raise SystemExit("no AlreadyDone")
except tl.AlreadyDone as done:
    assert (done.tick, done.succeeded_by) == (tick, "python")
with locks.hold("python/nightly", again=True, **nightly):
    pass

try:
    with locks.hold("python/failing", job=True, warn_after=60, alert_after=2, keep_output=True, stoppable=True) as lock:
        assert not lock.stopped
        raise KeyError("the output")
except KeyError:
    pass

with locks.hold(["python/one", "python/two"]) as lock:
    assert len(lock.tokens) == 2
    for observation in locks.observe("python/one"):
        assert observation.count == 1 and not observation.cut_off
        break
print("ok")
