//! What an error says about the holder.

use std::future::pending;

use tokio::time::sleep;

use super::lab::{open_serving, secs, start};
use crate::{ErrorKind, testing, wire::extension::Frame};

#[tokio::test(start_paused = true)]
async fn the_message_says_only_what_the_server_has_said() {
    const HELD: &str = "timeout: another client holds the lock";
    let (broker, _node, mut peer) = open_serving().await;
    let timeout = Frame { kind: b'T', key: "k", ..Frame::default() };
    for (reply, end) in [
        (timeout, HELD.into()),
        (Frame { cooldown: 5000, ..timeout }, "timeout: the key is cooling down for another 5s".into()),
        (Frame { count: 1, held_for: 12, ..timeout }, format!("{HELD}: a client without a name has held it for 12ms")),
        (
            Frame { count: 3, held_by: "a\r\u{202e}", held_for: 961_000, ..timeout },
            format!(r#"{HELD}: "a\r\u{{202e}}" has held it for 16m1s, and is one of 3 holders"#),
        ),
    ] {
        let hold = start(broker.hold(["k"]).try_once());
        let id = peer.next('A', "k").await.owner;
        peer.frame(Frame { id, ..reply }).await;
        let err = hold.await.unwrap().unwrap_err();
        assert!(err.is(ErrorKind::Held) && err.to_string().ends_with(&end), "{err}");
        assert_eq!(err.blocker().is_some(), reply.count > 0);
    }
}

#[tokio::test(start_paused = true)]
async fn the_stand_in_names_the_holder() {
    let (broker, server) = testing::start();
    tokio::spawn(server.new_broker().hold(["k"]).run(|_| pending::<()>()));
    sleep(secs(60)).await;
    let err = broker.hold(["j", "k"]).wait(secs(30)).run(async |_| ()).await.unwrap_err();
    let blocker = err.blocker().unwrap();
    assert_eq!((err.key(), blocker.held_for.as_secs(), blocker.holder_count), (Some("k"), 90, 1));
    assert!(!blocker.holder.is_empty() && err.to_string().contains(&blocker.holder), "{err}");
}
