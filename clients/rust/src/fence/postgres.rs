use sqlx::{Executor, PgConnection, Postgres, Result, query, query_scalar};

use super::{
    Dialect, Fence, failed_with,
    private::{Progress, Statements, Verdict},
    sql, with_savepoints,
};
use crate::Lock;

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

    async fn store(fence: &Fence<Self>, db: &mut PgConnection, lock: &Lock, again: bool) -> Result<Verdict> {
        let pid = fence.mark_holder(db, lock).await?;
        let statement = if again { sql::POSTGRESQL_MANY } else { sql::POSTGRESQL_ONCE };
        let store = query(statement).bind(lock.key()).bind(lock.token().to_string());
        let result = tokio::select! {
            result = store.execute(&mut *db) => result?,
            never = fence.end_frozen_blockers(pid, lock) => match never {},
        };
        if result.rows_affected() == 1 {
            return Ok(Verdict::Accepted);
        }
        Self::stored(db, lock).await.map(Verdict::Rejected)
    }

    async fn stored(db: &mut PgConnection, lock: &Lock) -> Result<Option<String>> {
        query_scalar(sql::POSTGRESQL_RESULT).bind(lock.key()).fetch_optional(db).await
    }

    async fn seal(db: &mut PgConnection, savepoints: usize) -> Result<()> {
        db.execute(with_savepoints(&["ROLLBACK", sql::POSTGRESQL_SEAL], savepoints)).await.map(drop)
    }
}
