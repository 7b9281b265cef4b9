//! When the call of a scheduler stops waiting. The table in clients/cases has its other rules.

use std::{
    sync::mpsc::{Sender, channel},
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use tokio::time::Instant;
use tracing::{Event, Level, Subscriber, subscriber::set_default};
use tracing_subscriber::{
    Layer,
    layer::{Context, SubscriberExt},
    registry,
};

use super::lab::{HERE, Net, open_serving, secs};
use crate::{
    Hold,
    cutoff::{shortest_gap, sparing_wait},
    wire::extension::Frame,
};

fn now() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_millis() as u64
}

/// Returns how long a job waits in vain.
async fn wait_of(hold: Hold, schedule: &str) -> Duration {
    let began = Instant::now();
    assert_eq!(hold.job().schedule(schedule).zone("UTC").run_or_skip(async |_| Ok::<_, String>(())).await, None);
    began.elapsed()
}

#[test]
fn the_shortest_gap_is_that_of_all_libraries() {
    let cases = std::fs::read("../../core/calendar/schedule/testdata/shortest_gaps.json").unwrap();
    for case in serde_json::from_slice::<Vec<serde_json::Value>>(&cases).unwrap() {
        assert_eq!(case["minutes"], shortest_gap(case["schedule"].as_str().unwrap()), "{case}");
    }
}

#[tokio::test(start_paused = true)]
async fn without_a_server_the_minutes_of_the_schedule_or_the_caller_limit_the_wait() {
    let broker = Net::default().builder(&[HERE]).connect().unwrap();
    // The call is up to 54 s after its minute, or 6 s before it.
    for (schedule, gap) in [("*/5 * * * *", 300), ("0 2 * * *", 3600)] {
        let waited = wait_of(broker.hold(["k"]), schedule).await.as_secs();
        assert!((gap - 55..=gap + 5).contains(&waited), "{schedule}: {waited} s");
    }
    assert_eq!(wait_of(broker.hold(["k"]).wait(secs(400)), "* * * * *").await.as_secs(), 400);
}

#[test]
fn an_assumed_tick_ends_the_grace_but_not_the_wait() {
    assert_eq!(sparing_wait(60_000, Some(58_000)), Some(60_000));
    assert_eq!(sparing_wait(60_000, Some(59_500)), Some(60_500));
    assert_eq!(sparing_wait(60_000, Some(400_000)), None);
}

#[tokio::test(start_paused = true)]
async fn a_named_tick_replaces_the_assumption_and_the_wait_ends_before_it() {
    for left in [600, 7200] {
        let (broker, node, mut peer) = open_serving().await;
        let period_end = now() + 1000 * left;
        let waiting = tokio::spawn(wait_of(broker.hold(["k"]), "@daily"));
        let asked = peer.next('A', "k").await;
        peer.frame(Frame { tick: now(), period_end, ..asked.reply(b'Q') }).await;
        drop((peer, node));
        let waited = waiting.await.unwrap();
        assert!(secs(left - 60) < waited && waited <= secs(left - 1), "{waited:?} of {left} s");
    }
}

#[tokio::test(start_paused = true)]
async fn the_default_lease_is_that_of_all_libraries_and_is_renewed_after_5_seconds() {
    let cases = std::fs::read("../testdata/default-leases.json").unwrap();
    for case in serde_json::from_slice::<Vec<serde_json::Value>>(&cases).unwrap() {
        let (broker, _node, mut peer) = open_serving().await;
        let job = match (case["schedule"].as_str(), case["period"].as_u64()) {
            (Some(schedule), _) => broker.hold(["k"]).job().schedule(schedule).zone("UTC"),
            (_, Some(period)) => broker.hold(["k"]).job().once_per(secs(period)).zone("UTC").again(),
            _ => broker.hold(["k"]).job().cooldown(secs(1)),
        };
        let run = tokio::spawn(job.run(|_| std::future::pending::<Result<(), ()>>()));
        assert_eq!(case["lease"], peer.answer('A', "k", b'A').await.fields().lease / 1000, "{case}");
        let granted = Instant::now();
        peer.next('K', "k").await;
        assert!(granted.elapsed() <= secs(5), "{case}");
        run.abort();
    }
}

#[tokio::test(start_paused = true)]
async fn a_success_is_reported_after_a_long_outage_without_prolonging_its_cooldown() {
    let net = Net::default();
    let mut node = net.node(HERE);
    let broker = net.builder(&[HERE]).connect().unwrap();
    let mut peer = node.leader("\n").await;
    let work = async |_| {
        tokio::time::sleep(secs(1)).await;
        Ok::<_, ()>(())
    };
    let run = tokio::spawn(broker.hold(["k"]).job().cooldown(secs(3600)).run(work));
    peer.answer('A', "k", b'A').await;
    drop((peer, node));
    assert!(run.await.unwrap().unwrap_err().is(crate::ErrorKind::NoCooldown));

    tokio::time::sleep(secs(600)).await;
    let mut node = net.node(HERE);
    let release = node.leader("\n").await.answer('R', "k", b'R').await.fields();
    assert_eq!((release.outcome, release.cooldown), (1, 50 * 60_000));
}

/// Sends the level of each event.
pub(super) struct Levels(pub(super) Sender<Level>);

impl<S: Subscriber> Layer<S> for Levels {
    fn on_event(&self, event: &Event<'_>, _: Context<'_, S>) {
        self.0.send(*event.metadata().level()).unwrap();
    }
}

/// The default filter of `tracing_subscriber` drops warnings.
#[tokio::test(start_paused = true)]
async fn a_job_that_never_runs_is_logged_as_an_error() {
    let (broker, _node, _peer) = open_serving().await;
    let (sender, levels) = channel();
    let _subscriber = set_default(registry().with(Levels(sender)));
    assert_eq!(broker.hold(["k"]).job().run_or_skip(async |_| Ok::<_, String>(())).await, None);
    assert!(levels.try_iter().any(|level| level == Level::ERROR));
}

#[tokio::test(start_paused = true)]
async fn a_guard_below_a_second_is_refused_unless_the_job_has_another() {
    let short = Duration::from_millis(60);
    let (broker, _server) = crate::testing::start();
    for (job, runs) in [
        (broker.hold(["a"]).job().cooldown(short), false),
        (broker.hold(["b"]).minimum(short).job(), false),
        (broker.hold(["c"]).minimum(short).job().cooldown(short), false),
        (broker.hold(["d"]).minimum(secs(1)).job().cooldown(short), true),
        (broker.hold(["e"]).job().cooldown(short).every_call(), true),
        (broker.hold(["f"]).job().cooldown(short).schedule("@daily").zone("UTC"), true),
    ] {
        let name = format!("{job:?}");
        assert_eq!(job.run_or_skip(async |_| Ok::<_, String>(())).await.is_some(), runs, "{name}");
    }
}
