"""The renewals of one key, and the request that carries one or many of them."""

import json
import math
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from ._answer import NO_BATCHES, NODE_FAILURES, Answer
from ._lease import Lease
from ._source import Source, source_headers, source_text
from ._trace import Headers
from ._transport import Breaker, Transport
from ._values import millis, now

# In seconds.
MAX_PAUSE = 0.25  # before a retry
PART_PAUSE = 0.05  # replaces it if the leader was lost in the middle of a batch
MIN_LIMIT = 0.1  # for one attempt, however little of the lease is left
PROMPT = 0.01  # an answer that is there by then hasn't made its thread wait

STUCK_PART = 1 / 4  # of a lease; an attempt that takes longer no longer keeps the key from being sent again
SLOW_PART = 1 / 100  # of a lease; an answer that is still missing by then is slow


class Renewal:
    """When a key is sent next. It has no mutex, because a race between two senders costs at most another renewal."""

    def __init__(
        self, key: str, token: int, lease: Lease, source: Source, trace: Headers, on_success: Callable[[Answer], None]
    ) -> None:
        self.key, self.lease, self._on_success = key, lease, on_success
        self.fields = {"key": key, "token": str(token), "lease": millis(lease.length)}
        self.headers = trace | source_headers(source)  # of a lone renewal
        self.entry = self.fields | trace  # of a batch
        if source:
            self.entry["source"] = source_text(source).decode(errors="ignore")
        self.size = len(json.dumps(self.entry)) + len(", ")
        self.confirmed_at = -math.inf
        self._schedule()

    def _schedule(self) -> None:
        self.ends_at = now() + self.lease.left(self.key)
        self.send_at = self.lease.renewal_time(self.key)
        self.slack = self.lease.renewal_interval()  # a part of it lets the renewal go early, along with others

    def put_off(self, seconds: float) -> None:
        self.send_at, self.slack = now() + seconds, 0

    def is_over(self) -> bool:
        return not self.lease.needs_renewals(self.key)

    def take(self, answer: Answer, began: float, retry_at: float) -> None:
        """Use the answer to an attempt, and decide when to send again."""
        if answer.code == "ok":
            self.lease.extend(self.key, answer.valid_until)
            self.confirmed_at = now()
            self._schedule()
            self._on_success(answer)
        elif answer.code == "not_current":
            self.lease.revoke(self.key, answer.message)
        elif self.confirmed_at < began:
            self.note_failure(answer, began)
            self.send_at, self.slack = retry_at, 0

    def note_failure(self, answer: Answer, began: float) -> None:
        if answer.code != NO_BATCHES:
            self.lease.note_failure(self.key, answer, began)


class _Body(dict[str, Any]):
    """The body of one attempt. An answer counts only for the renewals of its own attempt."""

    def __init__(self, name: str, renewals: Sequence[Renewal]) -> None:
        is_lone = len(renewals) == 1
        super().__init__(renewals[0].fields if is_lone else {"locks": [one.entry for one in renewals]}, name=name)
        self.renewals, self.began = renewals, now()
        self.headers = renewals[0].headers if is_lone else {}


class Sender:
    """Makes one attempt at a time, and keeps listening to those that are overdue. It belongs to one thread."""

    def __init__(self, transport: Transport, name: str) -> None:
        self.breaker = Breaker()
        self.request = transport.request("renew", self.breaker)
        self.began = 0.0  # the latest attempt
        self._name = name

    def send(
        self, renewals: Sequence[Renewal], min_limit: float = 0, is_patient: bool = False, slow_time: float = 0
    ) -> Answer:
        """Make one attempt, and pass its results to the renewals. A patient one is overdue only at its limit.

        The timeout begins after `slow_time`, which the server is known to need.
        """
        least_left = min(renewal.ends_at for renewal in renewals) - now()
        limit = max(least_left / 4, MIN_LIMIT, min_limit)  # leaves time for the other nodes
        body = _Body(self._name, renewals)
        self.began, self.request.fresh_headers = body.began, body.headers.copy
        self.request.look_times = PROMPT, max(renewals[0].lease.length * SLOW_PART, PROMPT)
        try:
            answer = self.request.send(body, hold=limit if is_patient else slow_time, limit=limit)
        except Exception as error:  # it must not end the renewals for good
            answer = Answer("error", str(error))
        is_for_earlier = answer.asked is not None and answer.asked is not body
        if is_for_earlier:
            for renewal in renewals:
                renewal.put_off(0)
        self._pass_on(answer, renewals)
        return answer

    def listen(self, renewals: Sequence[Renewal]) -> Iterator[Answer]:
        """Pass on and yield the answers to overdue attempts, as long as any of these renewals has no other."""
        while self.request.is_pending() and any(self._awaits(renewal) for renewal in renewals):
            answer = self.request.listen(MAX_PAUSE)
            if answer:
                self._pass_on(answer, renewals)
                yield answer

    def time_of(self, answer: Answer) -> float:
        """Return how long an answer has taken, which may belong to an earlier attempt."""
        return now() - (answer.asked.began if isinstance(answer.asked, _Body) else self.began)

    def _awaits(self, renewal: Renewal) -> bool:
        return renewal.confirmed_at < self.began and not renewal.is_over()

    def _pass_on(self, answer: Answer, latest: Sequence[Renewal]) -> None:
        renewals = answer.asked.renewals if isinstance(answer.asked, _Body) else latest
        clock = now()  # read once, so that the retries share a batch
        if answer.parts:
            for renewal, part in zip(renewals, answer.parts, strict=True):
                renewal.take(part, self.began, clock + (PART_PAUSE if part.code in NODE_FAILURES else MAX_PAUSE))
            return
        retry_at = clock + self._pause_after(answer)
        for renewal in renewals:
            renewal.take(answer, self.began, retry_at)

    def _pause_after(self, answer: Answer) -> float:
        if answer.code == NO_BATCHES:
            return 0
        return self.request.pause(MAX_PAUSE) if self.request.failures else MAX_PAUSE
