//! With a real cluster that requires client certificates. internal/test/librarytest starts it and runs these tests.

use std::env;

use super::lab::secs;
use crate::{Builder, ErrorKind, TicketBroker, TlsMode};

fn var(name: &str) -> String {
    env::var(format!("TICKETING_{name}")).unwrap()
}

fn without_certificate() -> Builder {
    let builder = TicketBroker::builder().addrs(var("ADDR").split(',')).token_file(var("TOKEN_FILE"));
    builder.tls(TlsMode::Ca(var("CA").into()))
}

fn complete() -> Builder {
    without_certificate().client_certificate(var("CLIENT_CERT"), var("CLIENT_KEY"))
}

#[tokio::test]
#[ignore = "needs a cluster"]
async fn wrong_tls_settings_end_the_wait_with_their_cause() {
    let hold = async |builder: Builder| builder.connect().unwrap().hold(["k"]).wait(secs(60)).run(async |_| ()).await;
    hold(complete()).await.unwrap();
    for (builder, cause) in [
        (without_certificate(), "the server requires a client certificate"),
        (complete().tls(TlsMode::SystemRoots), "the server's certificate is not trusted"),
        (complete().server_name("other.example"), "other.example"),
    ] {
        let err = hold(builder).await.unwrap_err();
        assert!(err.is(ErrorKind::Config) && !err.is(ErrorKind::Timeout) && err.to_string().contains(cause), "{err}");
    }
}
