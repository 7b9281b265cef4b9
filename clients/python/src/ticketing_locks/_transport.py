"""Single requests to the HTTP API: the choice of a node, and its connections."""

import json
import math
import os
import random
import socket
import ssl
import weakref
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, field
from http.client import HTTPConnection, HTTPException, HTTPSConnection
from typing import Any
from urllib.parse import SplitResult

from ._config import Config
from ._values import now

CONNECT_TIMEOUT = 3
ANSWER_TIMEOUT = 10  # a working server answers within this time after the poll
AVOID_FAILED = 60  # seconds for which other nodes are preferred
MAX_IDLE = 8  # connections to each node
MAX_IDLE_TIME = 30  # below the timeouts of the server and of common load balancers
MAX_ANSWER = 1 << 20

# The codes after which another node may succeed. "unreachable" and "certificate" are this library's.
REFUSALS = ("unauthorized", "certificate")
NODE_FAILURES = ("unreachable", "no_leader", "unknown", *REFUSALS)
TEMPORARY = ("busy", "superseded", *NODE_FAILURES)

# The field that proves a success. A proxy's page can have status 200 too.
PROOF = {"acquire": "token", "renew": "valid_ms", "release": "released", "cancel": "released", "holders": "count"}

_sockets: weakref.WeakSet[socket.socket] = weakref.WeakSet()


def _close_inherited() -> None:
    """Close a child's copies at once.

    Later, a daemon may have reused their descriptors. Greenlets survive a fork, and would read the parent's answers.
    """
    for sock in list(_sockets):
        with suppress(OSError):
            os.close(sock.detach())  # sock.close() would wait for a response that is being read


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_close_inherited)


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
    forwarded: float = -math.inf
    idle: list[tuple[HTTPConnection, float, int]] = field(default_factory=list)  # with time and process ID


class Transport:
    """It has no mutex, which a fork could leave locked. Threads share lists only through atomic calls."""

    def __init__(self, config: Config) -> None:
        self.config = config
        self.waiters: list[tuple[int, str]] = []  # process ID and key
        self._nodes = [_Node(url) for url in config.urls]
        weakref.finalize(self, _close_idle, self._nodes)

    def pause(self, failures: int, longest: float) -> float:
        """Return the time before the next attempt. It is 0 until each node had its turn."""
        rounds, rest = divmod(failures, len(self._nodes))
        return 0 if rest else min(0.05 * rounds, longest) * random.uniform(0.5, 1)

    def post(
        self,
        op: str,
        body: dict[str, Any],
        timeout: float,
        *,
        token: str | None = None,
        trace: str | None = None,
        using: Callable[[socket.socket | None], bool] = lambda _: False,
    ) -> Answer:
        """Send one request to the most promising node.

        `using` gets the socket, and afterwards None. It returns whether it may have shut the socket down.
        """
        recent = now() - AVOID_FAILED
        node = min(self._nodes, key=lambda n: (max(n.failed, recent), n.forwarded))
        headers = {"Content-Type": b"application/json"}
        if token := token or self.config.token():
            headers["Authorization"] = b"Bearer " + token.encode()
        if len(self._nodes) > 1:
            headers["Ticketing-Cluster"] = b"required"
        if trace:
            headers["traceparent"] = trace.encode()

        connection = None
        try:
            connection = _take_idle(node) or self._connect(node.url, min(timeout, CONNECT_TIMEOUT))
            using(connection.sock)
            connection.sock.settimeout(timeout)
            sent = now()
            connection.request("POST", f"{node.url.path}/v1/{op}", json.dumps(body).encode(), headers)
            with connection.getresponse() as response:
                answer = _parse(op, response.status, response.read(MAX_ANSWER), sent)
                reusable = response.isclosed() and not response.will_close
            node.forwarded = now() if response.getheader("Ticketing-Forwarded") else -math.inf
        except ssl.SSLCertVerificationError as error:
            answer = Answer("certificate", f"{error.verify_message}: check the host name and TICKETING_CA")
        except OSError as error:
            unreachable = Answer("unreachable", f"{error}: check that the server runs and has http.listen set")
            answer = Answer("unknown", str(error)) if connection else unreachable
        except HTTPException as error:
            answer = Answer("unknown", f"{type(error).__name__}: check that this is the address of http.listen")
        finally:
            broken_off = using(None)

        failed = answer.code in NODE_FAILURES
        if not failed:
            node.failed = -math.inf
        elif not broken_off:
            node.failed = now()
            _close_idle([node])  # a load balancer may lead a new connection to a better node
        if connection and not failed and not broken_off and reusable and len(node.idle) < MAX_IDLE:
            node.idle.append((connection, now(), os.getpid()))
        elif connection:
            connection.close()
        answer.message = f"{op} at {node.url.netloc}: {answer.message}"
        return answer

    def _connect(self, url: SplitResult, timeout: float) -> HTTPConnection:
        connection = (
            HTTPSConnection(url.netloc, timeout=timeout, context=self.config.tls())
            if url.scheme == "https"
            else HTTPConnection(url.netloc, timeout=timeout)
        )
        connection.connect()
        _sockets.add(connection.sock)
        return connection


def _parse(op: str, status: int, data: bytes, sent: float) -> Answer:
    with suppress(ValueError, LookupError, TypeError, AttributeError, RecursionError):
        body = json.loads(data)
        if status == 200 and body[PROOF[op]] is not None:
            return Answer("ok", "ok", body, sent + body.get("valid_ms", 0) / 1000)
        if status >= 400 and body["code"] != "ok" and (status < 500 or body["code"] in NODE_FAILURES):
            return Answer(str(body["code"]), str(body["message"]), body)
    # An answer that was cut off has one of the API's statuses.
    code = "unknown" if status in (200, 408, 409, 410, 429) or status >= 500 else "protocol"
    return Answer(code, f"status {status} without an answer of the lock API: check the URL and any proxy")


def _take_idle(node: _Node) -> HTTPConnection | None:
    with suppress(IndexError):
        while True:
            connection, since, pid = node.idle.pop()
            if pid == os.getpid() and now() - since < MAX_IDLE_TIME:
                try:
                    connection.sock.setblocking(False)
                    connection.sock.recv(1)
                except (BlockingIOError, ssl.SSLWantReadError):
                    return connection  # the server hasn't closed it
                except OSError:
                    pass
            connection.close()  # sends nothing while a parent process has it open
    return None


def _close_idle(nodes: list[_Node]) -> None:
    for node in nodes:
        with suppress(IndexError):
            while True:
                node.idle.pop()[0].close()
