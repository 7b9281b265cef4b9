"""Keeps peewee from committing inside a transaction that the fence has begun on its connection."""

import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import Any


@contextmanager
def announce_transaction(connection: object) -> Iterator[None]:
    """Make peewee's `atomic` use a savepoint in the block. Otherwise `get_or_create` would commit."""
    database = _owner(connection)
    if database is None:
        yield
        return
    database.push_transaction(database.transaction())
    try:
        yield
    finally:
        database.pop_transaction()


def _owner(connection: object) -> Any:
    """Only its models lead to a database."""
    models = [sys.modules["peewee"].Model] if "peewee" in sys.modules else []
    for model in models:
        models += model.__subclasses__()
        with suppress(AttributeError):  # the model has no database yet
            if model._meta.database._state.conn is connection:
                return model._meta.database
    return None
