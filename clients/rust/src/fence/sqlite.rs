use sqlx::{AssertSqlSafe, Error, Executor, Result, Sqlite, SqliteConnection, query, query_scalar};

use super::{
    Dialect, Fence,
    private::{Request, Statements, Verdict},
    sql, with_savepoints,
};
use crate::Lock;

impl Dialect for Sqlite {}

impl Statements for Sqlite {
    async fn migrate(db: &mut SqliteConnection) -> Result<()> {
        query(sql::SQLITE_TABLE).execute(db).await.map(drop)
    }

    async fn store(_: &Fence<Self>, db: &mut SqliteConnection, request: &Request<'_>) -> Result<Verdict> {
        // Earlier reads do no harm, because SQLite fails a write after an outdated one.
        if request.inspect && begin_if_none(db).await? {
            db.execute("ROLLBACK").await?;
            return Ok(Verdict::Ended);
        }
        let Some(lock) = request.rest.first() else { return Ok(Verdict::Accepted(0)) };
        let statement = if request.again { sql::SQLITE_MANY } else { sql::SQLITE_ONCE };
        let result = query(statement).bind(lock.key()).bind(lock.token().to_string()).execute(&mut *db).await?;
        if result.rows_affected() != 1 {
            return Ok(Verdict::Rejected { accepted: 0, stored: Self::stored(db, lock).await? });
        }
        // The commit of a sealed transaction leaves its triggers on the connection.
        run_generated(db, sql::SQLITE_UNSEAL_TRIGGERS).await?;
        Ok(Verdict::Accepted(1))
    }

    async fn stored(db: &mut SqliteConnection, lock: &Lock) -> Result<Option<String>> {
        query_scalar(sql::SQLITE_RESULT).bind(lock.key()).fetch_optional(db).await
    }

    async fn seal(db: &mut SqliteConnection, savepoints: usize) -> Result<()> {
        begin_if_none(db).await?; // SQLite rejects a rollback without a transaction
        db.execute("ROLLBACK; BEGIN").await?;
        run_generated(db, sql::SQLITE_SEAL_TRIGGERS).await?;
        db.execute(with_savepoints(&[sql::SQLITE_SEAL], savepoints)).await.map(drop)
    }
}

/// Begins a transaction, and returns false if one is already open.
async fn begin_if_none(db: &mut SqliteConnection) -> Result<bool> {
    match db.execute("BEGIN").await {
        Ok(_) => Ok(true),
        Err(Error::Database(err)) if err.message().contains("within a transaction") => Ok(false),
        Err(err) => Err(err),
    }
}

/// Runs the statements that a query returns.
async fn run_generated(db: &mut SqliteConnection, generator: &'static str) -> Result<()> {
    let statements: Vec<String> = query_scalar(generator).fetch_all(&mut *db).await?;
    for statement in statements {
        db.execute(AssertSqlSafe(statement)).await?;
    }
    Ok(())
}
