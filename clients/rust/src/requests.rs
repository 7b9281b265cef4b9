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

use crate::{Error, ErrorKind, Token, clock::Moment, connect::closed_by_server, wire::Reply};

/// The longest pause between probes.
const PROBE_PAUSE: Duration = Duration::from_secs(1);

/// What a session's lock guards.
pub(crate) struct State {
    pub phase: Phase,
    /// Tokens of this server increase across restarts.
    pub durable: bool,
    /// Nothing came after the ready frame yet.
    pub fresh: bool,
    pub last_read: Instant,
    /// Since when another node names this one as the leader, while no session serves.
    pub named: Option<Instant>,

    /// Acquires by owner, sent or not. `queue` has the owners of the unsent ones, in order.
    pub acquires: HashMap<u64, Acquire>,
    pub queue: VecDeque<u64>,
    pub cancels: Vec<u64>,
    /// Releases and renewals, in the order in which they will be sent or were sent.
    pub unsent: VecDeque<Change>,
    pub sent: VecDeque<Change>,
    pub probe: Probe,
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
    pub deadline: Instant,
    /// Is called once, also if the caller has given up: it must release a late grant.
    pub answer: Box<dyn FnOnce(Result<Grant, Failed>) + Send>,
    #[expect(dead_code, reason = "it is held until the answer")]
    pub place: OwnedSemaphorePermit,
    pub sent: Option<Moment>,
    pub withdrawn: bool,
}

/// What an `A` says.
pub(crate) struct Grant {
    pub key: Arc<str>,
    pub token: Token,
    pub lease_end: Moment,
    pub durable: bool,
    /// It came after the deadline or a cancel.
    pub late: bool,
}

/// Why an acquire gives no ticket.
pub(crate) enum Failed {
    /// Granted after the deadline or a cancel. The lock is being released.
    Late,
    /// A `T`, this long after the request was sent.
    Timeout(Duration),
    Busy,
    /// Certainly not sent.
    Unsent,
    /// The session ended before the answer.
    Lost(Error),
}

/// A release or a renewal on its way.
pub(crate) struct Change {
    /// `R` or `K`.
    pub op: u8,
    pub lease: u8,
    pub token: Token,
    pub key: Arc<str>,
    /// `None` once nobody waits for the answer.
    pub answer: Option<oneshot::Sender<Changed>>,
    #[expect(dead_code, reason = "it is held until the answer")]
    pub place: OwnedSemaphorePermit,
    pub sent: Option<Moment>,
}

/// The outcome of a release or a renewal.
pub(crate) enum Changed {
    /// Done. This is the moment before the request was sent.
    Done(Moment),
    NotCurrent,
    /// The session takes or answers no more requests. This one may have been sent.
    Lost {
        sent: bool,
    },
}

/// What follows from a reply. It is done without the session's lock.
pub(crate) enum Event {
    Answer(Answer),
    /// A grant that no acquire waits for.
    Stray(Arc<str>, Token),
    Leader(String),
    Moved(String),
}

/// A request with its outcome. It is delivered without the session's lock.
pub(crate) enum Answer {
    Acquired(Acquire, Result<Grant, Failed>),
    Changed(Change, Changed),
}

impl Answer {
    pub fn deliver(self) {
        match self {
            Self::Acquired(call, outcome) => (call.answer)(outcome),
            Self::Changed(change, outcome) => {
                if let Some(answer) = change.answer {
                    drop(answer.send(outcome));
                }
            }
        }
    }
}

impl State {
    pub fn new(durable: bool) -> Self {
        Self {
            phase: Phase::Open,
            durable,
            fresh: true,
            last_read: Instant::now(),
            named: None,
            acquires: HashMap::new(),
            queue: VecDeque::new(),
            cancels: Vec::new(),
            unsent: VecDeque::new(),
            sent: VecDeque::new(),
            probe: Probe::default(),
        }
    }

    /// Takes one reply, or returns why it ends the session.
    pub fn take(&mut self, reply: &Reply<'_>, events: &mut Vec<Event>) -> Result<(), Error> {
        let fresh = mem::take(&mut self.fresh);
        match reply.op {
            // A second empty frame: the server keeps its locks on disk.
            b'\n' => self.durable |= fresh,
            b'A' | b'T' | b'B' => {
                let owner = reply.owner;
                let known = self.acquires.get(&owner).is_some_and(|c| c.sent.is_some() && *c.key == *reply.text);
                let Some(call) = known.then(|| self.acquires.remove(&owner)).flatten() else {
                    if reply.op == b'A' {
                        events.extend(stray(reply));
                    }
                    return Err(unexpected(reply));
                };
                let sent = call.sent.expect("only sent acquires are answered");
                let outcome = match reply.op {
                    b'A' => Ok(self.grant(&call, sent, reply)),
                    b'T' => Err(Failed::Timeout(sent.timer.elapsed())),
                    _ => Err(Failed::Busy),
                };
                events.push(Event::Answer(Answer::Acquired(call, outcome)));
            }
            b'N' if reply.token == 0 && self.probe.key.as_deref() == Some(reply.text) => {
                self.probe.key = None;
                self.probe.floor = self.probe.sent.take();
            }
            b'R' | b'K' | b'N' => {
                // Requests of one token are answered in the order in which they were sent.
                let oldest = |c: &Change| c.token.get() == reply.token && *c.key == *reply.text;
                let Some(at) = self.sent.iter().position(oldest) else {
                    return Err(unexpected(reply));
                };
                if reply.op != b'N' && reply.op != self.sent[at].op {
                    return Err(unexpected(reply));
                }
                let change = self.sent.remove(at).expect("it was found");
                let outcome = match change.sent {
                    Some(sent) if reply.op != b'N' => Changed::Done(sent),
                    _ => Changed::NotCurrent,
                };
                events.push(Event::Answer(Answer::Changed(change, outcome)));
            }
            b'L' => {
                self.named = None;
                self.durable = true;
                events.push(Event::Leader(reply.text.to_owned()));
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

    fn grant(&self, call: &Acquire, sent: Moment, reply: &Reply<'_>) -> Grant {
        let start = self.probe.floor.map_or(sent, |floor| sent.max(floor));
        let lease_end = start.after(Duration::from_secs(call.lease.into()));
        let token = Token::new(reply.token).expect("the decoder rejects token 0");
        let late = call.withdrawn || Instant::now() > call.deadline;
        Grant { key: call.key.clone(), token, lease_end, durable: self.durable, late }
    }

    /// Asks for a probe if an acquire has waited for longer than the pause between probes.
    pub fn ask_probe(&mut self, now: Instant) -> bool {
        if self.probe.key.is_some() || self.acquires.is_empty() {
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
        self.probe.key = self.acquires.values().find(waiting).map(|call| call.key.clone());
        self.probe.key.is_some()
    }

    pub fn take_unsent(&mut self) -> Vec<Answer> {
        let mut answers = Vec::new();
        for owner in self.queue.drain(..) {
            answers.extend(self.acquires.remove(&owner).map(|call| Answer::Acquired(call, Err(Failed::Unsent))));
        }
        answers.extend(self.unsent.drain(..).map(|change| Answer::Changed(change, Changed::Lost { sent: false })));
        answers
    }
}

pub(crate) fn stray(reply: &Reply<'_>) -> Option<Event> {
    Some(Event::Stray(reply.text.into(), Token::new(reply.token)?))
}

fn unexpected(reply: &Reply<'_>) -> Error {
    Error::new(ErrorKind::Protocol, format!("unexpected reply {:?}", char::from(reply.op)))
}
