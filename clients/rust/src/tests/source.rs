//! The program and the line that acquired a lock, and what a release says about the work.

use std::time::Duration;

use tokio::time::sleep;

use super::lab::{acquire, open_serving, secs};
use crate::{Hold, TicketBroker, builder::service_name};

#[tokio::test(start_paused = true)]
async fn the_renewal_of_a_ticket_names_the_line_of_its_acquire() {
    let (broker, _node, mut peer) = open_serving().await;
    let (acquire, line) = (broker.acquire("k", secs(1), secs(30), Duration::ZERO), line!());
    let (ticket, _) = tokio::join!(acquire, peer.answer('A', "k", b'A'));
    let ticket = ticket.unwrap();
    let (renewed, renewal) = tokio::join!(ticket.renew(secs(30)), peer.answer('K', "k", b'K'));
    renewed.unwrap();
    assert_eq!(renewal.fields().source, format!("source.rs:{line}"));
}

#[tokio::test(start_paused = true)]
async fn only_an_err_marks_the_release() {
    let (broker, _node, mut peer) = open_serving().await;
    for result in [Ok(()), Err(())] {
        tokio::spawn(broker.hold(["k"]).run_with_cooldown(Duration::ZERO, async move |_| result));
        peer.answer('A', "k", b'A').await;
        assert_eq!(peer.answer('R', "k", b'R').await.fields().errored, u64::from(result.is_err()));
    }
}

#[tokio::test(start_paused = true)]
async fn a_wrapper_with_track_caller_names_its_caller() {
    #[track_caller]
    fn wrapper(broker: &TicketBroker) -> Hold {
        broker.hold(["k"])
    }

    let (broker, _node, mut peer) = open_serving().await;
    let (hold, line) = (wrapper(&broker), line!());
    tokio::spawn(hold.run(async |_| sleep(secs(60)).await));
    peer.answer('A', "k", b'A').await;
    assert_eq!(peer.next('K', "k").await.fields().source, format!("source.rs:{line}"));
}

#[tokio::test(start_paused = true)]
async fn only_an_expired_ticket_was_given_up_and_its_work_ends_with_the_drop() {
    let (broker, _node, mut peer) = open_serving().await;
    for (work, said) in [(secs(1), (0, 0)), (secs(40), (1, 1))] {
        let acquired = acquire(&broker, "k", 5);
        peer.answer('A', "k", b'A').await;
        let ticket = acquired.await.unwrap().unwrap();
        sleep(work).await;
        drop(ticket);
        let release = peer.answer('R', "k", b'R').await;
        assert_eq!((release.fields().gave_up, release.fields().idle), said);
    }
}

#[test]
fn only_a_usable_service_name_replaces_the_program() {
    let rows: Vec<serde_json::Value> =
        serde_json::from_str(include_str!("../../../testdata/service-names.json")).unwrap();
    for row in rows {
        assert_eq!(service_name(row["value"].as_str().unwrap()).unwrap_or_default(), row["program"]);
    }
}
