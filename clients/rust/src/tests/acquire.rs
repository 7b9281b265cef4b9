use std::time::Duration;

use tokio::time::{Instant, sleep, timeout};

use super::lab::{HERE, Net, acquire, millis, open, secs, settle};
use crate::{Domain, ErrorKind, TicketBroker};

#[tokio::test(start_paused = true)]
async fn invalid_arguments_are_rejected_before_anything_is_sent() {
    let (broker, _node, mut peer) = open().await;
    let long = "k".repeat(129);
    for (key, wait, lease, work, kind) in [
        ("", 1, 1000, 0, ErrorKind::InvalidKey),
        ("a b", 1, 1000, 0, ErrorKind::InvalidKey),
        ("a\r", 1, 1000, 0, ErrorKind::InvalidKey),
        (&long, 1, 1000, 0, ErrorKind::InvalidKey),
        ("k", 255_001, 1000, 0, ErrorKind::UnsupportedDuration),
        ("k", 1, 0, 0, ErrorKind::UnsupportedDuration),
        ("k", 1, 250_001, 0, ErrorKind::UnsupportedDuration),
        ("k", 1, 250_000, 250_001, ErrorKind::UnsupportedDuration),
        ("k", 1, 2000, 2001, ErrorKind::InsufficientLease),
    ] {
        let err = broker.acquire(key, millis(wait), millis(lease), millis(work)).await.unwrap_err();
        assert_eq!(err.kind(), kind, "{key:?} {wait} {lease} {work}");
        assert!(!err.may_be_locked());
    }
    peer.quiet(secs(5)).await;
}

#[tokio::test(start_paused = true)]
async fn parts_of_a_second_round_up() {
    let (broker, _node, mut peer) = open().await;
    let call = broker.acquire("k", millis(1), millis(1001), millis(1500));
    let server = async {
        let asked = peer.next('A', "k").await;
        assert_eq!((asked.wait, asked.lease), (1, 2));
        peer.grant(&asked, 7).await;
    };
    let (ticket, ()) = tokio::join!(call, server);
    let ticket = ticket.unwrap();
    assert_eq!((ticket.token().get(), ticket.key(), ticket.domain()), (7, "k", Domain::SingleProcess));
    assert!(ticket.remaining() <= secs(2) && ticket.remaining() > millis(1900));
}

#[tokio::test(start_paused = true)]
async fn the_answers_of_the_server_decide() {
    let (broker, _node, mut peer) = open().await;
    for (op, kind) in [(b'T', ErrorKind::Timeout), (b'B', ErrorKind::Busy)] {
        let call = acquire(&broker, "k", 5);
        let asked = peer.next('A', "k").await;
        peer.send(op, &asked, 0).await;
        let err = call.await.unwrap().unwrap_err();
        assert_eq!(err.kind(), kind);
        assert!(!err.may_be_locked(), "{err}");
    }
    peer.quiet(secs(1)).await; // busy is not tried again
}

#[tokio::test(start_paused = true)]
async fn a_late_connection_does_not_restart_the_wait() {
    let net = Net::default();
    let broker = net.builder(&[HERE]).connect().unwrap();
    let call = acquire(&broker, "k", 10);
    sleep(millis(6500)).await;
    let mut peer = net.node(HERE).session("\n").await;
    let asked = peer.next('A', "k").await;
    assert!(asked.wait <= 4, "{asked:?}");
    peer.grant(&asked, 7).await;
    assert!(call.await.unwrap().is_ok());
}

#[tokio::test(start_paused = true)]
async fn an_unsent_acquire_times_out_with_the_reason() {
    let broker = Net::default().builder(&[HERE]).connect().unwrap();
    let began = Instant::now();
    let err = acquire(&broker, "k", 3).await.unwrap().unwrap_err();
    assert_eq!(began.elapsed().as_secs(), 3);
    assert!(err.is(ErrorKind::Timeout) && err.is(ErrorKind::NotConnected) && !err.may_be_locked(), "{err}");
    assert!(err.to_string().contains("node-1:5225: connect: "), "{err}");
}

#[tokio::test(start_paused = true)]
async fn acquires_above_the_limit_wait_in_the_client() {
    let net = Net::default();
    let mut node = net.node(HERE);
    let broker = net.builder(&[HERE]).max_pending(1).connect().unwrap();
    let mut peer = node.session("\n").await;
    let first = acquire(&broker, "a", 60);
    let asked = peer.next('A', "a").await;
    let err = acquire(&broker, "b", 2).await.unwrap().unwrap_err();
    assert!(err.is(ErrorKind::Timeout) && err.is(ErrorKind::ClientCapacity), "{err}");
    // A request counts until it is answered, also when its caller has given up.
    first.abort();
    peer.next('C', "a").await;
    let second = acquire(&broker, "b", 5);
    peer.quiet(secs(1)).await;
    peer.send(b'T', &asked, 0).await;
    let asked = peer.next('A', "b").await;
    peer.grant(&asked, 8).await;
    assert!(second.await.unwrap().is_ok());
}

#[tokio::test(start_paused = true)]
async fn after_the_deadline_the_acquire_is_cancelled_and_the_answer_decides() {
    let (broker, _node, mut peer) = open().await;
    for (answer, kind) in
        [(Some(b'T'), ErrorKind::Timeout), (Some(b'A'), ErrorKind::Indeterminate), (None, ErrorKind::Indeterminate)]
    {
        let began = Instant::now();
        let call = acquire(&broker, "k", 2);
        let asked = peer.next('A', "k").await;
        assert_eq!(peer.next('C', "k").await.owner, asked.owner);
        let waited = began.elapsed();
        assert!(waited >= secs(2) && waited <= millis(2150), "cancelled after {waited:?}");
        if let Some(op) = answer {
            peer.send(op, &asked, 9).await;
        }
        let err = call.await.unwrap().unwrap_err();
        assert_eq!(err.kind(), kind, "{err}");
        assert!(began.elapsed() <= millis(2400), "{:?}", began.elapsed());
        if answer.is_none() {
            sleep(secs(1)).await;
            peer.grant(&asked, 9).await; // the client still waits for it
        }
        if answer != Some(b'T') {
            let release = peer.next('R', "k").await;
            assert_eq!(release.token, 9);
            peer.send(b'R', &release, 9).await;
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_dropped_future_withdraws_its_acquire_and_no_other() {
    let (broker, _node, mut peer) = open().await;
    let other = acquire(&broker, "other", 60);
    let others = peer.next('A', "other").await;
    for grant in [false, true] {
        let call = acquire(&broker, "k", 60);
        let asked = peer.next('A', "k").await;
        call.abort();
        assert_eq!(peer.next('C', "k").await.owner, asked.owner);
        if grant {
            peer.grant(&asked, 9).await;
            let release = peer.next('R', "k").await;
            assert_eq!(release.token, 9);
            peer.send(b'R', &release, 9).await;
        } else {
            peer.send(b'T', &asked, 0).await;
        }
        peer.quiet(secs(2)).await;
    }
    peer.grant(&others, 10).await;
    assert!(other.await.unwrap().is_ok());
}

#[tokio::test(start_paused = true)]
async fn a_lost_answer_is_indeterminate_and_the_acquire_is_never_sent_again() {
    let long = [b'E'; 200];
    for end in
        [&b"M10.0.0.9:5225\n"[..], b"Eno_leader\n", b"Ebad_op\n", b"Eauth_failed\n", b"?", b"Tshort\n", &long, b""]
    {
        let (broker, mut node, mut peer) = open().await;
        let call = acquire(&broker, "k", 5);
        peer.next('A', "k").await;
        peer.raw(end).await;
        drop(peer);
        let err = call.await.unwrap().unwrap_err();
        assert_eq!(err.kind(), ErrorKind::Indeterminate, "after {end:?}: {err}");
        assert!(err.may_be_locked());
        node.session("\n").await.quiet(secs(1)).await;
    }
}

#[tokio::test(start_paused = true)]
async fn unknown_replies_end_the_session_and_stray_grants_are_released() {
    let (broker, mut node, mut peer) = open().await;
    let call = acquire(&broker, "k", 5);
    let mut asked = peer.next('A', "k").await;
    asked.owner += 1;
    peer.grant(&asked, 9).await;
    assert_eq!(call.await.unwrap().unwrap_err().kind(), ErrorKind::Indeterminate);
    peer.closed(secs(1)).await;
    assert_eq!(node.session("\n").await.next('R', "k").await.token, 9);
}

#[tokio::test(start_paused = true)]
async fn a_grant_with_too_little_time_left_is_released() {
    let (broker, _node, mut peer) = open().await;
    peer.state(true).await;
    peer.probes = true; // and never answered, so the lease counts from the request
    let call = async { broker.acquire("k", secs(60), secs(10), secs(5)).await };
    let server = async {
        let asked = peer.next('A', "k").await;
        timeout(secs(6), async { while peer.read().await.is_some() {} }).await.unwrap_err();
        peer.grant(&asked, 9).await;
        assert_eq!(peer.next('R', "k").await.token, 9);
    };
    let (result, ()) = tokio::join!(call, server);
    let err = result.unwrap_err();
    assert!(err.is(ErrorKind::InsufficientLease) && err.may_be_locked(), "{err}");
}

#[tokio::test(start_paused = true)]
async fn answered_probes_move_the_start_of_the_lease() {
    let (broker, _node, mut peer) = open().await;
    let call = async { broker.acquire("k", secs(60), secs(10), secs(8)).await };
    let server = async {
        let asked = peer.next('A', "k").await;
        peer.quiet(secs(40)).await; // it answers probes
        peer.grant(&asked, 9).await;
    };
    let (ticket, ()) = tokio::join!(call, server);
    assert!(ticket.unwrap().remaining() >= secs(8));
}

#[tokio::test(start_paused = true)]
async fn a_wait_of_zero_is_one_immediate_attempt() {
    let (broker, _node, mut peer) = open().await;
    let began = Instant::now();
    let call = acquire(&broker, "k", 0);
    assert_eq!(peer.next('A', "k").await.wait, 0);
    peer.next('C', "k").await;
    assert_eq!(call.await.unwrap().unwrap_err().kind(), ErrorKind::Indeterminate);
    assert!(began.elapsed() < millis(5400));
}

#[tokio::test(start_paused = true)]
async fn a_broker_with_an_invalid_address_says_so() {
    let broker = TicketBroker::connect(["no port:"]);
    assert!(!broker.wait_ready(secs(5)).await);
    assert_eq!(broker.ready().unwrap_err().kind(), ErrorKind::Config);
    let err = broker.acquire("k", Duration::ZERO, secs(1), Duration::ZERO).await.unwrap_err();
    assert!(err.to_string().contains("no port:"), "{err}");
    settle().await;
}

#[tokio::test(start_paused = true)]
async fn waiters_for_one_key_leave_room_for_other_keys() {
    let net = Net::default();
    let mut node = net.node(HERE);
    let broker = net.builder(&[HERE]).max_pending(2).connect().unwrap();
    let mut peer = node.session("\n").await;
    assert!(broker.wait_ready(secs(1)).await);
    for (key, wait) in [("held", 60), ("held", 60), ("held", 60), ("a", 60), ("a", 60), ("b", 1), ("b", 60)] {
        acquire(&broker, key, wait);
    }
    let first = peer.next('A', "held").await;
    peer.next('A', "held").await;
    // Two keys are pending at most.
    for key in ["a", "a", "b"] {
        let asked = peer.next('A', key).await;
        peer.quiet(secs(2)).await;
        peer.send(b'T', &asked, 0).await;
    }
    peer.quiet(secs(1)).await;
    peer.send(b'T', &first, 0).await;
    peer.next('A', "held").await;
}
