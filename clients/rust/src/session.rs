//! One connection after its handshake: it writes requests and reads replies.

use std::{
    io::Cursor,
    mem,
    sync::{
        Arc, Mutex, MutexGuard, PoisonError,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    sync::{Notify, oneshot},
    task::yield_now,
    time::{Instant, MissedTickBehavior, interval},
};

use crate::{
    Error, ErrorKind, Token,
    config::Stream,
    connect::malformed,
    encode::MAX_WRITE,
    patience::{Patience, SILENT_TIME},
    requests::{Acquire, Answer, Change, Changed, Event, Failed, Observe, Phase, Report, Role, State},
    wire::{self, Request, extension::HELLO},
};

/// How much is read at once, in bytes: some thousand replies.
const READ_BUFFER: usize = 32 << 10;
/// How often a session checks what is late, while it has requests: the shortest pause between probes.
const TICK: Duration = Duration::from_millis(100);
/// How long the serving session may owe an answer before the search for another leader starts. With the
/// default timers, the followers start an election after this time.
const SEARCH_TIME: Duration = Duration::from_millis(500);
/// The key of a probe that no request has caused. A probe changes nothing, so any key would do.
const PROBE_KEY: &str = "ticketing";

/// What a session needs from the set of all nodes.
pub(crate) trait Router {
    /// The client's name.
    fn name(&self) -> &str;
    /// What the client has learned about slow answers.
    fn patience(&self) -> &Patience;
    /// Reports whether many releases wait for a place.
    fn are_releases_behind(&self) -> bool;
    /// Reports whether any session serves.
    fn is_serving(&self) -> bool;
    /// Sends no more requests to a session that ends.
    fn ended(&self, session: &Arc<Session>);
    /// Takes an `L`.
    fn leader_named(self: &Arc<Self>, session: &Arc<Session>, role: &Role);
    /// Lets a session start or stop serving.
    fn role_changed(&self, session: &Arc<Session>, role: &Role);
    /// Takes what a session has learned about the identity of its node.
    fn identified(&self);
    /// Notes whether a session owes an answer for so long that another node may lead.
    fn set_silent(&self, session: &Session, silent: bool);
    /// Looks for the leader where another node says that it is.
    fn hint(self: &Arc<Self>, from: &Arc<str>, addr: &str);
    /// Releases a lock that was granted to no acquire of this broker.
    fn release_stray(&self, key: Arc<str>, token: Token);
}

/// What the sessions to one address have in common.
pub(crate) struct Route {
    pub addr: Arc<str>,
    /// The server takes longer than expected, so another connection to it should be tried.
    pub suspect: Notify,
    /// A server at this address has sent an `S`.
    pub extended: AtomicBool,
}

impl Route {
    pub fn new(addr: Arc<str>) -> Self {
        Self { addr, suspect: Notify::new(), extended: false.into() }
    }
}

pub(crate) struct Session {
    pub route: Arc<Route>,
    /// The first `S` has arrived.
    pub greeted: Notify,
    wake: Notify,
    state: Mutex<State>,
}

impl Session {
    pub fn new(route: Arc<Route>, leader: Option<Arc<str>>, handshake: Duration) -> Self {
        let state = State::new(leader, handshake);
        Self { route, greeted: Notify::new(), wake: Notify::new(), state: Mutex::new(state) }
    }

    /// Returns `None` for a single server.
    pub fn role(&self) -> Option<Role> {
        self.state().server.role()
    }

    pub fn report(&self) -> Report {
        self.state().report(&self.route.addr)
    }

    pub fn set_candidate(&self, is_candidate: bool) {
        self.state().is_candidate = is_candidate;
    }

    /// Sends a probe, whose answer shows that a leader is too old to answer the hello.
    pub fn identify(&self) {
        self.state().probe.key.get_or_insert_with(|| PROBE_KEY.into());
        self.wake.notify_one();
    }

    /// Asks the node for its state again, if it has ever sent one.
    pub fn ask_again(&self, now: Instant) {
        let mut state = self.state();
        if state.server.is_identified() && state.question.repeated.is_none() {
            (state.question.unsent, state.question.repeated) = (true, Some(now));
            drop(state);
            self.wake.notify_one();
        }
    }

    /// Reports whether an unanswered acquire was sent with its claim.
    pub fn is_claimed(&self, owner: u64) -> bool {
        self.state().acquires.get(&owner).is_some_and(Acquire::is_claimed)
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Takes an acquire, or answers it with `Unsent`.
    pub fn acquire(&self, owner: u64, call: Acquire) {
        let mut state = self.state();
        if matches!(state.phase, Phase::Open) {
            state.acquires.insert(owner, call);
            state.queue.push_back(owner);
            drop(state);
            self.wake.notify_one();
        } else {
            drop(state);
            Answer::Acquired(call, Err(Failed::Unsent)).deliver();
        }
    }

    /// Reports whether an acquire with these times would now be held back.
    pub fn holds_back(&self, began: Instant, deadline: Instant) -> bool {
        let mut state = self.state();
        matches!(state.phase, Phase::Open) && !state.backlog.admits(began, deadline, Instant::now())
    }

    /// Takes back an acquire if it was certainly not sent.
    pub fn take_back(&self, owner: u64) -> bool {
        let mut state = self.state();
        let unsent = state.acquires.get(&owner).is_some_and(|call| call.sent.is_none());
        let call = if unsent { state.acquires.remove(&owner) } else { None };
        drop(state);
        drop(call); // its place wakes another caller
        unsent
    }

    /// Withdraws an acquire whose caller gives up.
    pub fn withdraw(&self, owner: u64) {
        if self.take_back(owner) {
            return;
        }
        let mut state = self.state();
        if let Some(call) = state.acquires.get_mut(&owner)
            && !mem::replace(&mut call.withdrawn, true)
        {
            state.cancels.push(owner);
            drop(state);
            self.wake.notify_one();
        }
    }

    /// Withdraws all acquires, when the broker is closed.
    pub fn withdraw_all(&self) {
        let mut state = self.state();
        let answers = state.take_unsent();
        let sent: Vec<u64> = state.acquires.keys().copied().collect();
        drop(state);
        answers.into_iter().for_each(Answer::deliver);
        sent.into_iter().for_each(|owner| self.withdraw(owner));
    }

    /// Takes an action, or answers it with `Lost`.
    pub fn change(&self, change: Change) {
        let mut state = self.state();
        if matches!(state.phase, Phase::Open) {
            state.unsent.push_back(change);
            drop(state);
            self.wake.notify_one();
        } else {
            drop(state);
            drop(change.answer.send(Changed::Lost { sent: false }));
        }
    }

    /// Takes a request for holders, or drops it.
    pub fn observe(&self, id: u64, call: Observe) {
        let mut state = self.state();
        if matches!(state.phase, Phase::Open) {
            state.unsent_observes.push_back((id, call));
            drop(state);
            self.wake.notify_one();
        }
    }

    /// Takes no more requests. Unsent requests, claims, observers and renewals can move to another session.
    pub fn retire(&self, within: Duration) {
        let mut state = self.state();
        if !matches!(state.phase, Phase::Open) {
            return;
        }
        state.phase = Phase::Retiring(Instant::now() + within);
        let answers = state.take_unsent();
        let claims = state.take_claims();
        state.observes.values_mut().for_each(|call| call.answer = None);
        let mut renewals = Vec::new();
        for renewal in state.sent.iter_mut().filter(|change| change.action.is_renewal()) {
            let (answer, late) = oneshot::channel();
            let caller = mem::replace(&mut renewal.answer, answer);
            renewals.push((caller, late, renewal.place.take()));
        }
        drop(state);
        answers.into_iter().for_each(Answer::deliver);
        for caller in claims {
            caller.deliver(Err(Failed::Lost(Error::new(ErrorKind::NotConnected, "it no longer serves"))));
        }
        for (caller, late, place) in renewals {
            drop(place);
            drop(caller.send(Changed::Replaced(late)));
        }
        self.wake.notify_one();
    }

    /// Another node names this one as the leader, so the server owes an `L` that says the same.
    pub fn expect_leader(&self) {
        self.state().named.get_or_insert_with(Instant::now);
        self.wake.notify_one();
    }

    pub fn is_open(&self) -> bool {
        matches!(self.state().phase, Phase::Open)
    }

    /// Reports whether nothing arrived for this time.
    pub fn is_silent_for(&self, time: Duration) -> bool {
        self.state().last_read.elapsed() >= time
    }

    /// For how long the server has owed an answer and sent nothing.
    pub fn silence(&self) -> Duration {
        self.state().silence().unwrap_or_default()
    }

    /// Asks for another session to the same node, because a renewal is overdue.
    pub fn suspect(&self) {
        self.state().is_suspect = true;
        self.route.suspect.notify_one();
    }

    /// Reports whether the missing answer is still worth waiting for.
    pub fn may_be_slow(&self, patience: &Patience) -> bool {
        let is_suspect = self.state().is_suspect;
        !is_suspect && self.silence() < patience.limit()
    }

    /// Postpones the search for another leader, because a second session has shown that this node still leads.
    pub fn confirm(&self) {
        self.state().reached = Instant::now();
    }

    /// Reads and writes until the session ends. Returns the reason.
    pub async fn run(self: Arc<Self>, router: Arc<impl Router>, stream: Box<dyn Stream>, mut input: Vec<u8>) -> Error {
        let (mut reader, mut writer) = tokio::io::split(stream);
        let mut output = Cursor::new(Vec::new());
        for key in [HELLO, router.name()] {
            Request { op: b'I', key, ..Request::default() }.append(output.get_mut());
        }
        let mut write_began = Instant::now();
        let mut ticks = interval(TICK);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut busy = true;
        let mut events = Vec::new();
        let mut last = LastWord { session: self.clone(), router: router.clone(), why: Error::closed() };
        let mut end = self.receive(&mut input, &mut events);
        loop {
            for event in events.drain(..) {
                match event {
                    Event::Answer(answer) => {
                        if let Some(took) = answer.lateness() {
                            router.patience().note_answer(took);
                        }
                        answer.deliver();
                    }
                    Event::Stray(key, token) => router.release_stray(key, token),
                    Event::Leader(role) => router.leader_named(&self, &role),
                    Event::Role(role) => router.role_changed(&self, &role),
                    Event::Identified => router.identified(),
                    Event::Moved(addr) => router.hint(&self.route.addr, &addr),
                }
            }
            if let Some(end) = end {
                last.why = end.clone();
                return end;
            }
            let writing = !output.get_ref().is_empty();
            input.reserve(READ_BUFFER);
            // Reading first: what arrived while this process was stopped counts before the time.
            tokio::select! { biased;
                read = reader.read_buf(&mut input) => end = match read {
                    Ok(0) => Some(Error::new(ErrorKind::NotConnected, "the server closed the connection")),
                    Ok(_) => self.receive(&mut input, &mut events),
                    Err(err) => Some(Error::new(ErrorKind::NotConnected, format!("read: {err}"))),
                },
                written = async {
                    writer.write_all_buf(&mut output).await?;
                    writer.flush().await
                }, if writing => match written {
                    Ok(()) => {
                        output.get_mut().clear();
                        output.set_position(0);
                    }
                    Err(err) => end = Some(Error::new(ErrorKind::NotConnected, format!("write: {err}"))),
                },
                () = self.wake.notified(), if !writing => {
                    yield_now().await; // other callers are about to send too: one write for all
                    write_began = Instant::now();
                    let answers = self.state().fill(output.get_mut(), router.are_releases_behind());
                    answers.into_iter().for_each(Answer::deliver);
                    if output.get_ref().len() >= MAX_WRITE {
                        self.wake.notify_one();
                    }
                    busy = true;
                }
                _ = ticks.tick(), if busy || writing => {
                    (busy, end) = self.check(router.is_serving());
                    let reached = self.state().reached;
                    let silence = self.silence().min(reached.elapsed());
                    router.set_silent(&self, silence >= SEARCH_TIME);
                    if writing && write_began.elapsed() > SILENT_TIME {
                        end = Some(Error::new(ErrorKind::NotConnected, "the server does not accept data"));
                    }
                }
            }
        }
    }

    /// Takes the replies that arrived. Returns the reason if they end the session.
    fn receive(&self, input: &mut Vec<u8>, events: &mut Vec<Event>) -> Option<Error> {
        let mut state = self.state();
        state.last_read = Instant::now();
        state.is_suspect = false;
        let (known, extended) = (state.server.known, state.server.is_identified());
        let (mut used, mut end) = (0, None);
        loop {
            match wire::decode(&input[used..]) {
                Ok(None) => break,
                Ok(Some((reply, length))) => {
                    used += length;
                    if end.is_none() {
                        end = state.take(&reply, events).err();
                    } else {
                        events.extend(state.stray(&reply));
                    }
                }
                Err(fault) => {
                    end.get_or_insert_with(|| malformed(fault));
                    break;
                }
            }
        }
        input.drain(..used);
        let may_have_yielded = !state.queue.is_empty(); // to releases
        let has_unsent_probe = state.probe.key.is_some() && state.probe.sent.is_none();
        if state.server.known && (!known || may_have_yielded || has_unsent_probe) {
            self.wake.notify_one();
        }
        if state.server.is_identified() && !extended {
            self.route.extended.store(true, Ordering::Relaxed);
            self.greeted.notify_one();
        }
        end
    }

    /// Checks what is late. Returns whether there is anything to check, and why the session ends.
    fn check(&self, serving: bool) -> (bool, Option<Error>) {
        let now = Instant::now();
        let mut state = self.state();
        if serving {
            state.named = None;
        }
        let owed = state.silence();
        if owed >= Some(SILENT_TIME) {
            return (false, Some(Error::new(ErrorKind::NotConnected, "the server does not respond")));
        }
        let pending = !(state.acquires.is_empty() && state.sent.is_empty() && state.unsent.is_empty());
        if let Phase::Retiring(until) = state.phase
            && (!pending || now >= until)
        {
            return (false, Some(Error::new(ErrorKind::Closed, "another connection took over")));
        }
        if state.ask_probe(now) {
            self.wake.notify_one();
        }
        (pending || owed.is_some() || !state.observes.is_empty(), None)
    }

    /// Answers everything that is left. Acquires that may have been sent are indeterminate.
    fn end(&self, why: &Error) {
        let mut state = self.state();
        let mut answers = state.take_unsent();
        state.observes.clear();
        let lost = state.acquires.drain().map(|(_, call)| Answer::Acquired(call, Err(Failed::Lost(why.clone()))));
        answers.extend(lost);
        answers.extend(state.sent.drain(..).map(|change| Answer::Changed(change, Changed::Lost { sent: true })));
        drop(state);
        answers.into_iter().for_each(Answer::deliver);
    }
}

/// Answers what is left when a session ends, also when its task is aborted.
struct LastWord<R: Router> {
    session: Arc<Session>,
    router: Arc<R>,
    why: Error,
}

impl<R: Router> Drop for LastWord<R> {
    fn drop(&mut self) {
        self.session.state().phase = Phase::Ended; // first, so that it can't be chosen to serve again
        self.router.ended(&self.session);
        self.session.end(&self.why);
    }
}
