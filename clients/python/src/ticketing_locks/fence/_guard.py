"""The part of the fence that is the same for all databases.

Its steps are coroutines, so that one text serves all drivers. With a synchronous driver, they never suspend.
"""

import logging
from collections.abc import Coroutine, Iterator, Sequence
from contextlib import AbstractContextManager, closing, contextmanager, suppress
from typing import Any, Protocol, TypeVar, cast

from .._errors import Error, LockLost
from ._locks import Grant, accept, first_ended
from ._peewee import announce_transaction
from ._rejection import reject, start_over
from ._transactions import (
    Plain,
    Transaction,
    async_transaction_of,
    database_of,
    plain,
    sqlalchemy_async,
    transaction_of,
)

log = logging.getLogger("ticketing_locks")

MIGRATE_ATTEMPTS = 3  # of several processes that create the table at once, PostgreSQL fails all but one

NO_TRANSACTION = (
    "the connection commits each statement at once, so the fence would protect nothing: "
    "begin a transaction, or turn autocommit off"
)
USED_TABLE = (
    "the transaction has used tables before the check, and an earlier holder may have written since: "
    "check first, or pass first=False if the writes don't depend on what was read"
)
IN_SAVEPOINT = (
    "the check is inside a savepoint, whose rollback would leave the transaction unprotected: "
    "move it to the outermost block, or pass first=False if only this block needs protection"
)

T = TypeVar("T")


class Stale(LockLost):
    """A newer holder of the lock has already written to the database. The transaction isn't committed, so stop the
    work.
    """


class Lost(Stale):
    """The lock is lost or released, although no newer holder has written yet. The transaction isn't committed."""


class AlreadyApplied(Error):
    """An earlier transaction has already committed under this lock, so this one doesn't. Treat that as a success."""


class Indeterminate(Error):
    """It is unknown whether the transaction was committed.

    If it came from `once`, repeat the call with the same lock, which raises `AlreadyApplied` if it was committed.
    """


class Connection(Protocol):
    """A DB-API connection."""

    def cursor(self) -> Any: ...
    def commit(self) -> object: ...
    def rollback(self) -> object: ...
    def close(self) -> object: ...


class Fence:
    TABLE: str
    """The statement that creates the table, for your own migrations."""
    _DATABASE: str
    _STORED: str  # reads the stored token, without waiting for its row

    def __init__(self, *, allow_in_memory: bool = False) -> None:
        self._allow_in_memory = allow_in_memory

    def migrate(self, connection: Connection) -> None:
        """Create the table ticketing_fences if it doesn't exist, and commit."""
        if database_of(connection) == self._DATABASE:
            _complete(self._require_idle(Plain(connection, self._DATABASE)))
        for attempts_left in reversed(range(MIGRATE_ATTEMPTS)):
            try:
                with closing(connection.cursor()) as cursor:
                    cursor.execute(self.TABLE)
                connection.commit()
                return
            except Exception:
                with suppress(Exception):  # the first error explains more
                    connection.rollback()
                if not attempts_left:
                    raise

    def check(self, target: object, lock: Grant, *more: Grant, once: bool = False, first: bool = True) -> None:
        """Check that no newer holder of the lock has written, and keep newer holders out until the transaction ends.

        Call it before any other statement in each transaction, and roll back after any error. In case you don't, a
        failed check rolls back the transaction's earlier writes and makes later ones fail, except in these cases:

        - It can't tell which transaction you use, as with an unknown wrapper or a session of several databases.
        - An SQLAlchemy session gets no connection in the first place, for example because its pool times out.
        - A session is bound to an SQLAlchemy `Connection` that breaks and can't reconnect. The session is then
          blocked, but you can still write through the `Connection` once the database is back.

        With Django's ATOMIC_REQUESTS, call it without another `atomic()` block, and before `request.user` is loaded.
        Releasing the lock before that commit is safe, because the next holder's check waits for it. Django's
        `TestCase` allows earlier queries, so it doesn't reveal a late check.

        Args:
            target: The owner of your open transaction. It can be Django's connection, SQLAlchemy's session or
                connection, or a driver's connection or cursor.
            lock: The lock that protects the data. If you hold several, pass all of them in one call.
            once: Lets only one transaction commit while you hold this lock, so that you can safely retry after any
                error.
            first: False allows the check after other statements or inside a savepoint. It then protects only the rest
                of the innermost block, and your writes must not depend on anything that was read before the check.

        Raises:
            Stale: A newer holder has written. Its subclass `Lost` means that the lock is lost or released.
            AlreadyApplied: `once` is set, and a transaction has already committed under this lock.
            ValueError: The fence can't protect this transaction, for example because the check came too late.
        """
        _complete(self._check(transaction_of(target), [lock, *more], once, first))

    async def check_async(
        self, target: object, lock: Grant, *more: Grant, once: bool = False, first: bool = True
    ) -> None:
        """Do the same as `check`, for asyncpg, async psycopg, and SQLAlchemy's AsyncSession and AsyncConnection."""
        owner = sqlalchemy_async(target)
        if owner is None:
            await self._check(async_transaction_of(target), [lock, *more], once, first)
        else:
            await owner.run_sync(self.check, lock, *more, once=once, first=first)

    async def _check(self, transaction: Transaction, given: Sequence[Grant], once: bool, first: bool) -> None:
        try:
            await start_over(transaction)
            self._require_database(transaction)
            locks = accept(given, self._allow_in_memory)
            if once and not first:
                raise ValueError("once=True needs first=True: only a whole transaction can be applied once")
            await self._require_transaction(transaction, locks)
            must_be_first = first and not transaction.in_test_case
            if must_be_first:
                await self._require_first(transaction)
            else:
                await self._require_fresh_reads(transaction)
            transaction.forget_reads()
            await self._raise_tokens(transaction, locks, once, must_be_first)
        except GeneratorExit:  # a coroutine that is being closed can't wait
            raise
        except BaseException:  # the caller can also catch a cancellation, as the TimeoutError of asyncio.timeout
            with suppress(Exception):  # the first error explains more
                await reject(transaction)
            raise

    def once(self, connection: Connection, lock: Grant) -> AbstractContextManager[Any]:
        """Run a `with` block in a new, checked transaction that commits at most once while you hold this lock.

        The block gets a cursor. You can safely retry it after any error, because the retry raises `AlreadyApplied` if
        an earlier attempt has committed. If a newer holder has written, the call raises `Stale`.
        """
        return self._run(connection, lock, once=True)

    def one_of_many(self, connection: Connection, lock: Grant) -> AbstractContextManager[Any]:
        """Run a `with` block in a new, checked transaction, for work that needs several transactions under one lock.

        The block gets a cursor. Unlike with `once`, repeating the block applies its writes again. If a newer holder has
        written, the call raises `Stale`.
        """
        return self._run(connection, lock, once=False)

    @contextmanager
    def _run(self, connection: Connection, lock: Grant, *, once: bool) -> Iterator[Any]:
        locks = accept([lock], self._allow_in_memory)
        transaction = plain(connection)
        self._require_database(transaction)
        _complete(self._require_idle(transaction))

        def execute(statement: str) -> None:
            _complete(transaction.execute(statement))

        explicit = self._needs_begin(connection)
        try:
            if explicit:
                execute("BEGIN")
            _complete(self._require_transaction(transaction, locks))
            _complete(self._raise_tokens(transaction, locks, once, first=False))

            # Drivers begin an unfenced transaction after a commit or rollback in the block, and PostgreSQL answers
            # the commit of a failed one without an error. The savepoint reveals both.
            execute("SAVEPOINT ticketing_fence")
            with closing(connection.cursor()) as cursor, announce_transaction(connection):
                yield cursor
            with _indeterminate(lock, "the transaction failed or was ended inside the block"):
                execute("RELEASE SAVEPOINT ticketing_fence")
            with _indeterminate(lock, f"outcome of the commit unknown: token {lock.token}"):
                execute("COMMIT") if explicit else connection.commit()
        except BaseException:
            with suppress(Exception):  # the first error explains more
                execute("ROLLBACK") if explicit else connection.rollback()
            raise

    def _require_database(self, transaction: Transaction) -> None:
        if transaction.database != self._DATABASE:
            raise TypeError(f"this fence is for {self._DATABASE}, but the connection is to {transaction.database}")

    async def _require_idle(self, transaction: Plain) -> None:
        await start_over(transaction)
        if await self._is_open(transaction):
            raise ValueError(
                "the fence must begin the transaction: commit or roll back first, and read inside it; "
                "or call check() in your own transaction"
            )

    async def _require_transaction(self, transaction: Transaction, locks: Sequence[Grant]) -> None:
        if first_ended(locks):
            return  # it fails anyway, and SQLite's probe would wait for another writer
        if await self._commits_at_once(transaction):
            raise ValueError(NO_TRANSACTION)

    async def _require_first(self, transaction: Transaction) -> None:
        if transaction.in_savepoint:
            raise ValueError(IN_SAVEPOINT)
        if await self._has_used_tables(transaction):
            raise ValueError(USED_TABLE)

    async def _raise_tokens(self, transaction: Transaction, locks: Sequence[Grant], once: bool, first: bool) -> None:
        """Store the tokens, and lock their rows until the transaction ends."""
        if first_ended(locks):
            await self._store_all(transaction, [], once, first)  # a late check must not count as already applied
            obstacles = [await self._read_obstacle(transaction, lock, once) for lock in locks]
        else:
            obstacles = await self._store_all(transaction, locks, once, first)
        await self._require_table(transaction)

        rejected = [(lock, stored) for lock, stored in zip(locks, obstacles, strict=True) if stored is not None]
        for lock, stored in rejected:
            if stored != lock.token:
                raise Stale(lock.key, f"stale token {lock.token}: a newer holder has written with token {stored}")
        for lock, _ in rejected:
            if not await self._was_committed(transaction, lock):
                raise ValueError(f"cannot fence {lock.key!r} once: this transaction has already checked its token")
            raise AlreadyApplied(lock.key, f"a transaction with token {lock.token} was already committed")

        require_held(locks)  # ask again, because the statement may have waited

    async def _read_obstacle(self, transaction: Transaction, lock: Grant, once: bool) -> int | None:
        """Like `_store`, for a lock that has ended. It must neither wait for another holder nor end its session."""
        stored = await transaction.number(self._STORED, lock.key)
        is_obstacle = stored >= lock.token if once else stored > lock.token
        return stored if is_obstacle else None

    # What differs between the databases:

    async def _store_all(
        self, transaction: Transaction, locks: Sequence[Grant], once: bool, first: bool
    ) -> list[int | None]:
        """Return the result of `_store` for each lock.

        PostgreSQL also looks for a missing transaction here, and with `first` for a late check, to save round trips.
        """
        return [await self._store(transaction, lock, once) for lock in locks]

    async def _store(self, transaction: Transaction, lock: Grant, once: bool) -> int | None:
        """Compare and store a lock's token. Return None if it is accepted, otherwise the stored one."""
        raise NotImplementedError

    async def _is_open(self, transaction: Plain) -> bool:
        """Report whether the application has begun a transaction."""
        raise NotImplementedError

    def _needs_begin(self, connection: Any) -> bool:
        """Report whether the fence must send BEGIN and COMMIT, because the driver doesn't."""
        raise NotImplementedError

    async def _commits_at_once(self, transaction: Transaction) -> bool:
        """Try whether the transaction ends with each statement. The settings of drivers don't prove that."""
        raise NotImplementedError

    async def _has_used_tables(self, transaction: Transaction) -> bool:
        """Report whether the transaction may have read rows that an earlier holder can still change."""
        raise NotImplementedError

    async def _require_fresh_reads(self, transaction: Transaction) -> None:
        """Raise if reads after the check could miss a commit of an earlier holder."""

    async def _require_table(self, transaction: Transaction) -> None:
        """Raise if the table doesn't take part in transactions."""

    async def _was_committed(self, transaction: Transaction, lock: Grant) -> bool:
        """Report whether the stored token is from an earlier transaction. It is if this one had used no table."""
        return True


def require_held(locks: Sequence[Grant]) -> None:
    ended = first_ended(locks)
    if ended:
        raise Lost(ended.key, f"lost before the fence's check: {ended._work.known_end()}")


def _complete(steps: Coroutine[Any, Any, T]) -> T:
    """Run a coroutine that never suspends."""
    try:
        steps.send(None)
    except StopIteration as end:
        return cast(T, end.value)
    raise AssertionError("a synchronous driver has suspended the fence")


@contextmanager
def _indeterminate(lock: Grant, message: str) -> Iterator[None]:
    try:
        yield
    except Exception as error:
        raise Indeterminate(lock.key, f"{message}: {error}") from error
