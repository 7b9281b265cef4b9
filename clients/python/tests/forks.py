"""Forks right after holds over TLS, and prints how many children did not get a lock.

Arguments: the number of forks, and "thread", "task" or "uwsgi". Like uWSGI, the last one forks without Python's hooks.
"""

import asyncio
import ctypes
import os
import signal
import sys

from ticketing_locks import Locks

CHILD_TIMEOUT = 30

count, form = int(sys.argv[1]), sys.argv[2]
fork = ctypes.PyDLL(None).fork if form == "uwsgi" else os.fork
locks = Locks(ca="cert")


def hold(key):
    with locks.hold(key, wait=CHILD_TIMEOUT):
        pass


async def hold_in_task(key):
    async with locks.hold(key):
        pass


def child_fails():
    asyncio.run(hold_in_task(form)) if form == "task" else hold(form)
    threads = os.listdir("/proc/self/task")
    assert len(threads) == 1, f"the hold has left threads behind: {threads}"
    child = fork()
    if child:
        return os.waitpid(child, 0)[1] != 0
    signal.alarm(CHILD_TIMEOUT)
    try:
        hold(f"child-{os.getpid()}")
        os._exit(0)
    finally:
        os._exit(1)


print(sum(child_fails() for _ in range(count)))
