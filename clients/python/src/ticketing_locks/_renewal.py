"""The renewals of one key, and the request that carries one or many of them."""

import json
import math
import time
from collections.abc import Callable, Sequence
from typing import Any

from ._answer import NODE_FAILURES, TOO_LARGE, Answer
from ._lease import Lease
from ._source import Source, source_headers, source_text
from ._trace import Headers
from ._transport import Breaker, Transport
from ._values import millis, now

# In seconds.
MAX_PAUSE = 0.25  # before a retry
PART_PAUSE = 0.05  # replaces it if the leader was lost in the middle of a batch
MIN_LIMIT = 0.1  # for one attempt, however little of the lease is left

STUCK_PART = 1 / 4  # of a lease; an attempt that takes longer no longer keeps the key from being sent again
SILENCE_PART = 1 / 5  # of a batch's shortest lease; after that long without an answer, its locks are stranded
MAX_FAILURES = 2  # of a batch, after which its locks are stranded too

# These failures can't depend on the size of a request.
SIZE_BLIND = ("no_leader", "unauthorized", "unreachable", "certificate")


class Renewal:
    """When a key is sent next. It has no mutex, because a race between two senders costs at most another renewal.

    It is *stranded* while the batches that carry it keep failing, and then goes into small requests too.
    """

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
        self.failures = 0  # of its batches
        self.stranded_at = math.inf  # set by the first batch that is overdue, or has failed too often
        self.ends_at = self.lease.end_of(self.key)
        self.send_at = self.lease.renewal_time(self.key)
        self.slack = self.lease.renewal_interval()  # a part of it lets the renewal go early, along with others

    def put_off(self, until: float) -> None:
        self.send_at, self.slack = until, 0

    def is_over(self) -> bool:
        return not self.lease.needs_renewals(self.key)

    def is_stranded(self) -> bool:
        return now() >= self.stranded_at and not self.is_over()

    def take(self, answer: Answer, began: float) -> None:
        """Use the answer to an attempt."""
        if answer.code == "ok":
            self.lease.extend(self.key, answer.valid_until)
            self.confirmed_at = now()
            self._schedule()
            self._on_success(answer)
        elif answer.code == "not_current":
            self.lease.revoke(self.key, answer.message)
        elif self.confirmed_at < began:
            self.lease.note_failure(self.key, answer, began)


def note_failed_batch(renewals: Sequence[Renewal], began: float, has_timed_out: bool) -> None:
    """Note a failure that may be due to the size of a batch. An overdue batch hasn't failed, as its answer may come."""
    silence_end = began + min(renewal.lease.length for renewal in renewals) * SILENCE_PART
    for renewal in renewals:
        if renewal.confirmed_at >= began:
            continue
        renewal.failures += not has_timed_out
        if renewal.failures >= MAX_FAILURES:
            renewal.stranded_at = -math.inf
        elif has_timed_out:
            renewal.stranded_at = min(renewal.stranded_at, silence_end)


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
        self.retry_at = 0.0  # for the renewals that it has left unconfirmed
        self.entries = 0  # of the attempt that got the latest answer, which may be an earlier one
        self._name = name

    def send(self, renewals: Sequence[Renewal]) -> Answer:
        """Make one attempt, and pass its results to the renewals."""
        body = _Body(self._name, renewals)
        self.began, self.request.fresh_headers = body.began, body.headers.copy
        try:
            answer = self.request.send(body, limit=_time_limit(renewals))
        except Exception as error:  # it must not end the renewals for good
            answer = Answer("error", str(error))

        answered = answer.asked if isinstance(answer.asked, _Body) else body
        self.entries = len(answered.renewals)
        for renewal, part in zip(answered.renewals, answer.parts or [answer] * self.entries, strict=True):
            renewal.take(part, self.began)
        self.retry_at = now() + (self._pause_after(answer) if answered is body else 0)
        return answer

    def unconfirmed(self, renewals: Sequence[Renewal]) -> list[Renewal]:
        """Return the renewals that are still needed after the latest attempt."""
        return [renewal for renewal in renewals if renewal.confirmed_at < self.began and not renewal.is_over()]

    def put_off(self, renewals: Sequence[Renewal]) -> None:
        """Set the time for the retry of the renewals that the latest attempt has left unconfirmed."""
        for renewal in self.unconfirmed(renewals):
            renewal.put_off(self.retry_at)

    def pause(self) -> None:
        time.sleep(max(self.retry_at - now(), 0))

    def must_halve(self, answer: Answer) -> bool:
        return answer.code == TOO_LARGE and self.entries > 1

    def _pause_after(self, answer: Answer) -> float:
        if self.must_halve(answer):
            return 0
        if any(part.code in NODE_FAILURES for part in answer.parts):
            return PART_PAUSE
        return self.request.pause(MAX_PAUSE) if self.request.failures else MAX_PAUSE


def _time_limit(renewals: Sequence[Renewal]) -> float:
    """Return the longest timeout of an attempt. It leaves time for the other nodes, and delays no small request."""
    clock = now()
    least_left = min(renewal.ends_at for renewal in renewals) - clock
    until_stranded = min(renewal.stranded_at for renewal in renewals) - clock
    limit = min(least_left / 4, until_stranded) if until_stranded > 0 else least_left / 4
    return max(limit, MIN_LIMIT)
