"""The program and the lines that acquired a lock, and the mark of a block that raised."""

import asyncio
import json
from contextlib import suppress
from typing import Any
from urllib.parse import unquote

import pytest
from conftest import ROOT, eventually
from tooz import coordination

import ticketing_locks as tl
from ticketing_locks import _claim, _client, _source

# Each acquires its lock in line 2.
FORMS = {
    "with": "\nwith locks.hold(key, lease=250): work()",
    "decorator": "\n@locks.hold(key, lease=250)\ndef job(): work()\njob()",
    "tooz": "lock = driver.get_lock(key)\nwith lock: work()",
}


def header(proxy: Any, op: str, name: str) -> list[str | None]:
    return [headers[name] for sent, _, headers in proxy.requests if sent == op]


@pytest.mark.parametrize("form", FORMS)
def test_the_server_learns_the_line_and_that_the_block_raised(proxy: Any, key: str, suspend: Any, form: str) -> None:
    def work() -> None:
        suspend(30)  # a renewal is due
        eventually(lambda: proxy.sent("renew"))
        raise ArithmeticError("secret")

    driver = coordination.get_coordinator(f"ticketing://{proxy.address}?lock_timeout=250", b"member")
    names = {"locks": tl.Locks(proxy.address), "driver": driver, "key": key, "work": work}
    with pytest.raises(ArithmeticError):
        exec(compile(FORMS[form], "/srv/gr\xfc\r\n\udcff.py", "exec"), names)
    assert header(proxy, "renew", "Ticketing-Source")[0].startswith("gr%C3%BC%0D%0A%3F.py:2%20from%20test_source.py:")
    assert set(eventually(lambda: proxy.sent("release"))[0]) == {"key", "name", "token"}
    assert header(proxy, "release", "Ticketing-Errored")[0] == "true"


@pytest.mark.parametrize("end", [GeneratorExit, SystemExit, KeyboardInterrupt, asyncio.CancelledError])
def test_a_clean_end_is_no_error(proxy: Any, key: str, end: type[BaseException]) -> None:
    with suppress(end), tl.Locks(proxy.address).hold(key):
        raise end
    assert set(header(proxy, "release", "Ticketing-Errored")) == {None}


@pytest.mark.parametrize("form", FORMS)
@pytest.mark.parametrize(("end", "returned"), [(ValueError, True), (TimeoutError, False), (KeyboardInterrupt, False)])
def test_a_block_that_was_cut_off_may_still_be_running(
    proxy: Any, key: str, monkeypatch: pytest.MonkeyPatch, form: str, end: type[BaseException], returned: bool
) -> None:
    def work() -> None:
        raise end

    monkeypatch.setattr(_claim, "MIN_IDLE", 0)
    driver = coordination.get_coordinator(f"ticketing://{proxy.address}", b"member")
    with suppress(end, tl.LockLost):
        exec(FORMS[form], {"locks": tl.Locks(proxy.address), "driver": driver, "key": key, "work": work})
    eventually(lambda: proxy.sent("release"))
    assert bool(header(proxy, "release", "Ticketing-Idle-Ms")[0]) == returned


def test_a_renewal_carries_the_trace_context(proxy: Any, key: str, suspend: Any) -> None:
    trace = f"00-{'a' * 32}-{'b' * 16}-01"
    with tl.Locks(proxy.address, traceparent=lambda: trace).hold(key, lease=250):
        suspend(30)  # a renewal is due
        eventually(lambda: proxy.sent("renew"))
    assert header(proxy, "renew", "traceparent")[0] == trace


@pytest.mark.parametrize(("outer", "end"), [("views.py", " from views.py:1"), ("v" * 60, "")])
def test_the_source_reaches_past_a_wrapper_as_far_as_it_fits(server: str, outer: str, end: str) -> None:
    files = {
        "locking.py": "import contextlib\n@contextlib.contextmanager\ndef locked(): yield locks.hold('k')",
        "orders.py": "def pay():\n  with locked() as hold: return hold\ndef order(): return pay()",
        outer: "hold = order()",
    }
    names: dict[str, Any] = {"locks": tl.Locks(server)}
    for name, code in files.items():
        exec(compile(code, f"/srv/{name}", "exec"), names)
    headers = _source.source_headers(names["hold"]._source)
    assert unquote(headers["Ticketing-Source"]) == "locking.py:3 from orders.py:2" + end


def test_only_a_usable_service_name_replaces_the_program(monkeypatch: pytest.MonkeyPatch) -> None:
    for row in json.loads((ROOT / "clients/testdata/service-names.json").read_text()):
        monkeypatch.setenv("OTEL_SERVICE_NAME", row["value"])
        assert _client._service_name() == row["program"]
