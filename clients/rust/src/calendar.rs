//! Time zones and their periods, by the rules of the Go package core/calendar/period. Times are Unix seconds.

use std::{env, fs, path::Path, time::Duration};

use jiff::{Timestamp, civil::date, tz::TimeZone};

use crate::{Error, ErrorKind};

const HOUR: i64 = 3600;
const DAY: i64 = 24 * HOUR;
const WEEK: i64 = 7 * DAY;
const MONDAY: i64 = -3 * DAY;
/// The longest name of a zone in bytes. With the offsets, it fits the wire.
const MAX_NAME: usize = 80;
/// Where Debian and its relatives keep the name of the machine's zone.
const SYSTEM_ZONE_NAME: &str = "/etc/timezone";

/// Returns the length of a period in seconds.
pub(crate) fn check_length(length: Duration) -> Result<i64, Error> {
    let step = i64::try_from(length.as_secs()).unwrap_or(0);
    if length.subsec_nanos() != 0 || step == 0 || step != WEEK && DAY % step != 0 {
        let why = format!("the period must be a week, or whole seconds that divide a day, not {length:?}");
        return Err(Error::new(ErrorKind::UnsupportedDuration, why));
    }
    Ok(step)
}

/// The name in `CRON_TZ`, if there is one.
pub(crate) fn cron_tz() -> Option<String> {
    let value = env::var_os("CRON_TZ")?;
    let name = value.to_string_lossy().trim_start_matches(':').to_owned();
    (!name.is_empty()).then_some(name)
}

fn timestamp(second: i64) -> Timestamp {
    Timestamp::from_second(second).expect("the start was checked")
}

#[derive(Clone)]
pub(crate) struct Calendar(TimeZone);

impl Calendar {
    /// Returns the zone with this name, or that of the machine.
    pub fn load(name: Option<&str>) -> Result<Self, Error> {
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
    pub fn end(&self, step: i64, now: i64) -> i64 {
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

    /// Returns the zone of a schedule: the chosen one, that in `CRON_TZ`, or the machine's. The server finds the
    /// ticks, so the result has a name.
    pub fn of_schedule(chosen: Option<&str>, now: i64) -> Result<Self, Error> {
        let name = chosen.map(str::to_owned).or_else(cron_tz);
        let calendar = Self::load(name.as_deref())?;
        if !calendar.name(now).is_empty() {
            return Ok(calendar);
        }
        let recorded = fs::read_to_string(SYSTEM_ZONE_NAME).unwrap_or_default();
        let candidates = [Self::load(Some(recorded.trim())).ok(), Some(Self(TimeZone::UTC))];
        let fits = |other: &Self| !other.name(now).is_empty() && other.is_like(&calendar, now);
        candidates.into_iter().flatten().find(fits).ok_or_else(|| {
            Error::new(
                ErrorKind::Zone,
                "cannot find the name of the time zone: a schedule needs one, such as Europe/Berlin",
            )
        })
    }

    /// Reports whether two zones have the same offsets in winter and summer.
    pub fn is_like(&self, other: &Self, now: i64) -> bool {
        self.offsets(now) == other.offsets(now)
    }

    /// The offsets on 1 January and 1 July.
    fn offsets(&self, now: i64) -> [i64; 2] {
        let year = TimeZone::UTC.to_datetime(timestamp(now)).year();
        [1, 7].map(|month| self.offset(date(year, month, 1).duration_since(date(1970, 1, 1)).as_secs()))
    }

    /// The name, which is empty if it is unknown.
    pub fn name(&self, now: i64) -> &str {
        let name = self.0.iana_name().unwrap_or_default();
        // Mounting a host's /etc/localtime into a container replaces the link's target, usually Etc/UTC.
        let utc = ["UTC", "UCT", "GMT", "Universal", "Zulu"].contains(&name.trim_start_matches("Etc/"));
        let wrong = utc && self.offsets(now) != [0, 0];
        if wrong || name.len() > MAX_NAME { "" } else { name }
    }

    /// The zone as the wire has it, such as `Europe/Berlin +01:00/+02:00`.
    pub fn describe(&self, now: i64) -> String {
        let [january, july] = self.offsets(now).map(|offset| {
            format!("{}{:02}:{:02}", if offset < 0 { '-' } else { '+' }, offset.abs() / HOUR, offset.abs() / 60 % 60)
        });
        format!("{} {january}/{july}", self.name(now))
    }

    /// Formats Unix milliseconds as RFC 3339.
    pub fn format(&self, unix_millis: u64) -> String {
        from_wire(unix_millis).to_zoned_datetime(self.0.clone()).strftime("%Y-%m-%dT%H:%M:%S%:z").to_string()
    }
}

/// Converts Unix milliseconds from a server, which may be out of range.
fn from_wire(unix_millis: u64) -> Timestamp {
    let in_range = i64::try_from(unix_millis).ok().and_then(|millis| Timestamp::from_millisecond(millis).ok());
    in_range.unwrap_or(Timestamp::MAX)
}
