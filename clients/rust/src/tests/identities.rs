//! Addresses that lead to several clusters, and servers that have lost their data.

use std::{future::pending, time::Duration};

use tokio::{
    task::JoinHandle,
    time::{Instant, sleep},
};

use super::lab::{HERE, Net, Node, Peer, acquire, millis, secs, settle, start};
use crate::{Error, ErrorKind, Ticket, TicketBroker, Token, identity::Identity, wire::extension::Frame};

const OURS: Option<Identity> = Some(Identity { origin: 1, life: 1, generation: 1 });
const RESTORED: Option<Identity> = Some(Identity { origin: 1, life: 2, generation: 2 });
const MOVED: Option<Identity> = Some(Identity { origin: 1, life: 7 << 32 | 1, generation: 2 });
const THEIRS: Option<Identity> = Some(Identity { origin: 2, life: 3, generation: 3 });
const SINGLE: &str = "\n\n";

async fn leader(node: &mut Node, ready: &str, identity: Option<Identity>) -> Peer {
    let mut peer = node.session(ready).await;
    peer.announce(true, identity).await;
    peer
}

async fn follower(node: &mut Node, ready: &str, identity: Option<Identity>) -> Peer {
    let mut peer = node.session(ready).await;
    peer.announce(false, identity).await;
    peer
}

/// Lets a node answer each hello, and nothing else, until the task is aborted.
fn idle(mut peer: Peer) -> JoinHandle<()> {
    tokio::spawn(async move { peer.quiet(secs(3600)).await })
}

/// A broker with the addresses `a:1` and `b:1`.
fn two_addresses() -> (TicketBroker, Node, Node) {
    let net = Net::default();
    let (a, b) = (net.node("a:1"), net.node("b:1"));
    (net.builder(&["a:1", "b:1"]).connect().unwrap(), a, b)
}

/// A broker with one address, which has followed this identity until its connection ended.
async fn after(identity: Option<Identity>) -> (TicketBroker, Node, Net) {
    let net = Net::default();
    let mut node = net.node(HERE);
    let broker = net.builder(&[HERE]).connect().unwrap();
    leader(&mut node, "La:1\n", identity).await.quiet(millis(1)).await;
    settle().await;
    (broker, node, net)
}

async fn ticket(broker: &TicketBroker, peer: &mut Peer) -> Ticket {
    let call = acquire(broker, "k", 5);
    peer.answer('A', "k", b'A').await;
    call.await.unwrap().unwrap()
}

async fn answer_lost(peer: &mut Peer, op: char) {
    let asked = peer.next(op, "k").await;
    peer.frame(Frame { token: asked.fields().token, code: "lost", ..asked.reply(b'N') }).await;
}

fn assert_refused(err: &Error, addrs: [&str; 2]) {
    assert!(err.kind() == ErrorKind::NotConnected && err.is(ErrorKind::Config), "{err}");
    assert!(addrs.iter().all(|addr| err.to_string().contains(addr)), "{err}");
}

fn assert_data_lost(err: &Error, kind: ErrorKind) {
    assert!(err.kind() == kind && err.is(ErrorKind::DataLost), "{err}");
    assert!(err.to_string().contains("the server has lost its data"), "{err}");
}

#[tokio::test(start_paused = true)]
async fn two_clusters_are_refused_until_only_one_serves() {
    for ending in ["closes", "loses its leader", "freezes"] {
        let (broker, mut a, mut b) = two_addresses();
        let first = acquire(&broker, "k", 60);
        let mut ours = leader(&mut a, "La:1\n", OURS).await;
        ours.quiet(millis(40)).await;
        let mut theirs = follower(&mut b, "Lc:1\n", THEIRS).await;
        let calls = async {
            assert_refused(&first.await.unwrap().unwrap_err(), ["a:1", "b:1"]);
            assert_refused(&broker.hold(["k"]).run(async |_| ()).await.unwrap_err(), ["a:1", "b:1"]);
            assert_refused(&broker.observe("k").next().await.unwrap_err(), ["a:1", "b:1"]);
            assert_refused(&broker.ready().unwrap_err(), ["a:1", "b:1"]);
        };
        tokio::join!(calls, ours.quiet(millis(500)), theirs.quiet(millis(500)));

        match ending {
            "closes" => drop(theirs),
            "loses its leader" => theirs.announce(false, None).await,
            _ => {}
        }
        let began = Instant::now();
        drop(ticket(&broker, &mut ours).await);
        assert!(began.elapsed() <= millis(251), "{ending}: {:?}", began.elapsed());
    }
}

#[tokio::test(start_paused = true)]
async fn a_silent_address_delays_only_the_first_acquire() {
    for (first_answer, delay) in [(0, 50), (120, 120), (280, 250)] {
        let (broker, mut a, _silent) = two_addresses();
        sleep(millis(first_answer)).await;
        let mut ours = leader(&mut a, "La:1\n", OURS).await;
        for want in [delay, 0] {
            let began = Instant::now();
            let _key_and_token = ticket(&broker, &mut ours).await.detach();
            assert!((millis(want.max(2) - 2)..=millis(want)).contains(&began.elapsed()), "{:?}", began.elapsed());
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_dead_address_and_a_node_without_a_leader_delay_nothing() {
    let net = Net::default();
    let (mut a, mut b) = (net.node("a:1"), net.node("b:1"));
    let broker = net.builder(&["a:1", "b:1", "dead:1"]).connect().unwrap();
    let began = Instant::now();
    let _leaderless = follower(&mut b, "La:1\n", None).await;
    drop(ticket(&broker, &mut leader(&mut a, "La:1\n", OURS).await).await);
    assert_eq!(began.elapsed(), Duration::ZERO);
}

#[tokio::test(start_paused = true)]
async fn a_late_rival_stops_acquires_but_no_renewal_or_release() {
    let (broker, mut a, mut b) = two_addresses();
    let mut ours = leader(&mut a, "La:1\n", OURS).await;
    let held = ticket(&broker, &mut ours).await;
    let mut theirs = leader(&mut b, "Lb:1\n", THEIRS).await;
    settle().await;
    let calls = async {
        assert_refused(&acquire(&broker, "other", 1).await.unwrap().unwrap_err(), ["a:1", "b:1"]);
        held.renew(secs(30)).await.unwrap();
        held.release().await.unwrap();
    };
    let server = async {
        ours.answer('K', "k", b'K').await;
        ours.answer('R', "k", b'R').await;
    };
    tokio::join!(calls, server, theirs.quiet(secs(5)));
}

/// A broker that follows `a:1`, and has just seen another cluster at `b:1`.
async fn in_conflict() -> (TicketBroker, Peer, Peer) {
    let (broker, mut a, mut b) = two_addresses();
    let mut ours = leader(&mut a, "La:1\n", OURS).await;
    let _key_and_token = ticket(&broker, &mut ours).await.detach();
    let theirs = follower(&mut b, "Lb:1\n", THEIRS).await;
    settle().await;
    (broker, ours, theirs)
}

#[tokio::test(start_paused = true)]
async fn a_broker_with_a_cluster_waits_through_a_brief_conflict() {
    let (broker, mut ours, mut theirs) = in_conflict().await;
    let hold = start(broker.hold(["k"]));
    tokio::join!(ours.quiet(secs(15)), theirs.quiet(secs(15)));
    assert!(!hold.is_finished());
    ours.next('A', "k").await; // the other node has frozen
}

#[tokio::test(start_paused = true)]
async fn a_lasting_conflict_fails_each_call_by_the_end_of_its_wait() {
    let (broker, ours, theirs) = in_conflict().await;
    let (_ours, _theirs, began) = (idle(ours), idle(theirs), Instant::now());
    let refused_after = async |hold: crate::Hold| {
        assert_refused(&start(hold).await.unwrap().unwrap_err(), ["a:1", "b:1"]);
        began.elapsed().as_secs()
    };
    let observed = async {
        let mut observer = broker.observe("k");
        loop {
            let err = observer.next().await.unwrap_err();
            if err.kind() != ErrorKind::CutOff {
                assert_refused(&err, ["a:1", "b:1"]);
                return began.elapsed().as_secs();
            }
        }
    };
    let (short, endless) = (broker.hold(["k"]).wait(secs(2)), broker.hold(["k"]));
    assert_eq!(tokio::join!(refused_after(short), refused_after(endless), observed), (2, 20, 20));
    assert_eq!(refused_after(broker.hold(["k"])).await, 20);
}

#[tokio::test(start_paused = true)]
async fn a_holder_keeps_its_lock_across_a_move() {
    let (broker, mut a, mut b) = two_addresses();
    let mut old = leader(&mut a, "La:1\n", OURS).await;
    let held = ticket(&broker, &mut old).await;
    let mut moved = leader(&mut b, "Lb:1\n", MOVED).await;
    settle().await;
    let calls = async {
        held.renew(secs(30)).await.unwrap();
        held.release().await.unwrap();
    };
    let server = async {
        moved.answer('K', "k", b'K').await;
        moved.answer('R', "k", b'R').await;
    };
    tokio::join!(calls, server);
    drop(ticket(&broker, &mut moved).await);
}

#[tokio::test(start_paused = true)]
async fn a_broken_connection_sends_no_renewal_to_the_rival() {
    let (broker, mut a, mut b) = two_addresses();
    let mut ours = leader(&mut a, "La:1\n", OURS).await;
    let held = ticket(&broker, &mut ours).await;
    let mut theirs = leader(&mut b, "Lb:1\n", THEIRS).await;
    settle().await;
    drop(ours);
    let server = async { leader(&mut a, "La:1\n", OURS).await.answer('K', "k", b'K').await };
    let (renewed, ..) = tokio::join!(held.renew(secs(30)), server, theirs.quiet(millis(900)));
    renewed.unwrap();

    let (renewed, ()) = tokio::join!(held.renew(secs(30)), answer_lost(&mut theirs, 'K'));
    assert_data_lost(&renewed.unwrap_err(), ErrorKind::NotCurrent);
}

#[tokio::test(start_paused = true)]
async fn an_earlier_life_and_a_node_without_an_identity_are_skipped() {
    for (identity, sends_state) in [(OURS, true), (None, true), (None, false)] {
        let (broker, mut a, mut b) = two_addresses();
        start(broker.hold(["k"]));
        let mut skipped = a.session("La:1\n").await;
        if sends_state {
            skipped.announce(true, identity).await;
        }
        skipped.quiet(millis(20)).await;
        leader(&mut b, "Lb:1\n", RESTORED).await.answer('A', "k", b'Q').await;
        skipped.quiet(secs(200)).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_cluster_that_sends_no_state_is_used() {
    let (broker, mut a, mut b) = two_addresses();
    let mut follower = b.session("La:1\n").await;
    follower.probes = true; // it would close the connection
    drop(ticket(&broker, &mut a.session("La:1\n").await).await);
    follower.quiet(secs(5)).await;
}

#[tokio::test(start_paused = true)]
async fn a_cluster_is_used_once_its_upgrade_has_given_it_an_identity() {
    let (broker, mut a, mut b) = two_addresses();
    let mut faster = follower(&mut b, "La:1\n", None).await;
    let mut old = a.session("La:1\n").await;
    old.send_state(Frame { level: 7, serving: 1, ..Frame::default() }).await;
    assert_eq!(acquire(&broker, "k", 60).await.unwrap().unwrap_err().kind(), ErrorKind::Unsupported);

    faster.announce(false, OURS).await;
    old.closed(secs(2)).await;
    drop(ticket(&broker, &mut leader(&mut a, "La:1\n", OURS).await).await);
}

#[tokio::test(start_paused = true)]
async fn waiters_follow_a_restore_at_once_and_take_no_grant_of_the_earlier_life() {
    let (broker, mut a, mut b) = two_addresses();
    let mut old = leader(&mut a, "La:1\n", OURS).await;
    start(broker.hold(["k"]));
    old.answer('A', "k", b'Q').await;
    let plain = acquire(&broker, "plain", 60);
    let asked = old.next('A', "plain").await;

    let began = Instant::now();
    let mut new = leader(&mut b, "Lb:1\n", RESTORED).await;
    assert_eq!(new.answer('A', "k", b'Q').await.fields().attempt, 2);
    assert_eq!(began.elapsed(), Duration::ZERO);
    old.grant(&asked, 7).await;
    assert_eq!(plain.await.unwrap().unwrap_err().kind(), ErrorKind::Indeterminate);
}

#[tokio::test(start_paused = true)]
async fn anything_else_gets_acquires_only_after_250_s() {
    for (identity, sends_state) in [(THEIRS, true), (OURS, true), (None, true), (None, false)] {
        let (broker, mut node, _) = after(RESTORED).await;
        start(broker.hold(["k"]));
        let mut other = node.session(SINGLE).await;
        if sends_state {
            other.announce(true, identity).await;
        }
        let began = Instant::now();
        let short = acquire(&broker, "short", 100);
        other.next('A', "k").await;
        assert!((secs(250)..secs(252)).contains(&began.elapsed()), "{:?}", began.elapsed());
        let err = short.await.unwrap().unwrap_err();
        assert!(err.kind() == ErrorKind::Timeout && err.is(ErrorKind::NotConnected), "{err}");
        assert!(err.to_string().contains("another cluster") && err.to_string().contains(" in 15"), "{err}");
    }
}

#[tokio::test(start_paused = true)]
async fn the_wait_ends_when_both_age_and_absence_reach_250_s() {
    for (absence, age, wait) in [(300, 250, 0), (100, 3600, 150), (300, 1, 249)] {
        let (broker, mut node, _) = after(OURS).await;
        let mut peer = follower(&mut node, SINGLE, None).await;
        peer.quiet(secs(absence)).await;
        peer.announce_age(true, THEIRS, age * 1000).await;
        settle().await;
        let began = Instant::now();
        start(broker.hold(["k"]));
        peer.next('A', "k").await;
        assert!(began.elapsed().abs_diff(secs(wait)) <= secs(2), "{:?}, want {wait} s", began.elapsed());
    }
}

#[tokio::test(start_paused = true)]
async fn a_single_server_that_pauses_its_service_is_no_other_cluster() {
    let (broker, mut node, _) = after(OURS).await;
    let mut peer = follower(&mut node, SINGLE, None).await;
    for _ in 0..2 {
        peer.quiet(secs(300)).await;
        peer.announce(true, OURS).await;
        let _key_and_token = ticket(&broker, &mut peer).await.detach();
        peer.announce(false, None).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_frozen_cluster_does_not_keep_the_client_for_ever() {
    let (broker, mut a, mut b) = two_addresses();
    let _frozen = follower(&mut a, "La:2\n", RESTORED).await;
    let mut old = leader(&mut b, "Lb:1\n", OURS).await;
    let began = Instant::now();
    start(broker.hold(["k"]));
    old.next('A', "k").await;
    assert!((secs(250)..secs(254)).contains(&began.elapsed()), "{:?}", began.elapsed());
}

#[tokio::test(start_paused = true)]
async fn the_search_behind_a_load_balancer_passes_another_cluster() {
    let (broker, mut node, _) = after(OURS).await;
    start(broker.hold(["k"]));
    for _ in 0..3 {
        idle(leader(&mut node, "Lb:1\n", THEIRS).await);
    }
    leader(&mut node, "La:1\n", OURS).await.next('A', "k").await;
}

#[tokio::test(start_paused = true)]
async fn the_search_goes_on_beside_a_configured_leader_of_an_earlier_life() {
    let (broker, mut balancer, mut b) = two_addresses();
    start(broker.hold(["k"]));
    idle(follower(&mut balancer, "Lc:1\n", RESTORED).await);
    settle().await;
    idle(leader(&mut b, "Lb:1\n", OURS).await);
    settle().await;
    leader(&mut balancer, "Lc:1\n", RESTORED).await.next('A', "k").await;
}

#[tokio::test(start_paused = true)]
async fn a_leader_outside_the_list_must_have_the_followed_identity() {
    let (broker, mut node, net) = after(OURS).await;
    let (mut theirs, mut ours) = (net.node("b:1"), net.node("c:1"));
    start(broker.hold(["k"]));
    drop(node.session("Mb:1\n").await);
    let mut stranger = leader(&mut theirs, "Lb:1\n", THEIRS).await;
    stranger.quiet(millis(50)).await;
    idle(follower(&mut node, "Lc:1\n", OURS).await);
    let server = async { leader(&mut ours, "Lc:1\n", OURS).await.next('A', "k").await };
    tokio::join!(server, stranger.quiet(secs(1)));
}

#[tokio::test(start_paused = true)]
async fn a_holder_is_told_that_the_server_has_lost_its_data() {
    for (before, now) in [(OURS, THEIRS), (OURS, RESTORED), (OURS, OURS), (OURS, None), (None, None)] {
        for (work, op) in [(secs(3600), 'K'), (secs(1), 'R')] {
            let (broker, mut node, _) = after(before).await;
            let hold = tokio::spawn(broker.hold(["k"]).run(move |_| sleep(work)));
            leader(&mut node, SINGLE, before).await.answer('A', "k", b'A').await;
            let mut emptied = leader(&mut node, SINGLE, now).await;
            answer_lost(&mut emptied, op).await;
            assert_data_lost(&hold.await.unwrap().unwrap_err(), ErrorKind::Lost);
        }
    }
}

#[tokio::test(start_paused = true)]
async fn an_answer_without_a_code_means_lost_data_only_from_another_cluster() {
    let (broker, mut node, _) = after(OURS).await;
    for identity in [OURS, None] {
        let mut peer = node.session(SINGLE).await;
        peer.announce(true, identity).await;
        let (released, _) = tokio::join!(broker.release("k", Token::new(7).unwrap()), peer.answer('R', "k", b'N'));
        assert_eq!(released.unwrap_err().is(ErrorKind::DataLost), identity.is_none());
    }
}

#[tokio::test(start_paused = true)]
async fn the_first_release_of_a_broker_can_learn_of_the_loss() {
    let net = Net::default();
    let mut node = net.node(HERE);
    let broker = net.builder(&[HERE]).connect().unwrap();
    let server = async {
        let mut peer = node.session(SINGLE).await;
        sleep(millis(5)).await;
        peer.announce(true, OURS).await;
        answer_lost(&mut peer, 'R').await;
    };
    let (released, ()) = tokio::join!(broker.release("k", Token::new(7).unwrap()), server);
    assert_data_lost(&released.unwrap_err(), ErrorKind::NotCurrent);
}

#[tokio::test(start_paused = true)]
async fn an_earlier_life_gets_no_renewal_and_no_release() {
    let (broker, mut node, _) = after(RESTORED).await;
    let hold = tokio::spawn(broker.hold(["k"]).run(|_| pending::<()>()));
    leader(&mut node, SINGLE, RESTORED).await.answer('A', "k", b'A').await;
    leader(&mut node, SINGLE, OURS).await.quiet(secs(200)).await;
    let err = hold.await.unwrap().unwrap_err();
    assert!(err.kind() == ErrorKind::Lost && err.to_string().contains("another cluster"), "{err}");
}
