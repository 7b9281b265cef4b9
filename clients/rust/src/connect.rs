//! Opens connections: TCP, TLS, and the handshake of docs/internals/PROTOCOL.md, section 1.

use std::{future::Future, io, pin::pin, time::Duration};

use socket2::{SockRef, TcpKeepalive};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
    task::JoinSet,
    time::{Instant, sleep, timeout},
};
use tokio_rustls::rustls::pki_types::ServerName;

use crate::{
    Error, ErrorKind, TlsMode,
    addresses::connect_to_any,
    config::{Config, Stream},
    credentials,
    identity::Identity,
    input::token_hint,
    tls,
    wire::{self, Request, extension::HELLO},
};

/// The longest handshake, TLS included.
const HANDSHAKE_TIME: Duration = Duration::from_secs(10);
/// The longest wait for the ready frame. A cluster node waits until it knows its leader.
const READY_TIME: Duration = Duration::from_secs(60);
/// The system closes a connection whose peer is gone after this time.
const PEER_TIME: Duration = Duration::from_secs(10);
/// While a lease is at risk: the time between two attempts to connect to a node that doesn't answer.
pub(crate) const REDIAL_PAUSE: Duration = Duration::from_millis(250);
/// The limit of each additional attempt, so at most four are in progress.
pub(crate) const REDIAL_TIME: Duration = Duration::from_secs(1);

const NO_TOKEN: &str = "none is set; set TICKETING_CLIENT_FILE to a client file from the server's admin; \
    for the package's server, root can copy /etc/ticketing/local-client.json";
const OUTDATED_CLIENT_FILE: &str = "the client file may be outdated, or for another cluster";
const EMPTY_TOKEN_FILE: &str = "its file is empty, or is a pipe that can be read only once";

/// A connection after its handshake.
pub(crate) struct Connection {
    pub stream: Box<dyn Stream>,
    /// What was read after the ready frame.
    pub input: Vec<u8>,
    pub ready: Ready,
    /// The time from the dial to the ready frame.
    pub took: Duration,
}

/// What the ready frame said.
pub(crate) enum Ready {
    /// This is a single server.
    Single,
    /// This is a cluster node, and this is the address of the leader.
    Leader(String),
    /// The same, but the node closes the connection.
    Moved(String),
}

pub(crate) async fn open(config: &Config, addr: &str, at_risk: impl Fn() -> bool) -> Result<Connection, Error> {
    handshake(&credentials::for_node(config, addr)?, addr, at_risk).await
}

/// Connects with exactly these credentials, and sends only the hello. Returns the ready frame, the identity, and
/// whether the node serves.
pub(crate) async fn ask_state(config: &Config, addr: &str) -> Result<(Ready, Option<Identity>, bool), Error> {
    let Connection { mut stream, mut input, ready, .. } = handshake(config, addr, || false).await?;
    let mut hello = Vec::new();
    Request { op: b'I', key: HELLO, ..Request::default() }.append(&mut hello);
    stream.write_all(&hello).await.map_err(|err| not_connected("write", &err))?;
    stream.flush().await.map_err(|err| not_connected("write", &err))?;
    loop {
        let Some((reply, used)) = wire::decode(&input).map_err(malformed)? else {
            read_more(&mut stream, &mut input).await?;
            continue;
        };
        if let Some(state) = reply.extended.filter(|frame| frame.kind == b'S') {
            return Ok((ready, Identity::from_state(&state), state.serving != 0));
        }
        input.drain(..used);
    }
}

async fn handshake(config: &Config, addr: &str, at_risk: impl Fn() -> bool) -> Result<Connection, Error> {
    let began = Instant::now();
    let mut input = Vec::new();
    let silent = "no answer to the handshake; one side may use TLS and the other not, or this may be an HTTP port";
    let (mut stream, hint) = within(HANDSHAKE_TIME, silent, async {
        let mut stream = dial(config, addr, at_risk).await?;
        let line = read_line(&mut stream, &mut input).await?;
        let token = (config.token)().map_err(|err| not_connected("read client token", &err))?;
        let Some(answer) = wire::answer_challenge(&line, &token) else {
            return Err(Error::new(ErrorKind::Protocol, "this is not a Ticketing server").mismatched());
        };
        stream.write_all(answer.as_bytes()).await.map_err(|err| not_connected("handshake", &err))?;
        stream.flush().await.map_err(|err| not_connected("handshake", &err))?;
        let empty = (token.is_empty() && config.has_token_file).then_some(EMPTY_TOKEN_FILE);
        let outdated = config.file.as_ref().map(|_| OUTDATED_CLIENT_FILE);
        let missing = token.is_empty().then_some(NO_TOKEN);
        Ok((stream, empty.or(outdated).or(missing).or_else(|| token_hint(&String::from_utf8_lossy(&token)))))
    })
    .await?;
    let waiting = "the server is not ready: it is out of service, or a cluster node waits until it knows the leader";
    let ready = within(READY_TIME, waiting, read_ready(&mut stream, &mut input)).await.map_err(|err| match hint {
        Some(hint) if err.is(ErrorKind::AuthenticationFailed) => {
            Error::new(err.kind(), format!("{}; check the client token: {hint}", err.why()))
        }
        _ => err,
    })?;
    Ok(Connection { stream, input, ready, took: began.elapsed() })
}

async fn within<T>(
    time: Duration,
    late: &'static str,
    work: impl Future<Output = Result<T, Error>>,
) -> Result<T, Error> {
    timeout(time, work).await.unwrap_or_else(|_| Err(Error::new(ErrorKind::NotConnected, late)))
}

fn not_connected(what: &str, err: &io::Error) -> Error {
    match tls::explain_mismatch(err) {
        Some(why) => Error::new(ErrorKind::NotConnected, format!("TLS: {why}: {err}")).mismatched(),
        None => Error::new(ErrorKind::NotConnected, format!("{what}: {err}")),
    }
}

/// A full server closes a new connection without an answer. That causes a reset if it has not read all input.
fn tls_failed(err: &io::Error) -> Error {
    use io::ErrorKind::{BrokenPipe, ConnectionReset, UnexpectedEof};
    if !matches!(err.kind(), UnexpectedEof | ConnectionReset | BrokenPipe) {
        return not_connected("TLS", err);
    }
    let what = "TLS: the server closed the connection; its connection limit (max_connections) may be reached";
    not_connected(what, err)
}

/// Returns the first connection, or the error of the first attempt. If packets are dropped, TCP backs off
/// for seconds. So while a lease is at risk, more attempts start beside the first.
pub(crate) async fn redial<T, F>(connect: impl Fn() -> F, at_risk: impl Fn() -> bool) -> io::Result<T>
where
    T: Send + 'static,
    F: Future<Output = io::Result<T>> + Send + 'static,
{
    let (mut first, mut more) = (pin!(connect()), JoinSet::new());
    let mut pause = pin!(sleep(REDIAL_PAUSE));
    loop {
        tokio::select! {
            result = &mut first => return result,
            Some(result) = more.join_next() => if let Ok(Ok(Ok(connection))) = result {
                return Ok(connection);
            },
            () = &mut pause => {
                pause.set(sleep(REDIAL_PAUSE));
                if at_risk() {
                    more.spawn(timeout(REDIAL_TIME, connect()));
                }
            }
        }
    }
}

async fn dial(config: &Config, addr: &str, at_risk: impl Fn() -> bool) -> Result<Box<dyn Stream>, Error> {
    if let Some(dial) = &config.dial {
        return dial(addr).map_err(|err| not_connected("connect", &err));
    }
    let tcp =
        redial(|| connect_to_any(addr.to_owned()), at_risk).await.map_err(|err| not_connected("connect", &err))?;
    set_options(&tcp).map_err(|err| not_connected("set socket options", &err))?;
    if config.tls == TlsMode::Off {
        return Ok(Box::new(tcp));
    }
    let host = addr.rsplit_once(':').map_or(addr, |(host, _)| host).trim_matches(['[', ']']);
    let name = config.server_name.as_deref().unwrap_or(host);
    let name = ServerName::try_from(name.to_owned())
        .map_err(|err| Error::new(ErrorKind::NotConnected, format!("TLS: server name {name:?}: {err}")).mismatched())?;
    let tls = tls::client(config)?.connect(name, tcp).await.map_err(|err| tls_failed(&err))?;
    Ok(Box::new(tls))
}

/// Has the system notice within `PEER_TIME` that the peer is gone.
fn set_options(tcp: &TcpStream) -> io::Result<()> {
    tcp.set_nodelay(true)?;
    let socket = SockRef::from(tcp);
    let keepalive = TcpKeepalive::new().with_time(PEER_TIME / 2).with_interval(PEER_TIME / 10);
    socket.set_tcp_keepalive(&keepalive)?;
    #[cfg(any(target_os = "linux", target_os = "android"))]
    socket.set_tcp_user_timeout(Some(PEER_TIME))?;
    Ok(())
}

/// Reads one line. What comes after it stays in `input`.
async fn read_line(stream: &mut Box<dyn Stream>, input: &mut Vec<u8>) -> Result<Vec<u8>, Error> {
    loop {
        if let Some(end) = input.iter().position(|&b| b == b'\n') {
            let mut line: Vec<u8> = input.drain(..=end).collect();
            line.pop();
            return Ok(line);
        }
        if input.len() > wire::MAX_LINE {
            let why = "this is not a Ticketing server: the challenge is too long";
            return Err(Error::new(ErrorKind::Protocol, why).mismatched());
        }
        read_more(stream, input).await?;
    }
}

async fn read_ready(stream: &mut Box<dyn Stream>, input: &mut Vec<u8>) -> Result<Ready, Error> {
    loop {
        let decoded = wire::decode(input).map_err(malformed)?;
        if let Some((reply, used)) = decoded {
            let ready = match reply.op {
                b'\n' => Ready::Single,
                b'L' => Ready::Leader(reply.text.to_owned()),
                b'M' => Ready::Moved(reply.text.to_owned()),
                b'E' => return Err(closed_by_server(reply.text)),
                op => return Err(malformed(&format!("{:?} instead of a ready frame", char::from(op)))),
            };
            input.drain(..used);
            return Ok(ready);
        }
        read_more(stream, input).await?;
    }
}

async fn read_more(stream: &mut Box<dyn Stream>, input: &mut Vec<u8>) -> Result<(), Error> {
    match stream.read_buf(input).await {
        Ok(0) => {
            let why = "the server closed the connection during the handshake; \
                its connection limit (max_connections) may be reached, it may require TLS, or this may be an HTTP port";
            Err(Error::new(ErrorKind::NotConnected, why))
        }
        Ok(_) => Ok(()),
        Err(err) => Err(not_connected("handshake", &err)),
    }
}

pub(crate) fn malformed(what: &str) -> Error {
    Error::new(ErrorKind::Protocol, format!("malformed reply: {what}"))
}

/// The reason of an `E`, which ends a session.
pub(crate) fn closed_by_server(reason: &str) -> Error {
    let kind = match reason {
        "idle" => return Error::closed_as_idle(),
        "auth_failed" => ErrorKind::AuthenticationFailed,
        "not_active" | "no_leader" => ErrorKind::NotConnected,
        _ => ErrorKind::Protocol,
    };
    Error::new(kind, format!("the server closed the connection with error {reason:?}"))
}
