"""Takes new URLs from a replaced client file (docs/internals/CLIENT.md, "A replaced file").

A URL gets requests only after its check, and the scout doesn't know it until then. So another cluster neither gets a
call nor blocks one.
"""

import json
import logging
import math
from contextlib import closing, suppress
from dataclasses import dataclass, field
from functools import partial
from http.client import HTTPException
from urllib.parse import SplitResult

from ._config import Credentials, FromClientFile, Version
from ._http import NotHTTP, connect_once, header_lines
from ._identity import NO_IDENTITY, Identity, InUse, Newcomer
from ._ready import ask_ready
from ._scout import Scout
from ._threads import Thread, waiting
from ._values import now

log = logging.getLogger("ticketing_locks")

# In seconds.
CHECK_TIMEOUT = 3  # for the connection, and again for the answer
CHECK_INTERVAL = 10  # before a URL that didn't answer is checked again
URGENT_INTERVAL = 0.25  # the same while requests fail; they also wait this long for a check

MAX_CHECKS = 32  # URLs that are checked at once

FAILURES = (OSError, HTTPException, NotHTTP, ValueError, RecursionError)


@dataclass
class _Progress:
    """The checks of one version of the file."""

    version: Version
    refused: dict[SplitResult, Identity] = field(default_factory=dict)  # with the identity that was followed then
    ended: float = -math.inf
    has_warned: bool = False


class Vetting:
    """It has no mutex, which a fork could leave locked. Two checks at once would only ask twice."""

    def __init__(self, file: FromClientFile, scout: Scout) -> None:
        self._file, self._scout = file, scout
        self._progress = _Progress(file.newest)
        self._thread: Thread | None = None

    def advance(self, is_urgent: bool, limit: float) -> None:
        """Start the checks that are due. An urgent caller waits a moment for them, but no longer than `limit`."""
        if not (self._thread and self._thread.is_running()):
            self._start(URGENT_INTERVAL if is_urgent else CHECK_INTERVAL)
        if is_urgent and self._thread and self._thread.is_running():
            self._thread.join(min(limit, URGENT_INTERVAL))

    def _start(self, interval: float) -> None:
        version, unchecked = self._file.unchecked()
        if version is not self._progress.version:
            self._progress = _Progress(version)
        progress = self._progress
        urls = [url for url in unchecked if progress.refused.get(url) != self._scout.followed]
        if not urls or now() < progress.ended + interval:
            return
        thread = Thread("check", partial(self._check_all, progress, urls[:MAX_CHECKS]), is_brief=True)
        with suppress(RuntimeError):  # the interpreter exits, or has too many threads
            thread.start()
            self._thread = thread

    def _check_all(self, progress: _Progress, urls: list[SplitResult]) -> None:
        problems: dict[SplitResult, str] = {}

        def check(url: SplitResult) -> None:
            try:
                problems[url] = self._check(progress, url)
            except FAILURES as error:
                problems[url] = str(error) or type(error).__name__

        threads = [Thread("check", partial(check, url), is_brief=True) for url in urls]
        with suppress(RuntimeError):
            for thread in threads:
                thread.start()
            with waiting():
                for thread in threads:
                    thread.join()
        progress.ended = now()

        # A new node that doesn't run yet needs no warning, if another URL shows that the file is the right one.
        is_ignored = not self._file.uses(progress.version)
        worrying = [url for url in urls if problems.get(url) and (is_ignored or url in progress.refused)]
        if worrying and not progress.has_warned:
            progress.has_warned = True
            log.warning(
                "the client file %s was replaced, but %s is not known to belong to the cluster in use: %s; this "
                "program stays with its cluster: install the right file, or restart the program to change clusters",
                self._file.path,
                worrying[0].geturl(),
                problems[worrying[0]],
            )

    def _check(self, progress: _Progress, url: SplitResult) -> str:
        """Start to use a URL if it belongs to the cluster in use. Otherwise, return why not."""
        version = progress.version
        with closing(connect_once(url, version.credentials.tls, CHECK_TIMEOUT)) as connection:
            sighting = ask_ready(connection, CHECK_TIMEOUT).sighting
        if sighting is None:
            return "it is not ready"
        identity = sighting.identity

        # The token is sent only to a server that can pass.
        followed = self._scout.followed
        is_related = followed != NO_IDENTITY and identity.origin == followed.origin
        is_single = is_related and _is_single(url, version.credentials)
        shown = Newcomer(identity, is_single, is_listed=url in self._file.urls)

        # The servers in use may be silent, so they are asked only if their answer matters.
        in_use = InUse(followed, serves=True)
        if in_use.objection(shown):
            in_use = self._ask_own()
        if objection := in_use.objection(shown):
            progress.refused[url] = in_use.identity
            return objection
        self._file.admit(version, url)
        return ""

    def _ask_own(self) -> InUse:
        serving = self._scout.find_followed()
        return InUse(self._scout.followed, serves=bool(serving))


def _is_single(url: SplitResult, credentials: Credentials) -> bool:
    """Send a request without a key, which a single server rejects for its header, and a cluster for its body."""
    headers = {"Content-Type": "application/json", "Ticketing-Cluster": "required", "Connection": "close"}
    if credentials.token:
        headers["Authorization"] = f"Bearer {credentials.token}"
    with closing(connect_once(url, credentials.tls, CHECK_TIMEOUT)) as connection:
        connection.send("POST", "/v1/holders", header_lines(headers), b"{}")
        response = connection.await_response(CHECK_TIMEOUT)
    body = json.loads(response.body)
    code = body.get("code") if isinstance(body, dict) else None
    if code not in ("not_cluster", "invalid"):
        raise ValueError("it rejects the client token" if code == "unauthorized" else f"status {response.head.status}")
    return bool(code == "not_cluster")
