"""The client, and the checks of its arguments."""

import itertools
import math
import os
import re
import socket
import ssl
import sys
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from datetime import datetime, timezone
from typing import Any, Literal

from ._claim import Claim, Options
from ._config import Config, File
from ._errors import Rejected, Unavailable
from ._hold import Hold
from ._transport import ANSWER_TIMEOUT, CONNECT_TIMEOUT, REFUSALS, TEMPORARY, Transport
from ._values import DAY, Duration, checked_key, local_zone, millis, now, seconds

DEFAULT_LEASE = 15
MAX_NAME = 128
MAX_NOTE = 256
MAX_SLOTS = 2**32 - 1
PERIODS = {"minute": 60, "hour": 3600, "day": DAY, "week": 7 * DAY}


@dataclass(frozen=True)
class Holder:
    """A current grant of a key, as an observer sees it."""

    token: int
    name: str
    note: str


class Locks:
    """A client of one server or cluster. Threads, event loops and forked processes can share it.

    It connects on first use. The defaults come from TICKETING_URL, TICKETING_TOKEN, TICKETING_TOKEN_FILE and
    TICKETING_CA. `name` is what operators see. `traceparent` returns the caller's W3C trace context.
    """

    def __init__(
        self,
        urls: str | Sequence[str] | None = None,
        *,
        token: str | None = None,
        token_file: File | None = None,
        ca: File | ssl.SSLContext | None = None,
        name: str | None = None,
        traceparent: Callable[[], str | None] = lambda: None,
    ) -> None:
        if name and not (name.isprintable() and len(name.encode()) <= MAX_NAME):
            raise ValueError(f"invalid name: use one line of up to {MAX_NAME} bytes")
        self._transport = Transport(Config(urls, token, token_file, ca))
        self._name, self._traceparent = name, traceparent

    def hold(
        self,
        key: str,
        *,
        wait: Duration | None = None,
        lease: Duration = DEFAULT_LEASE,
        slots: int = 1,
        shared: bool = False,
        note: str = "",
        job: bool = False,
        once_per: Literal["minute", "hour", "day", "week"] | Duration | None = None,
        zone: str | None = None,
        scheduled_at: datetime | None = None,
        overdue: Duration = 0,
        cooldown: Duration = 0,
        minimum: Duration = 0,
    ) -> Hold:
        """Hold a key during a `with` or `async with` block, or during each call of a decorated function.

        The block runs only with the lock. If the lock is lost, its end raises LockLost. Durations are seconds or
        timedeltas.

        Args:
            wait: None waits without a limit, and 0 tries once. Afterwards, the error is Held or Unavailable.
            lease: How long the key stays locked if this process dies.
            slots: How many may hold the key at once. With `shared`, any number may.
            note: Text for observers, such as this holder's address.
            job: Report the outcome to the Jobs page. `once_per`, `overdue` and `cooldown` imply it.
            once_per: Raise AlreadyDone if the job has succeeded in the period of `scheduled_at` (now), by the
                calendar of `zone` (the local one).
            overdue: Alert if the job has no success for this long.
            cooldown: Keep the key unavailable for this long after a success.
            minimum: Keep the key unavailable for this long after the grant, whatever happens.
        """
        fields: dict[str, Any] = {}
        period = math.inf
        if once_per is not None:
            period = _period(once_per)
            fields.update(once_per=millis(period), zone=str(zone or local_zone()))
            if scheduled_at is not None:
                if scheduled_at.utcoffset() is None:
                    raise ValueError("scheduled_at needs a time zone")
                fields["scheduled_at"] = scheduled_at.astimezone(timezone.utc).isoformat()
        elif zone or scheduled_at:
            raise ValueError("zone and scheduled_at need once_per")
        if overdue := seconds("overdue", overdue, 0, 400 * DAY):
            fields["overdue"] = millis(overdue)
        if minimum := seconds("minimum", minimum, 0, 7 * DAY):
            fields["minimum"] = millis(minimum)
        cooldown = seconds("cooldown", cooldown, 0, 7 * DAY)
        if job or once_per or overdue or cooldown:
            fields["job"] = True

        if type(slots) is not int or not 1 <= slots <= MAX_SLOTS or (shared and slots != 1):
            raise ValueError(f"invalid slots {slots!r}: use either a whole number from 1 to {MAX_SLOTS}, or shared")
        if shared or slots > 1:
            if fields:
                raise ValueError("job, once_per, overdue, cooldown and minimum need an exclusive lock")
            fields = {"shared": True} if shared else {"slots": slots}
        if len(note.encode()) > MAX_NOTE:
            raise ValueError(f"invalid note: the limit is {MAX_NOTE} bytes")
        if note:
            fields["note"] = note

        wait = math.inf if wait is None else seconds("wait", wait, 0, math.inf)
        options = Options(checked_key(key), seconds("lease", lease, 1, 250), wait, cooldown, period, fields)
        return Hold(lambda: Claim(self._transport, options, self._name or _process_name(), self._trace()))

    def holders(self, key: str) -> list[Holder]:
        """Ask who holds a key, and return the oldest 64. The call blocks, and retries for 10 seconds."""
        body, deadline = {"key": checked_key(key)}, now() + ANSWER_TIMEOUT
        for failures in itertools.count(1):
            answer = self._transport.post("holders", body, CONNECT_TIMEOUT)
            if answer.code == "ok":
                return [Holder(int(h["token"]), h["name"], h["note"]) for h in answer.body["holders"]]
            if answer.code not in TEMPORARY or (
                answer.code in REFUSALS and failures >= len(self._transport.config.urls)
            ):
                raise Rejected(key, answer.message, answer.code)
            if now() >= deadline:
                break
            time.sleep(self._transport.pause(failures, 1))
        raise Unavailable(key, answer.message, answer.code)

    def _trace(self) -> str | None:
        header = self._traceparent()
        return header if header and re.fullmatch("[0-9a-f-]{55}", header) else None


def _period(once_per: str | Duration) -> float:
    if isinstance(once_per, str):
        if once_per in PERIODS:
            return PERIODS[once_per]
    elif DAY % (length := seconds("once_per", once_per, 1, DAY)) == 0:
        return length
    raise ValueError(
        f'invalid once_per {once_per!r}: use "minute", "hour", "day", "week", or a timedelta that divides a day'
    )


def _process_name() -> str:
    script = sys.argv[0] if sys.argv and not sys.argv[0].startswith("-") else ""
    program = os.path.basename(script.removesuffix(os.sep + "__main__.py")) or "python"
    name, pid = "".join(filter(str.isprintable, f"{socket.gethostname()} {program}")), f"[{os.getpid()}]"
    return name.encode()[: MAX_NAME - len(pid)].decode(errors="ignore") + pid
