//! How a leader hands over. The table in clients/cases has the other rules of elections.

use std::{future::pending, time::Duration};

use tokio::{
    sync::{Mutex, mpsc},
    time::{Instant, sleep, timeout},
};

use super::lab::{open_serving, secs, settle};
use crate::{ErrorKind, Lock, testing};

/// Leads until it is told to stop, and then takes 3 seconds to fail.
async fn stop_slowly(lock: Lock) -> Result<(), &'static str> {
    lock.stopped().await;
    sleep(secs(3)).await;
    Err("cancelled")
}

async fn lead_forever(_: Lock) -> Result<(), ()> {
    pending().await
}

#[tokio::test(start_paused = true)]
async fn a_shutdown_and_a_close_wait_for_the_function_and_report_a_success() {
    for closes in [false, true] {
        let (broker, _node, mut peer) = open_serving().await;
        let began = Instant::now();
        let shutdown = sleep(secs(if closes { 600 } else { 1 }));
        let election = tokio::spawn(broker.hold(["k"]).lease(secs(250)).elect(shutdown, stop_slowly));
        let acquire = peer.answer('A', "k", b'A').await.fields();
        assert_eq!((acquire.job, acquire.warn_after, acquire.stoppable), (1, 365 * 86_400_000, 0));
        sleep(secs(1)).await;
        let closing = closes.then(|| tokio::spawn(async move { broker.close().await }));

        let release = peer.answer('R', "k", b'R').await.fields();
        assert_eq!((began.elapsed().as_secs(), release.outcome, release.errored, release.gave_up), (4, 1, 0, 0));
        let result = election.await.unwrap().map_err(|err| err.kind());
        assert_eq!(result, if closes { Err(ErrorKind::Closed) } else { Ok(Ok(None)) });
        if let Some(closing) = closing {
            closing.await.unwrap().unwrap();
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_function_that_ignores_a_shutdown_keeps_the_lock_unless_it_may_be_dropped() {
    let (broker, server) = testing::start();
    let patient = tokio::spawn(broker.hold(["a"]).elect(sleep(secs(1)), lead_forever));
    let result = broker.hold(["b"]).stoppable(secs(600)).elect(sleep(secs(1)), lead_forever).await;
    assert_eq!(result.unwrap(), Ok(None));
    assert!(server.is_held("a") && !server.is_held("b"));

    assert_eq!(broker.close().await.unwrap_err().kind(), ErrorKind::Indeterminate);
    assert!(server.is_held("a"));
    assert_eq!(patient.await.unwrap().unwrap(), Ok(None));
}

#[tokio::test(start_paused = true)]
async fn a_dropped_leader_gives_its_threads_the_rest_of_the_lease() {
    let (broker, _node, mut peer) = open_serving().await;
    let began = Instant::now();
    let election = tokio::spawn(broker.hold(["k"]).lease(secs(100)).elect(pending::<()>(), lead_forever));
    peer.answer('A', "k", b'A').await;
    settle().await;
    election.abort();
    let release = peer.next('R', "k").await.fields();
    assert_eq!((began.elapsed().as_secs(), release.outcome, release.errored), (95, 1, 0));
}

#[tokio::test(start_paused = true)]
async fn a_panic_is_a_failure_and_frees_the_lock_at_once() {
    let (broker, _node, mut peer) = open_serving().await;
    let began = Instant::now();
    let lead = async |_| -> Result<(), ()> { panic!("the leader fails") };
    let election = tokio::spawn(broker.hold(["k"]).elect(pending::<()>(), lead));
    peer.answer('A', "k", b'A').await;
    assert_eq!((peer.next('R', "k").await.fields().outcome, began.elapsed().as_secs()), (2, 0));
    assert!(election.await.unwrap_err().is_panic());
}

#[tokio::test(start_paused = true)]
async fn a_stop_a_loss_and_a_maximum_lead_to_another_campaign() {
    let (broker, server) = testing::start();
    let hold = broker.hold(["k"]).stoppable(Duration::MAX).maximum(secs(1));
    let election = tokio::spawn(async move {
        let (began, starts) = (Instant::now(), Mutex::new(Vec::new()));
        let lead = async |_| {
            starts.lock().await.push(began.elapsed().as_secs());
            let count = starts.lock().await.len();
            match count {
                1 => server.stop("k", "move on"),
                2 => server.revoke("k"),
                3 => pending().await,
                _ => return Ok("resigned"),
            }
            Err("ignored")
        };
        let result = hold.elect(pending::<()>(), lead).await;
        (result, starts.into_inner())
    });
    let (result, starts) = election.await.unwrap();
    assert_eq!((result.unwrap(), starts), (Ok(Some("resigned")), vec![0, 1, 2, 17]));
}

/// Dropping a task's handle doesn't end the task.
#[tokio::test(start_paused = true)]
async fn a_spawned_leader_is_told_of_a_loss_and_has_time_to_end() {
    let (broker, server) = testing::start();
    let (record, mut events) = mpsc::unbounded_channel();
    let lead = move |lock| {
        let record = record.clone();
        tokio::spawn(async move {
            record.send("began").unwrap();
            stop_slowly(lock).await.unwrap_err();
            record.send("ended").unwrap();
        })
    };
    let election = tokio::spawn(broker.hold(["k"]).elect(pending::<()>(), lead));
    let mut next = async || timeout(secs(15), events.recv()).await.unwrap().unwrap();
    assert_eq!(next().await, "began");
    sleep(secs(1)).await;
    server.revoke("k");
    assert_eq!([next().await, next().await], ["ended", "began"]);
    election.abort();
    assert_eq!(next().await, "ended");
}

#[tokio::test(start_paused = true)]
async fn an_outage_does_not_delay_the_exit() {
    let (broker, node, mut peer) = open_serving().await;
    let election = tokio::spawn(broker.hold(["k"]).lease(secs(250)).elect(sleep(secs(1)), stop_slowly));
    peer.answer('A', "k", b'A').await;
    drop((peer, node));
    assert_eq!(timeout(secs(5), election).await.unwrap().unwrap().unwrap(), Ok(None));
    timeout(secs(6), broker.close()).await.unwrap().unwrap_err();
}

#[tokio::test(start_paused = true)]
async fn options_that_do_not_suit_an_election_are_rejected() {
    let (broker, _server) = testing::start();
    let hold = || broker.hold(["k"]);
    for hold in
        [broker.hold(["a", "b"]), hold().shared(), hold().minimum(secs(1)), hold().wait(secs(1)), hold().try_once()]
    {
        assert_eq!(hold.elect(pending::<()>(), lead_forever).await.unwrap_err().kind(), ErrorKind::InvalidOptions);
    }
}
