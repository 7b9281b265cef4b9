//! client.json without TLS. clientFileInEveryLibrary in internal/test/librarytest has a real cluster with TLS.

use std::{fs, path::PathBuf, sync::Arc};

use serde_json::{Value, json};

use super::lab::{HERE, Net, secs};
use crate::{
    ErrorKind, TicketBroker, TlsMode,
    client_file::ClientFile,
    config::Versions,
    identity::{Identity, InUse, Newcomer},
};

struct TempFile(PathBuf);

impl TempFile {
    fn new(content: impl AsRef<[u8]>) -> Self {
        let path = std::env::temp_dir().join(format!("ticketing-{}", fastrand::u64(..)));
        fs::write(&path, content).unwrap();
        Self(path)
    }
}

impl Drop for TempFile {
    fn drop(&mut self) {
        fs::remove_file(&self.0).unwrap();
    }
}

fn file_for(addresses: &[&str], token: &str) -> String {
    json!({"format": 1, "addresses": addresses, "token": token}).to_string()
}

fn shared_cases() -> Vec<Value> {
    serde_json::from_str(include_str!("../../../../internal/clientlib/clientfile/testdata/cases.json")).unwrap()
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

#[test]
fn files_mean_the_same_as_in_go() {
    for case in shared_cases() {
        let (name, hex) = (&case["name"], text(&case["hex"]));
        let error = if case["only"].is_null() { text(&case["error"]) } else { "save it as UTF-8" };
        let mut data: Vec<_> =
            (0..hex.len()).step_by(2).map(|at| u8::from_str_radix(&hex[at..at + 2], 16).unwrap()).collect();
        data.extend(text(&case["text"]).bytes());
        data.extend(text(&case["repeat"]).repeat(case["times"].as_u64().unwrap_or(0) as usize).bytes());
        let file = TempFile::new(data);
        match ClientFile::read(&file.0) {
            Ok(got) => {
                let want = &case["want"];
                assert_eq!(error, "", "{name}");
                assert_eq!(
                    got.addresses,
                    want["addresses"].as_array().into_iter().flatten().map(text).collect::<Vec<_>>()
                );
                assert_eq!(got.tls, want["tls"] == true, "{name}");
                let texts = ["server_name", "ca", "token", "cert", "key"].map(|field| text(&want[field]));
                assert_eq!([got.server_name, got.ca, got.token, got.cert, got.key], texts, "{name}");
            }
            Err(why) => {
                assert!(!error.is_empty() && why.contains(error), "{name}: {why}");
                assert!(why.contains(file.0.to_str().unwrap()) && !why.contains("s3cret"), "{name}: {why}");
            }
        }
    }
}

#[tokio::test]
async fn a_file_excludes_other_settings_and_must_be_usable() {
    let file = TempFile::new(file_for(&[HERE], "s3cret"));
    let builder = || Net::default().builder(&[]).client_file(&file.0);
    for mixed in [builder().addrs([HERE]), builder().token("t"), builder().tls(TlsMode::InsecureSkipVerify)] {
        assert!(mixed.connect().unwrap_err().to_string().contains("cannot be combined"));
    }
    for (fields, want) in [
        (r#""urls": ["https://a:1"]"#, r#"no "addresses""#),
        (r#""addresses": ["a:s3cret"]"#, r#"entry 1 of "addresses""#),
        (r#""addresses": ["a:1"], "ca": "s3cret""#, "no PEM certificate"),
        (r#""addresses": ["a:1"], "tls": true, "cert": "c", "key": "-----BEGIN s3cret-----""#, "client key"),
    ] {
        fs::write(&file.0, format!(r#"{{"format": 1, {fields}}}"#)).unwrap();
        let err = builder().connect().unwrap_err();
        assert!(err.is(ErrorKind::Config) && err.to_string().contains(want), "{err}");
        assert!(!format!("{err:?}").contains("s3cret") && !err.to_string().contains("115, 51"), "{err}");
    }
    let missing = TicketBroker::builder().client_file("~/client.json").connect().unwrap_err();
    assert!(missing.to_string().contains("~ is not expanded"), "{missing}");
}

#[tokio::test(start_paused = true)]
async fn a_leader_outside_a_plain_file_gets_no_token_until_it_is_listed() {
    let file = TempFile::new(file_for(&[HERE], "s3cret"));
    let net = Net::default();
    let (mut follower, mut leader) = (net.node(HERE), net.node("new:1"));
    let broker = net.builder(&[]).client_file(&file.0).connect().unwrap();
    let mut peer = follower.accept().await;
    peer.raw(b"SHA-256 abcdefgh\nLnew:1\n").await;
    leader.quiet(secs(1)).await;
    let why = broker.ready().unwrap_err().to_string();
    assert!(why.contains("not in the client file"), "{why}");

    fs::write(&file.0, file_for(&[HERE, "new:1"], "s3cret")).unwrap();
    leader.accept().await;
}

#[tokio::test(start_paused = true)]
async fn a_damaged_file_keeps_the_last_version_and_so_does_that_of_another_cluster() {
    let file = TempFile::new(file_for(&[HERE], ""));
    let net = Net::default();
    let mut node = net.node(HERE);
    let _broker = net.builder(&[]).client_file(&file.0).connect().unwrap();
    let first = node.session("\n").await;

    fs::write(&file.0, "{").unwrap();
    drop(first);
    let second = node.session("\n").await;

    fs::write(&file.0, file_for(&["other:1"], "s3cret")).unwrap();
    drop(second);
    node.session("\n").await; // with the earlier token
}

#[test]
fn an_unchanged_ca_gives_the_new_token_to_the_old_addresses() {
    let version = |addr: &str, ca: &str, token: &str| {
        Arc::new(ClientFile { addresses: vec![addr.into()], ca: ca.into(), token: token.into(), ..Default::default() })
    };
    let first = version(HERE, "ours", "old");
    let mut versions = Versions { newest: first.clone(), in_use: first, listed: Arc::from([Arc::from(HERE)]) };
    for next in [version("new:1", "ours", "new"), version("other:1", "theirs", "theirs")] {
        versions.offer(&next);
        assert_eq!(versions.in_use.token, "new");
        assert_eq!(versions.listed.join(","), HERE);
    }
}

#[test]
fn only_the_cluster_in_use_gives_new_addresses() {
    let cases: Vec<Value> = serde_json::from_str(include_str!("../../../testdata/newcomers.json")).unwrap();
    for case in cases {
        let has = |name: &str| case[name] == true;
        let identity = |name: &str| {
            let hex = |part| u64::from_str_radix(part, 16).unwrap();
            let parts: Vec<u64> = case[name].as_str()?.split('-').map(hex).collect();
            Some(Identity { origin: parts[0], life: parts[1], generation: parts[2] })
        };
        let in_use = InUse { identity: identity("followed"), serves: has("serves") };
        let shown = Newcomer { identity: identity("shown"), is_single: has("single"), is_listed: has("listed") };
        assert_eq!(in_use.objection(shown).is_none(), has("taken"), "{}", case["name"]);
    }
}

#[tokio::test(start_paused = true)]
async fn a_new_address_gets_a_session_only_if_its_check_shows_the_followed_identity() {
    let ours = Some(Identity { origin: 1, life: 1, generation: 1 });
    let theirs = Some(Identity { origin: 2, life: 2, generation: 2 });
    let file = TempFile::new(file_for(&[HERE], ""));
    let net = Net::default();
    let (mut first, mut new, mut other) = (net.node(HERE), net.node("new:1"), net.node("other:1"));
    let broker = net.builder(&[]).client_file(&file.0).connect().unwrap();
    let mut leader = first.session(&format!("L{HERE}\n")).await;
    leader.announce(true, ours).await;
    tokio::spawn(async move { leader.quiet(secs(3600)).await });

    fs::write(&file.0, file_for(&["other:1"], "")).unwrap();
    let mut check = other.session("Lother:1\n").await;
    check.announce(true, theirs).await;
    assert_eq!(check.read().await, None);
    other.quiet(secs(60)).await;
    broker.ready().unwrap();

    fs::write(&file.0, file_for(&[HERE, "new:1"], "")).unwrap();
    let mut check = new.session(&format!("L{HERE}\n")).await;
    check.announce(false, ours).await;
    assert_eq!(check.read().await, None);
    new.accept().await;
}
