"""Requests to the HTTP API: the choice of a node, and the attempts that get past a silent one."""

import functools
import json
import math
import random
import socket
import threading
import weakref
from collections.abc import Callable, Hashable, Sequence
from contextlib import suppress
from dataclasses import dataclass
from http.client import HTTPException
from typing import Any
from urllib.parse import SplitResult, urlsplit

from ._answer import (
    DECISIONS,
    MAY_HOLD,
    NODE_FAILURES,
    REFUSALS,
    TEMPORARY,
    Answer,
    connection_failure,
    parse_answer,
    parse_batch,
    request_failure,
)
from ._backlog import Backlog
from ._batch_switch import BatchSwitch
from ._config import Config, FromClientFile
from ._congestion import Congestion
from ._http import TIMED_OUT, Connection, Head, NotHTTP, Response, connect_once, header_lines, wait_readable
from ._identity import NO_IDENTITY, Identity, Route, Sighting, parse_sighting
from ._lateness import Lateness
from ._lease import Lease
from ._newcomers import Vetting
from ._nodes import Node, Nodes
from ._outage import KEEP_ALIVE, MIN_ROUND
from ._reuse import find_connection, take_trial_turn
from ._scout import EXCLUSIVE, Scout
from ._spare import continue_in_background, prepare_spare
from ._threads import PerProcess
from ._tls import Tls
from ._trace import Headers
from ._values import now

# In seconds.
FIRST_TIMEOUT = 0.5  # an answer that is this late gets a second attempt
ANSWER_TIMEOUT = 10  # a working server answers within this time after the poll
TAKE_BACK_TIMEOUT = 1  # for cancelling a claim at a server that this client doesn't follow
MAX_LATENCY = 1  # the most that one slow answer counts for in Transport.latency
JUST_RELOADED = 0.002  # files that were read this recently count as unchanged
RENEWAL_RELOAD = 0.1  # the same after a renewal, of which there can be hundreds in a second
AVOID_FAILED = 60  # for how long other nodes are preferred

MAX_PENDING = 3  # unanswered attempts of one request
MAX_DOUBLINGS = 10  # of a timeout
MAX_HEADER_SETS = 4  # that a client keeps encoded

# A running node answers this at once with "100 Continue", however slow its disk is.
EXPECT_CONTINUE = b"Expect: 100-continue\r\n"

_encode = json.JSONEncoder(check_circular=False).encode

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
        self.congestion = Congestion()
        self.batch_switches = {"acquire": BatchSwitch(), "release": BatchSwitch()}
        self.headers = functools.lru_cache(MAX_HEADER_SETS)(_common_headers)
        self._refreshed_at = -math.inf
        self._nodes = Nodes({url.geturl(): Node(url) for url in config.urls})
        self.scout = Scout(config, self._nodes)
        self._vetting = Vetting(config.source, self.scout) if isinstance(config.source, FromClientFile) else None
        weakref.finalize(self.scout, _close_idle, self._nodes)  # a late probe keeps the scout, and adds a connection

    @property
    def client(self) -> Hashable:
        """What the transports that can share a renewer have in common."""
        return self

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

    def unreserve(self) -> None:
        """Let any request use the renewer's connections."""
        for node in self._nodes.copy().values():
            node.unreserve()

    def takes_batches(self, op: str) -> bool:
        """Report whether acquires or releases may share a request. In an outage, each waits for the probes itself."""
        return self.batch_switches[op].is_on() and not self.scout.outage.is_on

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
    over in whatever state it is, and returns its answer.

    In an outage, only renewals and a release's first attempt are sent. Any other waits for the client's probes.
    """

    def __init__(self, transport: Transport, op: str, breaker: Breaker, headers: Headers | None) -> None:
        self.failures = 0  # since the last answer that was not temporary
        self.took_back = False  # a cancel of the claim was sent to a server that this client didn't follow
        self.was_held_back = False  # the latest attempt has only waited for the probes
        self.has_heard_all = False  # since the last attempt that was sent, the probes of all URLs have failed
        self.wait_end = math.inf  # once it has heard all, an attempt waits for the probes only until then
        self.fresh_headers: Callable[[], Headers] | None = None  # called just before each attempt is written
        self._transport, self._config = transport, transport.config
        self._outage = transport.scout.outage
        self._op, self._breaker, self._own_headers = op, breaker, headers
        self._url: SplitResult | None = None  # of the last attempt
        self._token = ""
        self.silences = 0
        self.new_silences = 0  # since the last prompt answer
        self._hold = 0.0  # how long the server may keep the latest attempt
        self.began = 0.0  # the latest attempt
        self.has_timed_out = False  # the latest attempt
        self._has_polled = False  # an attempt has asked the server to wait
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
        """Send the first attempt if that needs no wait: the node is known, and has an idle connection."""
        transport, clock = self._transport, now()
        if self._op == "acquire":  # a release follows soon after
            transport.refresh(clock, JUST_RELOADED)
        route = transport.scout.known_route(self._op, skips_outage=self._op == "release")
        if not route:
            return
        node = transport.best_node(route.addresses)
        connection = node.take_idle(clock)
        if not connection:
            return
        self._url, self._token = node.url, self._config.source.credentials(node.url).token
        self.began, self._hold, self.has_timed_out, self.posted = clock, hold, False, INTERRUPTED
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

    def send(self, body: dict[str, Any], *, hold: float = 0, limit: float = ANSWER_TIMEOUT) -> Answer:
        """Make one attempt. The server may take `hold` seconds, and the answer may be up to `limit` late."""
        if not self.posted:
            self.began, self._hold, self.has_timed_out = now(), hold, False
            self._patience = min(self._slow_timeout(), limit)
            self.posted = self._attempt(body, hold, self._timeout(limit), limit)
        attempt, self.posted = self.posted, None
        assert attempt
        answer = attempt if isinstance(attempt, Answer) else self._await(attempt)
        self._conclude(answer)
        return answer

    def follow(self, batch: "Request") -> None:
        """Count the attempt of a batch as this request's first one."""
        self.began, self.has_timed_out, self._was_late = batch.began, batch.has_timed_out, batch._was_late
        self.silences, self.new_silences, self.took_back = batch.silences, batch.new_silences, batch.took_back

    def is_pending(self) -> bool:
        return bool(self._pending)

    def _conclude(self, answer: Answer) -> None:
        """Note how the latest attempt has ended."""
        self.silences += self.has_timed_out
        self.new_silences += self.has_timed_out
        self._was_late = self.has_timed_out or now() - self.began >= self._hold + FIRST_TIMEOUT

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

    def pause(self, longest: float) -> float:
        """Return the time before the next attempt. It is 0 after any wait, and until each node had its turn."""
        if self.has_timed_out or self.was_held_back:
            return 0
        rounds, rest = divmod(self.failures, len(self._config.urls))
        return 0 if rest else min(0.05 * rounds, longest) * random.uniform(0.5, 1)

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
        if self._op != "renew" or self.failures:  # reading a file delays a renewal while the GIL is scarce
            self._transport.reload(self.failures > 0, limit)
        route = self._find_route(limit)
        if not route.addresses:
            message = route.message if route.is_outage else f"{self._op}: {route.message}"
            return self._earlier_answer() or Answer(route.code, message, is_conflict=route.is_conflict)
        node = self._transport.best_node(route.addresses)
        slow = self._slow_attempt(node)
        if slow:
            slow.deadline = now() + timeout
            return slow

        self._close_pending(keep=MAX_PENDING - 1)
        credentials = self._config.source.credentials(node.url)
        self._url, self._token = node.url, credentials.token
        try:
            connection, is_new = self._connect(node, credentials.tls, max(timeout, FIRST_TIMEOUT))
        except OSError as error:
            self.has_timed_out = isinstance(error, TimeoutError)
            continue_in_background(node, credentials.tls, error)
            return self._earlier_answer() or self._judge(node, connection_failure(error))
        if self._breaker.tripped and is_new:  # for example, the name lookup took longer than the call
            prepare_spare(node, credentials.tls, connection)
            return Answer("unreachable", f"{self._op}: the request was cancelled")
        return self._write(node, connection, route, body, now(), hold + timeout)

    def _find_route(self, limit: float) -> Route:
        if self.has_heard_all and now() < self.wait_end:
            limit = min(limit, self.wait_end - now())
        # A drained server is not ready, but it accepts releases.
        skips_outage = self._op == "renew" or (self._op == "release" and not self.failures)
        route = self._transport.scout.route(self._op, limit, lambda: self._breaker.tripped, skips_outage)
        self.began, self.was_held_back = now(), route.is_outage
        self.has_heard_all = route.is_outage and (route.has_heard_all or self.has_heard_all)
        return route

    def _slow_attempt(self, node: Node) -> _Attempt | None:
        """Return an open attempt that is awaited again, because another one would only cost its node a handshake."""
        if not (self._outage.is_on and self._outage.is_list):
            return None
        slow = next((attempt for attempt in self._pending if attempt.node is node), None)
        if not slow:
            return None
        has_turn = self._outage.take_turn()
        return None if has_turn else slow

    def _connect(self, node: Node, tls: Tls, timeout: float) -> tuple[Connection, bool]:
        """Return a connection, and whether it is new."""
        is_retry = self.failures > 0
        is_trial = take_trial_turn(node, self._outage) if is_retry else False
        idle = None if is_trial else find_connection(node, self._outage, timeout, is_retry, self._op == "renew")
        connection = idle or Connection(node.url, tls, timeout, node.failures)
        connection.is_trial = is_trial
        return connection, not idle

    def _write(
        self, node: Node, connection: Connection, route: Route, body: dict[str, Any], sent: float, timeout: float
    ) -> _Attempt | Answer:
        connection.write_timeout = timeout
        try:
            connection.send("POST", f"/v1/{self._op}", self._headers(), _encode(body).encode())
        except (OSError, HTTPException, NotHTTP) as error:
            connection.close()
            self.has_timed_out = isinstance(error, TimeoutError)
            return self._judge(node, request_failure(error))
        attempt = _Attempt(node, connection, sent, route, body, now() + timeout)  # the write may have waited
        self._pending.append(attempt)
        return attempt

    def _headers(self) -> bytes:
        followed = self._transport.scout.followed if self._op in EXCLUSIVE else NO_IDENTITY
        common = self._transport.headers(self._token, len(self._config.source.urls) > 1, followed)
        if self._outage.keeps_connections:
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
            clock = now()  # read before the sockets, so that a pause of this process is not blamed on the node
            self._breaker.watch(latest.connection.socket)
            try:
                wait_readable([attempt.connection for attempt in self._pending], deadline - now())
            finally:
                self._breaker.watch(None)
            answer = self._earlier_answer(but=latest) or self._read(latest)
            if answer:
                return answer
            slow_deadline = latest.sent + self._hold + self._patience
            gets_more_time = self._patience > 0 and deadline < slow_deadline and latest.connection.has_input()
            if gets_more_time:
                deadline = slow_deadline
            elif clock >= deadline or self._breaker.tripped:
                return self._time_out(latest)

    def _time_out(self, latest: _Attempt) -> Answer:
        self.has_timed_out = True
        return self._judge(latest.node, Answer("unknown", f"{TIMED_OUT} {now() - latest.sent:.1f} s"))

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
            answer = self._parse(attempt, response)
            sighting = parse_sighting(head.identity, head.age)
            is_usual = answer.code == "ok" and scout.confirms(node.address, sighting, clock)
            if not is_usual:
                may_need_cancel = sighting.identity != scout.followed
                if may_need_cancel and not may_wait:
                    return None
                answer = self._check_identity(attempt, head, sighting, answer)
            serves = answer.code not in NODE_FAILURES
            stays_at_node = serves or self._awaits_leader(answer)
            reusable = head.reusable and stays_at_node and not self._breaker.tripped
            node.not_leader = clock if head.forwarded else -math.inf
            if head.forwarded:
                scout.refresh()
        except (OSError, HTTPException, NotHTTP) as error:
            answer = request_failure(error)

        self._pending.remove(attempt)
        if reusable and not attempt.connection.is_watched:
            node.keep_answered(attempt.connection, clock, serves, is_reserved=self._op == "renew")
        else:
            attempt.connection.close()
        if answer.code == "ok" and self._op in ("renew", "release"):
            self._transport.latency = min(clock - attempt.sent, MAX_LATENCY)
        if answer.code not in NODE_FAILURES:
            self._transport.lateness.note(clock - attempt.sent - self._hold, clock)
            self._transport.congestion.note_round_trip(clock - attempt.sent)
        answer.asked, answer.status = attempt.body, attempt.response.head.status if attempt.response else 0
        return self._judge(node, answer)

    def _parse(self, attempt: _Attempt, response: Response) -> Answer:
        """A call that waits outlasts a proxy's error page at a URL that has worked, whose route may be changing."""
        batch, node = attempt.body.get("locks"), attempt.node
        if batch:
            answer = parse_batch(self._op, response, attempt.sent, len(batch))
        else:
            answer = parse_answer(self._op, response, attempt.sent)
            self._has_polled |= self._hold > 0
        node.has_answered |= bool(answer.body)
        if answer.code == "protocol" and self._has_polled and node.has_answered:
            answer.code = "unknown"
        return answer

    def _awaits_leader(self, answer: Answer) -> bool:
        return answer.lacks_leader and self._outage.keeps_connections

    def _check_identity(self, attempt: _Attempt, head: Head, sighting: Sighting, answer: Answer) -> Answer:
        """Return the answer if it counts, and otherwise "other_cluster"."""
        if answer.code not in DECISIONS:
            return answer
        scout, identity = self._transport.scout, sighting.identity
        counts = scout.admits(self._op, attempt.node.address, sighting, attempt.route, answer.code == "ok")
        if not counts:
            if self._op == "acquire":
                self._take_back(attempt, head, answer)
            problem = f"the server has the identity {identity}, but this client follows {scout.followed}"
            return Answer("other_cluster", problem)

        answer.note_lost_data(is_stranger=identity != scout.followed)
        return answer

    def _take_back(self, attempt: _Attempt, head: Head, answer: Answer) -> None:
        """Cancel the claims at a server that has ignored the followed identity. If this fails, their leases end."""
        url = attempt.node.url
        entries = attempt.body.get("locks") or [attempt.body]
        results = zip(entries, answer.parts or [answer] * len(entries), strict=True)
        with suppress(OSError, HTTPException, NotHTTP):
            for entry in [entry for entry, result in results if result.code in MAY_HOLD]:
                self.took_back = True
                if not head.reusable:  # otherwise the same connection leads past a load balancer to the same server
                    attempt.connection.close()
                    attempt.connection = connect_once(url, self._config.source.credentials(url).tls, TAKE_BACK_TIMEOUT)
                body = {"key": entry["key"], "name": attempt.body["name"], "claim": entry["claim"]}
                attempt.connection.send("POST", "/v1/cancel", self._headers(), json.dumps(body).encode())
                head = attempt.connection.await_response(TAKE_BACK_TIMEOUT).head

    def _judge(self, node: Node, answer: Answer) -> Answer:
        """Note what an answer says about its node, and name the node in the message."""
        if answer.code not in NODE_FAILURES:
            node.failed = -math.inf
            self._outage.end()
        elif not self._breaker.tripped:
            self._note_failure(node, answer)
        if answer.code == "unauthorized":
            answer.message = self._config.source.explain_rejection(self._token)
        answer.message = f"{self._op} at {node.url.netloc}: {answer.message}"
        for part in answer.parts:
            if part.code != "ok":
                part.message = f"{self._op} at {node.url.netloc}: {part.message}"
        return answer

    def _note_failure(self, node: Node, answer: Answer) -> None:
        if self._awaits_leader(answer):
            node.avoid()
        else:
            node.fail(self.began if self.has_timed_out else math.inf, is_renewal=self._op == "renew")
        if answer.code != "other_cluster":
            self._transport.scout.lose(node.address)
        self._outage.note(node.address, node.url.netloc, self.began, answer)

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
