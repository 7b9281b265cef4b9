"""Transactions that the database rejects if a newer holder has written.

The table and the statements are those of the other libraries, so all can protect the same data.
"""

from ._guard import AlreadyApplied, Connection, Indeterminate, Lost, Stale
from ._locks import Grant, detach
from ._mysql import MySQL
from ._postgresql import PostgreSQL
from ._sqlite import SQLite

__all__ = [
    "AlreadyApplied",
    "Connection",
    "Grant",
    "Indeterminate",
    "Lost",
    "MySQL",
    "PostgreSQL",
    "SQLite",
    "Stale",
    "detach",
]
