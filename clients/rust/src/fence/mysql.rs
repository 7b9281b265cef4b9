use sqlx::{Error, Executor, MySql, MySqlConnection, Result, Row, query, query_as, query_scalar};

use super::{
    Dialect, Fence,
    private::{Request, Statements, Verdict},
    sql, with_savepoints,
};
use crate::Lock;

const NO_SUCH_SAVEPOINT: &str = "42000";

impl Dialect for MySql {}

impl Statements for MySql {
    async fn migrate(db: &mut MySqlConnection) -> Result<()> {
        query(sql::MYSQL_TABLE).execute(db).await.map(drop)
    }

    async fn store(_: &Fence<Self>, db: &mut MySqlConnection, request: &Request<'_>) -> Result<Verdict> {
        if request.inspect
            && let Some(finding) = inspect(db).await?
        {
            return Ok(finding);
        }
        let Some(lock) = request.rest.first() else { return Ok(Verdict::Accepted(0)) };
        let statement = if request.again { sql::MYSQL_MANY } else { sql::MYSQL_ONCE };
        query(statement).bind(lock.key()).bind(lock.token().get()).execute(&mut *db).await?;
        let (stored, is_accepted) = query_as(sql::MYSQL_RESULT).bind(lock.key()).fetch_one(db).await?;
        Ok(if is_accepted { Verdict::Accepted(1) } else { Verdict::Rejected { accepted: 0, stored } })
    }

    async fn stored(db: &mut MySqlConnection, lock: &Lock) -> Result<Option<String>> {
        query_scalar(sql::MYSQL_STORED).bind(lock.key()).fetch_optional(db).await
    }

    async fn seal(db: &mut MySqlConnection, savepoints: usize) -> Result<()> {
        db.execute(with_savepoints(&["ROLLBACK", sql::MYSQL_SEAL], savepoints)).await.map(drop)
    }
}

/// Returns `None` if the transaction is open and unused.
async fn inspect(db: &mut MySqlConnection) -> Result<Option<Verdict>> {
    let before = savepoint_calls(db).await?;
    db.execute(sql::MYSQL_SAVEPOINT).await?;
    match db.execute(sql::MYSQL_RELEASE).await {
        Ok(_) => {}
        Err(Error::Database(err)) if err.code().is_some_and(|code| code == NO_SUCH_SAVEPOINT) => {
            return Ok(Some(Verdict::Ended));
        }
        Err(err) => return Err(err),
    }
    let after = savepoint_calls(db).await?;
    Ok((after != before).then_some(Verdict::Used))
}

/// Returns `None` from a compatible server that has no such counter.
async fn savepoint_calls(db: &mut MySqlConnection) -> Result<Option<Vec<u8>>> {
    let row = db.fetch_optional(sql::MYSQL_SAVEPOINT_CALLS).await?;
    row.map(|row| row.try_get_unchecked(1)).transpose()
}
