"""A Flask application for gunicorn's gevent workers."""

import provider
from flask import Flask

from ticketing_locks import LockLost, Locks, current_lock

app = Flask(__name__)
locks = Locks()


@app.post("/items/<item>/reserve")
@locks.hold(lambda item: f"item-{item}", wait=60)
def reserve(item):
    provider.call(item)
    return {"token": current_lock().token}


@app.errorhandler(LockLost)
def lock_lost(error):
    return {"detail": str(error)}, 503
