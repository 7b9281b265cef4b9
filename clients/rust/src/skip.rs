//! Why a run was skipped, and whether that is certainly intended.

use std::{
    fmt,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use crate::{
    Error, Warning, WarningKind,
    period::{JobAnswer, Period},
    terms::Terms,
    warning::other_period,
    wire::extension::DEFAULT_LATE_AFTER,
};

/// A start counts as early if it precedes a period by at most this time, and by at most this share of the period.
const MAX_EARLY: Duration = Duration::from_mins(1);
const EARLY_SHARE: u32 = 10;

/// Describes the earlier success that made a run unnecessary. See [`Error::skip`].
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Skip {
    /// When the job can run again. Runs that start earlier are skipped.
    pub until: SystemTime,
    /// When the successful run ended.
    pub succeeded_at: Option<SystemTime>,
    /// The name of the client that ran the job, or an empty string. That client chose the name, so escape it before you
    /// display it.
    pub succeeded_by: String,
    /// Explains why the skip may be a mistake. If it is set, a run may be missing, so report the skip. It is `None` if
    /// the same job has succeeded for the same period and, with a schedule, this run started on time.
    pub doubt: Option<Warning>,
    text: String,
}

impl fmt::Display for Skip {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)?;
        self.doubt.as_ref().map_or(Ok(()), |doubt| write!(f, "; {doubt}"))
    }
}

/// Adds the `Skip` to an error of the kind `Done`, and logs a doubtful one.
pub(crate) fn explain(err: Error, terms: &Terms, key: &str) -> Error {
    let Some(period) = &terms.period else {
        return err;
    };
    let answer = terms.answer().clone();
    let doubt = match (period.timing.once_per, period.end) {
        (Some(length), Some(end)) => doubt_of_period(period, length, end, &answer),
        _ => doubt_of_tick(period, &answer),
    };
    let succeeded_at = (answer.succeeded_at != 0).then(|| system_time(answer.succeeded_at));
    let mut text = format!("the next one begins at {}", period.calendar.format(answer.period_end));
    if succeeded_at.is_some() {
        text = format!("at {} on {:?}; {text}", period.calendar.format(answer.succeeded_at), answer.succeeded_by);
    }
    let until = system_time(answer.period_end);
    let skip = Skip { until, succeeded_at, succeeded_by: answer.succeeded_by, doubt, text };
    if skip.doubt.is_some() && !terms.for_scheduler {
        tracing::warn!(key, reason = %skip, "job skipped");
    }
    err.with_skip(skip)
}

/// Converts Unix milliseconds from a server. A time that the system can't represent becomes the epoch.
fn system_time(unix_millis: u64) -> SystemTime {
    UNIX_EPOCH.checked_add(Duration::from_millis(unix_millis)).unwrap_or(UNIX_EPOCH)
}

fn doubt_of_tick(period: &Period, answer: &JobAnswer) -> Option<Warning> {
    let delay = Duration::from_millis(period.start.saturating_sub(answer.tick));
    if answer.expected {
        None
    } else if answer.succeeded_for >= answer.period_end {
        Some(later_success(period, answer))
    } else if delay > period.timing.late_after.unwrap_or(DEFAULT_LATE_AFTER) {
        let found = format!("this run started {delay:.0?} after its tick, {}", period.calendar.format(answer.tick));
        Some(Warning::new(WarningKind::OffSchedule, found))
    } else if answer.succeeded_again {
        Some(repeated_success())
    } else {
        Some(Warning::new(WarningKind::OtherPeriod, "that run had another schedule or period"))
    }
}

fn doubt_of_period(period: &Period, length: Duration, end: u64, answer: &JobAnswer) -> Option<Warning> {
    let left = Duration::from_millis(end - period.start);
    if answer.expected && left <= MAX_EARLY.min(length / EARLY_SHARE) {
        Some(Warning::new(WarningKind::EarlyStart, format!("this run started only {left:?} before the next period")))
    } else if answer.expected {
        None
    } else if let Some(other) = other_period(period, answer) {
        Some(other)
    } else if answer.succeeded_for >= end {
        Some(later_success(period, answer))
    } else if answer.succeeded_again {
        Some(repeated_success())
    } else {
        Some(Warning::new(WarningKind::OtherPeriod, "that run's period was not this run's"))
    }
}

fn repeated_success() -> Warning {
    Warning::new(WarningKind::LaterPeriod, "that run was a repeat, which may have been meant for an earlier period")
}

fn later_success(period: &Period, answer: &JobAnswer) -> Warning {
    let later = period.calendar.format(answer.succeeded_for);
    let found = format!("that run was for {later}, so this run's earlier period may have no success");
    Warning::new(WarningKind::LaterPeriod, found)
}
