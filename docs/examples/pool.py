"""Shares 12 partitions evenly between its copies. Try it in several terminals with: python3 pool.py"""

import signal
import sys
import time
from contextlib import suppress

from ticketing_locks import Handle, Held, Lock, LockLost, Locks, Unavailable

PARTITIONS = range(12)
MAXIMUM = 60  # seconds for one round, in which a single worker may have all partitions
PAUSE = 1  # seconds between two rounds

locks = Locks()


def process(partition: int, lock: Lock) -> None:
    """Stands for one batch of a partition's work."""
    print("processing partition", partition, "with fencing token", lock.token, flush=True)


def share_of(member: Lock) -> set[int]:
    members = sorted(holder.token for holder in locks.holders(member.key))
    if member.token not in members:
        return set()
    position = members.index(member.token)
    return set(PARTITIONS[position :: len(members)])


def rebalance(owned: dict[int, Handle], share: set[int]) -> None:
    for partition in owned.keys() - share:
        owned.pop(partition).release()
    for partition in share - owned.keys():
        with suppress(Held):  # its former owner still has it, so try again in the next round
            owned[partition] = locks.acquire(f"partition-{partition}", wait=0, maximum=MAXIMUM)


def work(member: Lock, owned: dict[int, Handle]) -> None:
    while True:
        rebalance(owned, share_of(member))
        for partition, handle in owned.items():
            handle.check()
            process(partition, handle)
        for lock in [member, *owned.values()]:
            lock.extend(MAXIMUM)
        member.sleep(PAUSE)


def join() -> None:
    """Work as a member of the pool, until a lock is lost or no server answers."""
    owned: dict[int, Handle] = {}
    with locks.hold("pool-members", shared=True, maximum=MAXIMUM) as member:
        try:
            work(member, owned)
        finally:
            for handle in owned.values():
                with suppress(LockLost):
                    handle.release()


def main() -> None:
    while True:
        try:
            join()
        except (LockLost, Unavailable) as error:
            print("joining again:", error, file=sys.stderr)
            time.sleep(PAUSE)


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())  # hands over at once
    main()
