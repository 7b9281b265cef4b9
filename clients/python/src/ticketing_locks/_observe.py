"""Who holds a key: one look, or a stream of changes."""

import dataclasses
import random
import time
from collections.abc import AsyncIterator, Iterator
from dataclasses import dataclass
from typing import Any

from ._answer import TEMPORARY, Answer
from ._errors import Rejected, Unavailable
from ._fetcher import Fetcher
from ._nodes import pools
from ._transport import ANSWER_TIMEOUT, Breaker, Request, Transport
from ._values import millis, now

MAX_POLL = 5  # seconds; an observer notices a silent server after this time


@dataclass(frozen=True)
class Holder:
    """A client that holds a lock, with its fencing token, its name and the `note` that it passed to `hold`."""

    token: int
    name: str
    note: str


@dataclass(frozen=True)
class Observation:
    """The holders of a lock at one moment. They may have changed by the time you look."""

    holders: tuple[Holder, ...]
    """The holders of the lock. If there are more than 64, these are the oldest 64."""
    count: int
    """The total number of holders, including any that `holders` leaves out."""
    cut_off: Unavailable | None = None
    """Set if no server answers. The other fields then repeat the last known state, which may be outdated."""


def parse_observation(fields: dict[str, Any]) -> Observation:
    holders = tuple(Holder(int(holder["token"]), holder["name"], holder["note"]) for holder in fields["holders"])
    return Observation(holders, fields["count"])


def look(transport: Transport, key: str) -> Observation:
    deadline = now() + ANSWER_TIMEOUT
    with transport.request("holders") as request:
        request.wait_end = deadline
        while True:
            answer = request.send({"key": key})
            if answer.code == "ok":
                return parse_observation(answer.body)
            _check_curable(key, request, answer)
            if now() >= deadline:
                raise answer.give_up(key)
            time.sleep(request.pause(1))


def _check_curable(key: str, request: Request, answer: Answer) -> None:
    refusal = request.refusal() if answer.code in TEMPORARY else answer
    if refusal:
        raise Rejected(key, refusal.message, refusal.code)


class Observer:
    """The result of `Locks.observe`. Each `for` or `async for` over it begins with the current state."""

    def __init__(self, transport: Transport, key: str) -> None:
        self._transport, self._key = transport, key

    def __iter__(self) -> Iterator[Observation]:
        return self._changes(Breaker())

    async def __aiter__(self) -> AsyncIterator[Observation]:
        breaker = Breaker()
        fetcher = Fetcher(f"observe {self._key}", self._changes(breaker))
        try:
            while True:
                yield await fetcher.fetch()
        finally:
            breaker.trip()
            fetcher.close()

    def _changes(self, breaker: Breaker) -> Iterator[Observation]:
        key, poll = self._key, min(self._transport.config.poll, MAX_POLL)
        state, version = Observation((), 0), None
        wait = False  # only while the last request has shown the current state
        with pools.get().room_for_observer(), self._transport.request("holders", breaker) as request:
            while not breaker.tripped:
                body = {"key": key, "version": version, "wait": millis(poll)} if wait else {"key": key}
                answer = request.send(body, hold=poll if wait else 0)
                wait = answer.code == "ok"
                if answer.code == "ok":
                    if answer.body["version"] != version or state.cut_off:
                        state, version = parse_observation(answer.body), answer.body["version"]
                        yield state
                    continue

                _check_curable(key, request, answer)
                has_tried_all = request.failures >= request.round or request.was_held_back
                if has_tried_all and not state.cut_off:
                    state = dataclasses.replace(state, cut_off=Unavailable(key, answer.message, answer.code))
                    yield state
                crowded = answer.body.get("reason") == "crowded"
                time.sleep(random.uniform(1, 2) if crowded else request.pause(1))
