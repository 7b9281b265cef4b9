"""The caller's W3C trace context."""

import re
import sys
from typing import Any

Headers = dict[str, str]

MAX_TRACE_STATE = 512


def _span_context() -> Any:
    """Return the context of OpenTelemetry's current span. A program that has not imported its API has none."""
    get_current_span = getattr(sys.modules.get("opentelemetry.trace"), "get_current_span", None)
    context = get_current_span().get_span_context() if get_current_span else None
    return context if context and context.is_valid else None


def current_traceparent() -> str | None:
    context = _span_context()
    if not context:
        return None
    return f"00-{context.trace_id:032x}-{context.span_id:016x}-{context.trace_flags:02x}"


def trace_headers(traceparent: str | None) -> Headers:
    """Return the headers for a traceparent. The current span adds its tracestate if it belongs to the same trace."""
    if not traceparent or not re.fullmatch("[0-9a-f-]{55}", traceparent):
        return {}
    headers = {"traceparent": traceparent}

    context = _span_context()
    same_trace = context and f"{context.trace_id:032x}" == traceparent[3:35]
    state = context.trace_state.to_header() if same_trace else ""
    if re.fullmatch(f"[ -~]{{1,{MAX_TRACE_STATE}}}", state):
        headers["tracestate"] = state
    return headers
