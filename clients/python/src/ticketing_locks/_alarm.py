"""The one way in which a thread of the library sleeps until another one wakes it up."""

import threading
from contextlib import suppress


class Alarm:
    """Ends the current or the next wait of one thread. Several rings before that count as one.

    It is a plain lock, because the alternatives can hang. An exception from a signal handler can leave a Condition or
    an Event locked. Before Python 3.13, `SimpleQueue.get` waits forever if its timeout runs out as the call begins.
    """

    def __init__(self) -> None:
        self._silent = threading.Lock()
        self._silent.acquire()

    def ring(self) -> None:
        """This never blocks, so a finalizer or a signal handler can call it."""
        with suppress(RuntimeError):  # it is already ringing
            self._silent.release()

    def wait(self, timeout: float) -> None:
        """Wait for a ring, but for at most `timeout` seconds, which may be negative or infinite."""
        self._silent.acquire(timeout=min(max(timeout, 0), threading.TIMEOUT_MAX))
