use std::time::Duration;

use tokio::time::{Instant, sleep};

use super::lab::{acquire, held, millis, secs, settle};
use crate::{ErrorKind, Token, clock::tests::SLEPT};

#[tokio::test(start_paused = true)]
async fn release_says_what_happened() {
    for (op, kind) in [(b'R', None), (b'N', Some(ErrorKind::NotCurrent))] {
        let (_broker, _node, mut peer, ticket) = held().await;
        let call = tokio::spawn(ticket.release());
        let asked = peer.next('R', "k").await;
        assert_eq!(asked.token, 7);
        peer.send(op, &asked, 7).await;
        assert_eq!(call.await.unwrap().err().map(|err| err.kind()), kind);
        peer.quiet(secs(1)).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_release_is_retried_with_its_exact_token() {
    let (_broker, mut node, mut peer, ticket) = held().await;
    let call = tokio::spawn(ticket.release());
    peer.next('R', "k").await;
    drop(peer);
    let mut peer = node.session("\n").await;
    let asked = peer.next('R', "k").await;
    assert_eq!(asked.token, 7);
    peer.send(b'N', &asked, 7).await;
    let err = call.await.unwrap().unwrap_err();
    assert!(err.is(ErrorKind::NotCurrent) && err.is(ErrorKind::Indeterminate), "{err}");
}

#[tokio::test(start_paused = true)]
async fn a_release_without_an_answer_is_an_error_after_5_s() {
    let (_broker, _node, mut peer, ticket) = held().await;
    let began = Instant::now();
    let call = tokio::spawn(ticket.release());
    peer.next('R', "k").await;
    let err = call.await.unwrap().unwrap_err();
    assert_eq!(began.elapsed().as_secs(), 5);
    assert!(err.kind() == ErrorKind::Indeterminate && err.may_be_locked(), "{err}");
}

#[tokio::test(start_paused = true)]
async fn a_dropped_ticket_is_released_in_the_background() {
    let (_broker, _node, mut peer, ticket) = held().await;
    let lock = (*ticket).clone();
    drop(ticket);
    assert_eq!(lock.remaining(), Duration::ZERO);
    lock.expired().await;
    assert_eq!(peer.next('R', "k").await.token, 7);
}

#[tokio::test(start_paused = true)]
async fn a_dropped_release_goes_on_in_the_background() {
    let (_broker, mut node, mut peer, ticket) = held().await;
    let call = tokio::spawn(ticket.release());
    peer.next('R', "k").await;
    call.abort();
    drop(peer);
    assert_eq!(node.session("\n").await.next('R', "k").await.token, 7);
}

#[tokio::test(start_paused = true)]
async fn a_detached_ticket_stays_locked() {
    let (broker, _node, mut peer, ticket) = held().await;
    let (key, token) = ticket.detach();
    peer.quiet(secs(1)).await;
    let call = tokio::spawn(async move { broker.release(&key, token).await });
    let asked = peer.next('R', "k").await;
    peer.send(b'R', &asked, 7).await;
    call.await.unwrap().unwrap();
    assert_eq!("7".parse::<Token>().unwrap(), token);
    assert_eq!(Token::new(0), None);
}

#[tokio::test(start_paused = true)]
async fn a_renewal_counts_from_the_moment_before_it_was_sent() {
    let (_broker, _node, mut peer, ticket) = held().await;
    sleep(secs(5)).await;
    let server = async {
        let asked = peer.next('K', "k").await;
        assert_eq!((asked.token, asked.fields().lease), (7, 100_000));
        sleep(secs(2)).await;
        peer.send(b'K', &asked, 7).await;
    };
    let (result, ()) = tokio::join!(ticket.renew(secs(100)), server);
    result.unwrap();
    assert!(ticket.remaining() <= secs(98) && ticket.remaining() > secs(97));
}

#[tokio::test(start_paused = true)]
async fn an_expired_ticket_never_comes_back() {
    let (_broker, _node, mut peer, ticket) = held().await;
    let lock = (*ticket).clone();
    sleep(millis(29_900)).await;
    let server = async {
        let asked = peer.next('K', "k").await;
        lock.expired().await;
        peer.send(b'K', &asked, 7).await;
        peer
    };
    let (result, mut peer) = tokio::join!(ticket.renew(secs(100)), server);
    assert!(result.unwrap_err().may_be_locked());
    assert_eq!(ticket.remaining(), Duration::ZERO);
    assert_eq!(ticket.renew(secs(100)).await.unwrap_err().kind(), ErrorKind::NotCurrent);
    drop(ticket);
    assert_eq!(peer.next('R', "k").await.token, 7);
}

#[tokio::test(start_paused = true)]
async fn a_lease_goes_on_while_the_machine_sleeps() {
    let (_broker, _node, _peer, ticket) = held().await;
    let began = Instant::now();
    SLEPT.set(secs(60));
    ticket.expired().await;
    SLEPT.set(Duration::ZERO);
    assert!(began.elapsed() <= secs(1));
    assert_eq!(ticket.remaining(), Duration::ZERO);
}

#[tokio::test(start_paused = true)]
async fn close_releases_what_is_held() {
    let (broker, mut node, mut peer, _ticket) = held().await;
    let waiting = acquire(&broker, "other", 60);
    let others = peer.next('A', "other").await;
    let closing = tokio::spawn({
        let broker = broker.clone();
        async move { broker.close().await }
    });
    peer.next('C', "other").await;
    peer.send(b'T', &others, 0).await;
    let asked = peer.next('R', "k").await;
    peer.send(b'R', &asked, 7).await;
    closing.await.unwrap().unwrap();
    assert_eq!(waiting.await.unwrap().unwrap_err().kind(), ErrorKind::Closed);
    peer.closed(secs(1)).await;
    assert_eq!(acquire(&broker, "k", 1).await.unwrap().unwrap_err().kind(), ErrorKind::Closed);
    node.quiet(secs(10)).await;
}

#[tokio::test(start_paused = true)]
async fn close_gives_up_after_5_s() {
    let (broker, _node, mut peer, _ticket) = held().await;
    let began = Instant::now();
    assert_eq!(broker.close().await.unwrap_err().kind(), ErrorKind::Indeterminate);
    assert!(began.elapsed() <= millis(5300), "{:?}", began.elapsed());
    peer.closed(secs(1)).await;
}

#[tokio::test(start_paused = true)]
async fn the_broker_ends_with_its_last_clone_and_ticket() {
    let (broker, mut node, mut peer, ticket) = held().await;
    drop(broker);
    settle().await;
    drop(ticket);
    let asked = peer.next('R', "k").await;
    peer.send(b'R', &asked, 7).await;
    peer.closed(secs(1)).await;
    node.quiet(secs(10)).await;
}
