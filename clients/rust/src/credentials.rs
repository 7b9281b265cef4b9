//! Takes the credentials of each connection from a client file, by the rules in docs/internals/CLIENT.md.

use std::{
    path::Path,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use crate::{
    Error, ErrorKind, TlsMode,
    client_file::ClientFile,
    config::{Config, FollowedFile, MAX_NODES, Versions, parse_address},
    tls,
};

/// Makes a configuration follow a client file, and returns the file's addresses.
pub(crate) fn follow(config: &mut Config, path: &Path) -> Result<Vec<String>, String> {
    let content = load(config, path, None)?;
    let path = std::path::absolute(path).map_err(|err| format!("client file {}: {err}", path.display()))?;
    let addresses = content.addresses.clone();
    let listed = addresses.iter().map(|addr| addr.as_str().into()).collect();
    let versions = Mutex::new(Versions { newest: content.clone(), in_use: content, listed });
    config.file = Some(Arc::new(FollowedFile { path, reading: Mutex::default(), versions }));
    Ok(addresses)
}

/// Returns the configuration for one connection. Its token and its CA come from the same version of the file.
pub(crate) fn for_node(config: &Config, addr: &str) -> Result<Config, Error> {
    let Some(file) = &config.file else { return Ok(config.clone()) };
    let content = file.reload(config);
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

impl FollowedFile {
    fn versions(&self) -> MutexGuard<'_, Versions> {
        self.versions.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Reads the file again, and returns the version whose credentials count.
    pub fn reload(&self, config: &Config) -> Arc<ClientFile> {
        let mut logged = self.reading.lock().unwrap_or_else(PoisonError::into_inner);
        let newest = self.versions().newest.clone();
        let is_pipe = self.path.metadata().is_ok_and(|metadata| !metadata.is_file()); // it can be read only once
        let loaded = if is_pipe { Ok(newest) } else { load(config, &self.path, Some(newest)) };
        match &loaded {
            Ok(version) => self.versions().offer(version),
            Err(why) if logged.as_ref() == Some(why) => {}
            Err(why) => tracing::warn!(error = %why, "using an earlier version of the client file"),
        }
        *logged = loaded.err();
        self.versions().in_use.clone()
    }

    /// Returns the addresses that the broker may use.
    pub fn listed(&self) -> Arc<[Arc<str>]> {
        self.versions().listed.clone()
    }

    /// Returns the newest version, and those of its addresses that need a check.
    pub fn unchecked(&self) -> (Arc<ClientFile>, Vec<String>) {
        let versions = self.versions();
        let is_in_use = Arc::ptr_eq(&versions.newest, &versions.in_use);
        let addrs = versions.newest.addresses.iter().filter(|addr| !is_in_use || !versions.lists(addr));
        (versions.newest.clone(), addrs.cloned().collect())
    }

    /// Reports whether the broker uses an address already.
    pub fn lists(&self, addr: &str) -> bool {
        self.versions().lists(addr)
    }

    /// Notes that an address has passed its check with the credentials of a version, unless the file has changed again.
    pub fn admit(&self, version: &Arc<ClientFile>, addr: &str) {
        let mut versions = self.versions();
        if Arc::ptr_eq(version, &versions.newest) {
            versions.use_newest(Some(addr));
        }
    }

    /// Reports whether the broker uses the credentials of a version, and one of its addresses.
    pub fn uses(&self, version: &Arc<ClientFile>) -> bool {
        let versions = self.versions();
        Arc::ptr_eq(version, &versions.in_use) && version.addresses.iter().any(|addr| versions.lists(addr))
    }
}

impl Versions {
    fn lists(&self, addr: &str) -> bool {
        self.listed.iter().any(|listed| **listed == *addr)
    }

    /// Takes the newest version. If it is for the servers in use, its credentials need no check. An unchanged CA shows
    /// that even if no address stays, so a rotated token never depends on the check.
    pub fn offer(&mut self, version: &Arc<ClientFile>) {
        self.newest = version.clone();
        let has_new = version.addresses.iter().any(|addr| !self.lists(addr));
        let has_listed = version.addresses.iter().any(|addr| self.lists(addr));
        let is_vouched_for = has_listed || !version.ca.is_empty();
        if !has_new || (is_vouched_for && version.ca == self.in_use.ca) {
            self.use_newest(None);
        }
    }

    /// Lets the credentials of the newest version count, and drops the addresses that it doesn't have, unless none
    /// would be left.
    fn use_newest(&mut self, admitted: Option<&str>) {
        let is_kept = |addr: &&Arc<str>| self.newest.addresses.iter().any(|kept| *kept == ***addr);
        let added = admitted.filter(|addr| !self.lists(addr)).map(Arc::from);
        let listed: Arc<[Arc<str>]> = self.listed.iter().filter(is_kept).cloned().chain(added).collect();
        if !listed.is_empty() {
            self.listed = listed;
        }
        self.in_use = self.newest.clone();
    }
}

/// Returns a file that this library can use. Its addresses have ports. If it equals the known one, it is that one.
fn load(config: &Config, path: &Path, known: Option<Arc<ClientFile>>) -> Result<Arc<ClientFile>, String> {
    let fault = |why: &str| format!("client file {}: {why}", path.display());
    let mut content = ClientFile::read(path)?;
    if content.addresses.is_empty() {
        return Err(fault(r#"no "addresses": the Rust library needs those of the lock port"#));
    }
    if content.addresses.len() > MAX_NODES {
        return Err(fault(&format!("too many addresses: {}; the maximum is {MAX_NODES}", content.addresses.len())));
    }
    for (at, addr) in content.addresses.iter_mut().enumerate() {
        let invalid = |_| fault(&format!(r#"entry {} of "addresses" must be HOST:PORT"#, at + 1));
        *addr = parse_address(addr).map_err(invalid)?;
    }

    if let Some(known) = known.filter(|known| **known == content) {
        return Ok(known);
    }
    let content = Arc::new(content);
    if content.uses_tls() {
        tls::client(&with_content(config, content.clone())).map_err(|err| fault(err.why()))?;
    }
    Ok(content)
}

/// Returns the configuration with the credentials of one version of the file.
pub(crate) fn with_content(config: &Config, content: Arc<ClientFile>) -> Config {
    let token = content.token.clone().into_bytes();
    Config {
        token: Arc::new(move || Ok(token.clone())),
        tls: if content.uses_tls() { TlsMode::SystemRoots } else { TlsMode::Off },
        server_name: Some(content.server_name.clone()).filter(|name| !name.is_empty()),
        content,
        ..config.clone()
    }
}
