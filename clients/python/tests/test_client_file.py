"""client.json. clientFileInEveryLibrary in internal/test/librarytest has a real cluster."""

import dataclasses
import json
import os
import pickle
import traceback

import pytest
from conftest import ROOT, Proxy, eventually, fails, post, refuse

from ticketing_locks import Locks, Rejected
from ticketing_locks._client_file import read_client_file
from ticketing_locks._identity import NO_IDENTITY, Identity, InUse, Newcomer

CASES = json.loads((ROOT / "internal/clientlib/clientfile/testdata/cases.json").read_text())
NEWCOMERS = json.loads((ROOT / "clients/testdata/newcomers.json").read_text())
URL = "http://127.0.0.1:1"


@pytest.fixture
def path(tmp_path):
    return tmp_path / "client.json"


def write(path, **fields):
    new = path.with_suffix(".new")
    new.write_text(json.dumps({"format": 1, **fields}))
    return new.replace(path)


@pytest.mark.parametrize("case", CASES, ids=[case["name"] for case in CASES])
def test_files_mean_the_same_as_in_go(case, path):
    text = case.get("text", "") + case.get("repeat", "") * case.get("times", 0)
    path.write_bytes(bytes.fromhex(case.get("hex", "")) + text.encode())
    if "error" in case:
        error = pytest.raises(ValueError, read_client_file, path).value
        assert case["error"] in str(error) and str(path) in str(error)
        shown = "".join(traceback.format_exception(error))
    else:
        content = read_client_file(path)
        assert {name: value for name, value in dataclasses.asdict(content).items() if value} == case["want"]
        shown = repr(content)
    assert "s3cret" not in shown


def test_the_file_is_used_whole_or_not_at_all(path, proxy, monkeypatch):
    monkeypatch.setenv("TICKETING_CLIENT_FILE", f"{write(path, urls=[URL], token='s3cret')}\r")
    assert repr(Locks()) == f"<Locks {URL}>"
    Locks(proxy.address).holders("a")
    assert "Authorization" not in proxy.requests[0][2]

    pytest.raises(ValueError, Locks, URL, client_file=path).match("client_file and urls cannot")
    for name in ("token", "token_file", "ca", "client_cert", "client_key"):
        pytest.raises(ValueError, Locks, **{name: "x"}).match(f"TICKETING_CLIENT_FILE and {name} cannot")
    for name in ("URL", "ADDR", "TOKEN", "TOKEN_FILE", "CA", "CLIENT_CERT", "CLIENT_KEY"):
        with monkeypatch.context() as patch:
            patch.setenv("TICKETING_" + name, "x")
            pytest.raises(ValueError, Locks).match(f"and TICKETING_{name} cannot")
            assert repr(Locks(client_file=path)) == f"<Locks {URL}>"


@pytest.mark.parametrize(
    ("fields", "problem"),
    [
        ({"addresses": ["a:5225"]}, 'no "urls"'),
        ({"urls": ["http://a:1"], "token": "s3cret"}, "use https://"),
        ({"urls": [URL], "tls": True}, "use https://"),
        ({"urls": ["https://a:1"], "ca": "s3cret"}, '"ca" has no valid certificate'),
        ({"urls": ["https://a:1"], "tls": True, "cert": "s3cret", "key": "s3cret"}, '"cert" and "key" must be a'),
    ],
)
def test_an_unusable_file_fails_at_once(path, fields, problem):
    pytest.raises(FileNotFoundError, Locks, client_file=path).match("client file")
    message = str(pytest.raises(ValueError, Locks, client_file=write(path, **fields)).value)
    assert problem in message and str(path) in message and "s3cret" not in message


def test_a_token_goes_only_to_the_urls_of_its_own_version(path, proxy):
    def sent_token():
        locks.holders("a")
        return proxy.requests[-1][2]["Authorization"].split()[1]

    proxy.always["holders"] = lambda send: post(proxy.target, "holders", key="a")  # that server has no tokens
    locks = Locks(client_file=write(path, urls=[proxy.address], token="first"))
    assert sent_token() == "first"
    write(path, urls=[proxy.address], token="second")
    assert sent_token() == "second"
    path.write_text("{")
    assert sent_token() == "second"
    write(path, urls=[URL], token="foreign")
    assert sent_token() == "second"
    proxy.always["holders"] = refuse(401, "unauthorized")
    pytest.raises(Rejected, locks.holders, "a").match("have not shown the cluster in use")


@pytest.mark.parametrize("case", NEWCOMERS, ids=[case["name"] for case in NEWCOMERS])
def test_only_the_cluster_in_use_gives_new_urls(case):
    def identity(name):
        if name not in case:
            return NO_IDENTITY
        origin, life, generation = case[name].split("-")
        return Identity(origin, life, int(generation))

    in_use = InUse(identity("followed"), "serves" in case)
    shown = Newcomer(identity("shown"), "single" in case, "listed" in case)
    assert (in_use.objection(shown) == "") == ("taken" in case)


def test_another_cluster_gets_one_check_and_no_token(path, server, caplog):
    locks = Locks(client_file=write(path, urls=[server]))
    locks.holders("a")
    with Proxy(server) as other:
        other.headers["Ticketing-Identity"] = f"{2:016x}-{2:016x}-1"
        write(path, urls=[other.address], token="theirs")
        eventually(lambda: locks.holders("a") == [] and caplog.records)
        locks.holders("a")
        assert other.requests == [] and [probe["Authorization"] for probe in other.probes] == [None]
    assert len(caplog.records) == 1 and "stays with its cluster" in caplog.text


def test_a_redirect_is_not_followed(path, server, proxy):
    with Proxy(server) as elsewhere:
        proxy.headers["Location"] = f"http://{elsewhere.address}/v1/acquire"
        proxy.always["acquire"] = lambda send: (307, b"")
        fails(Rejected, Locks(client_file=write(path, urls=[proxy.address], token="s3cret")).hold("a"), "status 307")
        assert elsewhere.requests == []


def test_a_pickle_has_the_path_and_no_secret(path, monkeypatch):
    monkeypatch.chdir(write(path, urls=[URL], token="s3cret").parent)
    data = pickle.dumps(Locks(client_file=path.name))
    monkeypatch.chdir("/")
    assert b"s3cret" not in data and repr(pickle.loads(data)) == f"<Locks {URL}>"


@pytest.mark.skipif(os.name != "posix", reason="needs /dev/fd")
def test_a_pipe_is_read_once(proxy):
    read_end, write_end = os.pipe()
    with open(read_end):
        with open(write_end, "w") as pipe:
            json.dump({"format": 1, "urls": [proxy.address]}, pipe)
        assert Locks(client_file=f"/dev/fd/{read_end}").holders("a") == []
