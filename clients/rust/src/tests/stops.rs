//! Stops, pauses, alert settings and output.

use std::{
    future::pending,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use tokio::time::{Instant, sleep};

use super::lab::{Asked, Peer, open_serving, secs, settle, start};
use crate::{
    ErrorKind, Job, Lock, testing,
    wire::extension::{Frame, Outcome},
};

/// Answers an acquire or a renewal with the token 7 and a stop.
async fn ask_to_stop(peer: &mut Peer, asked: &Asked) {
    peer.frame(Frame { token: 7, stop: 1, by: "alice", reason: "it hangs", ..asked.reply(asked.op) }).await;
}

#[tokio::test(start_paused = true)]
async fn a_renewal_with_a_stop_drops_the_work_and_reports_an_interruption() {
    let (broker, _node, mut peer) = open_serving().await;
    let hold = tokio::spawn(broker.hold(["k"]).stoppable(secs(0)).run(|_| pending::<()>()));
    assert_eq!(peer.answer('A', "k", b'A').await.fields().stoppable, 1);
    let renewal = peer.next('K', "k").await;
    let asked_at = Instant::now();
    ask_to_stop(&mut peer, &renewal).await;

    assert_eq!(peer.answer('R', "k", b'R').await.fields().outcome, Outcome::Interrupted as u64);
    let err = hold.await.unwrap().unwrap_err();
    assert!(asked_at.elapsed().is_zero() && !err.may_be_locked());
    assert_eq!(err.to_string(), r#"hold "k": stopped by an operator: "alice" asked the holder to stop: "it hangs""#);
}

#[tokio::test(start_paused = true)]
async fn a_hold_cannot_be_asked_by_default_because_its_tasks_would_outlive_the_lock() {
    let (broker, _node, mut peer) = open_serving().await;
    let _hold = tokio::spawn(broker.hold(["k"]).run(|_| pending::<()>()));
    assert_eq!(peer.answer('A', "k", b'A').await.fields().stoppable, 0);
}

#[tokio::test(start_paused = true)]
async fn work_does_not_start_under_a_grant_that_is_already_stopped() {
    let (broker, _node, mut peer) = open_serving().await;
    let hold = tokio::spawn(broker.hold(["k"]).stoppable(secs(0)).run(async |_| unreachable!("the work has started")));
    let acquire = peer.next('A', "k").await;
    ask_to_stop(&mut peer, &acquire).await;
    peer.answer('R', "k", b'R').await;
    assert_eq!(hold.await.unwrap().unwrap_err().kind(), ErrorKind::Stopped);
}

#[tokio::test(start_paused = true)]
async fn all_locks_are_held_until_stopped_work_has_returned_or_is_dropped() {
    for (drop_after, ends_after) in [(Duration::MAX, 600), (secs(100), 100)] {
        let (broker, server) = testing::start();
        let work = async |locks: Vec<Lock>| {
            assert_eq!(locks[1].stopped().await.reason, "it hangs");
            sleep(secs(600)).await;
        };
        let hold = tokio::spawn(broker.hold(["a", "k"]).stoppable(drop_after).run(work));
        settle().await;
        let began = Instant::now();
        server.stop("k", "it hangs");

        broker.hold(["a"]).run(async |_| ()).await.unwrap();
        assert_eq!(began.elapsed().as_secs(), ends_after);
        assert_eq!(hold.await.unwrap().unwrap_err().stop().unwrap().reason, "it hangs");
    }
}

#[tokio::test(start_paused = true)]
async fn a_stop_ends_the_wait_for_further_keys() {
    let (broker, server) = testing::start();
    let _other = broker.acquire("k", secs(0), secs(250), secs(0)).await.unwrap();
    let hold = start(broker.hold(["a", "k"]).stoppable(secs(0)));
    settle().await;
    server.stop("a", "it hangs");
    assert_eq!(hold.await.unwrap().unwrap_err().kind(), ErrorKind::Stopped);
    assert!(server.is_held("k") && !server.is_held("a"));
}

#[tokio::test(start_paused = true)]
async fn a_pause_skips_jobs_and_holds_other_calls_back() {
    let (broker, server) = testing::start();
    let began = Instant::now();
    server.pause_job("k", secs(600), "migration");
    let timings: [fn(Job) -> Job; 2] =
        [|job| job.schedule("@daily"), |job| job.once_per(secs(60)).scheduled_at(SystemTime::now() - secs(3600))];
    for timing in timings {
        let err = timing(broker.hold(["k"]).job().zone("UTC")).run(async |_| Ok::<(), ()>(())).await.unwrap_err();
        assert!(err.is(ErrorKind::Paused) && err.is(ErrorKind::Held) && err.kind() == ErrorKind::Timeout, "{err}");
        assert_eq!((&*err.pause().unwrap().reason, began.elapsed().as_secs()), ("migration", 0));
    }
    broker.hold(["k"]).run(async |_| ()).await.unwrap();
    assert_eq!(began.elapsed().as_secs(), 600);

    server.pause_job("k", secs(600), "migration");
    server.resume_job("k");
    broker.hold(["k"]).try_once().run(async |_| ()).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn the_error_of_a_pause_says_who_why_and_until_when() {
    let (broker, _node, mut peer) = open_serving().await;
    let hold = start(broker.hold(["k"]).try_once());
    let asked = peer.next('A', "k").await;
    peer.frame(Frame { paused_until: 86_400_000, by: "alice", reason: "migration", ..asked.reply(b'T') }).await;
    let err = hold.await.unwrap().unwrap_err();
    assert_eq!((asked.fields().skip_paused, err.pause().unwrap().until), (0, UNIX_EPOCH + secs(86_400)));
    let text = r#": the job is paused: "alice" paused it until 1970-01-02T00:00:00Z: "migration""#;
    assert!(err.to_string().ends_with(text), "{err}");
}

#[tokio::test(start_paused = true)]
async fn the_error_is_sent_only_on_request() {
    let end = "x".repeat(4096);
    for (keeps_output, output) in [(true, &*end), (false, "")] {
        let (broker, _node, mut peer) = open_serving().await;
        let job = broker.hold(["k"]).job().warn_after(secs(90)).alert_after(3);
        let text = format!("start{end}");
        let work = async move |_| Err::<(), String>(text);
        let run = if keeps_output { tokio::spawn(job.run_keeping_output(work)) } else { tokio::spawn(job.run(work)) };

        let acquire = peer.answer('A', "k", b'A').await.fields();
        assert_eq!((acquire.job, acquire.warn_after, acquire.alert_after), (1, 90_000, 3));
        assert_eq!(peer.answer('R', "k", b'R').await.fields().output, output.as_bytes());
        run.await.unwrap().unwrap().unwrap_err();
    }
}

#[tokio::test(start_paused = true)]
async fn invalid_alert_settings_are_rejected() {
    let (broker, _) = testing::start();
    for (job, kind) in [
        (broker.hold(["k"]).job().warn_after(Duration::MAX), ErrorKind::UnsupportedDuration),
        (broker.hold(["k"]).job().alert_after(1001), ErrorKind::InvalidOptions),
        (broker.hold(["k"]).shared().job().alert_after(2), ErrorKind::InvalidOptions),
    ] {
        assert_eq!(job.run(async |_| Ok::<(), ()>(())).await.unwrap_err().kind(), kind);
    }
}
