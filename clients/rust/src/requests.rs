//! The requests of one session, and what each reply means for them.

use std::{
    collections::{HashMap, VecDeque},
    mem,
    sync::Arc,
    time::Duration,
};

use tokio::{
    sync::{OwnedSemaphorePermit, oneshot},
    time::Instant,
};

use crate::{
    Blocker, Error, ErrorKind, Holders, Pause, Stop, Token,
    backlog::Backlog,
    claim::Claim,
    clock::Moment,
    connect::closed_by_server,
    error::EndCause,
    identity::{Age, Identity},
    places::Place,
    source::Source,
    wire::{
        Reply,
        extension::{Frame, Outcome, Trace},
    },
    work_end::WorkEnd,
};

/// The longest pause between probes.
const PROBE_PAUSE: Duration = Duration::from_secs(1);
/// The longest time that the question for the nodes' identities delays an acquire.
pub(crate) const LONGEST_ROUND: Duration = Duration::from_millis(250);

/// What a session's lock guards.
pub(crate) struct State {
    pub phase: Phase,
    pub server: Server,
    /// An acquire was sent with a claim.
    pub sent_claims: bool,
    /// Tokens of this server increase across restarts.
    pub durable: bool,
    /// Nothing came after the ready frame yet.
    pub fresh: bool,
    pub last_read: Instant,
    /// A renewal is overdue, and nothing has arrived since.
    pub is_suspect: bool,
    /// When this session or a second one last had a handshake with the node.
    pub reached: Instant,
    /// Since when another node names this one as the leader, while no session serves.
    pub named: Option<Instant>,

    /// Acquires by owner, sent or not. `queue` has the owners of the unsent ones, in order.
    pub acquires: HashMap<u64, Acquire>,
    pub queue: VecDeque<u64>,
    pub cancels: Vec<u64>,
    pub backlog: Backlog,
    /// Releases and renewals, in the order in which they will be sent or were sent.
    pub unsent: VecDeque<Change>,
    pub sent: VecDeque<Change>,
    /// Requests for holders by ID.
    pub unsent_observes: VecDeque<(u64, Observe)>,
    pub observes: HashMap<u64, Observe>,
    pub probe: Probe,
    pub question: Question,
    /// The node has begun to lead. The session serves as soon as its identity is the followed one.
    pub is_candidate: bool,
}

/// The hello, which a server answers with its state.
#[derive(Default)]
pub(crate) struct Question {
    /// It must be sent again.
    pub unsent: bool,
    /// When it was asked again, unless the answer has arrived.
    pub repeated: Option<Instant>,
    /// How long the last answer took, or the handshake before the first one.
    pub took: Duration,
}

/// What a session knows about its node.
pub(crate) struct Report {
    /// The node has said what its identity is, which may be none.
    pub is_identified: bool,
    pub identity: Option<Identity>,
    pub age: Option<Age>,
    /// The identity with which the node has served last.
    pub granting: Option<Identity>,
    /// The node serves or knows a leader, and isn't silent.
    pub serves: bool,
    pub leads: bool,
    pub leader: Option<Arc<str>>,
    pub is_candidate: bool,
    /// The node owes its state, and doesn't count as silent yet.
    pub is_awaited: bool,
    /// See [`Question::took`].
    pub took: Duration,
}

/// What a server said about itself.
#[derive(Default)]
pub(crate) struct Server {
    /// The negotiation is over, so requests can be written.
    pub known: bool,
    /// The feature level, while the node serves.
    pub level: Option<u64>,
    /// What the last `S` said.
    serving: Option<bool>,
    identity: Option<Identity>,
    age: Option<Age>,
    /// The identity with which the node has served last. Its last grants may arrive after a later `S`.
    granting: Option<Identity>,
    /// What the last `L` said. A single server sends none.
    leader: Option<Arc<str>>,
}

/// The role of a node in its cluster.
pub(crate) struct Role {
    pub leader: Arc<str>,
    serving: Option<bool>,
}

impl Server {
    /// Reports whether an `S` has arrived.
    pub fn is_identified(&self) -> bool {
        self.serving.is_some()
    }

    pub fn role(&self) -> Option<Role> {
        Some(Role { leader: self.leader.clone()?, serving: self.serving })
    }
}

impl Role {
    /// Reports whether the node that was dialed at this address is the leader.
    pub fn leads(&self, addr: &str) -> bool {
        self.serving.unwrap_or(*self.leader == *addr)
    }
}

pub(crate) enum Phase {
    /// It takes requests.
    Open,
    /// Another session took over: this one answers what was sent, until then at the latest.
    Retiring(Instant),
    Ended,
}

/// A probe is a release of token 0. If its `N` arrives before an `A`, the lock was granted after the
/// probe was sent.
#[derive(Default)]
pub(crate) struct Probe {
    pub key: Option<Arc<str>>,
    pub sent: Option<Moment>,
    /// When the last answered probe was sent: no lock that is granted from now on is older.
    pub floor: Option<Moment>,
}

/// An acquire on its way.
pub(crate) struct Acquire {
    pub key: Arc<str>,
    /// It doesn't wait in the server's queue.
    pub immediate: bool,
    pub lease: u8,
    pub began: Instant,
    pub deadline: Instant,
    pub trace: Option<Trace>,
    pub claim: Option<Arc<Claim>>,
    /// The number of the attempt, if it was sent with the claim. Otherwise 0.
    pub attempt: u64,
    /// A `Q` has arrived.
    pub queued: bool,
    /// The session's backlog counts it.
    pub in_backlog: bool,
    /// `None` once the claim has moved to another session.
    pub caller: Option<Caller>,
    pub sent: Option<Moment>,
    pub withdrawn: bool,
}

impl Acquire {
    pub fn is_claimed(&self) -> bool {
        self.attempt > 0
    }

    pub fn may_have_queued(&self) -> bool {
        self.queued || !self.immediate && !self.is_claimed()
    }
}

/// The receiver of an acquire's outcome.
pub(crate) struct Caller {
    /// Is called also if the caller has given up: it must release a late grant without a claim.
    pub answer: Box<dyn FnOnce(Result<Grant, Failed>) + Send>,
    pub place: Place,
}

impl Caller {
    pub fn deliver(self, outcome: Result<Grant, Failed>) {
        // `close` must find either the place or the ticket. A rejected caller must find the broker idle.
        let _place = outcome.is_ok().then_some(self.place);
        (self.answer)(outcome);
    }
}

/// What an `A` says.
pub(crate) struct Grant {
    pub key: Arc<str>,
    pub token: Token,
    pub lease_end: Moment,
    pub durable: bool,
    pub identity: Option<Identity>,
    /// It came after the deadline or a cancel.
    pub late: bool,
    pub trace: Option<Trace>,
    /// The claim that the acquire was sent with.
    pub claim: Option<Arc<Claim>>,
    pub stop: Option<Stop>,
}

/// Why an acquire gives no ticket.
pub(crate) enum Failed {
    /// Granted after the deadline or a cancel. The lock is being released.
    Late,
    /// A `T`, `B` or `F`, or the server's feature level is too low.
    Rejected(Error),
    /// Certainly not sent, or without effect. It can be sent again.
    Unsent,
    /// Not sent, because the server is overloaded, and its answer would have come too late.
    HeldBack,
    /// The session ended before the answer.
    Lost(Error),
}

/// A request that names its grant, and so can be sent twice.
#[derive(Clone)]
pub(crate) enum Action {
    Release { token: Token, cooldown: Duration, outcome: Outcome, output: String, trace: Option<Trace>, work: WorkEnd },
    Renew { token: Token, lease: u8, trace: Option<Trace>, source: Option<Source> },
    Cancel(Arc<Claim>),
}

impl Action {
    /// A release without a cooldown.
    pub fn release(token: Token, trace: Option<Trace>) -> Self {
        Self::Release {
            token,
            cooldown: Duration::ZERO,
            outcome: Outcome::Unreported,
            output: String::new(),
            trace,
            work: WorkEnd::default(),
        }
    }

    /// The token, or 0 for a cancel.
    pub fn token(&self) -> u64 {
        match self {
            Self::Release { token, .. } | Self::Renew { token, .. } => token.get(),
            Self::Cancel(_) => 0,
        }
    }

    pub fn is_renewal(&self) -> bool {
        matches!(self, Self::Renew { .. })
    }

    pub fn has_cooldown(&self) -> bool {
        matches!(self, Self::Release { cooldown, .. } if !cooldown.is_zero())
    }

    /// See [`WorkEnd::awaited_until`].
    pub fn awaited_until(&self) -> Option<Instant> {
        match self {
            Self::Release { work, .. } => work.awaited_until,
            _ => None,
        }
    }

    /// Reports whether the end of the lease has the same effect.
    pub fn is_plain_release(&self) -> bool {
        matches!(self, Self::Release { cooldown: Duration::ZERO, outcome: Outcome::Unreported, .. })
    }
}

/// A request for the holders of a key. Dropping `answer` has the observer ask again.
pub(crate) struct Observe {
    pub key: Arc<str>,
    pub version: u64,
    pub wait: Duration,
    pub answer: Option<oneshot::Sender<Result<Holders, Error>>>,
    #[expect(dead_code, reason = "it is held until the answer")]
    pub place: OwnedSemaphorePermit,
}

/// An action on its way.
pub(crate) struct Change {
    pub action: Action,
    pub id: u64,
    pub key: Arc<str>,
    pub answer: oneshot::Sender<Changed>,
    /// It is held until the answer, or until a renewal's next attempt needs it.
    pub place: Option<OwnedSemaphorePermit>,
    pub sent: Option<Moment>,
}

/// What an `R` or a `K` says.
pub(crate) struct Confirmed {
    /// The moment before the request was sent.
    pub sent: Moment,
    pub stop: Option<Stop>,
    /// The lease had expired, so the server has only recorded the success.
    pub is_late: bool,
}

/// The outcome of an action.
pub(crate) enum Changed {
    Done(Confirmed),
    /// An `N`, which may say why the grant has ended.
    NotCurrent {
        cause: Option<EndCause>,
    },
    /// An `F`, or the server's feature level is too low.
    Rejected(Error),
    /// The session no longer serves, so the renewal must be sent again. This attempt's answer may still come.
    Replaced(oneshot::Receiver<Changed>),
    /// The session takes or answers no more requests. This one may have been sent.
    Lost {
        sent: bool,
    },
}

/// What follows from a reply. It is done without the session's lock.
#[expect(clippy::large_enum_variant, reason = "nearly all events are answers")]
pub(crate) enum Event {
    Answer(Answer),
    /// A grant that no acquire waits for.
    Stray(Arc<str>, Token),
    /// An `L`.
    Leader(Role),
    /// An `S` that may start or end the service of the session.
    Role(Role),
    /// Any `S`, or the proof that the server sends none.
    Identified,
    Moved(String),
}

/// A request with its outcome. It is delivered without the session's lock.
pub(crate) enum Answer {
    Acquired(Acquire, Result<Grant, Failed>),
    Changed(Change, Changed),
    Observed(Observe, Result<Holders, Error>),
}

impl Answer {
    /// How long the server took, if the request needed a commit and didn't wait for a lock.
    pub fn lateness(&self) -> Option<Duration> {
        let sent = match self {
            Self::Acquired(call, Ok(_)) if !call.may_have_queued() => call.sent,
            Self::Changed(change, Changed::Done(_)) => change.sent,
            _ => None,
        };
        sent.map(|sent| sent.timer.elapsed())
    }

    pub fn deliver(self) {
        match self {
            Self::Acquired(call, outcome) => {
                if let Some(caller) = call.caller {
                    caller.deliver(outcome);
                }
            }
            Self::Observed(call, outcome) => drop(call.answer.map(|answer| answer.send(outcome))),
            Self::Changed(change, outcome) => drop(change.answer.send(outcome)),
        }
    }
}

impl State {
    pub fn new(leader: Option<Arc<str>>, handshake: Duration) -> Self {
        Self {
            phase: Phase::Open,
            durable: leader.is_some(),
            server: Server { leader, ..Server::default() },
            sent_claims: false,
            fresh: true,
            last_read: Instant::now(),
            is_suspect: false,
            reached: Instant::now(),
            named: None,
            acquires: HashMap::new(),
            queue: VecDeque::new(),
            cancels: Vec::new(),
            backlog: Backlog::default(),
            unsent: VecDeque::new(),
            sent: VecDeque::new(),
            unsent_observes: VecDeque::new(),
            observes: HashMap::new(),
            probe: Probe::default(),
            question: Question { took: handshake, ..Question::default() },
            is_candidate: false,
        }
    }

    /// Describes the node that was dialed at this address.
    pub fn report(&self, addr: &str) -> Report {
        let Question { repeated, took, .. } = self.question;
        let (is_identified, identity) = (self.server.is_identified(), self.server.identity);
        let is_open = matches!(self.phase, Phase::Open);
        let leads = self.server.role().map_or(self.server.serving != Some(false), |role| role.leads(addr));
        // A distant node must not pass for a silent one in each round.
        let is_silent = repeated.is_some_and(|asked| asked.elapsed() >= LONGEST_ROUND.max(2 * took));
        // A follower announces its identity only while it knows a leader.
        let has_leader = identity.is_some() || is_identified && leads;
        Report {
            is_identified,
            identity,
            age: self.server.age,
            granting: self.server.granting,
            serves: is_open && has_leader && !is_silent,
            leads,
            leader: self.server.leader.clone(),
            is_candidate: self.is_candidate,
            is_awaited: is_open && !is_silent && (!is_identified || repeated.is_some()),
            took,
        }
    }

    /// Takes one reply, or returns why it ends the session.
    pub fn take(&mut self, reply: &Reply<'_>, events: &mut Vec<Event>) -> Result<(), Error> {
        let fresh = mem::take(&mut self.fresh);
        match reply.op {
            // A second empty frame: the server keeps its locks on disk.
            b'\n' => self.durable |= fresh,
            b'S' => self.take_state(&reply.extended.unwrap_or_default(), events),
            b'O' => self.take_for_observe(reply, events)?,
            b'B' | b'F' if self.observes.contains_key(&reply.owner) => self.take_for_observe(reply, events)?,
            b'A' | b'T' | b'B' | b'Q' | b'D' => self.take_for_acquire(reply, events)?,
            b'F' if self.acquires.contains_key(&reply.owner) => self.take_for_acquire(reply, events)?,
            b'N' if reply.token == 0 && reply.extended.is_none() && self.probe.key.as_deref() == Some(reply.text) => {
                self.take_for_probe()?;
            }
            b'R' | b'K' | b'N' | b'F' => self.take_for_change(reply, events)?,
            b'L' => {
                self.named = None;
                self.durable = true;
                self.server.leader = Some(reply.text.into());
                events.extend(self.server.role().map(Event::Leader));
            }
            b'M' => {
                events.push(Event::Moved(reply.text.to_owned()));
                let why = format!("the node is not the leader; the leader is {:?}", reply.text);
                return Err(Error::new(ErrorKind::NotConnected, why));
            }
            _ if reply.text == "auth_failed" => {
                let why = "the server no longer accepts the client token of this connection";
                return Err(Error::new(ErrorKind::NotConnected, why));
            }
            _ => return Err(closed_by_server(reply.text)),
        }
        Ok(())
    }

    fn take_state(&mut self, state: &Frame<'_>, events: &mut Vec<Event>) {
        let serving = state.serving != 0;
        let first = self.server.serving.replace(serving).is_none();
        self.server.identity = Identity::from_state(state);
        self.server.age = Age::from_state(state, Instant::now());
        self.server.level = serving.then_some(state.level);
        if serving {
            self.server.known = true;
            self.server.granting = self.server.identity;
        }
        if let Some(asked) = self.question.repeated.take() {
            self.question.took = asked.elapsed();
        }
        // Otherwise the name of the new leader follows.
        if first || !serving {
            events.extend(self.server.role().map(Event::Role));
        }
        events.push(Event::Identified);
    }

    /// A server answers the hello before a probe, unless it is too old.
    fn take_for_probe(&mut self) -> Result<(), Error> {
        if !self.server.is_identified() {
            let why = "the server is too old for this client; upgrade it";
            return Err(Error::new(ErrorKind::Config, why).mismatched());
        }
        self.probe.key = self.note_queued();
        self.probe.floor = self.probe.sent.take();
        self.server.known = true;
        Ok(())
    }

    /// Takes a probe's answer, before the probe's floor moves. An acquire without a claim gets no `Q`, so it counts as
    /// queued once two probes have passed it. The first may pass it while it waits for the next commit.
    /// Returns the key for the second probe, if that can't wait.
    fn note_queued(&mut self) -> Option<Arc<str>> {
        let (now, mut next_key) = (Instant::now(), None);
        for call in self.acquires.values_mut().filter(|call| call.in_backlog && call.may_have_queued()) {
            let was_passed_by = |probe: Option<Moment>| call.sent.zip(probe).is_some_and(|(a, b)| a.timer < b.timer);
            if was_passed_by(self.probe.floor) {
                call.in_backlog = false;
                self.backlog.count_answer(true, now);
            } else if was_passed_by(self.probe.sent) && self.backlog.needs_probe(now) {
                next_key = Some(call.key.clone());
            }
        }
        next_key
    }

    fn take_for_acquire(&mut self, reply: &Reply<'_>, events: &mut Vec<Event>) -> Result<(), Error> {
        if let Some(call) = self.acquires.get_mut(&reply.owner)
            && let Some(sent) = call.sent
            && mem::take(&mut call.in_backlog)
        {
            self.backlog.note_answer(call.may_have_queued(), sent.timer, call.deadline, Instant::now());
        }
        let call = self.acquires.get(&reply.owner).filter(|call| reply.op == b'F' || *call.key == *reply.text);
        let Some(call @ &Acquire { sent: Some(sent), .. }) = call else {
            events.extend(self.stray(reply));
            return Err(unexpected(reply));
        };
        let fields = Frame { kind: reply.op, ..reply.extended.unwrap_or_default() };
        if let Some(claim) = call.claim.as_ref().filter(|_| call.is_claimed()) {
            claim.note(call.attempt, call.withdrawn, &fields);
            claim.terms.learn(&fields);
        }
        let outcome = match reply.op {
            b'Q' => {
                self.acquires.entry(reply.owner).and_modify(|call| call.queued = true);
                return Ok(());
            }
            // The key may be free behind a slow commit.
            b'T' if call.is_claimed() && call.withdrawn && !call.queued => {
                Err(Error::new(ErrorKind::Timeout, "the server did not decide in time"))
            }
            b'A' => Ok(self.grant(call, sent, reply)),
            b'T' => Err(match Pause::from_reply(&fields) {
                Some(pause) => Error::paused(sent.timer.elapsed(), pause),
                None if fields.cooldown > 0 => {
                    Error::cooling_down(sent.timer.elapsed(), Duration::from_millis(fields.cooldown))
                }
                None => Error::held(sent.timer.elapsed(), Blocker::from_reply(&fields)),
            }),
            b'B' => Err(Error::busy(fields.code, fields.message)),
            b'D' => Err(Error::new(ErrorKind::Done, "")),
            _ => Err(failure(&fields)),
        };
        let call = self.acquires.remove(&reply.owner).expect("it was found");
        events.push(Event::Answer(Answer::Acquired(call, outcome.map_err(Failed::Rejected))));
        Ok(())
    }

    fn take_for_observe(&mut self, reply: &Reply<'_>, events: &mut Vec<Event>) -> Result<(), Error> {
        let call = self.observes.remove(&reply.owner).filter(|call| reply.op == b'F' || *call.key == *reply.text);
        let (call, fields) = call.zip(reply.extended).ok_or_else(|| unexpected(reply))?;
        let outcome = match reply.op {
            b'O' => Holders::from_reply(&fields).ok_or_else(|| unexpected(reply)),
            b'B' => Err(Error::busy(fields.code, fields.message)),
            _ => Err(failure(&fields)),
        };
        events.push(Event::Answer(Answer::Observed(call, outcome)));
        Ok(())
    }

    fn take_for_change(&mut self, reply: &Reply<'_>, events: &mut Vec<Event>) -> Result<(), Error> {
        let fields = reply.extended.ok_or_else(|| unexpected(reply))?;
        let at = self.sent.iter().position(|change| change.id == reply.owner).ok_or_else(|| unexpected(reply))?;
        let outcome = match (reply.op, self.sent[at].action.is_renewal()) {
            (b'K', true) | (b'R', false) => Changed::Done(Confirmed {
                sent: self.sent[at].sent.expect("it was sent"),
                stop: Stop::from_reply(&fields),
                is_late: fields.code == "late",
            }),
            (b'N', _) => Changed::NotCurrent { cause: EndCause::from_code(fields.code) },
            (b'F', _) => Changed::Rejected(failure(&fields)),
            _ => return Err(unexpected(reply)),
        };
        let change = self.sent.remove(at).expect("it was found");
        if !change.action.is_renewal() {
            self.backlog.release_delay = change.sent.expect("it was sent").timer.elapsed();
        }
        events.push(Event::Answer(Answer::Changed(change, outcome)));
        Ok(())
    }

    /// Has an unexpected grant released, unless it may belong to a claim: a later attempt can receive
    /// the same token.
    pub fn stray(&self, reply: &Reply<'_>) -> Option<Event> {
        let token = Token::new(reply.token)?;
        let claimed = self.sent_claims && reply.extended.is_some();
        (reply.op == b'A' && !claimed).then(|| Event::Stray(reply.text.into(), token))
    }

    /// Withdraws the attempts of claims, and returns their callers, which can send them elsewhere.
    pub fn take_claims(&mut self) -> Vec<Caller> {
        let mut callers = Vec::new();
        for (owner, call) in self.acquires.iter_mut().filter(|(_, call)| call.is_claimed() && !call.withdrawn) {
            call.withdrawn = true;
            self.cancels.push(*owner);
            callers.extend(call.caller.take());
        }
        callers
    }

    fn grant(&self, call: &Acquire, sent: Moment, reply: &Reply<'_>) -> Grant {
        let start = self.probe.floor.map_or(sent, |floor| sent.max(floor));
        let lease_end = start.after(Duration::from_secs(call.lease.into()));
        let token = Token::new(reply.token).expect("the decoder rejects token 0");
        let late = call.withdrawn || Instant::now() > call.deadline;
        let claim = call.claim.clone().filter(|_| call.is_claimed());
        let stop = reply.extended.as_ref().and_then(Stop::from_reply);
        let (key, trace) = (call.key.clone(), call.trace.clone());
        let (durable, identity) = (self.durable, self.server.granting);
        Grant { key, token, lease_end, durable, identity, late, trace, claim, stop }
    }

    /// For how long the server has owed an answer and sent nothing, if it owes one.
    pub fn silence(&self) -> Option<Duration> {
        let asked = self.sent.front().and_then(|change| change.sent).map(|sent| sent.timer);
        let probed = self.probe.sent.map(|sent| sent.timer);
        // A claim gets at least a `Q` at once.
        let unqueued = self.acquires.values().filter(|call| call.is_claimed() && !call.queued);
        let ignored = unqueued.filter_map(|call| Some(call.sent?.timer)).filter(|sent| *sent >= self.last_read).min();
        [asked, probed, ignored, self.named, self.question.repeated]
            .into_iter()
            .flatten()
            .min()
            .map(|since| since.max(self.last_read).elapsed())
    }

    /// Asks for a probe if an acquire has waited for longer than the pause between probes. Observers need
    /// probes too, which reveal a dead connection.
    pub fn ask_probe(&mut self, now: Instant) -> bool {
        if self.probe.key.is_some() || self.acquires.is_empty() && self.observes.is_empty() {
            return false;
        }
        let last = self.probe.floor.map(|floor| floor.timer);
        let shortest = self.acquires.values().map(|call| call.lease).min().unwrap_or(u8::MAX);
        let pause = PROBE_PAUSE.min(Duration::from_secs(shortest.into()) / 10);
        let is_due = |since: Instant| now.duration_since(since) >= pause;
        if !last.is_none_or(is_due) {
            return false;
        }
        let waiting = |call: &&Acquire| call.sent.is_some_and(|sent| is_due(sent.timer));
        let observed = self.observes.values().next().map(|call| &call.key);
        self.probe.key = self.acquires.values().find(waiting).map(|call| &call.key).or(observed).cloned();
        self.probe.key.is_some()
    }

    pub fn take_unsent(&mut self) -> Vec<Answer> {
        let mut answers = Vec::new();
        self.unsent_observes.clear();
        for owner in self.queue.drain(..) {
            answers.extend(self.acquires.remove(&owner).map(|call| Answer::Acquired(call, Err(Failed::Unsent))));
        }
        answers.extend(self.unsent.drain(..).map(|change| Answer::Changed(change, Changed::Lost { sent: false })));
        answers
    }
}

/// The error for an `F`.
fn failure(reply: &Frame<'_>) -> Error {
    Error::failure(reply.code, reply.message)
}

fn unexpected(reply: &Reply<'_>) -> Error {
    Error::new(ErrorKind::Protocol, format!("unexpected reply {:?}", char::from(reply.op)))
}
