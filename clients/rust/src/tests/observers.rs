//! Following the holders of a key.

use tokio::{
    join,
    time::{Instant, timeout},
};

use super::lab::{Asked, Peer, millis, open, open_serving, secs};
use crate::{ErrorKind, wire::extension::Frame};

/// Answers with a state that has one holder less than its version.
async fn send(peer: &mut Peer, asked: &Asked, version: u64) {
    let holders = &b"\0\0\0\0\0\0\0\x07\0\0\0\x05\0\x03\0\x03web:80".repeat(version as usize - 1);
    peer.frame(Frame { version, count: version - 1, holders, ..asked.reply(b'O') }).await;
}

async fn answer(peer: &mut Peer, known: u64, version: u64) {
    let asked = peer.next('O', "k").await;
    assert_eq!(asked.fields().version, known);
    send(peer, &asked, version).await;
}

#[tokio::test(start_paused = true)]
async fn the_current_state_comes_first_and_then_only_changes() {
    let (broker, mut node, mut peer) = open_serving().await;
    let mut observer = broker.observe("k");
    assert_eq!(join!(observer.next(), answer(&mut peer, 0, 1)).0.unwrap().count, 0);
    let (holders, ()) = join!(observer.next(), async {
        answer(&mut peer, 1, 1).await;
        peer.answer('O', "k", b'B').await;
        peer.next('O', "k").await;
        drop(peer);
        answer(&mut node.leader("\n").await, 1, 2).await;
    });
    let holder = &holders.unwrap().oldest[0];
    assert_eq!((holder.token.get(), holder.slots, &*holder.name, &*holder.note), (7, 5, "web", ":80"));
}

#[tokio::test(start_paused = true)]
async fn dropped_calls_share_a_request_and_a_slow_observer_skips() {
    let (broker, _node, mut peer) = open_serving().await;
    let mut observer = broker.observe("k");
    for _ in 0..10 {
        timeout(millis(10), observer.next()).await.unwrap_err();
    }
    answer(&mut peer, 0, 2).await;
    peer.quiet(secs(60)).await;
    assert_eq!(join!(observer.next(), answer(&mut peer, 0, 4)).0.unwrap().oldest.len(), 3);
}

#[tokio::test(start_paused = true)]
async fn a_cut_off_observer_is_told_and_starts_again() {
    let (broker, mut node, mut peer) = open_serving().await;
    let mut observer = broker.observe("k");
    let first = join!(observer.next(), answer(&mut peer, 0, 2)).0.unwrap();
    let began = Instant::now();
    assert_eq!((observer.next().await.unwrap_err().kind(), began.elapsed()), (ErrorKind::CutOff, secs(10)));
    let (again, ()) = join!(observer.next(), async { answer(&mut node.leader("\n").await, 0, 2).await });
    assert_eq!(again.unwrap(), first);
}

#[tokio::test(start_paused = true)]
async fn a_late_answer_is_ignored() {
    let (broker, _node, mut peer) = open_serving().await;
    let mut observer = broker.observe("k");
    let (result, late) = join!(observer.next(), peer.next('O', "k"));
    assert_eq!(result.unwrap_err().kind(), ErrorKind::CutOff);
    send(&mut peer, &late, 2).await;
    assert_eq!(join!(observer.next(), answer(&mut peer, 0, 3)).0.unwrap().count, 2);
}

#[tokio::test(start_paused = true)]
async fn lasting_errors_are_not_a_cut_off() {
    let (broker, _node, mut peer) = open().await;
    let mut observer = broker.observe("k");
    assert_eq!(broker.observe("a b").next().await.unwrap_err().kind(), ErrorKind::InvalidKey);
    peer.state(true).await;
    assert_eq!(join!(observer.next(), peer.fail('O', "k", "denied")).0.unwrap_err().kind(), ErrorKind::Denied);
    assert_eq!(join!(observer.next(), broker.close()).0.unwrap_err().kind(), ErrorKind::Closed);
}
