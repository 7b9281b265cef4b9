//! Takes the credentials of each connection from a client file, by the rules in docs/CLIENT.md.

use std::{
    path::Path,
    sync::{Arc, Mutex, PoisonError},
};

use crate::{
    Error, ErrorKind, TlsMode,
    client_file::ClientFile,
    config::{Config, FollowedFile, parse_address},
    tls,
};

/// Makes a configuration follow a client file, and returns the file's addresses.
pub(crate) fn follow(config: &mut Config, path: &Path) -> Result<Vec<String>, String> {
    let content = load(config, path)?;
    let path = std::path::absolute(path).map_err(|err| format!("client file {}: {err}", path.display()))?;
    let addresses = content.addresses.clone();
    config.file = Some(Arc::new(FollowedFile { path, last: Mutex::new(content) }));
    Ok(addresses)
}

/// Returns the configuration for one connection. Its token and its CA come from the same version of the file.
pub(crate) fn for_node(config: &Config, addr: &str) -> Result<Config, Error> {
    let Some(file) = &config.file else { return Ok(config.clone()) };
    let content = reload(config, file);
    if !may_reach(&content, addr) {
        let path = file.path.display();
        let why = format!(
            "not in the client file {path}, which has no CA to verify this node: install the cluster's current client.json"
        );
        return Err(Error::new(ErrorKind::NotConnected, why));
    }
    Ok(with_content(config, content))
}

/// A node outside the file is usually the replacement of another one. The file's own CA proves that it belongs to the
/// cluster, before it receives anything. The system's CAs can't prove that, and neither can plain TCP.
fn may_reach(content: &ClientFile, addr: &str) -> bool {
    let has_secret = !content.token.is_empty() || !content.key.is_empty();
    content.addresses.iter().any(|listed| listed == addr) || !content.ca.is_empty() || !has_secret
}

/// Returns the last valid version of the file.
fn reload(config: &Config, file: &FollowedFile) -> Arc<ClientFile> {
    let mut last = file.last.lock().unwrap_or_else(PoisonError::into_inner);
    let is_pipe = file.path.metadata().is_ok_and(|metadata| !metadata.is_file()); // it can be read only once
    if !is_pipe {
        match load(config, &file.path) {
            Ok(content) => *last = content,
            Err(why) => tracing::warn!(error = %why, "using an earlier version of the client file"),
        }
    }
    last.clone()
}

/// Returns a file that this library can use. Its addresses have ports.
fn load(config: &Config, path: &Path) -> Result<Arc<ClientFile>, String> {
    let fault = |why: &str| format!("client file {}: {why}", path.display());
    let mut content = ClientFile::read(path)?;
    if content.addresses.is_empty() {
        return Err(fault(r#"no "addresses": the Rust library needs those of the lock port"#));
    }
    for (at, addr) in content.addresses.iter_mut().enumerate() {
        let invalid = |_| fault(&format!(r#"entry {} of "addresses" must be HOST:PORT"#, at + 1));
        *addr = parse_address(addr).map_err(invalid)?;
    }

    let content = Arc::new(content);
    if content.uses_tls() {
        tls::client(&with_content(config, content.clone())).map_err(|err| fault(err.why()))?;
    }
    Ok(content)
}

fn with_content(config: &Config, content: Arc<ClientFile>) -> Config {
    let token = content.token.clone().into_bytes();
    Config {
        token: Arc::new(move || Ok(token.clone())),
        tls: if content.uses_tls() { TlsMode::SystemRoots } else { TlsMode::Off },
        server_name: Some(content.server_name.clone()).filter(|name| !name.is_empty()),
        content,
        ..config.clone()
    }
}
