//! Schedules, warnings and skipped runs.

use std::{
    env,
    process::Command,
    sync::{Arc, Mutex},
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use tokio::time::Instant;

use super::lab::{Peer, millis, open_serving, secs, start};
use crate::{Error, ErrorKind, Job, TicketBroker, WarningKind, period::Timing, wire::extension::Frame};

/// Lengths, and a midnight in UTC, in milliseconds.
const HOUR: u64 = 3_600_000;
const DAY: u64 = 24 * HOUR;
const MIDNIGHT: u64 = 20_000 * DAY;

fn nightly(broker: &TicketBroker) -> Job {
    broker.hold(["k"]).job().schedule("0 0 * * *").zone("UTC")
}

fn daily(broker: &TicketBroker) -> Job {
    broker.hold(["k"]).job().once_per(millis(DAY)).zone("UTC")
}

fn at(job: Job, after_midnight: u64) -> Job {
    job.scheduled_at(UNIX_EPOCH + millis(MIDNIGHT + after_midnight))
}

fn now() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_millis() as u64
}

/// Runs a job whose acquire gets this reply. Returns the acquire, the error and the warnings.
async fn exchange(peer: &mut Peer, job: Job, reply: Frame<'_>) -> (Frame<'static>, Option<Error>, Vec<WarningKind>) {
    let warnings = Arc::new(Mutex::new(Vec::new()));
    let seen = warnings.clone();
    let job = job.on_warning(move |warning| seen.lock().unwrap().push(warning.kind()));
    let run = tokio::spawn(job.run(async |_| Ok::<(), ()>(())));
    let asked = peer.next('A', "k").await;
    peer.frame(Frame { id: asked.owner, key: "k", token: 7, ..reply }).await;
    if reply.kind == b'A' {
        peer.answer('R', "k", b'R').await;
    }
    let err = run.await.unwrap().err();
    (asked.fields(), err, warnings.lock().unwrap().clone())
}

fn reply(kind: u8) -> Frame<'static> {
    Frame { kind, ..Frame::default() }
}

#[tokio::test(start_paused = true)]
async fn a_schedule_is_sent_with_the_name_of_its_zone() {
    let (broker, _node, mut peer) = open_serving().await;
    let job = nightly(&broker).zone("Europe/Berlin").late_after(secs(600)).overdue(Duration::ZERO);
    let (sent, err, warnings) = exchange(&mut peer, job, reply(b'A')).await;
    assert_eq!((sent.schedule, sent.zone, sent.late_after), ("0 0 * * *", "Europe/Berlin +01:00/+02:00", 600_000));
    assert_eq!((sent.period, sent.period_end, sent.scheduled, sent.again, sent.no_overdue), (0, 0, 0, 0, 1));
    assert!(err.is_none() && warnings.is_empty(), "{err:?} {warnings:?}");
}

#[tokio::test(start_paused = true)]
async fn again_waits_although_its_period_is_over() {
    let (broker, _node, mut peer) = open_serving().await;
    for job in [nightly(&broker), daily(&broker)] {
        let (sent, ..) = exchange(&mut peer, at(job, 0).again(), reply(b'A')).await;
        assert_eq!((sent.start, sent.scheduled, sent.again), (MIDNIGHT, 1, 1));
        assert!(sent.wait > DAY);
    }
}

#[tokio::test(start_paused = true)]
async fn the_next_tick_ends_the_wait_and_is_not_held() {
    let (broker, node, mut peer) = open_serving().await;
    let over = Frame { tick: MIDNIGHT, period_end: MIDNIGHT + DAY, ..reply(b'T') };
    let err = exchange(&mut peer, at(nightly(&broker), 0), over).await.1.unwrap();
    assert!(err.kind() == ErrorKind::PeriodOver && !err.is(ErrorKind::Held), "{err}");

    let began = Instant::now();
    let run = tokio::spawn(nightly(&broker).run(async |_| Ok::<(), ()>(())));
    let asked = peer.next('A', "k").await;
    peer.frame(Frame { tick: now(), period_end: now() + HOUR, ..asked.reply(b'Q') }).await;
    drop((peer, node));
    assert_eq!(run.await.unwrap().unwrap_err().kind(), ErrorKind::PeriodOver);
    assert!((3500..3610).contains(&began.elapsed().as_secs()));
}

#[tokio::test(start_paused = true)]
async fn work_does_not_start_after_an_outage_has_outlasted_its_period() {
    let (broker, _node, mut peer) = open_serving().await;
    // Only the clock of the timers is fake, so the test dates the call back.
    for (called_before_end, starts) in [(HOUR, false), (0, true)] {
        let end = now() - 1000;
        let mut hold = broker.hold(["k"]);
        let mut period = Timing { schedule: Some("@hourly".into()), zone: Some("UTC".into()), ..Timing::default() }
            .period()
            .unwrap()
            .unwrap();
        period.called_at = end - called_before_end;
        hold.terms.period = Some(period);

        let run = start(hold);
        let asked = peer.next('A', "k").await;
        peer.frame(Frame { token: 7, tick: end - HOUR, period_end: end, ..asked.reply(b'A') }).await;
        peer.answer(if starts { 'R' } else { 'C' }, "k", b'R').await;
        assert_eq!(run.await.unwrap().err().map(|err| err.kind()), (!starts).then_some(ErrorKind::PeriodOver));
    }
}

#[tokio::test(start_paused = true)]
async fn a_skip_has_a_doubt_unless_it_is_certainly_intended() {
    use WarningKind::{EarlyStart, LaterPeriod, OffSchedule, OtherPeriod};
    let (broker, _node, mut peer) = open_serving().await;
    let skip = Frame { period_end: MIDNIGHT + DAY, ..reply(b'D') };
    let done = Frame { succeeded_at: MIDNIGHT + 1, succeeded_by: "web-1", succeeded_for: MIDNIGHT, ..skip };
    let tick = Frame { tick: MIDNIGHT, ..done };
    for (job, reply, doubt) in [
        (at(nightly(&broker), 0), Frame { expected: 1, ..tick }, None),
        (at(nightly(&broker), 0), tick, Some(OtherPeriod)),
        (at(nightly(&broker), HOUR), tick, Some(OffSchedule)),
        (at(nightly(&broker), 0), Frame { succeeded_for: MIDNIGHT + DAY, ..tick }, Some(LaterPeriod)),
        (at(nightly(&broker), 0), Frame { succeeded_again: 1, ..tick }, Some(LaterPeriod)),
        (at(daily(&broker), HOUR), Frame { expected: 1, ..done }, None),
        (at(daily(&broker), DAY - 1000), Frame { expected: 1, ..done }, Some(EarlyStart)),
        (at(daily(&broker), 0), Frame { other_period: HOUR, ..done }, Some(OtherPeriod)),
        (at(daily(&broker), 0), Frame { period_end: MIDNIGHT + HOUR, ..done }, Some(OtherPeriod)),
    ] {
        let (_, err, warnings) = exchange(&mut peer, job, reply).await;
        let err = err.unwrap();
        let skip = err.skip().unwrap();
        assert_eq!((skip.doubt.as_ref().map(|doubt| doubt.kind()), &*skip.succeeded_by), (doubt, reply.succeeded_by));
        assert!(warnings.is_empty() && err.to_string().contains(reply.succeeded_by), "{err} {warnings:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn misleading_settings_get_a_warning() {
    let (broker, _node, mut peer) = open_serving().await;
    let changed = Frame { other_schedule: "@hourly", other_zone: "UTC", other_holder: "web-2", ..reply(b'A') };
    for (job, reply, want) in [
        (nightly(&broker), changed, &[][..]),
        (nightly(&broker), Frame { conflict: 1, ..changed }, &[WarningKind::Conflict]),
        (nightly(&broker), Frame { kind: b'D', conflict: 1, ..changed }, &[WarningKind::Conflict]),
        (daily(&broker), changed, &[WarningKind::OtherPeriod]),
        (daily(&broker).overdue(millis(DAY)), reply(b'A'), &[WarningKind::ShortOverdue]),
        (daily(&broker).overdue(millis(DAY + HOUR)), reply(b'A'), &[]),
    ] {
        assert_eq!(exchange(&mut peer, job, reply).await.2, want);
    }
}

/// The variable would change other tests, so this one repeats itself in a process of its own.
#[tokio::test(start_paused = true)]
async fn only_a_schedule_follows_cron_tz() {
    const ZONE: &str = "Pacific/Chatham";
    if env::var("CRON_TZ").as_deref() != Ok(ZONE) {
        let mut test = Command::new(env::current_exe().unwrap());
        let output = test.arg("only_a_schedule_follows_cron_tz").env("CRON_TZ", ZONE).output().unwrap();
        let text = String::from_utf8_lossy(&output.stdout);
        return assert!(text.contains("1 passed"), "{text}");
    }
    let (broker, _node, mut peer) = open_serving().await;
    let job = || broker.hold(["k"]).job();
    for (job, follows, want) in [
        (job().schedule("@daily"), true, &[][..]),
        (nightly(&broker), false, &[]),
        (job().once_per(millis(DAY)), false, &[WarningKind::CronTz]),
        (daily(&broker), false, &[]),
    ] {
        let (sent, _, warnings) = exchange(&mut peer, job, reply(b'A')).await;
        assert_eq!((sent.zone.starts_with(ZONE), &*warnings), (follows, want));
    }
}
