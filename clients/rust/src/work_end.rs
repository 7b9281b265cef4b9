//! What a release says about the end of the work.

use std::time::Duration;

use tokio::time::Instant;

use crate::loss::Loss;

/// A release that is this late says when the work ended.
const MIN_IDLE: Duration = Duration::from_millis(100);

#[derive(Clone, Copy, Default)]
pub(crate) struct WorkEnd {
    pub errored: bool,
    /// The lock was lost before the work ended.
    pub gave_up: bool,
    /// Why it was given up.
    pub loss: Loss,
    /// When the work returned. A future that was dropped has no such time, because a task that it awaited may still run.
    pub returned: Option<Instant>,
    /// The work of a job returned while its lock was held, so its success counts even if it arrives after the lease.
    pub in_time: bool,
    /// For a job's success: the end of its lease. Until then, `close` waits for a confirmation.
    pub awaited_until: Option<Instant>,
}

impl WorkEnd {
    /// What is left of a cooldown, which the server counts from the release's arrival. Only whole minutes are left out,
    /// so that quick retries are alike.
    pub fn rest_of(self, cooldown: Duration) -> Duration {
        let minutes = self.returned.map_or(0, |returned| returned.elapsed().as_secs() / 60);
        cooldown.saturating_sub(Duration::from_mins(minutes))
    }

    /// The milliseconds since the work returned, or 0 to say nothing. Rounding up would hide an overlap.
    ///
    /// A server ignores `in_time` without this time. Even a first attempt needs both, because it can be delayed.
    pub fn idle(self) -> u64 {
        match self.returned.map(|returned| returned.elapsed()) {
            Some(idle) if self.gave_up || self.in_time || idle >= MIN_IDLE => (idle.as_millis() as u64).max(1),
            _ => 0,
        }
    }
}
