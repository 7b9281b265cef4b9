//! What keeps acquires from flooding an overloaded server (client/DESIGN.md).

use std::{
    sync::atomic::{AtomicUsize, Ordering},
    time::Duration,
};

use tokio::time::Instant;

/// The highest number of pending releases.
pub(crate) const MAX_RELEASES: usize = 128;
/// How many unanswered acquires a session may have at any rate of its server, to keep it busy.
const SMALL_BACKLOG: u32 = 8;
/// The backlog from which a slow answer shows an overload, and acquires yield to releases.
const LARGE_BACKLOG: u32 = 32;
/// The time left below which an acquire isn't sent to a silent server. With more, it can outlast a stall.
const SHORT_TIME: Duration = Duration::from_secs(1);
/// After this time, the answers so far count only half for an overloaded server's rate.
const RATE_HALF_LIFE: Duration = Duration::from_secs(1);
/// How long after the last sign of overload a session sends all acquires again.
const CALM_TIME: Duration = Duration::from_secs(3);

/// Counts the acquires that a session's server has neither queued nor decided. Under overload, it predicts how long the
/// next one would take.
#[derive(Default)]
pub(crate) struct Backlog {
    size: u32,
    /// Of these, the ones that may be queued without a `Q`.
    unsure: u32,
    /// Of the session's fastest answer.
    round_trip: Option<Duration>,
    /// Of its latest answer.
    last_delay: Duration,
    /// Of the latest answer to a release.
    pub release_delay: Duration,
    /// Since when the server owes an answer and has given none.
    owed_since: Option<Instant>,
    overload: Option<Overload>,
}

struct Overload {
    until: Instant,
    /// Since `counted_from`. It is at least 1.
    answers: u32,
    counted_from: Instant,
    halved_at: Instant,
}

impl Backlog {
    /// Counts an acquire that is being sent. `is_unsure` says that it gets no `Q` if its lock is held.
    pub fn add(&mut self, is_unsure: bool, now: Instant) {
        self.size += 1;
        if is_unsure {
            self.unsure += 1;
        } else {
            self.owed_since.get_or_insert(now);
        }
    }

    pub fn is_large(&self) -> bool {
        self.size >= LARGE_BACKLOG
    }

    /// Reports whether probes should soon show which acquires only wait for a held lock.
    pub fn needs_probe(&self, now: Instant) -> bool {
        self.unsure > 0 && self.overload.as_ref().is_some_and(|overload| now < overload.until)
    }

    /// Takes the first answer to an acquire. Only an answer can start an overload, because a silent server may have
    /// stalled, and its rate would then say nothing.
    pub fn note_answer(&mut self, is_unsure: bool, sent: Instant, deadline: Instant, now: Instant) {
        let took = now - sent;
        self.round_trip = Some(self.round_trip.map_or(took, |fastest| fastest.min(took)));
        // An unsure acquire needed at most two commits, and has waited for a held lock for the rest of the time.
        let took = if is_unsure { took.min(2 * self.release_delay) } else { took };
        self.last_delay = took;
        if self.is_large() && took > self.allowed_delay(deadline - sent) {
            let running = self.overload.take().filter(|overload| now < overload.until);
            let overload = running.unwrap_or(Overload { until: now, answers: 0, counted_from: sent, halved_at: now });
            self.overload = Some(Overload { until: now + CALM_TIME, ..overload });
        }
        self.count_answer(is_unsure, now);
    }

    /// Counts an acquire as answered.
    pub fn count_answer(&mut self, is_unsure: bool, now: Instant) {
        self.unsure -= u32::from(is_unsure);
        self.size -= 1;
        self.owed_since = None;
        let Some(overload) = &mut self.overload else { return };
        if now - overload.halved_at > RATE_HALF_LIFE {
            overload.answers /= 2;
            overload.counted_from += (now - overload.counted_from) / 2;
            overload.halved_at = now;
        }
        overload.answers += 1;
    }

    /// Returns how long an answer should take for an acquire with this much time left. Beyond the round trip, the
    /// backlog may use up only a quarter of that time, because the server's rate varies, and each grant is followed by
    /// a release.
    fn allowed_delay(&self, left: Duration) -> Duration {
        let round_trip = self.round_trip.unwrap_or_default();
        left.checked_sub(round_trip).map_or(Duration::ZERO, |spare| round_trip + spare / 4)
    }

    /// Reports whether an acquire can expect its answer by the deadline.
    pub fn admits(&mut self, began: Instant, deadline: Instant, now: Instant) -> bool {
        let left = deadline - now;
        let allowed = self.allowed_delay(left);
        let is_silent = self.is_large() && self.owed_since.is_some_and(|since| now - since > allowed);
        if is_silent && left < SHORT_TIME {
            return false;
        }
        // A lone acquire shows whether the server has recovered.
        let Some(overload) = self.overload.as_mut().filter(|overload| self.size > 0 && now < overload.until) else {
            return true;
        };
        let expected = (now - overload.counted_from) * self.size / overload.answers;
        let has_room = self.size < SMALL_BACKLOG || expected <= allowed;
        // It may have to wait for a commit before its own.
        let has_time = left + self.round_trip.unwrap_or_default() >= 2 * self.last_delay;
        if has_room && has_time {
            return true;
        }
        // A low rate alone proves nothing, because the program may have been idle, or held back.
        let is_still_slow = self.last_delay > self.round_trip.unwrap_or_default() + (deadline - began) / 8;
        if is_still_slow {
            overload.until = now + CALM_TIME;
        }
        false
    }
}

/// Counts the releases and cancels that wait for a place.
#[derive(Default)]
pub(crate) struct ReleaseQueue(AtomicUsize);

/// Dropping it leaves the queue.
pub(crate) struct InReleaseQueue<'a>(&'a ReleaseQueue);

impl ReleaseQueue {
    pub fn join(&self) -> InReleaseQueue<'_> {
        self.0.fetch_add(1, Ordering::Relaxed);
        InReleaseQueue(self)
    }

    /// Reports whether a full round of releases is waiting.
    pub fn is_behind(&self) -> bool {
        self.0.load(Ordering::Relaxed) >= MAX_RELEASES
    }
}

impl Drop for InReleaseQueue<'_> {
    fn drop(&mut self) {
        self.0.0.fetch_sub(1, Ordering::Relaxed);
    }
}
