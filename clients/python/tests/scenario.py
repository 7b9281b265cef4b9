"""The Python client in internal/test/librarytest, where libraryDriver describes the commands."""

import queue
import sys
import threading

from ticketing_locks import Error, LockLost, Locks

locks, lines = Locks(), queue.SimpleQueue()


def read():
    for line in sys.stdin:
        lines.put(line.strip())
    lines.put("release")
    lines.put(None)


def hold(key, lease, wait=None):
    limit = {"wait": int(wait)} if wait else {}
    try:
        with locks.hold(key, lease=int(lease), **limit) as lock:
            lock.on_lost(lambda: lines.put("release"))
            print("held", lock.token, flush=True)
            for _ in iter(lines.get, "release"):
                if lock.remaining:
                    print("valid", flush=True)
    except LockLost:
        return "lost"
    except Error as error:
        return error.code if error.code == "unauthorized" else f"error {error}"
    return "ok"


threading.Thread(target=read, daemon=True).start()
for line in iter(lines.get, None):
    if line.startswith("hold "):
        print("end", hold(*line.split()[1:]), flush=True)
