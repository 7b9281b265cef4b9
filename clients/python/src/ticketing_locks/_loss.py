"""Why a lease ran out, as its error and the release after the loss report it."""

import math
from collections import deque
from dataclasses import dataclass

from ._http import TIMED_OUT
from ._values import now

MIN_STANDSTILL = 0.1  # seconds; a timer that is less late only shows a busy machine
MAX_STANDSTILLS = 1024  # that are remembered
PAUSE_CAUSES = "or a call kept the GIL or gevent's loop"


@dataclass(frozen=True)
class Cause:
    name: str  # "maximum", "no_answer", "stalled" or "refused"
    seconds: float  # 0 with "refused"


class Pulse:
    """The times in which the keeper's timer was late, because the process stood still. Any thread may read them."""

    def __init__(self) -> None:
        self._expected = math.inf
        self._standstills: deque[tuple[float, float]] = deque(maxlen=MAX_STANDSTILLS)

    def restart(self) -> None:
        """Expect a beat now. The time without a keeper doesn't count."""
        self._expected = now()

    def beat(self, pause: float) -> None:
        """Note that the keeper runs, and will be back after `pause`."""
        clock = now()
        if clock - self._expected >= MIN_STANDSTILL:
            self._standstills.append((self._expected, clock))
        self._expected = clock + pause

    def standstills(self, start: float, end: float) -> list[tuple[float, float]]:
        """Return the start and end of each one that overlaps a time span, even if the keeper hasn't woken up yet."""
        expected, clock = self._expected, now()
        ends = dict(self._standstills.copy())
        if clock - expected >= MIN_STANDSTILL:
            ends.setdefault(expected, clock)
        return [(first, last) for first, last in ends.items() if first < end and last > start]


def explain_expiry(
    pulse: Pulse, due: float, end: float, unanswered_since: float, is_token_refused: bool = False
) -> Cause | None:
    """Return what took most of the time from a renewal's due time to the end of its lease, if that is known."""
    standstills, half = pulse.standstills(due, end), (end - due) / 2
    if _overlap(standstills, due, end) > half:
        return Cause("stalled", max(last - first for first, last in standstills))
    if is_token_refused:
        return Cause("refused", 0)
    first_try = max(due, unanswered_since)
    if end - first_try - _overlap(standstills, first_try, end) > half:
        return Cause("no_answer", end - unanswered_since)
    return None


def describe_expiry(cause: Cause | None, obstacle: str) -> str:
    """Return the reason for an error's text. `obstacle` is why the renewals have failed, or ""."""
    if cause is None:
        return obstacle or f"this process paused, {PAUSE_CAUSES} for too long"
    if cause.name == "stalled":
        return f"this process was paused for at least {cause.seconds:.1f} s, {PAUSE_CAUSES}"
    if cause.name == "refused":
        return f"the server no longer accepts the client token: {obstacle}"
    silence = f"no server answered for {cause.seconds:.1f} s"
    says_more = obstacle and TIMED_OUT not in obstacle  # the last attempt's limit would read like the outage's length
    return f"{silence}: {obstacle}" if says_more else silence


def _overlap(spans: list[tuple[float, float]], start: float, end: float) -> float:
    return sum(max(0, min(last, end) - max(first, start)) for first, last in spans)
