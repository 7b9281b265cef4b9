//! What an error says about the holder.

use std::future::pending;

use tokio::time::sleep;

use super::lab::{millis, open_serving, secs, start};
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
        (
            Frame { count: 1, held_by: "ci", held_for: 12, note: "run\n7", reserve: 7_140_000, ..timeout },
            r#": "ci" has held it for 12ms, and has reserved it for another 1h59m (note: "run\n7")"#.into(),
        ),
    ] {
        let hold = start(broker.hold(["k"]).try_once());
        let id = peer.next('A', "k").await.owner;
        peer.frame(Frame { id, ..reply }).await;
        let err = hold.await.unwrap().unwrap_err();
        assert!(err.is(ErrorKind::Held) && err.to_string().ends_with(&end), "{err}");
        assert_eq!(err.blocker().is_some(), reply.count > 0);
        let reserved_for = err.blocker().and_then(|blocker| blocker.reserved_for);
        assert_eq!(reserved_for, (reply.reserve > 0).then(|| millis(reply.reserve)));
    }
}

#[tokio::test(start_paused = true)]
async fn the_stand_in_names_the_holder() {
    let (broker, server) = testing::start();
    tokio::spawn(server.new_broker().hold(["k"]).note("import").run(|_| pending::<()>()));
    sleep(secs(60)).await;
    let err = broker.hold(["j", "k"]).wait(secs(30)).run(async |_| ()).await.unwrap_err();
    let blocker = err.blocker().unwrap();
    assert_eq!((err.key(), blocker.held_for.as_secs(), blocker.holder_count), (Some("k"), 90, 1));
    assert_eq!(blocker.note, "import");
    assert!(!blocker.holder.is_empty() && err.to_string().contains(&blocker.holder), "{err}");
}
