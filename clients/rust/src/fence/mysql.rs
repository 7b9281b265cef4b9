use sqlx::{Executor, MySql, MySqlConnection, Result, Row, query, query_as, query_scalar};

use super::{
    Dialect, Fence, failed_with,
    private::{Progress, Statements, Verdict},
    sql, with_savepoints,
};
use crate::Lock;

const NO_SUCH_SAVEPOINT: &str = "42000";

impl Dialect for MySql {}

impl Statements for MySql {
    async fn migrate(db: &mut MySqlConnection) -> Result<()> {
        query(sql::MYSQL_TABLE).execute(db).await.map(drop)
    }

    async fn progress(db: &mut MySqlConnection) -> Result<Progress> {
        let before = savepoint_calls(db).await?;
        db.execute(sql::MYSQL_SAVEPOINT).await?;
        let release = db.execute(sql::MYSQL_RELEASE).await;
        if failed_with(release, NO_SUCH_SAVEPOINT)? {
            return Ok(Progress::Ended);
        }
        let after = savepoint_calls(db).await?;
        Ok(if after == before { Progress::Fresh } else { Progress::Used })
    }

    async fn store(_: &Fence<Self>, db: &mut MySqlConnection, lock: &Lock, again: bool) -> Result<Verdict> {
        let statement = if again { sql::MYSQL_MANY } else { sql::MYSQL_ONCE };
        query(statement).bind(lock.key()).bind(lock.token().get()).execute(&mut *db).await?;
        let (stored, is_accepted) = query_as(sql::MYSQL_RESULT).bind(lock.key()).fetch_one(db).await?;
        Ok(if is_accepted { Verdict::Accepted } else { Verdict::Rejected(stored) })
    }

    async fn stored(db: &mut MySqlConnection, lock: &Lock) -> Result<Option<String>> {
        query_scalar(sql::MYSQL_STORED).bind(lock.key()).fetch_optional(db).await
    }

    async fn seal(db: &mut MySqlConnection, savepoints: usize) -> Result<()> {
        db.execute(with_savepoints(&["ROLLBACK", sql::MYSQL_SEAL], savepoints)).await.map(drop)
    }
}

/// Returns `None` from a compatible server that has no such counter.
async fn savepoint_calls(db: &mut MySqlConnection) -> Result<Option<Vec<u8>>> {
    let row = db.fetch_optional(sql::MYSQL_SAVEPOINT_CALLS).await?;
    row.map(|row| row.try_get_unchecked(1)).transpose()
}
