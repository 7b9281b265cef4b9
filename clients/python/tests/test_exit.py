"""A scheduler's call that only waits lets the program exit. Everything else keeps the program alive."""

import os
import socket
import subprocess
import sys
import textwrap
from contextlib import contextmanager

import pytest
from conftest import TIMEOUT, eventually

pytestmark = pytest.mark.skipif(
    (3, 12) <= sys.version_info < (3, 12, 3),
    reason="needs a Python that starts threads after the main thread has ended",
)

SKIP = "the job did not run: skipped, because the program is exiting"

# The main thread ends when the test closes its input.
PROGRAM = """
import asyncio, logging, sys, threading, time
from concurrent.futures import ThreadPoolExecutor
import ticketing_locks as tl

logging.basicConfig(stream=sys.stdout, format="%(message)s")
locks, key, pool = tl.Locks(), sys.argv[1], ThreadPoolExecutor(1)

def work():
    print("worked")

async def work_async():
    work()

def await_exit():
    while not tl._exit.is_exiting():
        time.sleep(0.01)
    print("exiting")

job = locks.hold(key, every_call=True).for_scheduler(work)
{}
sys.stdin.read()
"""


@contextmanager
def program(address, key, code):
    command = [sys.executable, "-u", "-c", PROGRAM.format(textwrap.dedent(code)), key]
    env = os.environ | {"TICKETING_URL": address}
    with subprocess.Popen(command, env=env, text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        try:
            yield process
        finally:
            process.kill()


def finish(process):
    """End the main thread, and return the output once the program has exited."""
    process.stdin.close()
    assert process.wait(TIMEOUT) == 0
    return process.stdout.read()


def await_polls(proxy, count):
    """Wait until the program has sent further acquires with a stamp, which shows that it knows that it is queued."""

    def count_polls():
        return sum("stamp" in body for body in proxy.sent("acquire"))

    target = count_polls() + count
    eventually(lambda: count_polls() >= target)


@pytest.fixture(autouse=True)
def short_polls(monkeypatch):
    monkeypatch.setenv("TICKETING_POLL", "100ms")


@pytest.mark.parametrize(
    ("code", "calls"),
    [
        ("pool.submit(job); pool.submit(job)", 2),
        ("threading.Thread(target=job).start()", 1),
        ("pool.submit(asyncio.run, locks.hold(key, every_call=True).for_scheduler(work_async)())", 1),
    ],
)
def test_a_waiting_job_is_skipped_at_the_exit(proxy, key, other, code, calls):
    with program(proxy.address, key, code) as process:
        await_polls(proxy, 2)
        output = finish(process)
    assert output.count(SKIP) == calls and "worked" not in output


def test_a_job_that_finds_no_server_is_skipped_at_the_exit(key):
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        address = f"127.0.0.1:{closed.getsockname()[1]}"
        with program(address, key, "tl._tenure.EXIT_PATIENCE = 0.1; pool.submit(job)") as process:
            assert SKIP in finish(process)


def test_a_waiting_job_does_not_start_after_the_exit_has_begun(proxy, locks, key, other):
    code = "tl._lease.TICK = 3600; pool.submit(job); threading.Thread(target=await_exit).start()"
    with program(proxy.address, key, code) as process:
        await_polls(proxy, 2)
        process.stdin.close()
        eventually(lambda: process.stdout.readline() == "exiting\n")
        other()
        assert "worked" not in finish(process)
    eventually(lambda: not locks.holders(key))


@pytest.mark.parametrize(
    "code",
    [
        "pool.submit(locks.hold(key, every_call=True).for_scheduler(lambda: (await_exit(), work())))",
        "pool.submit(await_exit); pool.submit(job)",
    ],
)
def test_a_job_that_need_not_wait_finishes_during_the_exit(server, key, code):
    with program(server, key, f"tl._tenure.EXIT_PATIENCE = {TIMEOUT}; {code}") as process:
        assert finish(process) == "exiting\nworked\n"


@pytest.mark.parametrize(
    "code",
    [
        "pool.submit(locks.hold(key).or_skip(work))",
        "threading.Thread(target=lambda: (threading.main_thread().join(), job())).start()",
    ],
    ids=["another wait", "a scheduler that outlives the main thread"],
)
def test_other_calls_keep_waiting_after_the_main_thread_has_ended(proxy, key, other, code):
    with program(proxy.address, key, f"tl._lease.TICK = 0.01; {code}") as process:
        process.stdin.close()
        await_polls(proxy, 5)
        other()
        assert finish(process).endswith("worked\n")


@pytest.mark.skipif(not hasattr(os, "fork") or sys.version_info >= (3, 12), reason="needs a fork during the exit")
def test_a_process_that_is_forked_during_the_exit_keeps_waiting(proxy, key, other):
    code = """
        import os

        def run_job_in_child():
            await_exit()
            child = os.fork()
            if child:
                os.waitpid(child, 0)
                return
            job()
            os._exit(0)

        tl._lease.TICK = 0.01
        pool.submit(run_job_in_child)"""
    with program(proxy.address, key, code) as process:
        process.stdin.close()
        await_polls(proxy, 5)
        other()
        assert finish(process).endswith("worked\n")
