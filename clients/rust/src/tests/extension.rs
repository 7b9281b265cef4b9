//! Negotiation, cooldowns, minimums and trace contexts.

use tokio::time::{Instant, sleep};

use super::lab::{HERE, Net, acquire, millis, open, open_serving, secs, start};
use crate::{
    ErrorKind, Token,
    wire::extension::{Frame, parse_trace_parent},
};

const HEADER: &str = "00-11111111111111111111111111111111-2222222222222222-01";

#[tokio::test(start_paused = true)]
async fn requests_wait_for_the_state() {
    let (broker, _node, mut peer) = open().await;
    peer.probes = true;
    start(broker.hold(["k"]));
    assert_eq!(peer.next('R', "k").await.token, 0);
    acquire(&broker, "plain", 5);
    peer.quiet(secs(1)).await;
    peer.state(true).await;
    assert_eq!(peer.next('A', "k").await.fields().attempt, 1);
    assert_eq!(peer.next('A', "plain").await.extended, None);
}

#[tokio::test(start_paused = true)]
async fn a_leader_below_the_base_level_gets_no_request_until_its_level_rises() {
    for level in [1, 7, 10] {
        let (broker, _node, mut peer) = open().await;
        let early = acquire(&broker, "k", 60);
        peer.send_state(Frame { level, serving: 1, ..Frame::default() }).await;
        let (began, token) = (Instant::now(), Token::new(7).unwrap());
        let text = format!(
            "the server is at feature level {level}, but this library needs 11: \
             an admin must finish its upgrade (\"ticketing status\" says how)"
        );
        for err in [
            early.await.unwrap().unwrap_err(),
            broker.hold(["k"]).run(async |_| ()).await.unwrap_err(),
            broker.hold(["k"]).job().run(async |_| Ok::<(), ()>(())).await.unwrap_err(),
            broker.renew("k", token, secs(1)).await.unwrap_err(),
            broker.release("k", token).await.unwrap_err(),
            broker.observe("k").next().await.unwrap_err(),
        ] {
            assert!(err.kind() == ErrorKind::Unsupported && err.to_string().contains(&text), "{err}");
        }
        assert!(began.elapsed() < millis(100), "{:?}", began.elapsed());
        peer.quiet(secs(1)).await;

        peer.state(true).await;
        peer.quiet(secs(1)).await;
        start(broker.hold(["k"]));
        peer.next('A', "k").await;
    }
}

#[tokio::test(start_paused = true)]
async fn the_level_of_a_node_that_does_not_serve_is_no_error() {
    for ready in ["\n\n", "Lnode-1:5225\n"] {
        let net = Net::default();
        let mut node = net.node(HERE);
        let broker = net.builder(&[HERE]).connect().unwrap();
        let mut peer = node.session(ready).await;
        peer.send_state(Frame { level: 1, ..Frame::default() }).await;
        sleep(secs(1)).await;
        let hold = start(broker.hold(["k"]).shared());
        sleep(secs(1)).await;
        assert!(!hold.is_finished());
    }
}

#[tokio::test(start_paused = true)]
async fn a_failure_ends_one_call_and_not_the_session() {
    let (broker, _node, mut peer) = open_serving().await;
    for (code, kind) in [("level", ErrorKind::Unsupported), ("future", ErrorKind::Protocol)] {
        let hold = start(broker.hold(["k"]));
        let (release, ()) = tokio::join!(broker.release_with_cooldown("k", Token::new(7).unwrap(), secs(1)), async {
            for _ in 0..2 {
                let id = peer.read().await.unwrap().owner;
                peer.frame(Frame { kind: b'F', id, code, ..Frame::default() }).await;
            }
        });
        assert_eq!((hold.await.unwrap().unwrap_err().kind(), release.unwrap_err().kind()), (kind, kind));
    }
}

#[tokio::test(start_paused = true)]
async fn only_a_success_cools_down() {
    let (broker, _node, mut peer) = open_serving().await;
    for (outcome, cooldown) in [(Ok(()), 2), (Err(()), 0)] {
        let hold = tokio::spawn(broker.hold(["k"]).run_with_cooldown(millis(3) / 2, async move |_| outcome));
        peer.answer('A', "k", b'A').await;
        assert_eq!(peer.answer('R', "k", b'R').await.fields().cooldown, cooldown);
        assert_eq!(hold.await.unwrap().unwrap(), outcome);
    }
}

#[tokio::test(start_paused = true)]
async fn more_than_seven_days_are_not_sent() {
    let (broker, _node, mut peer) = open_serving().await;
    let long = secs(7 * 86_400) + millis(1);
    for err in [
        broker.hold(["k"]).minimum(long).run(async |_| ()).await.unwrap_err(),
        broker.hold(["k"]).run_with_cooldown(long, async |_| Ok::<(), ()>(())).await.unwrap_err(),
        broker.release_with_cooldown("k", Token::new(7).unwrap(), long).await.unwrap_err(),
    ] {
        assert_eq!(err.kind(), ErrorKind::UnsupportedDuration);
    }
    peer.quiet(secs(1)).await;
}

#[tokio::test(start_paused = true)]
async fn an_unconfirmed_cooldown_is_reported_and_retried() {
    let (broker, mut node, mut peer) = open_serving().await;
    let began = Instant::now();
    let hold = tokio::spawn(broker.hold(["k"]).run_with_cooldown(secs(60), async |_| Ok::<(), ()>(())));
    peer.answer('A', "k", b'A').await;
    drop(peer);
    assert_eq!((hold.await.unwrap().unwrap_err().kind(), began.elapsed().as_secs()), (ErrorKind::NoCooldown, 5));
    assert_eq!(node.leader("\n").await.next('R', "k").await.fields().cooldown, 60_000);
}

#[tokio::test(start_paused = true)]
async fn a_cooldown_survives_close_and_a_dropped_future() {
    let (broker, mut node, mut peer) = open_serving().await;
    let call = acquire(&broker, "k", 5);
    peer.answer('A', "k", b'A').await;
    let release = tokio::spawn(call.await.unwrap().unwrap().release_with_cooldown(secs(60)));
    peer.next('R', "k").await;
    drop(peer);
    let close = tokio::spawn(async move { broker.close().await });
    sleep(millis(500)).await;
    release.abort();
    let mut peer = node.leader("\n").await;
    assert_eq!(peer.answer('R', "k", b'R').await.fields().cooldown, 60_000);
    assert_eq!(peer.read().await, None);
    close.await.unwrap().unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_minimum_holds_only_if_the_work_starts() {
    let (broker, _node, mut peer) = open_serving().await;
    let hold = start(broker.hold(["a", "b"]).minimum(secs(60)).try_once());
    let claim = peer.answer('A', "a", b'A').await.fields().claim;
    peer.answer('A', "b", b'T').await;
    assert_eq!(peer.answer('C', "a", b'R').await.fields().claim, claim);
    assert!(hold.await.unwrap().unwrap_err().is(ErrorKind::Held));

    let hold = tokio::spawn(broker.hold(["a"]).minimum(secs(60)).run(|_| sleep(secs(9))));
    peer.answer('A', "a", b'A').await;
    peer.quiet(secs(1)).await;
    hold.abort();
    peer.next('R', "a").await;
}

#[tokio::test(start_paused = true)]
async fn a_release_continues_the_trace_of_its_acquire() {
    tokio::task_local! { static PARENT: String; }
    let net = Net::default();
    let mut node = net.node(HERE);
    let broker = net.builder(&[HERE]).trace_parent_fn(|| PARENT.try_with(String::clone).ok()).connect().unwrap();
    let mut peer = node.leader("\n").await;
    let calls = tokio::spawn(async move {
        PARENT.scope(HEADER.into(), broker.hold(["k"]).run(async |_| ())).await?;
        PARENT.scope(HEADER.into(), broker.acquire("k", secs(5), secs(30), secs(0))).await?.release().await
    });
    for op in *b"ARAR" {
        let trace = peer.answer(op.into(), "k", op).await.extended.map(|x| x.trace.unwrap().to_vec());
        assert_eq!(trace, Some([&[0x11; 16][..], &[0x22; 8], &[1]].concat()));
    }
    calls.await.unwrap().unwrap();
}

#[test]
fn invalid_trace_parents_are_ignored() {
    for (from, to) in [
        ("00-", "ff-"),
        ("11", "00"),
        ("22", "00"),
        ("22", "AA"),
        ("-01", ""),
        ("01", "+1"),
        ("01", "é"),
        ("01", "01-x"),
    ] {
        assert_eq!(parse_trace_parent(&HEADER.replace(from, to)), None, "{to}");
    }
    assert_eq!(parse_trace_parent(&HEADER.replace("-01", "-00")).unwrap()[24], 0);
    assert!(parse_trace_parent(&(HEADER.replace("00-", "01-") + "-more")).is_some());
}
