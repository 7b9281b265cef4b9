"""The job of the recipe for RQ in docs/libraries/schedulers.md."""

from work import write_report

from ticketing_locks import Locks, current_lock

SCHEDULE = "* * * * *"
locks = Locks()


@locks.hold(lambda key: key, schedule=SCHEDULE).for_scheduler
def report(key: str) -> None:
    write_report(current_lock())
