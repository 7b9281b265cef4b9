"""The state that the work of one hold shares with the threads that renew its keys."""

import asyncio
import heapq
import logging
import math
import os
import random
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial

from ._alarm import Alarm
from ._answer import NO_SERVICE, Answer
from ._errors import Stopped
from ._loss import Cause, Pulse, describe_expiry, explain_expiry
from ._outcome import INTERRUPTED, Ending
from ._values import DAY, now

log = logging.getLogger("ticketing_locks")

MARGIN = 1 / 20  # the part of the lease that the work gets for stopping
MAX_INTERVAL = 25  # seconds between two renewals of a key; it keeps the connection in the pool
TICK = 1  # timers stand still while the machine sleeps, so waits read the clock this often
AT_MAXIMUM = "it has reached its maximum: release it sooner, extend it, or pass a greater maximum"
INHERITED = (
    "lock %r: this process was forked after the handle was acquired, so it can't renew or release the lock, which "
    "expires when process %d exits: acquire the lock after forking or becoming a daemon"
)
SHUT_DOWN = "the coordinator was stopped"  # a loss that the program itself has asked for, through tooz

Check = Callable[[], bool]


@dataclass(frozen=True)
class Stop:
    """An admin's request to stop the work that holds the lock `key`. `by` and `reason` say who asked, and why."""

    key: str
    by: str
    reason: str


def stop_error(stop: Stop) -> Stopped:
    error = Stopped(stop.key, f"stopped by {stop.by!r}: {stop.reason!r}", "stopped")
    error.by, error.reason = stop.by, stop.reason
    return error


def _always() -> bool:
    return True


class Lease:
    """The count of a hold's time. The loss of one key is the loss of the hold.

    Readers compare it with the clock themselves, so a stuck thread can't hide a loss. It uses no Condition or
    Event: an exception from a signal handler can leave those locked.
    """

    def __init__(self, length: float) -> None:
        self.length = length
        self.pace = math.inf  # see Options
        self.is_handle = False  # the program has received a handle for it
        self.ended = False  # the work is over, or will never start
        self.is_left = False  # the block has ended, but the lock stays held for a thread that it has left running
        self.ending = INTERRUPTED  # how the work ended
        self.obstacle = ""  # why the last request failed
        self.lost_key = ""
        self.cause: Cause | None = None  # of the loss, if the library knows it
        self.pulse: Pulse | None = None  # of its claims' keeper
        self.returned_at: float | None = None  # by time.monotonic; None while any part of the work may still run
        self.stop: Stop | None = None  # it ends neither the lock nor its renewals
        self.stop_seen = False  # the work knows of the stop, so it may be incomplete although it returns
        self.watchers: list[object] = []  # callbacks that must get their turn before the release
        self._ends: dict[str, float] = {}  # of the granted keys
        self._by_end: list[tuple[float, str]] = []  # a heap of the same; only its top is always up to date
        self._unanswered_since: dict[str, float] = {}  # the keys whose latest renewals have found no service
        self._refusal: Answer | None = None  # the latest since a renewal has succeeded
        self._granted_at = math.inf
        self._maximum_at = math.inf
        self._first_end = math.inf  # the earliest of these times
        self._loss = ""
        self._revoked: set[str] = set()  # the keys that no renewal can keep
        self._run_out: set[str] = set()  # the keys of a lost hold whose time was up when the work ended
        self._is_loss_logged = False
        self._pid = os.getpid()
        self._warned_in: dict[int, object] = {}  # the forked processes that have used the handle
        self._mutex = threading.RLock()
        self.listeners: list[Callable[[], object]] = []
        self.renewing: dict[str, Callable[[], None]] = {}  # for each key, called only if its renewals may have to end

    @property
    def process(self) -> int:
        """The ID of the process that has acquired the lock."""
        return self._pid

    def inherited(self) -> bool:
        return self._pid != os.getpid()

    def warn_if_inherited(self, key: str) -> None:
        """Log once in each forked child that uses a handle. It takes no mutex, which the fork may have left locked."""
        if not (self.is_handle and self.inherited()) or self.ended:
            return
        use = object()
        first_use = self._warned_in.setdefault(os.getpid(), use)
        if first_use is use:
            log.warning(INHERITED, key, self._pid)

    def has(self, key: str) -> bool:
        return key in self._ends

    def end_of(self, key: str) -> float:
        return self._ends[key]

    def left(self, key: str | None = None) -> float:
        """Return the seconds that one key has left, or the hold as a whole."""
        return (self._ends[key] if key else self._first_end) - now()

    def renewal_interval(self) -> float:
        return min(min(self.length, self.pace) * (1 / 3 - MARGIN), MAX_INTERVAL)

    def renewal_time(self, key: str) -> float:
        """Return when a key is due for its next renewal."""
        return self._ends[key] - self.length * (1 - MARGIN) + self.renewal_interval()

    def note_failure(self, key: str, answer: Answer, began: float) -> None:
        """Note that a renewal has failed. A refusal outlasts later timeouts, because servers delay their refusals."""
        self.obstacle = answer.message
        if answer.code in NO_SERVICE:
            self._unanswered_since.setdefault(key, began)
        else:
            self._refusal = answer
            self.note_answer(key)

    def note_answer(self, key: str) -> None:
        """Note that a server has answered this client, so a loss isn't due to the silence before."""
        self._unanswered_since.pop(key, None)

    def loss(self) -> str:
        """Return why the lock was lost, or "". A lost lock stays lost."""
        if self._pid != os.getpid():
            return "it belongs to the parent process"
        if not self.ended and self._first_end <= now():
            self._note_expiry()
        return self._loss

    def _note_expiry(self) -> None:
        with self._mutex:
            if self._loss or self.left() > 0:
                return
            key = min(self._ends, key=self._ends.__getitem__)
            if self._maximum_at <= self._ends[key]:
                self.lose(key, AT_MAXIMUM, Cause("maximum", self._maximum_at - self._granted_at))
                return
            cause = self._explain_expiry(key)
            has_other_cause = cause is not None and cause.name != "refused"
            obstacle = self._refusal.message if self._refusal and not has_other_cause else self.obstacle
            self.lose(key, f"the lease was not renewed in time: {describe_expiry(cause, obstacle)}", cause)

    def _explain_expiry(self, key: str) -> Cause | None:
        if not self.pulse:
            return None
        since = self._unanswered_since.get(key, math.inf)
        is_token_refused = self._refusal is not None and self._refusal.code == "unauthorized"
        return explain_expiry(self.pulse, self.renewal_time(key), self._ends[key], since, is_token_refused)

    def begin_work(self, maximum: float, is_handle: bool) -> None:
        """Start counting toward the maximum."""
        with self._mutex:
            self.is_handle = is_handle
            if maximum < math.inf:
                self.restart_maximum(maximum)

    def restart_maximum(self, maximum: float) -> bool:
        """Let the lock end `maximum` seconds from now. Report False, and change nothing, if it has already ended."""
        if self.inherited():
            return False
        with self._mutex:
            if self.over():
                return False
            self._maximum_at = now() + maximum
            self._find_first_end()
        self._announce()
        return True

    def _find_first_end(self) -> None:
        end, key = self._by_end[0]
        while end != self._ends[key]:
            heapq.heapreplace(self._by_end, (self._ends[key], key))
            end, key = self._by_end[0]
        self._first_end = min(self._maximum_at, end)

    def set_aside(self) -> bool:
        """Keep the lock without a handle or a maximum. Report False, and change nothing, if it has already ended."""
        with self._mutex:
            is_held = self.restart_maximum(math.inf)
            self.is_handle &= not is_held
        return is_held

    def is_lost_handle(self) -> bool:
        return self.is_handle and not self.inherited() and bool(self.loss())

    def log_handle_loss(self, key: str, reason: str) -> None:
        """Log an error, but only once, however many threads find the loss."""
        with self._mutex:
            was_logged, self._is_loss_logged = self._is_loss_logged, True
        if not was_logged:
            log.error("lock %r: lost: %s", key, reason)

    def over(self) -> bool:
        return self.ended or bool(self.loss())

    def known_end(self) -> str:
        """Return why the lock has ended, or "". A forked child knows only what happened before the fork."""
        loss = self._loss if self.inherited() else self.loss()
        if loss or not (self.ended or self.is_left):
            return loss
        return "its handle was released" if self.is_handle else "its block has ended"

    def must_stop(self) -> bool:
        return self.over() or self.is_left or self.stop is not None

    def ask_to_stop(self, stop: Stop) -> bool:
        """Report whether this is the first request that reaches the work in time."""
        with self._mutex:
            if self.must_stop():
                return False
            self.stop = stop
        self.notify()
        return True

    def see_stop(self) -> Stop | None:
        """Return the stop, and note that the work learns of it. Work that has ended without it was not stopped."""
        if self.stop and not self.ended:
            self.stop_seen = True
        return self.stop if self.stop_seen else None

    def extend(self, key: str, valid_until: float) -> None:
        """Use a grant or a renewal. Answers can arrive in any order, so the latest end counts."""
        with self._mutex:
            clock, end = now(), valid_until - self.length * MARGIN
            if self._first_end <= clock:
                self._note_expiry()
            if key not in self._ends:
                self._ends[key], self._granted_at = end, min(self._granted_at, clock)
                heapq.heappush(self._by_end, (end, key))
            elif self._ends[key] > clock:
                self._ends[key] = max(self._ends[key], end)
                self._unanswered_since.pop(key, None)
            else:
                return
            self.obstacle, self._refusal = "", None
            self._find_first_end()

    def lose(self, key: str, reason: str, cause: Cause | None = None) -> None:
        with self._mutex:
            if not self._loss and not self.ended:
                self.lost_key, self.cause, self._loss = key, cause, reason
                self._announce()

    def revoke(self, key: str, reason: str) -> None:
        """Lose a key, and end its renewals. If the lease has run out before, that stays the reason."""
        with self._mutex:
            self._revoked.add(key)
            self._note_expiry()
            self.lose(key, reason)

    def renewals_end(self, key: str) -> float:
        """Return when a key no longer needs renewals, unless one succeeds by then."""
        return self._first_end if self.is_handle else min(self._ends[key], self._maximum_at)

    def needs_renewals(self, key: str) -> bool:
        """A key is renewed until the work ends or reaches its maximum, even if a block has lost another of its keys."""
        is_gone = key in self._revoked or self.renewals_end(key) <= now()
        return not (self.ended or is_gone or self.inherited() or self.is_lost_handle())

    def end(self, ending: Ending) -> None:
        """End the work, unless that has happened, or it is the parent's."""
        if self.ended or self.inherited():
            return
        with self._mutex:
            if self._first_end <= now():
                self._note_expiry()
            if not self.ended:
                self.ending = ending
                self.returned_at = None if ending.broken_off else time.monotonic()
                self._run_out = self._keys_without_time() if self.lost_key else set()
            self.ended = True
        self._announce()

    def _keys_without_time(self) -> set[str]:
        return {key for key in self._ends if self._loss == AT_MAXIMUM or self.left(key) <= 0}

    def gave_up(self, key: str) -> bool:
        """Report whether the work has lost a key. The refusals of a hold's keys can arrive after its work has ended."""
        if not self.lost_key or self._loss == SHUT_DOWN:
            return False
        return key == self.lost_key or key in self._revoked or key in self._run_out

    def _announce(self) -> None:
        """Like `notify`, but also for the claims that are being renewed, of which there can be thousands."""
        for look_again in self.renewing.copy().values():
            look_again()
        self.notify()

    def notify(self) -> None:
        for listener in self.listeners.copy():
            try:
                listener()
            except RuntimeError:  # its event loop is closed
                continue

    def wait(self, condition: Check, timeout: float = math.inf, ticks: Check = _always) -> bool:
        """Check the condition after each `notify`, and also once a TICK for as long as `ticks` is true."""
        if condition():
            return True
        deadline = now() + timeout
        alarm = Alarm()
        self.listeners.append(alarm.ring)
        try:
            while not condition() and now() < deadline:
                alarm.wait(self.pause(deadline, ticks()))
            return condition()
        finally:
            self.listeners.remove(alarm.ring)

    async def wait_async(self, condition: Check, limit: float = math.inf, ticks: Check = _always) -> None:
        deadline = now() + limit
        loop, changed = asyncio.get_running_loop(), asyncio.Event()
        listener = partial(loop.call_soon_threadsafe, changed.set)
        self.listeners.append(listener)
        try:
            while not condition() and now() < deadline:
                timer = loop.call_later(self.pause(deadline, ticks()), changed.set)
                await changed.wait()
                timer.cancel()
                changed.clear()
        finally:
            self.listeners.remove(listener)

    def pause(self, deadline: float = math.inf, ticks: bool = True) -> float:
        """Return how long a waiter may sleep before it reads the clock again."""
        longest = TICK if ticks else DAY  # timers need a finite time
        left = math.inf if self.over() else self.left()
        if not ticks and left > TICK:  # a client's leases end together, but its threads must not all wake up at once
            left *= random.uniform(0.5, 1)
        return max(0, min(longest, deadline - now(), left))
