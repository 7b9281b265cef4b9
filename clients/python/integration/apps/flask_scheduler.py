"""A Flask application in which each worker of gunicorn has a scheduler, which calls a job at once."""

import os

import provider
from apscheduler.schedulers.background import BackgroundScheduler
from flask import Flask

from ticketing_locks import Locks

KEY = os.environ["JOB_KEY"]

app = Flask(__name__)
locks = Locks()


@locks.hold(KEY, job=True, every_call=True).for_scheduler
def report():
    provider.call(KEY)


def announce_and_report():
    provider.record("called", "scheduler")
    report()


scheduler = BackgroundScheduler()
scheduler.add_job(announce_and_report, misfire_grace_time=None)
scheduler.start()


@app.post("/")
def ready():
    return {}
