"""Uses each option that commit a8a341c8 added to the Python library and that reaches the server. Never edit it."""

from datetime import datetime, timezone

import ticketing_locks as tl

locks = tl.Locks(name="python")


@locks.hold("python/digest", schedule="0 2 * * *", zone="UTC", scheduled_at=lambda due: due).for_scheduler
def digest(due: datetime) -> str:
    return "sent"


now = datetime.now(timezone.utc)
assert digest(now) == "sent"
assert digest(now) is None

# By now the client knows the cluster's identity, and sends it with each request.
with locks.hold("python/plain") as lock:
    lock.check()
print("ok")
