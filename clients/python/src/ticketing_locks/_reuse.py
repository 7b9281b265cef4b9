"""Decides whether a request or a probe uses an open connection, because handshakes are what overloads a node."""

from ._http import Connection
from ._nodes import Node
from ._outage import Outage
from ._spare import await_spare, is_preparing_spare
from ._values import now

TRUSTED = 3  # seconds; after a failure, a connection that has been idle for longer may be dead too


def take_trial_turn(node: Node, outage: Outage) -> bool:
    """Report whether a retry or a probe opens a trial connection, although it could use or await another one."""
    has_other = node.has_any() or is_preparing_spare(node)
    if not (outage.keeps_connections and has_other) or node.has_spare():
        return False
    has_turn = outage.take_turn()
    if has_turn:
        node.failures += 1  # so it begins with the host's next address
    return has_turn


def find_connection(node: Node, outage: Outage, timeout: float, is_retry: bool, is_renewal: bool) -> Connection | None:
    """Return an open connection, or None if the caller must open one.

    With several URLs, it waits for a handshake that runs in the background, and raises TimeoutError after `timeout`.
    """
    idle = _take_idle(node, outage, is_retry, is_renewal)
    if idle or not (outage.is_list and is_preparing_spare(node)):
        return idle
    await_spare(node, timeout)
    return _take_idle(node, outage, is_retry, is_renewal)


def _take_idle(node: Node, outage: Outage, is_retry: bool, is_renewal: bool) -> Connection | None:
    if not is_retry:
        return node.take_idle(now(), is_renewal)
    if node.has_spare():
        return node.take_idle(now())
    return node.take_idle(now(), is_renewal, TRUSTED) if outage.keeps_connections else None
