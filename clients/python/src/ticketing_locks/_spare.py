"""Connects in the background to a node that is too slow for the attempts of a call.

An attempt gives up on a connection quickly, because a frozen node must not delay the call. If each handshake takes
longer than that, no call would ever get through. So a thread continues with more patience, and leaves a *spare*
connection in the node's pool for a later attempt or call.
"""

from contextlib import ExitStack, suppress
from http.client import HTTPException

from ._http import Connection, NotHTTP, SlowHandshake, connect_once
from ._nodes import Node
from ._ready import ask_ready
from ._threads import PerProcess, Thread, waiting
from ._tls import Tls
from ._values import now

SPARE_TIMEOUT = 10  # seconds for each step: the TCP connection, the TLS handshake and the first answer

_under_way: PerProcess[dict[Node, Thread]] = PerProcess(dict)  # at most one thread for each node


def is_preparing_spare(node: Node) -> bool:
    return node in _under_way.get()


def await_spare(node: Node, timeout: float) -> None:
    """Wait for the thread that prepares a spare connection, or raise TimeoutError."""
    thread = _under_way.get().get(node)
    if not thread:
        return
    with suppress(RuntimeError), waiting():  # it is about to start
        thread.join(timeout)
    if thread.is_running():
        raise TimeoutError("the connection timed out")


def continue_in_background(node: Node, tls: Tls, error: OSError) -> None:
    """Prepare a spare connection if this error of a new one is a timeout."""
    if isinstance(error, TimeoutError):
        prepare_spare(node, tls, error.connection if isinstance(error, SlowHandshake) else None)


def prepare_spare(node: Node, tls: Tls, unused: Connection | None = None) -> None:
    """Start to prepare a spare connection, unless that is under way. This never waits for the node.

    `unused` is a new connection that came too late for its call, or is still in its handshake.
    It becomes the spare, or is closed.
    """
    under_way = _under_way.get()

    def forget() -> None:
        if under_way.get(node) is thread:
            under_way.pop(node, None)

    def run() -> None:
        try:
            with suppress(OSError, HTTPException, NotHTTP):
                _add_to_pool(node, unused or connect_once(node.url, tls, SPARE_TIMEOUT, node.failures))
        finally:
            forget()

    thread = Thread("spare connection", run, is_brief=True)
    with suppress(RuntimeError), ExitStack() as undo:  # the interpreter exits, or has too many threads
        undo.callback(forget)
        if unused:
            undo.callback(unused.close)
        is_first = under_way.setdefault(node, thread) is thread
        if is_first:
            thread.start()
            undo.pop_all()


def _add_to_pool(node: Node, connection: Connection) -> None:
    """Send one request first, because a server soon closes a connection that has never had one."""
    with ExitStack() as undo:
        undo.callback(connection.close)
        connection.shake_hands(SPARE_TIMEOUT)
        readiness = ask_ready(connection, SPARE_TIMEOUT, keeps_alive=True)
        if readiness.is_reusable:
            connection.is_spare = True
            node.keep(connection, now())
            undo.pop_all()
