"""Limits the handshakes with a URL that has no leader (core/internal/httpapi/DESIGN.md)."""

import math

from ._values import now

# In seconds.
LONG_OUTAGE = 2  # an ordinary election ends sooner
TURN_INTERVAL = 0.5  # between a client's new connections in a long outage, for all its URLs together

KEEP_ALIVE = b"Ticketing-Keep-Alive: true\r\n"


class Outage:
    """The time in which a URL answers only "no_leader". A race between threads costs at most a connection each."""

    def __init__(self) -> None:
        self._since = math.inf
        self._next_turn = -math.inf

    def note(self, code: object) -> None:
        """Note the code of a response."""
        self._since = min(self._since, now()) if code == "no_leader" else math.inf

    def is_long(self) -> bool:
        return self._since < math.inf and now() - self._since >= LONG_OUTAGE

    def take_turn(self, url_count: int) -> bool:
        """Report whether this request is the one that tries a new connection, which may lead to another node."""
        clock = now()
        if clock < self._next_turn or not self.is_long():
            return False
        self._next_turn = clock + TURN_INTERVAL * url_count
        return True
