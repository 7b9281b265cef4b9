"""The cancels that no server has answered yet. One thread repeats them, however many callers have given up."""

import logging
import math
import threading
from collections import deque
from collections.abc import Callable

from ._values import now

log = logging.getLogger("ticketing_locks")

MAX_BACKLOG = 4096  # of one client; then the oldest is dropped, and a grant for its claim ends with its lease
WARNING_INTERVAL = 10  # seconds

GIVEN_UP = (
    "lock %r and perhaps others may stay locked until their leases expire, because this client has given up freeing "
    "them: %s"
)


class Backlog:
    def __init__(self) -> None:
        self._mutex = threading.Lock()  # only the library's threads take it, so no signal handler can interrupt them
        self._cancels: deque[tuple[str, Callable[[], object]]] = deque()  # with their keys
        self._has_worker = False
        self._warned_at = -math.inf

    def deliver(self, key: str, cancel: Callable[[], object]) -> None:
        """Add a cancel. If no thread works on the backlog, this one does so until it is empty."""
        with self._mutex:
            self._cancels.append((key, cancel))
            dropped = self._cancels.popleft() if len(self._cancels) > MAX_BACKLOG else None
            had_worker, self._has_worker = self._has_worker, True
        try:
            if dropped:
                self.warn_of_giving_up(dropped[0], f"{MAX_BACKLOG} cancels are waiting for a server")
            if not had_worker:
                self._work()
        except BaseException:
            self._has_worker = had_worker  # without one, the next cancel brings another thread
            raise

    def warn_of_giving_up(self, key: str, reason: str) -> None:
        """Log that a release or cancel won't be repeated. One warning stands for all in its interval."""
        with self._mutex:
            if now() < self._warned_at + WARNING_INTERVAL:
                return
            self._warned_at = now()
        log.warning(GIVEN_UP, key, reason)

    def _work(self) -> None:
        while True:
            with self._mutex:
                if not self._cancels:
                    self._has_worker = False
                    return
                _, cancel = self._cancels.popleft()
            cancel()
