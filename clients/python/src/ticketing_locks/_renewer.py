"""The threads that renew the locks of one client. DESIGN.md explains their limits."""

import heapq
import itertools
import math
import queue
import threading
from collections.abc import Callable, Hashable
from contextlib import suppress
from functools import partial

from ._http import wait_ready
from ._lease import MARGIN, TICK, Lease
from ._threads import PerProcess, Thread
from ._transport import NODE_FAILURES, TEMPORARY, Answer, Breaker, Request
from ._values import now

# In seconds.
MAX_INTERVAL = 25  # between two renewals of a key; it keeps the connection in the pool
MAX_PAUSE = 0.25  # before a retry
MIN_LIMIT = 0.1  # for one attempt, however little of the lease is left
QUIET = 0.01  # if no answer arrives for this long, the server or the network is the bottleneck, and not this process
LONG_QUIET = 0.05  # replaces it while a renewer can only wait
OVERTAKEN = 0.25  # an attempt is stuck if one that was sent this much later has its answer
SILENT = 0.5  # a renewer that has had no answer for this long may be talking to a frozen node
BEHIND = 0.5  # a backlog this long, without a quiet moment, counts as starvation, even if there is spare CPU time

MAX_RENEWERS = 16  # of one client
MAX_CONNECTORS = 4  # threads that open connections in a starved client; otherwise, each renewer may have one
MAX_OPEN = 20  # a renewer starts no further renewal while this many of its attempts are unanswered


class Renewal:
    """The renewals of one key. Only the renewer's thread uses the request, unless it has lent it to a connector."""

    def __init__(
        self,
        key: str,
        lease: Lease,
        request: Request,
        breaker: Breaker,
        body: dict[str, str],
        on_success: Callable[[Answer], None],
    ) -> None:
        self.key, self.lease, self.request, self.breaker = key, lease, request, breaker
        self.connector: Thread | None = None
        self.send_at = renewal_time(lease, key)
        self._body, self._on_success = body, on_success

    def is_over(self) -> bool:
        return self.breaker.tripped or not self.lease.needs_renewals(self.key)

    def post(self) -> None:
        self.request.post(self._body, limit=self._limit())

    def connect(self) -> None:
        self.request.prepare(self._body, limit=self._limit())

    def send_if_due(self) -> None:
        """Make one attempt and wait for its answer. This is for a renewal that has no renewer."""
        if self.is_over() or now() < self.send_at:
            return
        with self.request:
            _guarded(self, lambda: self.take(self.request.send(self._body, limit=self._limit())))

    def _limit(self) -> float:
        return max(self.lease.left(self.key) / 4, MIN_LIMIT)  # leaves time for the other nodes

    def take(self, answer: Answer) -> None:
        """Use an answer, and decide when to send again."""
        if answer.code == "ok":
            self.lease.extend(self.key, answer.valid_until)
            self.send_at = renewal_time(self.lease, self.key)
            self._on_success(answer)
        elif answer.code == "not_current":
            self.lease.revoke(self.key, answer.message)
        else:
            self.lease.obstacle = answer.message
            self.send_at = now() + (self.request.pause(MAX_PAUSE) if answer.code in TEMPORARY else MAX_PAUSE)


def renewal_time(lease: Lease, key: str) -> float:
    """Return when a key is due for its next renewal."""
    left_by_then = max(lease.length * 2 / 3, lease.length * (1 - MARGIN) - MAX_INTERVAL)
    return now() + lease.left(key) - left_by_then


class _Process:
    def __init__(self) -> None:
        self.mutex = threading.RLock()  # only in plain with blocks, which a signal can't leave locked
        self.renewers: dict[Hashable, list[Renewer]] = {}


_process = PerProcess(_Process)


def start_renewing(client: Hashable, renewal: Renewal) -> "Renewer":
    """Give a renewal to one of its client's renewers. Raise RuntimeError if there is none, and none can start."""
    process = _process.get()
    with process.mutex:
        renewers = process.renewers.get(client, [])
        if len(renewers) < MAX_RENEWERS:
            try:
                renewers = process.renewers[client] = [*renewers, Renewer(process, client)]
            except RuntimeError:
                if not renewers:
                    raise
        renewer = min(renewers, key=Renewer.load)
        renewer.add(renewal)
    return renewer


class Renewer:
    """It ends with its last renewal. Each renewal is scheduled, then due, and then under way until a node decides."""

    def __init__(self, process: _Process, client: Hashable) -> None:
        self._process, self._client = process, client
        self._mutex = threading.RLock()  # its own, because renewers that share one wait for the GIL in a queue
        self._members: set[Renewal] = set()
        self._has_ended = False
        self._is_connecting = False
        self._order = itertools.count()  # breaks ties in the heaps
        self._scheduled: list[tuple[float, int, Renewal]] = []  # a heap by the time to send; it needs the mutex
        self._due: list[tuple[float, int, Renewal]] = []  # a heap by the end of the lease
        self._under_way: list[Renewal] = []  # the oldest first
        self._answered_at = -math.inf  # when a renewal last succeeded
        self._newest_success = -math.inf  # when the newest successful attempt was sent
        self._kept_up_at = now()  # when it last had no backlog, or had to wait QUIET for a server
        self._alarm: queue.SimpleQueue[None] = queue.SimpleQueue()
        self._start()

    def load(self) -> int:
        return len(self._members)

    def add(self, renewal: Renewal) -> None:
        with self._mutex:
            self._members.add(renewal)
            self._schedule(renewal)
            if self._scheduled[0][2] is renewal:
                self._alarm.put(None)

    def remove(self, renewal: Renewal) -> None:
        """Stop a renewal. This can be repeated after a signal has interrupted it."""
        with self._process.mutex, self._mutex:
            renewal.breaker.trip()
            if renewal.connector:
                renewal.connector.expect_end()
            self._members.discard(renewal)
            if self._members:
                return
            others = [other for other in self._process.renewers.get(self._client, []) if other is not self]
            self._process.renewers[self._client] = others
            if not others:
                del self._process.renewers[self._client]
            self._has_ended = True
            self._thread.expect_end()
            self._alarm.put(None)

    def _schedule(self, renewal: Renewal) -> None:
        with self._mutex:
            heapq.heappush(self._scheduled, (renewal.send_at, next(self._order), renewal))

    def _start(self) -> None:
        self._thread = Thread("renewer", self._run)
        self._thread.start()

    def _run(self) -> None:
        thread, is_quiet = self._thread, False
        try:
            while thread.is_running() and not self._has_ended:  # under gevent, it survives a fork
                self._note_due()
                has_sent = self._send(is_quiet)
                is_quiet = self._receive(LONG_QUIET if is_quiet and not has_sent else QUIET)
                if is_quiet or not self._due:
                    self._kept_up_at = now()
                elif now() - self._kept_up_at >= BEHIND:
                    self._due[0][2].request.note_starvation()
        except BaseException:  # under gevent, a signal handler can raise in any greenlet
            if thread.is_running():
                self._start()
            raise
        for renewal in self._under_way:
            if not renewal.connector:
                renewal.request.close()

    def _note_due(self) -> None:
        clock = now()
        with self._mutex:
            while self._scheduled and self._scheduled[0][0] <= clock:
                _, order, renewal = heapq.heappop(self._scheduled)
                heapq.heappush(self._due, (clock + renewal.lease.left(renewal.key), order, renewal))

    # Send.

    def _send(self, is_quiet: bool) -> bool:
        """Send the retries, and one more renewal if the server is the bottleneck. Report whether any has started."""
        has_sent = False
        for place, renewal in enumerate(self._under_way.copy()):
            if renewal.connector:
                continue
            request = renewal.request
            if renewal.is_over():
                self._under_way.remove(renewal)
                request.close()
            elif self._needs_retry(renewal):
                may_double = is_quiet and place == 0  # only the oldest opens a second connection
                has_sent |= self._attempt(renewal, may_connect=may_double or not request.sockets())

        needs_another = self._due and (is_quiet or not self._under_way)
        if needs_another and self._count_open() < MAX_OPEN:
            has_sent |= self._start_next(may_connect=True)
        return has_sent

    def _needs_retry(self, renewal: Renewal) -> bool:
        """In a backlog, an open attempt is repeated only if it's stuck, because the server may just be slow."""
        request = renewal.request
        if renewal.connector or request.posted or now() < renewal.send_at:
            return False
        if not (self._due and request.sockets()):
            return True
        is_overtaken = self._newest_success >= request.began + OVERTAKEN
        is_silent = self._answered_at < max(request.began, now() - SILENT)
        is_oldest_in_silence = is_silent and renewal is self._under_way[0]
        return is_overtaken or (is_oldest_in_silence and self._count_open() >= MAX_OPEN)

    def _start_next(self, may_connect: bool) -> bool:
        """Start the most urgent renewal, and report whether there was one, and a connection for it."""
        while self._due and self._due[0][2].is_over():
            heapq.heappop(self._due)[2].request.close()
        if not self._due:
            return False
        renewal = self._due[0][2]
        has_started = self._attempt(renewal, may_connect)
        if has_started:
            self._under_way.append(renewal)
            heapq.heappop(self._due)
        return has_started

    def _attempt(self, renewal: Renewal, may_connect: bool) -> bool:
        """Send on an idle connection, or start to open one. Report False if the renewal has to wait."""
        renewal.request.reserves_connection = self.load() > 1  # a few locks can afford a handshake for each renewal
        _guarded(renewal, renewal.post)
        if renewal.request.posted:
            return True
        has_turn = self._take_connecting_turn(renewal.request.is_starved()) if may_connect else False
        if not has_turn:
            return False

        renewal.connector = Thread("connector", lambda: self._connect(renewal))
        try:
            renewal.connector.start()
        except RuntimeError:  # the interpreter exits, or has too many threads
            renewal.connector = None
            self._connect(renewal)
        return True

    def _take_connecting_turn(self, is_starved: bool) -> bool:
        """A race between renewers costs at most a connection each."""
        connecting = sum(renewer._is_connecting for renewer in self._process.renewers.get(self._client, []))
        if self._is_connecting or (is_starved and connecting >= MAX_CONNECTORS):
            return False
        self._is_connecting = True
        return True

    def _connect(self, renewal: Renewal) -> None:
        try:
            _guarded(renewal, renewal.connect)
        finally:
            with self._mutex:
                if renewal.breaker.tripped:  # the renewer may be gone
                    renewal.request.close()
                renewal.connector, self._is_connecting = None, False
            self._alarm.put(None)

    def _count_open(self) -> int:
        """A renewal that waits for its retry counts too, so that an outage doesn't bring ever more of them."""
        return sum(len(renewal.request.sockets()) or 1 for renewal in self._under_way)

    # Receive.

    def _receive(self, timeout: float) -> bool:
        """Wait for answers, and use them. Report whether there was none."""
        renewals = [renewal for renewal in self._under_way if not renewal.connector]
        sockets = {sock: renewal for renewal in renewals for sock in renewal.request.sockets()}
        clock = now()
        ready = {renewal for renewal in renewals if renewal.request.deadline() <= clock}
        if sockets:
            time_left = min(renewal.request.deadline() for renewal in renewals) - clock
            ready.update(sockets[sock] for sock in wait_ready(list(sockets), max(0, min(timeout, time_left))))
        elif not ready:
            self._sleep(timeout)
        for renewal in renewals:
            if renewal in ready:
                _guarded(renewal, partial(self._collect, renewal))
        return not ready

    def _collect(self, renewal: Renewal) -> None:
        answer = renewal.request.collect()
        if not answer:
            return
        renewal.take(answer)
        if answer.code in NODE_FAILURES:
            return
        if answer.code == "ok":
            self._answered_at = now()
            self._newest_success = max(self._newest_success, answer.valid_until - renewal.lease.length)
        self._schedule(renewal)
        self._under_way.remove(renewal)
        retry_waits = any(map(self._needs_retry, self._under_way))
        if not retry_waits:  # at once, before an acquire takes the connection
            self._start_next(may_connect=False)

    def _sleep(self, shortest: float) -> None:
        """Wait until a renewal is due, or a connector has finished."""
        times = [renewal.send_at for renewal in self._under_way if not renewal.connector]
        times.append(self._scheduled[0][0] if self._scheduled else math.inf)
        pause = 0 if self._due else min(times) - now()
        with suppress(queue.Empty):
            self._alarm.get(timeout=min(max(pause, shortest), TICK))


def _guarded(renewal: Renewal, step: Callable[[], None]) -> None:
    """Take a step for one key, whose failure must not end the renewals of the others."""
    try:
        step()
    except Exception as error:
        renewal.lease.revoke(renewal.key, str(error))
