"""The requests of one hold: acquire, renew, and then release or cancel."""

import itertools
import logging
import os
import secrets
import socket
import threading
import time
from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime, timezone
from typing import Any

from ._errors import AlreadyDone, Held, LockLost, PeriodOver, Rejected, Unavailable, Unconfirmed
from ._lock import Lease, Lock
from ._transport import ANSWER_TIMEOUT, REFUSALS, TEMPORARY, Answer, Transport
from ._values import DAY, millis, now

log = logging.getLogger("ticketing_locks")

# In seconds.
FIRST_POLL, POLL = 1, 20  # the first answer brings the stamp, which keeps the place through a change of leader
MAX_WAIT = 365 * DAY  # of one request
TRY_TIMEOUT = 30  # for finding a server with wait=0
LATE_ANSWER = 5  # how long the caller waits for an answer after the wait
RELEASE_WAIT = 5  # how long the caller waits for a release
REPORT_WAIT = 30  # the same if it completes a period, which is lost if the process exits first
CLEANUP_WAIT = 1  # the same if the result is already an error
RELEASE_RETRIES = 300  # in the background, because leases don't expire while no node serves
FIRST_WARNING, NEXT_WARNING = 2, 60

MAX_WAITERS = 64  # of one client for one key; each needs a connection, and renewals must still get one

# These answers prove that the claim has no grant.
VERDICTS = {"held": Held, "done": AlreadyDone, "period_over": PeriodOver}


@dataclass(frozen=True)
class Options:
    key: str
    lease: float
    wait: float
    cooldown: float
    period: float  # the nominal length, or infinity
    fields: dict[str, Any]  # more fields of the acquire


class Claim:
    """A thread sends all requests, so no cancellation or signal of the caller can drop an answer."""

    def __init__(self, transport: Transport, options: Options, name: str, trace: str | None) -> None:
        self.transport, self.key = transport, options.key
        self.lease = Lease(options.lease)
        self.lock: Lock | None = None
        self.timeout = (options.wait or TRY_TIMEOUT) + LATE_ANSWER
        self._options, self._trace = options, trace
        self._common = {"key": self.key, "name": name}
        self._id = secrets.token_hex(16)
        self._error: Exception | None = None
        self._may_hold = False  # an attempt may have been granted
        self._accepted = self._succeeded = self._running = False
        self._release: Answer | None = None
        self._socket: socket.socket | None = None
        self._mutex = threading.RLock()  # for _socket

    # The caller's side.

    def start(self, holding: list[str]) -> None:
        threading.Thread(target=self._run, args=(holding,), name=f"ticketing {self.key}", daemon=True).start()

    def decided(self) -> bool:
        return bool(self.lock or self._error or self.lease.ended)

    def accept(self) -> Lock:
        if not self.lock:
            raise self._error or Unavailable(self.key, self.lease.obstacle or "no server answered", "unknown")
        self.lock.check()
        self._accepted = True
        return self.lock

    def end(self, succeeded: bool = False) -> None:
        """Start the release or the cancel. It doesn't block, and can be repeated."""
        if self.lease.inherited():
            return
        with self._mutex:
            if not self.lease.ended:
                self._succeeded = succeeded
            self.lease.end()
            self._using(self._socket)

    def finished(self) -> bool:
        return not self._running or self.lease.inherited()

    def finish_timeout(self) -> float:
        if self._error or self.lease.loss():
            return CLEANUP_WAIT
        return REPORT_WAIT if self._succeeded and "once_per" in self._options.fields else RELEASE_WAIT

    def finish(self, succeeded: bool = False) -> None:
        self.end(succeeded)
        self.lease.wait(self.finished, self.finish_timeout())

    async def finish_async(self, succeeded: bool = False) -> None:
        self.end(succeeded)
        await self.lease.wait_async(self.finished, self.finish_timeout())

    def warn_of_exit(self) -> None:
        """Report a sys.exit(0). It is not a success, because signal handlers use it to break work off."""
        if "job" in self._options.fields and not self.lease.inherited():
            log.warning("lock %r: the job counts as failed and may run again: exit after the block", self.key)

    def check_result(self) -> None:
        if self.lease.inherited():
            return
        answer = self._release or Answer("unknown", self.lease.obstacle or "no server answered")
        if self.lease.loss() or answer.code == "not_current":
            raise LockLost(self.key, f"lost: {self.lease.loss() or answer.message}")
        if answer.code == "ok":
            return
        if self._succeeded and (self._options.cooldown or "once_per" in self._options.fields):
            raise Unconfirmed(self.key, f"the job succeeded, but may run again: {answer.message}", answer.code)
        if answer.code != "gone":
            log.warning("lock %r may stay locked until its lease expires: %s", self.key, answer.message)

    # The thread's side.

    def _run(self, holding: list[str]) -> None:
        self._running = True
        try:
            self.lock = self._take_turn(holding)
            self.lease.notify()
            self._renew(self.lock)
        except Exception as error:
            self._error = error
            self.lease.lose(str(error))
            self.lease.notify()
        try:
            # Even a lost lock is released only after the work.
            self.lease.wait(lambda: self.lease.ended or self.lease.inherited())
            if self.lock and self._accepted:
                self._release = self._deliver("release", self._release_fields(self.lock))
            elif self._may_hold:
                self._deliver("cancel", {"claim": self._id})
        finally:
            self._running = False
            self.lease.notify()

    def _using(self, sock: socket.socket | None) -> bool:
        """Note the socket of an acquire or renewal, and break that request off if the caller has ended."""
        with self._mutex, suppress(OSError):
            self._socket = sock
            if sock and self.lease.ended:
                socket.socket.shutdown(sock, socket.SHUT_RDWR)  # SSLSocket's own would turn encryption off first
        return self.lease.ended

    def _take_turn(self, holding: list[str]) -> Lock:
        began, wait = now(), self._options.wait
        body = {**self._common, **self._options.fields, "claim": self._id, "lease": millis(self.lease.length)}
        if holding:
            body["holding"] = holding
        if "once_per" in body:
            body.setdefault("scheduled_at", datetime.now(timezone.utc).isoformat())
        waiters, me = self.transport.waiters, (os.getpid(), self.key)
        self.lease.wait(lambda: self.lease.ended or waiters.count(me) < MAX_WAITERS, wait)
        waiters.append(me)
        try:
            return self._acquire(body, began, wait)
        finally:
            waiters.remove(me)

    def _acquire(self, body: dict[str, Any], began: float, wait: float) -> Lock:
        lease, config = self.lease, self.transport.config
        senders: set[str] = set()  # the client tokens of attempts that may have been granted
        latest: list[Answer] = []  # the last failures, one for each address
        failures, warn_at = 0, now() + FIRST_WARNING
        while not lease.over():
            left = min(max(0, began + wait - now()), MAX_WAIT)
            poll = POLL if "stamp" in body else FIRST_POLL
            body.update(wait=millis(left), poll=millis(poll), waited=millis(min(now() - began, MAX_WAIT)))
            if "once_per" in body:
                body["clock"] = datetime.now(timezone.utc).isoformat()
            token, timeout = config.token(), min(left, poll) + ANSWER_TIMEOUT
            answer = self.transport.post("acquire", body, timeout, token=token, trace=self._trace, using=self._using)
            code, fields = answer.code, answer.body
            if "stamp" in fields:
                body["stamp"] = fields["stamp"]
            if code in ("ok", "waiting", "unknown", "superseded"):
                self._may_hold = True
                senders.add(token)

            if code == "ok" and answer.valid_until - now() > lease.length / 3:
                lease.extend(answer.valid_until)
                return Lock(lease, self.key, int(fields["token"]), fields["exclusive"], fields["durable"])
            if code == "waiting":
                failures, latest, warn_at, lease.obstacle = 0, [], now() + FIRST_WARNING, ""
                continue
            if code == "held" and senders - {token}:
                raise Unavailable(self.key, "the holder may be this request with its former client token", "unknown")
            if code in VERDICTS:
                self._may_hold = False
                raise VERDICTS[code](self.key, answer.message, code)
            if code == "ok":  # the next attempt renews it
                answer = Answer("unknown", "the grant arrived with too little of its lease left")
            elif code not in TEMPORARY:
                raise Rejected(self.key, answer.message, code)

            failures, latest, lease.obstacle = failures + 1, [*latest, answer][-len(config.urls) :], answer.message
            if failures >= len(config.urls):
                reached = [a for a in latest if a.code != "unreachable"]
                if reached and all(a.code in REFUSALS for a in reached) and token == config.token():
                    raise Rejected(self.key, reached[-1].message, reached[-1].code)
                if now() >= began + min(wait or TRY_TIMEOUT, max(self._options.period, TRY_TIMEOUT)):
                    raise Unavailable(self.key, answer.message, answer.code)
            if now() >= warn_at and not lease.ended:
                log.warning("lock %r: still trying: %s", self.key, answer.message)
                warn_at = now() + NEXT_WARNING
            lease.wait(lambda: lease.ended, self.transport.pause(failures, 1))
        raise Unavailable(self.key, lease.loss() or "the wait was cancelled")

    def _renew(self, lock: Lock) -> None:
        lease, failures = self.lease, 0
        body = {**self._common, "token": str(lock.token), "lease": millis(lease.length)}
        due = lease.length * 2 / 3
        while True:
            lease.wait(lambda: lease.over() or lease.left() <= due, lease.left() - due)
            if lease.over():
                break
            # A silent node must leave time for the others.
            timeout = min(max(lease.left() / 3, 0.5), ANSWER_TIMEOUT)
            answer = self.transport.post("renew", body, timeout, using=self._using)
            if answer.code == "ok":
                lease.extend(answer.valid_until)
                failures = 0
            elif answer.code == "not_current":
                lease.lose(answer.message)
            else:
                failures, lease.obstacle = failures + 1, answer.message
                lease.wait(lease.over, self.transport.pause(failures, 0.25))
        if lease.loss():
            log.warning("lock %r: lost: %s", self.key, lease.loss())

    def _release_fields(self, lock: Lock) -> dict[str, str]:
        fields, succeeded = {"token": str(lock.token)}, self._succeeded and not lock.lost
        if "job" in self._options.fields:
            fields["outcome"] = "succeeded" if succeeded else "failed"
        if succeeded and self._options.cooldown:
            fields["cooldown"] = millis(self._options.cooldown)
        return fields

    def _deliver(self, op: str, fields: dict[str, str]) -> Answer:
        deadline, unanswered = now() + RELEASE_RETRIES, 0
        for failures in itertools.count(1):
            if self.lease.inherited():  # under gevent, this thread survives a fork
                return Answer("unknown", self.lease.loss())
            timeout = min(2 + unanswered, ANSWER_TIMEOUT)
            answer = self.transport.post(op, self._common | fields, timeout, trace=self._trace)
            if answer.code not in TEMPORARY or now() >= deadline:
                break
            unanswered += answer.code == "unknown"
            self.lease.obstacle = answer.message
            time.sleep(self.transport.pause(failures, 1))
        if answer.code == "not_current" and (unanswered or self.lease.left() <= 0):
            answer.code = "gone"  # after the work, by an earlier attempt or the end of the lease
        return answer
