//! The options of a hold that a server must know.

use std::{
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use crate::{
    Error, ErrorKind,
    period::{JobAnswer, Period},
    wire::extension::{Frame, MAX_ALERT_AFTER, MAX_NOTE, MAX_OVERDUE, MAX_WARN_AFTER, millis},
};

/// The least that must be left of a period at the call, for the end of that period to stop the run.
pub(crate) const SHORTEST_PERIOD_WAIT: Duration = Duration::from_millis(250);

#[derive(Clone, Default)]
pub(crate) struct Terms {
    pub minimum: Duration,
    pub cooldown: Duration,
    /// `None` for an exclusive lock.
    pub slots: Option<u32>,
    pub note: String,
    /// The caller asks for an outcome in the release. A cooldown sends one too, but works without it.
    pub reports: bool,
    pub period: Option<Period>,
    pub overdue: Duration,
    pub no_overdue: bool,
    pub warn_after: Duration,
    pub alert_after: u32,
    pub stoppable: bool,
    /// The wait ends before the next tick, and the caller logs each error.
    pub for_scheduler: bool,
    /// A request to stop is a clean hand-over.
    pub is_election: bool,
    /// Shared by the copies of these terms.
    pub answer: Arc<Mutex<JobAnswer>>,
}

impl Terms {
    /// Checks all but the minimum and the cooldown, for a hold of this many keys.
    pub fn check(&self, keys: usize) -> Result<(), Error> {
        let invalid = |why| Err(Error::new(ErrorKind::InvalidOptions, why));
        if self.overdue > MAX_OVERDUE {
            let why = format!("overdue must be 0 to 400 days, not {:?}", self.overdue);
            Err(Error::new(ErrorKind::UnsupportedDuration, why))
        } else if self.warn_after > MAX_WARN_AFTER {
            let why = format!("warn_after must be 0 to 365 days, not {:?}", self.warn_after);
            Err(Error::new(ErrorKind::UnsupportedDuration, why))
        } else if self.alert_after > MAX_ALERT_AFTER {
            invalid("alert_after must be at most 1000")
        } else if self.slots.is_some() && self.sets_alerts() {
            invalid("warn_after and alert_after need an exclusive lock")
        } else if self.slots == Some(0) {
            invalid("slots must be at least 1")
        } else if self.note.len() > MAX_NOTE {
            invalid("a note must have at most 256 bytes")
        } else if self.slots.is_some() && (self.cools_down() || self.needs_record()) {
            invalid("a minimum, a cooldown, schedule, once_per and overdue need an exclusive lock")
        } else if self.period.is_some() && keys > 1 {
            invalid("schedule and once_per need a single key; hold further keys inside the work")
        } else {
            Ok(())
        }
    }

    pub fn cools_down(&self) -> bool {
        !self.minimum.is_zero() || !self.cooldown.is_zero()
    }

    pub fn sets_alerts(&self) -> bool {
        !self.warn_after.is_zero() || self.alert_after != 0
    }

    pub fn needs_record(&self) -> bool {
        self.period.is_some() || !self.overdue.is_zero()
    }

    /// Reports whether the grant is a run on the Jobs page.
    pub fn is_run(&self) -> bool {
        self.needs_record() || self.no_overdue || !self.cooldown.is_zero() || self.sets_alerts()
    }

    pub fn answer(&self) -> MutexGuard<'_, JobAnswer> {
        self.answer.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Keeps what a reply to an acquire says about the job.
    pub fn learn(&self, reply: &Frame<'_>) {
        if !self.is_run() || !matches!(reply.kind, b'A' | b'Q' | b'T' | b'D') {
            return;
        }
        let mut answer = self.answer();
        // The answer to a withdrawal may lack what an earlier one has said.
        if reply.period_end != 0 || answer.period_end == 0 {
            *answer = JobAnswer::new(reply);
        }
    }

    /// The tick of a run with a schedule, once a server has named it.
    pub fn tick(&self) -> Option<SystemTime> {
        let tick = Some(self.answer().tick).filter(|tick| *tick != 0)?;
        UNIX_EPOCH.checked_add(Duration::from_millis(tick))
    }

    /// The time until the period ends the wait. With a schedule, that is unknown until a server has answered.
    pub fn period_left(&self) -> Option<Duration> {
        self.period.as_ref().filter(|period| !period.timing.again)?;
        self.until_period_end()
    }

    /// Like [`period_left`](Self::period_left), but also for a repeated run, whose wait outlasts its period.
    pub fn until_period_end(&self) -> Option<Duration> {
        let period = self.period.as_ref()?;
        period.over.or(self.answer().over).map(|over| over.remaining())
    }

    pub fn is_period_over(&self) -> bool {
        self.period_left().is_some_and(|left| left.is_zero())
    }

    /// Reports whether the period is over, although the call had time to wait in it. The work must not start then.
    /// A call for a period that was already over, or nearly so, tries once.
    pub fn period_ended_during_wait(&self) -> bool {
        let Some(period) = self.period.as_ref().filter(|_| self.is_period_over()) else {
            return false;
        };
        let end = period.end.unwrap_or(self.answer().period_end);
        end >= period.called_at + millis(SHORTEST_PERIOD_WAIT)
    }

    pub fn attach<'a>(&'a self, acquire: &mut Frame<'a>) {
        (acquire.minimum, acquire.overdue) = (millis(self.minimum), millis(self.overdue));
        (acquire.slots, acquire.note) = (self.slots.unwrap_or(0).into(), &self.note);
        (acquire.job, acquire.no_overdue) = (self.is_run().into(), self.no_overdue.into());
        (acquire.warn_after, acquire.alert_after) = (millis(self.warn_after), self.alert_after.into());
        (acquire.stoppable, acquire.skip_paused) = (self.stoppable.into(), self.period.is_some().into());
        if let Some(period) = &self.period {
            period.attach(acquire);
        }
    }
}
