//! Holds that report how their work ended.

use std::time::{Duration, SystemTime};

use crate::{Error, ErrorKind, Hold, Lock, period::Period};

/// A hold that reports whether its work succeeded. See [`Hold::job`].
#[derive(Debug)]
#[must_use = "nothing happens before `run`"]
pub struct Job {
    hold: Hold,
    period: Option<Duration>,
    start: Option<SystemTime>,
    zone: Option<String>,
}

impl Hold {
    /// Reports the outcome of the work, for the history. With [`once_per`](Job::once_per),
    /// [`overdue`](Job::overdue) or a [`cooldown`](Job::cooldown), the key is also on the Jobs page.
    pub fn job(mut self) -> Job {
        self.terms.reports = true;
        Job { hold: self, period: None, start: None, zone: None }
    }
}

impl Job {
    /// Lets the job succeed once in each period: a week, or whole seconds that divide a day. Periods count from
    /// local midnight, and weeks from Monday. The hold must have one key, and the server a data directory.
    ///
    /// Other callers wait, at most until the period ends, and one takes over after a failure. **The job can run
    /// again** if its process dies between the work and the release, or after a restore of the server.
    pub fn once_per(mut self, period: Duration) -> Self {
        self.period = Some(period);
        self
    }

    /// Sets the time that selects the period, for schedulers that start late. The default is the start of `run`.
    pub fn scheduled_at(mut self, start: SystemTime) -> Self {
        self.start = Some(start);
        self
    }

    /// Sets the time zone of the periods, such as `Europe/Berlin` or `UTC`. The default is that of the machine.
    pub fn zone(mut self, name: impl Into<String>) -> Self {
        self.zone = Some(name.into());
        self
    }

    /// Has the server report the job if it has no success for this long, up to 400 days.
    pub fn overdue(mut self, overdue: Duration) -> Self {
        self.hold.terms.overdue = overdue;
        self
    }

    /// Keeps the keys unavailable for this time after a success, as [`Hold::run_with_cooldown`] does.
    pub fn cooldown(mut self, cooldown: Duration) -> Self {
        self.hold.terms.cooldown = cooldown;
        self
    }

    /// Like [`Hold::run`], and reports `Ok` as a success. An `Err`, a panic or a dropped future is a failure.
    /// The text of an error is not sent.
    ///
    /// # Errors
    ///
    /// Those of [`Hold::run_with_cooldown`], and:
    ///
    /// - [`ErrorKind::Done`]: the job has already succeeded in this period. Skip it.
    /// - [`ErrorKind::PeriodOver`]: the period ended during the wait. Report this as a failure.
    /// - [`ErrorKind::NotRecorded`]: `work` succeeded, but no server confirmed that within 30 s.
    /// - `Zone`, `Clock` or `JobsFull`: `work` was not called.
    pub async fn run<T, E, F: Future<Output = Result<T, E>>>(
        mut self,
        work: impl FnOnce(Vec<Lock>) -> F,
    ) -> Result<Result<T, E>, Error> {
        if let Some(length) = self.period {
            let start = self.start.unwrap_or_else(SystemTime::now);
            self.hold.terms.period = Some(Period::new(length, start, self.zone.as_deref())?);
        } else if self.start.is_some() || self.zone.is_some() {
            return Err(Error::new(ErrorKind::InvalidOptions, "scheduled_at and zone need once_per"));
        }
        self.hold.run_and_release(work, Result::is_ok).await
    }
}
