"""Moves money between two accounts, which start with 100 each. Try it with: python3 transfer.py alice bob 30"""

import sqlite3
import sys

from ticketing_locks import Held, Locks, fence, key_for

MAXIMUM = 30  # seconds for one transfer

locks = Locks()
guard = fence.SQLite()


def open_bank() -> sqlite3.Connection:
    db = sqlite3.connect("bank.db", timeout=30)
    with db:
        db.execute("CREATE TABLE IF NOT EXISTS accounts (name text PRIMARY KEY, balance integer)")
        db.execute("INSERT OR IGNORE INTO accounts VALUES ('alice', 100), ('bob', 100)")
    guard.migrate(db)
    return db


def add(db: sqlite3.Connection, account: str, amount: int) -> None:
    update = "UPDATE accounts SET balance = balance + :amount WHERE name = :account AND balance + :amount >= 0"
    changed = db.execute(update, {"account": account, "amount": amount}).rowcount
    if not changed:
        raise ValueError(f"the account {account} doesn't exist, or has too little money")


def transfer(db: sqlite3.Connection, payer: str, payee: str, amount: int) -> None:
    keys = [key_for(f"account-{payer}"), key_for(f"account-{payee}")]
    with locks.hold(keys, wait=5, maximum=MAXIMUM) as lock, db:
        guard.check(db, lock.of(keys[0]), lock.of(keys[1]))
        add(db, payer, -amount)
        add(db, payee, amount)


if __name__ == "__main__":
    bank = open_bank()
    try:
        transfer(bank, sys.argv[1], sys.argv[2], int(sys.argv[3]))
    except (Held, ValueError) as error:
        sys.exit(f"nothing was transferred: {error}")
    for name, balance in bank.execute("SELECT name, balance FROM accounts ORDER BY name"):
        print(name, balance)
