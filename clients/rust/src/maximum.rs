//! How long the work of a hold may keep its locks. The locks read it themselves, so it also ends work that blocks its
//! thread.

use std::{
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use crate::{Error, ErrorKind, clock::Moment, error::EndCause};

/// The maximum that the locks of one hold share.
pub(crate) struct Maximum {
    work_began: Moment,
    countdown: Mutex<Countdown>,
}

struct Countdown {
    began: Moment,
    /// `Duration::MAX` for no limit.
    length: Duration,
}

impl Countdown {
    fn left(&self) -> Duration {
        self.length.saturating_sub(Moment::now().since(self.began))
    }
}

impl Maximum {
    pub fn start(length: Duration) -> Self {
        let began = Moment::now();
        Self { work_began: began, countdown: Mutex::new(Countdown { began, length }) }
    }

    pub fn left(&self) -> Duration {
        self.countdown().left()
    }

    /// Has the maximum end this long from now. Returns false if it has already been reached.
    pub fn restart(&self, length: Duration) -> bool {
        let mut countdown = self.countdown();
        let is_running = !countdown.left().is_zero();
        if is_running {
            *countdown = Countdown { began: Moment::now(), length };
        }
        is_running
    }

    /// Returns the cause for a lock's end if the maximum has been reached, and its lease hadn't ended before.
    pub fn reached_before(&self, lease_end: Moment) -> Option<EndCause> {
        let countdown = self.countdown();
        let reached_at = countdown.left().is_zero().then(|| countdown.began.after(countdown.length))?;
        let cause = EndCause::Maximum { length: countdown.length, held_for: reached_at.since(self.work_began) };
        (!lease_end.remaining_at(reached_at).is_zero()).then_some(cause)
    }

    fn countdown(&self) -> MutexGuard<'_, Countdown> {
        self.countdown.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

pub(crate) fn check_maximum(length: Duration) -> Result<(), Error> {
    if length.is_zero() {
        let why = "the maximum must be above 0 s; for no limit, use Duration::MAX";
        return Err(Error::new(ErrorKind::UnsupportedDuration, why));
    }
    Ok(())
}
