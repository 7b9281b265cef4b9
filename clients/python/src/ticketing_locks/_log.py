"""Keeps the application's log handlers out of the threads that renew locks, because a handler can block."""

import logging
import threading
from functools import partial

from ._threads import Thread

log = logging.getLogger("ticketing_locks")


def warn(text: str, *arguments: object) -> None:
    """Log a warning. A thread that renews leaves that to a new thread, so use this only for rare events."""
    write, current = partial(log.warning, text, *arguments), threading.current_thread()
    if not (isinstance(current, Thread) and current.renews):
        write()
        return
    try:
        Thread("log", write, is_brief=True).start()
    except RuntimeError:  # the interpreter exits, or has too many threads
        write()
