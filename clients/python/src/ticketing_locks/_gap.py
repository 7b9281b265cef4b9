"""What the library can tell about a cron schedule without a server."""

import re
from itertools import pairwise

_ITEM = re.compile(r"(?:[*?]|([0-9]{1,2})(?:-([0-9]{1,2}))?)(?:/([0-9]{1,9}))?")


def shortest_gap(schedule: str) -> int:
    """Return the least number of minutes between two ticks, as far as the fields for the minute show it."""
    minutes: set[int] = set()
    for part in schedule.split(";"):
        field = (part.split() or [""])[0]
        for item in ("0" if field.startswith("@") else field).split(","):
            named = _minutes_of(item)
            if named is None:
                return 1  # the server judges the text
            minutes.update(named)
    ordered = sorted(minutes)
    if not ordered:
        return 1
    return min(later - earlier for earlier, later in pairwise([*ordered, ordered[0] + 60]))


def _minutes_of(item: str) -> range | None:
    match = _ITEM.fullmatch(item)
    if not match:
        return None
    low, high, step = match.groups()
    is_single = low and not high and not step
    last = int(low) if is_single else int(high or 59)
    if last > 59 or int(step or 1) < 1:
        return None
    return range(int(low or 0), last + 1, int(step or 1))
