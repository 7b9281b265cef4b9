"""The recipe for APScheduler in docs/libraries/schedulers.md."""

from apscheduler.schedulers.blocking import BlockingScheduler
from apscheduler.triggers.cron import CronTrigger
from work import KEYS, say, write_report

from ticketing_locks import Locks, current_lock

locks = Locks()
scheduler = BlockingScheduler()


def add_report(key: str, schedule: str) -> None:
    @locks.hold(key, schedule=schedule, zone="UTC").for_scheduler
    def report() -> None:
        write_report(current_lock())

    scheduler.add_job(report, CronTrigger.from_crontab(schedule, timezone="UTC"), misfire_grace_time=None)


for key in KEYS:
    add_report(key, "* * * * *")
say("ready")
scheduler.start()
