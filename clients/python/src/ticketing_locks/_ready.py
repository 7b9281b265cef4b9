"""Asks a node whether it serves, with GET /v1/ready."""

import json
from contextlib import ExitStack

from ._http import Connection
from ._identity import Sighting, parse_sighting
from ._nodes import Node, Reuse
from ._outage import KEEP_ALIVE
from ._tls import Tls
from ._values import now

CLOSE = b"Connection: close\r\n"


def probe_node(node: Node, tls: Tls, timeout: float, rotation: int, reuse: Reuse = Reuse.USUAL) -> Sighting | None:
    """Return None if the node doesn't serve. The connection is usually new, so a load balancer can choose another."""
    keeps_alive = reuse is Reuse.ALWAYS
    idle = node.take_idle(now()) if keeps_alive else None
    connection = idle or Connection(node.url, tls, timeout, node.failures if reuse is Reuse.NEVER else rotation)
    with ExitStack() as undo:
        undo.callback(connection.close)
        connection.send("GET", "/v1/ready", KEEP_ALIVE if keeps_alive else CLOSE)
        response = connection.await_response(timeout)
        head, body = response.head, json.loads(response.body)
        if not isinstance(body, dict):
            return None
        node.outage.note(body.get("code"))
        is_reusable = keeps_alive and head.reusable and node.keeps_connections_after(body.get("code"))
        if is_reusable:
            undo.pop_all()
            node.keep(connection, now())
    is_ready = head.status == 200 and body.get("ready") is True
    return parse_sighting(head.identity, head.age) if is_ready else None
