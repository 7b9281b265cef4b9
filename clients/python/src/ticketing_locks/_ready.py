"""Asks a node whether it serves, with GET /v1/ready."""

import json
from collections.abc import Callable
from contextlib import ExitStack

from ._http import Connection
from ._identity import Identity, Sighting, parse_sighting
from ._nodes import Node, Reuse
from ._outage import KEEP_ALIVE
from ._tls import Tls
from ._values import now


def probe_node(
    node: Node,
    tls: Tls,
    timeout: float,
    rotation: int,
    reuse: Reuse = Reuse.USUAL,
    wants_connection: Callable[[Identity], bool] = lambda identity: False,
) -> Sighting | None:
    """Return None if the node doesn't serve. The connection is usually new, so a load balancer can choose another.

    If the node serves and `wants_connection` accepts its identity, the connection stays open for the next request.
    """
    keeps_alive = reuse is Reuse.ALWAYS
    idle = node.take_idle(now()) if keeps_alive else None
    connection = idle or Connection(node.url, tls, timeout, node.failures if reuse is Reuse.NEVER else rotation)
    with ExitStack() as undo:
        undo.callback(connection.close)
        connection.send("GET", "/v1/ready", KEEP_ALIVE if keeps_alive else b"")
        response = connection.await_response(timeout)
        head, body = response.head, json.loads(response.body)
        if not isinstance(body, dict):
            return None
        node.outage.note(body.get("code"))
        is_ready = head.status == 200 and body.get("ready") is True
        sighting = parse_sighting(head.identity, head.age) if is_ready else None
        if sighting and wants_connection(sighting.identity):
            node.expect(sighting.identity)
            is_useful = not node.has_idle()  # repeated probes must not fill the pool
        else:
            is_useful = keeps_alive and node.keeps_connections_after(body.get("code"))
        if is_useful and head.reusable:
            undo.pop_all()
            node.keep(connection, now())
    return sighting
