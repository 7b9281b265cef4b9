//! What a release says about why its lock was lost.

use std::{future::pending, ops::RangeInclusive, time::Duration};

use tokio::time::{advance, sleep};

use super::lab::{Node, Peer, acquire, millis, open_serving, secs, settle};
use crate::{ErrorKind, TicketBroker, clock::tests::SLEPT, wire::extension::Frame};

const NO_ANSWER: u64 = 2;
const STALLED: u64 = 3;
const REFUSED: u64 = 4;

/// Starts a hold with a lease of 6 s, and returns right after its first renewal. The next one is due after 1.8 to 2 s,
/// and the hold gives up after 5.7 s.
async fn hold_renewed() -> (TicketBroker, Node, Peer) {
    let (broker, node, mut peer) = open_serving().await;
    tokio::spawn(broker.hold(["k"]).lease(secs(6)).run(async |_| pending::<()>().await));
    peer.answer('A', "k", b'A').await;
    peer.answer('K', "k", b'K').await;
    settle().await;
    (broker, node, peer)
}

/// Checks the reason in the next release, and its time in milliseconds.
async fn want_loss(peer: &mut Peer, reason: u64, time: RangeInclusive<u64>) {
    let release = loop {
        let asked = peer.read().await.expect("the client closed the connection");
        if asked.op == b'R' {
            break asked.fields();
        }
    };
    assert_eq!((release.gave_up, release.loss), (1, reason), "{release:?}");
    assert!(time.contains(&release.loss_time), "{release:?}");
}

/// Lets time pass in which no task runs.
async fn stand_still(time: Duration) {
    advance(time).await;
    settle().await;
}

#[tokio::test(start_paused = true)]
async fn a_silent_server_is_the_reason_despite_a_short_standstill() {
    let (_broker, _node, mut peer) = hold_renewed().await;
    peer.next('K', "k").await;
    stand_still(secs(1)).await;
    want_loss(&mut peer, NO_ANSWER, 3600..=4100).await;
}

#[tokio::test(start_paused = true)]
async fn an_outage_is_the_reason_unless_the_server_refuses_the_client() {
    for (error, reason, time) in [("Eno_leader\n", NO_ANSWER, 3600..=4100), ("Eauth_failed\n", REFUSED, 0..=0)] {
        let (_broker, mut node, peer) = hold_renewed().await;
        drop(peer);
        let refuse = async {
            loop {
                node.session(error).await;
            }
        };
        tokio::select! {
            () = sleep(secs(7)) => {}
            () = refuse => {}
        }
        for _ in ["the release", "its retry"] {
            want_loss(&mut node.leader("\n").await, reason, time.clone()).await;
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_standstill_is_the_reason_before_and_after_the_renewal_was_sent() {
    for was_sent in [false, true] {
        let (_broker, _node, mut peer) = hold_renewed().await;
        if was_sent {
            peer.next('K', "k").await;
        }
        stand_still(secs(9)).await;
        want_loss(&mut peer, STALLED, 6900..=9000).await;
    }
}

#[tokio::test(start_paused = true)]
async fn the_longest_of_several_standstills_is_reported() {
    let (_broker, _node, mut peer) = hold_renewed().await;
    stand_still(millis(3800)).await;
    stand_still(millis(1200)).await;
    want_loss(&mut peer, STALLED, 1700..=2200).await;
}

#[tokio::test(start_paused = true)]
async fn a_machine_that_has_slept_stood_still() {
    let (_broker, _node, mut peer) = hold_renewed().await;
    SLEPT.set(secs(60));
    want_loss(&mut peer, STALLED, 58_000..=60_000).await;
}

#[tokio::test(start_paused = true)]
async fn a_standstill_before_the_last_renewal_is_no_reason() {
    let (_broker, _node, mut peer) = hold_renewed().await;
    stand_still(secs(5)).await;
    peer.answer('K', "k", b'K').await;
    want_loss(&mut peer, NO_ANSWER, 3600..=4100).await;
}

#[tokio::test(start_paused = true)]
async fn no_reason_is_given_if_none_accounts_for_most_of_the_time() {
    let (_broker, _node, mut peer) = hold_renewed().await;
    sleep(millis(2500)).await;
    for _ in 0..6 {
        stand_still(millis(400)).await;
    }
    want_loss(&mut peer, 0, 0..=0).await;
}

#[tokio::test(start_paused = true)]
async fn no_reason_is_given_if_the_server_has_ended_the_lock() {
    let (_broker, _node, mut peer) = hold_renewed().await;
    let renewal = peer.next('K', "k").await;
    sleep(secs(3)).await;
    peer.send(b'N', &renewal, 7).await;
    want_loss(&mut peer, 0, 0..=0).await;
}

#[tokio::test(start_paused = true)]
async fn no_reason_is_given_if_the_server_denies_the_renewal() {
    let (_broker, _node, mut peer) = hold_renewed().await;
    peer.fail('K', "k", "denied").await;
    want_loss(&mut peer, 0, 0..=0).await;
}

#[tokio::test(start_paused = true)]
async fn no_reason_is_given_if_the_server_renews_another_lock() {
    let (broker, _node, mut peer) = hold_renewed().await;
    let other = acquire(&broker, "other", 5);
    let asked = peer.next('A', "other").await;
    peer.grant(&asked, 8).await;
    let other = other.await.unwrap().unwrap();
    peer.next('K', "k").await;
    sleep(secs(3)).await;
    let confirm = async {
        let renewal = peer.next('K', "other").await;
        peer.send(b'K', &renewal, 8).await;
    };
    tokio::join!(other.renew(secs(30)), confirm).0.unwrap();
    want_loss(&mut peer, 0, 0..=0).await;
}

#[tokio::test(start_paused = true)]
async fn the_error_blames_only_what_the_server_names() {
    for (code, text) in [
        ("grace_period", "the server ended the lock because it began a grace period after a crash"),
        ("forced", "an admin released the lock"),
        ("", "the server no longer knew the lock"),
    ] {
        for (refused, work) in [('K', secs(60)), ('R', secs(0))] {
            let (broker, _node, mut peer) = open_serving().await;
            let hold = tokio::spawn(broker.hold(["k"]).run(move |_| sleep(work)));
            peer.answer('A', "k", b'A').await;
            let asked = peer.next(refused, "k").await;
            peer.frame(Frame { token: 7, code, ..asked.reply(b'N') }).await;
            let err = hold.await.unwrap().unwrap_err();
            assert_eq!(err.to_string(), format!(r#"hold "k": lock lost: {text}"#));
        }
    }
}

#[tokio::test(start_paused = true)]
async fn each_key_that_an_admin_is_releasing_is_given_up() {
    let (broker, _node, mut peer) = open_serving().await;
    let hold = tokio::spawn(broker.hold(["a", "b", "untouched"]).run(|_| pending::<()>()));
    let mut releases = Vec::new();
    while releases.len() < 3 {
        let asked = peer.read().await.unwrap();
        match asked.op {
            b'A' => peer.grant(&asked, asked.owner).await,
            b'K' if asked.key == "untouched" => peer.send(b'K', &asked, asked.token).await,
            b'K' => peer.frame(Frame { token: asked.token, code: "forced", ..asked.reply(b'N') }).await,
            _ => releases.push((asked.fields().key, asked.fields().gave_up, asked.fields().idle)),
        }
    }
    releases.sort();
    assert_eq!(releases, [("a", 1, 0), ("b", 1, 0), ("untouched", 0, 0)]);
    assert_eq!(hold.await.unwrap().unwrap_err().kind(), ErrorKind::Lost);
}
