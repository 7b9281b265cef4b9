//! Outcomes and periods.

use std::{
    future::pending,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use serde_json::Value;
use tokio::{task::JoinHandle, time::Instant};

use super::lab::{HERE, Net, millis, open_serving, secs, settle};
use crate::{Error, ErrorKind, Job, TicketBroker, period::Timing};

const DAY: Duration = Duration::from_hours(24);

/// A job whose period lasts for at least another minute, at any time of day.
fn minutely(broker: &TicketBroker) -> Job {
    broker.hold(["k"]).job().once_per(secs(60)).zone("UTC").scheduled_at(SystemTime::now() + secs(180))
}

fn start(job: Job) -> JoinHandle<Result<Result<(), ()>, Error>> {
    tokio::spawn(job.run(async |_| Ok(())))
}

#[test]
fn periods_match_the_vectors() {
    let all: Value =
        serde_json::from_str(include_str!("../../../../core/calendar/period/testdata/periods.json")).unwrap();
    let time = |text: &Value| text.as_str().unwrap().parse::<jiff::Timestamp>().unwrap();
    let period = |length, vector: &Value| {
        let (scheduled_at, zone) = (time(&vector["start"]).try_into().ok(), vector["zone"].as_str().map(Into::into));
        Timing { once_per: Some(length), scheduled_at, zone, ..Timing::default() }.period().unwrap().unwrap()
    };
    for vector in all["ends"].as_array().unwrap() {
        let length = secs(all["seconds"][vector["period"].as_str().unwrap()].as_u64().unwrap());
        assert_eq!(period(length, vector).end.unwrap() as i64, time(&vector["end"]).as_millisecond(), "{vector}");
    }
    for vector in all["zones"].as_array().unwrap() {
        assert_eq!(period(DAY, vector).zone, vector["text"]);
    }
}

#[tokio::test(start_paused = true)]
async fn only_ok_is_reported_as_a_success() {
    let (broker, _node, mut peer) = open_serving().await;
    let job = || broker.hold(["k"]).job().cooldown(secs(1));
    for (result, release) in [(Some(Ok(())), (1, 1000)), (Some(Err(())), (2, 0)), (None, (2, 0))] {
        let run = tokio::spawn(job().run(async move |_| result.expect("the work panics")));
        assert_eq!(peer.answer('A', "k", b'A').await.fields().job, 1);
        let fields = peer.answer('R', "k", b'R').await.fields();
        assert_eq!((fields.outcome, fields.cooldown), release);
        assert_eq!(run.await.ok().map(Result::unwrap), result);
    }
}

#[tokio::test(start_paused = true)]
async fn cancelled_work_is_interrupted() {
    let (broker, _node, mut peer) = open_serving().await;
    let job = || broker.hold(["k"]).job().cooldown(secs(1));
    let run = start(job().interrupted_if(|| true));
    peer.answer('A', "k", b'A').await;
    let fields = peer.answer('R', "k", b'R').await.fields();
    assert_eq!((fields.outcome, fields.cooldown), (6, 0));
    assert_eq!(run.await.unwrap().unwrap_err().kind(), ErrorKind::Interrupted);

    let run = tokio::spawn(job().run(|_| pending::<Result<(), ()>>()));
    peer.answer('A', "k", b'A').await;
    settle().await;
    run.abort();
    assert_eq!(peer.next('R', "k").await.fields().outcome, 6);
}

#[tokio::test(start_paused = true)]
async fn an_outcome_alone_needs_no_record() {
    let (broker, _node, mut peer) = open_serving().await;
    start(broker.hold(["k"]).job());
    assert_eq!(peer.answer('A', "k", b'A').await.fields().job, 0);
    assert_eq!(peer.next('R', "k").await.fields().outcome, 1);
}

#[tokio::test(start_paused = true)]
async fn all_attempts_have_the_same_period_until_it_is_done() {
    let (broker, mut node, mut peer) = open_serving().await;
    let run = start(minutely(&broker).overdue(400 * DAY));
    let first = peer.next('A', "k").await.fields();
    assert_eq!((first.period, first.zone, millis(first.overdue)), (60_000, "UTC +00:00/+00:00", 400 * DAY));
    drop(peer);
    let mut peer = node.leader("\n").await;
    let second = peer.answer('A', "k", b'D').await.fields();
    assert_eq!((second.start, second.period_end), (first.start, first.period_end));
    assert_eq!(run.await.unwrap().unwrap_err().kind(), ErrorKind::Done);
    peer.quiet(secs(60)).await;
}

#[tokio::test(start_paused = true)]
async fn the_end_of_the_period_ends_the_wait_and_is_not_held() {
    let (broker, _node, mut peer) = open_serving().await;
    let run = start(minutely(&broker));
    let asked = peer.answer('A', "k", b'Q').await;
    assert!((60_000..=240_000).contains(&asked.fields().wait));
    peer.quiet(millis(asked.fields().wait)).await;
    peer.send(b'T', &asked, 0).await;
    let err = run.await.unwrap().unwrap_err();
    assert!(err.kind() == ErrorKind::PeriodOver && err.is(ErrorKind::Timeout) && !err.is(ErrorKind::Held), "{err}");
}

#[tokio::test(start_paused = true)]
async fn a_run_after_its_period_tries_once() {
    let (broker, _node, mut peer) = open_serving().await;
    for (reply, kind) in [(b'T', Some(ErrorKind::PeriodOver)), (b'D', Some(ErrorKind::Done)), (b'A', None)] {
        let run = start(minutely(&broker).scheduled_at(SystemTime::now() - DAY));
        assert_eq!(peer.answer('A', "k", reply).await.fields().wait, 0);
        if kind.is_none() {
            peer.answer('R', "k", b'R').await;
        }
        assert_eq!(run.await.unwrap().err().map(|err| err.kind()), kind);
    }
}

#[tokio::test(start_paused = true)]
async fn an_unconfirmed_success_is_reported_and_retried() {
    let net = Net::default();
    let broker = net.builder(&[HERE]).connect().unwrap();
    let mut peer = net.node(HERE).leader("\n").await;
    let run = start(minutely(&broker));
    peer.answer('A', "k", b'A').await;
    drop(peer);
    let began = Instant::now();
    assert_eq!((run.await.unwrap().unwrap_err().kind(), began.elapsed().as_secs()), (ErrorKind::NotRecorded, 30));
    let mut node = net.node(HERE);
    assert_eq!(node.leader("\n").await.next('R', "k").await.fields().outcome, 1);
}

#[tokio::test(start_paused = true)]
async fn a_run_whose_work_never_starts_is_cancelled() {
    let (broker, _node, mut peer) = open_serving().await;
    start(broker.hold(["a", "b"]).try_once().job().overdue(DAY));
    let claim = peer.answer('A', "a", b'A').await.fields().claim;
    peer.answer('A', "b", b'T').await;
    assert_eq!(peer.next('C', "a").await.fields().claim, claim);
}

#[tokio::test(start_paused = true)]
async fn rejections_are_neither_retried_nor_held() {
    let (broker, _node, mut peer) = open_serving().await;
    for (code, kind) in [
        ("denied", ErrorKind::Denied),
        ("over_quota", ErrorKind::OverQuota),
        ("zone", ErrorKind::Zone),
        ("clock", ErrorKind::Clock),
        ("schedule", ErrorKind::Schedule),
        ("jobs_full", ErrorKind::JobsFull),
        ("no_takeover", ErrorKind::NoTakeover),
        ("dropped", ErrorKind::Dropped),
        ("in_memory", ErrorKind::Unsupported),
    ] {
        let run = start(minutely(&broker));
        peer.fail('A', "k", code).await;
        peer.quiet(secs(60)).await;
        let err = run.await.unwrap().unwrap_err();
        assert!(err.kind() == kind && !err.is(ErrorKind::Held) && err.to_string().ends_with("the advice"), "{err}");
    }
}

#[tokio::test(start_paused = true)]
async fn invalid_options_send_nothing() {
    let (broker, _node, mut peer) = open_serving().await;
    let hold = || broker.hold(["k"]);
    let lengths = [secs(0), millis(1500), secs(420), 2 * DAY, Duration::MAX];
    for (job, kind) in
        lengths.map(|length| (hold().job().once_per(length), ErrorKind::UnsupportedDuration)).into_iter().chain([
            (hold().job().overdue(401 * DAY), ErrorKind::UnsupportedDuration),
            (minutely(&broker).scheduled_at(UNIX_EPOCH - DAY), ErrorKind::Clock),
            (minutely(&broker).scheduled_at(UNIX_EPOCH + 4_000_000 * DAY), ErrorKind::Clock),
            (minutely(&broker).zone("Europe/Atlantis"), ErrorKind::Zone),
            (hold().job().scheduled_at(SystemTime::now()), ErrorKind::InvalidOptions),
            (broker.hold(["a", "b"]).job().once_per(DAY), ErrorKind::InvalidOptions),
            (hold().slots(0).job(), ErrorKind::InvalidOptions),
            (hold().note("n".repeat(257)).job(), ErrorKind::InvalidOptions),
            (hold().shared().job().once_per(DAY), ErrorKind::InvalidOptions),
            (hold().shared().job().cooldown(DAY), ErrorKind::InvalidOptions),
            (hold().slots(2).minimum(DAY).job(), ErrorKind::InvalidOptions),
            (minutely(&broker).schedule("@daily"), ErrorKind::InvalidOptions),
            (minutely(&broker).late_after(DAY), ErrorKind::InvalidOptions),
            (hold().job().again(), ErrorKind::InvalidOptions),
            (hold().job().schedule(""), ErrorKind::Schedule),
            (hold().job().schedule("@daily").late_after(secs(0)), ErrorKind::UnsupportedDuration),
        ])
    {
        let err = start(job).await.unwrap().unwrap_err();
        assert_eq!(err.kind(), kind, "{err}");
    }
    peer.quiet(secs(1)).await;
}
