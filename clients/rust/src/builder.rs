//! Checks a configuration and starts a broker with it.

use std::{fmt, io, path::PathBuf, sync::Arc};

use crate::{
    Error, ErrorKind, TicketBroker, TlsMode, client_file,
    config::{Config, Dial, MAX_NODES, parse_address},
    credentials, input, trace,
    wire::{
        self,
        extension::{Trace, parse_trace_parent},
    },
};

/// The default limit of pending acquires.
const DEFAULT_PENDING: usize = 1024;
/// The highest limit of pending acquires. It equals a server's default limit for all waiters.
const MAX_PENDING: usize = 16384;

impl TicketBroker {
    /// Connects to a single server or to the nodes of a cluster, with the default settings. This
    /// doesn't wait for a connection: see [`wait_ready`](Self::wait_ready). The default port is 5225.
    ///
    /// If an address is invalid, every call of the broker fails with [`ErrorKind::Config`].
    ///
    /// # Panics
    ///
    /// Panics outside of a tokio runtime.
    pub fn connect<I: IntoIterator<Item: Into<String>>>(addrs: I) -> Self {
        Self::builder().addrs(addrs).connect().unwrap_or_else(|err| {
            tracing::error!(error = %err, "cannot connect");
            Builder::default().fail(err)
        })
    }

    /// Returns a builder, for TLS, client tokens and other settings.
    pub fn builder() -> Builder {
        Builder::default()
    }
}

/// Configures a broker. See [`TicketBroker::builder`].
#[must_use]
pub struct Builder {
    client_file: Option<PathBuf>,
    addrs: Vec<String>,
    has_token: bool,
    max_pending: usize,
    name: Option<String>,
    config: Config,
}

impl Default for Builder {
    fn default() -> Self {
        Self {
            client_file: None,
            addrs: Vec::new(),
            has_token: false,
            max_pending: DEFAULT_PENDING,
            name: None,
            config: Config {
                addrs: Vec::new(),
                name: String::new(),
                token: Arc::new(|| Ok(Vec::new())),
                has_token_file: false,
                trace: Arc::new(trace::current),
                trace_state: None,
                tls: TlsMode::Off,
                server_name: None,
                certificate: None,
                dial: None,
                file: None,
                content: Arc::default(),
            },
        }
    }
}

impl Builder {
    /// Reads the servers' addresses, their CA certificate and the client token from a client file (`client.json`). You
    /// can't combine it with the methods that set those separately. Unless you call [`addrs`](Self::addrs), the default
    /// is the environment variable `TICKETING_CLIENT_FILE`.
    ///
    /// You can replace the file while the program runs. New connections then use its new credentials, and the broker
    /// also picks up new addresses of the same cluster.
    pub fn client_file(mut self, path: impl Into<PathBuf>) -> Self {
        self.client_file = Some(path.into());
        self
    }

    /// Sets the address of a single server, or addresses that lead to the nodes of one cluster, also
    /// through a load balancer. The default port is 5225.
    pub fn addrs<I: IntoIterator<Item: Into<String>>>(mut self, addrs: I) -> Self {
        self.addrs = addrs.into_iter().map(Into::into).collect();
        self
    }

    /// Sets the client token, the secret that lets a program acquire locks. By default, it is empty.
    pub fn token(self, token: impl Into<String>) -> Self {
        let token = token.into().into_bytes();
        self.token_fn(move || Ok(token.clone()))
    }

    /// Reads the client token from a file, for each new connection. The file has at most 4 KiB of UTF-8.
    /// White space around the token is ignored.
    pub fn token_file(self, path: impl Into<PathBuf>) -> Self {
        let path = path.into();
        let mut builder = self.token_fn(move || input::read_token(&path).map(String::into_bytes));
        builder.config.has_token_file = true;
        builder
    }

    /// Calls a function for the client token, for each new connection.
    pub fn token_fn(mut self, token: impl Fn() -> io::Result<Vec<u8>> + Send + Sync + 'static) -> Self {
        self.config.token = Arc::new(token);
        self.config.has_token_file = false;
        self.has_token = true;
        self
    }

    /// Sets the encryption. The default is plain TCP.
    pub fn tls(mut self, mode: TlsMode) -> Self {
        self.config.tls = mode;
        self
    }

    /// Sets the name that the server's certificate must contain. The default is the host of the
    /// server's address.
    pub fn server_name(mut self, name: impl Into<String>) -> Self {
        self.config.server_name = Some(name.into());
        self
    }

    /// Sets the PEM files of a client certificate and its private key.
    pub fn client_certificate(mut self, certificate: impl Into<PathBuf>, key: impl Into<PathBuf>) -> Self {
        self.config.certificate = Some((certificate.into(), key.into()));
        self
    }

    /// Sets the name under which the console shows this client. The default consists of the host name, the program
    /// (or `OTEL_SERVICE_NAME`) and the process ID.
    pub fn name(mut self, name: impl Into<String>) -> Self {
        self.name = Some(name.into());
        self
    }

    /// Sets how many acquires can be pending at once, from 1 to 16,384. The default is 1,024. Further acquires wait in
    /// the client until there is room or their deadline passes.
    ///
    /// So that the waiters for a held lock don't block other locks, a key without a pending acquire may exceed the
    /// limit by one, as long as fewer than `limit` different keys are pending.
    pub fn max_pending(mut self, limit: usize) -> Self {
        self.max_pending = limit;
        self
    }

    /// Makes the server's spans part of your traces. The function returns the W3C `traceparent` header
    /// of the current span. It is called in the caller's task for each acquire and release. A release
    /// without a header continues the trace of its acquire. An invalid header is ignored.
    ///
    /// With the feature `opentelemetry`, the default is the span of the current OpenTelemetry context.
    pub fn trace_parent_fn(mut self, header: impl Fn() -> Option<String> + Send + Sync + 'static) -> Self {
        self.config.trace = Arc::new(move || parse_trace_parent(&header()?).map(Trace::new));
        self
    }

    /// Adds the W3C `tracestate` header to that of [`trace_parent_fn`](Self::trace_parent_fn). A header is ignored
    /// if it is longer than 512 bytes, or not printable ASCII.
    pub fn trace_state_fn(mut self, header: impl Fn() -> Option<String> + Send + Sync + 'static) -> Self {
        self.config.trace_state = Some(Arc::new(header));
        self
    }

    pub(crate) fn dial(mut self, dial: Dial) -> Self {
        self.config.dial = Some(dial);
        self
    }

    /// Starts a broker. It doesn't wait for a connection: see [`TicketBroker::wait_ready`].
    ///
    /// # Errors
    ///
    /// Fails with [`ErrorKind::Config`] if the configuration is invalid. The text lists all faults.
    ///
    /// # Panics
    ///
    /// Panics outside of a tokio runtime.
    pub fn connect(mut self) -> Result<TicketBroker, Error> {
        self.use_client_file().map_err(|why| Error::new(ErrorKind::Config, why))?;
        let faults = self.complete();
        if !faults.is_empty() {
            return Err(Error::new(ErrorKind::Config, faults.join("; ")));
        }
        Ok(TicketBroker::start(self.config, self.max_pending))
    }

    /// Returns a broker that sends nothing. All its calls fail with this error.
    pub(crate) fn fail(self, why: Error) -> TicketBroker {
        let broker = TicketBroker::start(self.config, self.max_pending);
        broker.stop(why);
        broker
    }

    /// Takes the addresses from the client file, if the program or the environment names one.
    fn use_client_file(&mut self) -> Result<(), String> {
        let (source, path) = match (self.client_file.take(), path_in(client_file::VARIABLE)) {
            (Some(path), _) => ("client_file", path),
            (None, Some(path)) if self.addrs.is_empty() => (client_file::VARIABLE, path),
            _ => return Ok(()),
        };
        let config = &self.config;
        let has_tls = config.tls != TlsMode::Off || config.server_name.is_some() || config.certificate.is_some();
        if !self.addrs.is_empty() || self.has_token || has_tls {
            return Err(format!(
                "{source} cannot be combined with addrs, a token or TLS: the client file has these settings"
            ));
        }
        self.addrs = credentials::follow(&mut self.config, &path)?;
        Ok(())
    }

    /// Fills in the defaults, and returns everything that is wrong.
    fn complete(&mut self) -> Vec<String> {
        let mut faults = Vec::new();
        for addr in self.addrs.iter().take(MAX_NODES) {
            match parse_address(addr) {
                Err(why) => faults.push(format!("invalid address {addr:?}: {why}")),
                Ok(full) if self.config.addrs.iter().any(|a| **a == *full) => {
                    faults.push(format!("duplicate address {addr:?}"));
                }
                Ok(full) => self.config.addrs.push(full.into()),
            }
        }
        if !(1..=MAX_NODES).contains(&self.addrs.len()) {
            let (count, variable) = (self.addrs.len(), client_file::VARIABLE);
            faults.push(format!(
                "1 to {MAX_NODES} addresses are required, not {count}: use addrs, client_file or {variable}"
            ));
        }
        if !(1..=MAX_PENDING).contains(&self.max_pending) {
            faults.push(format!("max_pending must be 1 to {MAX_PENDING}, not {}", self.max_pending));
        }
        let name = self.name.take().unwrap_or_else(process_name);
        if name.is_empty() || name.len() > wire::MAX_KEY || name.contains('\n') {
            faults.push(format!("the name must have 1 to {} bytes and no line break", wire::MAX_KEY));
        }
        self.config.name = name;
        if let Err(err) = (self.config.token)() {
            faults.push(format!("read client token: {err}"));
        }
        if self.config.tls == TlsMode::Off {
            if self.config.server_name.is_some() || self.config.certificate.is_some() {
                faults.push("TLS is off, but a certificate or server name is set".into());
            }
        } else if let Err(err) = crate::tls::client(&self.config) {
            faults.push(err.to_string());
        }
        faults
    }
}

impl fmt::Debug for Builder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Builder").field("addrs", &self.addrs).finish_non_exhaustive()
    }
}

/// Returns the path in a variable. It is trimmed, unless a file has exactly this name.
fn path_in(variable: &str) -> Option<PathBuf> {
    let exact = PathBuf::from(std::env::var_os(variable)?);
    match exact.to_str().map(input::trim) {
        Some("") => None,
        Some(trimmed) if !exact.exists() => Some(trimmed.into()),
        _ => Some(exact),
    }
}

/// The default name, such as `web-3 report[4121]`.
fn process_name() -> String {
    #[cfg(unix)]
    let host = rustix::system::uname().nodename().to_string_lossy().into_owned();
    #[cfg(not(unix))]
    let host = std::env::var("COMPUTERNAME").unwrap_or_else(|_| "unknown-host".into());
    let program = std::env::args_os().next().map(PathBuf::from);
    let program = program.as_deref().and_then(|p| p.file_name()).unwrap_or_default().to_string_lossy();
    let service = std::env::var("OTEL_SERVICE_NAME").unwrap_or_default();
    let program = service_name(&service).unwrap_or_else(|| program.into_owned());
    let process = format!(" {}[{}]", clean(&program, wire::MAX_KEY / 2), std::process::id());
    clean(&host, wire::MAX_KEY - process.len()) + &process
}

/// Returns the value of `OTEL_SERVICE_NAME` as one word, if it is usable.
pub(crate) fn service_name(value: &str) -> Option<String> {
    const MAX_LENGTH: usize = 64;
    let name = value.trim_ascii();
    let starts_well = name.starts_with(|c: char| c.is_ascii_alphanumeric()) && !name.starts_with("unknown_service");
    let is_plain = name.chars().all(|c| c.is_ascii_alphanumeric() || "._:/@ -".contains(c));
    let is_usable = starts_well && is_plain && name.len() <= MAX_LENGTH;
    is_usable.then(|| name.replace(' ', "-"))
}

fn clean(text: &str, most: usize) -> String {
    text[..text.floor_char_boundary(most)].replace('\n', "?")
}
