use std::time::Duration;

use sqlx::{Error, Executor, PgConnection, Postgres, Result, query, query_as, query_scalar};

use super::{
    Dialect, Fence, any_lost,
    private::{Request, Statements, Verdict},
    sql, with_savepoints,
};
use crate::{Lock, log};

/// The result of the statement `try_store`. clients/fence-sql describes the statements and their outcomes.
struct Attempt {
    outcome: String,
    /// How many keys have passed.
    accepted: usize,
    warning: String,
}

impl Dialect for Postgres {}

impl Statements for Postgres {
    async fn migrate(db: &mut PgConnection) -> Result<()> {
        query(sql::POSTGRESQL_TABLE).execute(db).await.map(drop)
    }

    /// Passes all locks at once, and stops after one that is rejected or has to wait. It waits for that key's row in
    /// slices, and asks the locks between them. The statements end a frozen predecessor.
    async fn store(fence: &Fence<Self>, db: &mut PgConnection, request: &Request<'_>) -> Result<Verdict> {
        prepare_store(fence, db, request).await?;
        let mut attempt = try_store(db).await?;
        while attempt.outcome == "waiting" && !any_lost(request.locks) {
            let (blocked, logged) = (request.rest[attempt.accepted], attempt.warning);
            db.execute(sql::POSTGRESQL_PREPARE_RETRY).await?;
            attempt = try_store(db).await?;
            if attempt.warning != logged {
                log::always("the fence's check was blocked", blocked.key(), &attempt.warning);
            }
        }

        let Attempt { outcome, accepted, .. } = attempt;
        match outcome.as_str() {
            "accepted" => Ok(Verdict::Accepted(accepted)),
            "rejected" => Ok(Verdict::Rejected { accepted, stored: Self::stored(db, request.rest[accepted]).await? }),
            "waiting" => Ok(Verdict::Accepted(accepted)), // the loss decides about the others
            "no_transaction" => Ok(Verdict::Ended),
            "used_table" | "uninspected" => Ok(Verdict::Used), // not every role may read pg_locks
            _ => Err(Error::Protocol(format!("unexpected outcome {outcome:?} of the fence's check"))),
        }
    }

    async fn stored(db: &mut PgConnection, lock: &Lock) -> Result<Option<String>> {
        query_scalar(sql::POSTGRESQL_RESULT).bind(lock.key()).fetch_optional(db).await
    }

    async fn seal(db: &mut PgConnection, savepoints: usize) -> Result<()> {
        db.execute(with_savepoints(&["ROLLBACK", sql::POSTGRESQL_SEAL], savepoints)).await.map(drop)
    }
}

/// Passes the arguments of `try_store`.
async fn prepare_store(fence: &Fence<Postgres>, db: &mut PgConnection, request: &Request<'_>) -> Result<()> {
    let once = !request.again;
    query(sql::POSTGRESQL_PREPARE_STORE)
        .bind(array(request.rest, |lock| lock.key().to_owned()))
        .bind(array(request.rest, |lock| lock.token().to_string()))
        .bind(once.to_string())
        .bind(fence.frozen_after.map_or_else(|| "0".into(), milliseconds))
        .bind(fence.idle_timeout.map_or_else(|| "0".into(), milliseconds))
        .bind(if request.inspect { "tables" } else { "none" })
        .execute(db)
        .await
        .map(drop)
}

/// Waits for at most one slice at each key.
async fn try_store(db: &mut PgConnection) -> Result<Attempt> {
    query(sql::POSTGRESQL_TRY_STORE).execute(&mut *db).await?;
    let (outcome, accepted, warning): (_, String, _) = query_as(sql::POSTGRESQL_STORE_OUTCOME).fetch_one(db).await?;
    let accepted = accepted.parse().map_err(|err| Error::Decode(Box::new(err)))?;
    Ok(Attempt { outcome, accepted, warning })
}

/// Returns a value of each lock in PostgreSQL's syntax for an array.
fn array(locks: &[&Lock], value: fn(&Lock) -> String) -> String {
    let quoted = |lock: &&Lock| format!("\"{}\"", value(lock).replace('\\', "\\\\").replace('"', "\\\""));
    let elements: Vec<_> = locks.iter().map(quoted).collect();
    format!("{{{}}}", elements.join(","))
}

/// Returns a duration as text, in the range of PostgreSQL's timeouts.
fn milliseconds(time: Duration) -> String {
    time.as_millis().clamp(1, i32::MAX as u128).to_string()
}
