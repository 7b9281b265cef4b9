"""The forms of a hold: with, async with and the decorator."""

import dataclasses
import functools
import inspect
import logging
import sys
import threading
import weakref
from collections.abc import Callable, Coroutine, Sequence
from datetime import datetime
from typing import TYPE_CHECKING, Any, NoReturn, ParamSpec, TypeVar, cast, overload

from . import _abandoned, _exit, _generators, _kept, _nesting
from ._calls import KeyFunction, check_complete, keys_of_call, with_arguments
from ._errors import AlreadyDone, Error, Held, LockLost, Paused, Stopped
from ._lock import Lock
from ._options import Options
from ._outcome import Ending
from ._source import Source
from ._stopper import Stopper
from ._tenure import Tenure
from ._threads import is_main_thread

log = logging.getLogger("ticketing_locks")

P = ParamSpec("P")
R = TypeVar("R")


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
    """The result of `Locks.hold`. Use it in one `with` or `async with` statement, or as a decorator."""

    def __init__(
        self,
        new_tenure: Callable[[Options, Sequence[str], Source], Tenure],
        options: Options,
        keys: Sequence[str] | KeyFunction,
        source: Source,
        due: Callable[..., datetime] | None = None,
    ) -> None:
        self._new_tenure, self._options, self._keys, self._due = new_tenure, options, keys, due
        self._source = source
        self._used = threading.Lock()
        self._exits: dict[int, weakref.ref[Any]] = {}

    def __reduce__(self) -> NoReturn:
        raise TypeError("cannot pickle or copy a Hold: pass the Locks and the key, and call hold() there")

    def _tenure_of(self, keys: Sequence[str]) -> Tenure:
        return self._new_tenure(self._options, keys, self._source)

    def _for_election(self) -> "Hold":
        """Return a new hold for one campaign."""
        return Hold(self._new_tenure, dataclasses.replace(self._options, is_election=True), self._keys, self._source)

    def _prepare(self) -> Tenure:
        if callable(self._keys):
            raise TypeError("a key function needs the arguments of a call: use this hold as a decorator")
        if self._due:
            raise TypeError("a function as scheduled_at needs the arguments of a call: use this hold as a decorator")
        if not self._used.acquire(blocking=False):
            raise RuntimeError("this hold was already used: call hold() for each block")
        self._tenure = self._tenure_of(self._keys)
        return self._tenure

    def _report(self, error: BaseException | None, check: Callable[[Exception | None], None]) -> None:
        """Let `check` raise the hold's result, unless the block is interrupted or already knows of a loss."""
        if isinstance(error, LockLost) and not isinstance(error, Stopped):
            return
        if error is None or isinstance(error, Exception):
            check(error)

    def _begin_block(self) -> None:
        if self._tenure.task_id:
            _abandoned.watch_calls()
        can_exit_in_job = self._options.is_job and is_main_thread()
        self._earlier_threads = _exit.program_threads() if can_exit_in_job else None
        self._entry = _nesting.enter(self._tenure)

    def _outlast_block(self, ending: Ending, error: BaseException | None) -> bool:
        """Report whether the lock stays held for work that the block has left running."""
        tenure = self._tenure
        if tenure.lease.inherited():
            return False
        ends = _abandoned.running_calls(tenure, ending.broken_off) if tenure.task_id else []
        event = "a cancelled call in a thread or process has returned"
        is_exit = isinstance(error, SystemExit | KeyboardInterrupt)
        threads = self._threads_of_job(ending) if is_exit else None
        if threads:
            ends.append(_exit.end_of_threads(threads, patience=tenure.lease.length))
            event = f"the job's threads have ended: {', '.join(sorted(thread.name for thread in threads))}"
        if ends:
            tenure.finish_after(ends, ending)
            log.warning("lock %r stays held until %s", tenure.keys[0], event)
        return bool(ends)

    def _threads_of_job(self, ending: Ending) -> set[threading.Thread]:
        """Return the threads that may go on with a job's work while the program exits."""
        is_complete = ending.succeeded and not self._options.is_election
        if self._earlier_threads is None or is_complete:
            return set()
        threads = (_exit.program_threads() - self._earlier_threads) | _abandoned.busy_pool_workers()
        if self._options.is_election:  # a daemon thread would turn each hand-over into an expiry
            return {thread for thread in threads if not thread.daemon}
        return threads

    def __enter__(self) -> Lock:
        tenure = self._prepare()
        if (statement := self._exits.get(threading.get_ident())) and statement():
            # Not when the interpreter exits: a daemon thread may still be working then.
            weakref.finalize(statement(), tenure.end_unless_postponed).atexit = False
        try:
            tokens = _nesting.check(tenure, blocks_thread=True)
            _kept.take_back(tenure, in_task=bool(tenure.task_id))
            lock = tenure.lock or tenure.acquire(*tokens)
            self._begin_block()
            return lock
        except BaseException:
            tenure.finish()
            raise

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        try:
            _nesting.leave(self._tenure, self._entry, error)
            ending = self._tenure.ending(error)
            is_postponed = self._outlast_block(ending, error) or _kept.keep(self._tenure, ending)
        except BaseException:  # from a signal handler; the lock would be renewed for ever
            self._tenure.end_unless_postponed()
            raise
        if is_postponed:
            self._report(error, functools.partial(self._tenure.check_work, ending))
        else:
            self._tenure.finish(ending)
            self._report(error, self._tenure.check_result)

    if not TYPE_CHECKING:
        __exit__ = _WatchedExit(__exit__)

    async def __aenter__(self) -> Lock:
        tenure, generator = self._prepare(), _generators.owning_generator(sys._getframe(1))
        try:
            tokens = _nesting.check(tenure, blocks_thread=False)
            _kept.take_back(tenure, in_task=True)
            lock = tenure.lock or await tenure.acquire_async(*tokens)
            self._stopper = Stopper(tenure.lease, lock, generator)
            self._begin_block()
            return lock
        except GeneratorExit:  # a coroutine that is being closed can't wait
            tenure.end()
            raise
        except BaseException:
            await tenure.finish_async()
            raise

    async def __aexit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        try:
            _nesting.leave(self._tenure, self._entry, error)
            ending = self._tenure.ending(error, self._stopper.told_to_stop())
            is_postponed = self._outlast_block(ending, error)
            if not is_postponed:
                self._tenure.end_work(ending)
        except BaseException:  # from a signal handler; the lock would be renewed for ever
            self._tenure.end_unless_postponed()
            raise
        error = self._stopper.close(error)
        if is_postponed:
            self._report(error, functools.partial(self._tenure.check_work, ending))
        elif isinstance(error, GeneratorExit):
            self._tenure.end()
        else:
            await self._tenure.finish_async()
            self._report(error, self._tenure.check_result)

    def __call__(self, function: Callable[P, R]) -> Callable[P, R]:
        """Hold the lock during each call of a function or coroutine function."""
        return self._decorate(function, self._options, Hold._raising)

    @overload
    def or_skip(self, function: Callable[P, Coroutine[Any, Any, R]]) -> Callable[P, Coroutine[Any, Any, R | None]]: ...

    @overload
    def or_skip(self, function: Callable[P, R]) -> Callable[P, R | None]: ...

    def or_skip(self, function: Callable[P, Any]) -> Callable[P, Any]:
        """Decorate a function so that it holds the lock, and returns None if the work can be skipped.

        The call returns None instead of raising `Held`, `Paused` or `AlreadyDone` for this lock. It still raises every
        other exception, including those of locks that the function acquires itself.
        """
        return self._decorate(function, self._options, Hold._skipping)

    @overload
    def for_scheduler(
        self, function: Callable[P, Coroutine[Any, Any, R]]
    ) -> Callable[P, Coroutine[Any, Any, R | None]]: ...

    @overload
    def for_scheduler(self, function: Callable[P, R]) -> Callable[P, R | None]: ...

    def for_scheduler(self, function: Callable[P, Any]) -> Callable[P, Any]:
        """Decorate a job that a scheduler calls, so that an error never ends the schedule.

        The hold must say what keeps other hosts from repeating a run: `schedule`, `once_per`, `cooldown` or `minimum`.
        With only the last two, `wait` defaults to 0. To run the job in each call on each host, pass `every_call=True`
        instead. Without one of these, this method raises ValueError.

        If the job is held, paused or already done, or if any other `Exception` occurs, the call logs that and returns
        None. It stops waiting for the lock just before the job's next scheduled time or period, and when the program
        exits. Work that has already started may finish, so allow for it in gunicorn's --graceful-timeout.

        The program counts as exiting once its main thread has ended, even if other threads keep it alive. A waiting
        job then gives up within about a second, or 5 seconds during an outage. It still delays the exit if the main
        thread waits for it, as `asyncio.run` does for threads, and RQ or a process pool for workers. Use an async job
        or a `wait` limit there.
        """
        return self._decorate(function, self._options.of_scheduler(), Hold._logging)

    # Each of these reports whether a decorated call returns None instead of raising an exception.

    def _raising(self, error: Exception) -> bool:
        return False

    def _skipping(self, error: Exception) -> bool:
        is_own_skip = isinstance(error, Held | AlreadyDone) and not self._has_run()
        if is_own_skip:
            log.info("skipped: %s", error)
        return is_own_skip

    def _logging(self, error: Exception) -> bool:
        key = cast(Sequence[str], self._keys)[0]
        is_routine = isinstance(error, Held) and self._options.wait == 0
        if self._has_run():
            log.error("lock %r: the job ended with an error: %s", key, error, exc_info=error)
        elif is_routine or isinstance(error, Paused | AlreadyDone):  # the claim has warned of a pause or a doubt
            log.info("skipped: %s", error)
        else:
            log.warning("lock %r: the job did not run: %s", key, error.message if isinstance(error, Error) else error)
        return True

    def _has_run(self) -> bool:
        return hasattr(self, "_tenure") and self._tenure.lock is not None

    def _decorate(
        self, function: Callable[P, R], options: Options, handle: Callable[["Hold", Exception], bool]
    ) -> Callable[P, R]:
        if not callable(function):  # after a bare @locks.hold, each call of the job arrives here and would do nothing
            raise TypeError(f'cannot decorate {type(function).__name__}: write @locks.hold("key") above a function')
        inner = inspect.unwrap(function)
        if inspect.isgeneratorfunction(inner) or inspect.isasyncgenfunction(inner):
            raise TypeError(
                "a generator would run after the release: use a with block inside it, "
                "and call lock.check() after each yield"
            )
        keys = keys_of_call(self._keys, function)
        due = with_arguments(self._due, function) if self._due else None

        def hold_for(args: tuple[Any, ...], kwargs: dict[str, Any]) -> Hold:
            own_options = options.due_at(due(args, kwargs)) if due else options
            return Hold(self._new_tenure, own_options, keys(args, kwargs), self._source)

        def handles(hold: Hold | None, error: Exception) -> bool:
            if hold:
                return handle(hold, error)
            if options.for_scheduler:  # the function for the key or for scheduled_at has failed
                log.error("the job %r did not run: %s", getattr(inner, "__name__", inner), error, exc_info=error)
            return options.for_scheduler

        def call(*args: P.args, **kwargs: P.kwargs) -> Any:
            hold = None
            try:
                hold = hold_for(args, kwargs)
                with hold:
                    result = function(*args, **kwargs)
                    check_complete(result)
                    return result
            except Exception as error:
                is_handled = handles(hold, error)
                if not is_handled:
                    raise

        async def call_async(*args: P.args, **kwargs: P.kwargs) -> Any:
            hold = None
            try:
                hold = hold_for(args, kwargs)
                async with hold:
                    result = await cast(Any, function(*args, **kwargs))
                    check_complete(result)
                    return result
            except Exception as error:
                is_handled = handles(hold, error)
                if not is_handled:
                    raise

        wrapper = cast(Callable[P, R], call_async if inspect.iscoroutinefunction(function) else call)
        return functools.wraps(function)(wrapper)
