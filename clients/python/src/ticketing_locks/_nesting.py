"""The locks that a caller already holds, and the waits that they make endless."""

import asyncio
import re
import threading
import weakref
from contextvars import Context, ContextVar, Token

from ._errors import Nested
from ._input import variable
from ._lock import Lock
from ._tenure import NOT_REENTRANT, Tenure

MAX_TOKEN = 2**64 - 1

Entry = Token[tuple[Tenure, ...]]

# Ended holds can remain here, because a block can end in another context than it began in.
_entered: ContextVar[tuple[Tenure, ...]] = ContextVar("ticketing_locks", default=())

# The holds that can't end while their event loop is blocked. Only the loop's own thread adds to its set.
_on_loop: weakref.WeakKeyDictionary[asyncio.AbstractEventLoop, set[weakref.ref[Tenure]]] = weakref.WeakKeyDictionary()


def enclosing() -> list[Tenure]:
    """Return the holds whose blocks the caller is in, or was started in."""
    entered = _entered.get()
    return [tenure for tenure in entered if not tenure.has_ended] if entered else []


def current_lock() -> Lock:
    """Return the lock of the innermost enclosing `hold`, for example inside a decorated function.

    Raises LookupError if the caller doesn't hold a lock.
    """
    for tenure in reversed(_entered.get()):
        if tenure.left_context:  # the lock of an outer block would tell this work that it may go on
            raise LookupError(f"this thread or task was started under the lock {tenure.keys[0]!r}, which has ended")
        if tenure.lock and not tenure.has_ended:
            return tenure.lock
    raise LookupError(
        "this thread or task holds no lock; a new thread, or the endpoint of a def dependency, doesn't inherit one: "
        "pass the Lock to it"
    )


def is_inside(context: Context, tenure: Tenure) -> bool:
    """Report whether a context was copied in a hold's block."""
    return tenure in context.get(_entered, ())


def enter(tenure: Tenure) -> Entry:
    return _entered.set((*enclosing(), tenure))


def leave(tenure: Tenure, entry: Entry, error: BaseException | None) -> None:
    """Remove a hold from the context in which its block began. The threads and tasks that it started keep it."""
    if isinstance(error, GeneratorExit):  # the garbage collector can close a generator in the middle of any code
        return
    entered = _entered.get()
    others = () if entered == (tenure,) else tuple(other for other in entered if other is not tenure)
    try:
        _entered.reset(entry)
    except (ValueError, RuntimeError):  # the block began in another context, or has already ended
        return
    if _entered.get() != others:
        _entered.set(others)
    tenure.left_context = True


def check(tenure: Tenure, blocks_thread: bool) -> tuple[list[int], list[int]]:
    """Raise Nested if the caller would wait for itself, and note the enclosing holds that can end its wait.

    Return the tokens that it keeps while it waits, and the tokens of the processes that started this one.
    """
    tenure.thread_id = threading.get_ident()
    loop = _running_loop()
    if loop:
        task = asyncio.current_task(loop)
        tenure.task_id = id(task) if task else 0  # a reference would keep an abandoned task, and its lock, alive
        _check_loop(tenure, loop, blocks_thread)
    holding = _tokens_of_run()
    ancestors = holding.copy()
    for outer in enclosing():
        if outer.options.stop_breaks_off and not outer.lease.stop_seen:  # work that knows may need locks to clean up
            tenure.outer_leases.append(outer.lease)
        if not outer.lock or not outer.transport.shares_servers(tenure.transport):
            continue
        if outer.lease.inherited():
            # A forked worker may try its parent's key. A script may not try that of its run: it would skip its job.
            if tenure.options.wait:
                ancestors += outer.lock.tokens.values()
        elif not outer.lease.over():
            common_keys = set(outer.keys).intersection(tenure.keys)
            if not common_keys:
                holding += outer.lock.tokens.values()
            elif _runs_inside(tenure, outer):
                raise Nested(min(common_keys), NOT_REENTRANT)
            else:  # with its tokens, the server would report a deadlock
                tenure.parent_leases.append(outer.lease)
    return holding, ancestors


def _runs_inside(inner: Tenure, outer: Tenure) -> bool:
    """Report whether the outer block can't end first, because it is in the same task, or runs that task's loop."""
    return outer.thread_id == inner.thread_id and outer.task_id in (0, inner.task_id)


def _running_loop() -> asyncio.AbstractEventLoop | None:
    try:
        return asyncio.get_running_loop()
    except RuntimeError:
        return None


def _check_loop(tenure: Tenure, loop: asyncio.AbstractEventLoop, blocks_thread: bool) -> None:
    neighbours = _on_loop.get(loop)
    if neighbours is None:
        neighbours = _on_loop[loop] = set()
    if blocks_thread and tenure.options.wait:
        alive = filter(None, [reference() for reference in neighbours.copy()])
        active = [other for other in alive if other.transport.shares_servers(tenure.transport)]
        for key in tenure.keys:
            # A waiter counts too: it gets the lock first, and then can't run.
            slots = [other.options.slots for other in active if key in other.keys and not other.lease.over()]
            if slots and len(slots) >= min(tenure.options.slots, *slots):
                problem = "a task of this thread holds or awaits it, and can't run while the thread waits"
                raise Nested(key, f"{problem}: use async with, or asyncio.to_thread")
    neighbours.add(weakref.ref(tenure, neighbours.discard))


def _tokens_of_run() -> list[int]:
    """Return the tokens of the enclosing `ticketing run` commands. Malformed ones are skipped."""
    listed = variable("TICKETING_HOLDING")
    if not listed:
        return []
    texts = [text for text in listed.split(",") if re.fullmatch("[0-9]{1,20}", text)]
    return [int(text) for text in texts if 0 < int(text) <= MAX_TOKEN]
