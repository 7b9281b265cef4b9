"""HTTP/1.1 connections that never block after the handshake, so that one thread can wait for several answers.

A request also needs few system calls. That matters because each one gives the GIL away.
"""

import io
import math
import os
import select
import socket
import ssl
import weakref
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from http.client import HTTPException, HTTPResponse, IncompleteRead
from typing import cast
from urllib.parse import SplitResult

from ._threads import waiting
from ._tls import Tls
from ._values import now

MAX_ANSWER = 1 << 20

_NOT_READY = (BlockingIOError, ssl.SSLWantReadError, ssl.SSLWantWriteError)

_sockets: weakref.WeakSet[socket.socket] = weakref.WeakSet()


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


@dataclass
class Response:
    status: int
    body: bytes
    forwarded: bool
    reusable: bool
    identity: str
    age: str


class Connection:
    def __init__(self, url: SplitResult, tls: Tls, timeout: float, rotation: int) -> None:
        """Connect to one of the host's addresses. Another `rotation` begins with another one."""
        secure = url.scheme == "https"
        context = tls.context() if secure else None
        with waiting():
            sock = _dial(url.hostname, url.port or (443 if secure else 80), timeout, rotation)
        try:
            sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, True)
            sock.setblocking(False)
            if context:
                name = tls.server_name or url.hostname
                sock = context.wrap_socket(sock, server_hostname=name, do_handshake_on_connect=False)
                _shake_hands(sock, timeout)
        except BaseException:
            sock.close()
            raise
        _sockets.add(sock)
        self.socket = sock
        self._url = url
        self._received = b""

    def close(self) -> None:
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

    def send(self, method: str, path: str, headers: Mapping[str, str], body: bytes = b"") -> None:
        fields = {"Host": self._url.netloc, "Content-Length": len(body), **headers}
        lines = [f"{method} {self._url.path}{path} HTTP/1.1", *(f"{name}: {value}" for name, value in fields.items())]
        self._received = b""
        try:
            self.socket.sendall("\r\n".join(lines).encode() + b"\r\n\r\n" + body)  # it fits the empty send buffer
        except OSError:
            self.receive()  # raises the TLS alert, if that says why the server has closed the connection
            raise

    def receive(self) -> Response | None:
        """Read what has arrived, and return the response if it is complete."""
        while len(self._received) <= MAX_ANSWER:
            try:
                data = self.socket.recv(1 << 16)
            except _NOT_READY:
                return None
            self._received += data
            response = _parse(self._received, closed=not data)
            if response:
                return response
            if not data:
                raise ConnectionError("the connection closed without an answer")
        raise HTTPException(f"the answer is longer than {MAX_ANSWER} bytes")

    def await_response(self, timeout: float) -> Response:
        deadline = now() + timeout
        while not (response := self.receive()):
            if now() >= deadline:
                raise TimeoutError(f"no answer within {timeout} s")
            wait_readable([self], max(0, deadline - now()))
        return response


def _dial(host: str | None, port: int, timeout: float, rotation: int) -> socket.socket:
    addresses = [str(info[4][0]) for info in socket.getaddrinfo(host, port, type=socket.SOCK_STREAM)]
    first = rotation % len(addresses)
    *others, last = addresses[first:] + addresses[:first]
    for address in others:
        with suppress(OSError):
            return socket.create_connection((address, port), timeout)
    return socket.create_connection((last, port), timeout)


def _shake_hands(sock: ssl.SSLSocket, timeout: float) -> None:
    """Wait outside the ssl module, so that other threads can tell a silent server from work in OpenSSL."""
    deadline = now() + timeout
    while True:
        is_late = now() >= deadline  # read before the socket, so that a pause of this process is not a timeout
        try:
            sock.do_handshake()
            return
        except (ssl.SSLWantReadError, ssl.SSLWantWriteError) as error:
            if is_late:
                raise TimeoutError("the TLS handshake timed out") from None
            _wait([sock], max(0, deadline - now()), to_write=isinstance(error, ssl.SSLWantWriteError))


def wait_readable(connections: Sequence[Connection], timeout: float) -> None:
    _wait([connection.socket for connection in connections], timeout, to_write=False)


def _wait(sockets: Sequence[socket.socket], timeout: float, to_write: bool) -> None:
    if any(sock.fileno() < 0 for sock in sockets):  # after a fork
        return
    with waiting():
        if not hasattr(select, "poll"):
            select.select([] if to_write else sockets, sockets if to_write else [], [], timeout)
            return
        poller = select.poll()  # select can't take descriptors above 1023
        for sock in sockets:
            poller.register(sock, select.POLLOUT if to_write else select.POLLIN)
        poller.poll(math.ceil(timeout * 1000))


class _Recording:
    """Gives received bytes to the standard library's parser, which expects a socket."""

    def __init__(self, data: bytes) -> None:
        self._data = data

    def makefile(self, mode: str) -> io.BytesIO:
        return io.BytesIO(self._data)


def _parse(data: bytes, closed: bool) -> Response | None:
    if not b"HTTP/".startswith(data[:5]):
        raise NotHTTP
    if b"\r\n\r\n" not in data:
        return None
    response = HTTPResponse(cast(socket.socket, _Recording(data)))
    response.begin()
    ends_with_connection = response.length is None and not response.chunked
    if ends_with_connection and not closed:
        return None
    if response.chunked and not data.endswith(b"\r\n\r\n"):
        return None
    try:
        body = response.read()
    except IncompleteRead:
        return None
    forwarded, identity = response.getheader("Ticketing-Forwarded"), response.getheader("Ticketing-Identity", "")
    age = response.getheader("Ticketing-Age-Ms", "")
    return Response(response.status, body, bool(forwarded), not response.will_close, identity, age)
