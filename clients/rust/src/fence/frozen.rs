//! Ends the transactions of frozen holders in PostgreSQL.

use std::{convert::Infallible, future::pending, time::Duration};

use sqlx::{PgConnection, Postgres, query, query_scalar};
use tokio::time::sleep;

use super::{is_lost, sql};
use crate::Lock;

/// How often a holder that waits at the check looks for a frozen predecessor.
const INTERVAL: Duration = Duration::from_secs(1);

impl super::Fence<Postgres> {
    /// Prepares a transaction. Returns the ID of its session if `frozen_after` is on.
    pub(super) async fn mark_holder(&self, db: &mut PgConnection, lock: &Lock) -> sqlx::Result<Option<i32>> {
        if let Some(idle) = self.idle_timeout {
            let millis = idle.as_millis().clamp(1, i32::MAX as u128);
            query(sql::POSTGRESQL_LIMIT_IDLE).bind(millis.to_string()).execute(&mut *db).await?;
        }
        if self.frozen_after.is_none() {
            return Ok(None);
        }
        let token = lock.token().get();
        let (high, low) = ((token >> 32) as i32, token as i32);
        query_scalar(sql::POSTGRESQL_MARK_HOLDER).bind(lock.key()).bind(high).bind(low).fetch_one(db).await
    }

    /// Ends the frozen predecessors of a session, for as long as it has the lock. Then it ends the session's wait.
    pub(super) async fn end_frozen_blockers(&self, pid: Option<i32>, lock: &Lock) -> Infallible {
        let Some((pid, after)) = pid.zip(self.frozen_after) else { return pending().await };
        loop {
            sleep(INTERVAL.min(after)).await;
            if let Err(err) = self.end_frozen(pid, after, lock).await {
                tracing::warn!(error = %err, "cannot end a frozen holder");
            }
        }
    }

    async fn end_frozen(&self, pid: i32, after: Duration, lock: &Lock) -> sqlx::Result<()> {
        let mut db = self.pool.acquire().await?;
        if is_lost(lock) {
            let low = lock.token().get() as i32;
            return query(sql::POSTGRESQL_CANCEL_WAIT).bind(pid).bind(low).execute(&mut *db).await.map(drop);
        }
        query(sql::POSTGRESQL_END_FROZEN).bind(pid).bind(after.as_secs_f64()).execute(&mut *db).await.map(drop)
    }
}
