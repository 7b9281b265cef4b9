//! The period of one run, and what the server says about it. Times are Unix milliseconds.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use crate::{
    Error, ErrorKind,
    calendar::{Calendar, check_length},
    clock::Moment,
    wire::extension::{Frame, MAX_LATE_AFTER, MAX_SCHEDULE, millis},
};

/// The start of the year 2100. The times of the wire end soon after.
const MAX_START: u64 = 4_102_444_800_000;

/// The options of a job that choose its period.
#[derive(Clone, Debug, Default)]
pub(crate) struct Timing {
    pub once_per: Option<Duration>,
    pub schedule: Option<String>,
    pub late_after: Option<Duration>,
    pub scheduled_at: Option<SystemTime>,
    pub zone: Option<String>,
    pub again: bool,
}

impl Timing {
    /// Returns the period of a run that starts now, or `None` if the job has no periods.
    pub fn period(self) -> Result<Option<Period>, Error> {
        self.check()?;
        if !self.is_periodic() {
            return Ok(None);
        }
        let step = self.once_per.map(check_length).transpose()?;
        let called_at = unix_millis(SystemTime::now());
        let start = self.scheduled_at.map_or(called_at, unix_millis);
        if !(1..MAX_START).contains(&start) {
            return Err(Error::new(ErrorKind::Clock, "the run must start between the years 1970 and 2100"));
        }
        let second = (start / 1000) as i64;
        let calendar = match step {
            Some(_) => Calendar::load(self.zone.as_deref())?,
            None => Calendar::of_schedule(self.zone.as_deref(), second)?,
        };
        let end = step.map(|step| 1000 * calendar.end(step, second) as u64);
        let zone = calendar.describe(second);
        Ok(Some(Period { timing: self, called_at, start, end, zone, calendar, over: end.map(moment_of) }))
    }

    pub fn is_periodic(&self) -> bool {
        self.once_per.is_some() || self.schedule.is_some()
    }

    fn check(&self) -> Result<(), Error> {
        let invalid = |why| Err(Error::new(ErrorKind::InvalidOptions, why));
        let needs_period = self.scheduled_at.is_some() || self.zone.is_some() || self.again;
        if self.once_per.is_some() && self.schedule.is_some() {
            invalid("use either schedule or once_per")
        } else if needs_period && !self.is_periodic() {
            invalid("scheduled_at, zone and again need schedule or once_per")
        } else if self.late_after.is_some() && self.schedule.is_none() {
            invalid("late_after needs schedule")
        } else if self.late_after.is_some_and(|time| time.is_zero() || time > MAX_LATE_AFTER) {
            Err(Error::new(ErrorKind::UnsupportedDuration, "late_after must be more than 0, and at most 365 days"))
        } else if self.schedule.as_ref().is_some_and(|text| text.is_empty() || text.len() > MAX_SCHEDULE) {
            Err(Error::new(ErrorKind::Schedule, "it must have 1 to 256 bytes"))
        } else {
            Ok(())
        }
    }
}

/// The period of one run.
#[derive(Clone)]
pub(crate) struct Period {
    pub timing: Timing,
    pub called_at: u64,
    pub start: u64,
    /// `None` with a schedule, because only the server knows the next tick.
    pub end: Option<u64>,
    pub zone: String,
    pub calendar: Calendar,
    pub over: Option<Moment>,
}

impl Period {
    pub fn attach<'a>(&'a self, acquire: &mut Frame<'a>) {
        let timing = &self.timing;
        (acquire.start, acquire.zone, acquire.clock) = (self.start, &self.zone, unix_millis(SystemTime::now()));
        (acquire.period, acquire.period_end) = (timing.once_per.map_or(0, millis), self.end.unwrap_or(0));
        acquire.schedule = timing.schedule.as_deref().unwrap_or_default();
        acquire.late_after = timing.late_after.map_or(0, millis);
        (acquire.scheduled, acquire.again) = (timing.scheduled_at.is_some().into(), timing.again.into());
    }

    pub fn start_second(&self) -> i64 {
        (self.start / 1000) as i64
    }
}

/// What the latest reply to a run has said about its job (docs/internals/PROTOCOL.md, "What a run learns").
#[derive(Clone, Default)]
pub(crate) struct JobAnswer {
    pub tick: u64,
    pub period_end: u64,
    /// With a schedule: the next tick.
    pub over: Option<Moment>,
    pub succeeded_at: u64,
    pub succeeded_by: String,
    pub succeeded_for: u64,
    pub expected: bool,
    pub other_period: Duration,
    pub other_schedule: String,
    pub other_zone: String,
    pub other_holder: String,
    pub conflict: bool,
    pub succeeded_again: bool,
}

impl JobAnswer {
    pub fn new(reply: &Frame<'_>) -> Self {
        Self {
            tick: reply.tick,
            period_end: reply.period_end,
            over: (reply.tick != 0).then(|| moment_of(reply.period_end.min(MAX_START))),
            succeeded_at: reply.succeeded_at,
            succeeded_by: reply.succeeded_by.into(),
            succeeded_for: reply.succeeded_for,
            expected: reply.expected != 0,
            other_period: Duration::from_millis(reply.other_period),
            other_schedule: reply.other_schedule.into(),
            other_zone: reply.other_zone.split(' ').next().unwrap_or_default().into(),
            other_holder: reply.other_holder.into(),
            conflict: reply.conflict != 0,
            succeeded_again: reply.succeeded_again != 0,
        }
    }
}

/// Returns the moment at which this machine's clock shows a time, or now if that has passed.
fn moment_of(time: u64) -> Moment {
    Moment::now().after(Duration::from_millis(time.saturating_sub(unix_millis(SystemTime::now()))))
}

/// Returns 0 for a time that doesn't fit.
fn unix_millis(time: SystemTime) -> u64 {
    time.duration_since(UNIX_EPOCH).unwrap_or_default().as_millis().try_into().unwrap_or(0)
}
