"""Uses each option of the Python library of commit 9031919 that reaches the server. Never edit it."""

from datetime import datetime, timezone

import ticketing_locks as tl


def fails(error, hold):
    try:
        with hold:
            pass
    except error:
        return
    raise SystemExit(f"no {error.__name__}")


locks = tl.Locks(name="python")
with locks.hold("python/pool", slots=2, note="web-3", lease=30) as lock:
    assert lock.durable and not lock.exclusive
    assert [(h.token, h.name, h.note) for h in locks.holders("python/pool")] == [(lock.token, "python", "web-3")]
    with locks.hold("python/readers", shared=True):
        pass
assert locks.holders("python/pool") == []

weekly = {"once_per": "week", "zone": "UTC", "scheduled_at": datetime.now(timezone.utc), "overdue": 700_000}
with locks.hold("python/weekly", **weekly):
    pass
fails(tl.AlreadyDone, locks.hold("python/weekly", **weekly))

for option in ("cooldown", "minimum"):
    with locks.hold(f"python/{option}", wait=0, job=True, **{option: 3600}):
        pass
    fails(tl.Held, locks.hold(f"python/{option}", wait=0))
print("ok")
