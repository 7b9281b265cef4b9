"""What the fence knows about a lock."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Protocol

from .._lock import Lock


class Grant(Protocol):
    """A lock that a fence can check, such as a `Lock` or the result of `detach`."""

    @property
    def key(self) -> str: ...
    @property
    def token(self) -> int: ...
    @property
    def exclusive(self) -> bool: ...
    @property
    def durable(self) -> bool: ...


@dataclass(frozen=True)
class Detached:
    key: str
    token: int
    exclusive: bool
    durable: bool
    others: tuple["Detached", ...] = ()  # the further keys of the hold


def detach(lock: Lock) -> Grant:
    """Return a lock's fencing tokens in a form that can be pickled, so that another process can pass them to a fence.

    That process can't tell whether the lock is still held, so its fence rejects the tokens only after a newer holder
    has written.
    """
    others = [lock.of(key) for key in lock.tokens if key != lock.key]
    parts = tuple(Detached(other.key, other.token, other.exclusive, other.durable) for other in others)
    return Detached(lock.key, lock.token, lock.exclusive, lock.durable, parts)


def accept(locks: Sequence[Grant], allow_in_memory: bool) -> list[Grant]:
    """Return a lock for each key, in the order of the keys, so that two transactions can't wait for each other."""
    locks = [part for lock in locks for part in _each_key(lock)]
    for lock in locks:
        if not lock.exclusive or not 0 < lock.token < 2**64:
            raise ValueError(f"cannot fence {lock.key!r}: it needs the token of an exclusive lock")
        if not lock.durable and not allow_in_memory:
            raise ValueError(
                f"cannot fence {lock.key!r}: after a restart, the server could grant a lock that is still in use; "
                "start it without --in-memory, or pass allow_in_memory=True to accept the risk"
            )
    by_key = {lock.key: lock for lock in locks}
    for lock in locks:
        if lock.token != by_key[lock.key].token:
            raise ValueError(f"cannot fence {lock.key!r}: the call has two tokens of this key")
    return [by_key[key] for key in sorted(by_key)]


def _each_key(lock: Grant) -> Sequence[Grant]:
    """Split a hold of several keys, because another holder may have taken over any one of them."""
    if isinstance(lock, Lock):
        return [lock.of(key) for key in lock.tokens]
    if isinstance(lock, Detached):
        return [lock, *lock.others]
    if not all(hasattr(lock, name) for name in ("key", "token", "exclusive", "durable")):
        raise TypeError(
            f"cannot fence a {type(lock).__name__}: pass the Lock, or give another process fence.detach(lock)"
        )
    return [lock]


def first_ended(locks: Sequence[Grant]) -> Lock | None:
    """Return a lock that the library knows is lost or released. A stop doesn't end a lock."""
    own = [lock for lock in locks if isinstance(lock, Lock)]
    for lock in own:
        lock._lease.warn_if_inherited(lock.key)
    return next((lock for lock in own if lock._work.known_end()), None)
