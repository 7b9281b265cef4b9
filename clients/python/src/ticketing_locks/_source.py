"""Which line of the user's code acquires a lock."""

import os
import sys
from types import FrameType
from urllib.parse import quote

from ._trace import Headers

Source = tuple[str, int] | None  # a path and a line

MAX_SOURCE = 96  # bytes
_ADAPTERS = ("ticketing_locks.", "tooz.", "contextlib.")


def find_source() -> Source:
    """Return where the user's code has called the calling function. A frame would keep its variables alive."""
    frame: FrameType | None = sys._getframe(1).f_back
    while frame and f"{frame.f_globals.get('__name__')}.".startswith(_ADAPTERS):
        frame = frame.f_back
    return (frame.f_code.co_filename, frame.f_lineno) if frame else None


def source_headers(source: Source) -> Headers:
    if not source:
        return {}
    path, line = source
    text = f"{os.path.basename(path)}:{line}".encode(errors="replace")
    return {"Ticketing-Source": quote(text[-MAX_SOURCE:], safe=":")}
