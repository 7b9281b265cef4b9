//! The commands of a transaction.

use std::{any::Any, collections::HashMap, time::Duration};

use sqlx::{Acquire, AssertSqlSafe, Executor, MySql, Pool, Postgres, Sqlite, Transaction, pool::PoolOptions};
use ticketing::fence::{Dialect, Fence, FenceError};
use tokio::sync::Mutex;

use crate::Dialog;

const POOL_SIZE: u32 = 4;
const FROZEN_AFTER: Duration = Duration::from_secs(1);

/// The pool and the fence of each URL.
#[derive(Default)]
pub struct Databases(Mutex<HashMap<String, Box<dyn Any>>>);

impl Databases {
    async fn open<DB: Dialect>(&self, url: &str) -> sqlx::Result<(Pool<DB>, Fence<DB>)> {
        let mut known = self.0.lock().await;
        if let Some(database) = known.get(url).and_then(|any| any.downcast_ref::<(Pool<DB>, Fence<DB>)>()) {
            return Ok(database.clone());
        }
        let pool = PoolOptions::<DB>::new().max_connections(POOL_SIZE).connect(url).await?;
        let fence = Fence::new(pool.clone()).frozen_after(Some(FROZEN_AFTER));
        fence.migrate().await?;
        known.insert(url.into(), Box::new((pool.clone(), fence.clone())));
        Ok((pool, fence))
    }
}

pub async fn run(dialog: &mut Dialog, command: &str) {
    let [verb, _driver, url] = command.split(' ').collect::<Vec<_>>()[..] else { return dialog.say("unsupported") };
    let result = match url.split(':').next() {
        Some("postgresql") => run_on::<Postgres>(dialog, verb, url).await,
        Some("mysql") => run_on::<MySql>(dialog, verb, url).await,
        _ => run_on::<Sqlite>(dialog, verb, url).await,
    };
    dialog.say(word(result));
}

async fn run_on<DB: Dialect>(dialog: &mut Dialog, verb: &str, url: &str) -> sqlx::Result<()>
where
    for<'c> &'c mut DB::Connection: Executor<'c>,
{
    let (pool, fence) = dialog.driver.databases.open::<DB>(url).await?;
    let mut tx = pool.begin().await?;
    if verb == "connect" {
        tx.execute("COMMIT").await?;
    }
    serve(dialog, &fence, tx).await
}

/// Answers the commands of one level of nesting. Returns the result of its commit or rollback.
async fn serve<DB: Dialect>(dialog: &mut Dialog, fence: &Fence<DB>, mut tx: Transaction<'_, DB>) -> sqlx::Result<()>
where
    for<'c> &'c mut DB::Connection: Executor<'c>,
{
    dialog.say("ok");
    loop {
        let command = dialog.next().await;
        let result = match command.split(' ').collect::<Vec<_>>()[..] {
            ["commit"] => return tx.commit().await,
            ["rollback"] => return tx.rollback().await,
            ["read"] => word(tx.execute("SELECT name FROM case_rows").await),
            ["execute", ref words @ ..] => word(tx.execute(AssertSqlSafe(words.join(" "))).await),
            ["write", name] => {
                word(tx.execute(AssertSqlSafe(format!("INSERT INTO case_rows VALUES ('{name}')"))).await)
            }
            ["savepoint"] => match tx.begin().await {
                Ok(inner) => word(Box::pin(serve(dialog, fence, inner)).await),
                Err(err) => format!("error {err}"),
            },
            ["fence", hold, ref once @ ..] => {
                let locks = dialog.driver.locks.borrow()[hold].clone();
                verdict(match (&locks[..], once) {
                    ([lock], []) => fence.check(&mut tx, lock).await,
                    ([lock], _) => fence.check_once(&mut tx, lock).await,
                    (_, []) => fence.check_all(&mut tx, &locks).await,
                    _ => fence.check_all_once(&mut tx, &locks).await,
                })
            }
            _ => "unsupported".into(),
        };
        dialog.say(result);
    }
}

fn word<T>(result: sqlx::Result<T>) -> String {
    result.map_or_else(|err| format!("error {err}"), |_| "ok".into())
}

fn verdict(result: Result<(), FenceError>) -> String {
    match result {
        Ok(()) => "ok".into(),
        Err(FenceError::Applied) => "applied".into(),
        Err(FenceError::Stale) => "stale".into(),
        Err(FenceError::NoTransaction | FenceError::NotExclusive | FenceError::SingleProcess) => "refused".into(),
        Err(FenceError::CheckedTwice) => "refused".into(),
        Err(err) => format!("error {err}"),
    }
}
