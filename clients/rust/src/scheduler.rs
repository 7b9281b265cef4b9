//! The call that a scheduler makes. It logs what goes wrong, because nobody reads its result.

use std::{
    any::Any,
    fmt,
    future::poll_fn,
    panic::{AssertUnwindSafe, catch_unwind},
    pin::pin,
    task::Poll,
    time::Duration,
};

use crate::{Error, ErrorKind, Job, Lock, log};

/// A shorter cooldown or minimum keeps no host from repeating a run, and was probably given in the wrong unit.
const SHORTEST_GUARD: Duration = Duration::from_secs(1);

impl Job {
    /// Runs the job for a scheduler, and logs problems instead of returning them. It returns the work's value if the
    /// work succeeded, and otherwise `None`.
    ///
    /// The job must say what keeps other hosts from repeating a run: [`schedule`](Self::schedule),
    /// [`once_per`](Self::once_per), [`cooldown`](Self::cooldown) or [`minimum`](crate::Hold::minimum). With only the
    /// last two, one must be at least a second, and the call doesn't wait for the lock by default. To run the work in
    /// each call on each host, use [`every_call`](Self::every_call) instead. **Without one of these, the work never
    /// runs.** Each call then logs an error, and also prints it to standard error.
    ///
    /// It skips the run if the job has already succeeded for this scheduled time or period. It logs a pause, an admin's
    /// stop, a lost lock, an outage, an `Err` and a panic. The messages go to `tracing`, or to standard error if there
    /// is no subscriber.
    ///
    /// It stops waiting for the lock a second before the next scheduled time, so that the scheduler doesn't skip its
    /// next call. Only a server can compute that time. Until one has answered, the library assumes the earliest time
    /// that the schedule's minute field allows, which is at most an hour away. [`wait`](crate::Hold::wait) replaces
    /// this assumption.
    pub async fn run_or_skip<T, E: fmt::Display, F: Future<Output = Result<T, E>>>(
        mut self,
        work: impl FnOnce(Vec<Lock>) -> F,
    ) -> Option<T> {
        self.hold.terms.for_scheduler = true;
        let key = self.hold.keys.first().cloned().unwrap_or_default();
        if let Err(why) = self.check_guard() {
            log::mistake("job is invalid, and never runs", &key, &why);
            return None;
        }
        let only_cools_down = self.hold.terms.cools_down() && !self.timing.is_periodic();
        if only_cools_down {
            self.hold.try_by_default(); // a waiter would repeat the run when the cooldown ends
        }

        let mut has_started = false;
        let logged_work = |locks| {
            has_started = true;
            logging_failure(&key, async move { work(locks).await })
        };
        match self.run(logged_work).await {
            Ok(result) => result.ok(),
            Err(err) if only_cools_down && err.is(ErrorKind::Held) && !err.is(ErrorKind::Paused) => None,
            Err(err) => {
                log_error(&key, &err, has_started);
                None
            }
        }
    }

    /// Fails if nothing keeps other hosts from repeating a run, and the caller hasn't chosen that.
    fn check_guard(&self) -> Result<(), String> {
        let terms = &self.hold.terms;
        let guard = terms.cooldown.max(terms.minimum);
        if self.timing.is_periodic() || self.runs_every_call || guard >= SHORTEST_GUARD {
            return Ok(());
        }
        if guard.is_zero() {
            let advice = "set schedule, once_per, cooldown or minimum, or else every_call";
            return Err(format!("every host would run it; {advice}"));
        }
        let name = if guard == terms.cooldown { "cooldown" } else { "minimum" };
        Err(format!("every host would run it; the {name} must be at least 1 s and at most 7 days, not {guard:?}"))
    }
}

/// Logs the work's error or panic at once, so that a loss of the lock can't hide it.
async fn logging_failure<T, E: fmt::Display>(key: &str, work: impl Future<Output = Result<T, E>>) -> Result<T, ()> {
    let mut work = pin!(work);
    let ending = poll_fn(|cx| match catch_unwind(AssertUnwindSafe(|| work.as_mut().poll(cx))) {
        Ok(polled) => polled.map_err(|err| format!("{err:#}")),
        Err(panic) => Poll::Ready(Err(format!("panic: {}", text_of(&*panic)))),
    });
    ending.await.map_err(|reason| log::always("job failed", key, &reason))
}

fn text_of(panic: &(dyn Any + Send)) -> &str {
    let formatted = panic.downcast_ref::<String>().map(String::as_str);
    formatted.or(panic.downcast_ref::<&str>().copied()).unwrap_or("its value is not a text")
}

fn log_error(key: &str, err: &Error, has_started: bool) {
    let is_intended = err.skip().is_some_and(|skip| skip.doubt.is_none());
    let message = match err.kind() {
        _ if is_intended => return,
        ErrorKind::NotRecorded | ErrorKind::NoCooldown => "job may run again",
        _ if has_started => "job interrupted",
        _ => "job skipped",
    };
    log::always(message, key, err);
}
