"""Asks the addresses whether they serve, and with which identity. All threads of a client share its probes."""

import math
import threading
from collections import Counter
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, field
from urllib.parse import SplitResult

from ._alarm import Alarm
from ._config import Config
from ._identity import NO_IDENTITY, Choice, Identity, Route, Sighting
from ._log import warn
from ._nodes import Nodes
from ._outage import Outage
from ._probe import probe_node
from ._threads import PerProcess, Thread
from ._values import now

# In seconds.
MIN_STRAGGLE, MAX_STRAGGLE = 0.05, 0.25  # how long a round goes on after its first serving answer
MAX_ROUND = 2  # for a round without a serving answer
ASK_AGAIN = 0.1  # during such a round, because an election may end
PROBE_TIMEOUT = 5  # for the connection, and again for the answer
BALANCER_TIMEOUT = 0.5  # replaces it at a single URL in an outage, where a new connection may reach another node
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
    listeners: set[Alarm] = field(default_factory=set)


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
        self.outage = Outage()
        self._failed_at: dict[str, float] = {}  # when a probe of each address last found no service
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

    def known_route(self, op: str, skips_outage: bool = False) -> Route | None:
        """Return where a request may go, or None if the addresses must be asked first."""
        steady = self._choice.steady
        is_calm = not (self._needs_round or self.outage.is_on)
        if steady and is_calm and self._listed == self._config.source.urls:
            return steady
        self._update()
        is_due = self._needs_round and op in EXCLUSIVE
        if is_due or self._must_wait(skips_outage):
            return None
        route = self._current_route(op)
        return route if route.addresses and not route.is_detour else None

    def route(self, op: str, limit: float, is_cancelled: Callable[[], bool], skips_outage: bool = False) -> Route:
        """Return where a request may go. If the addresses must be asked first, that takes at most `limit`."""
        known = self.known_route(op, skips_outage)
        if known:
            return known

        # Only these operations can be cancelled, and any number of releases may wait here, so those don't poll.
        probes, has_heard_all = self._round(min(limit, MAX_ROUND), is_cancelled if op in EXCLUSIVE else None)
        if is_cancelled():
            return Route(code="unreachable", message="the request was cancelled")
        self._end_round(probes)
        self._update()
        if not self._must_wait(skips_outage):
            return self._current_route(op)
        netloc, failure = self.outage.reason
        message = f"{op} at {netloc}: {failure.message}"
        return Route(code=failure.code, message=message, is_outage=True, has_heard_all=has_heard_all)

    def _must_wait(self, skips_outage: bool) -> bool:
        return self.outage.is_on and not skips_outage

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
        probes, _ = self._round(MAX_ROUND, None)
        self._end_round(probes)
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
                self.outage.set_addresses(self._addresses)
            self._choice.set_addresses(self._addresses)  # each time, because a dropped URL can still answer

    def _log_warnings(self) -> None:
        with _process.get().mutex:
            warnings = self._choice.take_warnings()
        for warning in warnings:  # outside the mutex, because a handler can be slow
            warn("%s", warning)

    def _current_route(self, op: str) -> Route:
        with _process.get().mutex:
            return self._choice.for_acquire(now()) if op in EXCLUSIVE else self._choice.for_holder()

    def _round(self, limit: float, is_cancelled: Callable[[], bool] | None) -> tuple[list[_Probe], bool]:
        """Ask all addresses, and wait for those that answer about as fast as the first one that serves.

        Return the latest probes, and whether each address has had a result.
        """
        began = now()
        changes = Alarm()
        first_probes = probes = [self._ask(address, changes) for address in self._addresses]
        again_at = began + ASK_AGAIN
        self.outage.listeners.add(changes)
        try:
            while not (is_cancelled and is_cancelled()):
                outage_end = self.outage.ended_at if self.outage.ended_at > began else math.inf
                first = min(outage_end, *(probe.served_at for probe in probes))
                awaited = first_probes if first == math.inf else probes
                end = min(first + min(max(first - began, MIN_STRAGGLE), MAX_STRAGGLE), began + limit)
                if all(probe.done for probe in awaited) or now() >= end:
                    break
                may_ask_again = self.outage.is_on or now() >= again_at  # in an outage, each probe paces itself
                if first == math.inf and may_ask_again:
                    probes = [self._ask(probe.address, changes) if _has_failed(probe) else probe for probe in probes]
                    again_at = now() + ASK_AGAIN
                must_poll = is_cancelled or not self.outage.is_on
                changes.wait(min(end - now(), ASK_AGAIN if must_poll else math.inf))
        finally:
            self.outage.listeners.discard(changes)
            for probe in probes:  # one whose name lookup hangs would collect the listeners of all later rounds
                probe.listeners.discard(changes)
        return probes, all(probe.done for probe in first_probes)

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

    def _ask(self, address: str, listener: Alarm | None = None) -> _Probe:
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
            self.outage.end()  # no probe could end it
            self._finish(process, new, None)
            return new
        except BaseException:  # from a signal handler; a probe without a thread would hide its address for good
            self._finish(process, new, None)
            raise

    def _run(self, process: _Process, probe: _Probe) -> None:
        sighting = None
        try:
            is_wanted = self._await_turn(process, probe)
            if is_wanted:
                sighting = self._probe(probe.address)
        finally:
            self._finish(process, probe, sighting)

    def _await_turn(self, process: _Process, probe: _Probe) -> bool:
        """In an outage, pause after the address's last probe. Withdraw this one if no call waits for it any more."""
        if not self.outage.is_on:
            return True
        self.outage.sleep(until=self._failed_at.get(probe.address, -math.inf) + self.outage.pause())
        with process.mutex:
            probe.is_late = False
            if not probe.listeners:
                process.probes.pop((self, probe.address), None)
            return bool(probe.listeners)

    def _probe(self, address: str) -> Sighting | None:
        node = self._nodes[address]
        timeout = BALANCER_TIMEOUT if self.outage.is_on and not self._is_list else PROBE_TIMEOUT
        with suppress(ValueError):  # a host name or a certificate file is invalid
            tls = self._config.source.credentials(node.url).tls
            return probe_node(node, tls, self.outage, timeout, self._rotations[address], self.followed)
        return None

    def _finish(self, process: _Process, probe: _Probe, sighting: Sighting | None) -> None:
        with process.mutex:
            if process.probes.get((self, probe.address)) is not probe:
                return
            self._slow.discard(probe.address)
            if sighting is None or sighting.identity != self.followed:
                self._rotations[probe.address] += 1
            if sighting is None:
                self._choice.forget(probe.address)
                self._failed_at[probe.address] = now()
            else:
                self._choice.see(probe.address, sighting, now())
                probe.served_at = now()
                if probe.is_late:
                    self._slow.add(probe.address)
            probe.done = True
            del process.probes[self, probe.address]
        for listener in probe.listeners.copy():
            listener.ring()
        self._log_warnings()


def _has_failed(probe: _Probe) -> bool:
    return probe.done and probe.served_at == math.inf
