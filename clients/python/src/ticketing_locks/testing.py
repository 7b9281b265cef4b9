"""A fake server for unit tests. With pytest, the fixture `fake_locks` gives each test its own `FakeServer`."""

import itertools
import math
import threading
import time
from collections.abc import Hashable
from dataclasses import dataclass, field
from datetime import datetime, timedelta, timezone
from typing import Any

from . import _client
from ._answer import Answer
from ._config import Config
from ._input import parse_duration
from ._lease import Lease, Stop
from ._options import MAX_SLOTS
from ._trace import Headers
from ._transport import Breaker, Request, Transport
from ._values import DAY, Duration, checked_key, now, seconds

__all__ = ["FakeServer"]

_STEP = 0.02  # the longest wait of one request, in seconds; its caller may have given up


@dataclass
class _Grant:
    token: int
    name: str
    note: str
    slots: int = 1
    claim: str = ""
    periodic: bool = False
    minimum_end: float = 0
    stoppable: bool = False
    lease: Lease | None = None
    since: float = field(default_factory=now)

    def has_expired(self, key: str) -> bool:
        """Only a lost lock's lease runs out, because its release may never come."""
        return self.lease is not None and bool(self.lease.loss()) and self.lease.left(key) <= 0


@dataclass
class _Key:
    grants: list[_Grant] = field(default_factory=list)
    outcomes: list[str] = field(default_factory=list)
    outputs: list[str] = field(default_factory=list)
    pause: dict[str, str] = field(default_factory=dict)  # the fields of an answer
    pause_end: float = 0
    done: bool = False
    cooldown_end: float = 0
    version: int = 0


class FakeServer:
    """An in-memory lock server for unit tests.

    Inside its `with` block, every `Locks` object in the process uses the fake, including those that already exist. Its
    locks exclude each other as real ones do, but waiters get them in no particular order. A lease expires only if its
    lock is lost, as at its `maximum`. A job that has succeeded is skipped until you call `next_period`.
    """

    def __init__(self) -> None:
        self._keys: dict[str, _Key] = {}
        self._leases: list[Lease] = []
        self._tokens = itertools.count(time.time_ns() // 1000)  # a fence's table can outlive a test
        self._changed = threading.Condition()

    def __enter__(self) -> "FakeServer":
        _client.fakes.append(self._transport)
        return self

    def __exit__(self, *error: object) -> None:
        _client.fakes.remove(self._transport)

    def lose(self, key: str) -> None:
        """Make the holders of a key lose their lock. They can see the loss by the time this call returns."""
        with self._changed:
            leases = self._leases_of(key)
            if not leases:
                raise LookupError(f"cannot take {key!r} away: the code under test doesn't hold it")
            for lease in leases:
                lease.lose(key, "the test took it away")
            self._set_grants(key, [])

    def stop(self, key: str, *, by: str = "an operator", reason: str = "a test") -> None:
        """Ask the holders of a key to stop, as an admin would. They can see the request when this call returns."""
        with self._changed:
            leases = self._leases_of(key)
            if not leases:
                raise LookupError(f"cannot stop {key!r}: the code under test doesn't hold it")
            if not all(grant.stoppable for grant in self._key(key).grants):
                raise ValueError(f"cannot stop {key!r}: its holder is not stoppable")
            for lease in leases:
                lease.ask_to_stop(Stop(key, by, reason))

    def pause(self, key: str, duration: Duration = 3600, *, by: str = "an operator", reason: str = "a test") -> None:
        """Pause a job for `duration`, or until you call `resume`. A run that is in progress continues."""
        length = seconds("duration", duration, 0, 400 * DAY)
        until = datetime.now(timezone.utc) + timedelta(seconds=length)
        with self._changed:
            state = self._key(checked_key(key))
            state.pause = {"paused_until": until.isoformat(), "by": by, "reason": reason}
            state.pause_end = now() + length

    def resume(self, key: str) -> None:
        """End the pause of a job."""
        with self._changed:
            self._key(key).pause_end = 0
            self._changed.notify_all()

    def occupy(self, key: str, *, name: str = "another client", note: str = "") -> None:
        """Simulate another client that holds the lock, until you call `free`. The lock must be free."""
        with self._changed:
            if self._key(checked_key(key)).grants:
                raise ValueError(f"cannot occupy {key!r}: it is held; call lose or free first")
            self._set_grants(key, [_Grant(next(self._tokens), name, note)])

    def free(self, key: str) -> None:
        """Release a lock that `occupy` has acquired."""
        with self._changed:
            self._set_grants(key, [grant for grant in self._key(key).grants if grant.claim])

    def next_period(self) -> None:
        """Move every job on to its next scheduled time or period, and end all cooldowns and minimums."""
        with self._changed:
            for state in self._keys.values():
                state.done, state.cooldown_end = False, 0
            self._changed.notify_all()

    def outcomes(self, key: str) -> list[str]:
        """Return the outcomes that the runs of a job have reported, the oldest first."""
        with self._changed:
            return self._key(key).outcomes.copy()

    def outputs(self, key: str) -> list[str]:
        """Return the tracebacks that runs with `keep_output` have sent, the oldest first."""
        with self._changed:
            return self._key(key).outputs.copy()

    def _leases_of(self, key: str) -> list[Lease]:
        return [lease for lease in self._leases if lease.has(key) and not lease.ended]

    def _transport(self, config: Config) -> Transport:
        return _FakeTransport(config, self)

    def _follow(self, lease: Lease) -> None:
        with self._changed:
            self._leases = [*(other for other in self._leases if not other.ended), lease]

    def _key(self, key: str) -> _Key:
        """Return a key's state, after dropping its expired grants."""
        state = self._keys.setdefault(key, _Key())
        current = [grant for grant in state.grants if not grant.has_expired(key)]
        if len(current) < len(state.grants):
            state.grants, state.version = current, state.version + 1
        return state

    def _set_grants(self, key: str, grants: list[_Grant]) -> None:
        state = self._key(key)
        state.grants, state.version = grants, state.version + 1
        self._changed.notify_all()

    def _answer(self, op: str, body: dict[str, Any], lease: Lease | None) -> Answer:
        if op == "renew":
            return _renew(body)
        with self._changed:
            state = self._key(body["key"])
            if op == "acquire":
                return self._acquire(state, body, lease)
            if op == "holders":
                return self._holders(state, body)
            if op == "cancel":
                self._set_grants(body["key"], [grant for grant in state.grants if grant.claim != body["claim"]])
                return Answer("ok", "ok")
            return self._release(state, body)

    def _acquire(self, state: _Key, body: dict[str, Any], lease: Lease | None) -> Answer:
        slots = MAX_SLOTS if body.get("shared") else body.get("slots", 1)
        periodic, wait = "zone" in body, _seconds(body, "wait")

        def is_free() -> bool:
            limit = min([slots, *(grant.slots for grant in state.grants)])
            return len(state.grants) < limit and now() >= max(state.cooldown_end, state.pause_end)

        self._changed.wait_for(is_free, min(wait, _STEP))
        if periodic and state.done and not body.get("again"):
            return Answer("done", "the job has already succeeded in this period")
        pause = state.pause if now() < state.pause_end else {}
        blocked = bool(pause) or not is_free()
        skips = pause and body.get("skip_paused")
        if blocked and wait > _STEP and not skips:
            return Answer("waiting", "the claim still waits", pause)
        if blocked:
            cooldown = math.ceil(max(0, state.cooldown_end - now()) * 1000)
            held = Answer("held", "the key stayed locked for the entire wait", {"cooldown_ms": cooldown, **pause})
            if state.grants and not pause:
                _name_holder(held, state.grants)
            return held

        token, minimum_end = next(self._tokens), now() + _seconds(body, "minimum")
        grant = _Grant(token, body["name"], body.get("note", ""), slots, body["claim"], periodic, minimum_end)
        grant.stoppable, grant.lease = "stoppable" in body, lease
        self._set_grants(body["key"], [*state.grants, grant])
        fields = {"token": token, "exclusive": slots == 1, "durable": True}
        if "schedule" in body:
            fields["tick"] = body.get("scheduled_at") or body["started_at"]
        return Answer("ok", "ok", fields, now() + _seconds(body, "lease"))

    def _release(self, state: _Key, body: dict[str, Any]) -> Answer:
        if "outcome" in body:
            state.outcomes.append(body["outcome"])
        if "output" in body:
            state.outputs.append(body["output"])
        grant = next((grant for grant in state.grants if str(grant.token) == body["token"]), None)
        if not grant:
            return Answer("not_current", "the test took it away")
        state.done |= grant.periodic and body["outcome"] in ("succeeded", "cut_short")
        state.cooldown_end = max(grant.minimum_end, now() + _seconds(body, "cooldown"))
        self._set_grants(body["key"], [other for other in state.grants if other is not grant])
        return Answer("ok", "ok")

    def _holders(self, state: _Key, body: dict[str, Any]) -> Answer:
        self._changed.wait_for(lambda: state.version != body.get("version"), _STEP)
        holders = [{"token": grant.token, "name": grant.name, "note": grant.note} for grant in state.grants]
        return Answer("ok", "ok", {"version": state.version, "count": len(holders), "holders": holders})


def _name_holder(held: Answer, grants: list[_Grant]) -> None:
    """Add the oldest among the holders with the fewest slots to an answer."""
    grant = min(grants, key=lambda grant: grant.slots)
    age = max(int((now() - grant.since) * 1000), 1)
    held.body |= {"holder": grant.name, "holder_note": grant.note, "held_ms": age, "holder_count": len(grants)}
    who = repr(grant.name) if grant.name else "a client without a name"
    others = f", and is one of {len(grants)} holders" if len(grants) > 1 else ""
    held.message += f": {who} has held it for {age / 1000:g}s{others}"
    if grant.note:
        held.message += f"; its note is {grant.note!r}"


def _renew(body: dict[str, Any]) -> Answer:
    """Answer a lone renewal or a batch. A renewal never fails."""
    if "locks" in body:
        return Answer("ok", "ok", parts=tuple(map(_renew, body["locks"])))
    return Answer("ok", "ok", valid_until=now() + _seconds(body, "lease"))


def _seconds(body: dict[str, Any], name: str) -> float:
    return parse_duration(name, body.get(name, "0s"))


class _FakeTransport(Transport):
    def __init__(self, config: Config, server: FakeServer) -> None:
        super().__init__(config)
        self.server = server
        self.lease: Lease | None = None  # each call has its own transport

    @property
    def client(self) -> Hashable:
        return self.config, self.server

    def request(self, op: str, breaker: Breaker | None = None, headers: Headers | None = None) -> Request:
        return _FakeRequest(self, op, breaker or Breaker(), headers)

    def takes_batches(self, op: str) -> bool:
        return False

    def shares_servers(self, other: Transport) -> bool:
        return isinstance(other, _FakeTransport) and other.server is self.server

    def new_lease(self, length: float) -> Lease:
        self.lease = super().new_lease(length)
        self.server._follow(self.lease)
        return self.lease


class _FakeRequest(Request):
    _transport: _FakeTransport

    def post(self, body: dict[str, Any], *, hold: float = 0, limit: float = 0) -> None:
        """Post nothing, because this server has no connections."""

    def _attempt(self, body: dict[str, Any], hold: float, timeout: float, limit: float) -> Answer:
        return self._transport.server._answer(self._op, body, self._transport.lease)
