//! Leaders that answer late, and renewals that were sent twice.

use std::{sync::Arc, time::Duration};

use tokio::{
    task::{JoinHandle, JoinSet},
    time::{Instant, sleep, sleep_until, timeout},
};

use super::lab::{Asked, HERE, Net, Node, Peer, acquire, millis, secs, settle, start};
use crate::{Error, Lock, Ticket, TicketBroker, Token, identity::Identity};

pub(super) const OURS: Option<Identity> = Some(Identity { origin: 1, life: 1, generation: 1 });
const RESTORED: Option<Identity> = Some(Identity { origin: 1, life: 2, generation: 2 });
/// The ready frames of a leader that is dialed directly, and of one behind a load balancer.
const LEADERS: [&str; 2] = ["Lnode-1:5225\n", "Lhidden:1\n"];

/// A broker whose leader accepts each request after a delay.
fn slow_leader(ready: &'static str, delay: Duration) -> TicketBroker {
    let net = Net::default();
    tokio::spawn(serve(net.node(HERE), ready, delay));
    net.builder(&[HERE]).connect().unwrap()
}

async fn serve(mut node: Node, ready: &'static str, delay: Duration) {
    loop {
        tokio::spawn(answer_late(node.accept().await, ready, delay));
    }
}

async fn answer_late(mut peer: Peer, ready: &str, delay: Duration) {
    peer.greet(ready).await;
    peer.announce(true, OURS).await;
    let mut owed: Vec<(Instant, Asked)> = Vec::new();
    loop {
        let due = owed.first().map_or_else(Instant::now, |(due, _)| *due);
        tokio::select! {
            asked = peer.read() => match asked {
                None => return,
                Some(Asked { op: b'C', .. }) => {}
                Some(asked) => owed.push((Instant::now() + delay, asked)),
            },
            () = sleep_until(due), if !owed.is_empty() => {
                let (_, asked) = owed.remove(0);
                let token = asked.key[1..].parse().unwrap_or(7); // the number in a key such as k12
                peer.send(asked.op, &asked, token).await;
            }
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_hold_gets_and_keeps_its_lock_while_each_answer_takes_three_syncs_of_2300_milliseconds() {
    for ready in LEADERS {
        let broker = slow_leader(ready, 3 * millis(2300));
        broker.hold(["k"]).try_once().run(async |_| sleep(secs(45)).await).await.unwrap();
    }
}

/// A renewal waits for the commit in progress and for its own.
#[tokio::test(start_paused = true)]
async fn two_thousand_holds_keep_their_locks_while_each_answer_takes_two_syncs_of_a_second() {
    let broker = slow_leader(LEADERS[0], secs(2));
    let mut holds = JoinSet::new();
    for number in 1..=2000 {
        holds.spawn(broker.hold([format!("k{number}")]).run(async |_| sleep(secs(20)).await));
    }
    for result in holds.join_all().await {
        result.unwrap();
    }
}

/// A broker whose leader is `a:1`, and the follower `b:1`.
pub(super) async fn two_nodes() -> (TicketBroker, Peer, Peer) {
    let net = Net::default();
    let (mut a, mut b) = (net.node("a:1"), net.node("b:1"));
    let broker = net.builder(&["a:1", "b:1"]).connect().unwrap();
    let (mut old, mut next) = (a.session("La:1\n").await, b.session("La:1\n").await);
    old.announce(true, OURS).await;
    next.announce(false, OURS).await;
    (broker, old, next)
}

pub(super) async fn take_over(next: &mut Peer, identity: Option<Identity>) {
    next.announce(true, identity).await;
    next.raw(b"Lb:1\n").await;
}

fn renew(broker: &TicketBroker, lock: &Lock, lease: u8) -> JoinHandle<Result<(), Error>> {
    let (broker, lock) = (broker.clone(), lock.clone());
    tokio::spawn(async move { broker.renew_lock(&lock, lease).await.map(drop) })
}

/// A lock with half a second left. A renewal for a minute went to `a:1` two seconds ago, and just now to `b:1`.
struct Resent {
    broker: TicketBroker,
    ticket: Ticket,
    call: JoinHandle<Result<(), Error>>,
    attempts: [(Peer, Asked); 2],
}

impl Resent {
    async fn to(identity: Option<Identity>) -> Self {
        let (broker, mut old, mut next) = two_nodes().await;
        let acquired = acquire(&broker, "k", 5);
        old.answer('A', "k", b'A').await;
        let ticket = acquired.await.unwrap().unwrap();
        sleep(millis(27_500)).await;
        let call = renew(&broker, &ticket, 60);
        let first = old.next('K', "k").await;
        sleep(secs(2)).await;
        take_over(&mut next, identity).await;
        let second = next.next('K', "k").await;
        Self { broker, ticket, call, attempts: [(old, first), (next, second)] }
    }

    /// Answers an attempt, and returns the rest of the lease in seconds, rounded up.
    async fn answer(&mut self, attempt: usize, op: u8) -> u128 {
        let (peer, asked) = &mut self.attempts[attempt];
        peer.send(op, asked, 7).await;
        settle().await;
        self.ticket.remaining().as_millis().div_ceil(1000)
    }
}

#[tokio::test(start_paused = true)]
async fn each_answer_counts_from_its_own_attempt_and_confirms_no_later_renewal() {
    for (faster, slower, left) in [(0, 1, 58), (1, 0, 60)] {
        let mut resent = Resent::to(OURS).await;
        assert_eq!(resent.answer(faster, b'K').await, left);
        (&mut resent.call).await.unwrap().unwrap();
        let longer = renew(&resent.broker, &resent.ticket, 200);
        settle().await;
        assert_eq!(resent.answer(slower, b'K').await, 60);
        assert!(!longer.is_finished());
    }
}

#[tokio::test(start_paused = true)]
async fn a_refusal_of_either_attempt_ends_the_lock_for_good() {
    for (faster, slower) in [(0, 1), (1, 0)] {
        for [first, second] in [*b"NK", *b"KN"] {
            let mut resent = Resent::to(OURS).await;
            resent.answer(faster, first).await;
            assert_eq!(resent.answer(slower, second).await, 0);
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_late_answer_revives_no_expired_lock() {
    let mut resent = Resent::to(OURS).await;
    sleep(millis(600)).await;
    assert_eq!(resent.answer(0, b'K').await, 0);
    assert_eq!(resent.answer(1, b'K').await, 0);
}

#[tokio::test(start_paused = true)]
async fn a_late_answer_of_an_earlier_identity_changes_nothing() {
    for op in *b"KN" {
        let mut resent = Resent::to(RESTORED).await;
        assert_eq!(resent.answer(0, op).await, 1);
        assert!(!resent.call.is_finished());
    }
}

#[tokio::test(start_paused = true)]
async fn renewals_leave_a_frozen_leader_at_once_although_they_have_all_places() {
    let (broker, mut old, mut next) = two_nodes().await;
    let places = broker.0.renewals.available_permits();
    for _ in 0..places {
        let broker = broker.clone();
        tokio::spawn(async move { broker.renew("k", Token::new(7).unwrap(), secs(60)).await });
        old.next('K', "k").await;
    }
    let began = Instant::now();
    take_over(&mut next, OURS).await;
    for _ in 0..places {
        next.next('K', "k").await;
    }
    assert!(began.elapsed() < millis(20), "{:?}", began.elapsed());
}

#[tokio::test(start_paused = true)]
async fn a_slow_leader_that_freezes_is_left_as_soon_as_a_fast_one() {
    for lateness in [secs(0), secs(4)] {
        let net = Net::default();
        let mut node = net.node(HERE);
        let broker = net.builder(&[HERE]).connect().unwrap();
        broker.cluster().patience.note_answer(lateness);
        start(broker.hold(["k"]));
        let mut sessions = Vec::new();
        for _ in 0..3 {
            sessions.push(node.leader("La:1\n").await);
        }
        let froze = Instant::now();
        node.leader("Lb:1\n").await.next('A', "k").await;
        assert!((millis(500)..millis(700)).contains(&froze.elapsed()), "{:?}", froze.elapsed());
    }
}

#[tokio::test(start_paused = true)]
async fn patience_delays_no_overdue_renewal() {
    for ready in LEADERS {
        let net = Net::default();
        let mut node = net.node(HERE);
        let broker = net.builder(&[HERE]).connect().unwrap();
        let hold = tokio::spawn(broker.hold(["k"]).lease(secs(6)).run(async |_| sleep(secs(20)).await));
        let mut dead = node.session(ready).await;
        dead.announce(true, OURS).await;
        dead.answer('A', "k", b'A').await;
        dead.next('K', "k").await;
        broker.cluster().patience.note_answer(secs(5));
        tokio::spawn(serve(node, ready, Duration::ZERO));
        hold.await.unwrap().unwrap();
    }
}

/// A session is replaced only after a third of a lease or the learned patience, and a silent one ends after `SILENT_TIME`.
#[tokio::test(start_paused = true)]
async fn sessions_that_wait_for_late_answers_do_not_pile_up() {
    for ready in LEADERS {
        let net = Net::default();
        let mut node = net.node(HERE);
        let broker = net.builder(&[HERE]).connect().unwrap();
        let mut first = node.session(ready).await;
        first.announce(true, OURS).await;
        for lease in [1, 3, 15, 60] {
            let key = format!("k{lease}");
            tokio::spawn(broker.hold([&key]).lease(secs(lease)).run(async |_| sleep(secs(90)).await));
            let asked = first.next('A', &key).await;
            first.send(b'A', &asked, lease).await;
        }
        start(broker.hold(["waiter"]));
        let (began, open) = (Instant::now(), Arc::new(()));
        let mut most = 0;
        while began.elapsed() < secs(60) {
            let Ok(mut peer) = timeout(secs(1), node.accept()).await else { continue };
            peer.probes = true;
            let counted = open.clone();
            most = most.max(Arc::strong_count(&open) - 1);
            tokio::spawn(async move {
                answer_late(peer, ready, secs(1000)).await;
                drop(counted);
            });
        }
        assert!((2..=10).contains(&most), "{most} sessions");
    }
}
