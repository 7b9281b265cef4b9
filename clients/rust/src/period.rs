//! Divides a local calendar into the periods of a job, by the rules of the Go package internal/period.

use std::{
    env,
    path::Path,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use jiff::{Timestamp, civil::date, tz::TimeZone};

use crate::{
    Error, ErrorKind,
    clock::Moment,
    wire::extension::{Frame, millis},
};

// Lengths and Unix times, in seconds.
const HOUR: i64 = 3600;
const DAY: i64 = 24 * HOUR;
const WEEK: i64 = 7 * DAY;
const MONDAY: i64 = -3 * DAY;
/// The start of the year 2100 in Unix milliseconds. The times of the wire end soon after.
const MAX_START: u64 = 4_102_444_800_000;
/// The longest name of a zone in bytes. With the offsets, it fits the wire.
const MAX_NAME: usize = 80;

/// The period of one run. Times are Unix milliseconds.
#[derive(Clone)]
pub(crate) struct Period {
    length: Duration,
    start: u64,
    pub end: u64,
    pub zone: String,
    over: Moment,
}

impl Period {
    /// Returns the period that contains `start`, in the zone with this name or in that of the machine.
    pub fn new(length: Duration, start: SystemTime, zone: Option<&str>) -> Result<Self, Error> {
        let step = i64::try_from(length.as_secs()).unwrap_or(0);
        if length.subsec_nanos() != 0 || step == 0 || step != WEEK && DAY % step != 0 {
            let why = format!("the period must be a week, or whole seconds that divide a day, not {length:?}");
            return Err(Error::new(ErrorKind::UnsupportedDuration, why));
        }
        let start = unix_millis(start);
        if !(1..MAX_START).contains(&start) {
            return Err(Error::new(ErrorKind::Clock, "the run must start between the years 1970 and 2100"));
        }
        let calendar = Calendar::load(zone)?;
        let second = (start / 1000) as i64;
        let end = 1000 * calendar.end(step, second) as u64;
        let left = Duration::from_millis(end.saturating_sub(unix_millis(SystemTime::now())));
        Ok(Self { length, start, end, zone: calendar.describe(second), over: Moment::now().after(left) })
    }

    /// The time until the end, or 0.
    pub fn remaining(&self) -> Duration {
        self.over.remaining()
    }

    pub fn attach<'a>(&'a self, acquire: &mut Frame<'a>) {
        (acquire.period, acquire.start, acquire.period_end) = (millis(self.length), self.start, self.end);
        (acquire.zone, acquire.clock) = (&self.zone, unix_millis(SystemTime::now()));
    }
}

/// Returns 0 for a time that doesn't fit.
fn unix_millis(time: SystemTime) -> u64 {
    time.duration_since(UNIX_EPOCH).unwrap_or_default().as_millis().try_into().unwrap_or(0)
}

fn timestamp(second: i64) -> Timestamp {
    Timestamp::from_second(second).expect("the start was checked")
}

struct Calendar(TimeZone);

impl Calendar {
    fn load(name: Option<&str>) -> Result<Self, Error> {
        let zone = match name {
            Some(name) => TimeZone::get(name),
            None => TimeZone::try_system().or_else(|err| {
                let unset = cfg!(unix) && env::var_os("TZ").is_none() && !Path::new("/etc/localtime").exists();
                if unset { Ok(TimeZone::UTC) } else { Err(err) }
            }),
        };
        zone.map(Self).map_err(|err| {
            let advice = "use a name such as Europe/Berlin, and install the time zone database (tzdata)";
            Error::new(ErrorKind::Zone, format!("unknown time zone: {err}; {advice}"))
        })
    }

    fn offset(&self, second: i64) -> i64 {
        self.0.to_offset(timestamp(second)).seconds().into()
    }

    /// The first second after `from` with another offset. There must be one.
    fn change(&self, from: i64) -> i64 {
        let mut transitions = self.0.following(timestamp(from)).map(|transition| transition.timestamp().as_second());
        transitions.find(|&at| self.offset(at) != self.offset(from)).expect("the offset changes")
    }

    /// When the clock is set back, periods of up to an hour repeat with it. A longer period ends only when the
    /// clock reaches its end for the first time.
    fn end(&self, step: i64, now: i64) -> i64 {
        let repeats = step <= HOUR;
        let (before, offset) = (self.offset(now - DAY), self.offset(now));
        let mut wall = now + offset;
        if !repeats && before > offset {
            wall = wall.max(self.change(now - DAY) - 1 + before); // the latest that the clock has shown
        }
        let end = wall - (wall - MONDAY).rem_euclid(step) + step - offset;
        match self.offset(end) - offset {
            shift if !repeats && shift != 0 => (end - shift).max(self.change(now)),
            shift if shift % step != 0 => self.change(now),
            _ => end,
        }
    }

    /// The zone as the wire has it, such as `Europe/Berlin +01:00/+02:00`.
    fn describe(&self, now: i64) -> String {
        let year = TimeZone::UTC.to_datetime(timestamp(now)).year();
        let offsets = [1, 7].map(|month| self.offset(date(year, month, 1).duration_since(date(1970, 1, 1)).as_secs()));
        let mut name = self.0.iana_name().unwrap_or_default();
        // Mounting a host's /etc/localtime into a container replaces the link's target, usually Etc/UTC.
        let utc = ["UTC", "UCT", "GMT", "Universal", "Zulu"].contains(&name.trim_start_matches("Etc/"));
        if name.len() > MAX_NAME || utc && offsets != [0, 0] {
            name = "";
        }
        let [january, july] = offsets.map(|offset| {
            format!("{}{:02}:{:02}", if offset < 0 { '-' } else { '+' }, offset.abs() / HOUR, offset.abs() / 60 % 60)
        });
        format!("{name} {january}/{july}")
    }
}
