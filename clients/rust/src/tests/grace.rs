//! An explicit wait ends on time, and its grace gets it past a silent node.

use std::{future::pending, time::Duration};

use tokio::time::{Instant, sleep};

use super::lab::{Net, Peer, millis, open_serving, secs, start};
use crate::{Error, ErrorKind, TicketBroker};

const WAIT: Duration = Duration::from_millis(500);

/// Returns a broker with sessions to a leader and a follower.
async fn open_cluster() -> (TicketBroker, Peer, Peer) {
    let net = Net::default();
    let (mut one, mut two) = (net.node("a:1"), net.node("b:1"));
    let broker = net.builder(&["a:1", "b:1"]).connect().unwrap();
    (broker, one.leader("La:1\n").await, two.follower("La:1\n").await)
}

async fn elect(follower: &mut Peer) {
    follower.state(true).await;
    follower.raw(b"Lb:1\n").await;
}

fn assert_unavailable_on_time(err: &Error, began: Instant) {
    assert!(err.is(ErrorKind::Timeout) && !err.is(ErrorKind::Held), "{err}");
    assert!((WAIT..=WAIT + secs(3)).contains(&began.elapsed()), "{:?}", began.elapsed());
}

#[tokio::test(start_paused = true)]
async fn a_silent_leader_fails_no_short_wait() {
    let (broker, _silent, mut follower) = open_cluster().await;
    let hold = start(broker.hold(["j", "k"]).wait(WAIT));
    sleep(WAIT + secs(2)).await;
    elect(&mut follower).await;
    for (key, token) in [("j", 7), ("k", 8)] {
        let asked = follower.next('A', key).await;
        assert_eq!(asked.fields().wait, 0);
        follower.grant(&asked, token).await;
    }
    for _ in 0..2 {
        let release = follower.read().await.unwrap();
        follower.send(b'R', &release, release.token).await;
    }
    hold.await.unwrap().unwrap();
}

#[tokio::test(start_paused = true)]
async fn the_grace_is_no_further_wait_for_a_held_key() {
    let (broker, _silent, mut follower) = open_cluster().await;
    let (began, hold) = (Instant::now(), start(broker.hold(["k"]).wait(WAIT)));
    sleep(secs(1)).await;
    elect(&mut follower).await;
    follower.answer('A', "k", b'T').await;
    assert!(hold.await.unwrap().unwrap_err().is(ErrorKind::Held));
    assert!(began.elapsed() < millis(1200), "{:?}", began.elapsed());
}

#[tokio::test(start_paused = true)]
async fn a_silent_cluster_ends_a_wait_on_time_and_the_claim_is_cancelled() {
    let (broker, mut silent, mut follower) = open_cluster().await;
    let (began, hold) = (Instant::now(), start(broker.hold(["k"]).wait(WAIT)));
    let claim = silent.next('A', "k").await.fields().claim;
    assert_unavailable_on_time(&hold.await.unwrap().unwrap_err(), began);
    elect(&mut follower).await;
    assert_eq!(follower.next('C', "k").await.fields().claim, claim);
}

#[tokio::test(start_paused = true)]
async fn an_unanswered_release_of_an_earlier_key_goes_on_in_the_background() {
    let (broker, mut node, mut peer) = open_serving().await;
    let (began, hold) = (Instant::now(), start(broker.hold(["j", "k"]).wait(WAIT)));
    peer.answer('A', "j", b'A').await;
    assert_unavailable_on_time(&hold.await.unwrap().unwrap_err(), began);

    sleep(secs(12)).await; // longer than a release of a ticket is repeated
    let mut peer = node.leader("\n").await;
    let requests = [peer.read().await.unwrap(), peer.read().await.unwrap()];
    assert!(requests.iter().any(|asked| (asked.op, asked.token) == (b'R', 7)), "{requests:?}");
}

/// Holds 100 free keys on a server that takes `delay` for each grant, and returns the error.
async fn hold_too_many_keys(broker: &TicketBroker, peer: &mut Peer, delay: Duration) -> Error {
    let hold = start(broker.hold((0..100).map(|i| format!("k{i}"))).wait(WAIT));
    let serve = async {
        while let Some(asked) = peer.read().await {
            if asked.op == b'A' {
                sleep(delay).await;
                peer.grant(&asked, 7).await;
            }
        }
        pending::<()>().await;
    };
    tokio::select! {
        ended = hold => ended.unwrap().unwrap_err(),
        () = serve => unreachable!(),
    }
}

#[tokio::test(start_paused = true)]
async fn a_wait_that_is_too_short_for_many_free_keys_says_so() {
    for delay in [millis(40), millis(50)] {
        let (single, _node, mut server) = open_serving().await;
        let (cluster, mut leader, _follower) = open_cluster().await;
        for (broker, peer) in [(&single, &mut server), (&cluster, &mut leader)] {
            let err = hold_too_many_keys(broker, peer, delay).await;
            assert!(err.kind() == ErrorKind::Timeout && !err.is(ErrorKind::Held), "{err}");
            assert!(err.to_string().contains("the wait was too short for 100 keys"), "{delay:?}: {err}");
        }
    }
}
