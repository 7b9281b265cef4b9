"""Limits a client's requests and handshakes while no node serves (DESIGN.md, "Outages")."""

import math
import random
from collections.abc import Sequence

from ._alarm import Alarm
from ._answer import NO_SERVICE, Answer
from ._threads import waiting
from ._values import now

MIN_ROUND = 3  # attempts that count as trying every node; one address can be a load balancer

# In seconds.
LONG_OUTAGE = 2  # an ordinary election ends sooner
MIN_PAUSE, MAX_PAUSE = 0.1, 1  # between two probes of a URL; the jitter takes up to half of it away
MIN_TURN, MAX_TURN = 0.1, 0.5  # between two trial connections to a single URL
LIST_TURN = 2  # the same for several URLs together

GROWTH = 1 / 4  # a pause grows by this part of the time that has passed

KEEP_ALIVE = b"Ticketing-Keep-Alive: true\r\n"


class Outage:
    """It is on once all URLs of a client have failed in a row, and until any of them gives another answer.

    It has no mutex, which a fork could leave locked. A race between threads costs at most a request each.
    """

    def __init__(self) -> None:
        self.is_on = False
        self.is_list = False  # the client has several URLs
        self.ended_at = -math.inf
        self.reason = ("", Answer("unreachable", ""))  # the latest failure, and its URL's host and port
        self.listeners: set[Alarm] = set()  # they learn of the end
        self._addresses: Sequence[str] = ()
        self._failures: dict[str, int] = {}
        self._first_failure = self._last_failure = self._last_turn = -math.inf

    @property
    def keeps_connections(self) -> bool:
        """Whether a connection stays open after "no_leader". A single URL may lead a new one to another node."""
        return self.is_list or self.is_on

    def set_addresses(self, addresses: Sequence[str]) -> None:
        self._addresses, self.is_list = addresses, len(addresses) > 1
        self.end()

    def note(self, address: str, netloc: str, began: float, answer: Answer) -> None:
        """Note the result of a request or a probe. At a single URL, attempts that overlap count as one failure."""
        if answer.code not in NO_SERVICE:
            self.end()
            return
        self.reason = netloc, Answer(answer.code, answer.message)
        clock, failures = now(), self._failures
        if not failures:
            self._first_failure = self._last_turn = clock
        elif not self.is_list and began < self._last_failure:
            return
        self._last_failure = clock
        failures[address] = failures.get(address, 0) + 1
        needed = 1 if self.is_list else MIN_ROUND
        self.is_on = all(failures.get(listed, 0) >= needed for listed in self._addresses)

    def end(self) -> None:
        if self._failures:
            self._failures = {}
        if self.is_on:
            self.is_on, self.ended_at = False, now()
            for listener in self.listeners.copy():
                listener.ring()

    def take_turn(self) -> bool:
        """Report whether a retry or a probe may try a new connection, which a load balancer can lead elsewhere."""
        clock = now()
        interval = LIST_TURN if self.is_list else min(max((clock - self._first_failure) * GROWTH, MIN_TURN), MAX_TURN)
        has_turn = bool(self._failures) and clock >= self._last_turn + interval
        if has_turn:
            self._last_turn = clock
        return has_turn

    def pause(self) -> float:
        """Return the time between two probes of a URL."""
        overtime = max(now() - self._first_failure - LONG_OUTAGE, 0)
        return min(MIN_PAUSE + overtime * GROWTH, MAX_PAUSE) * random.uniform(0.5, 1)

    def sleep(self, until: float) -> None:
        """Wait until a time, or until the outage ends."""
        ended = Alarm()
        self.listeners.add(ended)
        try:
            with waiting():
                ended.wait(until - now() if self.is_on else 0)
        finally:
            self.listeners.discard(ended)
