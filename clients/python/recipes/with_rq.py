"""The recipe for RQ in docs/libraries/schedulers.md: its scheduler, and a worker for each job."""

import os

from redis import Redis
from rq import Worker
from rq.cron import CronScheduler
from rq_jobs import SCHEDULE, report
from work import KEYS, say

queue = os.environ["INSTANCE"]
for _ in KEYS:
    if not os.fork():
        Worker([queue], connection=Redis.from_url(os.environ["REDIS_URL"])).work(logging_level="ERROR")
        os._exit(1)

scheduler = CronScheduler(connection=Redis.from_url(os.environ["REDIS_URL"]), logging_level="ERROR")
for key in KEYS:
    scheduler.register(report, queue, args=(key,), cron=SCHEDULE, job_timeout=600)
say("ready")
scheduler.start()
