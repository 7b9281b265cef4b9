"""A client that names no server, on a host with installed client files. No test here sends a request."""

import json
import pickle
from pathlib import Path

import pytest

from ticketing_locks import Locks, _installed
from ticketing_locks.testing import FakeServer

LOCAL = {"format": 1, "addresses": ["localhost", "127.0.0.1:5225"]}
OTHER = {"format": 1, "addresses": ["127.0.0.1:1"]}


@pytest.fixture(params=["root", "user"])
def file(request: pytest.FixtureRequest, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setattr(_installed, "CLIENT_DIR", str(tmp_path / "etc"))
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.delenv("SUDO_USER", raising=False)
    directory = tmp_path / ("etc" if request.param == "root" else ".config/ticketing")
    directory.mkdir(parents=True)
    (directory / "notes.txt").touch()
    return directory / "prod.json"


@pytest.mark.parametrize("content", [OTHER, LOCAL | {"tls": True}, {"format": 1}, "damaged"])
def test_the_file_of_another_server_rules_out_the_default_address(file: Path, content: object) -> None:
    file.write_text(json.dumps(content))
    for locks in (Locks(), pickle.loads(pickle.dumps(Locks()))):
        pytest.raises(ValueError, locks.hold("a")._prepare).match(f"set TICKETING_CLIENT_FILE to {file} ")
        pytest.raises(ValueError, locks.observe, "a").match("no server is named")


def test_a_named_server_the_local_file_and_the_fake_are_accepted(file: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    file.write_text(json.dumps(LOCAL))
    assert Locks().hold("a")._prepare()

    file.write_text(json.dumps(OTHER))
    locks = Locks()
    with FakeServer():
        assert locks.hold("a")(lambda: "ran")() == "ran"
    assert Locks("127.0.0.1:1").hold("a")._prepare()
    monkeypatch.setenv("TICKETING_URL", "127.0.0.1:1")
    assert Locks().hold("a")._prepare()
