use std::{
    io,
    net::{IpAddr, Ipv6Addr},
    path::PathBuf,
    sync::{Arc, Mutex},
};

use tokio::io::{AsyncRead, AsyncWrite};

use crate::{
    client_file::ClientFile,
    wire::{self, extension::Trace},
};

/// The highest number of nodes, including those that other nodes named.
pub(crate) const MAX_NODES: usize = 32;

/// How a connection is encrypted, and how the server's certificate is verified.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum TlsMode {
    /// Plain TCP.
    #[default]
    Off,
    /// TLS with the CAs that the system trusts.
    SystemRoots,
    /// TLS with the CAs in this PEM file. The file is read again for each connection.
    Ca(PathBuf),
    /// TLS with any certificate, so an attacker in between can read and change all data. Use it for
    /// tests only.
    InsecureSkipVerify,
}

/// Returns the client token, for each new connection.
type TokenSource = Arc<dyn Fn() -> io::Result<Vec<u8>> + Send + Sync>;

/// Returns the trace context of the caller.
type TraceSource = Arc<dyn Fn() -> Option<Trace> + Send + Sync>;
type HeaderSource = Arc<dyn Fn() -> Option<String> + Send + Sync>;

pub(crate) trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}
impl<T: AsyncRead + AsyncWrite + Send + Unpin> Stream for T {}

/// Opens a connection in memory, for tests.
pub(crate) type Dial = Arc<dyn Fn(&str) -> io::Result<Box<dyn Stream>> + Send + Sync>;

/// What connections need to know.
#[derive(Clone)]
pub(crate) struct Config {
    /// Those at the start. A replaced client file changes the broker's.
    pub addrs: Vec<Arc<str>>,
    pub name: String,
    pub token: TokenSource,
    pub has_token_file: bool,
    pub trace: TraceSource,
    /// Replaces the state of that context.
    pub trace_state: Option<HeaderSource>,
    pub tls: TlsMode,
    pub server_name: Option<String>,
    pub certificate: Option<(PathBuf, PathBuf)>,
    pub dial: Option<Dial>,
    pub file: Option<Arc<FollowedFile>>,
    /// The version of that file for one connection, or empty. Its CA replaces the system's.
    pub content: Arc<ClientFile>,
}

/// A client file that may be replaced while the broker runs.
pub(crate) struct FollowedFile {
    /// Absolute, because the program may change its directory.
    pub path: PathBuf,
    /// Held while the file is read, so that an older version can't follow a newer one. It has the last logged error.
    pub reading: Mutex<Option<String>>,
    /// No other lock is taken while this one is held.
    pub versions: Mutex<Versions>,
}

pub(crate) struct Versions {
    /// The last valid one.
    pub newest: Arc<ClientFile>,
    /// The one whose credentials count.
    pub in_use: Arc<ClientFile>,
    /// The addresses that the broker may use. It is never empty.
    pub listed: Arc<[Arc<str>]>,
}

/// Checks the address of a server, and adds the default port if it has none. It changes nothing else,
/// because addresses are compared as strings with those that the nodes advertise.
pub(crate) fn parse_address(addr: &str) -> Result<String, &'static str> {
    if addr.is_empty() || addr.contains(|c: char| c <= ' ' || c == '\x7f') {
        return Err("it is empty, or contains a space or a control character");
    }
    let bare = addr.strip_prefix('[').and_then(|a| a.strip_suffix(']')).unwrap_or(addr);
    let full = if bare.parse::<Ipv6Addr>().is_ok() {
        format!("[{bare}]:{}", wire::DEFAULT_PORT)
    } else if addr.contains(':') {
        addr.to_owned()
    } else {
        format!("{addr}:{}", wire::DEFAULT_PORT)
    };
    let (host, port) = full.rsplit_once(':').ok_or("it must be HOST:PORT")?;
    let v6 = host.strip_prefix('[').and_then(|h| h.strip_suffix(']'));
    match v6 {
        _ if !port.parse::<u16>().is_ok_and(|port| port > 0) => Err("the port must be 1 to 65535"),
        Some(ip) if ip.parse::<IpAddr>().is_err() => Err("invalid IP address"),
        None if host.is_empty() || host.contains([':', '[', ']']) => Err("it must be HOST:PORT"),
        _ if full.len() >= wire::MAX_FRAME => Err("it is too long"),
        _ => Ok(full),
    }
}
