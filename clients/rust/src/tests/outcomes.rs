//! What a hold reports when a lock is held, nested, or in an outage.

use std::future::pending;

use tokio::time::{Instant, sleep, timeout};

use super::lab::{HERE, Net, Peer, millis, open, secs};
use crate::{ErrorKind, addresses::first_success, connect::redial};

/// Answers acquires with `op`, and confirms renewals and releases.
async fn answer(mut peer: Peer, op: u8) {
    while let Some(asked) = peer.read().await {
        match asked.op {
            b'A' => peer.send(op, &asked, asked.owner).await,
            b'C' => {}
            same => peer.send(same, &asked, asked.token).await,
        }
    }
}

#[tokio::test(start_paused = true)]
async fn held_only_if_a_server_says_so() {
    for (op, cause) in [(b'T', ErrorKind::Held), (b'B', ErrorKind::Busy), (0, ErrorKind::NotConnected)] {
        let (broker, _, peer) = open().await;
        if op == 0 {
            drop(peer);
            sleep(secs(1)).await;
        } else {
            tokio::spawn(answer(peer, op));
        }
        for hold in [broker.hold(["k"]).try_once(), broker.hold(["k"]).wait(secs(3))] {
            let err = hold.run(async |_| ()).await.unwrap_err();
            assert!(err.kind() == ErrorKind::Timeout && err.is(cause), "{err}");
            assert_eq!(err.is(ErrorKind::Held), op == b'T', "{err}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_lost_attempt_of_the_same_call_is_not_held() {
    for (wait, held) in [(10, false), (20, true)] {
        let (broker, mut node, mut peer) = open().await;
        let hold = tokio::spawn(broker.hold(["k"]).wait(secs(wait)).run(async |_| ()));
        peer.next('A', "k").await;
        drop(peer);
        let mut peer = node.session("\n").await;
        let asked = peer.next('A', "k").await;
        peer.send(b'Q', &asked, 0).await;
        peer.next('C', "k").await;
        peer.send(b'T', &asked, 0).await;
        let err = hold.await.unwrap().unwrap_err();
        assert_eq!((err.kind(), err.is(ErrorKind::Held)), (ErrorKind::Timeout, held), "{err}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_nested_hold_fails_at_once() {
    let (broker, _node, peer) = open().await;
    tokio::spawn(answer(peer, b'A'));
    let inner = || broker.hold(["c", "a"]).try_once().run(async |_| ());
    let outer = broker.hold(["a"]).run(async |_| {
        assert_eq!(inner().await.unwrap_err().kind(), ErrorKind::Nested);
        let deeper = broker.hold(["b"]).run(|_| inner()).await.unwrap();
        assert_eq!(deeper.unwrap_err().kind(), ErrorKind::Nested);
        tokio::spawn(inner()).await.unwrap().unwrap();
    });
    outer.await.unwrap();
    inner().await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_renewal_follows_an_outage_at_once() {
    for round in 0..20 {
        let net = Net::default();
        let mut node = net.node(HERE);
        let broker = net.builder(&[HERE]).connect().unwrap();
        let mut peer = node.session("\n").await;
        let hold = tokio::spawn(broker.hold(["k"]).run(|_| pending::<()>()));
        let asked = peer.next('A', "k").await;
        peer.grant(&asked, 7).await;
        drop(node);
        let _silent = (round % 2 == 0).then_some(peer); // or closed
        sleep(secs(11)).await;
        let back = Instant::now();
        net.node(HERE).session("\n").await.next('K', "k").await;
        assert!(back.elapsed() < millis(450), "round {round}: {:?}", back.elapsed());
        hold.abort();
    }
}

#[tokio::test(start_paused = true)]
async fn a_hanging_dial_is_repeated_only_while_a_lease_is_at_risk() {
    for at_risk in [true, false] {
        let back = Instant::now() + millis(3100);
        let connect = || async move { if Instant::now() < back { pending().await } else { Ok(()) } };
        assert_eq!(timeout(millis(3400), redial(connect, || at_risk)).await.is_ok(), at_risk);
    }
}

#[tokio::test(start_paused = true)]
async fn a_loss_names_a_revoked_client_token() {
    let (broker, mut node, mut peer) = open().await;
    let hold = tokio::spawn(broker.hold(["k"]).run(|_| pending::<()>()));
    let asked = peer.next('A', "k").await;
    peer.grant(&asked, 7).await;
    peer.raw(b"Eauth_failed\n").await;
    tokio::spawn(async move {
        loop {
            node.session("Eauth_failed\n").await;
        }
    });
    let err = hold.await.unwrap().unwrap_err();
    assert!(err.kind() == ErrorKind::Lost && err.to_string().contains("no longer accepts the client token"), "{err}");
}

#[tokio::test(start_paused = true)]
async fn a_dial_gets_past_addresses_that_refuse_or_are_silent() {
    let dial = |address: &'static str| async move {
        match address {
            "refuses" => Err(std::io::Error::other(address)),
            "silent" => pending().await,
            _ => Ok(address),
        }
    };
    let began = Instant::now();
    assert_eq!(first_success(["refuses", "silent", "works", "unused"].map(dial).into()).await.unwrap(), "works");
    assert_eq!(began.elapsed(), millis(250));
    assert_eq!(first_success(["refuses", "refuses"].map(dial).into()).await.unwrap_err().to_string(), "refuses");
}
