"""A Flask application for gunicorn's gevent workers."""

import os

import provider
from flask import Flask

from ticketing_locks import Held, LockLost, Locks, Unavailable, current_lock

app = Flask(__name__)
LOCK_WAIT = float(os.environ.get("LOCK_WAIT", "2"))  # seconds
locks = Locks()


@app.post("/items/<item>/reserve")
@locks.hold(lambda item: f"item-{item}", wait=LOCK_WAIT)
def reserve(item):
    provider.call(item)
    return {"token": current_lock().token}


@app.errorhandler(Held)
@app.errorhandler(Unavailable)
@app.errorhandler(LockLost)
def lock_failed(error):
    app.logger.warning("%s", error)  # it names your hosts, so keep it out of the response
    return {"detail": "try again later", "key": error.key}, 503
