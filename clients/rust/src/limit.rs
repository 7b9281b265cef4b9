//! How long a hold tries to get its locks: its wait, and the grace after an explicit one (client/DESIGN.md).

use std::time::Duration;

use tokio::time::{Instant, timeout_at};

use crate::{acquire::TIMEOUT_TIME, broker::ANSWER_TIME};

/// How long after its explicit wait a hold has failed or started its work, whatever the servers do.
const GRACE: Duration = Duration::from_secs(3);
/// The part of it in which a hold waits for answers. The rest is for late timers.
const GRACE_FOR_REQUESTS: Duration = GRACE.saturating_sub(Duration::from_millis(100));
/// The part in which a hold accepts a grant. The last attempt then needs time for its cancel.
const GRACE_FOR_ATTEMPTS: Duration = GRACE_FOR_REQUESTS.saturating_sub(TIMEOUT_TIME).saturating_sub(ANSWER_TIME);

/// The deadlines of one hold. `None` is never.
#[derive(Clone, Copy, Default)]
pub(crate) struct Limit {
    /// The end of the attempts, including those in the grace.
    deadline: Option<Instant>,
    /// The end of the explicit wait.
    grace_start: Option<Instant>,
}

impl Limit {
    /// Returns the limit of an explicit wait that begins now.
    pub fn of_wait(wait: Duration) -> Self {
        let now = Instant::now();
        let is_endless = now.checked_add(wait.saturating_add(GRACE)).is_none();
        if is_endless {
            return Self::default();
        }
        if wait.is_zero() {
            return Self::default().shortened_to(wait);
        }
        Self { deadline: Some(now + wait + GRACE_FOR_ATTEMPTS), grace_start: Some(now + wait) }
    }

    /// Returns a limit whose attempts end within this time from now.
    pub fn shortened_to(self, time: Duration) -> Self {
        Self { deadline: earlier(self.deadline, Some(Instant::now() + time)), ..self }
    }

    /// Returns how long an acquire may stay in the server's queue.
    pub fn wait_left(&self) -> Duration {
        left(earlier(self.deadline, self.grace_start))
    }

    /// Returns how long the hold makes attempts. After the wait, that depends on `deserves_grace`.
    pub fn attempts_left(&self, deserves_grace: impl FnOnce() -> bool) -> Duration {
        let wait = self.wait_left();
        let uses_grace = wait.is_zero() && deserves_grace();
        if uses_grace { left(self.deadline) } else { wait }
    }

    /// Returns when an attempt must end although its own timeout is longer.
    pub fn of_attempt(&self) -> Option<Instant> {
        self.grace_start.and(self.deadline)
    }

    /// Awaits a request that precedes the error of a wait. Returns `None` if the grace ends first.
    pub async fn within_grace<F: Future>(self, request: F) -> Option<F::Output> {
        match self.grace_start {
            Some(start) => timeout_at(start + GRACE_FOR_REQUESTS, request).await.ok(),
            None => Some(request.await),
        }
    }
}

fn earlier(one: Option<Instant>, other: Option<Instant>) -> Option<Instant> {
    one.into_iter().chain(other).min()
}

fn left(end: Option<Instant>) -> Duration {
    end.map_or(Duration::MAX, |end| end.saturating_duration_since(Instant::now()))
}
