"""The exceptions. Invalid arguments raise ValueError or TypeError instead."""

from datetime import datetime


class Error(Exception):
    """The base class of this library's exceptions. An invalid argument raises ValueError or TypeError instead.

    `key` is the name of the lock. If a request failed, `code` is the error code of the HTTP API.
    """

    tick: datetime | None = None
    """For a job with a schedule, the scheduled time that this run belongs to. It is None until a server has
    answered.
    """
    period_end: datetime | None = None
    """For a job, when its next scheduled time or period begins. It is None if no server has reported that time."""
    warning: str = ""
    """The server's warning that the job's schedule or period may be misconfigured, or "". The library also logs it."""

    def __init__(self, key: str, message: str, code: str = "") -> None:
        super().__init__(key, message, code)  # all arguments, so that task queues can pickle it
        self.key, self.message, self.code = key, message, code

    def __str__(self) -> str:
        return f"lock {self.key!r}: {self.message}"


class Blocked(Error):
    """The attributes that `Held` and `PeriodOver` share, which say who held the lock when the wait ended.

    They are None during a cooldown or a pause, or between two holders.
    """

    holder: str | None = None
    """The name of the client that has held the lock longest, which can be "". If the holders differ in their slots,
    only those with the fewest count. Escape the name before you display it.
    """
    held_for: float | None = None
    """The seconds since that client acquired the lock, not counting the servers' outages."""
    holder_note: str | None = None
    """The `note` of that client, which can be "". Escape it before you display it."""
    reserved_for: float | None = None
    """If that client has reserved the lock, the seconds until the reservation ends."""
    holder_count: int | None = None
    """The number of holders, which is more than 1 only for a semaphore or a shared lock."""


class Held(Blocked):
    """The lock wasn't available within `wait`, because another client held it or a cooldown was still running.

    Your work didn't run. A server has confirmed this, so it is safe to skip the work. `holder`, `holder_note`,
    `held_for`, `reserved_for` and `holder_count` describe who held the lock.
    """

    cooldown: float = 0
    """How many seconds are left of the lock's cooldown, or 0 if there is none."""


class Paused(Held):
    """An admin has paused the job, so your work didn't run. The skipped run doesn't count as a success.

    `by`, `reason` and `until` say who paused the job, why, and until when.
    """

    by: str = ""
    reason: str = ""
    until: datetime | None = None


class AlreadyDone(Error):
    """The job has already succeeded for this scheduled time or `once_per` period, usually on another host.

    Your work didn't run, and it is safe to skip it. `succeeded_at` and `succeeded_by` describe the successful run.
    """

    succeeded_at: datetime | None = None
    succeeded_by: str = ""
    succeeded_for: datetime | None = None
    """The scheduled time of the successful run, or else its start."""
    expected: bool = True
    """False if the skip may be a mistake, so that a run may be missing.

    That happens if the earlier success used a different schedule or period, or if this run started late.
    """


class PeriodOver(Blocked):
    """The job's next scheduled time or `once_per` period began while this call was waiting for the lock.

    Your work didn't run, and no other host is known to have succeeded in its place. `holder`, `held_for` and
    `holder_count` say who held the lock.
    """


class Unavailable(Error):
    """No server granted or refused the lock in time, for example during an outage.

    Your work didn't run. Report this error instead of skipping the work silently, because other hosts may not be doing
    the work either.
    """


class Rejected(Error):
    """The request can't succeed until you correct it or the configuration, for example a wrong client token."""


class Nested(Error):
    """The call would wait for a lock that its own caller holds. Locks aren't reentrant, so that wait would never end.

    A task that was started inside a block may outlive it, so it first waits for 4 seconds, or for its shorter `wait`.
    It gets this error only if the block still holds the lock by then.
    """


class LockLost(Error):
    """The lock ended before your work did, for example because its lease couldn't be renewed in time.

    Another client may have held the lock and worked at the same time, so check what both have written.
    """


class Stopped(LockLost):
    """An admin has asked the work to stop. `by` and `reason` say who asked, and why.

    The lock stays held until your block ends, so no other client has worked in the meantime. This exception is a
    subclass of `LockLost`, so that your cleanup code for a lost lock runs after a stop too.
    """

    by: str = ""
    reason: str = ""


class Unconfirmed(Error):
    """Your work succeeded, but no server confirmed that it recorded the success or started the cooldown.

    The job may therefore run again.
    """
