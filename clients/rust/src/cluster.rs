//! The nodes, a session to each, and which of them takes the requests (docs/CLIENT.md, section 6).

use std::{
    convert::Infallible,
    sync::{Arc, Mutex, MutexGuard, PoisonError, Weak, atomic::AtomicBool},
    time::Duration,
};

use tokio::{
    runtime::Handle,
    sync::{Notify, watch},
    task::JoinSet,
    time::{Instant, sleep, timeout_at},
};

use crate::{
    Error, ErrorKind, Token,
    config::{Config, MAX_NODES, parse_address},
    connect::{self, Connection, REDIAL_PAUSE, Ready},
    session::{Router, Session},
};

/// The first and the longest pause before another attempt to connect.
const FIRST_PAUSE: Duration = Duration::from_millis(100);
const LONGEST_PAUSE: Duration = Duration::from_millis(3200);
/// A node that was not configured is forgotten after so many failed attempts in a row.
const FORGET_AFTER: u32 = 8;
/// How long a session may answer what is in progress, once another node leads.
const RETIRE_TIME: Duration = Duration::from_secs(1);
/// The same if another session to the same node took over: the longest wait of an acquire.
const REPLACE_TIME: Duration = Duration::from_secs(256);

/// What the connections need from the broker that has the locks.
pub(crate) trait Leases: Send + Sync {
    /// Reports whether a renewal waits for its answer.
    fn is_renewing(&self) -> bool;
    /// Releases a lock that was granted to no acquire.
    fn release_stray(self: Arc<Self>, key: Arc<str>, token: Token);
}

pub(crate) struct Cluster {
    config: Config,
    runtime: Handle,
    broker: Weak<dyn Leases>,
    nodes: Mutex<Vec<Node>>,
    serving: watch::Sender<Serving>,
    tasks: Mutex<JoinSet<()>>,
}

/// One server.
struct Node {
    addr: Arc<str>,
    /// The open session, or the last one.
    session: Option<Arc<Session>>,
    /// Another node named this one as the leader: connect now.
    kick: Arc<Notify>,
    /// Why there is no serving session.
    why: Error,
}

/// Where requests go.
#[derive(Default)]
struct Serving {
    session: Option<Arc<Session>>,
    /// Why new acquires fail at once.
    problem: Option<Error>,
    /// The broker is closed, and nothing can be sent.
    stopped: bool,
}

impl Cluster {
    pub fn new(config: Config, runtime: Handle, broker: Weak<dyn Leases>) -> Arc<Self> {
        let cluster = Arc::new(Self {
            config,
            runtime,
            broker,
            nodes: Mutex::default(),
            serving: watch::Sender::new(Serving::default()),
            tasks: Mutex::default(),
        });
        for addr in &cluster.config.addrs {
            cluster.add_node(&mut cluster.nodes(), addr.clone(), true);
        }
        cluster
    }

    fn nodes(&self) -> MutexGuard<'_, Vec<Node>> {
        self.nodes.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Runs a task until the broker is closed.
    fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        let mut tasks = self.tasks.lock().unwrap_or_else(PoisonError::into_inner);
        while tasks.try_join_next().is_some() {}
        if !self.serving.borrow().stopped {
            tasks.spawn_on(task, &self.runtime);
        }
    }

    fn add_node(self: &Arc<Self>, nodes: &mut Vec<Node>, addr: Arc<str>, configured: bool) {
        let kick = Arc::new(Notify::new());
        let why = Error::new(ErrorKind::NotConnected, "connecting");
        nodes.push(Node { addr: addr.clone(), session: None, kick: kick.clone(), why });
        self.spawn(self.clone().keep_connected(addr, configured, kick));
    }

    /// Keeps a session to one node.
    async fn keep_connected(self: Arc<Self>, addr: Arc<str>, configured: bool, kick: Arc<Notify>) {
        let probes = Arc::new(AtomicBool::new(true));
        let (mut next, mut fails) = (None, 0);
        loop {
            let connection = match next.take() {
                Some(connection) => Ok(connection),
                None => connect::open(&self.config, &addr, || self.lease_at_risk(&addr)).await,
            };
            let opened = Instant::now();
            let end = match connection.and_then(|c| self.open_session(&addr, configured, &probes, c)) {
                Err(why) => why,
                Ok((session, run)) => {
                    let mut run = Box::pin(run);
                    tokio::select! {
                        end = &mut run => end,
                        connection = self.replacement(&session) => {
                            next = Some(connection);
                            self.spawn(async { drop(run.await) }); // until it has answered everything
                            continue;
                        }
                    }
                }
            };
            let stable = opened.elapsed() >= LONGEST_PAUSE;
            if (stable || fails == 0) && !end.is(ErrorKind::Closed) {
                tracing::warn!(node = %addr, error = %end, "no connection");
            }
            if stable {
                fails = 0;
            } else if fails == 0 || !self.lease_at_risk(&addr) {
                fails += 1; // quick attempts don't count, or the node would soon be forgotten
            }
            if !configured && fails >= FORGET_AFTER {
                self.nodes().retain(|node| node.addr != addr);
                return;
            }
            let rejected = end.is(ErrorKind::AuthenticationFailed) || end.is(ErrorKind::Config);
            self.failed(&addr, end);
            if rejected {
                sleep(LONGEST_PAUSE).await;
            } else {
                // Other nodes can shorten the pause, but not below the first one.
                sleep(FIRST_PAUSE).await;
                tokio::select! {
                    () = sleep(backoff(fails).saturating_sub(FIRST_PAUSE)) => {}
                    () = kick.notified() => {}
                    () = self.until_at_risk(&addr) => {}
                }
            }
        }
    }

    /// Reports whether a renewal may need a new session to this node. Each pause before connecting
    /// then shortens the outage that the holder survives.
    fn lease_at_risk(&self, addr: &str) -> bool {
        let renewing = self.broker.upgrade().is_some_and(|broker| broker.is_renewing());
        renewing && self.serving.borrow().session.as_ref().is_none_or(|session| *session.addr == *addr)
    }

    async fn until_at_risk(&self, addr: &str) {
        loop {
            sleep(backoff(0)).await;
            if self.lease_at_risk(addr) {
                return;
            }
        }
    }

    /// Reports whether both are configured with the same servers.
    pub fn same_servers(&self, other: &Self) -> bool {
        self.config.addrs.iter().any(|addr| other.config.addrs.contains(addr))
    }

    /// Starts a session on a new connection. The future runs until its end.
    fn open_session(
        self: &Arc<Self>,
        addr: &Arc<str>,
        configured: bool,
        probes: &Arc<AtomicBool>,
        Connection { stream, input, ready }: Connection,
    ) -> Result<(Arc<Session>, impl Future<Output = Error> + Send + use<>), Error> {
        let leader = match ready {
            Ready::Leader(leader) => Some(leader),
            Ready::Single if configured && self.config.addrs.len() == 1 => None,
            Ready::Single => {
                let why =
                    "this is a single server, but several addresses are configured; use one address, or a cluster";
                return Err(Error::new(ErrorKind::Config, why));
            }
            Ready::Moved(leader) => {
                self.hint(addr, &leader);
                return Err(Error::new(ErrorKind::NotConnected, "the node is not the leader"));
            }
        };
        tracing::debug!(node = %addr, "connected");
        let session = Arc::new(Session::new(addr.clone(), probes.clone(), leader.is_some()));
        if let Some(node) = self.nodes().iter_mut().find(|node| node.addr == *addr) {
            node.session = Some(session.clone());
            node.why = Error::new(ErrorKind::NotConnected, "not the leader");
        }
        match leader {
            None => self.serve(&session),
            Some(leader) => self.leader_named(&session, &leader),
        }
        Ok((session.clone(), session.run(self.clone(), stream, input)))
    }

    /// Waits until a session seems dead, and connects again beside it.
    async fn replacement(&self, session: &Session) -> Connection {
        loop {
            session.suspect.notified().await;
            let at_risk = || self.lease_at_risk(&session.addr);
            while at_risk() && session.is_silent_for(REDIAL_PAUSE) {
                match connect::open(&self.config, &session.addr, at_risk).await {
                    Ok(connection) => return connection,
                    Err(err) if err.is(ErrorKind::AuthenticationFailed) => sleep(LONGEST_PAUSE).await,
                    Err(_) => sleep(REDIAL_PAUSE).await,
                }
            }
        }
    }

    /// Notes why there is no session to a node.
    fn failed(&self, addr: &Arc<str>, why: Error) {
        let mut nodes = self.nodes();
        if let Some(node) = nodes.iter_mut().find(|node| node.addr == *addr) {
            (node.session, node.why) = (None, why);
        }
        let refused = nodes.iter().all(|node| node.why.is(ErrorKind::AuthenticationFailed));
        let why = describe(&nodes);
        self.serving.send_modify(|serving| {
            if refused && serving.problem.is_none() {
                serving.problem = Some(Error::new(ErrorKind::AuthenticationFailed, why));
            } else if !refused {
                serving.problem.take_if(|problem| problem.is(ErrorKind::AuthenticationFailed));
            }
        });
    }

    /// Sends all requests to this session from now on.
    fn serve(&self, session: &Arc<Session>) {
        if !session.is_open() {
            return;
        }
        let mut before = None;
        self.serving.send_if_modified(|serving| {
            if serving.session.as_ref().is_some_and(|s| Arc::ptr_eq(s, session)) {
                return false;
            }
            before = serving.session.replace(session.clone());
            serving.problem.take_if(|problem| problem.is(ErrorKind::AuthenticationFailed));
            true
        });
        if let Some(before) = before {
            let same = before.addr == session.addr;
            before.retire(if same { REPLACE_TIME } else { RETIRE_TIME });
        }
        tracing::debug!(node = %session.addr, "the node is serving");
    }

    /// Waits for a session that serves. New acquires are `strict`: they fail at once if the client
    /// token is rejected or the broker is closing.
    pub async fn session(&self, deadline: Instant, strict: bool) -> Result<Arc<Session>, Error> {
        let known = |serving: &Serving| match (&serving.session, &serving.problem) {
            (_, problem) if serving.stopped => Some(Err(problem.clone().unwrap_or_else(Error::closed))),
            (_, Some(problem)) if strict => Some(Err(problem.clone())),
            (session, _) => session.clone().map(Ok),
        };
        if let Some(result) = known(&self.serving.borrow()) {
            return result;
        }
        let mut changes = self.serving.subscribe();
        let result = timeout_at(deadline, changes.wait_for(|serving| known(serving).is_some())).await;
        match result {
            Ok(Ok(serving)) => known(&serving).expect("it was there"),
            _ => {
                let why = self.why_not();
                Err(Error::new(ErrorKind::Timeout, why.why().to_owned()).because(why.kind()))
            }
        }
    }

    /// Says why no session serves.
    pub fn why_not(&self) -> Error {
        if let Some(problem) = &self.serving.borrow().problem {
            return problem.clone();
        }
        let nodes = self.nodes();
        let refused = nodes.iter().any(|node| node.why.is(ErrorKind::AuthenticationFailed));
        let kind = if refused { ErrorKind::AuthenticationFailed } else { ErrorKind::NotConnected };
        Error::new(kind, describe(&nodes))
    }

    /// Why new acquires fail at once.
    pub fn problem(&self) -> Option<Error> {
        self.serving.borrow().problem.clone()
    }

    /// Has the serving session replaced if nothing arrives on it for this time. Never returns.
    pub async fn suspect_silence(&self, time: Duration) -> Infallible {
        loop {
            sleep(time).await;
            if let Some(session) = &self.serving.borrow().session
                && session.is_silent_for(time)
            {
                session.suspect.notify_one();
            }
        }
    }

    /// Fails new acquires with this error, and cancels those in progress.
    pub fn refuse(&self, problem: Error) {
        self.serving.send_modify(|serving| serving.problem = Some(problem));
        let sessions: Vec<_> = self.nodes().iter().filter_map(|node| node.session.clone()).collect();
        sessions.iter().for_each(|session| session.withdraw_all());
    }

    /// Closes all connections. Await the result to know that they are closed.
    pub fn stop(&self) -> JoinSet<()> {
        self.serving.send_modify(|serving| (serving.session, serving.stopped) = (None, true));
        let mut tasks = std::mem::take(&mut *self.tasks.lock().unwrap_or_else(PoisonError::into_inner));
        tasks.abort_all();
        tasks
    }
}

impl Router for Cluster {
    fn name(&self) -> &str {
        &self.config.name
    }

    fn leader_named(self: &Arc<Self>, session: &Arc<Session>, leader: &str) {
        if *session.addr == *leader {
            self.serve(session);
            return;
        }
        if self.stop_serving(session) {
            session.retire(RETIRE_TIME);
        }
        self.hint(&session.addr, leader);
    }

    fn stop_serving(&self, session: &Arc<Session>) -> bool {
        self.serving.send_if_modified(|serving| {
            let old = serving.session.take_if(|s| Arc::ptr_eq(s, session));
            old.is_some()
        })
    }

    fn is_serving(&self) -> bool {
        self.serving.borrow().session.is_some()
    }

    fn hint(self: &Arc<Self>, from: &Arc<str>, addr: &str) {
        if **from == *addr {
            return; // a node that names itself must not make its clients hurry
        }
        let mut nodes = self.nodes();
        if let Some(node) = nodes.iter().find(|node| *node.addr == *addr) {
            match &node.session {
                Some(session) if !self.is_serving() => session.expect_leader(),
                Some(_) => {}
                None => node.kick.notify_one(),
            }
        } else if nodes.len() < MAX_NODES && parse_address(addr).is_ok_and(|full| full == addr) {
            self.add_node(&mut nodes, addr.into(), false);
        }
    }

    fn release_stray(&self, key: Arc<str>, token: Token) {
        if let Some(broker) = self.broker.upgrade() {
            broker.release_stray(key, token);
        }
    }
}

/// The reason of each node.
fn describe(nodes: &[Node]) -> String {
    let texts: Vec<_> = nodes.iter().map(|node| format!("{}: {}", node.addr, node.why.why())).collect();
    texts.join("; ")
}

/// The pause after this many failed attempts: doubling, and random, so that clients don't connect in step.
fn backoff(fails: u32) -> Duration {
    let longest = (FIRST_PAUSE * 2u32.pow(fails.min(8))).min(LONGEST_PAUSE);
    longest.mul_f64(0.5 + fastrand::f64() / 2.0)
}
