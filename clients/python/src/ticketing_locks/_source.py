"""Which lines of the user's code acquire a lock."""

import functools
import os
import sys
from types import FrameType
from urllib.parse import quote

from ._trace import Headers

Source = dict[str, int]  # a line for each path, the innermost call first

MAX_SOURCE = 96  # bytes
MAX_FILES = 3  # the first is often the application's own wrapper
MAX_FRAMES = 16
MAX_MODULES = 1024  # whose package is remembered

_ADAPTERS = frozenset({"ticketing_locks", "tooz", "contextlib", "asyncio"})
_RUNTIME = _ADAPTERS | sys.stdlib_module_names


def find_source() -> Source:
    """Return where the user's code has called the calling function. A frame would keep its variables alive."""
    source: Source = {}
    frame: FrameType | None = sys._getframe(1).f_back
    for _ in range(MAX_FRAMES):
        if not frame or len(source) == MAX_FILES:
            break
        path, module = frame.f_code.co_filename, str(frame.f_globals.get("__name__"))
        is_own_task = not source and module == "asyncio.events"  # the stack doesn't show who has created the task
        if is_own_task:
            break
        skipped = _RUNTIME if source else _ADAPTERS
        is_new_file = path not in source and _package_of(module) not in skipped
        if is_new_file:
            source[path] = frame.f_lineno
        frame = frame.f_back
    return source


@functools.lru_cache(MAX_MODULES)
def _package_of(module: str) -> str:
    return module.partition(".")[0]


def source_headers(source: Source) -> Headers:
    return {"Ticketing-Source": quote(source_text(source), safe=":")} if source else {}


def source_text(source: Source) -> bytes:
    """Return a text such as "locking.py:4 from orders.py:42", without the outer calls that don't fit."""
    calls = [f"{os.path.basename(path)}:{line}".encode(errors="replace") for path, line in source.items()]
    text = calls[0][-MAX_SOURCE:]
    for call in calls[1:]:
        longer = text + b" from " + call
        if len(longer) > MAX_SOURCE:
            break
        text = longer
    return text
