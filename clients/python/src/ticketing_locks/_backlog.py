"""The cancels that no server has answered yet. One thread repeats them, however many callers have given up."""

import threading
from collections import deque
from collections.abc import Callable

MAX_BACKLOG = 4096  # of one client; then the oldest is dropped, and a grant for its claim ends with its lease


class Backlog:
    def __init__(self) -> None:
        self._mutex = threading.Lock()  # only the library's threads take it, so no signal handler can interrupt them
        self._cancels: deque[Callable[[], object]] = deque(maxlen=MAX_BACKLOG)
        self._has_worker = False

    def deliver(self, cancel: Callable[[], object]) -> None:
        """Add a cancel. If no thread works on the backlog, this one does so until it is empty."""
        with self._mutex:
            self._cancels.append(cancel)
            if self._has_worker:
                return
            self._has_worker = True
        try:
            self._work()
        except BaseException:
            self._has_worker = False  # the next cancel brings another thread
            raise

    def _work(self) -> None:
        while True:
            with self._mutex:
                if not self._cancels:
                    self._has_worker = False
                    return
                cancel = self._cancels.popleft()
            cancel()
