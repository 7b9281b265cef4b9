use std::time::Duration;

use tokio::time::{Instant, sleep};

use super::lab::{HERE, Net, acquire, held, millis, open, secs, settle, start};
use crate::{
    Domain, ErrorKind,
    wire::{Reply, server},
};

const OTHER: &str = "node-2:5225";

#[tokio::test(start_paused = true)]
async fn requests_follow_the_leader() {
    let net = Net::default();
    let (mut one, mut two) = (net.node(HERE), net.node(OTHER));
    let broker = net.builder(&[HERE]).connect().unwrap();
    let mut first = one.session("Lnode-1:5225\n").await;
    let call = acquire(&broker, "k", 60);
    let asked = first.next('A', "k").await;
    first.grant(&asked, 7).await;
    assert_eq!(call.await.unwrap().unwrap().domain(), Domain::Cluster);
    let asked = first.next('R', "k").await;
    first.send(b'R', &asked, 7).await;

    let waiting = acquire(&broker, "k", 60);
    first.next('A', "k").await;
    first.raw(b"Lnode-2:5225\n").await;
    let retired = Instant::now();
    let unsent = acquire(&broker, "other", 60);
    let mut second = two.session("Lnode-1:5225\n").await; // it doesn't know yet
    second.quiet(millis(500)).await;
    second.raw(b"Lnode-2:5225\n").await;
    let asked = second.next('A', "other").await;
    second.grant(&asked, 8).await;
    assert!(unsent.await.unwrap().is_ok());
    // The old leader has a second to answer.
    assert_eq!(waiting.await.unwrap().unwrap_err().kind(), ErrorKind::Indeterminate);
    assert!(retired.elapsed() >= secs(1) && retired.elapsed() < millis(1200), "{:?}", retired.elapsed());
}

#[tokio::test(start_paused = true)]
async fn several_single_servers_are_no_cluster() {
    let net = Net::default();
    let (mut one, _two) = (net.node(HERE), net.node(OTHER));
    let broker = net.builder(&[HERE, OTHER]).connect().unwrap();
    one.session("\n").await.closed(secs(1)).await;
    let err = acquire(&broker, "k", 1).await.unwrap().unwrap_err();
    assert!(err.to_string().contains("single server"), "{err}");
}

#[tokio::test(start_paused = true)]
async fn a_rejected_token_fails_at_once() {
    let net = Net::default();
    let mut node = net.node(HERE);
    let broker = net.builder(&[HERE]).connect().unwrap();
    let waiting = acquire(&broker, "k", 60);
    node.session("Eauth_failed\n").await;
    assert_eq!(waiting.await.unwrap().unwrap_err().kind(), ErrorKind::AuthenticationFailed);
    assert!(!broker.wait_ready(secs(60)).await);
    assert_eq!(broker.ready().unwrap_err().kind(), ErrorKind::AuthenticationFailed);
    assert!(broker.ready().unwrap_err().to_string().contains("TICKETING_CLIENT_FILE"));
    node.quiet(secs(3)).await;
    let mut peer = node.session("\n").await; // the token was added
    settle().await;
    assert!(broker.wait_ready(secs(1)).await);
    let call = acquire(&broker, "k", 1);
    let asked = peer.next('A', "k").await;
    peer.grant(&asked, 7).await;
    assert!(call.await.unwrap().is_ok());
}

#[tokio::test(start_paused = true)]
async fn a_durable_single_server_says_so() {
    let net = Net::default();
    let mut node = net.node(HERE);
    let broker = net.builder(&[HERE]).connect().unwrap();
    let mut peer = node.session("\n\n").await;
    let call = acquire(&broker, "k", 1);
    let asked = peer.next('A', "k").await;
    peer.grant(&asked, 7).await;
    assert_eq!(call.await.unwrap().unwrap().domain(), Domain::Cluster);
}

#[tokio::test(start_paused = true)]
async fn a_silent_server_is_left_after_10_s() {
    let (broker, mut node, mut peer) = open().await;
    peer.state(true).await;
    peer.probes = true;
    let began = Instant::now();
    let call = acquire(&broker, "k", 60);
    let end = peer.closed(secs(15)).await;
    assert!((10..=12).contains(&(end - began).as_secs()), "{:?}", end - began);
    assert_eq!(call.await.unwrap().unwrap_err().kind(), ErrorKind::Indeterminate);
    node.session("\n").await;
}

#[tokio::test(start_paused = true)]
async fn a_server_that_is_too_old_is_refused_until_it_is_upgraded() {
    let (broker, mut node, mut peer) = open().await;
    peer.too_old = true;
    let hold = start(broker.hold(["k"]));
    peer.closed(secs(1)).await;
    let (first, second) = (hold.await.unwrap().unwrap_err(), acquire(&broker, "k", 60).await.unwrap().unwrap_err());
    for err in [first, second] {
        assert!(err.is(ErrorKind::Config) && err.to_string().contains("the server is too old"), "{err}");
    }

    let mut peer = node.leader("\n").await;
    settle().await;
    let call = acquire(&broker, "k", 60);
    peer.answer('A', "k", b'A').await;
    assert!(call.await.unwrap().is_ok());
}

#[tokio::test(start_paused = true)]
async fn concurrent_requests_share_a_write() {
    let (broker, _node, mut peer) = open().await;
    settle().await;
    let calls: Vec<_> = (0..50).map(|_| acquire(&broker, "k", 60)).collect();
    for owner in 1..=50 {
        assert_eq!(peer.next('A', "k").await.owner, owner);
    }
    calls.iter().for_each(tokio::task::JoinHandle::abort);
}

#[tokio::test(start_paused = true)]
async fn an_unanswered_renewal_moves_to_the_next_session() {
    let (_broker, mut node, mut peer, ticket) = held().await;
    let server = async {
        peer.next('K', "k").await;
        drop(peer);
        let mut peer = node.session("\n").await;
        let asked = peer.next('K', "k").await;
        peer.send(b'K', &asked, 7).await;
        peer
    };
    let (result, _peer) = tokio::join!(ticket.renew(secs(30)), server);
    result.unwrap();
    sleep(Duration::ZERO).await;
}

#[tokio::test(start_paused = true)]
async fn a_second_grant_of_a_held_lock_does_not_release_it() {
    let (_broker, mut node, mut peer, ticket) = held().await;
    let mut again = Vec::new();
    server::append(&Reply { op: b'A', token: 7, owner: 1, text: "k", extended: None }, &mut again);
    peer.raw(&again).await;
    peer.closed(secs(1)).await; // no acquire waits for it
    node.session("\n").await.quiet(secs(5)).await;
    assert!(ticket.remaining() > secs(20));
}

#[tokio::test(start_paused = true)]
async fn a_removed_client_token_is_no_rejected_one() {
    let (broker, mut node, mut peer) = open().await;
    peer.raw(b"Eauth_failed\n").await;
    settle().await;
    let call = acquire(&broker, "k", 5); // it waits for the next session, which may have a new token
    let mut peer = node.session("\n").await;
    let asked = peer.next('A', "k").await;
    peer.grant(&asked, 7).await;
    assert!(call.await.unwrap().is_ok());
}
