"""The options of a hold, and their checks."""

import math
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timezone
from functools import lru_cache
from typing import Any

from ._gap import shortest_gap
from ._input import parse_duration, trim, variable
from ._values import DAY, MAX_REMEMBERED, Duration, local_zone, millis, seconds

# In seconds.
DEFAULT_LEASE = 15
MAX_JOB_LEASE = 120  # the longest default; it outlasts an ordinary reboot of a single server
MIN_GUARD = 1  # a shorter cooldown or minimum keeps no other host from repeating a run

LEASES_IN_INTERVAL = 4  # leaves most of a job's interval to the host that takes over from a dead one
MAX_NOTE = 256
MAX_ALERT_AFTER = 1000
MAX_SLOTS = 2**32 - 1
PERIODS = {"minute": 60, "hour": 3600, "day": DAY, "week": 7 * DAY}


@dataclass(frozen=True, eq=False)
class Options:
    lease: float
    wait: float
    cooldown: float
    period: float  # the nominal length of once_per, or infinity
    fields: dict[str, Any]  # more fields of the acquire
    keep_output: bool
    stop_breaks_off: bool  # a stop may end the block at a point that the program has not chosen
    for_scheduler: bool = False  # the wait ends before the scheduler's next call
    is_handle: bool = False
    is_election: bool = False  # a shutdown or a stop is a clean hand-over
    maximum: float = math.inf
    pace: float = math.inf  # a longer lease is renewed as often as one of this length
    every_call: bool = False

    def of_scheduler(self) -> "Options":
        """Return the options for `for_scheduler`, which must keep other hosts from repeating a run."""
        rests = {"cooldown": self.cooldown, "minimum": parse_duration("minimum", self.fields.get("minimum", "0s"))}
        longest = max(rests, key=rests.__getitem__)
        has_rest = rests[longest] > 0
        if not (self.periodic or self.every_call):
            if not has_rest:
                raise ValueError(
                    "every host would run this job: pass schedule, once_per, cooldown or minimum, "
                    "or every_call=True if you want that"
                )
            seconds(longest, rests[longest], MIN_GUARD, 7 * DAY)
        would_outwait_rest = has_rest and not self.periodic and self.wait == math.inf
        return replace(self, for_scheduler=True, wait=0 if would_outwait_rest else self.wait)

    def asks_for_same(self, other: "Options") -> bool:
        """Report whether two requests differ at most in their waits."""
        return vars(replace(self, wait=other.wait)) == vars(other)

    def due_at(self, scheduled_at: datetime) -> "Options":
        return replace(self, fields=self.fields | due_fields(scheduled_at))

    @property
    def is_job(self) -> bool:
        return "job" in self.fields

    @property
    def periodic(self) -> bool:
        return "zone" in self.fields

    @property
    def slots(self) -> int:
        return MAX_SLOTS if "shared" in self.fields else int(self.fields.get("slots", 1))

    def check_keys(self, keys: Sequence[str]) -> None:
        if self.periodic and len(keys) > 1:
            raise ValueError("once_per and schedule need exactly one key: nest a second hold for the others")


@lru_cache(MAX_REMEMBERED, typed=True)
def checked_options(
    calendar: tuple[tuple[str, Any], ...],
    period: float,
    wait: Duration | None,
    lease: Duration | None,
    maximum: Duration | None,
    slots: int,
    shared: bool,
    note: str,
    job: bool,
    overdue: Duration,
    cooldown: Duration,
    minimum: Duration,
    warn_after: Duration,
    alert_after: int,
    keep_output: bool,
    stoppable: bool | None,
    every_call: bool,
) -> Options:
    """Return the options for the arguments of `Locks.hold`. `calendar` has the items of `calendar_fields`."""
    cooldown = seconds("cooldown", cooldown, 0, 7 * DAY)
    fields = dict(calendar) | limit_fields(overdue, minimum) | alert_fields(warn_after, alert_after)
    if job or cooldown or keep_output or fields.keys() & {"zone", "overdue", "warn_after", "alert_after"}:
        fields["job"] = True

    sharing = sharing_fields(slots, shared)
    if sharing and fields:
        raise ValueError("job, the options that imply it, and minimum need an exclusive lock: remove shared and slots")
    fields |= sharing | note_fields(note)
    if stoppable or stoppable is None:
        fields["stoppable"] = True
    if "zone" in fields:
        fields["skip_paused"] = True

    return Options(
        lease=default_lease(fields.get("schedule"), period) if lease is None else _lease_seconds(lease),
        wait=_wait_seconds(wait),
        cooldown=cooldown,
        period=period,
        fields=fields,
        keep_output=keep_output,
        stop_breaks_off=bool(stoppable),
        maximum=maximum_seconds(maximum),
        pace=DEFAULT_LEASE if lease is None else math.inf,  # renewals bring the news of a stop or a forced release
        every_call=every_call,
    )


def default_lease(schedule: str | None, period: float) -> float:
    """Return the lease of a hold that names none. Without once_per, `period` is infinite."""
    interval = 60 * shortest_gap(schedule) if schedule else period
    if interval == math.inf:
        return DEFAULT_LEASE
    return min(max(interval // LEASES_IN_INTERVAL, DEFAULT_LEASE), MAX_JOB_LEASE)


@lru_cache(MAX_REMEMBERED, typed=True)
def handle_options(
    maximum: Duration | None, wait: Duration | None, lease: Duration, slots: int, shared: bool, note: str
) -> Options:
    """Return the options for the arguments of `Locks.acquire`."""
    limit = maximum_seconds(maximum)
    return Options(
        lease=_lease_seconds(lease),
        wait=_wait_seconds(wait),
        cooldown=0,
        period=math.inf,
        fields=sharing_fields(slots, shared) | note_fields(note),
        keep_output=False,
        stop_breaks_off=False,
        is_handle=True,
        maximum=limit,
    )


def maximum_seconds(maximum: Duration | None) -> float:
    limit = math.inf if maximum is None else seconds("maximum", maximum, -math.inf, math.inf)
    if limit <= 0:
        raise ValueError(f"invalid maximum {maximum!r}: use a positive duration, or None for no limit")
    return limit


def _lease_seconds(lease: Duration) -> float:
    return seconds("lease", lease, 1, 250)


def _wait_seconds(wait: Duration | None) -> float:
    return math.inf if wait is None else seconds("wait", wait, 0, math.inf)


@lru_cache(MAX_REMEMBERED)  # before Python 3.12, cached_property has a mutex, which a fork could leave locked
def for_task(options: Options) -> Options:
    """Return the options for an async block, which a stop cancels.

    A cancelled `await` returns while its thread or process still works, and the release would follow. So the
    block can be asked to stop only if the program allows that.
    """
    if options.stop_breaks_off:
        return options
    return replace(options, fields={name: value for name, value in options.fields.items() if name != "stoppable"})


def period_length(once_per: str | Duration | None) -> float:
    if once_per is None:
        return math.inf
    if isinstance(once_per, str):
        if once_per in PERIODS:
            return PERIODS[once_per]
    elif DAY % (length := seconds("once_per", once_per, 1, DAY)) == 0:
        return length
    raise ValueError(
        f'invalid once_per {once_per!r}: use "minute", "hour", "day", "week", or a timedelta that divides a day; '
        'for a monthly job, use schedule="0 2 1 * *"'
    )


def calendar_fields(
    period: float,
    schedule: str | None,
    late_after: Duration | None,
    zone: str | None,
    scheduled_at: datetime | Callable[..., datetime] | None,
    again: bool,
) -> dict[str, Any]:
    """Return the fields of a job that succeeds once per period or tick."""
    if late_after is not None and schedule is None:
        raise ValueError("late_after needs schedule")
    if schedule is None and period == math.inf:
        if zone or scheduled_at or again:
            raise ValueError("zone, scheduled_at and again need once_per or schedule")
        return {}

    fields: dict[str, Any]
    if schedule is None:
        fields = {"once_per": millis(period), "zone": str(zone or local_zone())}
    elif period != math.inf:
        raise ValueError("once_per and schedule exclude each other: use one of them")
    elif not isinstance(schedule, str) or not trim(schedule):
        raise ValueError(f'invalid schedule {schedule!r}: use the five fields of a crontab, such as "0 2 * * 1-5"')
    else:
        fields = {"schedule": trim(schedule), "zone": str(zone or variable("CRON_TZ") or local_zone())}

    if late_after is not None:
        fields["late_after"] = millis(seconds("late_after", late_after, 1, 400 * DAY))
    if scheduled_at is not None and not callable(scheduled_at):
        fields |= due_fields(scheduled_at)
    if again:
        fields["again"] = True
    return fields


def due_fields(scheduled_at: datetime) -> dict[str, Any]:
    if not isinstance(scheduled_at, datetime):
        raise TypeError(f"scheduled_at must be a datetime, not {type(scheduled_at).__name__}")
    if scheduled_at.utcoffset() is None:
        raise ValueError("scheduled_at needs a time zone")
    return {"scheduled_at": scheduled_at.astimezone(timezone.utc).isoformat()}


def limit_fields(overdue: Duration, minimum: Duration) -> dict[str, Any]:
    fields = {}
    if overdue == math.inf:
        fields["overdue"] = "0s"  # removes the record's limit
    elif overdue := seconds("overdue", overdue, 0, 400 * DAY):
        fields["overdue"] = millis(overdue)
    if minimum := seconds("minimum", minimum, 0, 7 * DAY):
        fields["minimum"] = millis(minimum)
    return fields


def alert_fields(warn_after: Duration, alert_after: int) -> dict[str, Any]:
    fields: dict[str, Any] = {}
    warn_after = seconds("warn_after", warn_after, 0, 365 * DAY)
    if warn_after:
        fields["warn_after"] = millis(warn_after)
    if type(alert_after) is not int or not 1 <= alert_after <= MAX_ALERT_AFTER:
        raise ValueError(f"invalid alert_after {alert_after!r}: use a whole number from 1 to {MAX_ALERT_AFTER}")
    if alert_after > 1:
        fields["alert_after"] = alert_after
    return fields


def sharing_fields(slots: int, shared: bool) -> dict[str, Any]:
    if type(slots) is not int or not 1 <= slots <= MAX_SLOTS or (shared and slots != 1):
        raise ValueError(f"invalid slots {slots!r}: use either a whole number from 1 to {MAX_SLOTS}, or shared")
    if shared:
        return {"shared": True}
    return {"slots": slots} if slots > 1 else {}


def note_fields(note: str) -> dict[str, Any]:
    if len(note.encode()) > MAX_NOTE:
        raise ValueError(f"invalid note: the limit is {MAX_NOTE} bytes")
    return {"note": note} if note else {}
