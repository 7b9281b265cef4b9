"""HTTP/1.1 connections that never block after the handshake, so that one thread can wait for several answers.

A request also needs few system calls. That matters because each one gives the GIL away.
"""

import functools
import io
import math
import os
import re
import select
import socket
import ssl
import time
import weakref
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from http.client import HTTPException, HTTPResponse, IncompleteRead
from typing import cast
from urllib.parse import SplitResult

from ._threads import PerProcess, waiting
from ._tls import Tls
from ._values import now

TIMED_OUT = "no answer within"  # begins the message of an attempt that has reached its limit
MAX_ANSWER = 1 << 20
MAX_LOOKUPS = 32  # of one host name at once; a lookup that hangs can't be ended, and keeps its thread
LOOKUP_PAUSE = 0.01  # seconds between two looks for room among them
MAX_HEADS = 32  # whose parsed form is kept

_INTERIM = re.compile(rb"HTTP/1\.[01] 1\d\d")
_NOT_READY = (BlockingIOError, ssl.SSLWantReadError, ssl.SSLWantWriteError)

_sockets: weakref.WeakSet[socket.socket] = weakref.WeakSet()
_lookups: PerProcess[dict[str | None, set[object]]] = PerProcess(dict)  # those under way, for each host


def _close_inherited() -> None:
    """Close a child's copies at once.

    Later, a daemon may have reused their descriptors. Greenlets survive a fork, and would read the parent's answers.
    """
    for sock in list(_sockets):
        with suppress(OSError):
            os.close(sock.detach())


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_close_inherited)


class NotHTTP(Exception):
    """The port speaks another protocol."""


class SlowHandshake(TimeoutError):
    """The TLS handshake has timed out. Its connection is still open, so that `shake_hands` can continue it."""

    def __init__(self, connection: "Connection") -> None:
        super().__init__("the TLS handshake timed out")
        self.connection = connection


@dataclass(frozen=True, slots=True)
class Head:
    status: int
    length: int | None  # of the body
    chunked: bool
    forwarded: bool
    reusable: bool
    identity: str
    age: str


@dataclass(slots=True)
class Response:
    head: Head
    body: bytes


class Connection:
    def __init__(self, url: SplitResult, tls: Tls, timeout: float, rotation: int) -> None:
        """Connect to one of the host's addresses. Another `rotation` begins with another one."""
        secure = url.scheme == "https"
        context, process = tls.context() if secure else None, os.getpid()
        with waiting():
            sock = _dial(url.hostname, url.port or (443 if secure else 80), timeout, rotation)
        try:
            _check_process(process)
            sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, True)
            sock.setblocking(False)
            if context:
                name = tls.server_name or url.hostname
                sock = context.wrap_socket(sock, server_hostname=name, do_handshake_on_connect=False)
        except BaseException:
            sock.close()
            raise
        _sockets.add(sock)
        self.socket, self._process = sock, process
        self._is_secure = secure
        self.write_timeout = timeout  # for a request that doesn't fit into the send buffer
        self.is_watched = False  # a caller waits for its descriptor, which must not get another meaning meanwhile
        self.is_spare = False  # it was opened in the background, and no call has used it yet
        self.is_trial = False  # it was opened because the URL's other connections lead to no leader
        base, host = url.path.replace("%", "%%"), url.netloc.replace("%", "%%")
        self._head = f"%s {base}%s HTTP/1.1\r\nHost: {host}\r\nContent-Length: %d\r\n"
        self._received = b""
        self._early: Response | None = None  # it arrived although the request couldn't be written
        self._is_closed = False
        self.shake_hands(timeout)

    def shake_hands(self, timeout: float) -> None:
        """Complete the TLS handshake. Any error but SlowHandshake closes the connection."""
        if not self._is_secure:
            return
        try:
            is_complete = _shake_hands(cast(ssl.SSLSocket, self.socket), timeout, self._process)
        except BaseException:
            self.socket.close()
            raise
        if not is_complete:
            raise SlowHandshake(self)

    def close(self) -> None:
        self._is_closed = True
        if not self.is_watched:
            self.socket.close()
            return
        with suppress(OSError):
            socket.socket.shutdown(self.socket, socket.SHUT_RDWR)  # SSLSocket's own would turn encryption off first

    def unwatch(self) -> None:
        self.is_watched = False
        if self._is_closed:
            self.socket.close()

    def is_open(self) -> bool:
        """Report whether an idle connection can take a request, as far as this machine knows."""
        try:
            self.socket.recv(1)
        except _NOT_READY:
            return True
        except OSError:
            pass
        return False

    def send(self, method: str, path: str, headers: bytes, body: bytes = b"") -> None:
        data = (self._head % (method, path, len(body))).encode() + headers + b"\r\n" + body
        self._received = b""
        try:
            sent = self._send_some(data)
            while sent < len(data):
                sent += self._send_some(memoryview(data)[sent:])
        except OSError:
            early = self.receive()  # raises the TLS alert, if that says why the server has closed the connection
            if not early:
                raise
            self._early = Response(replace(early.head, reusable=False), early.body)

    def _send_some(self, data: bytes | memoryview) -> int:
        try:
            return self.socket.send(data)
        except _NOT_READY:
            with waiting():
                is_ready = wait_ready([self.socket], self.write_timeout, to_write=True)
        if not is_ready:
            raise TimeoutError(f"the request was not read within {self.write_timeout:.1f} s")
        return 0

    def receive(self) -> Response | None:
        """Read what has arrived, and return the response if it is complete."""
        if self._early:
            return self._early
        while len(self._received) <= MAX_ANSWER:
            try:
                data = self.socket.recv(1 << 14)
            except _NOT_READY:
                return None
            self._received += data
            response = _parse(self._received, closed=not data)
            if response:
                return response
            if not data:
                raise ConnectionError("the connection closed without an answer")
        raise HTTPException(f"the answer is longer than {MAX_ANSWER} bytes")

    def has_input(self) -> bool:
        """Report whether `receive` has read anything since the request, such as "100 Continue"."""
        return bool(self._received)

    def await_response(self, timeout: float) -> Response:
        deadline = now() + timeout
        while not (response := self.receive()):
            if now() >= deadline:
                raise TimeoutError(f"{TIMED_OUT} {timeout:.1f} s")
            wait_readable([self], deadline - now())
        return response


def connect_once(url: SplitResult, tls: Tls, timeout: float, rotation: int = 0) -> Connection:
    """Open a connection whose handshake nobody will continue after a timeout."""
    try:
        return Connection(url, tls, timeout, rotation)
    except SlowHandshake as error:
        error.connection.close()
        raise


def header_lines(headers: Mapping[str, str]) -> bytes:
    return "".join(f"{name}: {value}\r\n" for name, value in headers.items()).encode()


def _look_up(host: str | None, port: int, timeout: float) -> list[str]:
    under_way, lookup, deadline = _lookups.get().setdefault(host, set()), object(), now() + timeout
    while len(under_way) >= MAX_LOOKUPS:
        if now() >= deadline:
            raise TimeoutError(f"{MAX_LOOKUPS} earlier lookups of the host name have no answer yet")
        time.sleep(LOOKUP_PAUSE)
    try:
        under_way.add(lookup)
        return [str(info[4][0]) for info in socket.getaddrinfo(host, port, type=socket.SOCK_STREAM)]
    finally:
        under_way.discard(lookup)


def _dial(host: str | None, port: int, timeout: float, rotation: int) -> socket.socket:
    addresses = _look_up(host, port, timeout)
    first = rotation % len(addresses)
    *others, last = addresses[first:] + addresses[:first]
    for address in others:
        with suppress(OSError):
            return socket.create_connection((address, port), timeout)
    return socket.create_connection((last, port), timeout)


def _check_process(process: int) -> None:
    """Keep a greenlet that has survived a fork from using a socket that the parent process also uses."""
    if os.getpid() != process:
        raise ConnectionError("the connection belongs to the parent process")


def _shake_hands(sock: ssl.SSLSocket, timeout: float, process: int) -> bool:
    """Report False after a timeout. It waits outside the ssl module, so that others can tell silence from work."""
    deadline = now() + timeout
    while True:
        _check_process(process)
        is_late = now() >= deadline  # read before the socket, so that a pause of this process is not a timeout
        try:
            sock.do_handshake()
            return True
        except (ssl.SSLWantReadError, ssl.SSLWantWriteError) as error:
            if is_late:
                return False
            with waiting():
                wait_ready([sock], deadline - now(), to_write=isinstance(error, ssl.SSLWantWriteError))


def wait_readable(connections: Sequence[Connection], timeout: float) -> None:
    with waiting():
        wait_ready([connection.socket for connection in connections], timeout)


def wait_ready(sockets: Sequence[socket.socket], timeout: float, to_write: bool = False) -> list[socket.socket]:
    """Return the sockets that are ready, as soon as there are any."""
    timeout = max(timeout, 0)  # a negative one would mean forever
    by_descriptor = {sock.fileno(): sock for sock in sockets}
    if -1 in by_descriptor:  # after a fork
        return list(sockets)
    if not hasattr(select, "poll"):
        readable, writable, _ = select.select([] if to_write else sockets, sockets if to_write else [], [], timeout)
        return readable + writable
    poller = select.poll()  # select can't take descriptors above 1023
    for descriptor in by_descriptor:
        poller.register(descriptor, select.POLLOUT if to_write else select.POLLIN)
    return [by_descriptor[descriptor] for descriptor, _ in poller.poll(math.ceil(timeout * 1000))]


class _Recording:
    """Gives received bytes to the standard library's parser, which expects a socket."""

    def __init__(self, data: bytes) -> None:
        self._data = data

    def makefile(self, mode: str) -> io.BytesIO:
        return io.BytesIO(self._data)


def _begin(data: bytes) -> HTTPResponse:
    response = HTTPResponse(cast(socket.socket, _Recording(data)))
    response.begin()
    return response


@functools.lru_cache(MAX_HEADS)  # the parser is slow, and a server's heads differ only in length and date
def _parse_head(lines: bytes) -> Head:
    response = _begin(lines + b"\r\n\r\n")
    forwarded, identity = response.getheader("Ticketing-Forwarded"), response.getheader("Ticketing-Identity", "")
    age, reusable = response.getheader("Ticketing-Age-Ms", ""), not response.will_close
    return Head(response.status, response.length, bool(response.chunked), bool(forwarded), reusable, identity, age)


def _parse(data: bytes, closed: bool) -> Response | None:
    lines, blank, body = data.partition(b"\r\n\r\n")
    while blank and _INTERIM.match(lines):
        data = body
        lines, blank, body = data.partition(b"\r\n\r\n")
    if not b"HTTP/".startswith(data[:5]):
        raise NotHTTP
    if not blank:
        return None

    head = _parse_head(lines)
    if head.length is not None:
        return Response(head, body[: head.length]) if len(body) >= head.length else None
    if not head.chunked:
        return Response(head, body) if closed else None
    if not data.endswith(blank):
        return None
    try:
        return Response(head, _begin(data).read())
    except IncompleteRead:
        return None
