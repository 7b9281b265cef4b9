"""The exceptions. Invalid arguments raise ValueError or TypeError instead."""

from datetime import datetime


class Error(Exception):
    """The base of this library's exceptions. `code` is the HTTP API's code, if a request failed."""

    tick: datetime | None = None
    """For a job with a schedule: the tick of this run, if a server has named it."""
    period_end: datetime | None = None
    """For a job: when the next period begins, if a server has named it."""
    warning: str = ""
    """The server's doubt about the job's period or schedule. The library also logs it."""

    def __init__(self, key: str, message: str, code: str = "") -> None:
        super().__init__(key, message, code)  # all arguments, so that task queues can pickle it
        self.key, self.message, self.code = key, message, code

    def __str__(self) -> str:
        return f"lock {self.key!r}: {self.message}"


class Held(Error):
    """A server answered that the key stayed locked or cooled down for the whole wait."""

    cooldown: float = 0
    """The seconds for which the key still cools down."""


class Paused(Held):
    """An operator has paused the job. This run is skipped, and its period is not done."""

    by: str = ""
    reason: str = ""
    until: datetime | None = None


class AlreadyDone(Error):
    """The job has succeeded in this period. Skip it."""

    succeeded_at: datetime | None = None
    succeeded_by: str = ""
    succeeded_for: datetime | None = None
    """The tick or start of that run. Servers before 0.3.0 name no success."""
    expected: bool = True
    """False if that success had another period or schedule, or this run is late. A run may then be missing."""


class PeriodOver(Error):
    """The period ended without a success, and this run did not start."""


class Unavailable(Error):
    """No server decided in time. Perhaps nobody does the work, so don't skip it in silence."""


class Rejected(Error):
    """The request can't succeed as it is, for example because of the client token."""


class Nested(Error):
    """The caller would wait for its own lock."""


class LockLost(Error):
    """The lock ended before the work did. Another holder may have worked at the same time."""


class Stopped(LockLost):
    """An operator has asked the work to stop. The lock stays held until its block ends, so nobody else has worked.

    It derives from LockLost, so that the code which cleans up after a loss runs too.
    """

    by: str = ""
    reason: str = ""


class Unconfirmed(Error):
    """The work succeeded, but no server confirmed its period or cooldown. The job may run again."""
