"""Who drives a claim: its caller for as long as nothing needs a wait, and otherwise a thread."""

import asyncio
import logging
import math
import threading
import types
from abc import ABC, abstractmethod
from collections.abc import Callable, Generator
from functools import partial

from ._answer import Answer
from ._http import Connection, wait_ready
from ._keeper import TICK, current_keeper
from ._lease import Lease
from ._threads import Thread
from ._transport import Request
from ._values import now

log = logging.getLogger("ticketing_locks")

# The keeper looks at a claim well before its first renewal, because starting a thread needs the GIL several times.
MAX_UNATTENDED = 1  # seconds
UNATTENDED_PART = 1 / 10  # of the lease


class Driver(ABC):
    """The caller posts a request on an idle connection, and takes its answer if that is the usual one.

    Each such step is optional. The thread's `_run` continues from any state, also from one in which a signal has
    interrupted a step. The keeper starts it when the caller asks for that, or when the claim is `due`. So neither a
    cancellation nor a blocked event loop can drop an answer or delay a renewal.

    While a claim only holds its key, it has no thread, and the caller may take steps again.
    """

    def __init__(self, key: str, lease: Lease) -> None:
        self.key, self._lease = key, lease
        self.error: Exception | None = None  # why it has no grant
        self._latest_start = self.due = latest_start(lease)
        self._keeper = current_keeper()
        self._mutex = threading.RLock()  # of the caller's steps; only in plain with blocks
        self._awaited: Request | None = None  # the posted request whose answer the caller reads
        self._has_begun = self._has_ended = False
        self._is_handed_over = False  # the caller takes no more steps
        self.is_handed_back = False  # the caller should take the step that had to wait for a turn
        self._lacks_thread = False
        self._is_driven = False  # a thread is in _run
        self._started: Thread | None = None  # the latest thread
        self._arrived: tuple[Thread, ...] = ()  # the threads that have begun to run
        self._thread: Thread | None = None  # the one that drives the claim

    @abstractmethod
    def _run(self) -> None:
        """Do what needs a wait, and then call `_rest` or `_end`."""

    @abstractmethod
    def is_holding(self) -> bool:
        """Report whether the claim has a lock that needs renewals."""

    @abstractmethod
    def is_freeing(self) -> bool:
        """Report whether it has a release or a cancel to send."""

    @abstractmethod
    def _keep_holding(self) -> bool:
        """Report whether the claim only holds its key. If so, have it renewed, and set when it is `due` again."""

    @abstractmethod
    def _take(self, answer: Answer) -> bool:
        """Use the answer to a posted request, or report that it needs the thread."""

    @abstractmethod
    def _line_up(self) -> bool:
        """Report whether the claim must wait without a thread, until `hand_over` is called or it is `due` again.

        It may also end a claim that has sent nothing.
        """

    @property
    def _has_thread(self) -> bool:
        is_on_its_way = self._started is not None and self._started not in self._arrived
        return is_on_its_way or self._is_driven

    @property
    def awaits_thread(self) -> bool:
        return self._is_handed_over and not self._has_thread

    @property
    def running(self) -> bool:
        return self._has_begun and not self._has_ended

    def _end(self) -> None:
        self._has_ended = True
        self._keeper.remove(self)

    # The caller.

    def _begin(self, is_task: bool) -> None:
        self._keeper.add(self, is_task)
        self._has_begun = True

    def _step(self, step: Callable[[], bool]) -> None:
        """Take a step unless the thread has taken over. A step that returns False needs the thread."""
        if self._lease.inherited():
            self._awaited = None
            return
        with self._mutex:
            if self._is_handed_over or self._has_ended:
                return
            is_enough = step()
        if not is_enough:
            self.hand_over()

    def _expect(self, request: Request) -> bool:
        """Report whether a request was posted, and let the caller read its answer."""
        attempt = request.awaited()
        if attempt:
            self._awaited = request
            if attempt.deadline < self.due:
                self._set_due(attempt.deadline)
        return attempt is not None

    def _read(self) -> bool:
        request = self._awaited
        if not request:
            return True
        answer = request.peek()
        if not answer:
            return request.awaited() is not None
        self._awaited, self.due = None, self._latest_start
        return self._take(answer)

    def _watch(self) -> Connection | None:
        """Return the connection for which the caller waits, if any. The caller must `unwatch` it."""
        if self._lease.inherited():
            return None
        with self._mutex:
            request = None if self._is_handed_over else self._awaited
            attempt = request.awaited() if request else None
            if not attempt:
                return None
            attempt.connection.is_watched = True
            return attempt.connection

    def collect(self, deadline: float) -> None:
        """Wait for the answer to a posted request, at the longest until the thread is due."""
        while self._awaited:
            left = min(deadline, self.due) - now()
            connection = self._watch() if left > 0 else None
            if not connection:
                return
            try:
                wait_ready([connection.socket], left)
            finally:
                connection.unwatch()
            self._step(self._read)

    async def collect_async(self) -> None:
        """Wait for the answer to a posted request. It needs no timer, because `take_over` ends the wait."""
        if self._awaited:  # in a busy loop, the answer arrives during one turn, and the selector is not needed
            await next_turn()
            self._step(self._read)
        while self._awaited:
            has_waited = await self._wait_readable(asyncio.get_running_loop())
            if not has_waited:
                return
            self._step(self._read)

    async def _wait_readable(self, loop: asyncio.AbstractEventLoop) -> bool:
        ready, connection = loop.create_future(), None
        wake = partial(loop.call_soon_threadsafe, _resolve, ready)
        self._lease.listeners.append(wake)
        try:
            connection = self._watch()
            if connection:
                await _readable(loop, connection.socket.fileno(), ready)
            return connection is not None
        except NotImplementedError:  # the default loop on Windows
            self.hand_over()
            return False
        finally:
            self._lease.listeners.remove(wake)
            if connection:
                connection.unwatch()

    def hand_over(self) -> None:
        """Ask for the thread. This never blocks, so a finalizer can call it."""
        if self._has_ended or self._has_thread:
            return
        self._is_handed_over = True
        self._set_due(0)

    def _set_due(self, due: float) -> None:
        self.due = due
        self._keeper.expect(self)

    # The keeper.

    def take_over(self) -> None:
        is_between_steps = self._mutex.acquire(blocking=False)
        if not is_between_steps:
            return
        try:
            needs_attention = self._review()
        finally:
            self._mutex.release()
        if not needs_attention:
            return

        if self._has_ended:  # a signal may have interrupted _end
            self._keeper.remove(self)
        elif not self._has_thread:
            self._start_thread()
        self.wake_caller()

    def _review(self) -> bool:
        """Set when the claim is `due` again, and report False if it can do without a thread until then."""
        if self._is_driven:
            self.due = math.inf
            return False
        is_unattended = not (self._has_ended or self._has_thread)
        try:
            is_holding = is_unattended and self._keep_holding()
        except RuntimeError as error:
            self.due = now() + TICK
            self._note_lack_of_thread(error)
            return False
        if is_holding:
            return False
        self._is_handed_over, self._awaited = True, None
        must_wait = is_unattended and self._line_up()
        if not must_wait:
            self.due = now() + TICK  # for the next attempt, unless a thread has arrived by then
        return not must_wait

    def _hand_back(self, until: float) -> None:
        """Let the caller take steps again. Only `_line_up` may call this, for a claim that hasn't sent anything."""
        self._latest_start = latest_start(self._lease)
        self.due = min(self._latest_start, until)
        self._is_handed_over, self.is_handed_back = False, True
        self.wake_caller()

    def wake_caller(self) -> None:
        self._lease.notify()

    def _start_thread(self) -> None:
        thread = Thread(self.key, lambda: self._drive(thread))
        try:
            thread.start()
            self._started = thread
        except RuntimeError as error:
            is_last_release = self._lease.ended and not threading.main_thread().is_alive()
            if is_last_release:  # an exiting interpreter may never start another thread, so the keeper is free
                self._drive(None)
            else:
                self._note_lack_of_thread(error)

    def _note_lack_of_thread(self, error: RuntimeError) -> None:
        """The interpreter exits, or has too many threads."""
        self._lease.obstacle = f"no thread for its requests: {error}"
        if not threading.main_thread().is_alive():  # a wait without a limit would block the exit for ever
            self.error = error
        if not self._lacks_thread:
            log.warning("lock %r: still trying: %s", self.key, self._lease.obstacle)
        self._lacks_thread = True

    # The thread.

    def _drive(self, thread: Thread | None) -> None:
        with self._mutex:
            # After a failure of the keeper, its successor may have started a second thread.
            is_needed = self._is_handed_over and not (self._is_driven or self._has_ended)
            if is_needed:
                self._is_driven, self._thread, self.due = True, thread, math.inf
            if thread:
                self._arrived += (thread,)
        if is_needed:
            self._run()

    def _expect_thread_end(self) -> None:
        if self._thread:
            self._thread.expect_end()

    def _rest(self, until: float) -> None:
        """Leave a granted claim to the caller and the keeper. The thread must end after this."""
        with self._mutex:
            self._latest_start = min(latest_start(self._lease), until)
            self._is_handed_over = self._is_driven = False
            self._set_due(self._latest_start)
        if self._lease.ended:  # its hand_over may have seen this thread
            self.hand_over()
        self.wake_caller()


def latest_start(lease: Lease) -> float:
    return now() + min(MAX_UNATTENDED, lease.length * UNATTENDED_PART)


@types.coroutine
def next_turn() -> Generator[None, None, None]:
    """Like asyncio.sleep(0), but cheaper."""
    yield


async def _readable(loop: asyncio.AbstractEventLoop, descriptor: int, ready: "asyncio.Future[None]") -> None:
    loop.add_reader(descriptor, _resolve, ready)
    try:
        await ready
    finally:
        loop.remove_reader(descriptor)


def _resolve(future: "asyncio.Future[None]") -> None:
    if not future.done():
        future.set_result(None)
