"""The small requests that renew the locks of a failing batch, in case a proxy fails or drops large ones."""

import heapq
import math
import threading
from collections.abc import Iterable, Sequence
from typing import NamedTuple

from ._renewal import Renewal
from ._values import now

MAX_SMALL = 64  # requests at a time
GROWTH = 4  # a request has up to this multiple of the entries of the largest one that was answered
RATE_LIMITED = 429  # a status that smaller requests would only get sooner


class _Place(NamedTuple):
    """The most urgent lock goes first, unless it was sent to the back."""

    sent_back_at: float
    ends_at: float
    tiebreaker: int
    most_entries: float  # of a request with this lock
    renewal: Renewal

    def was_rejected_alone(self) -> bool:
        return self.sent_back_at > -math.inf

    def is_outdated(self) -> bool:
        """Report whether the lock has been renewed since it got this place."""
        return self.ends_at != self.renewal.ends_at


class Rescue:
    """Decides which locks go into the next small request, and how many threads send those requests."""

    def __init__(self) -> None:
        self._mutex = threading.Lock()  # only the renewer's threads take it, and only while a batch fails
        self._waiting: list[_Place] = []  # a heap
        self._members: dict[Renewal, _Place] = {}  # those that wait, and those under way, with their latest places
        self._senders: set[object] = set()
        self._forget()

    def _forget(self) -> None:
        self._allowed = 1  # senders
        self._largest = 0  # of the requests that were answered
        self._may_grow = True

    def add(self, renewals: Iterable[Renewal]) -> None:
        with self._mutex:
            for renewal in renewals:
                place = self._members.get(renewal)
                if place is None or place.is_outdated():
                    self._line_up(renewal)

    def admit(self, sender: object) -> bool:
        """Report whether another sender is needed and allowed. If so, it must `leave` in the end."""
        with self._mutex:
            is_admitted = bool(self._waiting) and len(self._senders) < self._allowed
            if is_admitted:
                self._senders.add(sender)
            return is_admitted

    def leave(self, sender: object) -> None:
        with self._mutex:
            self._senders.discard(sender)
            if not (self._senders or self._members):
                self._forget()

    def take(self, sender: object, most: int) -> list[Renewal]:
        """Return the renewals of a sender's next request, which it must `give_back`. Without any, it must leave."""
        with self._mutex:
            size = max(self._largest * GROWTH if self._may_grow else self._largest, 1)
            has_turn = len(self._senders) <= self._allowed
            renewals = self._pop(min(size, most)) if has_turn else []
            if not renewals:
                self._senders.discard(sender)  # at once, so that the other senders don't leave for the same reason
            return renewals

    def give_back(self, renewals: Sequence[Renewal], was_rejected: bool = False, is_overdue: bool = False) -> None:
        """End a request. Those of its locks that are still stranded wait for another one.

        A proxy may object to one key, which must not cost the others their leases. So the locks of a rejected request
        go on in smaller ones, and a lock that was rejected alone goes last. Such locks take turns, even if the proxy
        drops their requests. After any other failure, a lock keeps its place and its limit.
        """
        most_entries = math.ceil(len(renewals) / GROWTH)
        sent_back_at = now() if len(renewals) == 1 else -math.inf
        with self._mutex:
            for renewal in renewals:
                place = self._members.pop(renewal, None)
                if place is None or place.is_outdated():
                    self._line_up(renewal)
                elif was_rejected or (is_overdue and place.was_rejected_alone()):
                    self._line_up(renewal, sent_back_at, most_entries)
                else:
                    self._line_up(renewal, place.sent_back_at, place.most_entries)

    def note_answer(self, entries: int) -> None:
        with self._mutex:
            self._allowed = min(self._allowed + 1, MAX_SMALL)
            self._largest = max(self._largest, entries)

    def note_failure(self, entries: int, is_rate_limited: bool = False) -> None:
        with self._mutex:
            self._allowed = max(self._allowed // 2, 1)
            if entries > max(self._largest, 1) and not is_rate_limited:
                self._may_grow = False

    def _line_up(self, renewal: Renewal, sent_back_at: float = -math.inf, most_entries: float = math.inf) -> None:
        if renewal.is_stranded():
            place = _Place(sent_back_at, renewal.ends_at, id(renewal), most_entries, renewal)
            self._members[renewal] = place
            heapq.heappush(self._waiting, place)

    def _pop(self, count: float) -> list[Renewal]:
        renewals: list[Renewal] = []
        while self._waiting and len(renewals) < min(count, self._waiting[0].most_entries):
            place = heapq.heappop(self._waiting)
            if self._members.get(place.renewal) is not place:  # a later place has replaced it
                continue
            if place.renewal.is_stranded():
                renewals.append(place.renewal)
                count = min(count, place.most_entries)
            else:
                del self._members[place.renewal]
        return renewals
