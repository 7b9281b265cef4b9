"""A tooz driver for locks, with URLs such as ticketing+https://a:5227,b:5227,c:5227?prefix=cinder/."""

import dataclasses
import functools
import threading
from typing import Any, NoReturn

import tooz
from tooz import coordination, locking, utils

from ._client import Locks
from ._errors import Error, Held, LockLost, Unavailable
from ._lease import SHUT_DOWN
from ._options import DEFAULT_LEASE
from ._outcome import SUCCEEDED, Ending, ending_of, is_error
from ._tenure import Tenure
from ._values import key_for


class Driver(coordination.CoordinationDriver):
    """The tooz driver for Ticketing. It supports locks but not groups, and renews locks without `heartbeat` calls."""

    CHARACTERISTICS = (
        coordination.Characteristics.DISTRIBUTED_ACROSS_THREADS,
        coordination.Characteristics.DISTRIBUTED_ACROSS_PROCESSES,
        coordination.Characteristics.DISTRIBUTED_ACROSS_HOSTS,
        coordination.Characteristics.LINEARIZABLE,
    )

    def __init__(self, member_id: bytes, parsed_url: Any, options: dict[str, Any]) -> None:
        super().__init__(member_id, parsed_url, options)
        options = utils.collapse(options)
        scheme = "https://" if parsed_url.scheme.endswith("+https") else ""
        urls = [scheme + host + parsed_url.path for host in parsed_url.netloc.split(",") if host]
        files: dict[str, Any] = {name: options.get(name) for name in ("client_file", "token_file", "ca")}
        locks = Locks(urls or None, **files)
        lease = float(options.get("lock_timeout", DEFAULT_LEASE))
        self._hold = functools.partial(locks.hold, lease=lease, stoppable=False)  # tooz can't signal a lock's work
        self._prefix: bytes = options.get("prefix", "").encode()
        self._tenures: set[Tenure] = set()

    def get_lock(self, name: bytes | str) -> "Lock":
        return Lock(self, name.encode(errors="surrogatepass") if isinstance(name, str) else name)

    def _refuse_watch(self, group_id: bytes, callback: object) -> NoReturn:
        raise tooz.NotImplemented("the Ticketing driver supports only locks, not groups or leader elections")

    # The base class refuses all other calls about groups, but would store these callbacks and never call them.
    watch_join_group = unwatch_join_group = _refuse_watch
    watch_leave_group = unwatch_leave_group = _refuse_watch
    watch_elected_as_leader = unwatch_elected_as_leader = _refuse_watch

    def _stop(self) -> None:
        tenures = [tenure for tenure in self._tenures.copy() if not tenure.lease.inherited()]
        for tenure in tenures:
            tenure.lease.lose(tenure.keys[0], SHUT_DOWN)
            tenure.end()
        for tenure in tenures:
            tenure.finish()


class Lock(locking.Lock):
    """A tooz lock. Threads can share it, because each `acquire` makes its own request for the lock."""

    def __init__(self, driver: Driver, name: bytes) -> None:
        super().__init__(name)
        self._driver, self._key = driver, key_for(driver._prefix + name)
        self._threads: dict[Tenure, int] = {}
        self._entered = threading.local()

    def acquire(self, blocking: bool | float = True, shared: bool = False, timeout: float | None = None) -> bool:
        wait = timeout if blocking is True else float(blocking)
        tenure = self._driver._hold(self._key, wait=wait, shared=shared)._tenure_of([self._key])
        try:
            self._driver._tenures.add(tenure)
            tenure.acquire()
            self._threads[tenure] = threading.get_ident()
            return True
        except BaseException as error:
            self._finish(tenure)
            if isinstance(error, Held) and getattr(self._entered, "is_entering", False):
                raise coordination.LockAcquireFailed(f"Acquiring lock {self.name!r} failed: {error}") from error
            if isinstance(error, Held):
                return False
            if isinstance(error, Error):
                kind = coordination.ToozConnectionError if isinstance(error, Unavailable) else tooz.ToozError
                raise kind(str(error), error) from error
            raise

    def is_still_owner(self) -> bool:
        tenure = self._own()
        return tenure is not None and not tenure.lease.over()

    def release(self) -> bool:
        try:
            return self._release(self._own())
        except LockLost:
            return False

    def break_(self) -> bool:
        raise tooz.NotImplemented("only an operator can release another client's lock")

    def __enter__(self, *args: Any, **kwargs: Any) -> "Lock":
        self._entered.here = True
        self._entered.is_entering = True  # tooz's own error couldn't name the holder
        try:
            return super().__enter__(*args, **kwargs)
        finally:
            self._entered.is_entering = False

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        try:
            ending = Ending("failed", errored=True) if is_error(error) else SUCCEEDED
            ending = dataclasses.replace(ending, broken_off=ending_of(error).broken_off)
            # After a release inside the block, another thread may hold the lock.
            self._release(self._own(or_oldest=not hasattr(self._entered, "here")), ending)
        except LockLost as lost:
            if error is None:
                raise tooz.ToozError(str(lost), lost) from lost

    def _own(self, or_oldest: bool = True) -> Tenure | None:
        """Return this thread's grant. A thread that lost its own must not release the next holder's."""
        grants = {tenure: thread for tenure, thread in self._threads.copy().items() if not tenure.lease.inherited()}
        oldest = next(iter(grants), None) if or_oldest else None
        return next((tenure for tenure in grants if grants[tenure] == threading.get_ident()), oldest)

    def _release(self, tenure: Tenure | None, ending: Ending = SUCCEEDED) -> bool:
        if tenure:
            self._finish(tenure, ending)
            tenure.check_result()
        return tenure is not None

    def _finish(self, tenure: Tenure, ending: Ending = SUCCEEDED) -> None:
        self._threads.pop(tenure, None)
        self._driver._tenures.discard(tenure)
        tenure.finish(ending)
