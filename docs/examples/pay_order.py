"""Pays an order once, however many copies run. Try it with: python3 pay_order.py 42"""

import sqlite3
import sys

from ticketing_locks import Held, Locks, fence, key_for

MAXIMUM = 30  # seconds for one payment

locks = Locks()
guard = fence.SQLite()


def open_shop() -> sqlite3.Connection:
    db = sqlite3.connect("shop.db", timeout=30)
    db.execute("CREATE TABLE IF NOT EXISTS payments (order_id text)")
    guard.migrate(db)
    return db


def pay(db: sqlite3.Connection, order_id: str) -> str:
    key = key_for(f"order-{order_id}")
    with locks.hold(key, wait=5, maximum=MAXIMUM) as lock, db:  # commits, and then releases the lock
        guard.check(db, lock)
        if db.execute("SELECT 1 FROM payments WHERE order_id = ?", [order_id]).fetchone():
            return "already paid"
        db.execute("INSERT INTO payments VALUES (?)", [order_id])
        return "paid"


if __name__ == "__main__":
    try:
        print(pay(open_shop(), sys.argv[1]))
    except Held as held:
        sys.exit(f"try again later: {held}")
