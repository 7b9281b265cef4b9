"""A program that exits inside a job, or before a server has confirmed the job's success."""

import os
import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager

import pytest
from conftest import TIMEOUT, Proxy, eventually, refuse

import ticketing_locks as tl

START = """
import logging, multiprocessing, os, signal, sys, threading, time
import ticketing_locks as tl

logging.basicConfig(stream=sys.stdout, format="%(message)s")
tl._tenure.REPORT_WAIT = 0.05
signal.signal(signal.SIGTERM, lambda *_: None)
hold = tl.Locks().hold(sys.argv[1], once_per="week", zone="UTC", lease=250)

def job():
    try:
        hold(list)()
    except tl.Unconfirmed:
        print("unconfirmed")
"""


@contextmanager
def program(proxy: Proxy, key: str, code: str) -> Iterator[subprocess.Popen[str]]:
    command, env = [sys.executable, "-u", "-c", START + code, key], os.environ | {"TICKETING_URL": proxy.address}
    with subprocess.Popen(command, env=env, text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        try:
            yield process
        finally:
            process.kill()


def await_line(process: subprocess.Popen[str], text: str) -> None:
    assert any(text in line for line in process.stdout)


@pytest.mark.parametrize(
    "code",
    [
        "job()",
        "multiprocessing.get_context('fork').Process(target=job).start()",
        "hold.for_scheduler(list)(); os._exit(0)",
    ],
    ids=["script", "multiprocessing", "like RQ"],
)
def test_the_exit_waits_for_an_unconfirmed_success(proxy: Proxy, locks: tl.Locks, key: str, code: str) -> None:
    proxy.always["release"] = refuse(503, "busy")
    with program(proxy, key, code) as process:
        eventually(lambda: proxy.requests and proxy.requests[-1][2]["Ticketing-In-Time"] == "true")
        pytest.raises(subprocess.TimeoutExpired, process.wait, 0.5)
        del proxy.always["release"]
        assert process.wait(TIMEOUT) == 0
    pytest.raises(tl.AlreadyDone, locks.hold(key, once_per="week", zone="UTC", wait=0)(list))


def test_a_signal_ends_the_wait_for_a_success(proxy: Proxy, key: str) -> None:
    proxy.always["release"] = refuse(503, "busy")
    with program(proxy, key, "job()") as process:
        await_line(process, "before exiting")
        process.send_signal(signal.SIGTERM)
        assert process.wait(TIMEOUT) == 0


@pytest.mark.parametrize(
    "code", ["job(); raise KeyboardInterrupt", "tl._tenure.RELEASE_WAIT = 0.05; hold(lambda: 1 / 0)()"]
)
def test_neither_an_interrupted_program_nor_a_failure_waits(proxy: Proxy, key: str, code: str) -> None:
    proxy.always["release"] = refuse(503, "busy")
    with program(proxy, key, code) as process:
        process.wait(TIMEOUT)
        assert "before exiting" not in process.stdout.read()


OWN_THREAD = "with hold: threading.Thread(target=sys.stdin.read, name='upload').start(); sys.exit(0)"
EARLIER_POOL = """
from concurrent.futures import ThreadPoolExecutor
pool, began = ThreadPoolExecutor(1, "upload"), threading.Event()
pool.submit(list).result()
with hold: pool.submit(lambda: (began.set(), sys.stdin.read())); began.wait(); sys.exit(0)
"""
LEADER = """
def lead(lock):
    threading.Thread(target=time.sleep, args=[300], name="heartbeat", daemon=True).start()
    threading.Thread(target=sys.stdin.read, name="upload").start()
    sys.exit(0)
tl.Locks().elect(sys.argv[1], lead, lease=250)
"""


@pytest.mark.parametrize(
    ("code", "outcome"),
    [(OWN_THREAD, "interrupted"), (EARLIER_POOL, "interrupted"), (LEADER, "succeeded")],
    ids=["its own thread", "an earlier pool", "a leader"],
)
def test_an_exit_keeps_the_lock_for_threads(proxy: Proxy, locks: tl.Locks, key: str, code: str, outcome: str) -> None:
    with program(proxy, key, code) as process:
        await_line(process, "stays held until the job's threads have ended: upload")
        assert locks.holders(key)
        process.stdin.close()
        assert process.wait(TIMEOUT) == 0
    assert [body["outcome"] for body in proxy.sent("release")] == [outcome]


@pytest.mark.parametrize(
    ("code", "warning"),
    [
        ("with hold: threading.Thread(target=time.sleep, args=[300], daemon=True).start(); sys.exit(0)", "stays held"),
        (
            "began = threading.Event()\n"
            "threading.Thread(target=hold(lambda: (began.set(), time.sleep(300))), daemon=True).start()\n"
            "began.wait()",
            "exits inside the job",
        ),
    ],
    ids=["the job's daemon thread", "a job in a daemon thread"],
)
def test_an_exit_frees_no_lock_under_a_daemon_thread(proxy: Proxy, key: str, code: str, warning: str) -> None:
    with program(proxy, key, code) as process:
        await_line(process, warning)
        assert process.wait(TIMEOUT) == 0
    assert not proxy.sent("release")
