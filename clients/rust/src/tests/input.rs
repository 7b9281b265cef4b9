use std::{fs, io, path::Path, sync::mpsc::channel};

use tracing::{Level, subscriber::set_default};
use tracing_subscriber::{layer::SubscriberExt, registry};

use super::{
    lab::{HERE, Net, secs},
    scheduler::Levels,
};
use crate::{
    input::{read_pem, read_token, token_hint},
    tls::certificates,
};

fn read(reader: fn(&Path) -> io::Result<String>, content: &[u8]) -> io::Result<String> {
    let path = std::env::temp_dir().join(format!("ticketing-{}", fastrand::u64(..)));
    fs::write(&path, content).unwrap();
    let result = reader(&path);
    fs::remove_file(path).unwrap();
    result
}

#[test]
fn token_files_mean_the_same_as_in_go() {
    let cases: Vec<serde_json::Value> =
        serde_json::from_str(include_str!("../../../../internal/base/input/testdata/tokens.json")).unwrap();
    for case in cases {
        let [hex, token, hint, error] = ["hex", "token", "hint", "error"].map(|name| case[name].as_str().unwrap());
        let (token, error) = if case["only"].is_null() { (token, error) } else { ("", "save it as UTF-8") };
        let content: Vec<_> =
            (0..hex.len()).step_by(2).map(|at| u8::from_str_radix(&hex[at..at + 2], 16).unwrap()).collect();
        match read(read_token, &content) {
            Ok(got) => assert_eq!((&*got, ""), (token, error), "{case}"),
            Err(err) => assert!(!error.is_empty() && err.to_string().contains(error), "{case}: {err}"),
        }
        assert_eq!(token_hint(token).map(|got| got.contains(hint)), (!hint.is_empty()).then_some(true), "{case}");
    }
}

#[test]
fn joined_and_indented_pem_is_cleaned() {
    let pem = read(read_pem, "\u{feff}  -----A----- \r\n\r\n\tb\r\n\u{feff}-----C-----".as_bytes());
    assert_eq!(pem.unwrap(), "-----A-----\nb\n-----C-----\n");
    let pem = read(read_pem, "-----END A-----\u{feff}-----BEGIN A-----".as_bytes());
    assert_eq!(pem.unwrap(), "-----END A-----\n-----BEGIN A-----\n");
}

#[test]
fn no_certificate_is_skipped_silently() {
    let pem = "-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----\n";
    let (sender, levels) = channel();
    let _subscriber = set_default(registry().with(Levels(sender)));
    assert_eq!(certificates(&pem.repeat(2)).unwrap().len(), 2);
    assert!(certificates(&[pem, &pem[..32]].concat()).is_err());
    assert!(levels.try_recv().is_err());
    assert_eq!(certificates(&[pem, &pem[1..]].concat()).unwrap().len(), 1);
    assert_eq!(levels.try_recv(), Ok(Level::WARN));
}

#[test]
fn errors_name_the_limit_and_what_is_wrong_with_a_path() {
    assert_eq!(read(read_token, &[b'x'; 4096]).unwrap().len(), 4096);
    assert!(read(read_token, &[b'x'; 4097]).unwrap_err().to_string().contains("the limit is 4096 bytes"));
    for (path, hint) in [("'a'", "quotes"), ("~/a", "~ is not"), ("$HOME/a", "variables"), ("a ", "white space")] {
        assert!(read_token(Path::new(path)).unwrap_err().to_string().contains(hint), "{path}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_rejection_names_an_empty_token_file() {
    let path = std::env::temp_dir().join(format!("ticketing-{}", fastrand::u64(..)));
    fs::write(&path, "\n").unwrap();
    let net = Net::default();
    let mut node = net.node(HERE);
    let broker = net.builder(&[HERE]).token_file(&path).connect().unwrap();
    let _peer = node.session("Eauth_failed\n").await;
    let text = broker.hold(["k"]).run(async |_| ()).await.unwrap_err().to_string();
    fs::remove_file(path).unwrap();
    assert!(text.contains("its file is empty"), "{text}");
}

#[tokio::test(start_paused = true)]
async fn a_rejection_names_the_quotes_around_the_token() {
    let net = Net::default();
    let mut node = net.node(HERE);
    let broker = net.builder(&[HERE]).token("'secret'").connect().unwrap();
    let mut peer = node.accept().await;
    peer.raw(b"SHA-256 abcdefgh\nEauth_failed\n").await;
    assert!(!broker.wait_ready(secs(1)).await);
    let text = broker.ready().unwrap_err().to_string();
    assert!(text.contains("quotes") && !text.contains("secret"), "{text}");
}
