"""The client."""

import functools
import os
import re
import socket
import ssl
import string
import sys
from collections.abc import Awaitable, Callable, Sequence
from datetime import datetime
from typing import Any, Literal, TypeVar

from ._calls import KeyFunction, Keys
from ._config import Config
from ._elect import campaign, campaign_async
from ._handle import Handle, acquire_handle, acquire_handle_async
from ._hold import Hold
from ._input import File
from ._lock import Lock
from ._observe import Holder, Observer, look
from ._options import DEFAULT_LEASE, Options, calendar_fields, checked_options, handle_options, period_length
from ._source import Source, find_source
from ._tenure import Tenure
from ._threads import settle
from ._trace import current_traceparent, trace_headers
from ._transport import Transport
from ._values import DAY, Duration, checked_key, checked_keys

R = TypeVar("R")

MAX_NAME = 128
SERVICE = 365 * DAY  # this warn_after tells the server that a job is meant to run all the time
_SERVICE_NAME = re.compile(r"(?!unknown_service)[A-Za-z0-9][A-Za-z0-9._:/@ -]{0,63}")

# While a test has a FakeServer, its function gives each client another transport. The last one counts.
fakes: list[Callable[[Config], Transport]] = []


class Locks:
    """A client for one Ticketing server or cluster.

    Create one, and share it between threads, event loops and forked processes. It connects on first use. The names in
    capitals below are environment variables.

    Args:
        urls: The URL of one server's HTTP API, or the URLs of the nodes of one cluster. The default is TICKETING_URL,
            or else http://127.0.0.1:5227. If a client file for another server is installed on this host, calls raise
            ValueError instead of using that address.
        client_file: The path of a client file (client.json), which has the servers' URLs, their CA certificate and a
            client token. You can't combine it with `urls`, `token`, `token_file`, `ca`, `client_cert` or `client_key`.
            Unless you pass `urls`, the default is TICKETING_CLIENT_FILE.
        token: The client token, the secret that lets a program acquire locks. The default is TICKETING_TOKEN.
        token_file: The path of a file that contains the client token. You can replace the file while the program runs.
            The default is TICKETING_TOKEN_FILE.
        ca: The path of a PEM file with the CA certificates to trust, or a fully configured `ssl.SSLContext`. The
            default is TICKETING_CA.
        client_cert: The path of a PEM file with the client's certificate. The default is TICKETING_CLIENT_CERT.
        client_key: The path of a PEM file with that certificate's private key, if the key isn't in `client_cert`. The
            default is TICKETING_CLIENT_KEY.
        poll: How long one HTTP request may wait for a lock before the library sends the next one, from 0.1 to 60
            seconds. Behind a reverse proxy, keep it 5 seconds below the proxy's timeout. The default is TICKETING_POLL,
            or else 10 seconds.
        name: The name under which the console shows this client, as one line of up to 128 bytes. The default consists
            of the host name, the program (or OTEL_SERVICE_NAME) and the process ID.
        traceparent: A function that returns the caller's W3C trace context. By default, the library uses
            OpenTelemetry's current span.
    """

    def __init__(
        self,
        urls: str | Sequence[str] | None = None,
        *,
        client_file: File | None = None,
        token: str | None = None,
        token_file: File | None = None,
        ca: File | ssl.SSLContext | None = None,
        client_cert: File | None = None,
        client_key: File | None = None,
        poll: Duration | None = None,
        name: str | None = None,
        traceparent: Callable[[], str | None] = current_traceparent,
    ) -> None:
        if name and not (name.isprintable() and len(name.encode()) <= MAX_NAME):
            raise ValueError(f"invalid name: use one line of up to {MAX_NAME} bytes")
        self._arguments: dict[str, Any] = {
            "client_file": client_file,
            "urls": urls,
            "token": token,
            "token_file": token_file,
            "ca": ca,
            "client_cert": client_cert,
            "client_key": client_key,
            "poll": poll,
        }
        self._real = Transport(Config(**self._arguments))
        self._name, self._traceparent = name, traceparent

    def __repr__(self) -> str:
        return f"<Locks {','.join(url.geturl() for url in self._real.config.urls)}>"

    def __reduce__(self) -> tuple[Callable[[], "Locks"], tuple[()]]:
        """Pickle the arguments. The copy uses the same servers, and reads its credentials itself."""
        if self._arguments["token"]:
            raise TypeError("cannot pickle Locks with a token, which is secret: use token_file or TICKETING_TOKEN")
        if isinstance(self._arguments["ca"], ssl.SSLContext):
            raise TypeError("cannot pickle Locks with an SSLContext: pass files as ca, client_cert and client_key")
        config = self._real.config
        arguments = self._arguments.copy()
        if config.client_file:
            arguments["client_file"] = config.client_file
        elif not config.other_servers:
            arguments["urls"] = [url.geturl() for url in config.urls]
        return functools.partial(type(self), **arguments, name=self._name, traceparent=self._traceparent), ()

    def hold(
        self,
        key: Keys | KeyFunction,
        *,
        wait: Duration | None = None,
        lease: Duration | None = None,
        maximum: Duration | None = None,
        slots: int = 1,
        shared: bool = False,
        note: str = "",
        job: bool = False,
        once_per: Literal["minute", "hour", "day", "week"] | Duration | None = None,
        schedule: str | None = None,
        late_after: Duration | None = None,
        zone: str | None = None,
        scheduled_at: datetime | Callable[..., datetime] | None = None,
        again: bool = False,
        overdue: Duration = 0,
        cooldown: Duration = 0,
        minimum: Duration = 0,
        warn_after: Duration = 0,
        alert_after: int = 1,
        keep_output: bool = False,
        stoppable: bool | None = None,
        every_call: bool = False,
    ) -> Hold:
        """Hold a lock during a `with` or `async with` block, or during each call of a decorated function.

        The block starts once the lock is acquired. The library renews the lock while the block runs, and releases it at
        the end. If the lock was lost in the meantime, the end of the block raises `LockLost`. Python can't interrupt a
        thread, so call `lock.check()` regularly in a long `with` block. A lost lock cancels an `async with` block.

        In three cases, the block ends at once, but the lock stays held:

        - A timeout or a cancellation has ended the block's wait for a thread or a process pool, as with
          `asyncio.to_thread`, `run_in_executor`, `sync_to_async` or AnyIO. The lock lasts until that call returns.
        - A `with` block leaves an exclusive lock that isn't a job inside a transaction of Django. The lock lasts until
          that transaction ends or asks for another lock, but at most for one more lease.
        - The program exits from inside a job while a thread pool is busy, or threads that were started during the job
          are still running. If the program catches that exit, the lock lasts for at most one more lease.

        All durations are seconds or `timedelta` objects.

        Args:
            key: The name of the lock, or a list of names to hold together. A key has 1 to 128 bytes without spaces or
                line breaks, and `key_for` converts any other name. In a decorator, you can pass a function that builds
                the key from the call's arguments of the same names, as in `lambda order_id: f"order-{order_id}"`.
            wait: How long to wait for the lock. None waits without a limit, except that a job stops waiting when its
                next scheduled time or period begins. With 0, the call gives up at once if the lock is held, but during
                an outage it keeps looking for a server for up to 30 seconds. In a request handler, use a short positive
                wait instead.
            lease: How long the lock stays held if this process dies, from 1 to 250 seconds. The library renews the
                lease, so it doesn't limit how long your work may take. The default is 15 seconds. So that a job
                survives a server's reboot, `schedule` and `once_per` raise it to a quarter of the job's interval, up to
                120 seconds.
            maximum: How long the library renews the lock, so that work that hangs can't block others forever. After
                that time, the lock counts as lost, and becomes free when the block ends or the lease runs out.
                `Lock.extend` restarts this time. By default, there is no limit.
            slots: Makes the lock a semaphore that this many callers can hold at the same time.
            shared: Acquires a shared (read) lock. Any number of callers can hold it together, but not with an exclusive
                holder.
            note: A text of up to 256 bytes that other clients can read with `observe`, such as this holder's address.
            job: Records the outcome of each run, so that it appears on the console's Jobs page. `once_per`, `schedule`,
                `overdue`, `cooldown`, `warn_after`, `alert_after` and `keep_output` turn this on too.
            once_per: Lets the job succeed once per calendar minute, hour, day or week, or once per duration that
                divides a day evenly. Further calls in that period raise `AlreadyDone`.
            schedule: The job's cron schedule, with five fields, such as "0 2 * * 1-5". The job succeeds once for each
                scheduled time, and further calls raise `AlreadyDone`. The library starts no timer, so your scheduler
                must still make the call.
            late_after: Triggers an alert if no host has started the job this long after a scheduled time. It needs
                `schedule`, and the default is 5 minutes.
            zone: The time zone of `schedule` or `once_per`, such as "Europe/Berlin". The default is the host's time
                zone, but a schedule uses the environment variable CRON_TZ if that is set.
            scheduled_at: When this run was due, as a `datetime` with a time zone. It decides the scheduled time or
                period that the run counts for, and the default is now. In a decorator, you can pass a function, as for
                `key`.
            again: Runs the job even if it has already succeeded for this scheduled time or period.
            overdue: Triggers an alert if the job hasn't succeeded for this long, up to 400 days. The server remembers
                the limit even if you remove this argument, so pass `math.inf` to clear it.
            cooldown: Keeps the lock unavailable for this long after the work has succeeded, up to 7 days.
            minimum: Keeps the lock unavailable to others for at least this long after you acquired it, even if the work
                ends sooner, fails or crashes. The limit is 7 days.
            warn_after: Reports a run as slow if it takes longer than this, but lets it continue. By default, the server
                derives the limit from the job's recent successful runs.
            alert_after: Triggers an alert only after the job has failed in this many periods in a row, up to 1,000.
            keep_output: Sends the last 4 KiB of the traceback of a failed block to the server, which shows it on the
                run's page in the console. Keep secrets out of such errors.
            stoppable: Decides whether an admin can stop the work. By default, a `with` block notices the request only
                when it checks its lock, and an `async with` block can't be stopped. With True, a stop also cancels an
                `async with` block and ends a wait for an inner lock, so the block must wait for the threads and
                processes that it has started. With False, the work can't be stopped.
            every_call: Lets `for_scheduler` accept a job without `schedule`, `once_per`, `cooldown` and `minimum`. Each
                call on each host then runs the job, one at a time.

        Raises:
            Held: The lock was still unavailable when `wait` ran out.
            AlreadyDone: The job has already succeeded for this scheduled time or period.
            Unavailable: No server granted or refused the lock in time.
            LockLost: The lock ended before the block did. Its subclass `Stopped` means that an admin stopped the work.
            Error: The base class of these exceptions and of the rarer ones, such as `Rejected` and `PeriodOver`.
        """
        keys = key if callable(key) else checked_keys(key)
        period = period_length(once_per)
        calendar = tuple(calendar_fields(period, schedule, late_after, zone, scheduled_at, again).items())
        options = checked_options(
            calendar,
            period,
            wait,
            lease,
            maximum,
            slots,
            shared,
            note,
            job,
            overdue,
            cooldown,
            minimum,
            warn_after,
            alert_after,
            keep_output,
            stoppable,
            every_call,
        )
        if not callable(keys):
            options.check_keys(keys)
        return Hold(self._new_tenure, options, keys, find_source(), scheduled_at if callable(scheduled_at) else None)

    def elect(
        self,
        key: Keys,
        lead: Callable[[Lock], R],
        *,
        note: str = "",
        lease: Duration | None = None,
        maximum: Duration | None = None,
        stoppable: bool | None = None,
    ) -> R:
        """Wait until this instance is the leader, and call `lead` with the lock. Return its result.

        If the lock is lost, or an admin stops the leader, `lead` must notice that and end, for example by calling
        `lock.sleep` between its steps. The call then ignores its result, pauses for a second, and waits for the lock
        again. It also keeps waiting through an outage.

        If `lead` returns or raises by itself, the call releases the lock and ends in the same way. `KeyboardInterrupt`
        and `SystemExit` count as a clean hand-over. The server alerts if a leader was lost, and nobody has followed it.

        The other arguments are the same as for `hold`.

        Raises:
            Error: The request can't succeed, as with `Rejected` for a wrong client token, or with `Nested`.
        """
        hold = self.hold(key, note=note, lease=lease, maximum=maximum, stoppable=stoppable, warn_after=SERVICE)
        return campaign(hold, lead)

    async def elect_async(
        self,
        key: Keys,
        lead: Callable[[Lock], Awaitable[R]],
        *,
        note: str = "",
        lease: Duration | None = None,
        maximum: Duration | None = None,
        stoppable: bool | None = None,
    ) -> R:
        """Like `elect`, but for asyncio. To hand over, cancel the calling task and await it.

        `lead` runs in a task of its own, which is also cancelled if the lock is lost.
        """
        hold = self.hold(key, note=note, lease=lease, maximum=maximum, stoppable=stoppable, warn_after=SERVICE)
        return await campaign_async(hold, lead)

    def acquire(
        self,
        key: Keys,
        *,
        maximum: Duration | None,
        wait: Duration | None = None,
        lease: Duration = DEFAULT_LEASE,
        slots: int = 1,
        shared: bool = False,
        note: str = "",
    ) -> Handle:
        """Acquire a lock, and return a `Handle` that keeps it until you call `release`.

        Use this where a lock is acquired and released in separate calls, and otherwise prefer `hold`, which can't
        forget the release. This call never raises `Nested`, so it waits even for a lock that its caller holds.

        Args:
            maximum: How long the library renews the lock, or None for no limit. After that time, the lock counts as
                lost, and becomes free when its lease runs out. Without a limit, a handle that you forget to release
                keeps its lock until the process exits. `Lock.extend` restarts this time.
            wait: How long to wait for the lock. None waits without a limit. With 0, the call gives up at once if the
                lock is held, and after about 3 seconds during an outage.

        The other arguments are the same as for `hold`.

        Raises:
            Held: The lock was still unavailable when `wait` ran out.
            Unavailable: No server granted or refused the lock in time.
            Error: The base class of these exceptions and of the rarer ones, such as `Rejected`.
        """
        options = handle_options(maximum, wait, lease, slots, shared, note)
        return acquire_handle(self._new_tenure(options, checked_keys(key), find_source()))

    async def acquire_async(
        self,
        key: Keys,
        *,
        maximum: Duration | None,
        wait: Duration | None = None,
        lease: Duration = DEFAULT_LEASE,
        slots: int = 1,
        shared: bool = False,
        note: str = "",
    ) -> Handle:
        """Like `acquire`, but for asyncio. Unlike in an `async with` block, a lost lock doesn't cancel the task."""
        options = handle_options(maximum, wait, lease, slots, shared, note)
        return await acquire_handle_async(self._new_tenure(options, checked_keys(key), find_source()))

    def holders(self, key: str) -> list[Holder]:
        """Return the current holders of a lock, without acquiring it. If there are more than 64, return the oldest 64.

        The call blocks. If no server answers, it retries for 10 seconds and then raises `Unavailable`.
        """
        seen = look(self._transport(), checked_key(key))
        settle()
        return list(seen.holders)

    def observe(self, key: str) -> Observer:
        """Watch who holds a lock, without acquiring it.

        Loop over the result with `for` or `async for` to get the current state and then each newer one. A slow loop
        skips to the newest state. If no server answers, you get one `Observation` with `cut_off` set, and the loop
        continues when a server is back.
        """
        return Observer(self._transport(), checked_key(key))

    def _transport(self) -> Transport:
        if fakes:
            return fakes[-1](self._real.config)
        self._real.config.check_server()  # not sooner, because a test may create its client before its fake
        return self._real

    def _new_tenure(self, options: Options, keys: Sequence[str], source: Source) -> Tenure:
        options.check_keys(keys)
        trace = trace_headers(self._traceparent())
        return Tenure(self._transport(), options, keys, self._name or _process_name(), trace, source)


def _process_name() -> str:
    return _name_of(sys.argv[0] if sys.argv else "", os.getpid())


@functools.lru_cache(1)
def _name_of(command: str, process: int) -> str:
    script = "" if command.startswith("-") else command
    program = _service_name() or os.path.basename(script.removesuffix(os.sep + "__main__.py")) or "python"
    name, pid = "".join(filter(str.isprintable, f"{socket.gethostname()} {program}")), f"[{process}]"
    return name.encode()[: MAX_NAME - len(pid)].decode(errors="ignore") + pid


def _service_name() -> str:
    """Return OTEL_SERVICE_NAME as one word, or "" if it isn't usable."""
    name = os.environ.get("OTEL_SERVICE_NAME", "").strip(string.whitespace)
    return name.replace(" ", "-") if _SERVICE_NAME.fullmatch(name) else ""
