"""Requests to the HTTP API: the choice of a node, and the attempts that get past a silent one."""

import json
import math
import os
import random
import re
import socket
import ssl
import threading
import weakref
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from functools import cached_property
from http.client import HTTPException
from typing import Any
from urllib.parse import SplitResult, urlsplit

from ._config import Config, FromClientFile
from ._http import Connection, NotHTTP, Response, wait_readable
from ._identity import NO_IDENTITY, Route, parse_sighting
from ._lease import Lease
from ._newcomers import Vetting
from ._scout import EXCLUSIVE, Scout
from ._trace import Headers
from ._values import now

# In seconds.
FIRST_TIMEOUT = 0.5  # an answer that is this late gets a second attempt
ANSWER_TIMEOUT = 10  # a working server answers within this time after the poll
TAKE_BACK_TIMEOUT = 1  # for cancelling a claim at a server that this client doesn't follow
MAX_LATENCY = 1  # the most that one slow answer counts for in later timeouts
AVOID_FAILED = 60  # for how long other nodes are preferred
MAX_IDLE_TIME = 30  # below the timeouts of the server and of common load balancers

MAX_IDLE = 8  # connections to each node
MAX_PENDING = 4  # unanswered attempts of one request
MIN_ROUND = 3  # attempts that count as trying every node; one address can be a load balancer

# The codes after which another node may succeed. "unreachable", "certificate" and "protocol" are this library's.
REFUSALS = ("unauthorized", "certificate", "protocol")
NODE_FAILURES = ("unreachable", "no_leader", "unknown", "other_cluster", *REFUSALS)
TEMPORARY = ("busy", "superseded", *NODE_FAILURES)
# Only a leader gives these answers, so one without an identity proves that its cluster has none.
DECISIONS = ("ok", "waiting", "held", "done", "period_over", "not_current", "other_cluster")

LOST_DATA = "the server has lost its data, or was restored or replaced, and no longer knows this grant"

X509_EXPIRED = 10  # OpenSSL's X509_V_ERR_CERT_HAS_EXPIRED
RENEW = """its operator must renew it ("ticketing generate renew"), or this machine's clock is wrong"""

# The field that proves a success. A proxy's page can have status 200 too.
PROOF = {"acquire": "token", "renew": "valid_ms", "release": "released", "cancel": "released", "holders": "count"}


@dataclass
class Answer:
    code: str  # "ok" for a success
    message: str
    body: dict[str, Any] = field(default_factory=dict)
    valid_until: float = 0


@dataclass
class _Node:
    url: SplitResult
    failed: float = -math.inf
    failures: int = 0  # a host name can have several addresses, and each failure moves on to the next
    not_leader: float = -math.inf  # when it last forwarded a request or failed
    idle: list[tuple[Connection, float, int]] = field(default_factory=list)  # with time and process ID

    @cached_property
    def address(self) -> str:
        return self.url.geturl()

    def take_idle(self) -> Connection | None:
        with suppress(IndexError):
            while True:
                connection, since, pid = self.idle.pop()
                if pid == os.getpid() and now() - since < MAX_IDLE_TIME and connection.is_open():
                    return connection
                connection.close()
        return None

    def fail(self) -> None:
        self.failed = self.not_leader = now()
        self.failures += 1
        _close_idle([self])  # a load balancer may lead a new connection to a better node


def _close_idle(nodes: list[_Node]) -> None:
    for node in nodes:
        with suppress(IndexError):
            while True:
                node.idle.pop()[0].close()


class Transport:
    """It has no mutex of its own, which a fork could leave locked. Threads share lists only through atomic calls."""

    def __init__(self, config: Config) -> None:
        self.config = config
        self.latency = 0.0  # of the last answer that didn't wait for a lock
        self.old_server_until = -math.inf  # until then, acquires leave out the fields that a server has rejected
        self.scout = Scout(config)
        self._nodes = [_Node(url) for url in config.urls]
        self._vetting = Vetting(config.source, self.scout) if isinstance(config.source, FromClientFile) else None
        weakref.finalize(self, _close_idle, self._nodes)

    def request(self, op: str, breaker: "Breaker | None" = None, trace: Headers | None = None) -> "Request":
        return Request(self, op, breaker or Breaker(), trace)

    def new_lease(self, length: float) -> Lease:
        return Lease(length)

    def reload(self, is_urgent: bool, limit: float) -> None:
        """Read the token file or the client file again. An urgent caller waits a moment for new URLs."""
        self.config.source.reload()
        if self._vetting:
            self._vetting.advance(is_urgent, limit)

    def best_node(self, addresses: Sequence[str]) -> _Node:
        known = [node.address for node in self._nodes]
        self._nodes.extend([_Node(urlsplit(address)) for address in addresses if address not in known])
        recent = now() - AVOID_FAILED
        nodes = [node for node in self._nodes if node.address in addresses]
        return min(nodes, key=lambda node: (max(node.failed, recent), node.not_leader))

    def shares_servers(self, other: "Transport") -> bool:
        return not set(self.config.urls).isdisjoint(other.config.urls)


class Breaker:
    """Lets another thread end the wait for an answer."""

    def __init__(self) -> None:
        self.tripped = False
        self._socket: socket.socket | None = None
        self._mutex = threading.RLock()

    def trip(self) -> None:
        with self._mutex:
            self.tripped = True
            self.watch(self._socket)

    def watch(self, sock: socket.socket | None) -> None:
        with self._mutex, suppress(OSError):
            self._socket = sock
            if sock and self.tripped:
                socket.socket.shutdown(sock, socket.SHUT_RDWR)  # SSLSocket's own would turn encryption off first


@dataclass
class _Attempt:
    node: _Node
    connection: Connection
    sent: float
    route: Route
    body: dict[str, Any]


class Request:
    """The attempts of one request. Its user decides whether to send another one.

    A frozen node looks like a slow one. So the next attempt starts early, on a new connection, and the earlier ones
    stay open: the first answer counts. Only an acquire closes them, because it may accept only its latest grant.
    """

    def __init__(self, transport: Transport, op: str, breaker: Breaker, trace: Headers | None) -> None:
        self.failures = 0  # since the last answer that was not temporary
        self.took_back = False  # a cancel of the claim was sent to a server that this client didn't follow
        self.round = max(len(transport.config.urls), MIN_ROUND)
        self._transport, self._config = transport, transport.config
        self._op, self._breaker, self._trace = op, breaker, trace
        self._url, self._token = transport.config.urls[0], ""  # of the last attempt
        self._silences = 0
        self._timed_out = False
        self._latest: list[Answer] = []  # the last failures, one for each address
        self._pending: list[_Attempt] = []

    def __enter__(self) -> "Request":
        return self

    def __exit__(self, *error: object) -> None:
        self._close_pending(keep=0)

    def send(self, body: dict[str, Any], *, hold: float = 0, limit: float = ANSWER_TIMEOUT) -> Answer:
        """Make one attempt. The server may take `hold` seconds, and the answer may be up to `limit` late."""
        usual = max(FIRST_TIMEOUT, 3 * self._transport.latency)
        timeout = min(usual * 2 ** min(self._silences // MIN_ROUND, 10), limit)
        self._timed_out = False
        answer = self._attempt(body, hold, timeout, limit)
        self._silences += self._timed_out

        if answer.code in TEMPORARY:
            self.failures += 1
            self._latest = [*self._latest, answer][-len(self._config.urls) :]
        else:
            self.failures, self._latest = 0, []
        if answer.code not in TEMPORARY or self._op == "acquire":
            self._close_pending(keep=0)
        if answer.code == "ok" and self._op == "renew" and self._config.client_file:
            self._transport.reload(False, limit)  # so that a holder checks new URLs while its cluster serves
        return answer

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
        return reached[-1] if self._token == self._config.source.credentials(self._url).token else None

    def _attempt(self, body: dict[str, Any], hold: float, timeout: float, limit: float) -> Answer:
        self._close_pending(keep=MAX_PENDING - 1)
        if self._op != "renew" or self.failures:  # reading a file delays a renewal while the GIL is scarce
            self._transport.reload(self.failures > 0, limit)
        route = self._transport.scout.route(self._op, limit, lambda: self._breaker.tripped)
        if not route.addresses:
            return self._earlier_answer() or Answer(route.code, f"{self._op}: {route.message}")
        node = self._transport.best_node(route.addresses)
        credentials = self._config.source.credentials(node.url)
        self._url, self._token = node.url, credentials.token
        try:
            idle = None if self.failures else node.take_idle()
            connection = idle or Connection(node.url, credentials.tls, max(timeout, FIRST_TIMEOUT), node.failures)
        except OSError as error:
            self._timed_out = isinstance(error, TimeoutError)
            unreachable = Answer("unreachable", f"{error}: check that the server runs and has http.listen set")
            return self._earlier_answer() or self._judge(node, _tls_refusal(error) or unreachable)

        attempt = _Attempt(node, connection, now(), route, body)
        try:
            connection.send("POST", f"/v1/{self._op}", self._headers(), json.dumps(body).encode())
        except (OSError, HTTPException, NotHTTP) as error:
            connection.close()
            return self._judge(node, _failure(error))
        self._pending.append(attempt)
        return self._await(attempt, now() + hold + timeout)

    def _headers(self) -> dict[str, str]:
        headers = {"Content-Type": "application/json"}
        if self._token:
            headers["Authorization"] = f"Bearer {self._token}"
        if len(self._config.urls) > 1:
            headers["Ticketing-Cluster"] = "required"
        followed = self._transport.scout.followed
        if self._op in EXCLUSIVE and followed != NO_IDENTITY:
            headers["Ticketing-Identity"] = str(followed)
        return headers | (self._trace or {})

    def _await(self, latest: _Attempt, deadline: float) -> Answer:
        """Return the answer to the latest attempt, or a final answer to an earlier one."""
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
            if late or self._breaker.tripped:
                self._timed_out = True
                return self._judge(latest.node, Answer("unknown", f"no answer within {now() - latest.sent:.1f} s"))

    def _earlier_answer(self, but: _Attempt | None = None) -> Answer | None:
        for attempt in self._pending.copy():
            answer = None if attempt is but else self._read(attempt)
            if answer and answer.code not in TEMPORARY:
                return answer
        return None

    def _read(self, attempt: _Attempt) -> Answer | None:
        node, reusable = attempt.node, False
        try:
            response = attempt.connection.receive()
            if not response:
                return None
            answer = self._check_identity(attempt, response, _parse(self._op, response, attempt.sent))
            reusable = response.reusable and answer.code not in NODE_FAILURES and not self._breaker.tripped
            node.not_leader = now() if response.forwarded else -math.inf
            if response.forwarded:
                self._transport.scout.refresh()
        except (OSError, HTTPException, NotHTTP) as error:
            answer = _failure(error)

        self._pending.remove(attempt)
        if reusable and len(node.idle) < MAX_IDLE:
            node.idle.append((attempt.connection, now(), os.getpid()))
        else:
            attempt.connection.close()
        if answer.code == "ok" and self._op in ("renew", "release"):
            self._transport.latency = min(now() - attempt.sent, MAX_LATENCY)
        return self._judge(node, answer)

    def _check_identity(self, attempt: _Attempt, response: Response, answer: Answer) -> Answer:
        """Return the answer if it counts, and otherwise "other_cluster"."""
        if answer.code not in DECISIONS:
            return answer
        scout, sighting = self._transport.scout, parse_sighting(response.identity, response.age)
        identity = sighting.identity
        counts = scout.admits(self._op, attempt.node.address, sighting, attempt.route, answer.code == "ok")
        if not counts:
            if self._op == "acquire" and answer.code in ("ok", "waiting"):
                self._take_back(attempt, response)
            problem = f"the server has the identity {identity}, but this client follows {scout.followed}"
            return Answer("other_cluster", problem)

        is_lost = answer.code == "not_current" and (answer.body.get("lost") or identity != scout.followed)
        return Answer(answer.code, LOST_DATA, answer.body | {"lost": True}) if is_lost else answer

    def _take_back(self, attempt: _Attempt, response: Response) -> None:
        """Cancel a claim at a server that has ignored the followed identity. If this fails, the lease ends it."""
        self.took_back, url = True, attempt.node.url
        body = json.dumps({name: attempt.body[name] for name in ("key", "name", "claim")}).encode()
        with suppress(OSError, HTTPException, NotHTTP):
            if not response.reusable:  # otherwise the same connection leads past a load balancer to the same server
                attempt.connection.close()
                attempt.connection = Connection(url, self._config.source.credentials(url).tls, TAKE_BACK_TIMEOUT, 0)
            attempt.connection.send("POST", "/v1/cancel", self._headers(), body)
            attempt.connection.await_response(TAKE_BACK_TIMEOUT)

    def _judge(self, node: _Node, answer: Answer) -> Answer:
        """Note what an answer says about its node, and name the node in the message."""
        if answer.code not in NODE_FAILURES:
            node.failed = -math.inf
        elif not self._breaker.tripped:
            node.fail()
            if answer.code != "other_cluster":
                self._transport.scout.lose(node.address)
        if answer.code == "unauthorized":
            answer.message = self._config.source.explain_rejection(self._token)
        answer.message = f"{self._op} at {node.url.netloc}: {answer.message}"
        return answer

    def _close_pending(self, keep: int) -> None:
        while len(self._pending) > keep:
            self._pending.pop().connection.close()  # a slow server answers the oldest attempt first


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
    status = response.status
    with suppress(ValueError, LookupError, TypeError, AttributeError, RecursionError):
        body = json.loads(response.body)
        if status == 200 and body[PROOF[op]] is not None:
            return Answer("ok", "ok", body, sent + body.get("valid_ms", 0) / 1000)
        if status >= 400 and body["code"] != "ok" and (status < 500 or body["code"] in NODE_FAILURES):
            return Answer(str(body["code"]), str(body["message"]), body)
    if status == 400 and b"HTTPS" in response.body:
        return Answer("protocol", "the server requires TLS: use https://")
    # An answer that was cut off has one of the API's statuses.
    code = "unknown" if status in (200, 408, 409, 410, 429) or status >= 500 else "protocol"
    return Answer(code, f"status {status} without an answer of the lock API: check the URL and any proxy")
