"""Celery tasks with synchronous SQLAlchemy on MariaDB."""

import os

import provider
from celery import Celery
from sqlalchemy import create_engine
from sqlalchemy.orm import sessionmaker
from tables import Account

from ticketing_locks import Locks, current_lock, fence

app = Celery(config_source="celeryconfig")
Session = sessionmaker(create_engine(os.environ["DATABASE_URL"]))

locks = Locks()
guard = fence.MySQL()


@app.task
def deposit(account_id):
    with locks.hold(f"savings-{account_id}") as lock:
        amount = provider.call(account_id)
        with Session.begin() as session:
            guard.check(session, lock)  # first, then read
            session.get(Account, account_id).balance += amount


@app.task
@locks.hold(lambda customer: f"invoice-{customer}", once_per="day").or_skip
def send_invoice(customer):
    return provider.call(customer)


@app.task
@locks.hold(lambda report: f"export-{report}", keep_output=True)
def export(report, pages):
    for _ in range(pages):
        current_lock().check()  # raises Stopped after an operator's request
        provider.call(report)
