"""When a scheduler's call stops waiting, so that it has returned before the scheduler calls again."""

import math
from datetime import datetime
from zoneinfo import ZoneInfo, ZoneInfoNotFoundError

from ._gap import shortest_gap
from ._options import Options
from ._values import DAY

# In seconds.
BEFORE_NEXT = 1  # the wait ends this long before the period does
EARLY_CALL = 6  # a scheduler may call this long before its tick
MONDAY = -3 * DAY  # the last one before the Unix epoch; periods count from it


class WaitLimit:
    """The length of a hold's wait. For a scheduler, it also ends with the period, whose end a server can name later."""

    def __init__(self, options: Options, started_at: datetime) -> None:
        self.seconds = options.wait
        self.ends_with_period = False
        self._follows_period = options.for_scheduler and options.periodic and "again" not in options.fields
        if not self._follows_period:
            return
        self._options, self._started = options, started_at.timestamp()
        if "schedule" not in options.fields:
            self._end_at(_period_end(options, started_at))
        elif options.wait == math.inf:
            minute = (self._started + EARLY_CALL) // 60 * 60
            self._end_at(minute + 60 * shortest_gap(options.fields["schedule"]))

    def learn(self, period_end: datetime | None) -> None:
        if period_end and self._follows_period:
            self._end_at(period_end.timestamp())

    def _end_at(self, period_end: float) -> None:
        left = max(0, period_end - BEFORE_NEXT - self._started)
        self.seconds = min(left, self._options.wait)
        self.ends_with_period = left < self._options.wait


def _period_end(options: Options, started_at: datetime) -> float:
    """Return the end of a period of once_per. A change of the local time can make it wrong, until a server answers."""
    due = options.fields.get("scheduled_at")
    start = datetime.fromisoformat(due) if due else started_at
    try:
        offset = start.astimezone(ZoneInfo(options.fields["zone"])).utcoffset()
    except (ZoneInfoNotFoundError, ValueError, OSError):  # the server judges the name
        offset = None
    wall = start.timestamp() + (offset.total_seconds() if offset else 0)
    return start.timestamp() + options.period - (wall - MONDAY) % options.period
