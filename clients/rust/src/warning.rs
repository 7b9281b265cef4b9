//! Settings that can make a job miss a run.

use std::{fmt, time::Duration};

use crate::{
    calendar::{Calendar, cron_tz},
    period::{JobAnswer, Period},
    terms::Terms,
};

/// Why a job may not run as its author expects.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum WarningKind {
    /// The key is, or was, also used with a different period or schedule. If two jobs share a key, the success of one
    /// can make the other skip a run.
    OtherPeriod,
    /// A run was skipped because the job has already succeeded for a later period, or because a run with `again` has
    /// completed this period.
    LaterPeriod,
    /// A run with `once_per` was skipped moments before the next period, for which it was probably meant.
    EarlyStart,
    /// A skipped run started more than `late_after` after its scheduled time.
    OffSchedule,
    /// The hosts that run a job disagree about its schedule or time zone.
    Conflict,
    /// `once_per` doesn't follow the zone in `CRON_TZ`.
    CronTz,
    /// `overdue` isn't longer than the job's period, so the job can become overdue even if every run is on time.
    ShortOverdue,
    /// Never reported. It exists so that older programs still compile.
    OverdueKept,
    /// Never reported. It exists so that older programs still compile.
    IgnoredOption,
}

/// Something that can make a job miss a run. Its text says what was found, and what to do.
#[derive(Clone, Debug)]
pub struct Warning {
    kind: WarningKind,
    found: String,
}

impl Warning {
    pub(crate) fn new(kind: WarningKind, found: impl Into<String>) -> Self {
        Self { kind, found: found.into() }
    }

    /// The kind of the warning.
    pub fn kind(&self) -> WarningKind {
        self.kind
    }
}

impl fmt::Display for Warning {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let cure = match self.kind {
            WarningKind::OtherPeriod => "give each job its own key",
            WarningKind::LaterPeriod => "to make up for a missed period, use again",
            WarningKind::EarlyStart => "use schedule, which accepts an early start",
            WarningKind::OffSchedule => "check schedule and zone, or raise late_after",
            WarningKind::Conflict => "use the same schedule and zone on all machines",
            WarningKind::CronTz => "use schedule, or set zone",
            WarningKind::ShortOverdue => "use a longer overdue, or schedule without overdue",
            WarningKind::OverdueKept | WarningKind::IgnoredOption => return f.write_str(&self.found),
        };
        write!(f, "{}; {cure}", self.found)
    }
}

/// Reports what is doubtful about a job, once its wait has ended. `skipped` leaves out what the `Skip` says.
pub(crate) fn report(terms: &Terms, skipped: bool, key: &str, on_warning: impl Fn(&Warning)) {
    let Some(period) = &terms.period else {
        return;
    };
    let answer = terms.answer().clone();
    let found = [
        ignored_cron_tz(period),
        short_overdue(terms.overdue, period, &answer),
        conflict(period, &answer),
        other_period(period, &answer).filter(|_| !skipped),
    ];
    for warning in found.iter().flatten() {
        tracing::warn!(key, reason = %warning, "job may miss a run");
        on_warning(warning);
    }
}

fn ignored_cron_tz(period: &Period) -> Option<Warning> {
    if period.timing.once_per.is_none() || period.timing.zone.is_some() {
        return None;
    }
    let name = cron_tz()?;
    if Calendar::load(Some(&name)).is_ok_and(|named| named.is_like(&period.calendar, period.start_second())) {
        return None;
    }
    let found = format!("the periods don't follow CRON_TZ={name:?}, but the time zone {}", period.zone.trim());
    Some(Warning::new(WarningKind::CronTz, found))
}

fn short_overdue(overdue: Duration, period: &Period, answer: &JobAnswer) -> Option<Warning> {
    let gap = Duration::from_millis(answer.period_end.saturating_sub(answer.tick));
    let length = period.timing.once_per.unwrap_or(gap);
    if overdue.is_zero() || overdue > length {
        return None;
    }
    let found = format!("the job is overdue after {overdue:?}, but succeeds only once in {length:?}");
    Some(Warning::new(WarningKind::ShortOverdue, found))
}

fn conflict(period: &Period, answer: &JobAnswer) -> Option<Warning> {
    let schedule = period.timing.schedule.as_ref().filter(|_| answer.conflict)?;
    let zone = period.calendar.name(period.start_second());
    let JobAnswer { other_holder, other_schedule, other_zone, .. } = answer;
    let found = format!(
        "schedules in conflict: this run has {schedule:?} in {zone:?}, but {other_holder:?} has {other_schedule:?} in {other_zone:?}"
    );
    Some(Warning::new(WarningKind::Conflict, found))
}

/// Warns a run with `once_per`, and a repeat. A new schedule replaces the old one without a loss, so it gets no warning.
pub(crate) fn other_period(period: &Period, answer: &JobAnswer) -> Option<Warning> {
    let JobAnswer { other_schedule, other_zone, .. } = answer;
    if period.timing.again && period.timing.schedule.is_some() && !other_schedule.is_empty() {
        let found = format!(
            "this repeat completes no tick, because the job has the schedule {other_schedule:?} in {other_zone:?}"
        );
        return Some(Warning::new(WarningKind::OtherPeriod, found));
    }
    let length = period.timing.once_per?;
    let other = if !answer.other_schedule.is_empty() {
        format!("{:?} uses the key with the schedule {:?}", answer.other_holder, answer.other_schedule)
    } else if !answer.other_period.is_zero() {
        format!("the key was last used with the period {:?}", answer.other_period)
    } else {
        return None;
    };
    Some(Warning::new(WarningKind::OtherPeriod, format!("this run has the period {length:?}, while {other}")))
}
