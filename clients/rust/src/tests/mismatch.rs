//! Settings that fit no server.

use std::{io, time::Duration};

use tokio::{io::AsyncWriteExt, net::TcpListener, time::Instant};
use tokio_rustls::rustls::{self, AlertDescription, CertificateError};

use super::lab::{HERE, Net, secs, start};
use crate::{Error, ErrorKind, TicketBroker, TlsMode, tls::explain_mismatch};

fn assert_mismatch(err: &Error, cause: &str) {
    assert!(err.is(ErrorKind::NotConnected) && err.is(ErrorKind::Config) && !err.is(ErrorKind::Timeout), "{err}");
    assert!(err.to_string().contains(cause), "{err}");
}

#[tokio::test(start_paused = true)]
async fn another_kind_of_server_ends_an_endless_wait_until_it_is_replaced() {
    let net = Net::default();
    let mut node = net.node(HERE);
    let broker = net.builder(&[HERE]).connect().unwrap();
    let (began, hold) = (Instant::now(), start(broker.hold(["k"])));
    for _ in 0..3 {
        assert!(!hold.is_finished(), "a load balancer may lead to a good node next");
        node.accept().await.raw(b"220 mail ESMTP\n").await;
    }
    assert_mismatch(&hold.await.unwrap().unwrap_err(), "not a Ticketing server");
    assert!(began.elapsed() < secs(1), "{:?}", began.elapsed());

    let mut peer = node.session("\n").await;
    peer.quiet(Duration::from_millis(1)).await;
    start(broker.hold(["k"]));
    peer.next('A', "k").await;
}

#[tokio::test(start_paused = true)]
async fn single_servers_end_the_wait_unless_a_node_may_still_come() {
    let net = Net::default();
    let mut first = net.node("a:1");
    let broker = net.builder(&["a:1", "b:1"]).connect().unwrap();
    let hold = start(broker.hold(["k"]));
    first.session("\n").await.closed(secs(1)).await;
    first.quiet(secs(1)).await;
    assert!(!hold.is_finished());

    let _second = net.node("b:1").session("\n").await;
    assert_mismatch(&hold.await.unwrap().unwrap_err(), "this is a single server");
}

#[tokio::test]
async fn tls_to_a_plain_server_ends_an_endless_wait() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let addr = listener.local_addr().unwrap().to_string();
    tokio::spawn(async move {
        let mut open = Vec::new();
        while let Ok((mut stream, _)) = listener.accept().await {
            stream.write_all(b"SHA-256 abcdefgh\n").await.unwrap();
            open.push(stream);
        }
    });
    let broker = TicketBroker::builder().addrs([addr]).tls(TlsMode::InsecureSkipVerify).connect().unwrap();
    assert_mismatch(&broker.hold(["k"]).wait(secs(60)).run(async |_| ()).await.unwrap_err(), "does not use TLS");
}

#[test]
fn only_lasting_tls_errors_are_mismatches() {
    for (err, want) in [
        (rustls::Error::InvalidCertificate(CertificateError::UnknownIssuer), true),
        (rustls::Error::AlertReceived(AlertDescription::CertificateRequired), true),
        (rustls::Error::AlertReceived(AlertDescription::UnknownCA), true),
        (rustls::Error::AlertReceived(AlertDescription::InternalError), false),
    ] {
        assert_eq!(explain_mismatch(&io::Error::other(err.clone())).is_some(), want, "{err}");
    }
    assert_eq!(explain_mismatch(&io::ErrorKind::ConnectionReset.into()), None);
}
