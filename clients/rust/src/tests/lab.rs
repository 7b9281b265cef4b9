//! A network in memory, in which the test says every byte of the servers.

use std::{
    collections::HashMap,
    io,
    sync::{Arc, Mutex},
    time::Duration,
};

use tokio::{
    io::{AsyncReadExt, AsyncWriteExt, DuplexStream, duplex},
    sync::mpsc,
    task::JoinHandle,
    time::{Instant, sleep, timeout, timeout_at},
};

use crate::{
    Builder, Error, Hold, Ticket, TicketBroker,
    config::Stream,
    identity::Identity,
    wire::{
        Reply, Request,
        extension::{BASE_LEVEL, Frame, HELLO},
        server,
    },
};

pub(super) const HERE: &str = "node-1:5225";

/// The servers, by address. Others refuse connections.
#[derive(Clone, Default)]
pub(super) struct Net(Arc<Mutex<HashMap<String, mpsc::UnboundedSender<DuplexStream>>>>);

/// The server at one address.
pub(super) struct Node(mpsc::UnboundedReceiver<DuplexStream>, String);

/// The server's end of one connection.
pub(super) struct Peer {
    stream: DuplexStream,
    input: Vec<u8>,
    /// The test sees probes. Otherwise they are answered by themselves.
    pub probes: bool,
    /// The client has asked for the extension.
    hello: bool,
    /// The last `S`, which answers each further hello.
    state: Option<Frame<'static>>,
    /// It never answers the hello. Otherwise, an `S` precedes the first `N` at the latest.
    pub too_old: bool,
    /// It has sent that `S`, and sends another one when its role changes.
    late_state: bool,
    addr: String,
    leads: bool,
}

/// A request that the client sent.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Asked {
    pub op: u8,
    pub wait: u8,
    pub lease: u8,
    pub owner: u64,
    pub token: u64,
    pub key: String,
    /// The other fields of an extended request.
    pub extended: Option<Frame<'static>>,
}

impl Asked {
    pub fn fields(&self) -> Frame<'static> {
        self.extended.expect("the request is plain")
    }

    pub fn reply(&self, kind: u8) -> Frame<'_> {
        Frame { kind, id: self.owner, key: &self.key, ..Frame::default() }
    }
}

impl Net {
    pub fn node(&self, addr: &str) -> Node {
        let (sender, receiver) = mpsc::unbounded_channel();
        self.0.lock().unwrap().insert(addr.into(), sender);
        Node(receiver, addr.into())
    }

    pub fn builder(&self, addrs: &[&str]) -> Builder {
        let net = self.0.clone();
        let dial = move |addr: &str| {
            let (client, server) = duplex(1 << 16);
            let refused = || io::Error::from(io::ErrorKind::ConnectionRefused);
            net.lock().unwrap().get(addr).ok_or_else(refused)?.send(server).map_err(|_| refused())?;
            Ok(Box::new(client) as Box<dyn Stream>)
        };
        TicketBroker::builder().addrs(addrs.iter().copied()).dial(Arc::new(dial))
    }
}

impl Node {
    /// Returns the next connection, before its handshake.
    pub async fn accept(&mut self) -> Peer {
        let stream = timeout(Duration::from_secs(60), self.0.recv()).await.expect("no connection").unwrap();
        Peer {
            stream,
            input: Vec::new(),
            probes: false,
            hello: false,
            state: None,
            too_old: false,
            late_state: false,
            addr: self.1.clone(),
            leads: true,
        }
    }

    /// Returns the next connection after the handshake with this ready frame.
    pub async fn session(&mut self, ready: &str) -> Peer {
        let mut peer = self.accept().await;
        peer.greet(ready).await;
        peer
    }

    /// The same, followed by the `S` of a node that serves.
    pub async fn leader(&mut self, ready: &str) -> Peer {
        let mut peer = self.session(ready).await;
        peer.state(true).await;
        peer
    }

    /// The same for a node that doesn't serve.
    pub async fn follower(&mut self, ready: &str) -> Peer {
        let mut peer = self.session(ready).await;
        peer.state(false).await;
        peer
    }

    /// Checks that the client doesn't connect for some time.
    pub async fn quiet(&mut self, time: Duration) {
        let connected = timeout(time, self.0.recv()).await.is_ok_and(|connection| connection.is_some());
        assert!(!connected, "the client connected");
    }
}

impl Peer {
    pub async fn greet(&mut self, ready: &str) {
        self.raw(b"SHA-256 abcdefgh\n").await;
        let mut answer = [0; 44];
        self.stream.read_exact(&mut answer).await.unwrap();
        assert_eq!(&answer, b"nFbMUbN0w7oYkhDVttS_V3kNNRyWxHwCGQ7PHkMGNas\n", "the digest of the empty token");
        self.raw(ready.as_bytes()).await;
    }

    pub async fn raw(&mut self, bytes: &[u8]) {
        if let Some(leader) = bytes.strip_prefix(b"L") {
            self.leads = leader.trim_ascii_end() == self.addr.as_bytes();
            if self.late_state {
                self.state(self.leads).await;
            }
        }
        self.write(bytes).await;
    }

    async fn write(&mut self, bytes: &[u8]) {
        drop(self.stream.write_all(bytes).await); // the client may have closed the connection
    }

    pub async fn frame(&mut self, frame: Frame<'_>) {
        let mut out = Vec::new();
        frame.append(&mut out);
        self.write(&out).await;
    }

    /// Sends an `S`.
    pub async fn state(&mut self, serves: bool) {
        self.announce(serves, None).await;
    }

    /// The same with an identity.
    pub async fn announce(&mut self, serves: bool, identity: Option<Identity>) {
        self.announce_age(serves, identity, 0).await;
    }

    /// The same with the age of its origin in milliseconds.
    pub async fn announce_age(&mut self, serves: bool, identity: Option<Identity>, age: u64) {
        let Identity { origin, life, generation } = identity.unwrap_or(Identity { origin: 0, life: 0, generation: 0 });
        let (level, serving) = if serves { (BASE_LEVEL, 1) } else { (0, 0) };
        self.send_state(Frame { level, serving, origin, life, generation, age, ..Frame::default() }).await;
    }

    /// Sends an `S` with these fields.
    pub async fn send_state(&mut self, fields: Frame<'static>) {
        let state = Frame { kind: b'S', ..fields };
        self.state = Some(state);
        self.frame(state).await;
    }

    pub async fn send(&mut self, op: u8, asked: &Asked, token: u64) {
        if op == b'N' && token == 0 && self.state.is_none() && !self.too_old {
            self.late_state = true;
            self.state(self.leads).await;
        }
        if asked.extended.is_some() {
            return self.frame(Frame { token, ..asked.reply(op) }).await;
        }
        let mut out = Vec::new();
        server::append(&Reply { op, token, owner: asked.owner, text: &asked.key, extended: None }, &mut out);
        self.raw(&out).await;
    }

    pub async fn grant(&mut self, asked: &Asked, token: u64) {
        self.send(b'A', asked, token).await;
    }

    /// Returns the next request, or `None` when the client closed the connection.
    pub async fn read(&mut self) -> Option<Asked> {
        loop {
            if matches!(self.input.first(), Some(b'X' | b'Y')) {
                assert!(self.hello, "an extended request without the hello");
                if let Some((x, used)) = Frame::decode(&self.input).unwrap() {
                    let (key, extended) =
                        (x.key.into(), Frame::decode(self.input[..used].to_vec().leak()).unwrap().map(|(x, _)| x));
                    let asked = Asked { op: x.kind, wait: 0, lease: 0, owner: x.id, token: x.token, key, extended };
                    self.input.drain(..used);
                    return Some(asked);
                }
            } else if let Some((request, used)) = server::decode(&self.input) {
                let Request { op, wait, lease, owner, token, key } = request;
                let asked = Asked { op, wait, lease, owner, token, key: key.into(), extended: None };
                let repeated = self.state.filter(|_| self.hello && key == HELLO);
                self.hello |= key == HELLO;
                self.input.drain(..used);
                if let Some(state) = repeated {
                    self.frame(state).await;
                } else if op == b'R' && token == 0 && !self.probes {
                    self.send(b'N', &asked, 0).await;
                } else if op != b'I' {
                    return Some(asked);
                }
                continue;
            }
            if self.stream.read_buf(&mut self.input).await.unwrap_or(0) == 0 {
                return None;
            }
        }
    }

    /// Returns the next request, which must have this op and key.
    pub async fn next(&mut self, op: char, key: &str) -> Asked {
        let asked = timeout(Duration::from_secs(3600), self.read()).await.expect("the client asked nothing");
        let asked = asked.expect("the client closed the connection");
        assert_eq!((char::from(asked.op), &*asked.key), (op, key), "{asked:?}");
        asked
    }

    /// The same, and answers it with `reply` and the token 7.
    pub async fn answer(&mut self, op: char, key: &str, reply: u8) -> Asked {
        let asked = self.next(op, key).await;
        self.send(reply, &asked, 7).await;
        asked
    }

    /// Answers the next request with an `F`.
    pub async fn fail(&mut self, op: char, key: &str, code: &str) {
        let Asked { owner: id, token, .. } = self.next(op, key).await;
        self.frame(Frame { kind: b'F', id, key, token, code, message: "the advice", ..Frame::default() }).await;
    }

    /// Lets time pass, and checks that the client asks nothing.
    pub async fn quiet(&mut self, time: Duration) {
        if let Ok(asked) = timeout(time, self.read()).await {
            panic!("the client asked {asked:?}");
        }
    }

    /// Waits until the client closes the connection. Returns when that was.
    pub async fn closed(&mut self, within: Duration) -> Instant {
        let end = Instant::now() + within;
        while timeout_at(end, self.read()).await.expect("the connection stays open").is_some() {}
        Instant::now()
    }
}

/// A broker with a session to a single server.
pub(super) async fn open() -> (TicketBroker, Node, Peer) {
    let net = Net::default();
    let mut node = net.node(HERE);
    let broker = net.builder(&[HERE]).connect().unwrap();
    let peer = node.session("\n").await;
    (broker, node, peer)
}

/// The same, after the server's `S`.
pub(super) async fn open_serving() -> (TicketBroker, Node, Peer) {
    let (broker, node, mut peer) = open().await;
    peer.state(true).await;
    (broker, node, peer)
}

pub(super) fn secs(seconds: u64) -> Duration {
    Duration::from_secs(seconds)
}

pub(super) fn millis(millis: u64) -> Duration {
    Duration::from_millis(millis)
}

/// An acquire beside the test, with a lease of 30 s.
pub(super) fn acquire(broker: &TicketBroker, key: &'static str, wait: u64) -> JoinHandle<Result<Ticket, Error>> {
    let broker = broker.clone();
    tokio::spawn(async move { broker.acquire(key, secs(wait), secs(30), Duration::ZERO).await })
}

/// A hold beside the test, whose work is done at once.
pub(super) fn start(hold: Hold) -> JoinHandle<Result<(), Error>> {
    tokio::spawn(hold.run(async |_| ()))
}

/// A broker with a ticket of the key `k` and the token 7.
pub(super) async fn held() -> (TicketBroker, Node, Peer, Ticket) {
    let (broker, node, mut peer) = open().await;
    let call = acquire(&broker, "k", 5);
    let asked = peer.next('A', "k").await;
    peer.grant(&asked, 7).await;
    let ticket = call.await.unwrap().unwrap();
    (broker, node, peer, ticket)
}

/// Lets the client do what it can do at once.
pub(super) async fn settle() {
    sleep(millis(1)).await;
}
