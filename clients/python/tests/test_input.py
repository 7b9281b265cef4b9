import asyncio
import contextvars
import json
import math
import random
import re
import time
from datetime import datetime

import pytest
from conftest import ROOT, Proxy, fails, lock_port, refuse, run_python, serve

from ticketing_locks import Held, Locks, Rejected, key_for
from ticketing_locks._input import parse_duration
from ticketing_locks._values import local_zone

SECRET = "a-secret-of-more-than-sixteen"


def test_key_vectors():
    rows = json.loads((ROOT / "clients/testdata/keys.json").read_text())
    names = [bytes.fromhex(row["hex"]) if "hex" in row else row["name"] for row in rows]
    assert rows and list(map(key_for, names)) == [row["key"] for row in rows]
    assert key_for("\ud83d\ude00") == "😀"


def test_different_names_get_different_valid_keys():
    draw = random.Random(1)
    names = {"".join(draw.choices("a_ \r\né😀\ud800", k=draw.randrange(80))) for _ in range(2000)}
    keys = set(map(key_for, names))
    assert len(keys) == len(names)
    assert all(re.fullmatch(b"[^ \r\n]{1,128}", key.encode()) for key in keys)


@pytest.mark.parametrize(
    "options",
    [
        *({"key": key} for key in ("", "a b", "a\r", "é" * 65, "\ud800", b"a")),
        *({"lease": lease} for lease in (0, 251, math.nan, "30s")),
        *({"wait": wait} for wait in (-1, True)),
        *({"slots": slots} for slots in (0, 1.5, 2**32)),
        *({"once_per": period} for period in ("month", 7, 0)),
        {"shared": True, "slots": 2},
        {"shared": True, "cooldown": 1},
        {"zone": "UTC"},
        {"again": True},
        {"late_after": 60},
        {"schedule": " "},
        {"schedule": "@daily", "once_per": "day"},
        {"schedule": "@daily", "key": ["a", "b"]},
        *({"key": keys} for keys in ([], ["a", "b c"], [1], None)),
        {"note": "é" * 129},
        {"once_per": "day", "scheduled_at": datetime.fromisoformat("2026-01-01")},
    ],
    ids=ascii,
)
def test_invalid_options_fail_at_once(locks, options):
    with pytest.raises((ValueError, TypeError)):
        locks.hold(**{"key": "a", **options})


@pytest.mark.parametrize(
    "options",
    [
        *({"urls": urls} for urls in ("", [], "localhost", "ftp://localhost", "localhost:x", "http://[::1", "a b:1")),
        {"urls": f"https://app:{SECRET}@localhost"},
        {"urls": "http://locks.invalid", "token": SECRET},
        {"urls": "http://localhost", "ca": __file__},
        {"ca": __file__},
        {"token": f"{SECRET}\nmore"},
        {"token_file": "/dev/null"},
        {"token_file": "/dev/zero"},
        {"name": "a\nb"},
        {"poll": 61},
        {"client_key": __file__},
        {"client_cert": __file__},
    ],
)
def test_an_invalid_configuration_fails_without_showing_the_token(options):
    with pytest.raises(ValueError) as error:
        Locks(**options)
    assert SECRET not in str(error.value)


def test_the_default_address_does_not_replace_a_configured_server(monkeypatch):
    monkeypatch.setenv("TICKETING_ADDR", "127.0.0.1:1")
    pytest.raises(ValueError, Locks).match("TICKETING_URL")


@pytest.mark.parametrize(
    ("text", "result"),
    [
        *((text, 90) for text in ("90s", "1m30s", "1.5 min", "1 Minute 30 seconds", "90000ms")),
        ("90", "add a unit"),
        *((text, "with a unit") for text in ("1M", "-1s", "s", "1s x", "1,5s")),
    ],
)
def test_durations_are_those_of_the_commands(text, result):
    if result == 90:
        assert parse_duration("poll", text) == 90
    else:
        pytest.raises(ValueError, parse_duration, "poll", text).match(result)


@pytest.mark.parametrize(
    ("text", "hint"),
    [
        (f'"{SECRET}"', "quotes"),
        (f"web {SECRET}", "without a name"),
        (f"TICKETING_TOKEN={SECRET}", "name=TOKEN"),
        (f"{SECRET}\r\n{SECRET}", "several lines"),
        (f"{SECRET}\a", "control characters"),
        (f"{SECRET}==", "for another server"),
    ],
)
def test_a_wrong_token_file_gets_a_hint(proxy, tmp_path, text, hint):
    proxy.always["holders"] = refuse(401, "unauthorized")
    (tmp_path / "token").write_text(text + "\r\n", "utf-8-sig")
    with pytest.raises((ValueError, Rejected), match=hint) as caught:
        Locks(proxy.address, token_file=tmp_path / "token").holders("a")
    assert SECRET not in str(caught.value)


@pytest.mark.parametrize("encoding", ["utf-16", "utf-16-be"])
@pytest.mark.parametrize("setting", ["token_file", "ca"])
def test_another_encoding_is_refused_with_advice(tmp_path, setting, encoding):
    (tmp_path / "file").write_text(SECRET, encoding)
    pytest.raises(ValueError, Locks, "127.0.0.1:1", **{setting: tmp_path / "file"}).match("save it as UTF-8")


@pytest.mark.parametrize(("path", "hint"), [("~/token", "home"), ("$HOME/token", "variables"), ("'token'", "quotes")])
def test_a_missing_file_gets_a_hint(path, hint):
    pytest.raises(FileNotFoundError, Locks, token_file=path).match(hint)


def test_a_wrong_port_or_scheme_is_raised_at_once(tmp_path):
    with serve(tmp_path) as address:
        fails(Rejected, Locks(lock_port(tmp_path)).hold("a"), "not the lock port")
        fails(Rejected, Locks("https://" + address).hold("a"), "use http://")


def test_client_certificates(certificates, tmp_path, monkeypatch):
    pytest.raises(ValueError, Locks, "a:1", client_cert="cert", client_key="key2").match("doesn't belong")
    pytest.raises(ValueError, Locks, "a:1", client_cert="cert").match("no private key")
    with serve(tmp_path, "--tls-cert=cert", "--tls-key=key", "--tls-client-ca=cert2") as address:
        fails(Rejected, Locks(address).hold("a"), "use https://")
        fails(Rejected, Locks(address, ca="cert").hold("a"), "TICKETING_CLIENT_CERT")
        monkeypatch.setenv("TICKETING_CLIENT_CERT", "cert2")
        monkeypatch.setenv("TICKETING_CLIENT_KEY", "key2")
        assert Locks(address, ca="cert").hold("a")(list)() == []

        (both := tmp_path / "both").write_text((tmp_path / "cert").read_text() + (tmp_path / "key").read_text())
        locks = Locks(address, ca="cert", client_cert=both)
        fails(Rejected, locks.hold("a"), "valid client certificate")
        both.write_text((tmp_path / "cert2").read_text() + (tmp_path / "key2").read_text(), "utf-8-sig", newline="\r\n")
        assert locks.hold("a")(list)() == []


@pytest.mark.parametrize("in_memory", [True, False])
def test_a_client_file_with_tls(certificates, tmp_path, monkeypatch, in_memory):
    def write(**more):
        pems = {"ca": "cert", "cert": "cert2", "key": "key2"}
        fields = {field: (tmp_path / name).read_text() for field, name in pems.items()}
        (tmp_path / "client.json").write_text(json.dumps({"format": 1, "urls": [address], **fields, **more}))

    async def work():
        async with Locks().hold("a") as lock:
            return lock.token

    if not in_memory:
        monkeypatch.delattr("os.memfd_create", raising=False)
    monkeypatch.setenv("TICKETING_CLIENT_FILE", "client.json")
    with serve(tmp_path, "--tls-cert=cert", "--tls-key=key", "--tls-client-ca=cert2") as address:
        write(server_name="other.example")
        locks = Locks()
        fails(Rejected, locks.hold("a"), "other.example")
        write()
        assert locks.hold("a")(list)() == []
        assert asyncio.run(work()) > 0


def test_no_certificate_is_skipped_silently(certificates, tmp_path, caplog):
    pem, ca = (tmp_path / "cert").read_text(), tmp_path / "ca"
    ca.write_text(pem + pem)
    Locks("127.0.0.1:1", ca=ca)
    assert "damaged" not in caplog.text
    ca.write_text(pem + pem[1:])
    Locks("127.0.0.1:1", ca=ca)
    assert "damaged certificate" in caplog.text
    ca.write_text(pem + pem[:100])
    pytest.raises(ValueError, Locks, "127.0.0.1:1", ca=ca).match("certificate")


def test_a_url_that_ends_in_v1_gets_a_hint(server):
    fails(Rejected, Locks(f"http://{server}/v1").hold("a"), "/v1/v1/acquire.*remove /v1")


def test_gevent_may_patch_after_the_client_was_created(certificates, tmp_path, monkeypatch):
    code = """if True:
        import ticketing_locks, warnings
        clients = [ticketing_locks.Locks(), ticketing_locks.Locks(ca="cert")]
        warnings.simplefilter("ignore")
        import gevent.monkey
        gevent.monkey.patch_all()
        work = [gevent.spawn(locks.hold("a")(gevent.sleep), 0.01) for locks in clients * 2]
        print([greenlet.get() for greenlet in work])"""
    monkeypatch.setenv("SSL_CERT_FILE", "cert")
    with serve(tmp_path, "--tls-cert=cert", "--tls-key=key") as address:
        assert run_python("https://" + address, code) == f"{[None] * 4}\n"


def test_tls_and_a_rotated_token_from_variables(certificates, tmp_path, monkeypatch):
    (tmp_path / "tokens").write_text(SECRET)
    (tmp_path / "token").write_text("an-outdated-token")
    with serve(tmp_path, "--tls-cert=cert", "--tls-key=key", "--client-tokens-file=tokens") as address:
        assert pytest.raises(Rejected, Locks("https://" + address).hold("a")(list)).value.code == "certificate"
        for name, value in {"URL": f" {address},", "CA": "cert", "TOKEN_FILE": "token", "TOKEN": SECRET}.items():
            monkeypatch.setenv("TICKETING_" + name, value)
        work = Locks().hold("a")(lambda: "ran")
        assert pytest.raises(Rejected, work).value.code == "unauthorized"
        (tmp_path / "token").write_text(SECRET + "\r\n", "utf-8-sig")
        assert work() == "ran" and Locks().holders("a") == []
        (tmp_path / "token").write_text("")
        assert work() == "ran"


def test_a_claim_outlives_its_client_token(tmp_path, key):
    """So after a rotation, the grant of a lost attempt is found, and `held` still means another holder."""
    tokens = [SECRET + "-old", SECRET + "-new"]
    (tmp_path / "tokens").write_text("\n".join(tokens))
    file = tmp_path / "token"
    file.write_text(tokens[0])

    def rotate(send):
        send()
        file.write_text(tokens[1])

    with serve(tmp_path, "--client-tokens-file", tmp_path / "tokens") as address, Proxy(address) as proxy:
        locks = Locks(proxy.address, token_file=file)
        proxy.once["acquire"] = rotate
        with locks.hold(key, wait=0):
            file.write_text(tokens[0])
            proxy.once["acquire"] = rotate
            assert contextvars.Context().run(fails, Held, locks.hold(key, wait=0)).code == "held"
        sent = [headers["Authorization"][-3:] for op, _, headers in proxy.requests if op == "acquire"]
    assert sent == ["old", "new"] * 2


def test_the_local_zone_is_never_guessed():
    try:
        with pytest.MonkeyPatch.context() as patch:
            for value, name in {":Europe/London": "Europe/London", "UTC0": "UTC", "ABC-3": None}.items():
                patch.setenv("TZ", value)
                time.tzset()
                assert local_zone() == name if name else pytest.raises(ValueError, local_zone)
    finally:
        time.tzset()


@pytest.mark.parametrize(
    "page",
    [
        "docs/libraries/libraries.md",
        "docs/libraries/library-jobs.md",
        "docs/libraries/python-library.md",
        "clients/python/README.md",
    ],
)
def test_the_examples_print_what_they_say(server, tmp_path, page):
    code = "".join(re.findall("```python\n(.*?)```", (ROOT / page).read_text(), re.DOTALL))
    expected = [re.escape(line).replace("…", ".+") + "\n" for line in re.findall("# prints: (.*)", code)]
    output = run_python(server, code, cwd=tmp_path)
    assert expected and re.fullmatch("".join(expected), output), output
