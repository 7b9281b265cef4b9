"""Leader elections: a loop around a hold."""

import asyncio
import inspect
import logging
import time
from collections.abc import Awaitable, Callable
from typing import TypeVar

from ._calls import check_complete
from ._errors import Error, Held, Unavailable
from ._hold import Hold
from ._lock import Lock
from ._stopper import cancels
from ._tenure import Tenure

log = logging.getLogger("ticketing_locks")

R = TypeVar("R")

PAUSE = 1  # seconds before each new campaign


def campaign(candidate: Hold, lead: Callable[[Lock], R]) -> R:
    if inspect.iscoroutinefunction(lead) or not callable(lead):
        raise TypeError("elect needs a function that takes the lock: for an async function, await elect_async")
    while True:
        hold = candidate._for_election()
        try:
            with hold as lock:
                result = lead(lock)
                check_complete(result)
            return result
        except Exception as error:
            is_passing = _note_error(hold, error)
            if not is_passing:
                raise
        time.sleep(PAUSE)


async def campaign_async(candidate: Hold, lead: Callable[[Lock], Awaitable[R]]) -> R:
    task = asyncio.current_task()
    assert task
    earlier_cancels = cancels(task)
    while True:
        hold, is_passing = candidate._for_election(), False
        try:
            async with hold as lock:
                # Before Python 3.13, a TaskGroup that fails can leave its task marked as cancelled.
                result = await asyncio.ensure_future(lead(lock))
                check_complete(result)
        except Exception as error:
            is_passing = _note_error(hold, error)
            if not is_passing:
                raise
        if cancels(task) > earlier_cancels:  # the function has swallowed the caller's cancellation
            raise asyncio.CancelledError
        if not is_passing:
            return result
        await _await_leftovers(hold._tenure)
        await asyncio.sleep(PAUSE)


async def _await_leftovers(tenure: Tenure) -> None:
    """Wait for the threads that the cancelled function was awaiting."""
    await tenure.lease.wait_async(lambda: tenure.lease.ended)


def _note_error(hold: Hold, error: Exception) -> bool:
    """Log an error after which a new campaign follows, and report whether this is one."""
    tenure: Tenure | None = getattr(hold, "_tenure", None)
    if not tenure or tenure.lease.inherited():
        return False
    if tenure.lock:
        is_passing = tenure.was_cut_off()
    else:
        is_passing = isinstance(error, Unavailable | Held) or tenure.lease.stop is not None
    if is_passing:
        reason = error.message if isinstance(error, Error) else repr(error)
        log.warning("lock %r: campaigning again: %s", tenure.keys[0], reason)
    return is_passing
