"""The thread that renews all locks of one client (DESIGN.md, "Renewals")."""

import itertools
import math
import queue
import threading
from collections import deque
from collections.abc import Callable, Hashable
from contextlib import suppress
from operator import attrgetter

from ._answer import NODE_FAILURES, Answer
from ._batching import Batching
from ._concurrency import Concurrency
from ._lease import TICK
from ._renewal import MAX_PAUSE, STUCK_PART, Renewal, Sender
from ._threads import PerProcess, Thread
from ._transport import Transport
from ._values import now

# The part of its interval by which a renewal may go early. Single ones must not fall into step, and all be due at once.
BATCH_EARLY, SINGLE_EARLY = 1 / 2, 1 / 6

CATCH_UP = 1 / 2  # the part of their interval within which the senders should get through all due renewals

NEW_HELPERS = 2  # that a sender starts at once, so that their number doubles while each start waits for the GIL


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
    """It ends with its last renewal. If more than one request is due, short-lived helpers send the others.

    Its threads take no common mutex, because a thread that has won one must wait for the GIL, and all others with it.
    """

    def __init__(self, process: _Process, client: Hashable, transport: Transport, name: str) -> None:
        self._process, self._client, self._transport, self._name = process, client, transport, name
        self._members: set[Renewal] = set()
        self._batching = Batching()
        self._concurrency = Concurrency()
        self._requests: deque[list[Renewal]] = deque()  # to be sent now, the most urgent first
        self._plan_at = -math.inf
        self._retry_at = -math.inf  # after a failure, no plan is made before then
        self._times: queue.SimpleQueue[float] = queue.SimpleQueue()  # at which a new plan is needed
        self._senders: dict[Sender, Thread] = {}
        self._answered_at = -math.inf
        self._is_failing = False  # no node has answered since a failed attempt began, so no helper may send
        self._recovered_at = -math.inf  # when that last ended
        self._has_ended = False
        self._leading: Sender | None = None  # the sender of the thread that plans
        self._busy_since = math.inf  # when that thread began its current attempt
        self._start(self._lead)

    def add(self, renewal: Renewal) -> None:
        self._members.add(renewal)
        self._times.put(renewal.send_at)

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
        self._times.put(-math.inf)
        self._transport.unreserve()  # the release can use the connection

    def replace_if_stuck(self, renewal: Renewal) -> None:
        """Let a new thread take over if one attempt, or its name lookup, takes too long for this renewal's lease."""
        is_stuck = now() - self._busy_since >= renewal.lease.length * STUCK_PART
        if is_stuck and len(self._senders) <= self._concurrency.limit(len(self._members)):
            self._busy_since = math.inf
            with suppress(RuntimeError):  # the interpreter exits, or has too many threads
                self._start(self._lead)

    def _start(self, work: Callable[[Sender], None], limit: float = math.inf) -> None:
        def run() -> None:
            try:
                with sender.request:
                    work(sender)
            finally:
                del self._senders[sender]

        sender = Sender(self._transport, self._name)
        thread = self._senders[sender] = Thread("renewer", run, renews=True)
        is_surplus = list(self._senders).index(sender) >= limit  # another thread has started one at the same moment
        if is_surplus:
            del self._senders[sender]
            return
        try:
            thread.start()
        except RuntimeError:
            del self._senders[sender]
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
                    renewal.put_off(0)
                self._start(self._lead)
            raise

    def _await_requests(self) -> None:
        pause = 0 if self._requests else min(max(self._plan_at - now(), 0), TICK)
        with suppress(queue.Empty):
            self._plan_at = min(self._plan_at, self._times.get(block=pause > 0, timeout=pause))
            while True:
                self._plan_at = min(self._plan_at, self._times.get_nowait())
        self._plan_at = max(self._plan_at, self._retry_at)
        if now() >= self._plan_at:
            self._plan()

    def _plan(self) -> None:
        """If any renewal is due, line up all that are nearly due."""
        clock = now()
        renewals = list(self._members.copy())
        is_any_due = any(renewal.send_at <= clock for renewal in renewals)
        if is_any_due:
            early = BATCH_EARLY if self._batching.is_on() else SINGLE_EARLY
            joining = [renewal for renewal in renewals if renewal.send_at - renewal.slack * early <= clock]
            joining.sort(key=attrgetter("ends_at"))
            self._requests = deque(self._batching.split(joining))
            renewals = list(set(renewals).difference(joining))
        self._plan_at = _first_time(renewals)

    # All its threads.

    def _help(self, sender: Sender) -> None:
        while self._requests and not (self._is_failing or self._has_ended):
            self._send_next(sender)

    def _send_next(self, sender: Sender) -> None:
        renewals = self._take_request()
        if not renewals:
            return
        self._start_helpers(renewals[0].lease.renewal_interval() * CATCH_UP)
        self._note_delay(renewals[0])
        is_patient = self._batching.is_last_chance and len(renewals) > 1
        if sender is self._leading:
            self._busy_since = now()
            answer = sender.send(renewals, 0, is_patient)
        else:  # in a backlog, the locks have little time left, but an early timeout would only add to it
            slow_time = 0 if self._batching.is_on() else self._concurrency.slow_time()
            answer = sender.send(renewals, 2 * self._transport.latency, is_patient, slow_time)
        self._note(sender, renewals, answer)

        if sender is self._leading:
            self._busy_since = math.inf
        elif sender.request.is_pending():
            for late_answer in sender.listen(renewals):
                self._note_answer(sender, late_answer)
            self._times.put(_first_time(renewals))

    def _note_delay(self, renewal: Renewal) -> None:
        """Let acquires give way for an interval if a single renewal is late, unless the server is to blame."""
        if self._batching.is_on() or self._is_failing or self._concurrency.answer_time() > 0:
            return
        clock, interval = now(), renewal.lease.renewal_interval()
        waiting_since = max(renewal.lease.renewal_time(renewal.key), self._recovered_at)
        is_late = clock - waiting_since > interval * CATCH_UP
        if is_late:
            self._transport.behind_until = clock + interval

    def _note(self, sender: Sender, renewals: list[Renewal], answer: Answer) -> None:
        """Decide what follows an attempt."""
        was_batching = self._batching.is_on()
        self._batching.note(renewals, answer, sender.began, sender.request.has_timed_out)
        if answer.code not in NODE_FAILURES:
            self._note_answer(sender, answer)
        elif self._answered_at < sender.began:
            self._is_failing, self._retry_at = True, min(_first_time(renewals), now() + MAX_PAUSE)
            self._drop_requests(answer, sender.began)
        must_split_again = self._batching.is_on() != was_batching
        self._times.put(-math.inf if must_split_again else _first_time(renewals))

    def _note_answer(self, sender: Sender, answer: Answer) -> None:
        was_failing = self._is_failing
        if was_failing:  # first, because other threads go on as soon as the failure has ended
            self._recovered_at = now()
        self._is_failing, self._answered_at = False, now()
        was_prompt, is_slow = answer.looks == 0, answer.looks == 2  # a Sender looks twice
        self._concurrency.note(0 if was_prompt else sender.time_of(answer), is_slow)
        if was_failing:
            for renewal in self._members.copy():
                renewal.lease.note_answer(renewal.key)

    def _drop_requests(self, failure: Answer, began: float) -> None:
        """Let the requests that wait share a failure. The next plan lines them up again."""
        unsent, self._requests = self._requests.copy(), deque()
        for renewal in itertools.chain.from_iterable(unsent):
            renewal.note_failure(failure, began)

    def _take_request(self) -> list[Renewal]:
        try:
            request = self._requests.popleft()
        except IndexError:
            return []
        for renewal in request:
            renewal.put_off(renewal.lease.length * STUCK_PART)
        return [renewal for renewal in request if not renewal.is_over()]

    def _start_helpers(self, seconds: float) -> None:
        """Start more senders if the requests that wait or are under way would take longer than `seconds`."""
        backlog = len(self._requests) + len(self._senders)
        wanted = self._concurrency.wanted(backlog, seconds, len(self._members))
        with suppress(RuntimeError):  # the interpreter exits, or has too many threads
            for _ in range(NEW_HELPERS):
                if self._requests and not self._is_failing and len(self._senders) < wanted:
                    self._start(self._help, wanted)


def _first_time(renewals: list[Renewal]) -> float:
    return min((renewal.send_at for renewal in renewals), default=math.inf)
