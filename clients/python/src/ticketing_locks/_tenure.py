"""The caller's side of one hold: it acquires all keys, and judges the result."""

import asyncio
import dataclasses
import itertools
import logging
import math
import os
from collections.abc import Iterator, Sequence
from datetime import datetime, timezone
from functools import partial
from typing import NoReturn

from . import _exit
from ._answer import Answer
from ._batch import MAX_ENTRIES
from ._claim import CALLBACK_WAIT, HANDLE_TRY_TIMEOUT, MAX_HOLDING, NO_COOLDOWN, NOT_SENT, TRY_TIMEOUT, Caller, Claim
from ._collector import Collector, collector_of_turn
from ._errors import Error, Held, LockLost, Nested, PeriodOver, Stopped, Unavailable, Unconfirmed
from ._lease import Check, Lease, stop_error
from ._lock import Grant, Lock, Work
from ._next_tick import WaitLimit
from ._observe import look
from ._options import Options, for_task
from ._outcome import INTERRUPTED, STOPPED, Ending, ending_of, is_clean_exit, is_error, output_of
from ._pools import spare_thread
from ._postponed import Postponed
from ._renewal import Sender
from ._source import Source
from ._threads import is_main_thread, must_settle, settle, settle_async
from ._trace import Headers
from ._transport import Transport
from ._turns import Line
from ._values import now

log = logging.getLogger("ticketing_locks")

# In seconds.
GRACE = 3  # a call returns at the latest this long after an explicit, positive wait
HANDLE_TRY_GRACE = 0.8  # replaces it after a handle's try
GRACE_CLEANUP = 0.4  # the last part of the grace is for the cancels, and no longer for an answer
GRACE_MARGIN = 0.2  # the end of that part is left for the delays of a busy machine
LATE_ANSWER = 5  # how long the caller waits for an answer after a try, or after a wait that follows from a schedule
NESTED_WAIT = 4  # how long a task waits for a key that the block which started it holds
SHORT_WAIT = 0.05  # a longer wait must not take a thread away from its pool
STUCK_CHECK = 5  # how often a waiting caller looks whether the library's thread makes progress
PROMPT_GRANT = 1  # a run that gets its grant this fast may start, although its period has just ended
RELEASE_WAIT = 5  # how long the caller waits for a release
REPORT_WAIT = 30  # the same if it completes a period
CLEANUP_WAIT = 1  # the same if the result is already an error
EXIT_PATIENCE = 5  # how long a scheduler's call looks for a server if the program is exiting
HURRIED_WAIT = 0.3  # replaces LATE_ANSWER and CLEANUP_WAIT just before a scheduler's next call

NOT_REENTRANT = "locks are not reentrant: call the inner function directly, or use another key"
FORKED = (
    "this process was forked inside the block, and the lock ended with its parent's block or process: "
    "acquire the lock after forking or becoming a daemon"
)
SKIPPED_AT_EXIT = "skipped, because the program is exiting and the job would have to wait for its lock"


def _longest_call(options: Options) -> float:
    """Return the wait together with its grace, or infinity if the call has no such limit."""
    if options.wait:
        return options.wait + GRACE
    return HANDLE_TRY_TIMEOUT + HANDLE_TRY_GRACE if options.is_handle else math.inf


class Tenure:
    def __init__(
        self, transport: Transport, options: Options, keys: Sequence[str], name: str, trace: Headers, source: Source
    ) -> None:
        self.transport, self.options, self.keys = transport, options, keys
        self.lease = self._new_lease()
        self.lock: Lock | None = None
        self.left_context = False  # only work that outlives the block still has this hold in its context
        self.is_postponed = False  # its release doesn't follow the end of its block
        self.outer_leases: list[Lease] = []  # of the enclosing holds whose stop ends the wait
        self.parent_leases: list[Lease] = []  # of other tasks' enclosing holds that have one of these keys
        self.thread_id = self.task_id = 0  # of the code that entered the block; task_id is 0 outside a task
        self._name, self._trace, self._source = name, trace, source
        self._began, self._started_at = now(), datetime.now(timezone.utc)
        self._limit = WaitLimit(options, self._started_at)
        self._grace_end = self._began + _longest_call(options)
        self._yields_to_exit = options.for_scheduler and not _exit.outlives_main_thread()
        self._claims: list[Claim] = []
        self._finished_claims = 0  # at the start of that list
        self._current: Claim  # the one for which the caller waits
        self._work: Work | None = None
        self._ended = False

    def _new_lease(self) -> Lease:
        lease = self.transport.new_lease(self.options.lease)
        lease.pace = self.options.pace
        return lease

    @property
    def has_ended(self) -> bool:
        """Whether the work has ended, even if a transaction keeps its lock."""
        return self.lease.ended or (self._work is not None and self._work.ending is not None)

    # Acquire.

    @property
    def _is_hurried(self) -> bool:
        return self._limit.ends_with_period and self._limit.seconds > 0

    @property
    def _deadline(self) -> float:
        late = HURRIED_WAIT if self._is_hurried else LATE_ANSWER
        return min(self._began + (self._limit.seconds or TRY_TIMEOUT) + late, self._grace_end - GRACE_CLEANUP)

    def acquire(self, holding: Sequence[int] = (), ancestors: Sequence[int] = ()) -> Lock:
        for condition in self._steps(holding, ancestors, is_task=False):
            is_prompt = self._wait(condition, SHORT_WAIT, [self._current])
            if not is_prompt:
                with spare_thread(self.keys[0]):
                    for is_over, timeout in self._parts(condition):
                        self._wait(is_over, timeout, [self._current])
                        if not condition():
                            self._current.resume()
        assert self.lock
        return self.lock

    async def acquire_async(self, holding: Sequence[int] = (), ancestors: Sequence[int] = ()) -> Lock:
        self.options = for_task(self.options)
        for condition in self._steps(holding, ancestors, is_task=True):
            await self._current.collect_async()
            if condition():
                continue
            for is_over, timeout in self._parts(condition):
                await self.lease.wait_async(is_over, timeout, self._must_poll)
                if not condition():
                    self._current.resume()
                    await self._current.collect_async()
        assert self.lock
        return self.lock

    def prepare_fork(self) -> None:
        """Let the thread that has acquired a handle end, because the main thread may fork next (see _threads)."""
        if is_main_thread() and must_settle():
            settle(self._grace_end - GRACE_MARGIN - now())

    def _wait(self, condition: Check, timeout: float, claims: Sequence[Claim]) -> bool:
        deadline = now() + timeout
        for claim in claims:
            claim.collect(deadline)
        return self.lease.wait(condition, deadline - now(), self._thread_must_poll)

    def _parts(self, condition: Check) -> Iterator[tuple[Check, float]]:
        """Divide the wait for a condition into parts. Once the claim has a thread, the caller looks at it regularly."""
        claim = self._current

        def needs_caller() -> bool:
            return condition() or claim.is_handed_back

        nested_end = min(self._began + NESTED_WAIT, self._deadline)
        while self.parent_leases and not condition() and now() < nested_end:
            yield needs_caller, nested_end - now()
        if self.parent_leases and not condition():
            self._check_parents()
        yield lambda: condition() or not claim.awaits_thread, self._deadline - now()
        while not condition() and now() < self._deadline:
            claim.warn_if_stuck()
            yield needs_caller, min(STUCK_CHECK, self._deadline - now())

    def _check_parents(self) -> None:
        """Raise Nested if a block that has started this task still holds one of the missing keys."""
        for key in self.keys:
            parent_holds_it = any(parent.has(key) and not parent.over() for parent in self.parent_leases)
            if parent_holds_it and not self.lease.has(key):
                raise Nested(key, f"the block that started this task or thread still holds it, and {NOT_REENTRANT}")

    def _must_poll(self) -> bool:
        """Report whether the wait can end without a notification. Thousands of polling callers starve renewals."""
        if self._ended or self._yields_to_exit or self.outer_leases:
            return True
        claim = self._current
        return not (claim.awaits_thread or claim.was_queued)

    def _thread_must_poll(self) -> bool:
        """The main thread runs the signal handlers, and not every signal interrupts its sleep."""
        return self._must_poll() or is_main_thread()

    def _steps(self, holding: Sequence[int], ancestors: Sequence[int], is_task: bool) -> Iterator[Check]:
        """Acquire all keys. Each step is a condition for which the caller waits, as a thread or as a task."""
        caller = Caller(
            self.transport,
            self.options,
            self._name,
            self._trace,
            self._source,
            self._began,
            self._started_at,
            self._limit,
            frozenset(ancestors),
            self._grace_end - GRACE_CLEANUP,
            asyncio.get_running_loop() if is_task else None,
        )
        keys = sorted(self.keys)  # the order of their bytes, as in all libraries, so that none deadlock
        while True:
            ahead: dict[str, Claim] = {}  # the claims of an ordered batch
            grants: dict[str, Grant] = {}
            tokens = [*holding]
            claim = None
            for index, key in enumerate(keys):
                asked_at = now()
                may_batch = key not in ahead and index + 1 < len(keys) and self._may_batch_after(claim)
                if may_batch:
                    ahead = self._start_batch(caller, keys[index : index + MAX_ENTRIES], tokens)
                claim = self._current = self._claim_for(caller, key, tokens, claim, ahead.get(key))
                yield self._decided
                self._check_stops()
                if self._ended or self.lease.over():
                    break
                if self._delays_exit() and not claim.error:  # even with a grant: the exit would wait for the work
                    raise Unavailable(key, SKIPPED_AT_EXIT, "unknown")
                if isinstance(claim.error, Held):  # the caller would skip its work, and never see the mistake
                    self._check_parents()
                if not claim.grant:
                    raise claim.error or Unavailable(key, self._explain_timeout(len(grants), asked_at), "unknown")
                grants[key], tokens = claim.grant, [*tokens, claim.grant.token][-MAX_HOLDING:]
            else:
                self._current.leave_loop_line()
                self._accept(grants, self._started_at)
                return

            # A key was lost before the work began, so nothing is harmed by starting again.
            failure = Unavailable(self.lease.lost_key or key, self.lease.loss() or "the wait was cancelled", "unknown")
            self.lease.end(INTERRUPTED)
            self._hand_over()
            yield self._finished
            if self._ended or self.lease.inherited() or now() >= self._deadline:
                raise failure
            self._claims, self._finished_claims, self.lease = [], 0, self._new_lease()

    def _may_batch_after(self, previous: Claim | None) -> bool:
        """While the servers are behind, a call's first key must stand in line, which a batch can't."""
        if not previous:
            return not self.transport.congestion.is_on()
        return previous.is_granted_in_batch or previous.is_held_back

    def _start_batch(self, caller: Caller, keys: Sequence[str], tokens: list[int]) -> dict[str, Claim]:
        """Ask for keys in one request, up to the first for which another of this client's calls is already waiting."""
        keys = list(itertools.takewhile(lambda key: Line((self.transport.config, key)).is_empty(), keys))
        if len(keys) < 2 or self.options.is_job or not self.transport.takes_batches("acquire"):
            return {}
        claims: dict[str, Claim] = {}
        collector = Collector(self.transport, "acquire", self._name)
        for key in keys:
            claim = claims[key] = Claim(caller, self.lease, key, tokens)
            self._claims.append(claim)
            has_joined = claim.start_in_batch(collector)
            if not has_joined:
                break
        collector.send()
        return claims

    def _claim_for(
        self, caller: Caller, key: str, tokens: list[int], previous: Claim | None, batched: Claim | None
    ) -> Claim:
        """Return the claim that a batch has for a key, or else start a new one."""
        if batched and not batched.is_dropped:
            if previous:
                previous.leave_loop_line()
            return batched
        claim = Claim(caller, self.lease, key, tokens)
        self._claims.append(claim)
        claim.start(previous, replaced=batched)
        return claim

    def _explain_timeout(self, acquired: int, asked_at: float) -> str:
        """Return why the time ran out during the request for a key, which began at `asked_at`."""
        if self.lease.obstacle:
            return self.lease.obstacle
        earlier_keys_took_longer = acquired > 0 and asked_at - self._began > now() - asked_at
        if not earlier_keys_took_longer:
            return NOT_SENT if self._current.awaits_turn else "no server answered"
        return (
            f"the wait was too short for {len(self.keys)} keys, which had to be acquired one by one: "
            f"the time ran out after {acquired} of them; pass a longer wait, or hold fewer keys"
        )

    def _delays_exit(self) -> bool:
        """Report whether a scheduler's call keeps the program from exiting. A job whose lock is free still runs."""
        if not (self._yields_to_exit and _exit.is_exiting()):
            return False
        return self._current.was_queued or now() - self._began >= EXIT_PATIENCE

    def _decided(self) -> bool:
        claim = self._current
        if claim.grant or claim.error or self._delays_exit():
            return True
        return self._ended or self.lease.must_stop() or any(outer.stop for outer in self.outer_leases)

    def _check_stops(self) -> None:
        if self.lease.stop:  # of an earlier key, or of a grant whose first answer was lost
            raise stop_error(self.lease.stop)
        for outer in self.outer_leases:
            if outer.stop:
                outer.see_stop()
                raise stop_error(outer.stop)

    def _accept(self, grants: dict[str, Grant], started_at: datetime) -> None:
        self._check_period(grants[self.keys[0]], started_at)
        self._claims = [claim for claim in self._claims if not claim.is_dropped]
        for claim in self._claims:
            claim.accepted = True
            if self.options.is_job:
                _exit.add_duty(claim.prepare_exit)
        self._begin_work(grants)

    def _begin_work(self, grants: dict[str, Grant]) -> None:
        self.lease.begin_work(self.options.maximum, self.options.is_handle)
        self._work = Work(self.lease, grants, self.options.is_job)
        self.lock = Lock(self._work, self.keys[0])

    def _check_period(self, grant: Grant, started_at: datetime) -> None:
        """Raise PeriodOver if the period ended during the wait. The server grants a free key even then."""
        if not grant.period_end:
            return
        clock = datetime.now(timezone.utc)
        ended_meanwhile = started_at < grant.period_end <= clock
        prompt = (clock - started_at).total_seconds() < PROMPT_GRANT
        if ended_meanwhile and not prompt and "again" not in self.options.fields:
            error = PeriodOver(self.keys[0], "the period ended before the lock was granted", "period_over")
            error.tick, error.period_end, error.warning = grant.tick, grant.period_end, grant.warning
            raise error

    # A lock that a transaction keeps (see _kept).

    def set_aside(self, ending: Ending) -> bool:
        """End the work but not the lock, and return True. Return False if the lock is lost."""
        if self.lease.over() or not self._work:
            return False
        self._confirm()
        is_held = self.lease.set_aside()
        if is_held:
            self._work.ending = ending
            self.lease.notify()
            self.lease.wait(lambda: not self.lease.watchers, CALLBACK_WAIT)
        return is_held

    def _confirm(self) -> None:
        """Renew once. Like a release, this finds a loss while the caller's transaction can still roll back."""
        renewals = [claim.new_renewal(claim.grant) for claim in self._claims if claim.grant]
        sender = Sender(self.transport, self._name)
        with sender.request:
            for start in range(0, len(renewals), MAX_ENTRIES):
                answer = sender.send(renewals[start : start + MAX_ENTRIES])
                if answer.code != "ok":
                    break
        self.transport.unreserve()

    def can_succeed(self, other: "Tenure") -> bool:
        """Report whether this request is identical to a kept lock's. A minimum would have refused the second one."""
        is_same_lock = self.transport.shares_servers(other.transport) and set(self.keys) == set(other.keys)
        is_same_request = self._name == other._name and self.options.asks_for_same(other.options)
        return is_same_lock and is_same_request and "minimum" not in self.options.fields and not other.lease.must_stop()

    def succeed(self, other: "Tenure") -> None:
        """Take over a kept lock, instead of acquiring it."""
        assert other._work
        self.lease.end(INTERRUPTED)
        self.lease, self._claims = other.lease, other._claims
        self._begin_work(other._work.grants)

    # End.

    def ending(self, error: BaseException | None, told_to_stop: bool = False) -> Ending:
        """Return how the block ended. `told_to_stop` means that its task was cancelled."""
        if self.options.is_election and not self.lease.loss():
            ending = self._ending_of_leader(error, told_to_stop)
        elif self.lease.stop_seen:
            ending = self._ending_after_stop(error)
        else:
            ending = self._own_ending(error, told_to_stop)
        if error is None or ending.succeeded:
            return ending
        output = output_of(error) if self.options.keep_output else ""
        return dataclasses.replace(ending, output=output, errored=is_error(error))

    def _ending_of_leader(self, error: BaseException | None, told_to_stop: bool) -> Ending:
        """Only the function's own exception is a failure. A shutdown or a stop is a clean hand-over."""
        is_stopped = self.lease.stop_seen
        has_failed = isinstance(error, Exception) and not (is_stopped or told_to_stop or isinstance(error, Stopped))
        broken_off = is_stopped or ending_of(error).broken_off
        return Ending("failed" if has_failed else "succeeded", broken_off=broken_off, stopped=is_stopped)

    def _ending_after_stop(self, error: BaseException | None) -> Ending:
        """Only a reported success shows that the work was complete."""
        reported = self._work.reported if self._work else None
        if not reported or not reported.succeeded:
            return STOPPED
        if error is None or is_clean_exit(error):
            return reported
        if isinstance(error, Stopped | asyncio.CancelledError):
            return dataclasses.replace(reported, broken_off=True, stopped=True)
        return STOPPED

    def _own_ending(self, error: BaseException | None, told_to_stop: bool) -> Ending:
        """Work that was told to stop often returns normally, although it is incomplete."""
        ending = ending_of(error)
        reported = self._work.reported if self._work else None
        looks_complete = error is None or is_clean_exit(error)
        if reported and (looks_complete or not reported.succeeded):
            return dataclasses.replace(reported, broken_off=ending.broken_off)
        if not looks_complete or (error is None and not told_to_stop):
            return ending

        if self.options.is_job and not self.lease.loss():
            cancelled = 'its task was cancelled: if the work is complete, call lock.report("succeeded")'
            advice = "exit after the block" if error else cancelled
            log.warning("lock %r: the job counts as interrupted and may run again: %s", self.keys[0], advice)
        return INTERRUPTED

    def end(self, ending: Ending = INTERRUPTED) -> None:
        """Leave the release or the cancel to threads. It doesn't block, and can be repeated."""
        self.end_work(ending)
        self._hand_over()

    def end_unless_postponed(self) -> None:
        if not self.is_postponed:
            self.end()

    def end_work(self, ending: Ending) -> None:
        """Note how the work has ended. Without a `finish`, the release follows within a second."""
        self._ended = True
        self.lease.end(ending)

    def finish_after(self, ends: Sequence[Check], ending: Ending) -> None:
        """Tell the work that the block has left running to end, and keep the lock until each of `ends` is true."""
        finish = partial(self.finish_unseen, ending)
        self.lease.is_left = True
        Postponed(self.keys[0], lambda: all(has_ended() for has_ended in ends), finish, due=now()).start()
        self.is_postponed = True
        self.lease.notify()

    def finish_unseen(self, ending: Ending) -> None:
        """Release after the caller has moved on, and log the error that it would have got."""
        self.finish(ending)
        try:
            self.check_result()
        except Error as error:
            log.warning("%s", error)

    def start_late_releases(self) -> None:
        """Prepare the `finish` of a lost handle, whose claims have ended without a release."""
        self._claims += [claim.start_late_release() for claim in self._claims]

    def _hand_over(self) -> None:
        for claim in self._claims:
            claim.abandon()

    def finish(self, ending: Ending = INTERRUPTED) -> None:
        """Release or cancel, and wait for the result."""
        try:
            self._begin_finish(ending, None)
            self._wait(self._finished, self._finish_timeout(), self._claims)
        except BaseException:  # a signal also ends the wait at the exit
            self.end(ending)
            for claim in self._claims:
                _exit.remove_duty(claim.prepare_exit)
            raise
        if must_settle():
            settle(self._time_left())

    async def finish_async(self) -> None:
        try:
            began = now()
            self._begin_finish(INTERRUPTED, asyncio.get_running_loop())
            for claim in self._claims:
                await claim.collect_async()
        except BaseException:
            self.end()
            raise
        if not self._finished():
            await self.lease.wait_async(self._finished, began + self._finish_timeout() - now())
        if must_settle():
            await settle_async(self._time_left())

    def _begin_finish(self, ending: Ending, loop: asyncio.AbstractEventLoop | None) -> None:
        """Release several keys in one batch. A task's only key can share a batch with those of other tasks."""
        self.end_work(ending)
        own = shared = None
        may_batch = self.lock is not None and not self.options.is_job
        if may_batch and len(self._claims) > 1:
            own = Collector(self.transport, "release", self._name)
        elif may_batch and loop:
            shared = collector_of_turn(self.transport, "release", self._name, loop)
        for claim in self._claims:
            claim.finish(own or shared)
        if own:
            own.send()

    def _time_left(self) -> float:
        """Return how long the clean-up may take, as far as the grace of a failed call limits it."""
        return math.inf if self.lock else self._grace_end - GRACE_MARGIN - now()

    def _finished(self) -> bool:
        count = self._finished_claims
        while count < len(self._claims) and not self._claims[count].running:
            count += 1
        self._finished_claims = count
        return count == len(self._claims) or self.lease.inherited()

    def _finish_timeout(self) -> float:
        if not self.lock and self._is_hurried:
            return min(HURRIED_WAIT, self._time_left())
        if not self.lock or self.lease.loss():
            return min(CLEANUP_WAIT, self._time_left())
        if not self.lease.ending.succeeded:
            return RELEASE_WAIT
        timeout = REPORT_WAIT if self.options.periodic else RELEASE_WAIT
        may_skip_exit = self.options.for_scheduler and is_main_thread()  # RQ ends each job's process with os._exit
        return max(timeout, self.lease.left(self.keys[0])) if may_skip_exit else timeout

    def check_result(self, error: Exception | None = None) -> None:
        """Raise LockLost, Unconfirmed or Stopped after the release. `error` is the block's own exception."""
        lease = self.lease
        if lease.inherited():
            self._check_parents_lock(error)
            return
        for claim in self._claims:
            if claim.lacks_cooldown:
                raise Unconfirmed(claim.key, NO_COOLDOWN, "late")
        unconfirmed = [claim for claim in self._claims if not claim.release or claim.release.code != "ok"]
        is_plain = not (unconfirmed or lease.stop or lease.lost_key)
        if is_plain:
            return
        silence = Answer("unknown", lease.obstacle or "no server answered")
        answers = {claim.key: claim.release or silence for claim in self._claims}

        losses = [(lease.lost_key or self.keys[0], lease.loss())] if lease.loss() else []
        losses += [(key, answer.message) for key, answer in answers.items() if answer.code == "not_current"]
        for key, reason in losses:
            _raise_loss(key, reason, error)

        needs_record = lease.ending.succeeded and (self.options.cooldown or self.options.periodic)
        for key, answer in answers.items():
            if answer.code != "ok" and needs_record:
                raise Unconfirmed(key, f"the job succeeded, but may run again: {answer.message}", answer.code)
            if answer.code not in ("ok", "gone"):
                log.warning("lock %r may stay locked until its lease expires: %s", key, answer.message)

        self.check_work(lease.ending, error)

    def was_cut_off(self) -> bool:
        """Report whether a loss or an admin's stop has ended the work, after its release."""
        is_refused = any(claim.release and claim.release.code == "not_current" for claim in self._claims)
        return is_refused or self.lease.stop_seen or bool(self.lease.loss())

    def check_work(self, ending: Ending, error: Exception | None) -> None:
        """Raise LockLost or Stopped, as far as the library knows without a release."""
        lease = self.lease
        if lease.loss():
            _raise_loss(lease.lost_key or self.keys[0], lease.loss(), error)
        if lease.stop and ending.stopped and not isinstance(error, Stopped):
            raise stop_error(lease.stop) from error

    def _check_parents_lock(self, error: Exception | None) -> None:
        """Raise LockLost in a forked child that leaves the block, unless its parent still has the lock."""
        if self.options.is_handle or not self.lock:
            return
        if os.getppid() != self.lease.process:
            _raise_loss(self.keys[0], FORKED, error)
        for key, token in self.lock.tokens.items():
            try:
                holders = look(self.transport, key).holders
            except Error as failure:
                _raise_loss(key, f"cannot tell whether the parent process still holds it: {failure.message}", error)
            if all(holder.token != token for holder in holders):
                _raise_loss(key, FORKED, error)


def _raise_loss(key: str, reason: str, error: Exception | None) -> NoReturn:
    """`error` is the block's own exception."""
    if error is None:
        raise LockLost(key, f"lost: {reason}")
    raise LockLost(key, f"lost: {reason}; the block raised {error!r}") from error
