//! Prevents database writes by programs that no longer hold their lock, for databases of [`sqlx`].
//!
//! A lease can expire while its holder is paused. The holder then resumes and writes, although another
//! client has the lock. Only the database can prevent this. It stores the highest fencing token of each
//! key, and rejects transactions with a smaller one. The fence also rejects a lock that is known to be lost.
//!
//! ```no_run
//! # #[cfg(feature = "postgres")]
//! # async fn example(pool: sqlx::PgPool, ticket: ticketing::Ticket) -> Result<(), Box<dyn std::error::Error>> {
//! let fence = ticketing::fence::Fence::new(pool);
//! fence.migrate().await?; // creates the table ticketing_fences
//!
//! let mut tx = fence.begin_once(&ticket).await?;
//! sqlx::query("UPDATE orders SET paid = true WHERE id = 42").execute(&mut *tx).await?;
//! tx.commit().await?;
//! # Ok(())
//! # }
//! ```
//!
//! - [`Fence::begin_once`] is for a single transaction under a lock. It is never applied twice, so you can
//!   retry it after any error.
//! - [`Fence::begin_one_of_many`] is for several transactions under the same lock.
//! - [`Fence::check_once`] and [`Fence::check`] do the same in a transaction that you have begun.
//! - [`Fence::check_all_once`] and [`Fence::check_all`] check several locks in one call.
//!
//! Read all data that the writes depend on inside the transaction: an earlier holder may have committed
//! since a read before it. Commit or roll back before you release the lock.

mod late;
#[cfg(feature = "mysql")]
mod mysql;
#[cfg(feature = "postgres")]
mod postgres;
mod sql;
#[cfg(feature = "sqlite")]
mod sqlite;

use std::{
    cmp::{Ordering, Reverse},
    fmt,
    time::Duration,
};

use sqlx::{AssertSqlSafe, Database, Pool, RawSql, Transaction, raw_sql};
use sqlx_core::transaction::{TransactionManager, begin_ansi_transaction_sql};

use self::private::{Request, Verdict};
use crate::{Domain, Lock, log};

/// The default of `Fence::frozen_after`.
const FROZEN_AFTER: Duration = Duration::from_secs(10);

/// Makes a database reject the transactions of a client that has lost its lock. The [module's documentation](self) has
/// an example.
#[derive(Debug)]
pub struct Fence<DB: Database> {
    pool: Pool<DB>,
    allow_single_process: bool,
    frozen_after: Option<Duration>,
    idle_timeout: Option<Duration>,
}

// A derived `Clone` would require it of `DB`, which no database of sqlx has.
impl<DB: Database> Clone for Fence<DB> {
    fn clone(&self) -> Self {
        Self { pool: self.pool.clone(), ..*self }
    }
}

/// Why the fence did not accept a transaction. Nothing was committed.
#[derive(Debug)]
#[non_exhaustive]
pub enum FenceError {
    /// The lock is lost or released, or a newer holder of it has already written. Stop the work.
    Stale,
    /// A transaction with this ticket was already committed. If you retried after an error, the earlier
    /// attempt succeeded.
    Applied,
    /// The server keeps its locks only in memory, and loses them when it restarts. See
    /// [`Fence::allow_single_process`].
    SingleProcess,
    /// The database failed. You can try again.
    Database(sqlx::Error),
    /// The lock is shared or has several slots. A fence needs an exclusive lock, because it would reject every holder
    /// except the newest.
    NotExclusive,
    /// The database has already ended the transaction, so each statement would be committed by itself. MySQL does
    /// that after a deadlock, and at statements such as `CREATE TABLE`.
    NoTransaction,
    /// `check_once` was called after another check in the same transaction had already stored the fencing token.
    CheckedTwice,
}

impl fmt::Display for FenceError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Stale => f.write_str("stale fencing token: the lock has ended, or a newer holder has written"),
            Self::Applied => f.write_str("already applied: a transaction with this fencing token was committed"),
            Self::SingleProcess => f.write_str(
                "the lock server keeps its locks only in memory: start it without --in-memory, \
                 or call allow_single_process to accept the risk",
            ),
            Self::NotExclusive => f.write_str("only an exclusive lock can fence: hold it without slots or shared"),
            Self::NoTransaction => f.write_str("the database has already ended the transaction: begin a new one"),
            Self::CheckedTwice => f.write_str("the transaction has already checked this token: check only once"),
            Self::Database(err) => write!(f, "check fencing token: {err}"),
        }
    }
}

impl std::error::Error for FenceError {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match self {
            Self::Database(err) => Some(err),
            _ => None,
        }
    }
}

impl From<sqlx::Error> for FenceError {
    fn from(err: sqlx::Error) -> Self {
        Self::Database(err)
    }
}

/// A kind of database that can check tokens.
pub trait Dialect: Database + private::Statements {}

mod private {
    use sqlx::{Database, Result};

    use crate::Lock;

    /// What a store is asked to do.
    #[derive(Debug)]
    pub struct Request<'a> {
        /// All locks of the check, in the order of their keys.
        pub locks: &'a [&'a Lock],
        /// Those whose tokens are still to be stored. There may be none.
        pub rest: &'a [&'a Lock],
        /// Whether an equal token is accepted too.
        pub again: bool,
        /// Whether to make sure first that the transaction is open and unused.
        pub inspect: bool,
    }

    #[derive(Debug)]
    pub enum Verdict {
        /// This many locks from the start of the rest have passed.
        Accepted(usize),
        /// This many have passed, but not the next one.
        Rejected { accepted: usize, stored: Option<String> },
        /// The database can end a transaction without the driver's knowledge.
        Ended,
        /// Nothing was stored. The transaction may have read what an earlier holder changes before the check passes.
        Used,
    }

    pub trait Statements: Database {
        /// Creates the table `ticketing_fences`.
        fn migrate(db: &mut Self::Connection) -> impl Future<Output = Result<()>> + Send;

        /// Compares tokens with the stored ones and stores them, each in one step. It may stop after the first one.
        fn store(
            fence: &super::Fence<Self>,
            db: &mut Self::Connection,
            request: &Request<'_>,
        ) -> impl Future<Output = Result<Verdict>> + Send;

        /// Reads the stored token, without a lock on its row.
        fn stored(db: &mut Self::Connection, lock: &Lock) -> impl Future<Output = Result<Option<String>>> + Send;

        /// Replaces the transaction by a read-only one with as many savepoints, so that the caller can end it as usual.
        fn seal(db: &mut Self::Connection, savepoints: usize) -> impl Future<Output = Result<()>> + Send;
    }
}

impl<DB: Dialect> Fence<DB> {
    /// Returns a fence for the databases of a pool.
    pub fn new(pool: Pool<DB>) -> Self {
        Self { pool, allow_single_process: false, frozen_after: Some(FROZEN_AFTER), idle_timeout: None }
    }

    /// Accepts locks from a server without a data directory. That is a risk, because after a restart such a server can
    /// grant a lock that is still in use. If its clock was also set back, the fence rejects the new holders.
    #[must_use]
    pub fn allow_single_process(mut self) -> Self {
        self.allow_single_process = true;
        self
    }

    /// Limits the wait for a frozen holder in PostgreSQL. If an earlier holder freezes inside its transaction, it
    /// blocks the next holder's check. The check ends that database session once it has been idle for this long,
    /// provided that both use the same database role. The default is 10 seconds, and `None` turns this off.
    #[must_use]
    pub fn frozen_after(mut self, idle: Option<Duration>) -> Self {
        self.frozen_after = idle;
        self
    }

    /// Sets PostgreSQL's `idle_in_transaction_session_timeout` for fenced transactions. Unlike
    /// [`frozen_after`](Self::frozen_after), it works even if no newer holder is waiting, but it also ends the session
    /// of a healthy holder that pauses for this long between two statements.
    #[must_use]
    pub fn idle_timeout(mut self, idle: Duration) -> Self {
        self.idle_timeout = Some(idle).filter(|idle| !idle.is_zero());
        self
    }

    /// Creates the table `ticketing_fences` if it doesn't exist.
    ///
    /// # Errors
    ///
    /// Returns the error of the database. When several processes create the table at the same time,
    /// PostgreSQL can reject all but one: try again.
    pub async fn migrate(&self) -> sqlx::Result<()> {
        DB::migrate(&mut *self.pool.acquire().await?).await
    }

    /// Begins a transaction and checks that no newer holder of the lock has written. Only one such transaction can
    /// commit while you hold the lock, so you can safely retry after any error. Dropping the transaction rolls it back.
    ///
    /// # Errors
    ///
    /// See [`FenceError`]. If the commit fails, the transaction may or may not have been applied. To find out, call
    /// this method again with the same lock, which returns `Applied` if it was.
    pub async fn begin_once(&self, lock: &Lock) -> Result<Transaction<'static, DB>, FenceError> {
        self.begin(lock, false).await
    }

    /// Begins a transaction and checks that no newer holder of the lock has written. You can run any number of these
    /// transactions under one lock. Dropping the transaction rolls it back.
    ///
    /// # Errors
    ///
    /// See [`FenceError`]. `Applied` is never returned.
    pub async fn begin_one_of_many(&self, lock: &Lock) -> Result<Transaction<'static, DB>, FenceError> {
        self.begin(lock, true).await
    }

    /// Makes the same check as [`begin_once`](Self::begin_once) in a transaction that you have begun yourself. Call it
    /// before the first read, and outside of any nested transaction. If you call it later, an update can be lost, so it
    /// logs a warning.
    ///
    /// # Errors
    ///
    /// See [`FenceError`]. After any error, the transaction and any transactions around it are rolled back, and reject
    /// further writes. Committing or rolling back then stores nothing.
    ///
    /// In SQLite, you can still change the schema, attached databases and virtual tables. If another writer has locked
    /// the database, which WAL mode avoids, the fence logs that and rejects no further writes. So always roll back.
    ///
    /// # Cancel safety
    ///
    /// If you drop the future, as a timeout does, drop the transaction too, because it is unchecked and can still
    /// write.
    pub async fn check_once(&self, tx: &mut Transaction<'_, DB>, lock: &Lock) -> Result<(), FenceError> {
        self.join(tx, vec![lock], false).await
    }

    /// Like [`begin_one_of_many`](Self::begin_one_of_many), for a transaction that you have begun. The rules of
    /// [`check_once`](Self::check_once) apply.
    ///
    /// # Errors
    ///
    /// See [`check_once`](Self::check_once). `Applied` is never returned.
    pub async fn check(&self, tx: &mut Transaction<'_, DB>, lock: &Lock) -> Result<(), FenceError> {
        self.join(tx, vec![lock], true).await
    }

    /// Like [`check_once`](Self::check_once), for several locks. It checks them in the order of their keys, so that two
    /// transactions can't wait for each other.
    ///
    /// # Errors
    ///
    /// See [`check_once`](Self::check_once). If one lock is stale and another is applied, it returns `Stale`. Without
    /// any lock, it returns `NotExclusive`.
    pub async fn check_all_once(&self, tx: &mut Transaction<'_, DB>, locks: &[Lock]) -> Result<(), FenceError> {
        self.join(tx, locks.iter().collect(), false).await
    }

    /// Like [`check`](Self::check), for several locks.
    ///
    /// # Errors
    ///
    /// See [`check_all_once`](Self::check_all_once). `Applied` is never returned.
    pub async fn check_all(&self, tx: &mut Transaction<'_, DB>, locks: &[Lock]) -> Result<(), FenceError> {
        self.join(tx, locks.iter().collect(), true).await
    }

    async fn begin(&self, lock: &Lock, again: bool) -> Result<Transaction<'static, DB>, FenceError> {
        self.check_lock(lock)?;
        let mut tx = self.pool.begin().await?;
        // Before any read, so that the transaction sees all that earlier holders committed.
        self.check_tokens(&mut tx, &[lock], again, false).await?;
        Ok(tx)
    }

    /// Checks the caller's transaction. After an error, the caller has one that can commit no write.
    async fn join(&self, tx: &mut Transaction<'_, DB>, mut locks: Vec<&Lock>, again: bool) -> Result<(), FenceError> {
        locks.sort_by_key(|&lock| (lock.key(), Reverse(lock.token().get()))); // so a key's older token is stale
        locks.dedup_by_key(|&mut lock| (lock.key(), lock.token()));
        let savepoints = DB::TransactionManager::get_transaction_depth(tx).saturating_sub(1);
        let result = self.check_joined(tx, &locks, again, savepoints).await;
        if result.is_ok() {
            return result;
        }
        if let Err(err) = DB::seal(tx, savepoints).await {
            let key = locks.first().map_or("", |lock| lock.key());
            log::always("cannot make a rejected transaction read-only: roll it back", key, &err);
            return result;
        }
        if matches!(result, Err(FenceError::Applied)) {
            Self::confirm_applied(tx, &locks).await?;
        }
        result
    }

    /// After the rollback, fails if the tokens are gone, because only that transaction had stored them.
    async fn confirm_applied(tx: &mut Transaction<'_, DB>, locks: &[&Lock]) -> Result<(), FenceError> {
        for lock in locks {
            let stored = DB::stored(tx, lock).await?;
            let stored = stored.map(|text| parse_stored(lock.key(), &text)).transpose()?;
            if stored >= Some(lock.token().get()) {
                return Ok(());
            }
        }
        Err(FenceError::CheckedTwice)
    }

    async fn check_joined(
        &self,
        tx: &mut Transaction<'_, DB>,
        locks: &[&Lock],
        again: bool,
        savepoints: usize,
    ) -> Result<(), FenceError> {
        let first = locks.first().ok_or(FenceError::NotExclusive)?;
        locks.iter().try_for_each(|lock| self.check_lock(lock))?;
        let was_used = self.check_tokens(tx, locks, again, true).await?;
        if savepoints > 0 {
            late::warn(first, late::IN_SAVEPOINT);
        } else if was_used {
            late::warn(first, late::AFTER_USE);
        }
        Ok(())
    }

    fn check_lock(&self, lock: &Lock) -> Result<(), FenceError> {
        if !lock.is_exclusive() {
            return Err(FenceError::NotExclusive);
        }
        if lock.domain() != Domain::Cluster && !self.allow_single_process {
            return Err(FenceError::SingleProcess);
        }
        Ok(())
    }

    /// Stores the tokens. With `inspect`, it reports whether the transaction had already used a table.
    async fn check_tokens(
        &self,
        tx: &mut Transaction<'_, DB>,
        locks: &[&Lock],
        again: bool,
        inspect: bool,
    ) -> Result<bool, FenceError> {
        let mut request = Request { locks, rest: locks, again, inspect };
        let (mut was_used, mut is_applied, mut is_lost) = (false, false, false);
        while !request.rest.is_empty() {
            match self.decide(tx, &request).await? {
                Verdict::Ended => return Err(FenceError::NoTransaction),
                Verdict::Used => was_used = true,
                Verdict::Accepted(count) => request.rest = &request.rest[count..],
                Verdict::Rejected { accepted, stored } => {
                    let lock = request.rest[accepted];
                    let stored = stored.map(|text| parse_stored(lock.key(), &text)).transpose()?;
                    match stored.cmp(&Some(lock.token().get())) {
                        Ordering::Greater => return Err(FenceError::Stale),
                        Ordering::Equal if !again => is_applied = true,
                        _ => is_lost = true,
                    }
                    request.rest = &request.rest[accepted + 1..];
                }
            }
            request.inspect = false;
        }
        if is_applied {
            return Err(FenceError::Applied);
        }
        // The statements may have waited, so the locks are asked again.
        if is_lost || any_lost(locks) { Err(FenceError::Stale) } else { Ok(was_used) }
    }

    /// After a loss, it only reads, so it waits for no other transaction. It can still learn that a retry is needless.
    async fn decide(&self, tx: &mut Transaction<'_, DB>, request: &Request<'_>) -> Result<Verdict, FenceError> {
        if !any_lost(request.locks) {
            return match DB::store(self, tx, request).await {
                Err(_) if any_lost(request.locks) => Err(FenceError::Stale), // a retry would be useless
                verdict => Ok(verdict?),
            };
        }
        if request.inspect {
            return Ok(DB::store(self, tx, &Request { rest: &[], ..*request }).await?);
        }
        Ok(Verdict::Rejected { accepted: 0, stored: DB::stored(tx, request.rest[0]).await? })
    }
}

fn any_lost(locks: &[&Lock]) -> bool {
    locks.iter().any(|lock| lock.remaining().is_zero())
}

/// Returns these statements, and those for the savepoints that sqlx expects. They are sent together, so that a dropped
/// future can't leave the connection between two of them.
fn with_savepoints(statements: &[&str], savepoints: usize) -> RawSql {
    let mut script = statements.join("; ");
    for depth in 1..=savepoints {
        script = format!("{script}; {}", begin_ansi_transaction_sql(depth).as_str());
    }
    raw_sql(AssertSqlSafe(script))
}

fn parse_stored(key: &str, stored: &str) -> sqlx::Result<u64> {
    stored.parse().map_err(|_| {
        sqlx::Error::Decode(format!("invalid token {stored:?} for key {key:?} in the table ticketing_fences").into())
    })
}
