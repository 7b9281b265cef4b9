"""Uses the requests that commit 3926be2b changed in the Python library: limited waits. Never edit it."""

from concurrent.futures import ThreadPoolExecutor

import ticketing_locks as tl

locks = tl.Locks(name="python")


def token_after(wait: float) -> int:
    with locks.hold("python/contended", wait=wait) as lock:
        return lock.token


with ThreadPoolExecutor() as waiter:
    waiter.submit(token_after, 30).result()  # its thread starts outside any hold
    with locks.hold("python/contended", wait=30) as first:
        assert isinstance(waiter.submit(token_after, 1).exception(), tl.Held)
        first.check()

# By now the client knows the cluster's identity and its age.
assert token_after(30) > first.token
print("ok")
