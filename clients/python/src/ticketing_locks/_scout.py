"""Asks the addresses for their identities, and lets all threads of a client share one Choice."""

import logging
import math
import queue
import threading
from collections import Counter
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, field
from http.client import HTTPException
from urllib.parse import SplitResult

from ._config import Config
from ._http import NotHTTP
from ._identity import NO_IDENTITY, Choice, Identity, Route, Sighting
from ._nodes import Nodes
from ._ready import probe_node
from ._threads import PerProcess, Thread
from ._values import now

log = logging.getLogger("ticketing_locks")

# In seconds.
MIN_STRAGGLE, MAX_STRAGGLE = 0.05, 0.25  # how long a round goes on after its first serving answer
MAX_ROUND = 2  # for a round without a serving answer
ASK_AGAIN = 0.1  # during such a round, because an election may end
PROBE_TIMEOUT = 5  # for the connection, and again for the answer
REFRESH = 60  # between searches for a leader that didn't serve during the last round

# Only the followed cluster may get these operations.
EXCLUSIVE = ("acquire", "holders")


@dataclass
class _Probe:
    """One GET /v1/ready. It has a daemon thread, because a name lookup or a handshake blocks."""

    address: str
    done: bool = False
    served_at: float = math.inf
    is_late: bool = False  # a round has ended without it
    listeners: "set[queue.SimpleQueue[None]]" = field(default_factory=set)


class _Process:
    """What a forked child must not inherit: a mutex that may be locked, and probes whose threads are gone."""

    def __init__(self) -> None:
        self.mutex = threading.RLock()  # only in plain with blocks, which a signal can't leave locked
        self.probes: dict[tuple[Scout, str], _Probe] = {}  # those under way, so at most one for each address


_process = PerProcess(_Process)


class Scout:
    def __init__(self, config: Config, nodes: Nodes) -> None:
        self._config, self._nodes = config, nodes
        self._listed: list[SplitResult] = []  # config.urls, as of the last _update
        self._addresses: list[str] = []  # the same as texts
        self._urls: dict[str, SplitResult] = {}  # also those that a client file has dropped
        self._choice = Choice([])
        self._needs_round = False
        self._refresh_at = now() + REFRESH
        self._rotations = Counter[str]()  # a host name can have several IP addresses
        self._slow: set[str] = set()  # the addresses whose last probe served, but too late for its round
        self._update()

    @property
    def _is_list(self) -> bool:
        return len(self._addresses) > 1

    @property
    def followed(self) -> Identity:
        return self._choice.followed

    def known_route(self, op: str) -> Route | None:
        """Return where a request may go, or None if the addresses must be asked first."""
        steady = self._choice.steady
        if steady and not self._needs_round and self._listed == self._config.source.urls:
            return steady
        self._update()
        is_due = self._needs_round and op in EXCLUSIVE
        if is_due:
            return None
        route = self._current_route(op)
        return route if route.addresses and not route.is_detour else None

    def route(self, op: str, limit: float, is_cancelled: Callable[[], bool]) -> Route:
        """Return where a request may go. If the addresses must be asked first, that takes at most `limit`."""
        known = self.known_route(op)
        if known:
            return known

        probes = self._round(min(limit, MAX_ROUND), is_cancelled)
        if is_cancelled():
            return Route(code="unreachable", message="the request was cancelled")
        self._end_round(probes)
        self._update()
        return self._current_route(op)

    def confirms(self, address: str, sighting: Sighting, clock: float) -> bool:
        """Report whether an answer is from the only identity that serves. It then counts, and needs no `admits`."""
        return self._choice.confirm(address, sighting.identity, clock)

    def admits(self, op: str, address: str, sighting: Sighting, route: Route, is_success: bool) -> bool:
        """Note the identity of an answer, and report whether the answer counts."""
        identity = sighting.identity
        if self._is_list:  # an age counts only in a round, because the followed identity may serve elsewhere
            sighting = Sighting(identity)
        with _process.get().mutex:
            if identity != self.followed:
                self._needs_round = self._is_list
            self._choice.see(address, sighting, now())
            self._choice.settle(now())
            followed, is_stranger = self.followed, self._choice.is_stranger(identity)
        self._log_warnings()
        if identity == followed:
            return True
        if op in EXCLUSIVE:
            return False
        if followed == NO_IDENTITY:
            return True

        # A stranger can end a lock if the followed cluster serves nowhere, but it can never prolong one.
        is_last_resort = route.is_detour or not self._is_list
        prolongs = op == "renew" and is_success
        return is_stranger and is_last_resort and not prolongs

    def lose(self, address: str) -> None:
        """Note that a request to an address has failed."""
        with _process.get().mutex:
            self._choice.forget(address)
            self._needs_round = self._is_list

    def refresh(self) -> None:
        """Ask all addresses in the background, unless that has happened recently."""
        if self._is_list and now() >= self._refresh_at:
            self._refresh_at = now() + REFRESH
            for address in self._addresses:
                self._ask(address)

    def find_followed(self) -> list[SplitResult]:
        """Ask all addresses, and return those at which the followed identity serves."""
        self._update()
        self._end_round(self._round(MAX_ROUND, lambda: False))
        with _process.get().mutex:
            return [self._urls[address] for address in self._choice.own()]

    def _update(self) -> None:
        """Take over the URLs that a replaced client file has added or dropped."""
        with _process.get().mutex:
            listed = self._config.urls
            if listed != self._listed:
                self._urls.update({url.geturl(): url for url in listed})
                self._addresses = [url.geturl() for url in listed]
                self._listed, self._needs_round = listed, self._is_list
            self._choice.set_addresses(self._addresses)  # each time, because a dropped URL can still answer

    def _log_warnings(self) -> None:
        with _process.get().mutex:
            warnings = self._choice.take_warnings()
        for warning in warnings:  # a slow handler must not delay the renewals of other threads
            log.warning("%s", warning)

    def _current_route(self, op: str) -> Route:
        with _process.get().mutex:
            return self._choice.for_acquire(now()) if op in EXCLUSIVE else self._choice.for_holder()

    def _round(self, limit: float, is_cancelled: Callable[[], bool]) -> list[_Probe]:
        """Ask all addresses, and wait for those that answer about as fast as the first one that serves."""
        began = now()
        changes: queue.SimpleQueue[None] = queue.SimpleQueue()
        probes = [self._ask(address, changes) for address in self._addresses]
        again_at = began + ASK_AGAIN
        while not all(probe.done for probe in probes) and not is_cancelled():
            first = min(probe.served_at for probe in probes)
            end = min(first + min(max(first - began, MIN_STRAGGLE), MAX_STRAGGLE), began + limit)
            if now() >= end:
                break
            if first == math.inf and now() >= again_at:
                probes = [self._ask(probe.address, changes) if _has_failed(probe) else probe for probe in probes]
                again_at = now() + ASK_AGAIN
            with suppress(queue.Empty):
                changes.get(timeout=max(0, min(end - now(), ASK_AGAIN)))
        for probe in probes:  # one whose name lookup hangs would collect the listeners of all later rounds
            probe.listeners.discard(changes)
        return probes

    def _end_round(self, probes: list[_Probe]) -> None:
        """A silent address doesn't count. One that is known to be slow counts until its probe fails."""
        with _process.get().mutex:
            for probe in probes:
                probe.is_late = not probe.done
                if probe.is_late and probe.address not in self._slow:
                    self._choice.forget(probe.address)
            self._choice.settle(now())
            self._needs_round = False
        self._log_warnings()

    def _ask(self, address: str, listener: "queue.SimpleQueue[None] | None" = None) -> _Probe:
        """Return the probe of an address that is under way, or start one."""
        process, new = _process.get(), _Probe(address)
        try:
            with process.mutex:
                probe = process.probes.setdefault((self, address), new)
                if listener:
                    probe.listeners.add(listener)
            if probe is new:
                Thread("probe", lambda: self._run(process, new), is_brief=True).start()
            return probe
        except RuntimeError:  # the interpreter exits, or has too many threads
            self._finish(process, new, None)
            return new
        except BaseException:  # from a signal handler; a probe without a thread would hide its address for good
            self._finish(process, new, None)
            raise

    def _run(self, process: _Process, probe: _Probe) -> None:
        sighting = None
        try:
            with suppress(OSError, HTTPException, NotHTTP, ValueError, RecursionError):
                node = self._nodes[probe.address]
                tls = self._config.source.credentials(node.url).tls
                reuse = node.plan_reuse(len(self._addresses))
                rotation = self._rotations[probe.address]
                sighting = probe_node(node, tls, PROBE_TIMEOUT, rotation, reuse, self._wants_connection)
        finally:
            self._finish(process, probe, sighting)

    def _wants_connection(self, identity: Identity) -> bool:
        """Report whether requests may use the connection of a probe. A single address can be a load balancer."""
        return self._is_list and self.followed in (identity, NO_IDENTITY)

    def _finish(self, process: _Process, probe: _Probe, sighting: Sighting | None) -> None:
        with process.mutex:
            if process.probes.get((self, probe.address)) is not probe:
                return
            self._slow.discard(probe.address)
            if sighting is None or sighting.identity != self.followed:
                self._rotations[probe.address] += 1
            if sighting is None:
                self._choice.forget(probe.address)
            else:
                self._choice.see(probe.address, sighting, now())
                probe.served_at = now()
                if probe.is_late:
                    self._slow.add(probe.address)
            probe.done = True
            del process.probes[self, probe.address]
        for listener in probe.listeners.copy():
            listener.put(None)
        self._log_warnings()


def _has_failed(probe: _Probe) -> bool:
    return probe.done and probe.served_at == math.inf
