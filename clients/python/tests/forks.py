"""Forks right after holds over TLS, and prints how many children did not get a lock.

Arguments: the number of forks, and "thread", "task" or "uwsgi". Like uWSGI, the last one forks without Python's hooks.
Before every second fork, the process is busy enough for its keeper to stay.
"""

import asyncio
import ctypes
import os
import signal
import sys
import time
import types

from ticketing_locks import Locks, _keeper, _threads, _transport

CHILD_TIMEOUT = 30

# A busy machine must not leave a thread behind.
_threads.EXIT_WAIT = CHILD_TIMEOUT
_transport.FIRST_TIMEOUT = _transport.ANSWER_TIMEOUT

count, form = int(sys.argv[1]), sys.argv[2]
fork = ctypes.PyDLL(None).fork if form == "uwsgi" else os.fork
locks = Locks(ca="cert")
if form == "uwsgi":
    sys.modules["uwsgi"] = types.SimpleNamespace(worker_id=lambda: 0)


def hold(key):
    with locks.hold(key, wait=CHILD_TIMEOUT):
        pass


async def hold_in_task(key):
    async with locks.hold(key):
        pass


def check_threads():
    threads = os.listdir("/proc/self/task")
    assert len(threads) == 1, f"the hold has left threads behind: {threads}"


def child_fails(is_busy):
    for _ in range(_keeper.BUSY_AFTER if is_busy else 1):
        time.sleep(0.002)
        asyncio.run(hold_in_task(form)) if form == "task" else hold(form)
    if not is_busy or form == "uwsgi":
        check_threads()
    child = fork()
    if child:
        check_threads()
        return os.waitpid(child, 0)[1] != 0
    signal.alarm(CHILD_TIMEOUT)
    try:
        hold(f"child-{os.getpid()}")
        os._exit(0)
    finally:
        os._exit(1)


print(sum(child_fails(is_busy=number % 2 == 1) for number in range(count)))
