"""What a client knows about each node, and its idle connections."""

import math
import os
import weakref
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from urllib.parse import SplitResult, urlsplit

from ._http import Connection
from ._identity import Identity
from ._threads import PerProcess
from ._values import now

# In seconds.
MAX_IDLE_TIME = 30  # below the timeouts of the server and of common load balancers
JUST_USED = 0.005  # a connection that has answered this recently counts as open

# Idle connections to each node.
MAX_IDLE = 1024  # while a keeper stays, which closes them later
MAX_UNATTENDED = 8  # otherwise; both limits grow by one for each observer


class Node:
    """It has no mutex, which a fork could leave locked. Threads share its lists only through atomic calls."""

    def __init__(self, url: SplitResult) -> None:
        self.url, self.address = url, url.geturl()
        self.failed = -math.inf
        self.failures = 0  # a host name can have several addresses, and each failure moves on to the next
        self.not_leader = -math.inf  # when it last forwarded a request or failed
        self.has_answered = False  # as a node, so the URL is right
        self.probe_timeout = 0.0  # the least that the next probe gets
        self._identity: Identity | None = None  # see expect
        self._listed_in = 0  # the process whose Pools have this node
        self._idle: list[tuple[Connection, float, int]] = []  # with time and process ID; the oldest first
        self._reserved: list[tuple[Connection, float, int]] = []  # the same, but only renewals may take these

    def has_idle(self) -> bool:
        return bool(self._idle)

    def has_any(self) -> bool:
        return bool(self._idle or self._reserved)

    def has_spare(self) -> bool:
        """Report whether `take_idle` would return a connection that was opened in the background."""
        return any(connection.is_spare for connection, _, _ in self._idle[-1:])

    def take_idle(self, clock: float, is_renewal: bool = False, max_age: float = MAX_IDLE_TIME) -> Connection | None:
        """Return the connection that was used last, so that the surplus of a burst expires."""
        while True:
            idle = self._reserved if is_renewal and self._reserved else self._idle
            try:
                connection, since, pid = idle.pop()
            except IndexError:
                return None
            age = clock - since
            is_usable = pid == os.getpid() and age < max_age
            if is_usable and (age < JUST_USED or connection.is_open()):
                connection.is_spare = False
                return connection
            connection.close()

    def keep(self, connection: Connection, since: float, is_reserved: bool = False) -> None:
        idle = self._reserved if is_reserved else self._idle
        count, pid = len(idle), os.getpid()
        if count >= MAX_UNATTENDED and not is_reserved and count >= pools.get().limit:
            connection.close()
            return
        if self._listed_in != pid:
            pools.get().nodes.add(weakref.ref(self))
            self._listed_in = pid
        idle.append((connection, since, pid))

    def keep_answered(self, connection: Connection, since: float, serves: bool, is_reserved: bool = False) -> None:
        """Like `keep`. A trial connection replaces the others if it has found service, and is closed otherwise."""
        if connection.is_trial:
            if not serves:
                connection.close()
                return
            connection.is_trial = False
            self.close_idle(0, math.inf)
        self.keep(connection, since, is_reserved)

    def unreserve(self) -> None:
        """Let any request use the renewer's connections."""
        with suppress(IndexError):
            while True:
                connection, since, pid = self._reserved.pop(0)
                if pid == os.getpid():
                    self.keep(connection, since)

    def expect(self, identity: Identity) -> None:
        """Close the idle connections if they were kept for another identity, before the client had chosen one."""
        earlier, self._identity = self._identity, identity
        if earlier not in (None, identity):
            self.close_idle(0, math.inf)

    def avoid(self) -> None:
        self.failed = self.not_leader = now()

    def fail(self, since: float, is_renewal: bool = False) -> None:
        """Note a failure. Connections that have answered since it began stay, so overload adds few handshakes."""
        self.avoid()
        self.failures += 1
        _close(self._idle, MAX_IDLE, since)  # a load balancer may lead a new connection to a better node
        if is_renewal:
            _close(self._reserved, MAX_IDLE, since)

    def close_idle(self, keep: int, used_before: float) -> None:
        """Close the connections whose last use was before a time, and the oldest unreserved ones beyond a number."""
        _close(self._idle, keep, used_before)
        _close(self._reserved, MAX_IDLE, used_before)


def _close(idle: list[tuple[Connection, float, int]], keep: int, used_before: float) -> None:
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
        self.observers: set[object] = set()  # each needs a connection again after it has passed on a change

    @property
    def limit(self) -> int:
        return (MAX_IDLE if self.keepers else MAX_UNATTENDED) + len(self.observers)

    @contextmanager
    def room_for_observer(self) -> Iterator[None]:
        observer = object()
        try:
            self.observers.add(observer)
            yield
        finally:
            self.observers.discard(observer)
            self.close_expired()

    def close_expired(self) -> None:
        for reference in self.nodes.copy():
            node = reference()
            if node:
                node.close_idle(self.limit, now() - MAX_IDLE_TIME)
            else:
                self.nodes.discard(reference)


pools = PerProcess(Pools)
