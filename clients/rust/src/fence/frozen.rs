//! Ends the transactions of frozen holders in PostgreSQL, with the statements of the Go package.

use std::{convert::Infallible, future::pending, time::Duration};

use sqlx::{PgConnection, Postgres, query, query_scalar};
use tokio::time::sleep;

/// How often a holder that waits at the check looks for a frozen predecessor.
const INTERVAL: Duration = Duration::from_secs(1);

/// Shows other sessions the key's hash and the two halves of the token, which they can't read from the
/// uncommitted row. Shared advisory locks don't wait for each other.
const MARK_HOLDER: &str = "SELECT pg_backend_pid(),
  pg_try_advisory_xact_lock_shared(1953195520, hashtext($1)) AND
  pg_try_advisory_xact_lock_shared(1953195521, $2) AND
  pg_try_advisory_xact_lock_shared(1953195522, $3)";

/// Ends the sessions that block session $1, have a smaller token of the same key, and have waited $2
/// seconds for their client.
const END_FROZEN: &str = "WITH RECURSIVE blockers (pid) AS (
  SELECT $1::integer UNION SELECT unnest(pg_blocking_pids(pid)) FROM blockers
), marks AS (
  SELECT pid, array_agg(objid::bigint ORDER BY classid) AS mark FROM pg_locks
  WHERE locktype = 'advisory' AND objsubid = 2 AND classid BETWEEN 1953195520 AND 1953195522
  GROUP BY pid HAVING count(*) = 3
)
SELECT pg_terminate_backend(theirs.pid)
FROM blockers JOIN marks theirs USING (pid) JOIN pg_stat_activity USING (pid), marks mine
WHERE mine.pid = $1::integer AND theirs.mark[1] = mine.mark[1] AND theirs.mark < mine.mark
  AND wait_event_type = 'Client' AND extract(epoch FROM clock_timestamp() - state_change) >= $2::float8";

const LIMIT_IDLE: &str = "SELECT set_config('idle_in_transaction_session_timeout', $1, true)";

impl super::Fence<Postgres> {
    /// Prepares a transaction. Returns the ID of its session if `frozen_after` is on.
    pub(super) async fn mark_holder(&self, db: &mut PgConnection, key: &str, token: u64) -> sqlx::Result<Option<i32>> {
        if let Some(idle) = self.idle_timeout {
            let millis = idle.as_millis().clamp(1, i32::MAX as u128);
            query(LIMIT_IDLE).bind(millis.to_string()).execute(&mut *db).await?;
        }
        if self.frozen_after.is_none() {
            return Ok(None);
        }
        query_scalar(MARK_HOLDER).bind(key).bind((token >> 32) as i32).bind(token as i32).fetch_one(db).await
    }

    pub(super) async fn end_frozen_blockers(&self, pid: Option<i32>) -> Infallible {
        let Some((pid, after)) = pid.zip(self.frozen_after) else { return pending().await };
        loop {
            sleep(INTERVAL.min(after)).await;
            if let Err(err) = query(END_FROZEN).bind(pid).bind(after.as_secs_f64()).execute(&self.pool).await {
                tracing::warn!(error = %err, "cannot end a frozen holder");
            }
        }
    }
}
