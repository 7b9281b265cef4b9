//! Prevents database writes by programs that no longer hold their lock, for databases of [`sqlx`].
//!
//! A lease can expire while its holder is paused. The holder then resumes and writes, although another
//! client has the lock. Only the database can prevent this. It stores the highest fencing token of each
//! key, and rejects transactions with a smaller one.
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
//!
//! Read all data that the writes depend on inside the transaction: an earlier holder may have committed
//! since a read before it. Commit or roll back before you release the lock.

#[cfg(feature = "postgres")]
mod frozen;

use std::{fmt, time::Duration};

use sqlx::{Database, Pool, Transaction};

use crate::{Domain, Lock, Token};

/// The default of `Fence::frozen_after`.
const FROZEN_AFTER: Duration = Duration::from_secs(10);

/// Protects the transactions of one database.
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
    /// A newer holder of the same lock has already written. Stop the work, because the other holder
    /// does it.
    Stale,
    /// A transaction with this ticket was already committed. If you retried after an error, the earlier
    /// attempt succeeded.
    Applied,
    /// The server has no data directory, and loses its locks when it restarts. See
    /// [`Fence::allow_single_process`].
    SingleProcess,
    /// The database failed. You can try again.
    Database(sqlx::Error),
    /// The lock is shared or has several slots. The fence would reject all its holders but the newest.
    NotExclusive,
    /// The database has already ended the transaction, so each statement would be committed by itself. MySQL does
    /// that after a deadlock, and at statements such as `CREATE TABLE`.
    NoTransaction,
}

impl fmt::Display for FenceError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Stale => f.write_str("stale fencing token: a newer holder has written"),
            Self::Applied => f.write_str("already applied: a transaction with this fencing token was committed"),
            Self::SingleProcess => f.write_str(
                "the lock server has no data directory: start it with \"ticketing serve --data-dir DIR\", \
                 or call allow_single_process to accept the risk",
            ),
            Self::NotExclusive => f.write_str("only an exclusive lock can fence: hold it without slots or shared"),
            Self::NoTransaction => f.write_str("the database has already ended the transaction: begin a new one"),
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
    use std::future::Future;

    use sqlx::Database;

    pub trait Statements: Database {
        /// Creates the table `ticketing_fences`.
        fn migrate(connection: &mut Self::Connection) -> impl Future<Output = sqlx::Result<()>> + Send;

        /// Asks the database whether a transaction is open. It can end one without the driver's knowledge.
        fn is_in_transaction(connection: &mut Self::Connection) -> impl Future<Output = sqlx::Result<bool>> + Send;

        /// Compares the token with the stored one and stores it, in one step. With `again`, an equal one
        /// is accepted too. Returns the stored token if it was not accepted.
        fn check(
            fence: &super::Fence<Self>,
            connection: &mut Self::Connection,
            key: &str,
            token: u64,
            again: bool,
        ) -> impl Future<Output = sqlx::Result<Option<u64>>> + Send;
    }
}

impl<DB: Dialect> Fence<DB> {
    /// Returns a fence for the databases of a pool.
    pub fn new(pool: Pool<DB>) -> Self {
        Self { pool, allow_single_process: false, frozen_after: Some(FROZEN_AFTER), idle_timeout: None }
    }

    /// Accepts tokens of a server without a data directory. After a restart, such a server can grant a
    /// lock that is still in use. If its clock was also set back, the fence rejects new holders.
    #[must_use]
    pub fn allow_single_process(mut self) -> Self {
        self.allow_single_process = true;
        self
    }

    /// Bounds the wait for a frozen holder in PostgreSQL. If a transaction with a smaller token of the same
    /// key blocks this one and has been idle for this long, the fence ends its session. That needs a second
    /// connection from the pool, and the same database role. The default is 10 s. `None` turns it off.
    #[must_use]
    pub fn frozen_after(mut self, idle: Option<Duration>) -> Self {
        self.frozen_after = idle;
        self
    }

    /// Sets PostgreSQL's `idle_in_transaction_session_timeout` for fenced transactions. It needs no
    /// successor, but also ends a healthy holder that pauses for this long between two statements.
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

    /// Begins a transaction that is applied at most once per ticket. Dropping it rolls back.
    ///
    /// # Errors
    ///
    /// See [`FenceError`]. If the commit fails, the transaction may or may not be applied. Call this again
    /// with the same ticket: `Applied` means that it was.
    pub async fn begin_once(&self, lock: &Lock) -> Result<Transaction<'static, DB>, FenceError> {
        self.begin(lock, false).await
    }

    /// Begins one of several transactions under the same ticket. Dropping it rolls back.
    ///
    /// # Errors
    ///
    /// See [`FenceError`]. `Applied` is never returned.
    pub async fn begin_one_of_many(&self, lock: &Lock) -> Result<Transaction<'static, DB>, FenceError> {
        self.begin(lock, true).await
    }

    /// Like [`begin_once`](Self::begin_once), for a transaction that you have begun. Call it before the first read.
    ///
    /// # Errors
    ///
    /// See [`FenceError`]. Roll the transaction back after any error.
    pub async fn check_once(&self, tx: &mut Transaction<'_, DB>, lock: &Lock) -> Result<(), FenceError> {
        self.join(tx, lock, false).await
    }

    /// Like [`begin_one_of_many`](Self::begin_one_of_many), for a transaction that you have begun. Call it before
    /// the first read.
    ///
    /// # Errors
    ///
    /// See [`FenceError`]. Roll the transaction back after any error.
    pub async fn check(&self, tx: &mut Transaction<'_, DB>, lock: &Lock) -> Result<(), FenceError> {
        self.join(tx, lock, true).await
    }

    async fn begin(&self, lock: &Lock, again: bool) -> Result<Transaction<'static, DB>, FenceError> {
        self.check_lock(lock)?;
        let mut tx = self.pool.begin().await?;
        // Before any read, so that the transaction sees all that earlier holders committed.
        self.check_token(&mut tx, lock, again).await?;
        Ok(tx)
    }

    async fn join(&self, tx: &mut Transaction<'_, DB>, lock: &Lock, again: bool) -> Result<(), FenceError> {
        self.check_lock(lock)?;
        if !DB::is_in_transaction(tx).await? {
            return Err(FenceError::NoTransaction);
        }
        self.check_token(tx, lock, again).await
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

    async fn check_token(&self, tx: &mut Transaction<'_, DB>, lock: &Lock, again: bool) -> Result<(), FenceError> {
        match DB::check(self, tx, lock.key(), lock.token().get(), again).await? {
            None => Ok(()),
            Some(stored) if Token::new(stored) == Some(lock.token()) => Err(FenceError::Applied),
            Some(_) => Err(FenceError::Stale),
        }
    }
}

/// Reports whether the database has rejected a statement with this SQLSTATE. Returns any other error.
#[cfg(any(feature = "postgres", feature = "mysql"))]
fn failed_with<T>(result: sqlx::Result<T>, state: &str) -> sqlx::Result<bool> {
    match result {
        Ok(_) => Ok(false),
        Err(sqlx::Error::Database(err)) if err.code().is_some_and(|code| code == state) => Ok(true),
        Err(err) => Err(err),
    }
}

#[cfg(any(feature = "postgres", feature = "sqlite"))]
fn parse_stored(key: &str, stored: &str) -> sqlx::Result<u64> {
    stored.parse().map_err(|_| {
        sqlx::Error::Decode(format!("invalid token {stored:?} for key {key:?} in the table ticketing_fences").into())
    })
}

#[cfg(feature = "postgres")]
mod postgres {
    use sqlx::{PgConnection, Postgres, query, query_scalar};

    impl super::Dialect for Postgres {}

    impl super::private::Statements for Postgres {
        async fn migrate(connection: &mut PgConnection) -> sqlx::Result<()> {
            let table = "CREATE TABLE IF NOT EXISTS ticketing_fences (
                lock_key text PRIMARY KEY,
                token    numeric(20) NOT NULL
            )";
            query(table).execute(connection).await.map(drop)
        }

        async fn is_in_transaction(db: &mut PgConnection) -> sqlx::Result<bool> {
            if super::failed_with(query("SAVEPOINT ticketing_fence").execute(&mut *db).await, "25P01")? {
                return Ok(false);
            }
            query("RELEASE SAVEPOINT ticketing_fence").execute(db).await?;
            Ok(true)
        }

        async fn check(
            fence: &super::Fence<Self>,
            db: &mut PgConnection,
            key: &str,
            token: u64,
            again: bool,
        ) -> sqlx::Result<Option<u64>> {
            let check = "INSERT INTO ticketing_fences (lock_key, token) VALUES ($1, $2::text::numeric)
                ON CONFLICT (lock_key) DO UPDATE SET token = excluded.token
                WHERE ticketing_fences.token < excluded.token OR $3 AND ticketing_fences.token = excluded.token";
            let pid = fence.mark_holder(db, key, token).await?;
            let result = tokio::select! {
                result = query(check).bind(key).bind(token.to_string()).bind(again).execute(&mut *db) => result?,
                never = fence.end_frozen_blockers(pid) => match never {},
            };
            if result.rows_affected() == 1 {
                return Ok(None);
            }
            let stored = query_scalar::<_, String>("SELECT token::text FROM ticketing_fences WHERE lock_key = $1");
            super::parse_stored(key, &stored.bind(key).fetch_one(db).await?).map(Some)
        }
    }
}

#[cfg(feature = "sqlite")]
mod sqlite {
    use sqlx::{Sqlite, SqliteConnection, query, query_scalar};

    impl super::Dialect for Sqlite {}

    /// Tokens are text with 20 digits, because integers are too small.
    impl super::private::Statements for Sqlite {
        async fn migrate(connection: &mut SqliteConnection) -> sqlx::Result<()> {
            let table = "CREATE TABLE IF NOT EXISTS ticketing_fences (
                lock_key text NOT NULL PRIMARY KEY,
                token    text NOT NULL CHECK (length(token) = 20)
            )";
            query(table).execute(connection).await.map(drop)
        }

        /// SQLite allows a savepoint anywhere, but no second `BEGIN`.
        async fn is_in_transaction(db: &mut SqliteConnection) -> sqlx::Result<bool> {
            match query("BEGIN").execute(&mut *db).await {
                Ok(_) => query("ROLLBACK").execute(db).await.map(|_| false),
                Err(sqlx::Error::Database(err)) if err.message().contains("within a transaction") => Ok(true),
                Err(err) => Err(err),
            }
        }

        async fn check(
            _: &super::Fence<Self>,
            db: &mut SqliteConnection,
            key: &str,
            token: u64,
            again: bool,
        ) -> sqlx::Result<Option<u64>> {
            let check = "INSERT INTO ticketing_fences (lock_key, token) VALUES (?1, ?2)
                ON CONFLICT (lock_key) DO UPDATE SET token = excluded.token
                WHERE ticketing_fences.token < excluded.token OR ?3 AND ticketing_fences.token = excluded.token";
            let result = query(check).bind(key).bind(format!("{token:020}")).bind(again).execute(&mut *db).await?;
            if result.rows_affected() == 1 {
                return Ok(None);
            }
            let stored = query_scalar::<_, String>("SELECT token FROM ticketing_fences WHERE lock_key = ?1");
            super::parse_stored(key, &stored.bind(key).fetch_one(db).await?).map(Some)
        }
    }
}

#[cfg(feature = "mysql")]
mod mysql {
    use sqlx::{Executor, MySql, MySqlConnection, query, query_as};

    impl super::Dialect for MySql {}

    /// The table stores the result, because `ON DUPLICATE KEY UPDATE` has no condition.
    impl super::private::Statements for MySql {
        async fn migrate(connection: &mut MySqlConnection) -> sqlx::Result<()> {
            let table = "CREATE TABLE IF NOT EXISTS ticketing_fences (
                lock_key varchar(128) CHARACTER SET utf8mb4 COLLATE utf8mb4_bin PRIMARY KEY,
                token    bigint unsigned NOT NULL,
                accepted boolean NOT NULL
            ) ENGINE=InnoDB";
            query(table).execute(connection).await.map(drop)
        }

        /// Outside of a transaction, a savepoint ends with its own statement.
        async fn is_in_transaction(db: &mut MySqlConnection) -> sqlx::Result<bool> {
            db.execute("SAVEPOINT ticketing_fence").await?;
            let is_gone = super::failed_with(db.execute("RELEASE SAVEPOINT ticketing_fence").await, "42000")?;
            Ok(!is_gone)
        }

        async fn check(
            _: &super::Fence<Self>,
            db: &mut MySqlConnection,
            key: &str,
            token: u64,
            again: bool,
        ) -> sqlx::Result<Option<u64>> {
            let check = "INSERT INTO ticketing_fences (lock_key, token, accepted) VALUES (?, ?, TRUE)
                ON DUPLICATE KEY UPDATE accepted = token < VALUES(token) OR ? AND token = VALUES(token),
                token = GREATEST(token, VALUES(token))";
            query(check).bind(key).bind(token).bind(again).execute(&mut *db).await?;
            // Without the lock, an earlier read of this transaction could make it see an old version of the row.
            let result = query_as("SELECT token, accepted FROM ticketing_fences WHERE lock_key = ? FOR UPDATE");
            let (stored, accepted): (u64, bool) = result.bind(key).fetch_one(db).await?;
            Ok((!accepted).then_some(stored))
        }
    }
}
