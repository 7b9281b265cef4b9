"""A fork after a hold is safe. FORKS sets the number of forks for each form."""

import os
import socket
import subprocess
import sys
import threading
import time
from pathlib import Path

import pytest
from conftest import TIMEOUT, eventually, fails, serve

from ticketing_locks import Locks, Unavailable, _claim, _http, _tenure, _threads

FORKS = int(os.environ.get("FORKS", "5"))

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="needs Linux")


def test_no_child_hangs_after_a_hold_over_tls(certificates, tmp_path):
    with serve(tmp_path, "--tls-cert=cert", "--tls-key=key") as address:
        for form in ("thread", "task", "uwsgi"):
            command = [sys.executable, Path(__file__).with_name("forks.py"), str(FORKS), form]
            env = os.environ | {"TICKETING_URL": address}
            assert subprocess.check_output(command, env=env, text=True, timeout=TIMEOUT + FORKS) == "0\n"


def test_a_hold_waits_for_a_thread_that_works_but_not_for_a_silent_server(locks, key, certificates, monkeypatch):
    with socket.create_server(("127.0.0.1", 0)) as silent:
        config = Locks(f"https://127.0.0.1:{silent.getsockname()[1]}", ca="cert")._real.config
        url = config.urls[0]

        def connect():
            pytest.raises(OSError, _http.Connection, url, config.source.credentials(url).tls, TIMEOUT, 0)

        waiter = _threads.Thread("probe", connect, is_brief=True)
        worker = _threads.Thread("probe", lambda: time.sleep(0.2), is_brief=True)
        with locks.hold(key):
            waiter.start()
            worker.start()
        assert worker.is_gone() and waiter.is_alive()
    waiter.join()


def test_the_caller_logs_a_thread_that_makes_no_progress(server, key, caplog, monkeypatch):
    monkeypatch.setattr(_claim, "STUCK_AFTER", 0)
    monkeypatch.setattr(_tenure, "STUCK_CHECK", 0.01)

    def hang(*arguments):
        eventually(lambda: "makes no progress" in caplog.text)
        raise OSError("thawed")

    monkeypatch.setattr(_http, "_dial", hang)
    fails(Unavailable, Locks(server).hold(key, wait=0.01), "thawed")
    assert [record.thread for record in caplog.records if "no progress" in record.msg] == [threading.get_ident()]
