"""The part of the fence that is the same for all databases."""

from collections.abc import Iterator, Sequence
from contextlib import AbstractContextManager, closing, contextmanager, nullcontext, suppress
from typing import Any, Protocol

from .._errors import Error, LockLost
from .._lock import Lock
from ._transactions import Plain, Transaction, awaitable_of, database_of, plain, transaction_of

MIGRATE_ATTEMPTS = 3  # of several processes that create the table at once, PostgreSQL fails all but one

UPSERT = """INSERT INTO ticketing_fences (lock_key, token) VALUES (%s, %s)
ON CONFLICT (lock_key) DO UPDATE SET token = excluded.token
WHERE ticketing_fences.token {} excluded.token"""

STORED_TOKEN = "SELECT token FROM ticketing_fences WHERE lock_key = %s"


class Stale(LockLost):
    """A newer holder has written. Nothing of this transaction is committed."""


class AlreadyApplied(Error):
    """A transaction with this token was already committed. Nothing of this one is."""


class Indeterminate(Error):
    """The transaction may or may not be applied. A repeated `once` finds out."""


class Grant(Protocol):
    """What the fence needs of a Lock."""

    @property
    def key(self) -> str: ...
    @property
    def token(self) -> int: ...
    @property
    def exclusive(self) -> bool: ...
    @property
    def durable(self) -> bool: ...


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

    def __init__(self, *, allow_in_memory: bool = False) -> None:
        self._allow_in_memory = allow_in_memory

    def migrate(self, connection: Connection) -> None:
        """Create the table ticketing_fences if it doesn't exist, and commit."""
        if database_of(connection) == self._DATABASE:
            self._require_idle(Plain(connection, self._DATABASE))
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
        """Protect the application's current transaction, or raise Stale. Call it first in each transaction.

        `target` is Django's connection, SQLAlchemy's session or connection, or a driver's connection or cursor.
        With `once`, a token that was committed before raises AlreadyApplied. A rejection rolls the transaction back.

        `first=False` allows a check after other statements or inside a savepoint. It then protects only the rest of the
        innermost block, and the writes must not depend on anything that was read before.
        """
        transaction = transaction_of(target)
        self._require_database(transaction)
        try:
            locks = self._accept([lock, *more])
            if once and not first:
                raise ValueError("once=True needs first=True: only a whole transaction can be applied once")
            self._require_transaction(transaction)
            if first and not transaction.in_test_case:
                self._require_first(transaction)
            else:
                self._require_fresh_reads(transaction)
            transaction.forget_reads()
            self._raise_tokens(transaction, locks, once)
        except Exception:
            with suppress(Exception):  # the first error explains more
                transaction.abort()
            raise

    async def check_async(
        self, target: object, lock: Grant, *more: Grant, once: bool = False, first: bool = True
    ) -> None:
        """Like `check`, for SQLAlchemy's AsyncSession and AsyncConnection."""
        await awaitable_of(target).run_sync(self.check, lock, *more, once=once, first=first)

    def once(self, connection: Connection, lock: Grant) -> AbstractContextManager[Any]:
        """Run a block in a transaction that is applied at most once for each lock. The block gets a cursor."""
        return self._run(connection, lock, once=True)

    def one_of_many(self, connection: Connection, lock: Grant) -> AbstractContextManager[Any]:
        """Run a block in one of several transactions under the same lock. A repeated one is applied again."""
        return self._run(connection, lock, once=False)

    @contextmanager
    def _run(self, connection: Connection, lock: Grant, *, once: bool) -> Iterator[Any]:
        locks = self._accept([lock])
        transaction = plain(connection)
        self._require_database(transaction)
        self._require_idle(transaction)

        explicit = self._needs_begin(connection)
        try:
            if explicit:
                transaction.execute("BEGIN")
            self._require_transaction(transaction)
            self._raise_tokens(transaction, locks, once)

            # Drivers begin an unfenced transaction after a commit or rollback in the block, and PostgreSQL answers
            # the commit of a failed one without an error. The savepoint reveals both.
            transaction.execute("SAVEPOINT ticketing_fence")
            with closing(connection.cursor()) as cursor:
                yield cursor
            with _indeterminate(lock, "the transaction failed or was ended inside the block"):
                transaction.execute("RELEASE SAVEPOINT ticketing_fence")
            with _indeterminate(lock, f"outcome of the commit unknown: token {lock.token}"):
                transaction.execute("COMMIT") if explicit else connection.commit()
        except BaseException:
            with suppress(Exception):  # the first error explains more
                transaction.execute("ROLLBACK") if explicit else connection.rollback()
            raise

    def _accept(self, locks: Sequence[Grant]) -> list[Grant]:
        """Return a lock for each key, in the order of the keys, so that two transactions can't wait for each other."""
        locks = [part for lock in locks for part in _each_key(lock)]
        for lock in locks:
            if not lock.exclusive or not 0 < lock.token < 2**64:
                raise ValueError(f"cannot fence {lock.key!r}: it needs the token of an exclusive lock")
            if not lock.durable and not self._allow_in_memory:
                raise ValueError(
                    f"cannot fence {lock.key!r}: after a restart, the server could grant a lock that is still in use; "
                    'start it with "ticketing serve --data-dir DIR", or pass allow_in_memory=True to accept the risk'
                )
        by_key = {lock.key: lock for lock in locks}
        for lock in locks:
            if lock.token != by_key[lock.key].token:
                raise ValueError(f"cannot fence {lock.key!r}: the call has two tokens of this key")
        return [by_key[key] for key in sorted(by_key)]

    def _require_database(self, transaction: Transaction) -> None:
        if transaction.database != self._DATABASE:
            raise TypeError(f"this fence is for {self._DATABASE}, but the connection is to {transaction.database}")

    def _require_idle(self, transaction: Plain) -> None:
        if self._is_open(transaction):
            raise ValueError(
                "the fence must begin the transaction: commit or roll back first, and read inside it; "
                "or call check() in your own transaction"
            )

    def _require_transaction(self, transaction: Transaction) -> None:
        if not self._keeps_transaction(transaction):
            raise ValueError(
                "the connection commits each statement at once, so the fence would protect nothing: "
                "begin a transaction, or turn autocommit off"
            )

    def _require_first(self, transaction: Transaction) -> None:
        if transaction.in_savepoint:
            raise ValueError(
                "the check is inside a savepoint, whose rollback would leave the transaction unprotected: "
                "move it to the outermost block, or pass first=False if only this block needs protection"
            )
        if self._has_used_tables(transaction):
            raise ValueError(
                "the transaction has used tables before the check, and an earlier holder may have written since: "
                "check first, or pass first=False if the writes don't depend on what was read"
            )

    def _raise_tokens(self, transaction: Transaction, locks: Sequence[Grant], once: bool) -> None:
        """Store the tokens, and lock their rows until the transaction ends."""
        with self._watch(transaction, locks[0]):
            obstacles = [self._store(transaction, lock, "<" if once else "<=") for lock in locks]
        self._require_table(transaction)

        rejected = [(lock, stored) for lock, stored in zip(locks, obstacles, strict=True) if stored is not None]
        for lock, stored in rejected:
            if stored != lock.token:
                raise Stale(lock.key, f"stale token {lock.token}: a newer holder has written with token {stored}")
        for lock, _ in rejected:
            if not self._was_committed(transaction, lock):
                raise ValueError(f"cannot fence {lock.key!r} once: this transaction has already checked its token")
            raise AlreadyApplied(lock.key, f"a transaction with token {lock.token} was already committed")

    # What differs between the databases:

    def _store(self, transaction: Transaction, lock: Grant, comparison: str) -> int | None:
        """Compare and store the token. Return None if it is accepted, otherwise the stored one."""
        changed = transaction.execute(UPSERT.format(comparison), lock.key, f"{lock.token:020}").changed
        if changed == 1:
            return None
        if changed != 0:
            raise ValueError("the driver did not report whether the database accepted the token")
        return int(transaction.execute(STORED_TOKEN, lock.key).row[0])

    def _is_open(self, transaction: Plain) -> bool:
        """Report whether the application has begun a transaction."""
        raise NotImplementedError

    def _needs_begin(self, connection: Any) -> bool:
        """Report whether the fence must send BEGIN and COMMIT, because the driver doesn't."""
        raise NotImplementedError

    def _keeps_transaction(self, transaction: Transaction) -> bool:
        """Try whether a transaction lasts from one statement to the next. The settings of drivers don't prove that."""
        raise NotImplementedError

    def _has_used_tables(self, transaction: Transaction) -> bool:
        """Report whether the transaction may have read rows that an earlier holder can still change."""
        raise NotImplementedError

    def _require_fresh_reads(self, transaction: Transaction) -> None:
        """Raise if reads after the check could miss a commit of an earlier holder."""

    def _require_table(self, transaction: Transaction) -> None:
        """Raise if the table doesn't take part in transactions."""

    def _was_committed(self, transaction: Transaction, lock: Grant) -> bool:
        """Report whether the stored token is from an earlier transaction. It is if this one had used no table."""
        return True

    def _watch(self, transaction: Transaction, lock: Grant) -> AbstractContextManager[None]:
        """Deal with frozen holders while the check waits for them."""
        return nullcontext()


def _each_key(lock: Grant) -> Sequence[Grant]:
    """Split a hold of several keys, because another holder may have taken over any one of them."""
    return [lock.of(key) for key in lock.tokens] if isinstance(lock, Lock) else [lock]


@contextmanager
def _indeterminate(lock: Grant, message: str) -> Iterator[None]:
    try:
        yield
    except Exception as error:
        raise Indeterminate(lock.key, f"{message}: {error}") from error
