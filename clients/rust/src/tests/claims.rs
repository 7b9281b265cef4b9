//! A hold sends its claim again, and cancels it when it gives up.

use tokio::time::Instant;

use super::lab::{Asked, HERE, Net, Peer, acquire, millis, open_serving, secs, settle, start};
use crate::{ErrorKind, clock::tests::SLEPT, wire::extension::Frame};

const STAMP: Option<[u8; 16]> = Some([9; 16]);

async fn queue(peer: &mut Peer) -> Asked {
    let asked = peer.next('A', "k").await;
    peer.frame(Frame { stamp: STAMP, ..asked.reply(b'Q') }).await;
    asked
}

async fn reject_as_crowded(peer: &mut Peer) {
    let asked = peer.next('A', "k").await;
    peer.frame(Frame { stamp: STAMP, code: "crowded", ..asked.reply(b'B') }).await;
}

#[tokio::test(start_paused = true)]
async fn a_waiter_keeps_its_place_for_ten_minutes_and_through_a_reconnect() {
    let (broker, mut node, mut peer) = open_serving().await;
    let hold = start(broker.hold(["k"]));
    let first = queue(&mut peer).await.fields();
    assert_eq!((first.attempt, first.stamp, first.lease, first.wait), (1, None, 15_000, 365 * 86_400_000));
    peer.quiet(secs(600)).await;
    drop(peer);
    let mut peer = node.leader("\n").await;
    let second = peer.answer('A', "k", b'A').await.fields();
    assert_eq!((second.claim, second.attempt, second.stamp), (first.claim, 2, STAMP));
    assert_eq!((second.wait, second.waited / 1000), (first.wait, 600));
    peer.answer('R', "k", b'R').await;
    hold.await.unwrap().unwrap();
    peer.quiet(secs(60)).await; // an accepted claim is not cancelled

    start(broker.hold(["k"]));
    assert_ne!(queue(&mut peer).await.fields().claim, first.claim);
}

#[tokio::test(start_paused = true)]
async fn a_claim_moves_at_once_and_its_earlier_grant_is_neither_used_nor_released() {
    let net = Net::default();
    let (mut one, mut two) = (net.node("a:1"), net.node("b:1"));
    let broker = net.builder(&["a:1", "b:1"]).max_pending(1).connect().unwrap();
    let (mut old, mut new) = (one.leader("La:1\n").await, two.follower("La:1\n").await);
    let hold = start(broker.hold(["k"]));
    let first = queue(&mut old).await;
    settle().await;
    let elected = Instant::now();
    new.state(true).await;
    new.raw(b"Lb:1\n").await;
    let second = new.next('A', "k").await;
    assert_eq!((elected.elapsed(), second.fields().stamp), (millis(0), STAMP));
    assert_eq!(old.next('C', "k").await.extended, None);
    for _ in 0..3 {
        old.grant(&first, 7).await; // late, unexpected, and after the end of the session
    }
    new.quiet(secs(5)).await;
    new.grant(&second, 7).await;
    new.answer('R', "k", b'R').await;
    hold.await.unwrap().unwrap();
}

#[tokio::test(start_paused = true)]
async fn try_once_repeats_a_lost_attempt_without_waiting() {
    let (broker, mut node, mut peer) = open_serving().await;
    let hold = start(broker.hold(["k"]).try_once());
    peer.next('A', "k").await;
    drop(peer);
    let mut peer = node.leader("\n").await;
    assert_eq!(peer.answer('A', "k", b'T').await.fields().wait, 0);
    assert!(hold.await.unwrap().unwrap_err().is(ErrorKind::Held));
    peer.quiet(secs(60)).await;
}

#[tokio::test(start_paused = true)]
async fn a_withdrawal_leaves_a_lost_attempt_in_doubt() {
    let (broker, mut node, mut peer) = open_serving().await;
    let hold = start(broker.hold(["k"]).wait(millis(2500)));
    assert_eq!(queue(&mut peer).await.fields().wait, 2500);
    drop(peer);
    let mut peer = node.leader("\n").await;
    peer.answer('A', "k", b'B').await;
    let last = queue(&mut peer).await;
    peer.next('C', "k").await;
    peer.send(b'T', &last, 0).await;
    let err = hold.await.unwrap().unwrap_err();
    assert!(err.is(ErrorKind::Timeout) && !err.is(ErrorKind::Held), "{err}");
    assert_eq!(peer.next('C', "k").await.fields().claim, last.fields().claim);
}

#[tokio::test(start_paused = true)]
async fn a_withdrawn_attempt_is_held_only_if_it_was_queued() {
    let (broker, _node, mut peer) = open_serving().await;
    for queued in [true, false] {
        let hold = start(broker.hold(["k"]).wait(secs(2)));
        let asked = if queued { queue(&mut peer).await } else { peer.next('A', "k").await };
        peer.next('C', "k").await;
        peer.send(b'T', &asked, 0).await;
        let err = hold.await.unwrap().unwrap_err();
        assert_eq!((err.kind(), err.is(ErrorKind::Held)), (ErrorKind::Timeout, queued), "{err}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_dropped_hold_cancels_its_claim_until_a_server_answers() {
    for granted in [false, true] {
        let (broker, mut node, mut peer) = open_serving().await;
        let mut hold = Box::pin(broker.hold(["k"]).run(async |_| ()));
        let asked = tokio::select! {
            asked = queue(&mut peer) => asked,
            result = &mut hold => panic!("{result:?}"),
        };
        if granted {
            peer.grant(&asked, 7).await;
            settle().await;
        }
        drop(hold);
        peer.next('C', "k").await;
        drop(peer);
        let mut peer = node.leader("\n").await;
        assert_eq!(peer.answer('C', "k", b'R').await.fields().claim, asked.fields().claim);
        peer.quiet(secs(60)).await;
    }
}

#[tokio::test(start_paused = true)]
async fn an_expired_grant_is_claimed_again_instead_of_released() {
    let (broker, _node, mut peer) = open_serving().await;
    start(broker.hold(["k"]).lease(secs(1)));
    let asked = queue(&mut peer).await;
    tokio::time::sleep(secs(2)).await; // no probe is answered
    peer.grant(&asked, 7).await;
    assert_eq!(peer.next('A', "k").await.fields().attempt, 2);
}

#[tokio::test(start_paused = true)]
async fn close_waits_longer_for_the_cancel_of_a_minimum() {
    for (minimum, waits) in [(0, 1), (60, 5)] {
        let (broker, _, mut peer) = open_serving().await;
        let hold = start(broker.hold(["k"]).minimum(secs(minimum)));
        queue(&mut peer).await;
        drop(peer);
        settle().await;
        let began = Instant::now();
        assert_eq!((broker.close().await.is_ok(), began.elapsed().as_secs()), (minimum == 0, waits));
        assert_eq!(hold.await.unwrap().unwrap_err().kind(), ErrorKind::Closed);
    }
}

#[tokio::test(start_paused = true)]
async fn an_endless_wait_makes_room_in_a_full_broker() {
    let net = Net::default();
    let mut node = net.node(HERE);
    let broker = net.builder(&[HERE]).max_pending(1).connect().unwrap();
    let mut peer = node.leader("\n").await;
    start(broker.hold(["k"]));
    let asked = queue(&mut peer).await;
    peer.quiet(secs(200)).await;
    acquire(&broker, "other", 100);
    assert_eq!(peer.next('C', "k").await.extended, None);
    peer.send(b'T', &asked, 0).await;
    peer.answer('A', "other", b'B').await;
    assert_eq!(peer.next('A', "k").await.fields().stamp, STAMP);
}

#[tokio::test(start_paused = true)]
async fn an_idle_broker_leaves_a_crowded_server() {
    let (broker, mut node, mut peer) = open_serving().await;
    start(broker.hold(["k"]));
    for pause in [2, 4, 8, 8] {
        reject_as_crowded(&mut peer).await;
        let rejected = Instant::now();
        peer.closed(millis(150)).await;
        peer = node.leader("\n").await;
        assert!((secs(pause) / 2..=secs(pause)).contains(&rejected.elapsed()), "{:?}", rejected.elapsed());
    }
    reject_as_crowded(&mut peer).await;
    let left = peer.closed(millis(150)).await;
    assert!(broker.ready().unwrap_err().to_string().contains("crowded"));

    // A call brings it back, and a lock keeps it there.
    let call = acquire(&broker, "other", 5);
    let mut peer = node.leader("\n").await;
    peer.answer('A', "other", b'A').await;
    assert_eq!(left.elapsed(), millis(0));
    let _ticket = call.await.unwrap().unwrap();
    reject_as_crowded(&mut peer).await;
    assert_eq!(peer.next('A', "k").await.fields().stamp, STAMP);
}

#[tokio::test(start_paused = true)]
async fn a_broker_that_was_closed_as_idle_returns_only_with_work() {
    let (broker, mut node, mut peer) = open_serving().await;
    peer.raw(b"Eidle\n").await;
    node.quiet(secs(600)).await;
    broker.ready().unwrap();

    let call = acquire(&broker, "k", 5);
    let mut peer = node.leader("\n").await;
    peer.answer('A', "k", b'A').await;
    let _ticket = call.await.unwrap().unwrap();
    peer.raw(b"Eidle\n").await;
    node.leader("\n").await; // a holder returns at once
}

#[tokio::test(start_paused = true)]
async fn try_once_is_not_held_by_the_lock_that_it_gives_back() {
    let (broker, mut node, mut peer) = open_serving().await;
    let hold = start(broker.hold(["a", "b"]).lease(secs(1)).try_once());
    let first = peer.next('A', "a").await;
    peer.grant(&first, 1).await;
    peer.next('A', "b").await;
    drop(peer);
    tokio::time::sleep(secs(2)).await;
    let mut peer = node.leader("\n").await;
    let mut asked = peer.read().await.unwrap();
    while asked.op != b'A' {
        asked = peer.read().await.unwrap(); // the release is not committed yet
    }
    peer.send(b'T', &asked, 0).await;
    let err = hold.await.unwrap().unwrap_err();
    assert!(err.is(ErrorKind::Timeout) && !err.is(ErrorKind::Held), "{err}");
}

#[tokio::test(start_paused = true)]
async fn waiters_keep_their_places_after_the_server_has_closed_a_frozen_connection() {
    for missed_grant in [false, true] {
        let (broker, mut node, mut peer) = open_serving().await;
        let mut waiters = Vec::new();
        for place in 1..=3 {
            start(broker.hold(["k"]));
            let asked = peer.next('A', "k").await;
            peer.frame(Frame { stamp: Some([place; 16]), ..asked.reply(b'Q') }).await;
            waiters.push((asked, place));
        }
        settle().await;

        // The process reads all this only after it has woken up.
        if missed_grant {
            peer.grant(&waiters[0].0, 7).await;
        }
        drop(peer);
        SLEPT.set(SLEPT.get() + secs(20));

        let mut peer = node.leader("\n").await;
        for _ in 0..waiters.len() {
            let again = peer.next('A', "k").await.fields();
            let at = waiters.iter().position(|(first, _)| first.fields().claim == again.claim).expect("a new claim");
            let (_, place) = waiters.remove(at);
            assert_eq!((again.stamp, again.attempt), (Some([place; 16]), 2));
        }
    }
}
