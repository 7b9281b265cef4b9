"""The thread that renews all locks of one client (DESIGN.md, "Renewals")."""

import itertools
import math
import threading
from collections import deque
from collections.abc import Callable, Hashable
from contextlib import suppress
from operator import attrgetter

from ._alarm import Alarm
from ._answer import NODE_FAILURES, Answer
from ._batch_size import BatchSize
from ._lease import TICK
from ._log import warn
from ._renewal import MAX_PAUSE, SIZE_BLIND, STUCK_PART, Renewal, Sender, note_failed_batch
from ._rescue import MAX_SMALL, RATE_LIMITED, Rescue
from ._threads import PerProcess, Thread
from ._transport import Transport
from ._values import now

EARLY = 1 / 2  # the part of its interval by which a renewal may go early, so that the locks fall into step

MAX_SENDERS = 64  # of batches, if more than one is due
NEW_HELPERS = 2  # that a sender starts at once, so that their number doubles while each start waits for the GIL

SMALLER = (
    "renewing locks in smaller requests, because a batch of %d failed: %s; "
    "if this repeats, check that each proxy accepts request bodies of 512 KiB"
)


class _Process:
    def __init__(self) -> None:
        self.mutex = threading.RLock()  # only in plain with blocks, which a signal can't leave locked
        self.renewers: dict[Hashable, Renewer] = {}


_process = PerProcess(_Process)


def start_renewing(transport: Transport, name: str, keeper: Hashable, renewal: Renewal) -> "Renewer":
    """Give a renewal to its client's renewer. Raise RuntimeError if there is none, and none can start."""
    process = _process.get()
    client = (transport.client, name, keeper)  # greenlets need a renewer in their keeper's thread
    with process.mutex:
        if client not in process.renewers:
            process.renewers[client] = Renewer(process, client, transport, name)
        renewer = process.renewers[client]
        renewer.add(renewal)
    return renewer


class Renewer:
    """It ends with its last renewal. Short-lived helpers send further batches that are due, and the small requests.

    Batches take no common mutex, because a thread that has won one must wait for the GIL, and all others with it.
    """

    def __init__(self, process: _Process, client: Hashable, transport: Transport, name: str) -> None:
        self._process, self._client, self._transport, self._name = process, client, transport, name
        self._members: set[Renewal] = set()
        self._size = BatchSize()
        self._rescue = Rescue()
        self._failure = 0, ""  # the entries of the latest batch that has failed, and why
        self._warned_of = 0  # the entries of the batch whose failure was logged
        self._warning_mutex = threading.Lock()
        self._requests: deque[list[Renewal]] = deque()  # to be sent now, the most urgent first
        self._plan_at = -math.inf
        self._retry_at = -math.inf  # after a failure, no plan is made before then
        self._times: deque[float] = deque()  # at which a new plan is needed
        self._alarm = Alarm()
        self._senders: dict[Sender, Thread] = {}
        self._answered_at = -math.inf
        self._is_failing = False  # no node has answered since a failed attempt began, so no further batch is sent
        self._has_ended = False
        self._leading: Sender | None = None  # the sender of the thread that plans
        self._busy_since = math.inf  # when that thread began its current attempt
        self._start(self._lead)

    def add(self, renewal: Renewal) -> None:
        self._members.add(renewal)
        self._plan_by(renewal.send_at)

    def remove(self, renewal: Renewal) -> None:
        """Forget a renewal that is over. This can be repeated after a signal has interrupted it."""
        with self._process.mutex:
            self._members.discard(renewal)
            if self._members:
                return
            if self._process.renewers.get(self._client) is self:
                del self._process.renewers[self._client]
            self._has_ended = True
        for sender, thread in self._senders.copy().items():
            sender.breaker.trip()
            thread.expect_end()
        self._plan_by(-math.inf)
        self._transport.unreserve()  # the release can use the connection

    def replace_if_stuck(self, renewal: Renewal) -> None:
        """Let a new thread take over if one attempt, or its name lookup, takes too long for this renewal's lease."""
        is_stuck = now() - self._busy_since >= renewal.lease.length * STUCK_PART
        if is_stuck and len(self._senders) <= MAX_SENDERS + MAX_SMALL:
            self._busy_since = math.inf
            with suppress(RuntimeError):  # the interpreter exits, or has too many threads
                self._start(self._lead)

    def _plan_by(self, time: float) -> None:
        self._times.append(time)
        self._alarm.ring()

    def _start(self, work: Callable[[Sender], None], is_needed: Callable[[Sender], bool] = bool) -> None:
        def run() -> None:
            try:
                with sender.request:
                    work(sender)
            finally:
                forget()

        def forget() -> None:
            del self._senders[sender]
            self._rescue.leave(sender)

        sender = Sender(self._transport, self._name)
        thread = self._senders[sender] = Thread("renewer", run, renews=True)
        if not is_needed(sender):
            forget()
            return
        try:
            thread.start()
        except RuntimeError:
            forget()
            raise

    # The thread that plans.

    def _lead(self, sender: Sender) -> None:
        thread = self._senders[sender]
        self._leading, self._plan_at = sender, -math.inf
        try:
            # Under gevent, the thread survives a fork.
            while self._leading is sender and thread.is_running() and not self._has_ended:
                self._await_requests()
                self._send_next(sender)
        except BaseException:  # under gevent, a signal handler can raise in any greenlet
            if thread.is_running() and self._leading is sender:
                for renewal in self._members.copy():  # some may have been under way
                    renewal.put_off(now())
                self._start(self._lead)
            raise

    def _await_requests(self) -> None:
        if not self._requests:
            self._alarm.wait(min(self._plan_at - now(), TICK))
        with suppress(IndexError):
            while True:
                self._plan_at = min(self._plan_at, self._times.popleft())
        self._plan_at = max(self._plan_at, self._retry_at)
        if now() >= self._plan_at:
            self._plan()

    def _plan(self) -> None:
        """If any renewal is due, line up all that are nearly due."""
        clock = now()
        renewals = list(self._members.copy())
        is_any_due = any(renewal.send_at <= clock for renewal in renewals)
        if is_any_due:
            joining = [renewal for renewal in renewals if renewal.send_at - renewal.slack * EARLY <= clock]
            joining.sort(key=attrgetter("ends_at"))
            self._requests = deque(self._size.split(joining))
            renewals = list(set(renewals).difference(joining))
        self._plan_at = _first_time(renewals)

    # Batches.

    def _help(self, sender: Sender) -> None:
        while self._requests and not (self._is_failing or self._has_ended):
            self._send_next(sender)

    def _send_next(self, sender: Sender) -> None:
        try:
            renewals = _reserve(self._requests.popleft())
        except IndexError:
            return
        if self._requests:
            self._start_helpers(self._help, self._needs_helper)
        while renewals:
            self._send_batch(sender, renewals)
            # Only the sender that has the copies of an overdue batch can limit them. The planner gets its own back.
            must_repeat = sender.request.is_pending() and sender is not self._leading
            if not must_repeat:
                sender.put_off(renewals)
                self._plan_by(_first_time(renewals))
                return
            self._plan_by(_first_time(renewals))
            sender.pause()
            renewals = _reserve(sender.unconfirmed(renewals))

    def _send_batch(self, sender: Sender, renewals: list[Renewal]) -> None:
        """Make one attempt, and decide what follows from it."""
        is_first_attempt = not any(renewal.failures or renewal.stranded_at < math.inf for renewal in renewals)
        if sender is self._leading:
            self._busy_since = now()
        answer = sender.send(renewals)
        if sender is self._leading:
            self._busy_since = math.inf

        unsent: list[Renewal] = []
        if answer.code not in NODE_FAILURES:
            self._note_answer()
        elif self._answered_at < sender.began:
            self._is_failing, self._retry_at = True, min(sender.retry_at, now() + MAX_PAUSE)
            unsent = self._drop_requests(answer, sender.began)

        if sender.must_halve(answer):
            self._size.halve(sender.entries)
            self._warn_once(sender.entries, answer.message)
        elif answer.parts and is_first_attempt:
            self._note_success(sender.entries)
        elif sender.entries > 1 and not answer.parts and answer.code not in SIZE_BLIND:
            self._failure = sender.entries, answer.message
            note_failed_batch(renewals + unsent, sender.began, sender.request.has_timed_out)
            self._rescue.add(renewals + unsent)
            self._start_helpers(self._send_small, self._rescue.admit)

    def _note_answer(self) -> None:
        was_failing = self._is_failing
        self._is_failing, self._answered_at = False, now()
        if was_failing:
            for renewal in self._members.copy():
                renewal.lease.note_answer(renewal.key)

    def _drop_requests(self, failure: Answer, began: float) -> list[Renewal]:
        """Let the renewals that wait share a failure, and return them. The next plan lines them up again."""
        requests, self._requests = self._requests.copy(), deque()
        unsent = list(itertools.chain.from_iterable(requests))
        for renewal in unsent:
            renewal.take(failure, began)
        self._plan_by(_first_time(unsent))
        return unsent

    def _needs_helper(self, sender: Sender) -> bool:
        """Count only the earlier senders, because other threads may start helpers at the same moment."""
        return not self._is_failing and list(self._senders).index(sender) < MAX_SENDERS

    def _start_helpers(self, work: Callable[[Sender], None], is_needed: Callable[[Sender], bool]) -> None:
        with suppress(RuntimeError):  # the interpreter exits, or has too many threads
            for _ in range(NEW_HELPERS):
                self._start(work, is_needed)

    # Small requests.

    def _send_small(self, sender: Sender) -> None:
        while renewals := self._rescue.take(sender, self._size.entries()):
            was_rejected = is_overdue = False
            try:
                self._start_helpers(self._send_small, self._rescue.admit)
                answer = self._send_small_request(sender, renewals)
                has_failed = answer.code not in ("ok", "not_current")
                may_depend_on_keys = has_failed and answer.code not in SIZE_BLIND and answer.status != RATE_LIMITED
                is_overdue = may_depend_on_keys and sender.request.has_timed_out
                was_rejected = may_depend_on_keys and not is_overdue
            finally:
                self._rescue.give_back(renewals, was_rejected, is_overdue)

    def _send_small_request(self, sender: Sender, renewals: list[Renewal]) -> Answer:
        answer = sender.send(renewals)
        if answer.code in ("ok", "not_current"):
            self._rescue.note_answer(sender.entries)
            self._note_answer()
            self._warn_once(*self._failure)
            self._plan_by(_first_time(renewals))
        else:
            self._rescue.note_failure(sender.entries, is_rate_limited=answer.status == RATE_LIMITED)
        if sender.unconfirmed(renewals):
            sender.pause()
        return answer

    # The warning.

    def _warn_once(self, entries: int, reason: str) -> None:
        with self._warning_mutex:
            if self._warned_of:
                return
            self._warned_of = entries
        warn(SMALLER, entries, reason)

    def _note_success(self, entries: int) -> None:
        """Allow the next warning if a full batch has got through at its first attempt."""
        if entries >= min(self._warned_of, len(self._members)):
            self._warned_of = 0


def _reserve(renewals: list[Renewal]) -> list[Renewal]:
    """Keep renewals out of the plans while they are under way, and return those that are still needed."""
    clock = now()
    for renewal in renewals:
        renewal.put_off(clock + renewal.lease.length * STUCK_PART)
    return [renewal for renewal in renewals if not renewal.is_over()]


def _first_time(renewals: list[Renewal]) -> float:
    return min((renewal.send_at for renewal in renewals), default=math.inf)
