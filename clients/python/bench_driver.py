"""Takes free locks with this library, with redis-py's Lock, or with bare requests.

cmd/peers/README.md describes the drivers. One caller is a thread, and several are asyncio tasks.
"""

import asyncio
import json
import os
import secrets
import socket
import ssl
import sys
import time
from collections.abc import AsyncIterator, Callable, Iterator
from contextlib import AbstractAsyncContextManager, AbstractContextManager, asynccontextmanager, contextmanager
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import redis
import redis.asyncio

from ticketing_locks import Locks

REDIS_LEASE = 30  # seconds
MAX_ANSWER = 4096  # bytes; the server sends an answer in one piece

Hold = Callable[[str], AbstractContextManager[object]]
AsyncHold = Callable[[str], AbstractAsyncContextManager[object]]


class Bare:
    """Sends the two requests of a lock, and does nothing else."""

    def __init__(self) -> None:
        file = json.loads(Path(os.environ["TICKETING_CLIENT_FILE"]).read_text())
        url = urlsplit(file["urls"][0])
        self._host, self._port = url.hostname, url.port or 443
        self._tls = ssl.create_default_context(cadata=file["ca"])
        self._headers = f"Host: {url.netloc}\r\nAuthorization: Bearer {file['token']}\r\nContent-Type: application/json"
        connection = socket.create_connection((self._host, self._port))
        self._socket = self._tls.wrap_socket(connection, server_hostname=self._host)
        self._idle: list[tuple[asyncio.StreamReader, asyncio.StreamWriter]] = []

    def _request(self, op: str, **fields: str) -> bytes:
        body = json.dumps(fields)
        return f"POST /v1/{op} HTTP/1.1\r\n{self._headers}\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode()

    def _acquire(self, key: str) -> bytes:
        return self._request("acquire", key=key, claim=secrets.token_hex(16))

    def _release(self, key: str, grant: bytes) -> bytes:
        _, _, body = grant.partition(b"\r\n\r\n")
        return self._request("release", key=key, token=json.loads(body)["token"])

    @contextmanager
    def hold(self, key: str) -> Iterator[None]:
        self._socket.sendall(self._acquire(key))
        release = self._release(key, self._socket.recv(MAX_ANSWER))
        yield
        self._socket.sendall(release)
        self._socket.recv(MAX_ANSWER)

    @asynccontextmanager
    async def hold_async(self, key: str) -> AsyncIterator[None]:
        if self._idle:
            reader, writer = self._idle.pop()
        else:
            reader, writer = await asyncio.open_connection(self._host, self._port, ssl=self._tls)
        writer.write(self._acquire(key))
        release = self._release(key, await reader.read(MAX_ANSWER))
        yield
        writer.write(release)
        await reader.read(MAX_ANSWER)
        self._idle.append((reader, writer))


def open_ticketing() -> tuple[Hold, AsyncHold]:
    locks = Locks()
    return locks.hold, locks.hold


def open_redis() -> tuple[Hold, AsyncHold]:
    where: dict[str, Any] = {"host": "127.0.0.1", "port": int(os.environ["REDIS_PORT"])}
    where |= {"ssl": True, "ssl_ca_certs": os.environ["REDIS_CA"]}
    plain, awaited = redis.Redis(**where), redis.asyncio.Redis(**where)
    return lambda key: plain.lock(key, timeout=REDIS_LEASE), lambda key: awaited.lock(key, timeout=REDIS_LEASE)


def open_bare() -> tuple[Hold, AsyncHold]:
    bare = Bare()
    return bare.hold, bare.hold_async


def repeat(hold: Hold, end: float) -> int:
    locks = 0
    while time.monotonic() < end:
        with hold("python"):
            locks += 1
    return locks


async def repeat_async(hold: AsyncHold, key: str, end: float) -> int:
    locks = 0
    while time.monotonic() < end:
        async with hold(key):
            locks += 1
    return locks


async def repeat_in_tasks(hold: AsyncHold, callers: int, end: float) -> int:
    return sum(await asyncio.gather(*(repeat_async(hold, f"python-{caller}", end) for caller in range(callers))))


def main() -> None:
    hold, hold_async = {"ticketing": open_ticketing, "redis": open_redis, "bare": open_bare}[sys.argv[1]]()
    loop = asyncio.new_event_loop()
    for line in sys.stdin:
        callers, milliseconds = map(int, line.split())
        end = time.monotonic() + milliseconds / 1000
        if callers == 1:
            print(repeat(hold, end), flush=True)
        else:
            print(loop.run_until_complete(repeat_in_tasks(hold_async, callers, end)), flush=True)


if __name__ == "__main__":
    main()
