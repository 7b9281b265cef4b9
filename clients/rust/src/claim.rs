//! Claims, which make an acquire safe to send again (client/DESIGN.md).

use std::{
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use ring::rand::{SecureRandom, SystemRandom};
use tokio::time::Instant;

use crate::{
    Error, ErrorKind, Token,
    terms::Terms,
    wire::extension::{Frame, MAX_HOLDING, MAX_LONG_WAIT, millis},
};

/// From this delay on, a first attempt says how long its acquire has waited, such as for a leader.
const LATE_ATTEMPT: Duration = Duration::from_millis(100);

/// What the attempts of a hold for one key have in common.
pub(crate) struct Claim {
    pub secret: [u8; 16],
    pub terms: Terms,
    /// The encoded tokens that the caller keeps while it waits.
    holding: Vec<u8>,
    began: Instant,
    progress: Mutex<Progress>,
}

#[derive(Default)]
struct Progress {
    attempts: u64,
    stamp: Option<[u8; 16]>,
    /// Whether the latest attempt, or any before it, may have a grant that no ticket holds.
    latest_may_hold: bool,
    earlier_may_hold: bool,
}

impl Claim {
    pub fn new(terms: Terms, holding: &[Token]) -> Result<Self, Error> {
        let mut secret = [0; 16];
        let no_random = |_| Error::new(ErrorKind::Config, "the system provides no random numbers");
        SystemRandom::new().fill(&mut secret).map_err(no_random)?;
        let newest = &holding[holding.len().saturating_sub(MAX_HOLDING)..];
        let holding = newest.iter().flat_map(|token| token.get().to_be_bytes()).collect();
        Ok(Self { secret, terms, holding, began: Instant::now(), progress: Mutex::default() })
    }

    fn progress(&self) -> MutexGuard<'_, Progress> {
        self.progress.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Makes an acquire the next attempt, right before it is sent.
    pub fn attach<'a>(&'a self, acquire: &mut Frame<'a>) {
        let mut progress = self.progress();
        let waited = self.began.elapsed();
        if progress.attempts > 0 || waited >= LATE_ATTEMPT {
            acquire.waited = millis(waited.min(MAX_LONG_WAIT));
        }
        progress.attempts += 1;
        progress.earlier_may_hold |= progress.latest_may_hold;
        progress.latest_may_hold = true;
        self.terms.attach(acquire);
        (acquire.claim, acquire.holding) = (Some(self.secret), &self.holding);
        (acquire.attempt, acquire.stamp) = (progress.attempts, progress.stamp);
    }

    /// Records what the reply to an attempt says about the claim.
    pub fn note(&self, attempt: u64, withdrawn: bool, reply: &Frame<'_>) {
        let mut progress = self.progress();
        if attempt == progress.attempts {
            progress.stamp = reply.stamp.or(progress.stamp);
            progress.latest_may_hold = matches!(reply.kind, b'A' | b'Q');
            // The `T` for a withdrawal says nothing about earlier attempts.
            progress.earlier_may_hold &= reply.kind != b'D' && (reply.kind != b'T' || withdrawn);
        }
    }

    /// Records that a ticket holds the grant.
    pub fn hand_over(&self) {
        let mut progress = self.progress();
        (progress.latest_may_hold, progress.earlier_may_hold) = (false, false);
    }

    /// How many acquires were sent with the claim.
    pub fn attempts(&self) -> u64 {
        self.progress().attempts
    }

    /// Reports whether the claim may have a grant that no ticket holds.
    pub fn may_hold(&self) -> bool {
        let progress = self.progress();
        progress.latest_may_hold || progress.earlier_may_hold
    }
}
