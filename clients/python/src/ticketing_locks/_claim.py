"""The requests for one key of a hold: acquire, renew, and then release or cancel."""

import asyncio
import logging
import math
import os
import time
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime, timezone
from functools import partial
from typing import Any

from . import _exit
from ._answer import MALFORMED, MAY_HOLD, NODE_FAILURES, TEMPORARY, Answer
from ._batch import Batch
from ._collector import Collector, collector_of_turn
from ._driver import Driver, latest_start
from ._errors import AlreadyDone, Blocked, Error, Held, Nested, Paused, PeriodOver, Rejected, Unavailable
from ._lease import Lease, Stop
from ._lock import Grant
from ._log import warn
from ._next_tick import WaitLimit
from ._observe import Observation, parse_observation
from ._options import Options
from ._outcome import FAILED
from ._renewal import Renewal, Sender
from ._renewer import Renewer, start_renewing
from ._source import Source
from ._trace import Headers
from ._transport import ANSWER_TIMEOUT, Breaker, Request, Transport
from ._turns import Line
from ._values import DAY, millis, now, parse_time

log = logging.getLogger("ticketing_locks")

# In seconds.
FIRST_POLL = 0.25  # the first answer shows that the node works, and brings the stamp that keeps the place
CROWDED_POLL = 0.01  # replaces it in a burst, so that a call for a held key soon makes room for the next one
POLL_GROWTH = 3  # a poll is at most this multiple of the wait so far, because a node can freeze during it
MIN_WAIT = 0.001  # of a late request, which the server would otherwise take for a try
MAX_WAIT = 365 * DAY  # of one request
TRY_TIMEOUT = 30  # for finding a server with wait=0
HANDLE_TRY_TIMEOUT = 3  # the same for a handle
LATE_TURN = 2.3  # how long after its wait a call can still get its turn; the rest of the grace is for the answer
SLOW_ANSWER = 1  # the most by which slow answers shorten that time
CALLBACK_WAIT = 1  # how long a release waits for the callbacks of on_end
RELEASE_RETRIES = 300  # in the background, because leases don't expire while no node serves
MAX_REPORT = 7 * DAY  # a success is repeated for longer, while it can keep other hosts from repeating the run
MIN_IDLE = 0.1  # a release that is this late says when the work ended
OWN_CANCEL = 1  # how long a claim's own thread repeats its cancel, before that joins the client's backlog
GRACE_PAUSE = 0.1  # between two rounds of attempts after the wait
MIN_TIMEOUT = 0.5  # for one attempt, however close the caller's deadline is
FIRST_WARNING, NEXT_WARNING = 2, 60  # about a wait without a server
FIRST_REPORT, MAX_REPORT_INTERVAL = 10, 3600  # about the holders
LOOK_TIMEOUT = 1  # for asking who holds the key; the claim keeps its place for 2 s
STUCK_AFTER = 45  # beyond its poll; the timeouts of one attempt add up to less

TRY_ADVICE = (
    f"; wait=0 looks for a server for up to {TRY_TIMEOUT} seconds: "
    "to give up sooner, pass a short positive wait, such as wait=0.2"
)

NOT_SENT = "the request was never sent, because too many of this client's calls were already in progress"
NO_COOLDOWN = "the job's success was recorded only after its lease had ended, so no cooldown has started"

# Parts of the lease. The keeper looks whether the renewer is stuck when a renewal is this late, and then again.
FIRST_LOOK_PART, NEXT_LOOK_PART = 1 / 3, 1 / 6

MAX_HOLDING = 16
MAX_NAMED_HOLDERS = 3

# These answers prove that the claim has no grant.
VERDICTS: dict[str, type[Error]] = {"held": Held, "done": AlreadyDone, "period_over": PeriodOver}


@dataclass(slots=True)
class Caller:
    """What the claims of one hold have in common."""

    transport: Transport
    options: Options
    name: str
    trace: Headers
    source: Source
    began: float
    started_at: datetime
    limit: WaitLimit
    ancestors: frozenset[int]  # the tokens of processes that started this one under a lock
    gives_up_at: float  # within the grace after an explicit wait or a handle's try; otherwise infinite
    loop: asyncio.AbstractEventLoop | None  # if the caller is a task
    is_in_burst: bool = False  # its first key had to wait for other acquires


class Claim(Driver):
    """`_run` acquires and releases, and the renewer renews. The caller sends the first acquire and release early."""

    def __init__(self, caller: Caller, lease: Lease, key: str, holding: list[int]) -> None:
        super().__init__(key, lease)
        lease.pulse = self._keeper.pulse
        self.grant: Grant | None = None
        self.accepted = False  # the work starts, so the claim must never be cancelled
        self.was_queued = False  # a server has answered that the claim must wait
        self.is_granted_in_batch = False
        self.is_dropped = False  # its ordered batch has stopped at an earlier key, so it can only be cancelled
        self.is_held_back = False  # the servers had fallen behind, so it needs all its turns before it sends anything
        self.release: Answer | None = None
        self._breaker = Breaker()  # of the acquire
        self._caller, self._transport, self._options = caller, caller.transport, caller.options
        self._common = {"key": key, "name": caller.name}
        self._id = os.urandom(16).hex()
        self._may_hold = False  # an attempt may have been granted
        self._unanswered = False  # an attempt may still arrive at the leader
        self._is_crowded = False  # it had to wait for other acquires, and no server has answered it yet
        self._is_later_key = False  # its call already has a grant
        self._is_late_release = False
        self._ancestors_checked = not caller.ancestors
        self._report_after: float = FIRST_REPORT
        self._warn_at = caller.began + FIRST_WARNING
        self._stuck_at = math.inf
        self._key_line = Line((self._transport.config, key))
        self._start_line = Line(self._transport.config)
        self._loop_line: Line | None = None  # once the claim has joined it
        self._is_in_start_line = False
        self._resumes_at_turn = False  # the keeper then hands the claim back to its caller
        self._acquiring = self._transport.request("acquire", self._breaker, caller.trace)
        self._body = self._acquire_fields(holding)
        self._renewing: tuple[Renewer, Renewal] | None = None
        self._keepers_renewal: tuple[Sender, Renewal] | None = None  # if there is no renewer
        self._releasing: Request | None = None
        self._batch: Batch | None = None  # it has the claim's first acquire or release, and no thread may start
        self._may_join_batch = not caller.options.is_job  # with its acquire
        self._cancels: tuple[Sequence[Claim], float] = (), 0  # the dropped claims that it awaits, and for how long

    @property
    def awaits_turn(self) -> bool:
        return self._is_crowded and self.awaits_thread

    @property
    def lacks_cooldown(self) -> bool:
        """Whether the server has recorded the success, but too late for the cooldown that it should have started."""
        return bool(self._options.cooldown and self.release and self.release.body.get("late"))

    def _end(self) -> None:
        super()._end()
        self._transport.congestion.remove(self)
        if self._options.is_job:
            _exit.remove_duty(self.prepare_exit)

    def prepare_exit(self) -> None:
        """Warn of a job that is still running, and wait for the report of a success while the lease lasts."""
        lease = self._lease
        if not (lease.over() or lease.is_left):
            log.warning("lock %r: the program exits inside the job, which may run again: let it end first", self.key)
        is_success = lease.ended and lease.ending.succeeded and not (lease.lost_key or self._options.is_election)
        left = lease.left(self.key)
        if not (is_success and self.running and left > 0) or _exit.is_interrupted():
            return
        log.warning("lock %r: waiting up to %.0f s for a server to record the success before exiting", self.key, left)
        self.hand_over()
        lease.wait(lambda: not self.running, left)

    # The caller's steps.

    def start(self, previous: "Claim | None" = None, replaced: "Claim | None" = None) -> None:
        """`previous` has acquired the call's previous key, and passes on its turn in the event loop's line.

        `replaced` is a dropped claim for the same key. Until its cancel has arrived, its grant would block this one.
        """
        if replaced and replaced.running:
            self._cancels = [replaced], self._lease.length
        self._may_join_batch &= replaced is None
        self._is_later_key = previous is not None
        self._begin(is_task=self._caller.loop is not None)
        if previous and previous._loop_line:
            self._step(partial(self._take_loop_turn, previous._loop_line))
            previous.leave_loop_line()
        self._step(self._post_acquire)

    def start_in_batch(self, collector: Collector) -> bool:
        """Report whether the claim has joined the ordered batch of its call. Otherwise, it has ended unused."""
        with self._mutex:  # so that no thread asks for this key out of order
            self._begin(is_task=self._caller.loop is not None)
            has_joined = self._join(collector)
            if not has_joined:
                self.is_dropped = True
                self._end()
        return has_joined

    def collect(self, deadline: float) -> None:
        batch = self._batch
        if batch:
            batch.collect(deadline)
        super().collect(deadline)

    async def collect_async(self) -> None:
        batch = self._batch
        if batch and not (self._is_handed_over or self._lease.inherited()):
            await batch.collect_async()
        await super().collect_async()

    def resume(self) -> None:
        """Send the first acquire, if the keeper has handed the claim back. That costs far less than a thread."""
        was_handed_back, self.is_handed_back = self.is_handed_back, False
        if was_handed_back and not self._acquiring.posted:
            self._step(self._post_acquire)

    def leave_loop_line(self) -> None:
        """Make room for the event loop's next call."""
        if self._loop_line:
            self._loop_line.leave(self.hand_over)

    def finish(self, collector: Collector | None) -> None:
        """Start the release or the cancel, after the lease has ended. The caller must then collect the answer."""
        if self.running and not self._lease.inherited():
            self._transport.congestion.add(self)
        self._step(partial(self._post_release, collector))
        if self._is_handed_over:
            self.abandon()

    def abandon(self) -> None:
        """Leave the release or the cancel to the thread, after the lease has ended. This never waits."""
        if self.running and not self._lease.inherited():
            self._transport.congestion.add(self)
            self._breaker.trip()
            if batch := self._batch:
                batch.abandon()
            self._lease.notify()  # in case a signal has interrupted the lease's end
            self.hand_over()

    def start_late_release(self) -> "Claim":
        """Return a new claim that releases this one's grant. The claims of a lost handle don't wait for its release."""
        claim = Claim(self._caller, self._lease, self.key, [])
        claim.grant, claim.accepted, claim._is_late_release = self.grant, True, True
        claim._begin(is_task=self._caller.loop is not None)
        return claim

    def _take_loop_turn(self, line: Line) -> bool:
        self._loop_line = line
        line.jump(self.hand_over)
        return True

    def _post_acquire(self) -> bool:
        if self.grant or self._batch:  # a thread may have acquired it since the caller last looked
            return True
        has_turn = self._key_line.join(self.hand_over)
        self._resumes_at_turn = not has_turn
        cancels, _ = self._cancels
        if cancels or not has_turn:
            return False
        must_wait = not (self.is_held_back or self._is_later_key) and self._transport.congestion.is_on()
        if must_wait:
            self.is_held_back = self._is_crowded = self._resumes_at_turn = True
            return False
        if self._join_turn():
            return True
        hold = self._set_times(self._body)
        self._acquiring.post(self._body, hold=hold, limit=self.attempt_limit())
        return self._expect(self._acquiring)

    def _join_turn(self) -> bool:
        """Report whether the acquire goes into a batch with other tasks' acquires. That would only delay a waiter."""
        loop = self._caller.loop
        if not (loop and self._may_join_batch and self._key_line.is_first(self.hand_over)):
            return False
        return self._join(collector_of_turn(self._transport, "acquire", self._caller.name, loop))

    def _join(self, collector: Collector | None) -> bool:
        self._batch = collector.add(self) if collector else None
        if self._batch:
            self._may_join_batch, self.due = False, math.inf
        return self._batch is not None

    def _post_release(self, collector: Collector | None) -> bool:
        if self._releasing:
            return True
        is_plain = self.accepted and not self._lease.watchers and not self._lease.lost_key
        if not (self.grant and is_plain):
            return False
        self._stop_renewals()
        self._releasing = self._final_request("release")
        return self._join(collector) or self._post_lone_release(self._releasing, self.grant)

    def _post_lone_release(self, request: Request, grant: Grant) -> bool:
        request.post(self._release_fields(grant))
        return self._expect(request)

    def _take(self, answer: Answer) -> bool:
        if self._releasing:
            if answer.code == "ok":
                self.release = answer
                self._end()
            return answer.code == "ok"

        is_verdict = answer.code in VERDICTS and self._ancestors_checked and not self._unanswered
        if not (is_verdict or self._is_usable(answer)):
            return False
        self._learn(answer)
        self._leave_lines()
        if is_verdict:
            self.leave_loop_line()
            self.error = self._verdict(answer)
            self._end()
        else:
            self.grant = self._use_grant(answer)
        return True

    def warn_if_stuck(self) -> None:
        """Log from the caller's thread, because a stuck thread can't log why the wait takes long."""
        if now() < self._stuck_at:
            return
        self._stuck_at = now() + NEXT_WARNING
        log.warning(
            "lock %r: still waiting after %.0f s: the library's thread makes no progress: a name lookup hangs, or this "
            "process was forked while a thread used OpenSSL; if this repeats, restart the process",
            self.key,
            self._waited(),
        )

    # Its batch (see Member). Any thread may call these.

    def entry(self, batch: Batch) -> dict[str, Any] | None:
        if self._lease.inherited():
            return None
        with self._mutex:
            if self._batch is not batch or (self._lease.over() and not self._releasing):
                return None
            if self.grant:
                fields = self._release_fields(self.grant) | _ending_fields(self._lease, self.key)
            else:
                self._set_times(self._body)
                fields = self._body
            entry = fields | self._caller.trace
        del entry["name"]  # the batch has it
        return entry

    def take_result(self, batch: Batch, result: Answer) -> bool:
        with self._mutex:
            if self._batch is not batch:
                return self.grant is not None
            self._may_hold |= result.code in MAY_HOLD
            try:
                is_final = self._take(result)
            except MALFORMED:  # a single request reports that to this claim's own caller
                is_final = False
            if not is_final:
                return False
            self.is_granted_in_batch = self.grant is not None
            if not self._has_ended:
                self._set_due(self._latest_start)
            self._batch = None
        if self._is_handed_over:  # its caller has given up
            self.hand_over()
        self._lease.notify()
        return self.grant is not None

    def go_on_alone(self, batch: Batch, result: Answer, may_post: bool) -> None:
        with self._mutex:
            if self._batch is not batch:
                return
            request = self._releasing or self._acquiring
            request.follow(batch.request)
            if not self._releasing:
                self._note_attempt(result)
            elif result.code in ("not_current", "unknown"):  # what either means depends on the time of the attempt
                request.posted = result
            if result.code in NODE_FAILURES:
                self._lease.obstacle = result.message
            self._set_due(self._latest_start)
            self._batch = None
        if may_post and not self._is_handed_over:
            self._step(partial(self._post_lone_release, request, self.grant) if self.grant else self._post_acquire)
        else:
            self.hand_over()

    def drop(self, batch: Batch, must_cancel: bool) -> None:
        with self._mutex:
            if self._batch is not batch:
                return
            self.is_dropped, self._may_hold = True, must_cancel
            if must_cancel:
                self.hand_over()
            else:
                self._end()
            self._batch = None
        self._lease.notify()

    def stand_between(self, earlier: Sequence["Claim"], later: Sequence["Claim"]) -> None:
        tokens = [str(claim.grant.token) for claim in earlier if claim.grant]
        with self._mutex:
            if not self._batch:
                return
            self._is_later_key |= bool(earlier)
            self._cancels = [claim for claim in later if claim.running], OWN_CANCEL
            if tokens:
                self._body["holding"] = [*self._body.get("holding", ()), *tokens][-MAX_HOLDING:]

    # The keeper.

    def is_holding(self) -> bool:
        return self.grant is not None and not self._lease.ended

    def is_freeing(self) -> bool:
        return self._lease.ended or self.is_dropped

    def take_over(self) -> None:
        """If no renewer can start, as during the interpreter's exit, the keeper sends the renewals itself."""
        super().take_over()
        lacks_renewer = self._lacks_thread and not (self._renewing or self._has_thread)
        if self.grant and lacks_renewer:
            self._renew_in_keeper(self.grant)

    def _renew_in_keeper(self, grant: Grant) -> None:
        if not self._keepers_renewal:
            self._keepers_renewal = Sender(self._transport, self._caller.name), self.new_renewal(grant)
        sender, renewal = self._keepers_renewal
        if renewal.is_over() or now() < renewal.send_at:
            return
        self._keeper.pulse.beat(math.inf)  # waiting for a server is no standstill
        with sender.request:
            sender.send([renewal])
        sender.put_off([renewal])
        self._transport.unreserve()

    def _keep_holding(self) -> bool:
        if not (self.grant and self._lease.needs_renewals(self.key)):
            return False
        if self._renewing:
            renewer, renewal = self._renewing
            renewer.replace_if_stuck(renewal)
        else:
            self._start_renewals(self.grant)
        self.due = self._next_look()
        return self._lease.needs_renewals(self.key)  # again, in case the line above has overwritten an earlier time

    def _line_up(self) -> bool:
        """Stand in the key's line, then in the event loop's, and then in that of the client's unanswered acquires.

        Thousands of handshakes at once would leave no CPU time for renewals. A call for a held key leaves the last two
        lines after a short poll, so it doesn't keep other keys waiting.

        When its wait is over, a call skips the key's line, because only a server can say that the key is held.
        """
        if self._batch:
            self.due = math.inf
            return True
        if self.grant or self._acquiring.posted or self.is_dropped:
            return False
        self._stuck_at = math.inf
        limit = self._caller.limit.seconds
        has_key_turn = self._stand_in(self._key_line, limit)
        is_wait_over = self._lease.over() or self._waited() >= limit
        if not (has_key_turn or is_wait_over):
            self.leave_loop_line()
            return True

        limit = self._give_up_after() + LATE_TURN - min(2 * self._transport.latency, SLOW_ANSWER)
        has_turn = self._stand_in_loop_line(limit)
        resumes = has_key_turn and (self._resumes_at_turn or not has_turn)
        if has_turn and (self.is_held_back or not resumes):
            self._is_in_start_line = True
            has_turn = self._stand_in_or_jump(self._start_line, limit)
        self._resumes_at_turn = resumes and not has_turn
        self._is_crowded |= not has_turn
        self._caller.is_in_burst |= not has_turn
        is_too_late = self._is_crowded and self._waited() >= limit
        if is_too_late or self._lease.over():
            if not self._may_hold:  # otherwise, a batch has sent it
                self._end_unsent()
            return False
        if resumes and has_turn:
            self._hand_back(until=min(self._caller.began + limit, self._caller.gives_up_at))
            return True
        return not has_turn

    def _stand_in(self, line: Line, limit: float) -> bool:
        """Report whether the claim has its turn. The keeper looks again when the call has lasted for `limit`."""
        self.due = self._caller.began + limit  # first, so that it can't overwrite the time of a later hand_over
        return line.join(self.hand_over)

    def _stand_in_or_jump(self, line: Line, limit: float) -> bool:
        """Like `_stand_in`, but only a call's first key waits. Otherwise, a burst's calls would get one key each."""
        if self._is_later_key:
            line.jump(self.hand_over)
        return self._stand_in(line, limit)

    def _stand_in_loop_line(self, limit: float) -> bool:
        """Like `_stand_in`. A task keeps this turn until it sees its result, so a busy loop doesn't pile up grants."""
        if not self._caller.loop:
            return True
        self._loop_line = Line((self._transport.config, self._caller.loop))
        return self._stand_in_or_jump(self._loop_line, limit)

    def _end_unsent(self) -> None:
        self._leave_lines()
        self.leave_loop_line()
        self.error = Unavailable(self.key, NOT_SENT, "busy")
        self._end()

    def _leave_lines(self) -> None:
        if self._is_in_start_line:
            self._start_line.leave(self.hand_over)
        self._key_line.leave(self.hand_over)

    # The thread.

    def _run(self) -> None:
        if self.is_dropped:
            self._run_cancel()
            return
        lease, grant = self._lease, self.grant
        try:
            grant = grant or self._acquire_in_turn()
        except Exception as error:
            self.error = error
        is_holding = grant is not None and lease.needs_renewals(self.key)
        if is_holding:  # before the caller can see the grant, and looks for threads that are about to end
            self._expect_thread_end()
        self.grant = grant
        if is_holding:
            self._rest(until=lease.renewal_time(self.key))
            return

        self._keeper.remove(self)  # this thread does all that is left
        lease.notify()
        self._stop_renewals()
        has_lost_own_key = self.grant and lease.loss() and lease.lost_key == self.key
        if has_lost_own_key and not lease.is_handle:
            log.warning("lock %r: lost: %s", self.key, lease.loss())
        try:
            # Even a lost lock is released only after the work.
            lease.wait(lambda: lease.ended or lease.inherited() or lease.is_lost_handle())
            self.leave_loop_line()  # in case the task was cancelled
            if lease.is_lost_handle() and not self._is_late_release:  # its release may never come
                lease.log_handle_loss(lease.lost_key, lease.loss())
            elif self.grant and self.accepted:
                lease.wait(lambda: not lease.watchers, CALLBACK_WAIT)
                self.release = self._release(self.grant)
                if self.lacks_cooldown:
                    log.warning("lock %r: %s", self.key, NO_COOLDOWN)
                if lease.is_handle and self.release.code == "not_current":
                    lease.log_handle_loss(self.key, self.release.message)
            elif self._may_hold or self._acquiring.posted:
                self._cancel(OWN_CANCEL)
        finally:
            self._expect_thread_end()
            self._end()
            lease.notify()

    def _run_cancel(self) -> None:
        """Cancel a dropped claim. The next claim for its key waits for that, so it gets more than the usual time."""
        self._keeper.remove(self)
        try:
            if self._may_hold:
                self._cancel(self._lease.length)
        finally:
            self._expect_thread_end()
            self._end()
            self._lease.notify()

    # Acquire.

    def _waited(self) -> float:
        return now() - self._caller.began

    def _give_up_after(self) -> float:
        """Return how long the call may take while no server answers."""
        try_timeout = HANDLE_TRY_TIMEOUT if self._options.is_handle else TRY_TIMEOUT
        return min(self._caller.limit.seconds or try_timeout, max(self._options.period, TRY_TIMEOUT))

    def attempt_limit(self) -> float:
        """Return how late an answer may be. The first silent attempt leaves the caller time for another node."""
        if self._caller.gives_up_at == math.inf:
            return ANSWER_TIMEOUT
        left = self._caller.gives_up_at - now()
        share = left if self._acquiring.new_silences else left / 2
        return min(ANSWER_TIMEOUT, max(share, MIN_TIMEOUT))

    def _acquire_in_turn(self) -> Grant:
        cancels, patience = self._cancels
        try:
            self._lease.wait(lambda: self._lease.over() or not any(claim.running for claim in cancels), patience)
            with self._acquiring as request:
                return self._acquire(request)
        finally:
            self._leave_lines()

    def _acquire(self, request: Request) -> Grant:
        """Wait for the grant. Only the first of a client's waiters for the key logs why it takes long."""
        lease, options, body = self._lease, self._options, self._body
        late_failures = 0
        while not lease.over():
            request.wait_end = self._caller.began + self._give_up_after()
            answer = self._ask(request, body)
            if answer.code not in NODE_FAILURES:
                self._start_line.leave(self.hand_over)
                self._is_crowded = False
            if answer.code in ("waiting", "busy"):
                self.leave_loop_line()
            if self._is_usable(answer):
                return self._use_grant(answer)
            if answer.code == "waiting":
                lease.obstacle, self._warn_at = "", now() + FIRST_WARNING
                self._check_ancestors()
                self._report_wait(answer)
                continue
            if answer.code in VERDICTS:
                self._may_hold = self._unanswered
                if answer.code == "held":
                    self._check_ancestors()
                raise self._verdict(answer)
            if answer.code == "ok":  # the next attempt renews it
                answer = Answer("unknown", "the grant arrived with too little of its lease left")
            elif answer.code not in TEMPORARY:
                raise Rejected(self.key, answer.message, answer.code)

            lease.obstacle = answer.message
            if refusal := request.refusal():
                raise Rejected(self.key, refusal.message, refusal.code)
            # After the wait, each node gets one more attempt: a silent one may have used up the time.
            give_up_after = self._give_up_after()
            late_failures += self._waited() >= give_up_after
            # If the leader was silent, the others need time for an election, so the attempts fill the grace.
            uses_grace = request.silences > 0 and now() < self._caller.gives_up_at < math.inf
            has_tried_all = late_failures > (0 if request.has_heard_all else request.round)
            has_tried_enough = has_tried_all and not uses_grace
            ends_in_conflict = late_failures > 0 and answer.is_conflict
            if has_tried_enough or ends_in_conflict:
                raise answer.give_up(self.key)
            if now() >= self._warn_at and not lease.ended and self._key_line.is_first(self.hand_over):
                advice = TRY_ADVICE if options.wait == 0 and not options.is_handle else ""
                log.warning("lock %r: still trying: %s%s", self.key, answer.message, advice)
                self._warn_at = now() + NEXT_WARNING
            longest_pause = GRACE_PAUSE if uses_grace and late_failures else give_up_after - self._waited()
            lease.wait(lease.over, min(request.pause(1), longest_pause))
        raise Unavailable(self.key, lease.loss() or "the wait was cancelled")

    def _acquire_fields(self, holding: list[int]) -> dict[str, Any]:
        body = {**self._common, **self._options.fields, "claim": self._id, "lease": millis(self._lease.length)}
        if holding:
            body["holding"] = [str(token) for token in holding[-MAX_HOLDING:]]
        if self._options.periodic and "scheduled_at" not in body:
            # Only started_at lets a run be slightly early for its tick.
            body["started_at" if "schedule" in body else "scheduled_at"] = self._caller.started_at.isoformat()
        return body

    def _set_times(self, body: dict[str, Any]) -> float:
        """Prepare the body for an attempt, and return how long the server may keep that."""
        waited, limit = self._waited(), self._caller.limit.seconds
        left = min(max(MIN_WAIT, limit - waited), MAX_WAIT) if limit > 0 else 0
        poll = FIRST_POLL
        if "stamp" in body and not self._acquiring.failures:
            poll = max(min(POLL_GROWTH * waited, self._report_after - waited), FIRST_POLL)
        poll = min(poll, self._transport.config.poll)
        must_make_room = self._caller.is_in_burst and not self.was_queued
        asked_poll = min(poll, CROWDED_POLL) if must_make_room else poll  # the timeout stays the same
        body["wait"], body["poll"], body["waited"] = millis(left), millis(asked_poll), millis(min(waited, MAX_WAIT))
        if self._options.periodic:
            body["clock"] = datetime.now(timezone.utc).isoformat()

        self._stuck_at = self._caller.began + waited + poll + STUCK_AFTER
        return min(left, poll)

    def _ask(self, request: Request, body: dict[str, Any]) -> Answer:
        """Send one attempt."""
        hold = self._set_times(body)
        answer = request.send(body, hold=hold, limit=self.attempt_limit())
        if not request.was_held_back:
            self._note_attempt(answer)
        return answer

    def _note_attempt(self, answer: Answer) -> None:
        """Note what an answer says about the claim, and prepare the body for the next attempt."""
        self._learn(answer)
        if "stamp" in answer.body:
            self._body["stamp"] = answer.body["stamp"]
        if self._acquiring.took_back:  # that cancel may still be on its way, and would end a later grant of the claim
            self._id = self._body["claim"] = os.urandom(16).hex()
            self._acquiring.took_back = False
        self.was_queued |= answer.code == "waiting"
        self._may_hold |= answer.code in MAY_HOLD
        self._unanswered |= answer.code == "unknown"

    def _learn(self, answer: Answer) -> None:
        if "period_end" in answer.body:
            self._caller.limit.learn(parse_time(answer.body["period_end"]))

    def _is_usable(self, answer: Answer) -> bool:
        return answer.code == "ok" and answer.valid_until - now() > self._lease.length / 3

    def _use_grant(self, answer: Answer) -> Grant:
        self._lease.extend(self.key, answer.valid_until)
        self._note_stop(answer)
        fields = answer.body
        tick, period_end = parse_time(fields.get("tick")), parse_time(fields.get("period_end"))
        return Grant(int(fields["token"]), fields["exclusive"], fields["durable"], tick, period_end, self._warn(fields))

    def _verdict(self, answer: Answer) -> Error:
        fields = answer.body
        if answer.code == "held" and "paused_until" in fields:
            error: Error = _paused(self.key, fields)
            log.warning("lock %r: skipped: %s", self.key, error.message)
        else:
            error = VERDICTS[answer.code](self.key, answer.message, answer.code)
        error.tick, error.warning = parse_time(fields.get("tick")), self._warn(fields)
        error.period_end = parse_time(fields.get("period_end"))
        if isinstance(error, Held):
            error.cooldown = fields.get("cooldown_ms", 0) / 1000
        if isinstance(error, Blocked) and "holder_count" in fields:
            error.holder, error.holder_count = fields.get("holder", ""), fields["holder_count"]
            error.held_for, error.holder_note = fields.get("held_ms", 0) / 1000, fields.get("holder_note", "")
            error.reserved_for = fields["reserved_ms"] / 1000 if "reserved_ms" in fields else None
        if isinstance(error, AlreadyDone) and (success := fields.get("success")):
            error.succeeded_at, error.succeeded_for = parse_time(success["at"]), parse_time(success["for"])
            error.succeeded_by, error.expected = success["by"], success["expected"]
            if not error.expected:
                text = (
                    "lock %r: skipped, perhaps by mistake: %r succeeded for %s; check the schedule, or pass again=True"
                )
                log.warning(text, self.key, error.succeeded_by, success["for"])
        return error

    def _warn(self, fields: dict[str, Any]) -> str:
        warning = str(fields.get("warning", ""))
        if warning:
            log.warning("lock %r: the job may miss a run: %s", self.key, warning)
        return warning

    def _look(self) -> Observation | None:
        with self._transport.request("holders", self._breaker) as request:
            answer = request.send({"key": self.key}, limit=LOOK_TIMEOUT)
        with suppress(LookupError, TypeError, ValueError):
            return parse_observation(answer.body)
        return None

    def _check_ancestors(self) -> None:
        """Raise Nested if the wait is for a process that started this one. Only the server knows if it still holds."""
        seen = None if self._ancestors_checked else self._look()
        if not seen:
            return
        self._ancestors_checked = True
        theirs = [holder for holder in seen.holders if holder.token in self._caller.ancestors]
        if theirs and (self._options.slots == 1 or len(theirs) == seen.count):
            problem = f"{theirs[0].name!r} holds it, and has started this process"
            raise Nested(self.key, f"{problem}: locks are not reentrant, so hold it only there, or use another key")

    def _report_wait(self, answer: Answer) -> None:
        waited = self._waited()
        if waited < self._report_after:
            return
        self._report_after = waited + min(2 * waited, MAX_REPORT_INTERVAL)
        if self._key_line.is_first(self.hand_over):
            is_paused = "paused_until" in answer.body
            cause = _paused(self.key, answer.body).message if is_paused else _describe(self._look())
            log.warning("lock %r: still waiting after %.0f s: %s", self.key, waited, cause)

    # Renew.

    def new_renewal(self, grant: Grant) -> Renewal:
        return Renewal(self.key, grant.token, self._lease, self._caller.source, self._caller.trace, self._note_stop)

    def _start_renewals(self, grant: Grant) -> None:
        renewal = self.new_renewal(grant)
        self._renewing = start_renewing(self._transport, self._caller.name, self._keeper, renewal), renewal
        self._lease.renewing[self.key] = self._note_change

    def _stop_renewals(self) -> None:
        if not self._renewing or self._lease.inherited():
            return
        renewer, renewal = self._renewing
        renewer.remove(renewal)
        self._lease.renewing.pop(self.key, None)
        self._renewing = None

    def _next_look(self) -> float:
        """Return when the claim needs the keeper, unless a renewal succeeds or the caller releases the key by then."""
        lease = self._lease
        if lease.ended:
            return latest_start(lease)
        if not lease.needs_renewals(self.key):
            return 0
        first_look = lease.renewal_time(self.key) + lease.length * FIRST_LOOK_PART
        late_at = max(first_look, now() + lease.length * NEXT_LOOK_PART)
        return min(late_at, lease.renewals_end(self.key))

    def _note_change(self) -> None:
        due = self._next_look()
        if due < self.due:
            self._set_due(due)

    def _note_stop(self, answer: Answer) -> None:
        if not answer.body.get("stop"):
            return
        stop = Stop(self.key, str(answer.body.get("by", "")), str(answer.body.get("reason", "")))
        is_news = self._lease.ask_to_stop(stop)
        if is_news:
            warn("lock %r: %r asks the work to stop: %r", self.key, stop.by, stop.reason)

    # Release.

    def _final_request(self, op: str) -> Request:
        request = self._transport.request(op, headers=self._caller.trace)
        if op == "release":
            request.fresh_headers = partial(_release_headers, self._lease, self.key, self._options.is_job)
        return request

    def _release_fields(self, grant: Grant) -> dict[str, Any]:
        ending = FAILED if self._lease.lost_key else self._lease.ending
        fields: dict[str, Any] = {**self._common, "token": str(grant.token)}
        if self._options.is_job:
            fields["outcome"] = ending.outcome
        if self._options.is_job and ending.exit:
            fields["exit"] = ending.exit
        if self._options.cooldown and ending.succeeded:
            fields["cooldown"] = millis(self._options.cooldown)
        if self._lease.ending.output:
            fields["output"] = self._lease.ending.output
        return fields

    def _release(self, grant: Grant) -> Answer:
        fields = self._release_fields(grant)
        answer = self._deliver("release", fields, now() + self._release_time(grant), self._releasing)
        self._warn_if_undelivered(answer)
        return answer

    def _warn_if_undelivered(self, answer: Answer) -> None:
        if answer.code in TEMPORARY and not self._lease.inherited():
            self._transport.backlog().warn_of_giving_up(self.key, answer.message)

    def _release_time(self, grant: Grant) -> float:
        """Return how long a release is repeated: a success until its period and its cooldown are over."""
        if self._lease.lost_key or not self._lease.ending.succeeded:
            return RELEASE_RETRIES
        period_left = (grant.period_end - datetime.now(timezone.utc)).total_seconds() if grant.period_end else 0
        return min(max(RELEASE_RETRIES, period_left, self._options.cooldown), MAX_REPORT)

    def _cancel(self, patience: float) -> None:
        """Cancel the claim. If no server answers within `patience`, leave that to the client's backlog."""
        began, fields = now(), {**self._common, "claim": self._id}
        answer = self._deliver("cancel", fields, began + min(patience, RELEASE_RETRIES))
        if answer.code not in TEMPORARY or self._lease.inherited():
            return

        def go_on() -> None:
            deadline = began + RELEASE_RETRIES
            last_answer = self._deliver("cancel", fields, deadline) if now() < deadline else answer
            self._warn_if_undelivered(last_answer)

        self._transport.backlog().deliver(self.key, go_on)

    def _deliver(self, op: str, fields: dict[str, Any], deadline: float, posted: Request | None = None) -> Answer:
        began, unanswered = now(), False
        with posted or self._final_request(op) as request:
            while True:
                if self._lease.inherited():  # under gevent, this thread survives a fork
                    return Answer("unknown", self._lease.loss())
                answer = request.send(fields)
                if not unanswered:
                    first_sent = request.began  # of the first attempt that may have arrived
                if "output" in fields and _may_reject_output(answer, request):
                    del fields["output"]
                    log.warning("lock %r: releasing without the output: %s", self.key, answer.message)
                elif answer.code not in TEMPORARY or now() >= deadline:
                    break
                unanswered |= answer.code == "unknown" and not request.was_held_back
                self._lease.obstacle = answer.message
                self._lease.notify()  # a task's timer for the end of its wait stands still under freezegun
                time.sleep(request.pause(1))
                if "cooldown" in fields:
                    fields["cooldown"] = millis(_rest_of(self._options.cooldown, now() - began))
        if op == "release" and answer.code == "not_current" and not answer.body.get("lost"):
            return self._explain_not_current(answer, now() - first_sent, unanswered)
        return answer

    def _explain_not_current(self, answer: Answer, elapsed: float, unanswered: bool) -> Answer:
        """Tell a loss from a lock that is "gone": it ended after the work, by a copy of this release or by expiry."""
        known = answer.body.get("known_ms")  # for this long back, no copy has taken effect
        maybe_by_copy = unanswered if known is None else elapsed * 1000 >= known
        if not maybe_by_copy and self._lease.left(self.key) > 0:
            return answer
        if known is not None and maybe_by_copy and not self._lease.loss():
            log.warning("lock %r: release not confirmed: the leader changed; the lock is free", self.key)
        return Answer("gone", answer.message)


def _rest_of(cooldown: float, passed: float) -> float:
    """The server counts a cooldown from its arrival. Only whole minutes are left out, so quick retries are alike."""
    return max(0, cooldown - passed // 60 * 60)


def _ending_fields(lease: Lease, key: str, in_time: bool = False) -> dict[str, Any]:
    """Return how and when the work ended. The time is rounded down, because too much would hide an overlap."""
    fields: dict[str, Any] = {"errored": True} if lease.ending.errored else {}
    if lease.returned_at is not None:
        idle = time.monotonic() - lease.returned_at
        if in_time or lease.gave_up(key) or idle >= MIN_IDLE:
            fields["idle_ms"] = max(1, int(idle * 1000))
    return fields


def _release_headers(lease: Lease, key: str, is_job: bool) -> Headers:
    """Return the `_ending_fields` as a single release has them, and the report of a loss."""
    in_time = is_job and not lease.lost_key  # even the first attempt says so, because it can arrive after the lease
    headers, fields = {}, _ending_fields(lease, key, in_time)
    gave_up = lease.gave_up(key)
    if "errored" in fields:
        headers["Ticketing-Errored"] = "true"
    if gave_up:
        headers["Ticketing-Gave-Up"] = "true"
    if gave_up and lease.cause:
        headers["Ticketing-Loss"] = lease.cause.name
        if lease.cause.seconds:
            headers["Ticketing-Loss-Ms"] = str(max(1, round(lease.cause.seconds * 1000)))
    if "idle_ms" in fields:
        headers["Ticketing-Idle-Ms"] = str(fields["idle_ms"])
        if in_time:
            headers["Ticketing-In-Time"] = "true"
    return headers


def _may_reject_output(answer: Answer, request: Request) -> bool:
    """A proxy's filter can reject it in any way. The key must still become free."""
    if answer.code == "unknown":  # usual during a fail-over
        return request.failures > request.round and not request.was_held_back
    return answer.code not in ("ok", "not_current", "unreachable", "no_leader", "busy")


def _paused(key: str, fields: dict[str, Any]) -> Paused:
    by, reason, until = str(fields.get("by", "")), str(fields.get("reason", "")), fields["paused_until"]
    error = Paused(key, f"{by!r} has paused the job until {until}: {reason!r}", "held")
    error.by, error.reason, error.until = by, reason, parse_time(until)
    return error


def _describe(seen: Observation | None) -> str:
    if not seen:
        return "no server says who holds it"
    if not seen.holders:
        return "it has no holder, so it may be cooling down"
    named = seen.holders[:MAX_NAMED_HOLDERS]
    text = ", ".join(f"{holder.name!r} ({holder.note!r})" if holder.note else repr(holder.name) for holder in named)
    return f"held by {text}" + (f" and {seen.count - len(named)} more" if seen.count > len(named) else "")
