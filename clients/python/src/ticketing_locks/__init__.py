"""Locks with leases and fencing tokens, from a Ticketing server. Start with `Locks`."""

from ._client import Holder, Locks
from ._errors import AlreadyDone, Error, Held, LockLost, Nested, PeriodOver, Rejected, Unavailable, Unconfirmed
from ._hold import Hold, current_lock
from ._lock import Lock
from ._values import key_for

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
    "PeriodOver",
    "Rejected",
    "Unavailable",
    "Unconfirmed",
    "current_lock",
    "key_for",
]
