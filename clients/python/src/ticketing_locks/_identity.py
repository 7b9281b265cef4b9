"""Which cluster a client follows, given what it has seen and when (docs/internals/CLIENT.md). It does no I/O."""

import functools
import itertools
import math
import re
from collections.abc import Sequence
from dataclasses import dataclass
from typing import NamedTuple

from ._values import MAX_REMEMBERED

SWITCH_AFTER = 250  # seconds; the longest lease, so no holder of the followed cluster still relies on its lock
CONFLICT_TIME = 20  # seconds that calls wait for a conflict to end, because a frozen node causes one during a restore


class Identity(NamedTuple):
    """A restore, recovery or move keeps the origin, and has a new life and a higher generation."""

    origin: str = ""
    life: str = ""
    generation: int = 0

    def __str__(self) -> str:
        return f"{self.origin}-{self.life}-{self.generation}" if self.origin else "none"

    def succeeds(self, other: "Identity") -> bool:
        return self.origin == other.origin and self.generation > other.generation

    def moved_from(self, other: "Identity") -> bool:
        """Report whether only moves to new addresses lie between these. A move keeps the lower 32 bits of the life."""
        return self.succeeds(other) and self.life[-8:] == other.life[-8:]

    def rivals(self, other: "Identity") -> bool:
        """Report whether these are two clusters, of which neither replaces the other."""
        if NO_IDENTITY in (self, other) or self == other:
            return False
        return self.origin != other.origin or self.generation == other.generation


NO_IDENTITY = Identity()  # of a server in memory


def parse_identity(header: str) -> Identity:
    parts = re.fullmatch("([0-9a-f]{16})-([0-9a-f]{16})-([0-9]{1,20})", header)
    return Identity(parts[1], parts[2], int(parts[3])) if parts else NO_IDENTITY


@dataclass(frozen=True)
class Sighting:
    """What a node that serves has announced."""

    identity: Identity
    age: float = 0  # of its origin, in seconds; 0 if it announces none


@functools.lru_cache(MAX_REMEMBERED)
def parse_sighting(identity: str, age_ms: str) -> Sighting:
    age = int(age_ms) / 1000 if re.fullmatch("[0-9]{1,12}", age_ms) else 0
    return Sighting(parse_identity(identity), age)


@dataclass(frozen=True)
class Newcomer:
    """What a URL in a replaced client file has shown."""

    identity: Identity
    is_single: bool
    is_listed: bool  # the client uses this URL already


@dataclass(frozen=True)
class InUse:
    """What a client knows about the servers that it uses. It passes the cases in clients/testdata/newcomers.json."""

    identity: Identity  # the followed one
    serves: bool

    def objection(self, shown: Newcomer) -> str:
        """Return why the client must not take a URL from a replaced file, or "" if it may."""
        if self.identity == NO_IDENTITY:
            return "" if shown.is_listed else "this client has seen no identity to compare it with"

        is_same = shown.identity == self.identity or shown.identity.moved_from(self.identity)
        is_another_single = shown.is_single and not shown.is_listed
        if is_same and not is_another_single:
            return ""
        if not is_same and not shown.identity.succeeds(self.identity):
            return f"it has the identity {shown.identity}, but this client follows {self.identity}"
        if not shown.is_listed:
            # A client can't tell an outage from a move, so the original may still grant the same locks.
            return "it has a copy of the data; restart this program if the copy has replaced the original"
        # A backup that was restored for a test has the same origin.
        return "it has a copy of the data, and the cluster in use still serves" if self.serves else ""


@dataclass(frozen=True)
class Route:
    """The addresses that may get a request. If there are none, the code and message say why."""

    addresses: Sequence[str] = ()
    code: str = ""
    message: str = ""
    is_detour: bool = False  # the followed identity serves nowhere, but another one does
    is_conflict: bool = False  # two clusters have served only briefly, so a call waits while it has time
    is_outage: bool = False  # no node serves, and the request has waited for the probes instead
    has_heard_all: bool = False  # in an outage, no probe has stayed silent


class Choice:
    """The identity that a client follows. Its user provides the time and the mutual exclusion."""

    def __init__(self, addresses: Sequence[str]) -> None:
        self.followed = NO_IDENTITY
        self.steady: Route | None = None  # of all requests, while only the followed identity serves
        self._addresses = addresses
        self._serving: dict[str, Identity] = {}
        self._born: dict[str, float] = {}  # when the origin at an address began; infinite without an age
        self._followed_seen = 0.0  # when the followed identity last served
        self._candidate: Identity | None = None  # the only identity that has served since _candidate_since
        self._candidate_since = 0.0
        self._announced: Identity | None = None  # the last candidate with a warning
        self._conflict_since = math.inf  # since when two clusters have served
        self._warnings: list[str] = []

    def set_addresses(self, addresses: Sequence[str]) -> None:
        """Replace the addresses, and forget what others have shown. Only this makes the choice `steady`."""
        self._addresses = addresses
        self._serving = {address: identity for address, identity in self._serving.items() if address in addresses}
        self.steady = Route(self.own()) if set(self._serving.values()) == {self.followed} else None

    def confirm(self, address: str, identity: Identity, now: float) -> bool:
        """Like `see` and `settle` for a sighting that changes nothing. Report whether it is one. It needs no mutex."""
        steady = self.steady
        is_known = steady is not None and identity == self.followed and address in steady.addresses
        if is_known:
            self._followed_seen = now
        return is_known

    def see(self, address: str, sighting: Sighting, now: float) -> None:
        """Note that an address serves."""
        identity, self.steady = sighting.identity, None
        self._born[address] = now - sighting.age if sighting.age else math.inf
        self._serving[address] = identity
        if identity == self.followed:
            self._followed_seen = now
        if identity != self._candidate:
            self._candidate = None
        if identity.moved_from(self.followed):
            self._follow(identity, "the cluster has moved to new addresses", now)
        elif identity.succeeds(self.followed):
            self._follow(identity, "the cluster was restored or recovered", now)

    def forget(self, address: str) -> None:
        """Note that an address doesn't serve."""
        self.steady = None
        self._serving.pop(address, None)

    def settle(self, now: float) -> None:
        """Follow another identity if the rules allow it. Call it only when all addresses have had time to answer."""
        self._conflict_since = min(self._conflict_since, now) if self._rivals() else math.inf
        identities = set(self._serving.values())
        if not identities:
            return
        if self.followed == NO_IDENTITY:
            if not self._rivals():
                self.followed, self._followed_seen = self._serving[self._newest()], now
            return
        if len(identities) > 1 or self.followed in identities:
            self._candidate = None
            return

        (only,) = identities
        if self._candidate is None:
            self._candidate, self._candidate_since = only, now
        if self._waited(now) >= SWITCH_AFTER:
            self._follow(only, f"nothing else has served for {SWITCH_AFTER} s", now)
        elif only != self._announced:
            self._announced = only
            self._warnings.append(self._why_not(now))

    def for_acquire(self, now: float) -> Route:
        """Return the route of an acquire or observation."""
        if rivals := self._rivals():
            first, second = (f"{address} (identity {self._serving[address]})" for address in rivals)
            problem = f"{first} and {second} are different clusters, and both would grant the same lock"
            is_lasting = self.followed == NO_IDENTITY or now - self._conflict_since >= CONFLICT_TIME
            message = f"{problem}: list only the nodes of one cluster"
            if is_lasting:
                return Route(code="not_cluster", message=message)
            return Route(code="other_cluster", message=message, is_conflict=True)
        if not self._serving:
            return Route(self._addresses)  # the request itself shows what is wrong
        if own := self.own():
            return Route(own)
        return Route(code="other_cluster", message=self._why_not(now), is_detour=True)

    def for_holder(self) -> Route:
        """Return the route of a renewal, release or cancel."""
        if own := self.own():
            return Route(own)
        strangers = [address for address, identity in self._serving.items() if self.is_stranger(identity)]
        unknown = [address for address in self._addresses if address not in self._serving]
        if strangers or unknown:
            return Route(strangers or unknown, is_detour=bool(self._serving))
        message = f"only another life of the cluster {self.followed} serves"
        return Route(code="other_cluster", message=message, is_detour=True)

    def is_stranger(self, identity: Identity) -> bool:
        """Report whether an identity is no life of the followed cluster, and so can tell a holder of its loss."""
        return identity.origin != self.followed.origin

    def own(self) -> list[str]:
        """Return the addresses at which the followed identity serves."""
        return [address for address, identity in self._serving.items() if identity == self.followed]

    def take_warnings(self) -> list[str]:
        warnings, self._warnings = self._warnings, []
        return warnings

    def _follow(self, identity: Identity, reason: str, now: float) -> None:
        self._warnings.append(f"following the identity {identity} instead of {self.followed}: {reason}")
        self.followed, self._candidate, self._announced = identity, None, None
        self._followed_seen, self._conflict_since = now, math.inf

    def _waited(self, now: float) -> float:
        """Return how much of the wait for the candidate is over.

        The age of another origin counts, as far as the followed identity was not seen meanwhile. That absence alone
        proves nothing, because other clients may have renewed their locks while this one was idle.
        Most addresses must lead there, or one wrong address would win whenever the others are slow or electing.
        """
        if self._candidate is None:
            return 0
        is_other_origin = self._candidate != NO_IDENTITY and self.is_stranger(self._candidate)
        listed = set(self._addresses)
        has_majority = 2 * len(listed & self._serving.keys()) > len(listed)
        age_counts = is_other_origin and has_majority
        born = min(self._born[address] for address in self._serving) if age_counts else math.inf
        return now - min(self._candidate_since, max(born, self._followed_seen))

    def _newest(self) -> str:
        return max(
            self._serving, key=lambda address: (self._serving[address].origin, self._serving[address].generation)
        )

    def _rivals(self) -> tuple[str, str] | None:
        pairs = itertools.combinations(sorted(self._serving), 2)
        return next(((a, b) for a, b in pairs if self._serving[a].rivals(self._serving[b])), None)

    def _why_not(self, now: float) -> str:
        address = self._newest()
        return (
            f"{address} has the identity {self._serving[address]}, but this client follows {self.followed}: "
            "the server has lost its data or is another cluster, so earlier holders may still work; "
            f"this client uses it in {math.ceil(SWITCH_AFTER - self._waited(now))} s if nothing else serves"
        )
