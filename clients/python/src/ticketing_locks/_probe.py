"""One probe of a node: its connection, its timeout, and what it tells about an outage."""

from contextlib import ExitStack
from http.client import HTTPException

from ._answer import connection_failure, request_failure
from ._http import Connection, NotHTTP
from ._identity import NO_IDENTITY, Identity, Sighting
from ._nodes import Node
from ._outage import Outage
from ._ready import CANNOT_TELL, Readiness, ask_ready
from ._reuse import find_connection, take_trial_turn
from ._spare import SPARE_TIMEOUT, continue_in_background
from ._tls import Tls
from ._values import now


def probe_node(
    node: Node, tls: Tls, outage: Outage, timeout: float, rotation: int, followed: Identity
) -> Sighting | None:
    """Return None if the node doesn't serve. After a probe that has timed out, the next one gets twice the time."""
    began, timeout = now(), max(timeout, node.probe_timeout)
    readiness = _ask(node, tls, outage, timeout, rotation, followed)
    node.has_answered |= bool(readiness.sighting or readiness.answer.body)
    has_timed_out = not readiness.sighting and now() - began >= timeout
    node.probe_timeout = min(2 * timeout, SPARE_TIMEOUT) if has_timed_out else 0
    outage.note(node.address, node.url.netloc, began, readiness.answer)
    return readiness.sighting


def _ask(node: Node, tls: Tls, outage: Outage, timeout: float, rotation: int, followed: Identity) -> Readiness:
    keeps_alive, is_trial = outage.keeps_connections, take_trial_turn(node, outage)
    is_choosing = followed == NO_IDENTITY and not outage.is_on  # so it must see where the URL leads now
    may_reuse = keeps_alive and not (is_trial or is_choosing)
    try:
        idle = find_connection(node, outage, timeout, is_retry=True, is_renewal=False) if may_reuse else None
        connection = idle or Connection(node.url, tls, timeout, node.failures if is_trial else rotation)
    except OSError as error:
        continue_in_background(node, tls, error)
        return Readiness(connection_failure(error))
    connection.is_trial = is_trial

    with ExitStack() as undo:
        undo.callback(connection.close)
        try:
            readiness = ask_ready(connection, timeout, keeps_alive)
        except TimeoutError as error:
            return Readiness(request_failure(error))
        except (OSError, HTTPException, NotHTTP):
            return Readiness(CANNOT_TELL)
        sighting = readiness.sighting
        is_wanted = followed in (sighting.identity, NO_IDENTITY) if sighting else readiness.answer.lacks_leader
        if not (keeps_alive and is_wanted):
            return readiness
        if sighting:
            node.expect(sighting.identity)
            connection.is_spare = not outage.is_list  # so that a retry uses it, and reaches the same node
        is_surplus = is_choosing and not is_trial and node.has_idle()  # repeated probes must not fill the pool
        if readiness.is_reusable and not is_surplus:
            undo.pop_all()
            node.keep_answered(connection, now(), serves=sighting is not None)
    return readiness
