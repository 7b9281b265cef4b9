//! Holds that report how their work ended.

use std::{
    fmt,
    time::{Duration, SystemTime},
};

use crate::{Error, ErrorKind, Hold, Lock, Warning, period::Timing, skip, warning, wire::extension::Outcome};

/// A hold that reports whether its work succeeded. See [`Hold::job`].
#[must_use = "nothing happens before `run`"]
pub struct Job {
    pub(crate) hold: Hold,
    timing: Timing,
    on_warning: Box<dyn Fn(&Warning) + Send + Sync>,
    is_interrupted: Box<dyn Fn() -> bool + Send + Sync>,
}

impl Hold {
    /// Reports the outcome of the work, for the history. With a [`schedule`](Job::schedule),
    /// [`once_per`](Job::once_per), [`overdue`](Job::overdue), a [`cooldown`](Job::cooldown),
    /// [`warn_after`](Job::warn_after) or [`alert_after`](Job::alert_after), the key is also on the Jobs page.
    pub fn job(mut self) -> Job {
        self.terms.reports = true;
        Job { hold: self, timing: Timing::default(), on_warning: Box::new(|_| {}), is_interrupted: Box::new(|| false) }
    }
}

impl Job {
    /// Lets the job succeed once for each tick of a crontab schedule, such as `0 2 * * 1-5` or `@daily`. This starts
    /// nothing: call [`run_or_skip`](Self::run_or_skip) from a scheduler with the same schedule. The hold must have
    /// one key, and the server a data directory.
    ///
    /// A run belongs to the latest tick, or to the next one if it is early by at most 60 s and a tenth of the gap.
    /// Its period lasts until the next tick.
    ///
    /// Other callers wait, at most until the period ends, and one takes over after a failure. **The job can run
    /// again** if its process dies between the work and the release, or after a restore of the server.
    pub fn schedule(mut self, schedule: impl Into<String>) -> Self {
        self.timing.schedule = Some(schedule.into());
        self
    }

    /// Has the server report the job if no process runs it within this time of a tick. The default is 5 minutes.
    pub fn late_after(mut self, time: Duration) -> Self {
        self.timing.late_after = Some(time);
        self
    }

    /// Runs the work although its period is done, for a repeat or a missed period. This changes no other period,
    /// and the end of the period doesn't end the wait.
    pub fn again(mut self) -> Self {
        self.timing.again = true;
        self
    }

    /// Like [`schedule`](Self::schedule), with periods of the calendar: a week, or whole seconds that divide a day.
    /// They count from local midnight, and weeks from Monday. A run belongs to the period in which it starts.
    pub fn once_per(mut self, period: Duration) -> Self {
        self.timing.once_per = Some(period);
        self
    }

    /// Sets the time that selects the period, for schedulers that start late. The default is the start of `run`.
    /// This time never counts as early.
    pub fn scheduled_at(mut self, start: SystemTime) -> Self {
        self.timing.scheduled_at = Some(start);
        self
    }

    /// Sets the time zone of the periods, such as `Europe/Berlin` or `UTC`. The default is that of the machine.
    /// A schedule first tries `CRON_TZ`.
    pub fn zone(mut self, name: impl Into<String>) -> Self {
        self.timing.zone = Some(name.into());
        self
    }

    /// Has the server report the job if it has no success for this long, up to 400 days. Zero removes the limit of
    /// earlier runs.
    pub fn overdue(mut self, overdue: Duration) -> Self {
        self.hold.terms.overdue = overdue;
        self.hold.terms.no_overdue = overdue.is_zero() && self.hold.terms.slots.is_none();
        self
    }

    /// Has the server report a run as slow when it has taken this long, up to 365 days. That cancels nothing. The
    /// default depends on the job's recent successes.
    pub fn warn_after(mut self, time: Duration) -> Self {
        self.hold.terms.warn_after = time;
        self
    }

    /// Tolerates failures in fewer than this many periods in a row, up to 1000. The default is 1.
    pub fn alert_after(mut self, periods: u32) -> Self {
        self.hold.terms.alert_after = periods;
        self
    }

    /// Keeps the keys unavailable for this time after a success, as [`Hold::run_with_cooldown`] does.
    pub fn cooldown(mut self, cooldown: Duration) -> Self {
        self.hold.terms.cooldown = cooldown;
        self
    }

    /// Calls a function for each setting that can make the job miss a run. The warnings also go to `tracing`.
    pub fn on_warning(mut self, on_warning: impl Fn(&Warning) + Send + Sync + 'static) -> Self {
        self.on_warning = Box::new(on_warning);
        self
    }

    /// For work that stops by itself at a shutdown: `interrupted_if(move || token.is_cancelled())`. If the function
    /// returns true when the work has ended, the run is interrupted, whatever the work returned.
    pub fn interrupted_if(mut self, is_interrupted: impl Fn() -> bool + Send + Sync + 'static) -> Self {
        self.is_interrupted = Box::new(is_interrupted);
        self
    }

    /// Like [`Hold::run`], and reports `Ok` as a success. An `Err` or a panic is a failure, and a dropped future an
    /// interruption. Another caller takes over after both. The text of an error is not sent.
    ///
    /// # Errors
    ///
    /// Those of [`Hold::run_with_cooldown`], and:
    ///
    /// - [`ErrorKind::Done`]: the job has already succeeded in this period. Skip it.
    /// - [`ErrorKind::Paused`]: an operator has paused the job. With a schedule or a period, `run` doesn't wait.
    /// - [`ErrorKind::PeriodOver`]: the period ended before the work could start. Report this as a failure.
    /// - [`ErrorKind::NotRecorded`]: `work` succeeded, but no server confirmed that within 30 s.
    /// - [`ErrorKind::Interrupted`]: `work` returned `Ok`, but see [`interrupted_if`](Self::interrupted_if).
    /// - `Schedule`, `Zone`, `Clock` or `JobsFull`: `work` was not called.
    pub async fn run<T, E, F: Future<Output = Result<T, E>>>(
        self,
        work: impl FnOnce(Vec<Lock>) -> F,
    ) -> Result<Result<T, E>, Error> {
        self.run_and_report(work, |_| None).await
    }

    /// Like [`run`](Self::run), and sends the last 4096 bytes of the text of an `Err`. Operators can read them, so
    /// the error must contain no secrets. The text is that of `{:#}`, which has the causes of an `anyhow::Error`.
    ///
    /// # Errors
    ///
    /// Those of [`run`](Self::run).
    pub async fn run_keeping_output<T, E: fmt::Display, F: Future<Output = Result<T, E>>>(
        mut self,
        work: impl FnOnce(Vec<Lock>) -> F,
    ) -> Result<Result<T, E>, Error> {
        self.hold.terms.keeps_output = true;
        self.run_and_report(work, |result| result.as_ref().err().map(|err| format!("{err:#}"))).await
    }

    async fn run_and_report<T, E, F: Future<Output = Result<T, E>>>(
        mut self,
        work: impl FnOnce(Vec<Lock>) -> F,
        output_of: impl FnOnce(&Result<T, E>) -> Option<String>,
    ) -> Result<Result<T, E>, Error> {
        self.hold.terms.period = self.timing.period()?;
        let terms = self.hold.terms.clone();
        let key = self.hold.keys.first().cloned().unwrap_or_default();
        let warn = |skipped| warning::report(&terms, skipped, &key, &self.on_warning);
        let (mut started, mut interrupted) = (false, false);
        let work = |locks| {
            started = true;
            warn(false);
            warning::report_ignored(&terms, &key, &self.on_warning);
            work(locks)
        };
        let outcome_of = |result: &Result<T, E>| {
            interrupted = (self.is_interrupted)();
            if interrupted { Outcome::Interrupted } else { Outcome::of(result) }
        };
        let result = self.hold.run_and_release(work, outcome_of, output_of).await;
        match result {
            Ok(Ok(_)) if interrupted => Err(Error::new(ErrorKind::Interrupted, "")),
            Err(err) if err.kind() == ErrorKind::Done => {
                warn(true);
                Err(skip::explain(err, &terms, &key))
            }
            Err(err) if !started => {
                warn(false);
                Err(err)
            }
            result => result,
        }
    }
}

impl fmt::Debug for Job {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Job").field("hold", &self.hold).field("timing", &self.timing).finish_non_exhaustive()
    }
}
