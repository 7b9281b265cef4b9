"""How the work under a lock ended."""

import asyncio
import concurrent.futures
import subprocess
import traceback
from dataclasses import dataclass
from typing import Literal

from ._errors import Stopped

Outcome = Literal["succeeded", "failed", "signalled", "timed_out", "cut_short", "interrupted"]

MAX_EXIT = 255
MAX_OUTPUT = 4096  # bytes

# The first three are one class from Python 3.11 on.
_TIMEOUTS = (TimeoutError, asyncio.TimeoutError, concurrent.futures.TimeoutError, subprocess.TimeoutExpired)

# The time limits of RQ and Celery. They derive from none of the above.
_QUEUE_TIMEOUTS = {
    ("rq.timeouts", "JobTimeoutException"),
    ("billiard.exceptions", "SoftTimeLimitExceeded"),
}


@dataclass(frozen=True)
class Ending:
    outcome: Outcome
    exit: int = 0  # the exit code or signal
    broken_off: bool = False  # threads and processes of the block may still be working
    stopped: bool = False  # the block ended because an operator asked for that
    output: str = ""  # for the page of the run
    errored: bool = False  # the block has raised; this only marks the hold in the history

    @property
    def succeeded(self) -> bool:
        return self.outcome in ("succeeded", "cut_short")


SUCCEEDED = Ending("succeeded")
FAILED = Ending("failed")
INTERRUPTED = Ending("interrupted", broken_off=True)
STOPPED = Ending("interrupted", broken_off=True, stopped=True)


def is_clean_exit(error: BaseException | None) -> bool:
    return isinstance(error, SystemExit) and not error.code


def is_error(error: BaseException | None) -> bool:
    """Report whether a block ended with an error. A cancellation is none, and neither is closing a generator."""
    return error is not None and ending_of(error).outcome != "interrupted"


def ending_of(error: BaseException | None) -> Ending:
    """Return the ending of a block that raised this exception."""
    if error is None:
        return SUCCEEDED
    if isinstance(error, Stopped):  # also that of an enclosing hold
        return INTERRUPTED
    classes = {(base.__module__, base.__name__) for base in type(error).__mro__}
    if isinstance(error, _TIMEOUTS) or classes & _QUEUE_TIMEOUTS:
        return Ending("timed_out", broken_off=True)
    if isinstance(error, subprocess.CalledProcessError) and isinstance(error.returncode, int):
        return Ending("signalled" if error.returncode < 0 else "failed", _exit_code(abs(error.returncode)))
    if isinstance(error, SystemExit) and error.code:
        return Ending("failed", _exit_code(error.code), broken_off=True)
    # sys.exit(0) is not a success, because signal handlers use it to break work off.
    return FAILED if isinstance(error, Exception) else INTERRUPTED


def output_of(error: BaseException) -> str:
    """Return the end of an exception's traceback, without a part of a character at its start."""
    text = "".join(traceback.format_exception(error))
    return text.encode(errors="replace")[-MAX_OUTPUT:].decode(errors="ignore")


def _exit_code(code: object) -> int:
    return int(code) if isinstance(code, int) and 0 <= code <= MAX_EXIT else 1
