//! Holds under `ticketing run`.

use std::{env, process::Command};

use super::lab::{Peer, open_serving, secs, start};
use crate::{ErrorKind, wire::extension::Frame};

const PARENT: u64 = 41;

/// Answers a request for the holders with one grant.
async fn name_holder(peer: &mut Peer, token: u64, slots: u32) {
    let asked = peer.next('O', "k").await;
    let holders = &[&token.to_be_bytes()[..], &slots.to_be_bytes(), &[0; 4]].concat();
    peer.frame(Frame { version: 1, count: 1, holders, ..asked.reply(b'O') }).await;
}

/// The variable would change other tests, so this one repeats itself in a process of its own.
#[tokio::test(start_paused = true)]
async fn a_wait_for_the_lock_of_a_parent_is_nested() {
    if env::var("TICKETING_HOLDING") != Ok(PARENT.to_string()) {
        let mut test = Command::new(env::current_exe().unwrap());
        test.arg("a_wait_for_the_lock_of_a_parent_is_nested").env("TICKETING_HOLDING", PARENT.to_string());
        let text = String::from_utf8(test.output().unwrap().stdout).unwrap();
        return assert!(text.contains("1 passed"), "{text}");
    }
    let shared = u32::MAX;
    for (holder, their_slots, own_slots, is_nested) in [
        (PARENT, 1, 1, true),
        (PARENT, 1, shared, true),
        (PARENT, shared, 1, true),
        (PARENT, 2, 2, false),
        (9, 1, 1, false),
    ] {
        let (broker, _node, mut peer) = open_serving().await;
        let tried = start(broker.hold(["k"]).slots(own_slots).try_once());
        peer.answer('A', "k", b'T').await;
        name_holder(&mut peer, holder, their_slots).await;
        assert!(tried.await.unwrap().unwrap_err().is(if is_nested { ErrorKind::Nested } else { ErrorKind::Held }));

        let waiting = start(broker.hold(["k"]).slots(own_slots));
        peer.answer('A', "k", b'Q').await;
        name_holder(&mut peer, holder, their_slots).await;
        if is_nested {
            assert_eq!(waiting.await.unwrap().unwrap_err().kind(), ErrorKind::Nested);
        } else {
            peer.quiet(secs(9)).await;
        }
    }
}
