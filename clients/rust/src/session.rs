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
    clock::Moment,
    connect::{Stream, malformed},
    requests::{Acquire, Answer, Change, Changed, Event, Failed, Phase, State, stray},
    wire::{self, Request},
};

/// How much is read at once, in bytes: some thousand replies.
const READ_BUFFER: usize = 32 << 10;
/// The size in bytes at which a write is long enough. It has some hundred requests.
const MAX_WRITE: usize = 32 << 10;
/// How often a session checks what is late, while it has requests: the shortest pause between probes.
const TICK: Duration = Duration::from_millis(100);
/// How long a server may owe an answer, or accept no data, before the session is closed.
const SILENT_TIME: Duration = Duration::from_secs(10);

/// What a session needs from the set of all nodes.
pub(crate) trait Router {
    /// The client's name.
    fn name(&self) -> &str;
    /// Reports whether any session serves.
    fn is_serving(&self) -> bool;
    /// Sends no more requests to this session. Returns whether it was serving.
    fn stop_serving(&self, session: &Arc<Session>) -> bool;
    /// Takes an `L`. Only an `L` that names the session's own node makes it serve.
    fn leader_named(self: &Arc<Self>, session: &Arc<Session>, leader: &str);
    /// Looks for the leader where another node says that it is.
    fn hint(self: &Arc<Self>, from: &Arc<str>, addr: &str);
    /// Releases a lock that was granted to no acquire of this broker.
    fn release_stray(&self, key: Arc<str>, token: Token);
}

pub(crate) struct Session {
    pub addr: Arc<str>,
    /// The server takes longer than expected, so another connection to it should be tried.
    pub suspect: Notify,
    /// Cleared when a server of this node answers a probe with anything but `N`.
    probes: Arc<AtomicBool>,
    wake: Notify,
    state: Mutex<State>,
}

impl Session {
    pub fn new(addr: Arc<str>, probes: Arc<AtomicBool>, durable: bool) -> Self {
        Self { addr, suspect: Notify::new(), probes, wake: Notify::new(), state: Mutex::new(State::new(durable)) }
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
            (call.answer)(Err(Failed::Unsent));
        }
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

    /// Takes a release or a renewal, or answers it with `Lost`.
    pub fn change(&self, change: Change) {
        let mut state = self.state();
        if matches!(state.phase, Phase::Open) {
            state.unsent.push_back(change);
            drop(state);
            self.wake.notify_one();
        } else {
            drop(state);
            if let Some(answer) = change.answer {
                drop(answer.send(Changed::Lost { sent: false }));
            }
        }
    }

    /// Takes no more requests. Unsent requests and unanswered renewals can move to another session.
    pub fn retire(&self, within: Duration) {
        let mut state = self.state();
        if !matches!(state.phase, Phase::Open) {
            return;
        }
        state.phase = Phase::Retiring(Instant::now() + within);
        let answers = state.take_unsent();
        let mut renewals = Vec::new();
        for renewal in state.sent.iter_mut().filter(|change| change.op == b'K') {
            renewals.extend(renewal.answer.take());
        }
        drop(state);
        answers.into_iter().for_each(Answer::deliver);
        for answer in renewals {
            drop(answer.send(Changed::Lost { sent: true }));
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

    /// Reads and writes until the session ends. Returns the reason.
    pub async fn run(self: Arc<Self>, router: Arc<impl Router>, stream: Box<dyn Stream>, mut input: Vec<u8>) -> Error {
        let (mut reader, mut writer) = tokio::io::split(stream);
        let mut output = Cursor::new(Vec::new());
        Request { op: b'I', key: router.name(), ..Request::default() }.append(output.get_mut());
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
                    Event::Answer(answer) => answer.deliver(),
                    Event::Stray(key, token) => router.release_stray(key, token),
                    Event::Leader(addr) => router.leader_named(&self, &addr),
                    Event::Moved(addr) => router.hint(&self.addr, &addr),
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
                    self.fill(output.get_mut()).into_iter().for_each(Answer::deliver);
                    busy = true;
                }
                _ = ticks.tick(), if busy || writing => {
                    (busy, end) = self.check(router.is_serving());
                    if writing && write_began.elapsed() > SILENT_TIME {
                        end = Some(Error::new(ErrorKind::NotConnected, "the server does not accept data"));
                    }
                }
            }
        }
    }

    /// Puts what is to be sent into a buffer. From here on, it may have been sent. Returns the requests
    /// that are no longer worth sending.
    fn fill(&self, out: &mut Vec<u8>) -> Vec<Answer> {
        let mut answers = Vec::new();
        let now = Moment::now(); // no lease starts earlier
        let mut state = self.state();
        let state = &mut *state;
        if let (Some(key), None) = (&state.probe.key, state.probe.sent) {
            Request { op: b'R', key, ..Request::default() }.append(out);
            state.probe.sent = Some(now);
        }
        while let Some(mut change) = state.unsent.pop_front_if(|_| out.len() < MAX_WRITE) {
            if change.answer.as_ref().is_some_and(oneshot::Sender::is_closed) {
                answers.push(Answer::Changed(change, Changed::Lost { sent: false })); // its caller gave up
                continue;
            }
            let (token, key) = (change.token.get(), &*change.key);
            Request { op: change.op, lease: change.lease, token, key, ..Request::default() }.append(out);
            change.sent = Some(now);
            state.sent.push_back(change);
        }
        while let Some(owner) = state.queue.pop_front_if(|_| out.len() < MAX_WRITE) {
            let Some(call) = state.acquires.get_mut(&owner) else {
                continue; // withdrawn
            };
            let left = call.deadline.saturating_duration_since(now.timer);
            if left.is_zero() {
                answers.extend(state.acquires.remove(&owner).map(|call| Answer::Acquired(call, Err(Failed::Unsent))));
                continue;
            }
            let wait = if call.immediate { 0 } else { seconds(left) as u8 };
            Request { op: b'A', wait, lease: call.lease, owner, token: 0, key: &call.key }.append(out);
            call.sent = Some(now);
        }
        for owner in state.cancels.drain(..) {
            if let Some(call) = state.acquires.get(&owner) {
                Request { op: b'C', owner, key: &call.key, ..Request::default() }.append(out);
            }
        }
        if !(state.unsent.is_empty() && state.queue.is_empty()) {
            self.wake.notify_one();
        }
        answers
    }

    /// Takes the replies that arrived. Returns the reason if they end the session.
    fn receive(&self, input: &mut Vec<u8>, events: &mut Vec<Event>) -> Option<Error> {
        let mut state = self.state();
        state.last_read = Instant::now();
        let (mut used, mut end) = (0, None);
        loop {
            match wire::decode(&input[used..]) {
                Ok(None) => break,
                Ok(Some((reply, length))) => {
                    used += length;
                    if end.is_none() {
                        end = state.take(&reply, events).err();
                    } else if reply.op == b'A' {
                        events.extend(stray(&reply));
                    }
                }
                Err(fault) => {
                    end.get_or_insert_with(|| malformed(fault));
                    break;
                }
            }
        }
        input.drain(..used);
        if state.probe.sent.is_some() && end.as_ref().is_some_and(|end| end.is(ErrorKind::Protocol)) {
            self.probes.store(false, Ordering::Relaxed);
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
        let asked = state.sent.front().and_then(|change| change.sent).map(|sent| sent.timer);
        let probed = state.probe.sent.map(|sent| sent.timer);
        let owed = [asked, probed, state.named].into_iter().flatten().min();
        if owed.is_some_and(|since| now.duration_since(since.max(state.last_read)) >= SILENT_TIME) {
            return (false, Some(Error::new(ErrorKind::NotConnected, "the server does not respond")));
        }
        let pending = !(state.acquires.is_empty() && state.sent.is_empty() && state.unsent.is_empty());
        if let Phase::Retiring(until) = state.phase
            && (!pending || now >= until)
        {
            return (false, Some(Error::new(ErrorKind::Closed, "another connection took over")));
        }
        if self.probes.load(Ordering::Relaxed) && state.ask_probe(now) {
            self.wake.notify_one();
        }
        (pending || owed.is_some(), None)
    }

    /// Answers everything that is left. Acquires that may have been sent are indeterminate.
    fn end(&self, why: &Error) {
        let mut state = self.state();
        state.phase = Phase::Ended;
        let mut answers = state.take_unsent();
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
        self.router.stop_serving(&self.session);
        self.session.end(&self.why);
    }
}

/// Rounds up to whole seconds.
pub(crate) fn seconds(time: Duration) -> u64 {
    time.as_secs() + u64::from(time.subsec_nanos() > 0)
}
