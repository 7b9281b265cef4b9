use std::{
    future::pending,
    sync::{Arc, Mutex},
    time::Duration,
};

use tokio::time::{Instant, sleep};

use super::lab::{Peer, millis, open, secs};
use crate::ErrorKind;

async fn grant(peer: &mut Peer, key: &str, token: u64) {
    let asked = peer.next('A', key).await;
    peer.grant(&asked, token).await;
}

/// Answers renewals until the release, and returns how many there were.
async fn renew_until_release(peer: &mut Peer) -> usize {
    for count in 0.. {
        let asked = peer.read().await.unwrap();
        match asked.op {
            b'K' => peer.send(b'K', &asked, asked.token).await,
            b'R' => {
                peer.send(b'R', &asked, asked.token).await;
                return count;
            }
            op => panic!("the client asked {op}"),
        }
    }
    unreachable!()
}

#[tokio::test(start_paused = true)]
async fn hold_renews_until_the_work_is_done() {
    let (broker, _node, mut peer) = open().await;
    let hold = broker.hold(["k"]).run(|locks| async move {
        sleep(secs(100)).await;
        assert!(locks[0].remaining() > secs(5));
        locks[0].token().get()
    });
    let server = async {
        grant(&mut peer, "k", 7).await;
        renew_until_release(&mut peer).await
    };
    let (result, renewals) = tokio::join!(hold, server);
    assert_eq!(result.unwrap(), 7);
    assert!((19..=25).contains(&renewals), "{renewals} renewals in 100 s, with a lease of 15 s");
}

#[tokio::test(start_paused = true)]
async fn hold_tries_again_after_uncertain_answers() {
    let (broker, mut node, mut peer) = open().await;
    let hold = tokio::spawn(broker.hold(["k"]).run(async |_| ()));
    let asked = peer.next('A', "k").await;
    peer.send(b'B', &asked, 0).await;
    peer.next('A', "k").await;
    drop(peer);
    let mut peer = node.session("\n").await;
    grant(&mut peer, "k", 7).await;
    renew_until_release(&mut peer).await;
    hold.await.unwrap().unwrap();
}

#[tokio::test(start_paused = true)]
async fn work_is_dropped_before_the_lease_can_end() {
    let (broker, _node, mut peer) = open().await;
    let began = Instant::now();
    let hold = tokio::spawn(broker.hold(["k"]).run(async |_| pending::<()>().await));
    grant(&mut peer, "k", 7).await;
    let asked = peer.next('K', "k").await;
    let err = hold.await.unwrap().unwrap_err();
    assert_eq!(err.kind(), ErrorKind::Lost, "{err}");
    let took = began.elapsed();
    assert!(took < secs(15) + secs(5) && took > secs(14), "{took:?} {asked:?}");
}

#[tokio::test(start_paused = true)]
async fn a_lock_that_the_server_forgot_is_lost() {
    let (broker, _node, mut peer) = open().await;
    let hold = tokio::spawn(broker.hold(["k"]).run(async |_| ()));
    grant(&mut peer, "k", 7).await;
    let asked = peer.next('R', "k").await;
    peer.send(b'N', &asked, 7).await;
    assert_eq!(hold.await.unwrap().unwrap_err().kind(), ErrorKind::Lost);
}

#[tokio::test(start_paused = true)]
async fn a_renewal_without_an_answer_opens_another_session() {
    let (broker, mut node, mut peer) = open().await;
    let hold = tokio::spawn(broker.hold(["k"]).run(async |_| sleep(secs(30)).await));
    grant(&mut peer, "k", 7).await;
    peer.next('K', "k").await;
    let mut second = node.session("\n").await; // while the first one is open
    renew_until_release(&mut second).await;
    hold.await.unwrap().unwrap();
}

#[tokio::test(start_paused = true)]
async fn the_wait_is_exact_and_reported() {
    let (broker, _node, mut peer) = open().await;
    let reasons = Arc::new(Mutex::new(Vec::new()));
    let (began, seen) = (Instant::now(), reasons.clone());
    let hold =
        broker.hold(["k"]).wait(millis(5300)).on_waiting(move |reason| seen.lock().unwrap().push(reason.to_owned()));
    let hold = tokio::spawn(hold.run(async |_| ()));
    let asked = peer.next('A', "k").await;
    assert_eq!(asked.fields().wait, 5300);
    peer.send(b'Q', &asked, 0).await;
    peer.next('C', "k").await;
    assert!(began.elapsed() <= millis(5410), "{:?}", began.elapsed());
    peer.send(b'T', &asked, 0).await;
    assert_eq!(hold.await.unwrap().unwrap_err().kind(), ErrorKind::Timeout);
    assert_eq!(*reasons.lock().unwrap(), ["another client holds the lock"]);
}

#[tokio::test(start_paused = true)]
async fn closing_the_broker_ends_the_work() {
    let (broker, _node, mut peer) = open().await;
    let hold = tokio::spawn(broker.hold(["k"]).run(async |_| pending::<()>().await));
    grant(&mut peer, "k", 7).await;
    sleep(Duration::from_millis(1)).await;
    let (closed, _) = tokio::join!(broker.close(), renew_until_release(&mut peer));
    closed.unwrap();
    assert_eq!(hold.await.unwrap().unwrap_err().kind(), ErrorKind::Closed);
}

#[tokio::test(start_paused = true)]
async fn hold_starts_again_if_a_lock_is_lost_before_the_work() {
    let (broker, _node, mut peer) = open().await;
    let hold = tokio::spawn(broker.hold(["a", "b"]).run(async |_| ()));
    grant(&mut peer, "a", 1).await;
    let waiting = peer.next('A', "b").await;
    let renewal = peer.next('K', "a").await;
    peer.send(b'N', &renewal, 1).await;
    assert_eq!(peer.answer('C', "b", b'N').await.fields().claim, waiting.fields().claim);
    let release = peer.next('R', "a").await;
    peer.next('C', "b").await;
    peer.send(b'T', &waiting, 0).await;
    peer.send(b'N', &release, 1).await;
    grant(&mut peer, "a", 3).await;
    grant(&mut peer, "b", 4).await;
    renew_until_release(&mut peer).await;
    renew_until_release(&mut peer).await;
    hold.await.unwrap().unwrap();
}
