//! Slots, notes, namespaces, and the tokens that reveal deadlocks.

use super::lab::{Net, acquire, open_serving, secs};
use crate::{ErrorKind, Token};

#[tokio::test(start_paused = true)]
async fn only_one_slot_is_exclusive() {
    let (broker, _node, mut peer) = open_serving().await;
    let hold = || broker.hold(["k"]).note("web-1:80");
    for (hold, slots) in [(hold().slots(1), 0), (hold().slots(5), 5), (hold().shared(), 0xffff_ffff)] {
        let exclusive = tokio::spawn(hold.run(async |locks| locks[0].is_exclusive()));
        let fields = peer.answer('A', "k", b'A').await.fields();
        peer.answer('R', "k", b'R').await;
        assert_eq!((fields.slots, fields.note, exclusive.await.unwrap().unwrap()), (slots, "web-1:80", slots == 0));
    }
}

#[tokio::test(start_paused = true)]
async fn a_waiter_names_its_newest_grants_of_the_same_servers() {
    let (broker, _node, mut peer) = open_serving().await;
    let net = Net::default();
    let mut node = net.node("other:5225");
    let elsewhere = net.builder(&["other:5225"]).connect().unwrap().hold(["k"]);
    let mut other = node.leader("\n").await;
    let inner = broker.hold((11..30).map(|n| n.to_string()));
    tokio::spawn(broker.hold(["10"]).run(|_| inner.run(|_| elsewhere.run(async |_| ()))));
    for n in 10..30u64 {
        let asked = peer.next('A', &n.to_string()).await;
        let tokens: Vec<u8> = (n.saturating_sub(16).max(10)..n).flat_map(u64::to_be_bytes).collect();
        assert_eq!(asked.fields().holding, tokens);
        peer.grant(&asked, n).await;
    }
    assert!(other.next('A', "k").await.fields().holding.is_empty());
}

#[tokio::test(start_paused = true)]
async fn every_call_learns_of_a_denial() {
    let (broker, _node, mut peer) = open_serving().await;
    let call = acquire(&broker, "k", 5);
    peer.fail('A', "k", "denied").await;
    let token = Token::new(7).unwrap();
    let (hold, ()) = tokio::join!(broker.hold(["k"]).run(async |_| ()), peer.fail('A', "k", "denied"));
    let (renew, ()) = tokio::join!(broker.renew("k", token, secs(1)), peer.fail('K', "k", "denied"));
    let (release, ()) = tokio::join!(broker.release("k", token), peer.fail('R', "k", "denied"));
    for result in [call.await.unwrap().map(drop), hold, renew, release] {
        assert_eq!(result.unwrap_err().kind(), ErrorKind::Denied);
    }
}
