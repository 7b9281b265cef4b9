//! With real servers whose operator makes a mistake. internal/test/librarytest plays that part, and runs these tests.

use std::{env, future::pending};

use super::lab::secs;
use crate::{ErrorKind, TicketBroker};

fn connect(addrs: &[&str]) -> TicketBroker {
    let token_file = env::var("TICKETING_TOKEN_FILE").unwrap();
    TicketBroker::builder().addrs(addrs.iter().copied()).token_file(token_file).connect().unwrap()
}

#[tokio::test]
#[ignore = "needs two clusters"]
async fn a_list_of_two_clusters_is_refused() {
    let list = env::var("TICKETING_ADDR").unwrap();
    let addrs: Vec<&str> = list.split(',').collect();
    for addr in &addrs {
        connect(&[addr]).hold(["k"]).wait(secs(60)).run(async |_| ()).await.unwrap();
    }

    // On a busy machine, one cluster may answer too late for the first acquires.
    let broker = connect(&addrs);
    let refused = async {
        loop {
            if let Err(err) = broker.hold(["k"]).run(async |_| ()).await {
                return err;
            }
        }
    };
    let err = tokio::time::timeout(secs(30), refused).await.expect("the list is accepted");
    assert!(err.is(ErrorKind::Config) && addrs.iter().all(|addr| err.to_string().contains(addr)), "{err}");
}

#[tokio::test]
#[ignore = "needs a server that is emptied"]
async fn a_holder_returns_to_an_emptied_server() {
    let broker = connect(&[&env::var("TICKETING_ADDR").unwrap()]);
    let work = async |_| {
        println!("\nholding");
        pending::<()>().await;
    };
    let err = broker.hold(["k"]).lease(secs(30)).wait(secs(60)).run(work).await.unwrap_err();
    assert!(err.kind() == ErrorKind::Lost && err.is(ErrorKind::DataLost), "{err}");

    let err = broker.hold(["k"]).wait(secs(1)).run(async |_| ()).await.unwrap_err();
    assert!(err.is(ErrorKind::NotConnected) && err.to_string().contains("another cluster"), "{err}");
}
