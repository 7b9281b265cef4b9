//! Why a hold has lost its lock. A wrong reason would mislead an admin, so the release names one only if it accounts
//! for most of the time in which the lock could have been renewed.

use std::time::Duration;

use tokio::time::Instant;

use crate::{Lock, clock::Moment, error::EndCause};

/// How late a timer must be before the process counts as having stood still.
const MIN_STANDSTILL: Duration = Duration::from_millis(100);

/// The values of the field `loss`.
#[derive(Clone, Copy, Default)]
pub(crate) enum Reason {
    #[default]
    Unknown = 0,
    Maximum = 1,
    NoAnswer = 2,
    Stalled = 3,
    Refused = 4,
}

#[derive(Clone, Copy, Default)]
pub(crate) struct Loss {
    pub reason: Reason,
    pub lasted: Duration,
}

impl Loss {
    /// Returns the reason for an error's text.
    pub fn describe(self) -> Option<String> {
        let seconds = self.lasted.as_secs_f64();
        match self.reason {
            Reason::Unknown | Reason::Maximum => None, // `Error::ended` describes a maximum
            Reason::NoAnswer => Some(format!("no server answered for {seconds:.1} s")),
            Reason::Stalled => Some(format!("this process was paused for at least {seconds:.1} s, or a task blocked")),
            Reason::Refused => Some("the server no longer accepts the client token".into()),
        }
    }
}

/// What has happened since the last renewal of a lock.
pub(crate) struct Delay {
    /// The end of the lease.
    end: Moment,
    /// How much of the lease is left when its renewal is due.
    left_when_due: Duration,
    /// The latest moment at which the process is known to have run.
    ran_at: Moment,
    /// How long after `ran_at` the timer of the renewals fires.
    wakes_in: Duration,
    /// The first attempt to renew.
    tried_at: Option<Instant>,
    /// The process has stood still for at least this long while the renewal was due.
    stood: Duration,
    /// It has stood still for at most this long since `tried_at`.
    unseen: Duration,
    /// The longest standstill that is part of `stood`.
    longest: Duration,
    /// A server has refused the renewal or the client.
    refused: bool,
    /// A server has refused the client token.
    token_refused: bool,
    /// The result of the first call of `conclude`.
    loss: Option<Loss>,
}

impl Delay {
    /// Starts to watch a lease whose renewal is planned for `at`.
    pub fn new(lock: &Lock, left_when_due: Duration, at: Instant) -> Self {
        let now = Moment::now();
        Self {
            end: lock.end(),
            left_when_due,
            ran_at: now,
            wakes_in: at.saturating_duration_since(now.timer),
            tried_at: None,
            stood: Duration::ZERO,
            unseen: Duration::ZERO,
            longest: Duration::ZERO,
            refused: false,
            token_refused: false,
            loss: None,
        }
    }

    /// Records that the library is trying to renew the lock, and will call this again after `next`.
    pub fn note_trying(&mut self, next: Duration) {
        self.note_running();
        self.tried_at.get_or_insert(self.ran_at.timer);
        self.wakes_in = next;
    }

    pub fn note_refusal(&mut self) {
        self.refused = true;
    }

    pub fn note_token_refusal(&mut self) {
        self.token_refused = true;
    }

    /// Returns why the lock is lost. `renewed_at` is when a server last renewed any lock of the broker.
    pub fn conclude(&mut self, lock: &Lock, renewed_at: Instant) -> Loss {
        if let Some(loss) = self.loss {
            return loss;
        }
        self.note_running();
        let loss = match lock.stated_end() {
            Some(EndCause::Maximum { held_for, .. }) => Loss { reason: Reason::Maximum, lasted: held_for },
            _ if lock.was_ended_early() => Loss::default(),
            _ => self.why_unrenewed(renewed_at),
        };
        self.loss = Some(loss);
        loss
    }

    /// Records that the process runs now, and any standstill that has just ended.
    fn note_running(&mut self) {
        let now = Moment::now();
        let elapsed = now.since(self.ran_at);
        let late = elapsed.saturating_sub(self.wakes_in);
        if late >= MIN_STANDSTILL {
            let (left_before, left) = (self.end.remaining_at(self.ran_at), self.end.remaining_at(now));
            let stood = left_before.saturating_sub(self.wakes_in).min(self.left_when_due).saturating_sub(left);
            if !stood.is_zero() {
                self.stood += stood;
                self.longest = self.longest.max(late);
            }
            if self.tried_at.is_some() {
                self.unseen += left_before.saturating_sub(left);
            }
        }
        self.ran_at = now;
        self.wakes_in = self.wakes_in.saturating_sub(elapsed);
    }

    fn why_unrenewed(&self, renewed_at: Instant) -> Loss {
        let due = self.left_when_due.saturating_sub(self.end.remaining_at(self.ran_at));
        if self.stood > due / 2 {
            return Loss { reason: Reason::Stalled, lasted: self.longest };
        }
        if self.token_refused {
            return Loss { reason: Reason::Refused, lasted: Duration::ZERO };
        }
        let Some(tried_at) = self.tried_at.filter(|_| !self.refused) else { return Loss::default() };

        // A server that has renewed another lock wasn't silent, although this one may have waited for its turn.
        let silence = self.ran_at.timer.min(self.end.timer).saturating_duration_since(tried_at.max(renewed_at));
        if silence.saturating_sub(self.unseen) > due / 2 {
            return Loss { reason: Reason::NoAnswer, lasted: silence };
        }
        Loss::default()
    }
}
