"""The Python client for Ticketing, a lock server with leases and fencing tokens.

Create one `Locks` for the whole process, and wrap your work in `Locks.hold`:

    locks = Locks()  # reads TICKETING_CLIENT_FILE or TICKETING_URL
    with locks.hold("order-42") as lock:
        charge(42, fencing_token=lock.token)

`ticketing_locks.fence` makes your database reject the writes of a client that has lost its lock, and
`ticketing_locks.testing` has a fake server for unit tests.
"""

from ._client import Locks
from ._errors import (
    AlreadyDone,
    Error,
    Held,
    LockLost,
    Nested,
    Paused,
    PeriodOver,
    Rejected,
    Stopped,
    Unavailable,
    Unconfirmed,
)
from ._handle import Handle
from ._hold import Hold
from ._lease import Stop
from ._lock import Lock
from ._nesting import current_lock
from ._observe import Holder, Observation, Observer
from ._values import key_for

__version__ = "0.12.0"

__all__ = [
    "AlreadyDone",
    "Error",
    "Handle",
    "Held",
    "Hold",
    "Holder",
    "Lock",
    "LockLost",
    "Locks",
    "Nested",
    "Observation",
    "Observer",
    "Paused",
    "PeriodOver",
    "Rejected",
    "Stop",
    "Stopped",
    "Unavailable",
    "Unconfirmed",
    "current_lock",
    "key_for",
]
