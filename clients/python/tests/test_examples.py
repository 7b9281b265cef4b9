"""The programs in docs/examples do what docs/libraries/recipes.md says.

No test waits for a lease to run out. Where a lock would expire, the test releases it behind its holder's back.
"""

import os
import re
import signal
import subprocess
import sys
import textwrap
import threading
import types
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from pathlib import Path

import pytest
from conftest import PROGRAM, ROOT, TIMEOUT, eventually, lock_port, post

from ticketing_locks import LockLost, current_lock, fence

EXAMPLES = ROOT / "docs/examples"
SHORT_MAXIMUM = 0.3  # if a stall uses it up, the program loses its lock as the test expects, only sooner


@pytest.fixture(autouse=True)
def surroundings(server, monkeypatch, tmp_path):
    monkeypatch.setenv("TICKETING_URL", server)
    monkeypatch.chdir(tmp_path)


@pytest.fixture
def start():
    """Return a function that starts a program, which is killed at the end of the test."""
    with ExitStack() as stack:

        def start(name):
            process = subprocess.Popen([sys.executable, EXAMPLES / name], stdout=subprocess.DEVNULL)
            stack.enter_context(process)
            stack.callback(process.kill)
            return process

        yield start


def load(name):
    """Import a program without leaving bytecode in the manual."""
    module = types.ModuleType(name)
    exec(compile((EXAMPLES / name).read_text(), name, "exec"), module.__dict__)
    return module


def run(name, *args):
    return subprocess.run([sys.executable, EXAMPLES / name, *args], capture_output=True, text=True, timeout=TIMEOUT)


def shut_down(*processes):
    for process in processes:
        process.terminate()
        assert process.wait(TIMEOUT) == 0


def holding_processes(locks, *keys):
    """Count the locks of each process ID."""
    names = [holder.name for key in keys for holder in locks.holders(key)]
    return Counter(int(re.search(r"\[(\d+)]$", name)[1]) for name in names)


def expire(server, key, token):
    assert post(server, "release", key=key, token=str(token))[0] == 200


def hang(*held):
    eventually(lambda: all(lock.ended for lock in held))


def before_next_check(program, disturb):
    """Call disturb with the locks, just before the program's next fencing check."""
    guard = program.guard

    def check(db, *held):
        program.guard = guard
        disturb(*held)
        guard.check(db, *held)

    program.guard = types.SimpleNamespace(check=check)


def test_the_page_shows_the_code_of_the_programs():
    _, *sections = (ROOT / "docs/libraries/recipes.md").read_text().split("\n## ")
    shown = set()
    for section in sections:
        (name,) = re.findall(r"\(\.\./examples/(.+?)\)", section)
        shown.add(name)
        source = (EXAMPLES / name).read_text()
        blocks = re.findall(r"```\w*\n(.*?)```", section, re.DOTALL)
        assert blocks
        for block in blocks:
            assert block in source or textwrap.indent(block, "  ") in source
        for seconds in re.findall(r"`maximum` of (\d+) seconds", section):
            assert f"\nMAXIMUM = {seconds} " in source
    assert shown == {file.name for file in EXAMPLES.iterdir() if file.suffix in (".py", ".sh")}


def test_an_order_is_paid_once():
    assert [run("pay_order.py", "no. 42").stdout for _ in range(2)] == ["paid\n", "already paid\n"]


def test_a_frozen_payer_writes_nothing(server):
    program = load("pay_order.py")

    def freeze(lock):
        expire(server, lock.key, lock.token)
        assert run("pay_order.py", "frozen").stdout == "paid\n"

    with closing(program.open_shop()) as db:
        before_next_check(program, freeze)
        pytest.raises(fence.Stale, program.pay, db, "frozen")
        assert db.execute("SELECT * FROM payments").fetchall() == [("frozen",)]


def test_a_hung_payer_loses_its_lock():
    program = load("pay_order.py")
    program.MAXIMUM = SHORT_MAXIMUM
    with closing(program.open_shop()) as db:
        before_next_check(program, hang)
        pytest.raises(LockLost, program.pay, db, "hung")
        assert db.execute("SELECT * FROM payments").fetchall() == []


def test_a_transfer_changes_both_balances_or_neither():
    assert "doesn't exist" in run("transfer.py", "alice", "nobody", "30").stderr
    assert "too little money" in run("transfer.py", "alice", "bob", "101").stderr
    assert run("transfer.py", "alice", "bob", "30").stdout == "alice 70\nbob 130\n"


@pytest.mark.parametrize("account", ["alice", "bob"])
def test_a_frozen_transfer_is_fenced_on_each_account(server, locks, account):
    program = load("transfer.py")
    key = f"account-{account}"

    def write_as_next_holder():
        with locks.hold(key) as lock, closing(program.open_bank()) as db, db:
            program.guard.check(db, lock)

    def freeze(*held):
        expire(server, key, held[0].tokens[key])
        with ThreadPoolExecutor(1) as thread:
            thread.submit(write_as_next_holder).result()

    with closing(program.open_bank()) as db:
        before_next_check(program, freeze)
        pytest.raises(fence.Stale, program.transfer, db, "alice", "bob", 30)
        assert db.execute("SELECT balance FROM accounts").fetchall() == [(100,), (100,)]


def test_a_hung_transfer_loses_its_locks():
    program = load("transfer.py")
    program.MAXIMUM = SHORT_MAXIMUM
    with closing(program.open_bank()) as db:
        db.execute("INSERT INTO accounts VALUES ('carol', 100), ('dave', 100)")
        db.commit()
        before_next_check(program, hang)
        pytest.raises(LockLost, program.transfer, db, "carol", "dave", 30)
        assert db.execute("SELECT DISTINCT balance FROM accounts").fetchall() == [(100,)]


def test_the_partner_gets_five_calls_at_a_time(locks):
    assert run("call_partner.py").stdout.splitlines() == [f"answer {request}" for request in range(20)]

    program = load("call_partner.py")
    together = threading.Barrier(5, timeout=TIMEOUT)

    def send(request):
        together.wait()
        count = len(locks.holders("partner-api"))
        together.wait()
        return count

    program.send = send
    with ThreadPoolExecutor(10) as threads:
        assert list(threads.map(program.call_partner, range(10))) == [5] * 10


def test_a_hung_call_loses_its_slot():
    program = load("call_partner.py")
    program.MAXIMUM = SHORT_MAXIMUM
    program.send = lambda request: hang(current_lock())
    pytest.raises(LockLost, program.call_partner, 1)


def test_the_singleton_hands_over_at_shutdown(start, locks):
    first = start("singleton.py")
    eventually(lambda: holding_processes(locks, "outbox-dispatcher") == {first.pid: 1})
    second = start("singleton.py")
    shut_down(first)
    eventually(lambda: holding_processes(locks, "outbox-dispatcher") == {second.pid: 1})
    shut_down(second)


def test_a_hung_leader_loses_its_lock_and_campaigns_again(monkeypatch):
    monkeypatch.setattr(signal, "signal", lambda *_: None)
    program = load("singleton.py")
    program.MAXIMUM = SHORT_MAXIMUM
    terms = []

    def dispatch(lock):
        terms.append(lock.token)
        if len(terms) > 1:
            sys.exit()
        hang(lock)

    program.dispatch = dispatch
    pytest.raises(SystemExit, program.main)
    assert terms[0] < terms[1]


def test_the_pool_shares_its_partitions_evenly(start, server, locks):
    partitions = [f"partition-{partition}" for partition in range(12)]

    def await_shares(*workers):
        even = {worker.pid: len(partitions) // len(workers) for worker in workers}
        eventually(lambda: holding_processes(locks, *partitions) == even)

    first, second, third = (start("pool.py") for _ in range(3))
    await_shares(first, second, third)

    first.kill()
    first.wait()
    for key in ["pool-members", *partitions]:
        for holder in locks.holders(key):
            if holder.name.endswith(f"[{first.pid}]"):
                expire(server, key, holder.token)
    await_shares(second, third)
    shut_down(second)
    await_shares(third)
    shut_down(third)


def test_a_hung_worker_loses_its_membership_and_joins_again():
    program = load("pool.py")
    program.MAXIMUM, program.PAUSE, program.PARTITIONS = SHORT_MAXIMUM, 0, [20]
    memberships = []

    def process(partition, lock):
        memberships.append(current_lock())
        if len(memberships) > 1:
            sys.exit()
        hang(lock, current_lock())
        program.MAXIMUM = TIMEOUT

    program.process = process
    pytest.raises(SystemExit, program.main)
    assert memberships[0].token < memberships[1].token


def test_a_step_runs_only_while_its_pipeline_has_the_lock(server_directory, tmp_path, locks):
    (tmp_path / "ticketing").symlink_to(Path(PROGRAM).absolute())
    env = os.environ | {"PATH": f"{tmp_path}:{os.environ['PATH']}", "TICKETING_ADDR": lock_port(server_directory)}
    env["CI_PIPELINE_URL"] = "https://ci.example/7"

    def pipeline(*args):
        command = [EXAMPLES / "pipeline.sh", *args]
        result = subprocess.run(command, env=env, stdout=subprocess.PIPE, text=True, timeout=TIMEOUT)
        return result.returncode, result.stdout

    env["FENCE"] = pipeline("reserve")[1].strip()
    assert [(str(holder.token), holder.note) for holder in locks.holders("staging")] == [
        (env["FENCE"], "https://ci.example/7")
    ]
    assert pipeline("step", "echo", "deploying") == (0, "deploying\n")
    assert pipeline("release")[0] == 0
    assert not locks.holders("staging")
    assert pipeline("step", "echo", "too late") == (6, "")
