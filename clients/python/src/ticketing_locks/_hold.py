"""The forms of a hold: with, async with and the decorator."""

import asyncio
import functools
import inspect
import sys
import threading
import weakref
from collections.abc import Callable
from contextvars import ContextVar
from typing import TYPE_CHECKING, Any, ParamSpec, TypeVar, cast

from ._claim import Claim
from ._errors import LockLost, Nested
from ._lock import Lock

P = ParamSpec("P")
R = TypeVar("R")

MAX_HOLDING = 16

# Ended claims are filtered out, not reset, because a block can end in another context than it began in.
_claims: ContextVar[tuple[Claim, ...]] = ContextVar("ticketing_locks", default=())


def _enclosing() -> list[Claim]:
    return [claim for claim in _claims.get() if not claim.lease.ended]


def current_lock() -> Lock:
    """Return the lock of the innermost hold, for example in a decorated function."""
    for claim in reversed(_enclosing()):
        if claim.lock:
            return claim.lock
    raise LookupError("this thread or task holds no lock")


class _WatchedExit:
    """Makes the end of a with statement visible even if __exit__ never runs.

    A signal handler can raise before the first line of __exit__, and the lock would be renewed for ever. But the
    statement fetches __exit__ before it calls __enter__, and drops it when it ends. A finalizer sees that.
    """

    def __init__(self, method: Callable[..., None]) -> None:
        self._method = method

    def __get__(self, hold: "Hold | None", owner: object = None) -> Callable[..., None]:
        if hold is None:
            return self._method
        bound = functools.partial(self._method, hold)
        hold._exits[threading.get_ident()] = weakref.ref(bound)
        return bound


class Hold:
    """The result of `Locks.hold`. Use it for one block, or as a decorator."""

    def __init__(self, new_claim: Callable[[], Claim]) -> None:
        self._new_claim = new_claim
        self._used = threading.Lock()
        self._exits: dict[int, weakref.ref[Any]] = {}
        self._cancelled = False

    def _prepare(self) -> list[str]:
        """Create the claim, and return the tokens that the caller holds on the same servers."""
        if not self._used.acquire(blocking=False):
            raise RuntimeError("this hold was already used: call hold() for each block")
        claim = self._claim = self._new_claim()
        urls = set(claim.transport.config.urls)
        held = [c.lock for c in _enclosing() if c.lock and not c.lock.lost and urls & set(c.transport.config.urls)]
        if any(lock.key == claim.key for lock in held):
            raise Nested(claim.key, "locks are not reentrant: call the inner function directly, or use another key")
        return [str(lock.token) for lock in held[-MAX_HOLDING:]]

    def _accept(self) -> Lock:
        _claims.set((*_enclosing(), self._claim))
        return self._claim.accept()

    def _report(self, error: BaseException | None) -> None:
        if error is None or (isinstance(error, Exception) and not isinstance(error, LockLost)):
            self._claim.check_result()
        elif isinstance(error, SystemExit) and not error.code:
            self._claim.warn_of_exit()

    def __enter__(self) -> Lock:
        holding, claim = self._prepare(), self._claim
        if (statement := self._exits.get(threading.get_ident())) and statement():
            # Not when the interpreter exits: a daemon thread may still be working then.
            weakref.finalize(statement(), claim.end).atexit = False
        try:
            claim.start(holding)
            claim.lease.wait(claim.decided, claim.timeout)
            return self._accept()
        except BaseException:
            claim.finish()
            raise

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        self._claim.finish(error is None)
        self._report(error)

    if not TYPE_CHECKING:
        __exit__ = _WatchedExit(__exit__)

    async def __aenter__(self) -> Lock:
        self._task = cast("asyncio.Task[Any]", asyncio.current_task())
        self._cancels = self._task.cancelling() if sys.version_info >= (3, 11) else 0
        holding, claim = self._prepare(), self._claim
        try:
            claim.start(holding)
            await claim.lease.wait_async(claim.decided, claim.timeout)
            self._watcher = asyncio.create_task(self._cancel_on_loss())
            return self._accept()
        except GeneratorExit:  # a coroutine that is being closed can't wait
            claim.end()
            raise
        except BaseException:
            await claim.finish_async()
            raise

    async def _cancel_on_loss(self) -> None:
        lease = self._claim.lease
        await lease.wait_async(lease.over)
        if not lease.ended:
            self._cancelled = self._task.cancel()

    async def __aexit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        self._claim.end(error is None)
        if isinstance(error, GeneratorExit):
            return
        self._watcher.cancel()
        if self._cancelled:
            only_ours = sys.version_info < (3, 11) or self._task.uncancel() <= self._cancels
            if only_ours and isinstance(error, asyncio.CancelledError):
                error = None
        await self._claim.finish_async()
        self._report(error)

    def __call__(self, function: Callable[P, R]) -> Callable[P, R]:
        """Hold the lock during each call of a function or coroutine function."""

        def completed(result: R) -> R:
            if inspect.iscoroutine(result) or inspect.isgenerator(result) or inspect.isasyncgen(result):
                raise TypeError(f"{result!r} would run after the release: use a with block inside it")
            return result

        def call(*args: P.args, **kwargs: P.kwargs) -> R:
            with Hold(self._new_claim):
                return completed(function(*args, **kwargs))

        async def call_async(*args: P.args, **kwargs: P.kwargs) -> Any:
            async with Hold(self._new_claim):
                return completed(await cast(Any, function(*args, **kwargs)))

        inner = inspect.unwrap(function)
        if inspect.isgeneratorfunction(inner) or inspect.isasyncgenfunction(inner):
            raise TypeError("a generator would run after the release: use a with block inside it")
        wrapper = cast(Callable[P, R], call_async) if inspect.iscoroutinefunction(function) else call
        return functools.wraps(function)(wrapper)
