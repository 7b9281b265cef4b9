"""Requests to the HTTP API: the choice of a node, and the attempts that get past a silent one."""

import functools
import json
import math
import random
import re
import socket
import ssl
import threading
import weakref
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from http.client import HTTPException
from typing import Any
from urllib.parse import SplitResult, urlsplit

from ._backlog import Backlog
from ._config import Config, FromClientFile
from ._errors import Error, Rejected, Unavailable
from ._http import Connection, Head, NotHTTP, Response, header_lines, wait_readable
from ._identity import NO_IDENTITY, Identity, Route, Sighting, parse_sighting
from ._lateness import Lateness
from ._lease import Lease
from ._newcomers import Vetting
from ._nodes import Node, Nodes, Reuse
from ._outage import KEEP_ALIVE
from ._scout import EXCLUSIVE, Scout
from ._spare import prepare_spare
from ._threads import PerProcess
from ._trace import Headers
from ._values import now

# In seconds.
FIRST_TIMEOUT = 0.5  # an answer that is this late gets a second attempt
ANSWER_TIMEOUT = 10  # a working server answers within this time after the poll
TAKE_BACK_TIMEOUT = 1  # for cancelling a claim at a server that this client doesn't follow
MAX_LATENCY = 1  # the most that one slow answer counts for in Transport.latency
JUST_RELOADED = 0.002  # files that were read this recently count as unchanged
RENEWAL_RELOAD = 0.1  # the same after a renewal, of which there can be hundreds in a second
STARVED_FOR = 5  # after renewals have lacked CPU time; about one round of them
AVOID_FAILED = 60  # for how long other nodes are preferred

MAX_PENDING = 4  # unanswered attempts of one request
MAX_DOUBLINGS = 10  # of a timeout
MAX_HEADER_SETS = 4  # that a client keeps encoded
MIN_ROUND = 3  # attempts that count as trying every node; one address can be a load balancer

# The codes after which another node may succeed. "unreachable", "certificate" and "protocol" are this library's.
REFUSALS = ("unauthorized", "certificate", "protocol")
NODE_FAILURES = ("unreachable", "no_leader", "unknown", "other_cluster", *REFUSALS)
TEMPORARY = ("busy", "superseded", *NODE_FAILURES)
# Only a leader gives these answers, so one without an identity proves that its cluster has none.
DECISIONS = ("ok", "waiting", "held", "done", "period_over", "not_current", "other_cluster")

# A running node answers this at once with "100 Continue", however slow its disk is.
EXPECT_CONTINUE = b"Expect: 100-continue\r\n"

LOST_DATA = "the server has lost its data, or was restored or replaced, and no longer knows this grant"

X509_EXPIRED = 10  # OpenSSL's X509_V_ERR_CERT_HAS_EXPIRED
RENEW = """its operator must renew it ("ticketing generate renew"), or this machine's clock is wrong"""

# The field that proves a success. A proxy's page can have status 200 too.
PROOF = {"acquire": "token", "renew": "valid_ms", "release": "released", "cancel": "released", "holders": "count"}

_encode = json.JSONEncoder(check_circular=False).encode
_decode = json.JSONDecoder().raw_decode


@dataclass(slots=True)
class Answer:
    code: str  # "ok" for a success
    message: str
    body: dict[str, Any] = field(default_factory=dict)
    valid_until: float = 0
    is_conflict: bool = False  # as in Route

    def give_up(self, key: str) -> Error:
        """Return the error of a call whose time has run out after this temporary answer."""
        if self.is_conflict:
            return Rejected(key, self.message, "not_cluster")
        return Unavailable(key, self.message, self.code)


# What counts for an attempt if a signal interrupts the caller that writes or reads it.
INTERRUPTED = Answer("unknown", "the caller was interrupted")


def _close_idle(nodes: dict[str, Node]) -> None:
    for node in nodes.values():
        node.close_idle(0, math.inf)


_backlogs: PerProcess[weakref.WeakKeyDictionary["Transport", Backlog]] = PerProcess(weakref.WeakKeyDictionary)


class Transport:
    """It has no mutex of its own, which a fork could leave locked. Threads share lists only through atomic calls."""

    def __init__(self, config: Config) -> None:
        self.config = config
        self.latency = 0.0  # of the last answer that didn't wait for a lock
        self.lateness = Lateness()
        self.old_server_until = 0.0  # until then, acquires leave out the fields that a server has rejected
        self.headers = functools.lru_cache(MAX_HEADER_SETS)(_common_headers)
        self.starved_until = -math.inf
        self._refreshed_at = -math.inf
        self._nodes = Nodes({url.geturl(): Node(url) for url in config.urls})
        self.scout = Scout(config, self._nodes)
        self._vetting = Vetting(config.source, self.scout) if isinstance(config.source, FromClientFile) else None
        weakref.finalize(self.scout, _close_idle, self._nodes)  # a late probe keeps the scout, and adds a connection

    def request(self, op: str, breaker: "Breaker | None" = None, headers: Headers | None = None) -> "Request":
        return Request(self, op, breaker or Breaker(), headers)

    def new_lease(self, length: float) -> Lease:
        return Lease(length)

    def reload(self, is_urgent: bool, limit: float) -> None:
        """Read the token file or the client file again. An urgent caller waits a moment for new URLs."""
        self.config.source.reload()
        if self._vetting:
            self._vetting.advance(is_urgent, limit)

    def refresh(self, clock: float, max_age: float) -> None:
        """Reload without waiting, unless this function has done so within `max_age`."""
        if clock - self._refreshed_at >= max_age:
            self._refreshed_at = clock
            self.reload(False, 0)

    def is_starved(self) -> bool:
        """Report whether acquires must leave CPU time to the renewals."""
        return self.starved_until > -math.inf and now() < self.starved_until  # saves each acquire a look at the clock

    def backlog(self) -> Backlog:
        return _backlogs.get().setdefault(self, Backlog())

    def best_node(self, addresses: Sequence[str]) -> Node:
        for address in addresses:
            if address not in self._nodes:
                self._nodes.setdefault(address, Node(urlsplit(address)))
        if len(addresses) == 1:
            return self._nodes[addresses[0]]
        recent = now() - AVOID_FAILED
        nodes = [node for node in self._nodes.copy().values() if node.address in addresses]
        best = min(nodes, key=lambda node: (max(node.failed, recent), node.not_leader))
        if best.has_idle():
            return best
        return next((node for node in nodes if node.has_spare()), best)  # a new connection may be slow at each node

    def shares_servers(self, other: "Transport") -> bool:
        return other is self or not set(self.config.urls).isdisjoint(other.config.urls)


class Breaker:
    """Lets another thread end the wait for an answer."""

    tripped = False
    _socket: socket.socket | None = None

    @property
    def _mutex(self) -> threading.RLock:
        """It is created on first use, because most requests never wait in a thread."""
        mutex: threading.RLock = vars(self).get("mutex") or vars(self).setdefault("mutex", threading.RLock())
        return mutex

    def trip(self) -> None:
        with self._mutex:
            self.tripped = True
            self.watch(self._socket)

    def watch(self, sock: socket.socket | None) -> None:
        with self._mutex, suppress(OSError):
            self._socket = sock
            if sock and self.tripped:
                socket.socket.shutdown(sock, socket.SHUT_RDWR)  # SSLSocket's own would turn encryption off first


@dataclass(slots=True, eq=False)
class _Attempt:
    node: Node
    connection: Connection
    sent: float
    route: Route
    body: dict[str, Any]
    deadline: float
    response: Response | None = None  # complete, but not judged yet


class Request:
    """The attempts of one request. Its user decides whether to send another one.

    A frozen node looks like a slow one. So the next attempt starts early, on a new connection, and the earlier ones
    stay open: the first answer counts. Only an acquire closes them, because it may accept only its latest grant.

    A caller that must not block can make the first attempt with `post` and `peek`. The next `send` takes that attempt
    over in whatever state it is, and returns its answer. The renewer never calls `send`: it starts each attempt with
    `post` or `prepare`, and ends it with `collect`.
    """

    def __init__(self, transport: Transport, op: str, breaker: Breaker, headers: Headers | None) -> None:
        self.failures = 0  # since the last answer that was not temporary
        self.took_back = False  # a cancel of the claim was sent to a server that this client didn't follow
        self.reserves_connection = False  # after an answer, only renewals may use it
        self.fresh_headers: Callable[[], Headers] | None = None  # called just before each attempt is written
        self._transport, self._config = transport, transport.config
        self._op, self._breaker, self._own_headers = op, breaker, headers
        self._url: SplitResult | None = None  # of the last attempt
        self._token = ""
        self._keeps_alive = False  # the last attempt
        self.silences = 0
        self.new_silences = 0  # since the last prompt answer
        self._hold = 0.0  # how long the server may keep the latest attempt
        self.began = 0.0  # the latest attempt
        self._timed_out = False
        self._was_late = False  # the previous attempt
        self._patience = 0.0  # replaces the latest attempt's timeout once its node has confirmed it; 0 doesn't ask
        self._latest: list[Answer] = []  # the last failures, one for each address
        self._pending: list[_Attempt] = []
        self.posted: _Attempt | Answer | None = None

    @property
    def round(self) -> int:
        """The number of attempts that count as trying every node."""
        return max(len(self._config.urls), MIN_ROUND)

    def __enter__(self) -> "Request":
        return self

    def __exit__(self, *error: object) -> None:
        self.close()

    def close(self) -> None:
        self._close_pending(keep=0)

    def post(self, body: dict[str, Any], *, hold: float = 0, limit: float = ANSWER_TIMEOUT) -> None:
        """Send an attempt if that needs no wait: the node is known, and has an idle connection."""
        transport, clock = self._transport, now()
        if self._op == "acquire":  # a release follows soon after
            transport.refresh(clock, JUST_RELOADED)
        route = transport.scout.known_route(self._op)
        if not route:
            return
        node = transport.best_node(route.addresses)
        may_need_new = self.failures > 0 and node.outage.is_long()  # only _attempt takes the turn for a new connection
        connection = None if may_need_new else node.take_idle(clock, self._op == "renew")
        if not connection:
            return
        if self.failures:
            self._close_pending(keep=MAX_PENDING - 1)
        self._url, self._token = node.url, self._config.source.credentials(node.url).token
        self._keeps_alive = node.outage.is_long()
        self.began, self._hold, self._timed_out, self.posted = clock, hold, False, INTERRUPTED
        self.posted = self._write(node, connection, route, body, clock, hold + self._timeout(limit))

    def peek(self) -> Answer | None:
        """Return the answer to the posted attempt if it has arrived, and needs no wait to be judged."""
        attempt = self.posted
        if not isinstance(attempt, _Attempt):
            return attempt
        self.posted = INTERRUPTED
        answer = self._read(attempt, may_wait=False)
        self.posted = answer or attempt
        return answer

    def awaited(self) -> _Attempt | None:
        """Return the posted attempt while its response is incomplete."""
        attempt = self.posted
        return attempt if isinstance(attempt, _Attempt) and not attempt.response else None

    def prepare(self, body: dict[str, Any], *, hold: float = 0, limit: float = ANSWER_TIMEOUT) -> None:
        """Like `post`, but wait for a node and a connection if necessary."""
        self.began, self._hold, self._timed_out = now(), hold, False
        self._patience = min(self._slow_timeout(), limit)
        self.posted = self._attempt(body, hold, self._timeout(limit), limit)

    def send(self, body: dict[str, Any], *, hold: float = 0, limit: float = ANSWER_TIMEOUT) -> Answer:
        """Make one attempt. The server may take `hold` seconds, and the answer may be up to `limit` late."""
        if not self.posted:
            self.prepare(body, hold=hold, limit=limit)
        attempt, self.posted = self.posted, None
        assert attempt
        answer = attempt if isinstance(attempt, Answer) else self._await(attempt)
        self._conclude(answer)
        return answer

    def sockets(self) -> list[socket.socket]:
        """Return the sockets of the unanswered attempts."""
        return [attempt.connection.socket for attempt in self._pending]

    def deadline(self) -> float:
        """Return when `collect` has an answer even if the sockets stay silent."""
        if isinstance(self.posted, _Attempt):
            return self.posted.deadline
        return -math.inf if self.posted else math.inf

    def collect(self) -> Answer | None:
        """Return what `send` would return by now, without waiting. Earlier attempts count even between two attempts."""
        attempt = self.posted
        if isinstance(attempt, _Attempt):
            late = now() >= attempt.deadline
            answer = self._earlier_answer(but=attempt) or self._read(attempt)
            if late and not answer:
                answer = self._time_out(attempt)
        else:
            answer = attempt or self._earlier_answer()
        if answer:
            self.posted = None
            self._conclude(answer)
        return answer

    def _conclude(self, answer: Answer) -> None:
        """Note how the latest attempt has ended."""
        self.silences += self._timed_out
        self.new_silences += self._timed_out
        self._was_late = self._timed_out or now() - self.began >= self._hold + FIRST_TIMEOUT

        if answer.code in TEMPORARY:
            self.failures += 1
            self._latest = [*self._latest, answer][-len(self._config.urls) :]
        else:
            self.failures, self._latest = 0, []
            # A change ends an observer's poll early, even on a slow network.
            if not self._was_late and self._op != "holders":
                self.new_silences = 0
        if answer.code not in TEMPORARY or self._op == "acquire":
            self._close_pending(keep=0)
        if answer.code == "ok" and self._op == "renew" and self._config.client_file:
            self._transport.refresh(now(), RENEWAL_RELOAD)  # so that a holder checks new URLs while its cluster serves

    def is_starved(self) -> bool:
        return self._transport.is_starved()

    def note_starvation(self) -> None:
        self._transport.starved_until = now() + STARVED_FOR

    def pause(self, longest: float) -> float:
        """Return the time before the next attempt. It is 0 after a timeout, and until each node had its turn."""
        rounds, rest = divmod(self.failures, len(self._config.urls))
        return 0 if rest or self._timed_out else min(0.05 * rounds, longest) * random.uniform(0.5, 1)

    def refusal(self) -> Answer | None:
        """Return the last answer if every node that can be reached refuses this client. No retry cures that."""
        reached = [answer for answer in self._latest if answer.code != "unreachable"]
        tried_all = self.failures >= len(self._config.urls)
        if not (tried_all and reached and all(answer.code in REFUSALS for answer in reached)):
            return None
        self._transport.reload(True, ANSWER_TIMEOUT)
        return (
            reached[-1]
            if self._token == self._config.source.credentials(self._url or self._config.urls[0]).token
            else None
        )

    def _timeout(self, limit: float) -> float:
        """Return how long a node may stay silent beyond the poll."""
        usual = max(FIRST_TIMEOUT, 3 * self._transport.latency)
        return min(_doubled(usual, self.new_silences // MIN_ROUND), limit)

    def _slow_timeout(self) -> float:
        """Return how late a running node may be, or 0. Only an acquire needs this, as it closes a late attempt."""
        is_retry = self._op == "acquire" and self.new_silences > 0 and self._was_late
        if not is_retry:
            return 0
        return max(_doubled(FIRST_TIMEOUT, self.new_silences), 2 * self._transport.lateness.recent(self.began))

    def _attempt(self, body: dict[str, Any], hold: float, timeout: float, limit: float) -> _Attempt | Answer:
        """Return the attempt that was sent, or the answer if none could be."""
        self._close_pending(keep=MAX_PENDING - 1)
        if self._op != "renew" or self.failures:  # reading a file delays a renewal while the GIL is scarce
            self._transport.reload(self.failures > 0, limit)
        route = self._transport.scout.route(self._op, limit, lambda: self._breaker.tripped)
        if not route.addresses:
            refusal = Answer(route.code, f"{self._op}: {route.message}", is_conflict=route.is_conflict)
            return self._earlier_answer() or refusal
        node = self._transport.best_node(route.addresses)
        credentials = self._config.source.credentials(node.url)
        self._url, self._token = node.url, credentials.token
        reuse = node.plan_reuse(len(self._config.urls))
        self._keeps_alive = reuse is Reuse.ALWAYS
        seeks_other_node = reuse is Reuse.NEVER or (reuse is Reuse.USUAL and self.failures > 0)
        needs_new = seeks_other_node and not node.has_spare()
        try:
            idle = None if needs_new else node.take_idle(now(), self._op == "renew")
            connection = idle or Connection(node.url, credentials.tls, max(timeout, FIRST_TIMEOUT), node.failures)
        except OSError as error:
            self._timed_out = isinstance(error, TimeoutError)
            if self._timed_out:
                prepare_spare(node, credentials.tls)
            unreachable = Answer("unreachable", f"{error}: check that the server runs and has http.listen set")
            return self._earlier_answer() or self._judge(node, _tls_refusal(error) or unreachable)
        if self._breaker.tripped and not idle:  # for example, the name lookup took longer than the call
            prepare_spare(node, credentials.tls, connection)
            return Answer("unreachable", f"{self._op}: the request was cancelled")
        return self._write(node, connection, route, body, now(), hold + timeout)

    def _write(
        self, node: Node, connection: Connection, route: Route, body: dict[str, Any], sent: float, timeout: float
    ) -> _Attempt | Answer:
        try:
            connection.send("POST", f"/v1/{self._op}", self._headers(), _encode(body).encode())
        except (OSError, HTTPException, NotHTTP) as error:
            connection.close()
            return self._judge(node, _failure(error))
        attempt = _Attempt(node, connection, sent, route, body, now() + timeout)  # the write may have waited
        self._pending.append(attempt)
        return attempt

    def _headers(self) -> bytes:
        followed = self._transport.scout.followed if self._op in EXCLUSIVE else NO_IDENTITY
        common = self._transport.headers(self._token, len(self._config.source.urls) > 1, followed)
        if self._keeps_alive:
            common += KEEP_ALIVE
        if self._patience:
            common += EXPECT_CONTINUE
        if self.fresh_headers:
            common += header_lines(self.fresh_headers())
        return common + header_lines(self._own_headers) if self._own_headers else common

    def _await(self, latest: _Attempt) -> Answer:
        """Return the answer to the latest attempt, or a final answer to an earlier one."""
        deadline = 0 if latest.response else latest.deadline
        while True:
            late = now() >= deadline  # read before the sockets, so that a pause of this process is not a timeout
            self._breaker.watch(latest.connection.socket)
            try:
                wait_readable([attempt.connection for attempt in self._pending], max(0, deadline - now()))
            finally:
                self._breaker.watch(None)
            answer = self._earlier_answer(but=latest) or self._read(latest)
            if answer:
                return answer
            slow_deadline = latest.sent + self._hold + self._patience
            gets_more_time = self._patience > 0 and deadline < slow_deadline and latest.connection.has_input()
            if gets_more_time:
                deadline = slow_deadline
            elif late or self._breaker.tripped:
                return self._time_out(latest)

    def _time_out(self, latest: _Attempt) -> Answer:
        self._timed_out = True
        return self._judge(latest.node, Answer("unknown", f"no answer within {now() - latest.sent:.1f} s"))

    def _earlier_answer(self, but: _Attempt | None = None) -> Answer | None:
        for attempt in self._pending.copy():
            answer = None if attempt is but else self._read(attempt)
            if answer and answer.code not in TEMPORARY:
                return answer
        return None

    def _read(self, attempt: _Attempt, may_wait: bool = True) -> Answer | None:
        node, scout, reusable = attempt.node, self._transport.scout, False
        try:
            attempt.response = response = attempt.response or attempt.connection.receive()
            if not response:
                return None
            head, clock = response.head, now()
            answer, sighting = _parse(self._op, response, attempt.sent), parse_sighting(head.identity, head.age)
            node.outage.note(answer.code)
            is_usual = answer.code == "ok" and scout.confirms(node.address, sighting, clock)
            if not is_usual:
                may_need_cancel = sighting.identity != scout.followed
                if may_need_cancel and not may_wait:
                    return None
                answer = self._check_identity(attempt, head, sighting, answer)
            awaits_leader = self._keeps_alive and node.keeps_connections_after(answer.code)
            stays_at_node = answer.code not in NODE_FAILURES or awaits_leader
            reusable = head.reusable and stays_at_node and not self._breaker.tripped
            node.not_leader = clock if head.forwarded else -math.inf
            if head.forwarded:
                scout.refresh()
        except (OSError, HTTPException, NotHTTP) as error:
            answer = _failure(error)

        self._pending.remove(attempt)
        if reusable and not attempt.connection.is_watched:
            node.keep(attempt.connection, clock, self.reserves_connection)
        else:
            attempt.connection.close()
        if answer.code == "ok" and self._op in ("renew", "release"):
            self._transport.latency = min(clock - attempt.sent, MAX_LATENCY)
        if answer.code not in NODE_FAILURES:
            self._transport.lateness.note(clock - attempt.sent - self._hold, clock)
        return self._judge(node, answer)

    def _check_identity(self, attempt: _Attempt, head: Head, sighting: Sighting, answer: Answer) -> Answer:
        """Return the answer if it counts, and otherwise "other_cluster"."""
        if answer.code not in DECISIONS:
            return answer
        scout, identity = self._transport.scout, sighting.identity
        counts = scout.admits(self._op, attempt.node.address, sighting, attempt.route, answer.code == "ok")
        if not counts:
            if self._op == "acquire" and answer.code in ("ok", "waiting"):
                self._take_back(attempt, head)
            problem = f"the server has the identity {identity}, but this client follows {scout.followed}"
            return Answer("other_cluster", problem)

        is_lost = answer.code == "not_current" and (answer.body.get("lost") or identity != scout.followed)
        return Answer(answer.code, LOST_DATA, answer.body | {"lost": True}) if is_lost else answer

    def _take_back(self, attempt: _Attempt, head: Head) -> None:
        """Cancel a claim at a server that has ignored the followed identity. If this fails, the lease ends it."""
        self.took_back, url = True, attempt.node.url
        body = json.dumps({name: attempt.body[name] for name in ("key", "name", "claim")}).encode()
        with suppress(OSError, HTTPException, NotHTTP):
            if not head.reusable:  # otherwise the same connection leads past a load balancer to the same server
                attempt.connection.close()
                attempt.connection = Connection(url, self._config.source.credentials(url).tls, TAKE_BACK_TIMEOUT, 0)
            attempt.connection.send("POST", "/v1/cancel", self._headers(), body)
            attempt.connection.await_response(TAKE_BACK_TIMEOUT)

    def _judge(self, node: Node, answer: Answer) -> Answer:
        """Note what an answer says about its node, and name the node in the message."""
        if answer.code not in NODE_FAILURES:
            node.failed = -math.inf
        elif not self._breaker.tripped:
            node.fail(self.began if self._timed_out else math.inf, answer.code)
            if answer.code != "other_cluster":
                self._transport.scout.lose(node.address)
        if answer.code == "unauthorized":
            answer.message = self._config.source.explain_rejection(self._token)
        answer.message = f"{self._op} at {node.url.netloc}: {answer.message}"
        return answer

    def _close_pending(self, keep: int) -> None:
        while len(self._pending) > keep:
            self._pending.pop().connection.close()  # a slow server answers the oldest attempt first


def _doubled(timeout: float, times: int) -> float:
    return timeout * (1 << min(times, MAX_DOUBLINGS))


def _common_headers(token: str, needs_cluster: bool, followed: Identity) -> bytes:
    headers = {"Content-Type": "application/json"}
    if token:
        headers["Authorization"] = f"Bearer {token}"
    if needs_cluster:
        headers["Ticketing-Cluster"] = "required"
    if followed != NO_IDENTITY:
        headers["Ticketing-Identity"] = str(followed)
    return header_lines(headers)


def _failure(error: Exception) -> Answer:
    if isinstance(error, NotHTTP):
        return Answer("protocol", "the answer is not HTTP: use the address of http.listen, not the lock port")
    return _tls_refusal(error) or Answer("unknown", str(error) or type(error).__name__)


def _tls_refusal(error: Exception) -> Answer | None:
    """Return the answer for a TLS error that the configuration causes."""
    if isinstance(error, ssl.SSLCertVerificationError):
        if error.verify_code == X509_EXPIRED:
            return Answer("certificate", f"the server's certificate or its CA has expired: {RENEW}")
        advice = "check the host name, and the CA in the client file or TICKETING_CA"
        return Answer("certificate", f"{error.verify_message}: {advice}")
    reason = str(getattr(error, "reason", ""))
    if "ALERT_CERTIFICATE_EXPIRED" in reason:
        return Answer(
            "certificate", "the server rejected the client certificate as expired: ask its operator for a new one"
        )
    if re.search("ALERT_.*(CERTIFICATE|UNKNOWN_CA|HANDSHAKE_FAILURE|ACCESS_DENIED)", reason):
        advice = "check the client file, or TICKETING_CLIENT_CERT and TICKETING_CLIENT_KEY"
        return Answer("certificate", f"the server requires a valid client certificate ({reason}): {advice}")
    if re.search("WRONG_VERSION_NUMBER|UNKNOWN_PROTOCOL|UNSUPPORTED_PROTOCOL|PROTOCOL_VERSION", reason):
        return Answer("protocol", f"the server doesn't speak this TLS ({reason}): check the port, or use http://")
    return None


def _parse(op: str, response: Response, sent: float) -> Answer:
    status = response.head.status
    try:
        body = _decode(response.body.decode().lstrip())[0]
        if status == 200 and body[PROOF[op]] is not None:
            return Answer("ok", "ok", body, sent + body.get("valid_ms", 0) / 1000)
        if status >= 400 and body["code"] != "ok" and (status < 500 or body["code"] in NODE_FAILURES):
            return Answer(str(body["code"]), str(body["message"]), body)
    except (ValueError, LookupError, TypeError, AttributeError, RecursionError):
        pass
    if status == 400 and b"HTTPS" in response.body:
        return Answer("protocol", "the server requires TLS: use https://")
    # An answer that was cut off has one of the API's statuses. With 417, a proxy rejects only EXPECT_CONTINUE.
    code = "unknown" if status in (200, 408, 409, 410, 417, 429) or status >= 500 else "protocol"
    return Answer(code, f"status {status} without an answer of the lock API: check the URL and any proxy")
