//! Any address can lead to the leader. Here, `HERE` is a load balancer.

use tokio::time::Instant;

use super::lab::{HERE, Net, Node, acquire, millis, secs, start};
use crate::TicketBroker;

fn balancer() -> (TicketBroker, Node, Net) {
    let net = Net::default();
    let node = net.node(HERE);
    (net.builder(&[HERE]).connect().unwrap(), node, net)
}

#[tokio::test(start_paused = true)]
async fn the_client_dials_until_it_reaches_the_leader() {
    let (broker, mut node, _) = balancer();
    start(broker.hold(["k"]));
    for (ready, attempt) in [("La:1\n", 1), ("Lb:1\n", 2)] {
        let (began, mut followers) = (Instant::now(), Vec::new());
        for _ in 0..5 {
            followers.push(node.follower(ready).await);
        }
        let mut leader = node.leader(ready).await;
        assert_eq!(leader.answer('A', "k", b'Q').await.fields().attempt, attempt);
        assert!((millis(250)..millis(700)).contains(&began.elapsed()), "{:?}", began.elapsed());
        for mut follower in followers {
            follower.closed(millis(150)).await;
        }
        tokio::join!(node.quiet(secs(60)), leader.quiet(secs(60)));
    }
}

#[tokio::test(start_paused = true)]
async fn a_silent_leader_starts_the_search() {
    for recovers in [false, true] {
        let (broker, mut node, _) = balancer();
        start(broker.hold(["k"]));
        let mut old = node.leader("La:1\n").await;
        let asked = old.next('A', "k").await;
        let began = Instant::now();
        let _follower = node.follower("La:1\n").await;
        assert!((millis(500)..millis(700)).contains(&began.elapsed()), "{:?}", began.elapsed());
        if recovers {
            old.quiet(secs(30)).await;
            old.grant(&asked, 7).await;
            old.next('R', "k").await;
        } else {
            assert_eq!(node.leader("Lb:1\n").await.next('A', "k").await.fields().attempt, 2);
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_frozen_leader_fails_no_short_wait() {
    let (broker, mut node, _) = balancer();
    let hold = start(broker.hold(["k"]).wait(secs(3)));
    let mut old = node.leader("La:1\n").await;
    old.next('A', "k").await;
    let mut others = Vec::new();
    for _ in 0..2 {
        others.push(node.accept().await); // the frozen node again
        others.push(node.accept().await);
        others.push(node.follower("Lb:1\n").await);
    }
    let mut leader = node.leader("Lb:1\n").await;
    leader.answer('A', "k", b'A').await;
    leader.answer('R', "k", b'R').await;
    hold.await.unwrap().unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_node_that_never_gets_ready_does_not_block_the_address() {
    let (broker, mut node, _) = balancer();
    acquire(&broker, "k", 2);
    let _cut_off = node.session("").await;
    node.leader("La:1\n").await.next('A', "k").await;
}

#[tokio::test(start_paused = true)]
async fn a_second_route_takes_over_only_when_the_first_ends() {
    let (broker, mut node, net) = balancer();
    let mut direct = net.node("a:1");
    start(broker.hold(["k"]));
    let mut first = node.leader("La:1\n").await;
    first.answer('A', "k", b'Q').await;
    let mut second = direct.leader("La:1\n").await;
    tokio::join!(first.quiet(secs(60)), second.quiet(secs(60)));
    drop(first);
    second.next('A', "k").await;
}

#[tokio::test(start_paused = true)]
async fn an_old_cluster_is_not_searched() {
    let (_broker, mut node, _) = balancer();
    let _follower = node.session("La:1\n").await;
    node.quiet(secs(60)).await;
}
