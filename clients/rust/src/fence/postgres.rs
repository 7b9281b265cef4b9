use std::time::Duration;

use sqlx::{Error, Executor, PgConnection, Postgres, Result, query, query_as, query_scalar};

use super::{
    Dialect, Fence, failed_with, is_lost,
    private::{Progress, Statements, Verdict},
    sql, with_savepoints,
};
use crate::{Lock, log};

const NO_ACTIVE_TRANSACTION: &str = "25P01";

impl Dialect for Postgres {}

impl Statements for Postgres {
    async fn migrate(db: &mut PgConnection) -> Result<()> {
        query(sql::POSTGRESQL_TABLE).execute(db).await.map(drop)
    }

    async fn progress(db: &mut PgConnection) -> Result<Progress> {
        let savepoint = query(sql::POSTGRESQL_SAVEPOINT).execute(&mut *db).await;
        if failed_with(savepoint, NO_ACTIVE_TRANSACTION)? {
            return Ok(Progress::Ended);
        }
        // Not every role may read pg_locks. That must not fail the transaction, and leaves only a warning.
        let used_tables: Result<i64> = query_scalar(sql::POSTGRESQL_USED_TABLES).fetch_one(&mut *db).await;
        if used_tables.is_err() {
            query(sql::POSTGRESQL_UNDO).execute(&mut *db).await?;
        }
        query(sql::POSTGRESQL_RELEASE).execute(db).await?;
        Ok(if matches!(used_tables, Ok(0)) { Progress::Fresh } else { Progress::Used })
    }

    /// Waits for the key's row in slices, and asks the lock between them. The statements end a frozen predecessor.
    async fn store(fence: &Fence<Self>, db: &mut PgConnection, lock: &Lock, again: bool) -> Result<Verdict> {
        prepare_store(fence, db, lock, again).await?;
        let mut logged = String::new();
        loop {
            query(sql::POSTGRESQL_TRY_STORE).execute(&mut *db).await?;
            let (outcome, warning): (String, String) =
                query_as(sql::POSTGRESQL_STORE_OUTCOME).fetch_one(&mut *db).await?;
            if warning != logged {
                log::always("the fence's check was blocked", lock.key(), &warning);
                logged = warning;
            }

            match outcome.as_str() {
                "accepted" => return Ok(Verdict::Accepted),
                "waiting" if !is_lost(lock) => db.execute(sql::POSTGRESQL_PREPARE_RETRY).await.map(drop)?,
                "waiting" | "rejected" => return Self::stored(db, lock).await.map(Verdict::Rejected),
                _ => return Err(Error::Protocol(format!("unexpected outcome {outcome:?} of the fence's check"))),
            }
        }
    }

    async fn stored(db: &mut PgConnection, lock: &Lock) -> Result<Option<String>> {
        query_scalar(sql::POSTGRESQL_RESULT).bind(lock.key()).fetch_optional(db).await
    }

    async fn seal(db: &mut PgConnection, savepoints: usize) -> Result<()> {
        db.execute(with_savepoints(&["ROLLBACK", sql::POSTGRESQL_SEAL], savepoints)).await.map(drop)
    }
}

/// Applies `idle_timeout`, and passes the arguments of the slices.
async fn prepare_store(fence: &Fence<Postgres>, db: &mut PgConnection, lock: &Lock, again: bool) -> Result<()> {
    if let Some(idle) = fence.idle_timeout {
        query(sql::POSTGRESQL_LIMIT_IDLE).bind(milliseconds(idle)).execute(&mut *db).await?;
    }
    let once = !again;
    let frozen_after = fence.frozen_after.map_or_else(|| "0".into(), milliseconds);
    let prepare = query(sql::POSTGRESQL_PREPARE_STORE).bind(lock.key()).bind(lock.token().to_string());
    prepare.bind(once.to_string()).bind(frozen_after).execute(db).await.map(drop)
}

/// Returns a duration as text, in the range of PostgreSQL's timeouts.
fn milliseconds(time: Duration) -> String {
    time.as_millis().clamp(1, i32::MAX as u128).to_string()
}
