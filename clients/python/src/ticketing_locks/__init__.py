"""Locks with leases and fencing tokens, from a Ticketing server. Start with `Locks`."""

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
from ._hold import Hold
from ._lease import Stop
from ._lock import Lock
from ._nesting import current_lock
from ._observe import Holder, Observation, Observer
from ._values import key_for

__version__ = "0.6.0"

__all__ = [
    "AlreadyDone",
    "Error",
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
