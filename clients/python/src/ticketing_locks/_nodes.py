"""What a client knows about each node, and its idle connections."""

import math
import os
import weakref
from contextlib import suppress
from enum import Enum, auto
from urllib.parse import SplitResult, urlsplit

from ._http import Connection
from ._identity import Identity
from ._outage import Outage
from ._threads import PerProcess
from ._values import now

# In seconds.
MAX_IDLE_TIME = 30  # below the timeouts of the server and of common load balancers
JUST_USED = 0.005  # a connection that has answered this recently counts as open

# Idle connections to each node.
MAX_IDLE = 1024  # while a keeper stays, which closes them later
MAX_UNATTENDED = 8  # otherwise


class Reuse(Enum):
    """Whether a request takes an idle connection."""

    USUAL = auto()  # unless it is a retry or a probe
    ALWAYS = auto()  # in a long outage; it also asks the server to leave the connection open
    NEVER = auto()  # it has the turn in a long outage


class Node:
    """It has no mutex, which a fork could leave locked. Threads share its lists only through atomic calls."""

    def __init__(self, url: SplitResult) -> None:
        self.url, self.address = url, url.geturl()
        self.failed = -math.inf
        self.failures = 0  # a host name can have several addresses, and each failure moves on to the next
        self.not_leader = -math.inf  # when it last forwarded a request or failed
        self.outage = Outage()
        self._identity: Identity | None = None  # see expect
        self._listed_in = 0  # the process whose Pools have this node
        self._idle: list[tuple[Connection, float, int]] = []  # with time and process ID; the oldest first
        self._reserved: list[tuple[Connection, float, int]] = []  # the same, but only renewals may take these

    def has_idle(self) -> bool:
        return bool(self._idle)

    def has_spare(self) -> bool:
        """Report whether `take_idle` would return a connection that was opened in the background."""
        return any(connection.is_spare for connection, _, _ in self._idle[-1:])

    def take_idle(self, clock: float, is_renewal: bool = False) -> Connection | None:
        """Return the connection that was used last, so that the surplus of a burst expires."""
        while True:
            idle = self._reserved if is_renewal and self._reserved else self._idle
            try:
                connection, since, pid = idle.pop()
            except IndexError:
                return None
            age = clock - since
            is_usable = pid == os.getpid() and age < MAX_IDLE_TIME
            if is_usable and (age < JUST_USED or connection.is_open()):
                connection.is_spare = False
                return connection
            connection.close()

    def keep(self, connection: Connection, since: float, is_reserved: bool = False) -> None:
        idle = self._reserved if is_reserved else self._idle
        count, pid = len(idle), os.getpid()
        if count >= MAX_UNATTENDED and count >= self._idle_limit():
            connection.close()
            return
        if self._listed_in != pid:
            pools.get().nodes.add(weakref.ref(self))
            self._listed_in = pid
        idle.append((connection, since, pid))

    def expect(self, identity: Identity) -> None:
        """Close the idle connections if they were kept for another identity, before the client had chosen one."""
        earlier, self._identity = self._identity, identity
        if earlier not in (None, identity):
            self.close_idle(0, math.inf)

    def _idle_limit(self) -> int:
        return MAX_IDLE if self.outage.is_long() else pools.get().limit

    def plan_reuse(self, url_count: int) -> Reuse:
        """Decide which connection the next request gets."""
        has_turn = self.outage.take_turn(url_count)
        if has_turn:
            self.failures += 1
            return Reuse.NEVER
        return Reuse.ALWAYS if self.outage.is_long() else Reuse.USUAL

    def keeps_connections_after(self, code: object) -> bool:
        return code == "no_leader" and self.outage.is_long()

    def fail(self, since: float, code: str = "") -> None:
        """Note a failure. Connections that have answered since it began stay, so overload adds few handshakes."""
        self.failed = self.not_leader = now()
        if self.keeps_connections_after(code):
            return
        self.failures += 1
        self.close_idle(MAX_IDLE, since)  # a load balancer may lead a new connection to a better node

    def close_idle(self, keep: int, used_before: float) -> None:
        """Close the connections whose last use was before a time, and the oldest beyond a number."""
        for idle in (self._idle, self._reserved):
            with suppress(IndexError):
                while len(idle) > keep or idle[0][1] <= used_before:
                    idle.pop(0)[0].close()


class Nodes(dict[str, Node]):
    """The nodes of one client by their URLs, in the order of their first use."""

    def __missing__(self, address: str) -> Node:
        return self.setdefault(address, Node(urlsplit(address)))


class Pools:
    """The nodes of all clients in a process that have had idle connections."""

    def __init__(self) -> None:
        self.nodes: set[weakref.ref[Node]] = set()  # a WeakSet can't be copied while other threads add to it
        self.keepers: set[object] = set()  # those that stay

    @property
    def limit(self) -> int:
        return MAX_IDLE if self.keepers else MAX_UNATTENDED

    def close_expired(self) -> None:
        for reference in self.nodes.copy():
            node = reference()
            if node:
                node.close_idle(self.limit, now() - MAX_IDLE_TIME)
            else:
                self.nodes.discard(reference)


pools = PerProcess(Pools)
