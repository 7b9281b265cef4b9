"""What a response or a failed connection means."""

import json
import re
import ssl
from dataclasses import dataclass, field
from typing import Any

from ._errors import Error, Rejected, Unavailable
from ._http import NotHTTP, Response

# "unreachable", "certificate" and "protocol" are this library's codes.
REFUSALS = ("unauthorized", "certificate", "protocol")
NO_SERVICE = ("unreachable", "no_leader", "unknown")
NODE_FAILURES = (*NO_SERVICE, "other_cluster", *REFUSALS)  # another node may succeed
TEMPORARY = ("busy", "superseded", *NODE_FAILURES)
MAY_HOLD = ("ok", "waiting", "unknown", "superseded")  # after these, an acquire's claim may have a grant
TOO_LARGE = "too_large"

# Only a leader gives these answers, so one without an identity proves that the server has none.
DECISIONS = ("ok", "waiting", "held", "done", "period_over", "not_current", "other_cluster")

TOO_OLD = "the server is too old for this client; upgrade it"
LOST_DATA = "the server has lost its data, or was restored or replaced, and no longer knows this grant"

X509_EXPIRED = 10  # OpenSSL's X509_V_ERR_CERT_HAS_EXPIRED
RENEW = """its operator must renew it ("ticketing generate renew"), or this machine's clock is wrong"""

# The field that proves a success. A proxy's page can have status 200 too.
PROOF = {"acquire": "token", "renew": "valid_ms", "release": "released", "cancel": "released", "holders": "count"}

MALFORMED = (ValueError, LookupError, TypeError, AttributeError, RecursionError)

_decode = json.JSONDecoder().raw_decode


@dataclass(slots=True)
class Answer:
    code: str  # "ok" for a success
    message: str
    body: dict[str, Any] = field(default_factory=dict)
    valid_until: float = 0
    is_conflict: bool = False  # as in Route
    parts: "tuple[Answer, ...]" = ()  # of a batch, one for each of its locks
    asked: dict[str, Any] | None = None  # the body of the attempt that got this response
    status: int = 0  # of that response

    @property
    def lacks_leader(self) -> bool:
        """Whether a running node has said that it has no leader, or has just lost it."""
        return self.code in NO_SERVICE and bool(self.body)

    def give_up(self, key: str) -> Error:
        """Return the error of a call whose time has run out after this temporary answer."""
        if self.is_conflict:
            return Rejected(key, self.message, "not_cluster")
        return Unavailable(key, self.message, self.code)

    def note_lost_data(self, is_stranger: bool) -> None:
        """Explain each "not_current" that comes from a server without the grant's data."""
        for part in self.parts or (self,):
            is_lost = part.code == "not_current" and (is_stranger or part.body.get("lost"))
            if is_lost:
                part.message, part.body = LOST_DATA, part.body | {"lost": True}


def parse_answer(op: str, response: Response, sent: float) -> Answer:
    status = response.head.status
    try:
        body = _decode(response.body.decode().lstrip())[0]
        if status == 200 and body[PROOF[op]] is not None:
            return Answer("ok", "ok", body, sent + body.get("valid_ms", 0) / 1000)
        is_error = status >= 400 and isinstance(body["code"], str) and body["code"] != "ok"
        if is_error and (status < 500 or body["code"] in NODE_FAILURES):
            return Answer(body["code"], _explain(str(body["message"])), body)
    except MALFORMED:
        pass
    if status == 400 and b"HTTPS" in response.body:
        return Answer("protocol", "the server requires TLS: use https://")
    # An answer that was cut off has one of the API's statuses. With 417, a proxy rejects only "Expect: 100-continue".
    code = "unknown" if status in (200, 408, 409, 410, 417, 429) or status >= 500 else "protocol"
    return Answer(code, f"status {status} without an answer of the lock API: check the URL and any proxy")


def parse_batch(op: str, response: Response, sent: float, count: int) -> Answer:
    """Return the answer to a batch of `count` entries. It has the code of the part that proves the most about the node.

    An answer without parts is a failure, so it never decides an entry.
    """
    status = response.head.status
    parts = _parse_parts(op, response, sent) if status == 200 else ()
    if len(parts) == count:
        decisions = (part for code in DECISIONS for part in parts if part.code == code)
        best = next(decisions, parts[0])
        answer = Answer(best.code, best.message, best.body, parts=parts)
        answer.note_lost_data(is_stranger=False)
        return answer

    if status == 413:
        return Answer(TOO_LARGE, "status 413: the request is too large")
    answer = parse_answer(op, response, sent)
    is_about_one_lock = answer.code in DECISIONS and answer.code != "other_cluster"
    if not is_about_one_lock:
        return answer
    return Answer("unknown" if status == 200 else "protocol", f"status {status} without a result for each lock")


def _parse_parts(op: str, response: Response, sent: float) -> tuple[Answer, ...]:
    try:
        results = _decode(response.body.decode().lstrip())[0]["results"]
        return tuple(_parse_part(op, result, sent) for result in results)
    except MALFORMED:
        return ()


def _parse_part(op: str, result: dict[str, Any], sent: float) -> Answer:
    if result.get("code", "ok") != "ok":
        return Answer(str(result["code"]), str(result["message"]), result)
    if result[PROOF[op]] is None:
        raise ValueError("the result proves no success")
    return Answer("ok", "ok", result, sent + result.get("valid_ms", 0) / 1000)


def connection_failure(error: OSError) -> Answer:
    """Return the answer for an error before the request was written."""
    return _tls_refusal(error) or Answer("unreachable", f"{error}: check that the server runs and has http.listen set")


def request_failure(error: Exception) -> Answer:
    """Return the answer for an error after which the request may have arrived."""
    if isinstance(error, NotHTTP):
        return Answer("protocol", "the answer is not HTTP: use the address of http.listen, not the lock port")
    return _tls_refusal(error) or Answer("unknown", str(error) or type(error).__name__)


def _tls_refusal(error: Exception) -> Answer | None:
    """Return the answer for a TLS error that the configuration causes."""
    if isinstance(error, ssl.SSLCertVerificationError):
        if error.verify_code == X509_EXPIRED:
            return Answer("certificate", f"the server's certificate or its CA has expired: {RENEW}")
        advice = "check the host name, and the CA in the client file or TICKETING_CA"
        return Answer("certificate", f"{error.verify_message}: {advice}")
    reason = str(getattr(error, "reason", ""))
    if "ALERT_CERTIFICATE_EXPIRED" in reason:
        return Answer(
            "certificate", "the server rejected the client certificate as expired: ask its operator for a new one"
        )
    if re.search("ALERT_.*(CERTIFICATE|UNKNOWN_CA|HANDSHAKE_FAILURE|ACCESS_DENIED)", reason):
        advice = "check the client file, or TICKETING_CLIENT_CERT and TICKETING_CLIENT_KEY"
        return Answer("certificate", f"the server requires a valid client certificate ({reason}): {advice}")
    if re.search("WRONG_VERSION_NUMBER|UNKNOWN_PROTOCOL|UNSUPPORTED_PROTOCOL|PROTOCOL_VERSION", reason):
        return Answer("protocol", f"the server doesn't speak this TLS ({reason}): check the port, or use http://")
    return None


def _explain(message: str) -> str:
    """Add advice to a server's message. The library sends no field that a supported server doesn't know."""
    return f"{message}; {TOO_OLD}" if "unknown field" in message else message
