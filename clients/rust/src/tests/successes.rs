//! A success that reaches the server late, and how long `close` waits for one.

use std::{future::pending, sync::mpsc::channel};

use tokio::{
    task::JoinHandle,
    time::{Instant, sleep, timeout},
};
use tracing::{Level, subscriber::set_default};
use tracing_subscriber::{layer::SubscriberExt, registry};

use super::{
    lab::{HERE, Net, Peer, open_serving, secs, settle},
    scheduler::Levels,
};
use crate::{Error, ErrorKind, Job, TicketBroker, clock::tests::SLEPT, wire::extension::Frame};

type Run = JoinHandle<Result<Result<(), ()>, Error>>;

fn job(broker: &TicketBroker) -> Job {
    broker.hold(["k"]).lease(secs(120)).job()
}

/// Starts a job whose server goes down right after the grant.
async fn run_into_outage(options: fn(Job) -> Job, result: Result<(), ()>) -> (Net, TicketBroker, Run) {
    let net = Net::default();
    let broker = net.builder(&[HERE]).connect().unwrap();
    let mut peer = net.node(HERE).leader("\n").await;
    let run = tokio::spawn(options(job(&broker)).run(async move |_| result));
    peer.answer('A', "k", b'A').await;
    drop(peer);
    settle().await;
    (net, broker, run)
}

async fn confirm_late(peer: &mut Peer) -> Frame<'static> {
    let release = peer.next('R', "k").await;
    peer.frame(Frame { token: 7, code: "late", ..release.reply(b'R') }).await;
    release.fields()
}

#[tokio::test(start_paused = true)]
async fn a_late_success_is_confirmed_but_starts_no_cooldown() {
    for (cooldown, kind) in [(0, None), (600, Some(ErrorKind::NoCooldown))] {
        let (broker, _node, mut peer) = open_serving().await;
        let job = job(&broker).overdue(secs(3600)).cooldown(secs(cooldown));
        let run = tokio::spawn(job.run(async |_| Ok::<(), ()>(())));
        peer.answer('A', "k", b'A').await;
        let release = confirm_late(&mut peer).await;
        assert_eq!((release.in_time, release.idle), (1, 1), "even the first attempt can be delayed");
        assert_eq!(run.await.unwrap().err().map(|err| err.kind()), kind);
        peer.quiet(secs(60)).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_success_is_in_time_after_its_lease_and_the_missing_cooldown_is_logged() {
    let (sender, levels) = channel();
    let _subscriber = set_default(registry().with(Levels(sender)));
    let (net, _broker, _run) = run_into_outage(|job| job.cooldown(secs(600)), Ok(())).await;
    sleep(secs(200)).await;
    let mut peer = net.node(HERE).leader("\n").await;
    levels.try_iter().for_each(drop);
    let release = confirm_late(&mut peer).await;
    assert!(release.in_time == 1 && release.idle >= 200_000, "{release:?}");
    peer.quiet(secs(1)).await;
    assert!(levels.try_iter().any(|level| level == Level::WARN));
}

#[tokio::test(start_paused = true)]
async fn work_that_outlasts_its_lease_or_is_dropped_is_not_in_time() {
    let (broker, _node, mut peer) = open_serving().await;
    let oversleep = async |_| {
        SLEPT.set(secs(200));
        Ok::<(), ()>(())
    };
    tokio::spawn(job(&broker).overdue(secs(3600)).run(oversleep));
    peer.answer('A', "k", b'A').await;
    let release = peer.answer('R', "k", b'N').await.fields();
    assert_eq!((release.in_time, release.gave_up, release.outcome), (0, 1, 2));

    let run = tokio::spawn(job(&broker).overdue(secs(3600)).run(|_| pending::<Result<(), ()>>()));
    peer.answer('A', "k", b'A').await;
    settle().await;
    run.abort();
    assert_eq!(peer.next('R', "k").await.fields().in_time, 0);
}

#[tokio::test(start_paused = true)]
async fn close_waits_until_the_lease_ends_only_for_a_success() {
    let jobs: [fn(Job) -> Job; 3] =
        [|job| job.overdue(secs(3600)), |job| job.cooldown(secs(600)), |job| job.warn_after(secs(600))];
    for options in jobs {
        for (result, waits) in [(Ok(()), 120), (Err(()), 5)] {
            let began = Instant::now();
            let (_net, broker, _run) = run_into_outage(options, result).await;
            assert_eq!(broker.close().await.unwrap_err().kind(), ErrorKind::Indeterminate);
            assert_eq!(began.elapsed().as_secs(), waits);
        }
    }
}

#[tokio::test(start_paused = true)]
async fn close_returns_when_the_server_is_back_also_if_the_call_was_dropped() {
    for (outage, is_dropped) in [(10, false), (40, false), (40, true)] {
        let (net, broker, run) = run_into_outage(|job| job.overdue(secs(3600)), Ok(())).await;
        if is_dropped {
            run.abort();
        }
        let closing = tokio::spawn(async move { broker.close().await });
        sleep(secs(outage)).await;
        let mut peer = net.node(HERE).leader("\n").await;
        assert_eq!(peer.answer('R', "k", b'R').await.fields().outcome, 1);
        timeout(secs(1), closing).await.unwrap().unwrap().unwrap();
    }
}
