//! The nodes, a session to each, and which of them takes the requests (client/DESIGN.md).

mod newcomers;
mod search;
mod survey;

use std::{
    convert::Infallible,
    mem, ptr,
    sync::{Arc, Mutex, MutexGuard, PoisonError, Weak},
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
    backlog::ReleaseQueue,
    config::{Config, MAX_NODES, parse_address},
    connect::{self, Connection, REDIAL_PAUSE, Ready},
    error::CROWDED,
    patience::Patience,
    requests::Role,
    session::{Route, Router, Session},
};
use search::Search;
use survey::Survey;

/// The first and the longest pause before another attempt to connect.
const FIRST_PAUSE: Duration = Duration::from_millis(100);
const LONGEST_PAUSE: Duration = Duration::from_millis(3200);
/// A node that was not configured is forgotten after so many failed attempts in a row.
const FORGET_AFTER: u32 = 8;
/// After so many mismatches in a row, a retry is taken to be useless. One is not enough, because a load balancer
/// may lead to a good node next.
const MAX_MISMATCHES: u32 = 3;
/// How long a session may answer what is in progress, once another node leads.
const RETIRE_TIME: Duration = Duration::from_secs(1);
/// The same if another session to the same node took over: the longest wait of an acquire.
const REPLACE_TIME: Duration = Duration::from_secs(256);

/// What the connections need from the broker that has the locks.
pub(crate) trait Leases: Send + Sync {
    /// Reports whether a renewal waits for its answer.
    fn is_renewing(&self) -> bool;
    /// Reports whether no lock and no request needs a connection.
    fn is_idle(&self) -> bool;
    /// Releases a lock that was granted to no acquire.
    fn release_stray(self: Arc<Self>, key: Arc<str>, token: Token);
}

pub(crate) struct Cluster {
    pub config: Config,
    pub patience: Patience,
    pub release_queue: ReleaseQueue,
    runtime: Handle,
    broker: Weak<dyn Leases>,
    nodes: Mutex<Vec<Node>>,
    survey: Mutex<Survey>,
    /// The survey may need its next review at another time.
    alarm_changed: Notify,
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
    /// How many connections in a row ended because the server doesn't fit the settings.
    mismatches: u32,
    /// When the last session or the last attempt to connect ended.
    failed_at: Option<Instant>,
}

impl Node {
    fn failed(&mut self, why: Error) {
        self.mismatches = match why.kind() {
            _ if !why.mismatch => 0,
            ErrorKind::Config => MAX_MISMATCHES, // no load balancer mixes a single or outdated server with others
            _ => self.mismatches.saturating_add(1),
        };
        (self.session, self.why, self.failed_at) = (None, why, Some(Instant::now()));
    }

    fn rejects_token(&self) -> bool {
        self.why.is(ErrorKind::AuthenticationFailed)
    }
}

/// Where requests go.
#[derive(Default)]
struct Serving {
    /// The session to the leader of the followed identity.
    session: Option<Arc<Session>>,
    /// The session to another cluster that takes renewals and releases instead.
    stand_in: Option<Arc<Session>>,
    /// Why new acquires fail at once.
    problem: Option<Error>,
    /// Why the identities of the nodes allow no acquire.
    objection: Option<Error>,
    /// Acquires wait for the end of a round that asks the nodes for their identities.
    asking: bool,
    rounds_ended: u64,
    /// The broker is closed, and nothing can be sent.
    stopped: bool,
    /// The broker leaves the connections of a crowded server to others.
    away: bool,
    /// It is away until it has work, because the server has closed an idle session.
    resting: bool,
    /// The session has owed an answer for so long that another node may lead.
    silent: bool,
    /// What the last `L` of any session said.
    leader: Option<Arc<str>>,
    /// That `L` may be of another cluster, and the followed one has a leader whose address is not configured.
    misled: bool,
    /// Rises when a session starts to serve or the leader changes. The search then starts again.
    round: u64,
}

impl Serving {
    fn is(&self, session: &Session) -> bool {
        self.session.as_deref().is_some_and(|serving| ptr::eq(serving, session))
    }

    /// Sets or removes the error of [`refusal`]. The error of a broker that is closed or never started stays.
    fn set_refusal(&mut self, refusal: Option<Error>) {
        if !self.stopped && !self.is_closing() {
            self.problem = refusal;
        }
    }

    /// The error for acquires while two clusters serve.
    fn rivalry(&self) -> Option<&Error> {
        self.objection.as_ref().filter(|objection| objection.is(ErrorKind::Config))
    }

    /// That error, if acquires still wait for one of the clusters to disappear.
    fn recent_conflict(&self) -> Option<&Error> {
        self.rivalry().filter(|rivalry| rivalry.recent_conflict)
    }

    /// Returns the session for renewals and releases.
    fn for_changes(&self) -> Option<&Arc<Session>> {
        self.session.as_ref().or(self.stand_in.as_ref())
    }

    /// Returns where a request goes, or its error, or `None` if it must wait. It has waited for a round if more
    /// have ended than `rounds_before`.
    fn route(&self, strict: bool, rounds_before: u64) -> Option<Result<Arc<Session>, Error>> {
        if self.stopped {
            return Some(Err(self.problem.clone().unwrap_or_else(Error::closed)));
        }
        if !strict {
            return self.for_changes().filter(|_| !self.away).cloned().map(Ok);
        }

        if let Some(problem) = &self.problem {
            return Some(Err(problem.clone()));
        }
        let waits_for_round = self.asking && self.rounds_ended == rounds_before;
        match self.rivalry() {
            _ if waits_for_round => None,
            Some(rivalry) if rivalry.recent_conflict => None,
            Some(rivalry) => Some(Err(rivalry.clone())),
            None => self.session.clone().filter(|_| !self.away && !self.asking).map(Ok),
        }
    }

    fn is_closing(&self) -> bool {
        self.problem.as_ref().is_some_and(|problem| problem.is(ErrorKind::Closed))
    }
}

/// The broker has no connections until this is dropped, or a call needs one.
pub(crate) struct Away<'a>(&'a Cluster);

impl Drop for Away<'_> {
    fn drop(&mut self) {
        self.0.come_back();
    }
}

impl Cluster {
    pub fn new(config: Config, runtime: Handle, broker: Weak<dyn Leases>) -> Arc<Self> {
        let cluster = Arc::new(Self {
            config,
            patience: Patience::default(),
            release_queue: ReleaseQueue::default(),
            runtime,
            broker,
            nodes: Mutex::default(),
            survey: Mutex::new(Survey::new()),
            alarm_changed: Notify::new(),
            serving: watch::Sender::new(Serving::default()),
            tasks: Mutex::default(),
        });
        cluster.review();
        // All at once, so that the first answer can't end the round.
        let mut nodes = cluster.nodes();
        for addr in &cluster.config.addrs {
            cluster.add_node(&mut nodes, addr.clone());
        }
        drop(nodes);
        cluster.spawn(cluster.clone().keep_surveying());
        if let Some(file) = cluster.config.file.clone() {
            cluster.spawn(cluster.clone().follow_file(file));
        }
        cluster
    }

    /// The configured addresses. A replaced client file changes them.
    fn addrs(&self) -> Arc<[Arc<str>]> {
        self.config.file.as_ref().map_or_else(|| self.config.addrs.as_slice().into(), |file| file.listed())
    }

    fn nodes(&self) -> MutexGuard<'_, Vec<Node>> {
        self.nodes.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Runs a task until the broker is closed.
    pub fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        let mut tasks = self.tasks.lock().unwrap_or_else(PoisonError::into_inner);
        while tasks.try_join_next().is_some() {}
        if !self.serving.borrow().stopped {
            tasks.spawn_on(task, &self.runtime);
        }
    }

    fn add_node(self: &Arc<Self>, nodes: &mut Vec<Node>, addr: Arc<str>) {
        let kick = Arc::new(Notify::new());
        let why = Error::new(ErrorKind::NotConnected, "connecting");
        nodes.push(Node { addr: addr.clone(), session: None, kick: kick.clone(), why, mismatches: 0, failed_at: None });
        self.spawn(self.clone().keep_connected(addr, kick));
    }

    /// Keeps a session to one node.
    async fn keep_connected(self: Arc<Self>, addr: Arc<str>, kick: Arc<Notify>) {
        let route = Arc::new(Route::new(addr.clone()));
        let (mut next, mut fails, mut search) = (None, 0, Search::default());
        loop {
            let connection = match next.take() {
                Some(connection) => Ok(connection),
                None => {
                    self.until(|serving| !serving.away).await;
                    self.open(&route, &mut search).await
                }
            };
            let opened = Instant::now();
            let end = match connection.and_then(|c| self.open_session(&route, c)) {
                Err(why) => why,
                Ok((session, run)) => {
                    let mut run = Box::pin(run);
                    let replaced = tokio::select! { biased;
                        end = &mut run => Err(end),
                        connection = self.replacement(&route) => Ok(connection),
                        connection = self.search_beside(&session, &mut search) => Ok(connection),
                    };
                    match replaced {
                        Err(end) => end,
                        Ok(connection) => {
                            if !self.serving.borrow().is(&session) {
                                session.retire(RETIRE_TIME);
                            }
                            (next, fails) = (Some(connection), 0);
                            self.spawn(async { drop(run.await) }); // until it has answered everything
                            continue;
                        }
                    }
                }
            };
            if end.crowded {
                self.rest_if_idle();
            }
            if self.serving.borrow().away {
                self.failed(&addr, Error::new(ErrorKind::NotConnected, CROWDED));
                continue;
            }
            let stable = opened.elapsed() >= LONGEST_PAUSE;
            if (stable || fails == 0) && !end.is(ErrorKind::Closed) {
                tracing::warn!(node = %addr, error = %end, "no connection");
            }
            if stable {
                fails = 0;
            } else if fails == 0 || !self.lease_at_risk(&addr) {
                fails += 1; // quick attempts don't count, or the node would soon be forgotten
            }
            if !self.addrs().contains(&addr) && fails >= FORGET_AFTER {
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
        renewing && self.serving.borrow().session.as_ref().is_none_or(|session| *session.route.addr == *addr)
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
        self.addrs().iter().any(|addr| other.addrs().contains(addr))
    }

    /// Starts a session on a new connection. The future runs until its end.
    fn open_session(
        self: &Arc<Self>,
        route: &Arc<Route>,
        Connection { stream, input, ready, took }: Connection,
    ) -> Result<(Arc<Session>, impl Future<Output = Error> + Send + use<>), Error> {
        let addr = &route.addr;
        let leader = match ready {
            Ready::Leader(leader) => Some(leader.into()),
            Ready::Single if *self.addrs() == [addr.clone()] => None,
            Ready::Single => {
                let why =
                    "this is a single server, but several addresses are configured; use one address, or a cluster";
                return Err(Error::new(ErrorKind::Config, why).mismatched());
            }
            Ready::Moved(leader) => {
                self.hint(addr, &leader);
                return Err(Error::new(ErrorKind::NotConnected, "the node is not the leader"));
            }
        };
        tracing::debug!(node = %addr, "connected");
        let session = Arc::new(Session::new(route.clone(), leader, took));
        if let Some(node) = self.nodes().iter_mut().find(|node| node.addr == *addr) {
            node.session = Some(session.clone());
            node.mismatches = 0;
            node.why = Error::new(ErrorKind::NotConnected, "not the leader");
        }
        let away = self.serving.borrow().away;
        match session.role() {
            _ if away => session.retire(Duration::ZERO),
            None => self.offer(&session),
            Some(role) => self.leader_named(&session, &role),
        }
        Ok((session.clone(), session.run(self.clone(), stream, input)))
    }

    /// Waits until the serving session to this address seems dead, and connects again beside it.
    async fn replacement(&self, route: &Route) -> Connection {
        loop {
            route.suspect.notified().await;
            let at_risk = || self.lease_at_risk(&route.addr);
            let silent = || self.serving.borrow().session.as_ref().is_some_and(|s| s.is_silent_for(REDIAL_PAUSE));
            while at_risk() && silent() {
                match connect::open(&self.config, &route.addr, at_risk).await {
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
            node.failed(why);
        }
        let refusal = refusal(&nodes);
        self.serving.send_modify(|serving| serving.set_refusal(refusal));
        drop(nodes);
        self.review();
    }

    /// Lets the session of a leader serve, once its identity is the followed one.
    fn offer(&self, session: &Session) {
        session.set_candidate(true);
        self.review();
    }

    /// Sends all requests to this session from now on, unless its node already serves at another address, or may
    /// only be slow to answer on the serving session.
    fn serve(&self, session: &Arc<Session>) {
        let leader = |session: &Session| session.role().map(|role| role.leader);
        let same_node = |other: &Session| leader(other) == leader(session);
        let mut before = None;
        let changed = self.serving.send_if_modified(|serving| {
            // Two addresses of one leader would replace each other for ever.
            let other_route = |other: &Session| other.route.addr != session.route.addr && same_node(other);
            if serving.stopped
                || !session.is_open()
                || serving.is(session)
                || serving.session.as_deref().is_some_and(other_route)
            {
                return false;
            }
            let was_searched = serving.silent && session.role().is_some_and(|role| role.leader != session.route.addr);
            (serving.silent, serving.round) = (false, serving.round + 1);
            if let Some(silent) = serving.session.as_deref().filter(|other| was_searched && same_node(other)) {
                if silent.may_be_slow(&self.patience) {
                    silent.confirm();
                    return true;
                }
                self.patience.note_silence(silent.silence());
            }
            before = serving.session.replace(session.clone());
            serving.set_refusal(None);
            true
        });
        if let Some(before) = before {
            before.retire(if same_node(&before) { REPLACE_TIME } else { RETIRE_TIME });
        }
        if changed {
            tracing::debug!(node = %session.route.addr, "the node is serving");
        }
    }

    /// Sends no more requests to this session. Returns whether it was serving.
    fn stop_serving(&self, session: &Session) -> bool {
        self.serving.send_if_modified(|serving| serving.is(session) && serving.session.take().is_some())
    }

    /// The latest session of each address, and the serving one, which may be among them.
    fn sessions(&self) -> Vec<Arc<Session>> {
        let serving = self.serving.borrow().session.clone();
        self.nodes().iter().filter_map(|node| node.session.clone()).chain(serving).collect()
    }

    async fn until(&self, condition: impl FnMut(&Serving) -> bool) {
        drop(self.serving.subscribe().wait_for(condition).await);
    }

    pub fn is_closing(&self) -> bool {
        self.serving.borrow().is_closing()
    }

    pub async fn until_closing(&self) {
        self.until(Serving::is_closing).await;
    }

    /// Waits until a session serves that is not this one.
    pub async fn until_replaced(&self, session: &Session) {
        self.until(|serving| serving.session.is_some() && !serving.is(session)).await;
    }

    /// Closes all sessions if the broker is idle. Followers count too: one of them is the next leader.
    pub fn leave(&self, idle: impl FnOnce() -> bool) -> Option<Away<'_>> {
        // Under the lock, so that a new call either counts or sees that it must come back.
        if !self.serving.send_if_modified(|serving| idle() && !mem::replace(&mut serving.away, true)) {
            return None;
        }
        for session in self.sessions() {
            self.stop_serving(&session);
            session.retire(REPLACE_TIME); // it ends at once, unless a call has just come back
        }
        Some(Away(self))
    }

    /// Keeps a broker without work away from a server that has closed its session as idle. If it connected again, it
    /// would displace another client. A follower's close doesn't count while the leader has room.
    fn rest_if_idle(&self) {
        let Some(broker) = self.broker.upgrade().filter(|_| !self.is_serving()) else { return };
        if let Some(away) = self.leave(|| broker.is_idle()) {
            mem::forget(away); // the next call comes back
            self.serving.send_modify(|serving| serving.resting = serving.away);
        }
    }

    /// Reports whether the broker has no connections only because it has no work.
    pub fn is_resting(&self) -> bool {
        let serving = self.serving.borrow();
        serving.resting && serving.problem.is_none()
    }

    fn come_back(&self) {
        self.serving.send_if_modified(|serving| {
            serving.resting = false;
            mem::take(&mut serving.away)
        });
    }

    /// Waits for a session that serves. New acquires are `strict`: they fail at once after a
    /// [`refusal`], while two clusters keep serving, or if the broker is closing.
    pub async fn session(&self, deadline: Instant, strict: bool) -> Result<Arc<Session>, Error> {
        let (rounds_before, has_rivals, at_once) = {
            let serving = self.serving.borrow();
            (serving.rounds_ended, serving.rivalry().is_some(), serving.route(strict, serving.rounds_ended))
        };
        if strict && has_rivals {
            self.ask_again();
        } else if let Some(result) = at_once {
            return result;
        }

        let known = |serving: &Serving| serving.route(strict, rounds_before);
        self.come_back();
        let mut changes = self.serving.subscribe();
        let result = timeout_at(deadline, changes.wait_for(|serving| known(serving).is_some())).await;
        match result {
            Ok(Ok(serving)) => known(&serving).expect("it was there"),
            _ => {
                let why = self.why_not();
                if strict && why.recent_conflict {
                    return Err(why);
                }
                Err(Error::new(ErrorKind::Timeout, why.why().to_owned()).because(why.kind()))
            }
        }
    }

    /// Says why no session serves.
    pub fn why_not(&self) -> Error {
        let objection = self.serving.borrow().objection.clone();
        if let Some(why) = self.problem().or(objection) {
            return why;
        }
        let nodes = self.nodes();
        let refused = nodes.iter().any(Node::rejects_token);
        let kind = if refused { ErrorKind::AuthenticationFailed } else { ErrorKind::NotConnected };
        Error::new(kind, describe(&nodes))
    }

    /// Reports whether the last connection to a node has failed because of the client token or the settings.
    pub fn is_refused(&self) -> bool {
        self.nodes().iter().any(|node| node.rejects_token() || node.mismatches > 0)
    }

    /// Reports whether a node rejects the client token.
    pub fn is_token_refused(&self) -> bool {
        self.nodes().iter().any(|node| node.rejects_token())
    }

    /// Reports whether a session serves, and no other cluster keeps acquires from it.
    pub fn is_ready(&self) -> bool {
        let serving = self.serving.borrow();
        serving.session.is_some() && serving.rivalry().is_none()
    }

    /// Reports whether the broker is connected or connecting to what may be a node of a cluster. Only then can a silent
    /// server be replaced soon.
    pub fn expects_leader(&self) -> bool {
        let is_first_attempt = |node: &Node| node.session.is_none() && node.failed_at.is_none();
        let is_connecting = self.nodes().iter().any(is_first_attempt);
        is_connecting || self.sessions().iter().any(|session| session.is_open() && session.role().is_some())
    }

    /// Reports whether a session takes renewals and releases.
    pub fn takes_changes(&self) -> bool {
        self.serving.borrow().for_changes().is_some()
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
                session.suspect();
            }
        }
    }

    /// Fails new acquires with this error, and cancels those in progress.
    pub fn refuse(&self, problem: Error) {
        self.serving.send_modify(|serving| serving.problem = Some(problem));
        self.sessions().iter().for_each(|session| session.withdraw_all());
    }

    /// Closes all connections. Await the result to know that they are closed.
    pub fn stop(&self) -> JoinSet<()> {
        self.serving.send_modify(|serving| (serving.session, serving.stand_in, serving.stopped) = (None, None, true));
        let mut tasks = mem::take(&mut *self.tasks.lock().unwrap_or_else(PoisonError::into_inner));
        tasks.abort_all();
        tasks
    }
}

impl Router for Cluster {
    fn name(&self) -> &str {
        &self.config.name
    }

    fn patience(&self) -> &Patience {
        &self.patience
    }

    fn leader_named(self: &Arc<Self>, session: &Arc<Session>, role: &Role) {
        self.serving.send_if_modified(|serving| {
            let changed = serving.leader.replace(role.leader.clone()) != serving.leader;
            serving.round += u64::from(changed);
            changed
        });
        self.role_changed(session, role);
        if !role.leads(&session.route.addr) {
            self.hint(&session.route.addr, &role.leader);
        }
    }

    fn role_changed(&self, session: &Arc<Session>, role: &Role) {
        if role.leads(&session.route.addr) {
            return self.offer(session);
        }
        session.set_candidate(false);
        if self.stop_serving(session) {
            session.retire(RETIRE_TIME);
        }
        self.review();
    }

    fn identified(&self) {
        self.review();
    }

    fn ended(&self, session: &Arc<Session>) {
        if !self.stop_serving(session) {
            return self.review();
        }
        let leader = self.serving.borrow().leader.clone();
        for other in &self.sessions() {
            if other.role().is_some_and(|role| role.leads(&other.route.addr) && Some(role.leader) == leader) {
                other.set_candidate(true);
            }
        }
        self.review();
    }

    fn set_silent(&self, session: &Session, silent: bool) {
        self.serving
            .send_if_modified(|serving| serving.is(session) && mem::replace(&mut serving.silent, silent) != silent);
    }

    fn are_releases_behind(&self) -> bool {
        self.release_queue.is_behind()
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
            self.add_node(&mut nodes, addr.into());
        }
    }

    fn release_stray(&self, key: Arc<str>, token: Token) {
        if let Some(broker) = self.broker.upgrade() {
            broker.release_stray(key, token);
        }
    }
}

/// Returns the error for new acquires if no retry can lead to any node.
fn refusal(nodes: &[Node]) -> Option<Error> {
    if !nodes.iter().all(|node| node.rejects_token() || node.mismatches >= MAX_MISMATCHES) {
        return None;
    }
    if nodes.iter().any(Node::rejects_token) {
        return Some(Error::new(ErrorKind::AuthenticationFailed, describe(nodes)));
    }
    Some(Error::new(ErrorKind::NotConnected, describe(nodes)).because(ErrorKind::Config))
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
