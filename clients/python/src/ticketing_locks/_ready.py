"""Asks a node whether it serves, with GET /v1/ready."""

import json
from contextlib import suppress
from dataclasses import dataclass

from ._answer import MALFORMED, Answer, parse_answer
from ._http import Connection
from ._identity import Sighting, parse_sighting
from ._outage import KEEP_ALIVE

CANNOT_TELL = Answer("protocol", "the probe has no answer of the lock API")  # a proxy may not pass its path on


@dataclass(frozen=True)
class Readiness:
    answer: Answer
    sighting: Sighting | None = None  # if the node serves
    is_reusable: bool = False  # its connection


def ask_ready(connection: Connection, timeout: float, keeps_alive: bool = False) -> Readiness:
    connection.send("GET", "/v1/ready", KEEP_ALIVE if keeps_alive else b"")
    response = connection.await_response(timeout)
    head = response.head
    answer = parse_answer("holders", response, 0)
    if answer.code == "no_leader":
        return Readiness(answer, None, head.reusable)
    with suppress(*MALFORMED):
        if head.status == 200 and json.loads(response.body)["ready"] is True:
            return Readiness(Answer("ok", "ok"), parse_sighting(head.identity, head.age), head.reusable)
    return Readiness(CANNOT_TELL, None, head.reusable)
