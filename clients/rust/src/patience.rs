//! How long a slow leader needs to answer (client/DESIGN.md).

use std::{
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};

/// How long a server may owe an answer, or accept no data, before the session is closed.
pub(crate) const SILENT_TIME: Duration = Duration::from_secs(10);

/// Only the latest attempt of an acquire can get the lock, so a client that always gave up after the same time would
/// never get one from a slower leader.
#[derive(Default)]
pub(crate) struct Patience(Mutex<Duration>);

impl Patience {
    /// Records how long the leader took for a request that needed a commit, and didn't wait for a lock.
    pub fn note_answer(&self, took: Duration) {
        *self.lateness() = took;
    }

    /// Records that the client has stopped waiting for an answer after this time.
    pub fn note_silence(&self, time: Duration) {
        let mut lateness = self.lateness();
        *lateness = time.max(*lateness);
    }

    /// Returns how long the next answer may take.
    pub fn limit(&self) -> Duration {
        SILENT_TIME.min(2 * *self.lateness())
    }

    fn lateness(&self) -> MutexGuard<'_, Duration> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
