//! The maximum of a hold, and its extension.

use std::{future::pending, time::Duration};

use tokio::time::{Instant, advance, sleep};

use super::lab::{open_serving, secs, settle};
use crate::{ErrorKind, Lock, clock::tests::SLEPT, testing};

#[tokio::test(start_paused = true)]
async fn work_is_dropped_at_its_maximum_and_released_when_the_lease_ends() {
    let (broker, _node, mut peer) = open_serving().await;
    let began = Instant::now();
    let hold = tokio::spawn(broker.hold(["k"]).lease(secs(120)).maximum(secs(2)).run(|_| pending::<()>()));
    peer.answer('A', "k", b'A').await;
    let err = hold.await.unwrap().unwrap_err();
    assert_eq!(err.to_string(), r#"hold "k": lock lost: the work didn't end within its maximum of 2s"#);
    assert_eq!(began.elapsed().as_secs(), 2);

    let release = peer.next('R', "k").await.fields(); // and no renewal
    assert_eq!(began.elapsed().as_secs(), 120);
    assert_eq!((release.gave_up, release.loss, release.loss_time, release.idle), (1, 1, 2000, 0));
}

#[tokio::test(start_paused = true)]
async fn close_neither_frees_such_a_lock_nor_waits_for_it() {
    let (broker, server) = testing::start();
    broker.hold(["a", "b"]).maximum(secs(1)).run(|_| pending::<()>()).await.unwrap_err();
    let began = Instant::now();
    broker.close().await.unwrap();
    assert!(began.elapsed().is_zero() && server.is_held("a") && server.is_held("b"));
}

#[tokio::test(start_paused = true)]
async fn extend_restarts_the_maximum_of_all_locks_but_revives_none() {
    let (broker, _server) = testing::start();
    let (began, mut seen) = (Instant::now(), Vec::new());
    let work = async |locks: Vec<Lock>| {
        seen = locks;
        for _ in 0..10 {
            sleep(secs(50)).await;
            seen[1].extend(secs(60)).unwrap();
        }
        seen[0].extend(secs(7)).unwrap();
        pending::<()>().await;
    };
    let err = broker.hold(["a", "b"]).maximum(secs(60)).run(work).await.unwrap_err();
    assert_eq!((err.kind(), began.elapsed().as_secs()), (ErrorKind::Lost, 507));
    assert_eq!(seen[0].extend(secs(60)).unwrap_err().kind(), ErrorKind::Lost);
    assert!(seen.iter().all(|lock| lock.remaining().is_zero()));
}

/// Work that blocks its thread is like a future that nobody polls.
#[tokio::test(start_paused = true)]
async fn the_maximum_ends_the_renewals_of_work_that_blocks() {
    let (broker, server) = testing::start();
    let mut hold = Box::pin(broker.hold(["k"]).maximum(secs(60)).run(|_| pending::<()>()));
    tokio::time::timeout(secs(1), &mut hold).await.unwrap_err();
    sleep(secs(58)).await;
    assert!(server.is_held("k"));
    sleep(secs(17)).await;
    assert!(!server.is_held("k"));
    assert!(hold.await.unwrap_err().to_string().contains("its maximum"));
}

#[tokio::test(start_paused = true)]
async fn work_that_returns_after_its_maximum_is_lost_and_released_at_once() {
    let (broker, server) = testing::start();
    let work = async |locks: Vec<Lock>| {
        SLEPT.set(secs(3));
        assert_eq!(locks[0].extend(secs(60)).unwrap_err().kind(), ErrorKind::Lost);
    };
    assert_eq!(broker.hold(["k"]).maximum(secs(2)).run(work).await.unwrap_err().kind(), ErrorKind::Lost);
    assert!(!server.is_held("k"));
}

#[tokio::test(start_paused = true)]
async fn after_a_pause_the_reason_is_what_came_first() {
    for (maximum, reason) in [(9, "was paused"), (5, "its maximum")] {
        let (broker, _server) = testing::start();
        let hold = tokio::spawn(broker.hold(["k"]).lease(secs(6)).maximum(secs(maximum)).run(|_| pending::<()>()));
        settle().await;
        advance(secs(10)).await;
        let err = hold.await.unwrap().unwrap_err();
        assert!(err.to_string().contains(reason), "{err}");
    }
}

#[tokio::test(start_paused = true)]
async fn zero_is_no_maximum_and_a_ticket_has_none() {
    let (broker, _server) = testing::start();
    let err = broker.hold(["k"]).maximum(Duration::ZERO).run(async |_| ()).await.unwrap_err();
    assert_eq!(err.kind(), ErrorKind::UnsupportedDuration);
    let extended = broker.hold(["k"]).run(async |locks| locks[0].extend(Duration::ZERO)).await.unwrap();
    assert_eq!(extended.unwrap_err().kind(), ErrorKind::UnsupportedDuration);
    let ticket = broker.acquire("k", secs(0), secs(30), secs(0)).await.unwrap();
    assert_eq!(ticket.extend(secs(60)).unwrap_err().kind(), ErrorKind::InvalidOptions);
}
