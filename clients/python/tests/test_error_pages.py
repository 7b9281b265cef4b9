"""A proxy's error page ends a call only if the URL may be wrong, or the call doesn't wait."""

from typing import Any

import pytest
from conftest import Proxy, fails

import ticketing_locks as tl


@pytest.mark.parametrize("page", [(404, b"<html>"), (302, b""), (403, b'{"code": 403, "message": "Forbidden"}')])
def test_only_a_waiting_call_outlasts_an_error_page_and_only_at_a_url_that_has_worked(
    proxy: Proxy, key: str, page: Any
) -> None:
    proxy.always["acquire"] = lambda send: page
    fails(tl.Rejected, proxy.locks.hold(key), f"status {page[0]}")
    proxy.locks.holders(key)
    fails(tl.Rejected, proxy.locks.hold(key, wait=0), f"status {page[0]}")

    proxy.requests.clear()
    proxy.always["acquire"] = lambda send: page if len(proxy.sent("acquire")) <= 2 else send()
    proxy.locks.hold(key)(list)()
    assert len({body["claim"] for body in proxy.sent("acquire")}) == 1
