//! Holds that report how their work ended.

use std::{
    fmt,
    time::{Duration, SystemTime},
};

use crate::{Error, ErrorKind, Hold, Lock, Warning, period::Timing, skip, warning, wire::extension::Outcome};

/// A request to run a job under a lock, and to report to the server whether it succeeded. Create it with [`Hold::job`].
#[must_use = "nothing happens before `run`"]
pub struct Job {
    pub(crate) hold: Hold,
    pub(crate) timing: Timing,
    pub(crate) runs_every_call: bool,
    on_warning: Box<dyn Fn(&Warning) + Send + Sync>,
    is_interrupted: Box<dyn Fn() -> bool + Send + Sync>,
}

impl Hold {
    /// Turns this request into a job, whose outcome the server records in its history. If you also set
    /// [`schedule`](Job::schedule), [`once_per`](Job::once_per), [`overdue`](Job::overdue),
    /// [`cooldown`](Job::cooldown), [`warn_after`](Job::warn_after) or [`alert_after`](Job::alert_after), the job
    /// appears on the console's Jobs page.
    pub fn job(mut self) -> Job {
        self.terms.reports = true;
        Job {
            hold: self,
            timing: Timing::default(),
            runs_every_call: false,
            on_warning: Box::new(|_| {}),
            is_interrupted: Box::new(|| false),
        }
    }
}

impl Job {
    /// Sets the job's cron schedule, such as `0 2 * * 1-5` or `@daily`. The job succeeds once for each scheduled time,
    /// even if several hosts start it. The library starts no timer, so call [`run_or_skip`](Self::run_or_skip) from a
    /// scheduler that uses the same schedule. The job must have exactly one key, and the server needs a data directory.
    ///
    /// A run counts for the most recent scheduled time. It counts for the next one instead if it is early by at most 60
    /// seconds and at most a tenth of the gap between the two. The span from one scheduled time to the next is called a
    /// period.
    ///
    /// While one host runs the job, the others wait, at most until the period ends, and one of them takes over after a
    /// failure. **The job can still run twice** if its process dies between the work and the release, or after the
    /// server is restored from a backup.
    pub fn schedule(mut self, schedule: impl Into<String>) -> Self {
        self.timing.schedule = Some(schedule.into());
        self
    }

    /// Triggers an alert if no host has started the job this long after a scheduled time. The default is 5 minutes.
    pub fn late_after(mut self, time: Duration) -> Self {
        self.timing.late_after = Some(time);
        self
    }

    /// Runs the work even if the job has already succeeded for this period, so that you can repeat a run or make up for
    /// a missed one. It doesn't affect other periods, and the call keeps waiting when the period ends.
    pub fn again(mut self) -> Self {
        self.timing.again = true;
        self
    }

    /// Like [`schedule`](Self::schedule), but lets the job succeed once per calendar period. The period must be a week,
    /// or whole seconds that divide a day evenly. Periods are counted from local midnight, and weeks begin on Monday. A
    /// run counts for the period in which it starts.
    pub fn once_per(mut self, period: Duration) -> Self {
        self.timing.once_per = Some(period);
        self
    }

    /// Sets when this run was due, for schedulers that start jobs late. It decides which period the run counts for, and
    /// the default is the time at which `run` starts. A time shortly before a scheduled time isn't treated as an early
    /// start.
    pub fn scheduled_at(mut self, start: SystemTime) -> Self {
        self.timing.scheduled_at = Some(start);
        self
    }

    /// Sets the time zone of the schedule or period, such as `Europe/Berlin` or `UTC`. The default is the host's time
    /// zone, but a schedule uses the environment variable `CRON_TZ` if that is set.
    pub fn zone(mut self, name: impl Into<String>) -> Self {
        self.timing.zone = Some(name.into());
        self
    }

    /// Triggers an alert if the job hasn't succeeded for this long, up to 400 days. The server remembers the limit even
    /// if you remove this option, so pass zero to clear it.
    pub fn overdue(mut self, overdue: Duration) -> Self {
        self.hold.terms.overdue = overdue;
        self.hold.terms.no_overdue = overdue.is_zero() && self.hold.terms.slots.is_none();
        self
    }

    /// Reports a run as slow if it takes longer than this (up to 365 days), but lets it continue. By default, the
    /// server derives the limit from the job's recent successful runs.
    pub fn warn_after(mut self, time: Duration) -> Self {
        self.hold.terms.warn_after = time;
        self
    }

    /// Triggers an alert only after the job has failed in this many periods in a row, from 1 (the default) to 1,000.
    pub fn alert_after(mut self, periods: u32) -> Self {
        self.hold.terms.alert_after = periods;
        self
    }

    /// Keeps the keys unavailable for this time after a success, as [`Hold::run_with_cooldown`] does.
    pub fn cooldown(mut self, cooldown: Duration) -> Self {
        self.hold.terms.cooldown = cooldown;
        self
    }

    /// Lets [`run_or_skip`](Self::run_or_skip) accept a job without a schedule, a period, a cooldown and a minimum.
    /// Each call on each host then runs the job, one at a time.
    pub fn every_call(mut self) -> Self {
        self.runs_every_call = true;
        self
    }

    /// Calls a function for each setting that can make the job miss a run. The warnings also go to `tracing`.
    pub fn on_warning(mut self, on_warning: impl Fn(&Warning) + Send + Sync + 'static) -> Self {
        self.on_warning = Box::new(on_warning);
        self
    }

    /// Tells the library how to recognize work that ended early by itself, for example at a shutdown. If the function
    /// returns true when the work has ended, the run is recorded as interrupted, whatever the work returned. A typical
    /// use is `interrupted_if(move || token.is_cancelled())`.
    pub fn interrupted_if(mut self, is_interrupted: impl Fn() -> bool + Send + Sync + 'static) -> Self {
        self.is_interrupted = Box::new(is_interrupted);
        self
    }

    /// Runs the work as [`Hold::run`] does, and reports its outcome. `Ok` is a success, an `Err` or a panic is a
    /// failure, and a dropped future is an interruption. After a failure or an interruption, a waiting host takes over.
    /// The text of an error isn't sent to the server.
    ///
    /// # Errors
    ///
    /// Returns the errors of [`Hold::run_with_cooldown`], and these:
    ///
    /// - [`ErrorKind::Done`]: the job has already succeeded for this scheduled time or period, so you can skip it.
    /// - [`ErrorKind::Paused`]: an admin has paused the job. With a schedule or a period, `run` doesn't wait for the
    ///   pause to end.
    /// - [`ErrorKind::PeriodOver`]: the period ended before the work could start. Report this as a failure.
    /// - [`ErrorKind::NotRecorded`]: `work` succeeded, but no server confirmed that within 30 seconds. The broker
    ///   keeps reporting it until the period is over, for at most 7 days. [`close`](crate::TicketBroker::close)
    ///   waits for that until the lease ends. A later report still counts, unless another run has begun.
    /// - [`ErrorKind::Interrupted`]: `work` returned `Ok`, but the function of [`interrupted_if`](Self::interrupted_if)
    ///   returned true.
    /// - `Schedule`, `Zone`, `Clock`, `JobsFull` or `NoTakeover`: `work` was not called.
    pub async fn run<T, E, F: Future<Output = Result<T, E>>>(
        self,
        work: impl FnOnce(Vec<Lock>) -> F,
    ) -> Result<Result<T, E>, Error> {
        self.run_and_report(work, |_| None).await
    }

    /// Like [`run`](Self::run), but also sends the last 4,096 bytes of an `Err` to the server. The console shows that
    /// text, so keep secrets out of the error. It is formatted with `{:#}`, which includes the causes of an
    /// `anyhow::Error`.
    ///
    /// # Errors
    ///
    /// Returns the errors of [`run`](Self::run).
    pub async fn run_keeping_output<T, E: fmt::Display, F: Future<Output = Result<T, E>>>(
        self,
        work: impl FnOnce(Vec<Lock>) -> F,
    ) -> Result<Result<T, E>, Error> {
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
            work(locks)
        };
        let outcome_of = |result: &Result<T, E>| {
            interrupted = (self.is_interrupted)();
            if interrupted { Outcome::Interrupted } else { Outcome::of(result) }
        };
        let result = self.hold.run_and_release(work, Result::is_err, outcome_of, output_of).await;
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
