//! The line that acquired a lock, and the mark of work that ended with an error.

use std::time::Duration;

use super::lab::{open_at, secs};

#[tokio::test(start_paused = true)]
async fn the_renewal_of_a_ticket_names_the_line_of_its_acquire() {
    let (broker, _node, mut peer) = open_at(10).await;
    let (acquire, line) = (broker.acquire("k", secs(1), secs(30), Duration::ZERO), line!());
    let (ticket, _) = tokio::join!(acquire, peer.answer('A', "k", b'A'));
    let ticket = ticket.unwrap();
    let (renewed, renewal) = tokio::join!(ticket.renew(secs(30)), peer.answer('K', "k", b'K'));
    renewed.unwrap();
    assert_eq!(renewal.fields().source, format!("source.rs:{line}"));
}

#[tokio::test(start_paused = true)]
async fn only_an_err_marks_the_release() {
    let (broker, _node, mut peer) = open_at(10).await;
    for result in [Ok(()), Err(())] {
        tokio::spawn(broker.hold(["k"]).run_with_cooldown(Duration::ZERO, async move |_| result));
        peer.answer('A', "k", b'A').await;
        assert_eq!(peer.answer('R', "k", b'R').await.fields().errored, u64::from(result.is_err()));
    }
}
