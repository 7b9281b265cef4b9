//! When the call of a scheduler stops waiting (docs/libraries/schedulers.md). Times are Unix milliseconds.

use std::{collections::BTreeSet, future::pending, iter::StepBy, ops::RangeInclusive, time::Duration};

use tokio::time::sleep;

use crate::{
    clock::Moment,
    period::Period,
    terms::{SHORTEST_PERIOD_WAIT, Terms},
    wire::extension::millis,
};

/// The wait ends this long before the next tick, so that the call has returned when the scheduler fires again.
const MARGIN: Duration = Duration::from_secs(1);
/// A scheduler that fires this early means the next minute.
const EARLY: Duration = Duration::from_secs(6);
/// How often a waiting call looks whether a server has named the next tick.
const CHECK_TIME: Duration = Duration::from_secs(1);

const MINUTE: u64 = 60_000;
const LAST_MINUTE: u8 = 59;

/// Returns shortly before the next period begins, or never if that doesn't end the wait.
/// It takes the earliest possible tick until a server has named the next one, but that never shortens an explicit wait.
pub(crate) async fn reached(terms: &Terms, explicit_wait: Option<Duration>) {
    let Some(period) = terms.period.as_ref().filter(|period| terms.for_scheduler && !period.timing.again) else {
        return pending().await;
    };
    let called = Moment::now();
    let end_of_wait = explicit_wait.map(|wait| period.called_at.saturating_add(millis(wait)));
    let assumed = assumed_end(period).and_then(|end| sparing_wait(end, end_of_wait));
    loop {
        let named = Some(terms.answer().period_end).filter(|end| *end != 0);
        let end = period.end.or(named).or(assumed);
        let wait = end.map(|end| end.saturating_sub(period.called_at + millis(MARGIN))).map(Duration::from_millis);
        // A call with less time tries once, like any other.
        let left = wait.filter(|wait| *wait >= SHORTEST_PERIOD_WAIT).map(|wait| called.after(wait).remaining());
        if left == Some(Duration::ZERO) {
            return;
        }
        sleep(left.unwrap_or(CHECK_TIME).min(CHECK_TIME)).await;
    }
}

/// Adapts an assumed tick so that it ends only the grace of an explicit wait. A longer wait cancels the assumption.
pub(crate) fn sparing_wait(tick: u64, end_of_wait: Option<u64>) -> Option<u64> {
    match end_of_wait {
        None => Some(tick),
        Some(end) if end < tick => Some(tick.max(end + millis(MARGIN))),
        Some(_) => None,
    }
}

/// Returns the earliest time at which the schedule can have its next tick, if the call is for this minute's.
fn assumed_end(period: &Period) -> Option<u64> {
    let gap = shortest_gap(period.timing.schedule.as_deref()?);
    let this_minute = (period.called_at + millis(EARLY)) / MINUTE;
    Some((this_minute + u64::from(gap)) * MINUTE)
}

/// Returns the least time between two runs, as far as the library can tell without a server.
pub(crate) fn interval(period: &Period) -> Duration {
    let gap = period.timing.schedule.as_deref().map(|schedule| Duration::from_mins(shortest_gap(schedule).into()));
    gap.or(period.timing.once_per).unwrap_or_default()
}

/// Returns the fewest minutes between two ticks, as far as the first field tells: 1 to 60.
pub(crate) fn shortest_gap(schedule: &str) -> u8 {
    let minutes = minutes_of(schedule).unwrap_or_default();
    let in_next_hour = minutes.first().map(|first| first + 60);
    let following = minutes.iter().copied().skip(1).chain(in_next_hour);
    following.zip(&minutes).map(|(next, minute)| next - minute).min().unwrap_or(1)
}

/// Returns `None` for a text that it can't read. Only the server decides whether a schedule is valid.
fn minutes_of(schedule: &str) -> Option<BTreeSet<u8>> {
    let mut minutes = BTreeSet::new();
    for part in schedule.split(';') {
        let field = part.split_whitespace().next()?;
        let field = if field.starts_with('@') { "0" } else { field };
        for item in field.split(',') {
            minutes.extend(minutes_of_item(item)?);
        }
    }
    Some(minutes)
}

fn minutes_of_item(item: &str) -> Option<StepBy<RangeInclusive<u8>>> {
    let (span, step) = item.split_once('/').unwrap_or((item, "1"));
    let (low, high) = match span.split_once('-') {
        Some((low, high)) => (low.parse().ok()?, high.parse().ok()?),
        None if span == "*" || span == "?" => (0, LAST_MINUTE),
        None if item.contains('/') => (span.parse().ok()?, LAST_MINUTE),
        None => (span.parse().ok()?, span.parse().ok()?),
    };
    let step = step.parse().ok().filter(|step| *step >= 1)?;
    (high <= LAST_MINUTE).then(|| (low..=high).step_by(step))
}
