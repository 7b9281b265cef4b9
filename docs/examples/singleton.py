"""Dispatches work on only one of its copies. Try it in two terminals with: python3 singleton.py"""

import signal
import sys

from ticketing_locks import Lock, Locks

MAXIMUM = 60  # seconds for one turn of the loop

locks = Locks()


def dispatch(lock: Lock) -> None:
    """Stands for one step of the leader's work."""
    print("dispatching with fencing token", lock.token, flush=True)


def lead(lock: Lock) -> None:
    while True:
        dispatch(lock)
        lock.extend(MAXIMUM)
        lock.sleep(1)  # raises LockLost if this copy no longer leads


def main() -> None:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())  # hands over at once
    locks.elect("outbox-dispatcher", lead, maximum=MAXIMUM)


if __name__ == "__main__":
    main()
