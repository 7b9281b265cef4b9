//! The locks of the stand-in, by the rules of docs/internals/PROTOCOL.md.

use std::{
    collections::HashMap,
    hash::{DefaultHasher, Hash, Hasher},
    sync::Arc,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use tokio::{sync::mpsc, time::Instant};

use crate::wire::{
    self, Reply,
    extension::{Frame, Outcome, millis},
};

/// Who asks for a stop or a pause.
pub(super) const OPERATOR: &str = "test";
/// How many holders an observer sees.
const MAX_LISTED: usize = 64;

/// The sender of one request.
#[derive(Clone)]
pub(super) struct Caller {
    pub replies: mpsc::UnboundedSender<Vec<u8>>,
    pub name: Arc<str>,
    pub id: u64,
    /// The request was an extended frame, so its reply is one too.
    pub extended: bool,
}

impl Caller {
    pub fn reply(&self, frame: Frame<'_>) {
        let mut bytes = Vec::new();
        if self.extended {
            Frame { id: self.id, ..frame }.append(&mut bytes);
        } else {
            let reply = Reply { op: frame.kind, token: frame.token, owner: self.id, text: frame.key, extended: None };
            wire::server::append(&reply, &mut bytes);
        }
        drop(self.replies.send(bytes)); // the connection may have ended
    }

    fn answer(&self, kind: u8, key: &str, token: u64) {
        self.reply(Frame { kind, key, token, ..Frame::default() });
    }
}

/// An acquire that waits, or that holds its key.
struct Acquire {
    caller: Caller,
    claim: Option<[u8; 16]>,
    wait_end: Instant,
    lease: Duration,
    minimum: Duration,
    slots: u32,
    note: String,
    /// The start of a run that a success of its period makes unnecessary, in Unix milliseconds.
    start: Option<u64>,
    /// Until when a success of this run counts, or 0.
    period_end: u64,
    stoppable: bool,
    skips_pause: bool,
}

impl Acquire {
    fn new(caller: &Caller, request: &Frame<'_>) -> Self {
        let period_end = if request.schedule.is_empty() { request.period_end } else { u64::MAX };
        Self {
            caller: caller.clone(),
            claim: request.claim,
            wait_end: after(request.wait),
            lease: Duration::from_millis(request.lease),
            minimum: Duration::from_millis(request.minimum),
            slots: request.slots.max(1) as u32,
            note: request.note.into(),
            start: (period_end != 0 && request.again == 0).then_some(request.start),
            period_end,
            stoppable: request.stoppable != 0,
            skips_pause: request.skip_paused != 0,
        }
    }
}

struct Grant {
    acquire: Acquire,
    token: u64,
    since: Instant,
    lease_end: Instant,
    minimum_end: Instant,
}

struct Observer {
    caller: Caller,
    version: u64,
    wait_end: Instant,
}

struct Pause {
    end: Instant,
    /// The end in Unix milliseconds.
    until: u64,
    reason: String,
}

#[derive(Default)]
struct Key {
    holders: Vec<Grant>,
    queue: Vec<Acquire>,
    observers: Vec<Observer>,
    cooldown_end: Option<Instant>,
    pause: Option<Pause>,
    /// Runs that start before this time are done. In Unix milliseconds.
    done_until: u64,
}

pub(super) struct Table {
    keys: HashMap<String, Key>,
    last_token: u64,
}

impl Table {
    /// Tokens start at the time, so a database that outlives one test accepts those of the next.
    pub fn new() -> Self {
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        Self { keys: HashMap::new(), last_token: now.as_micros() as u64 }
    }

    pub fn is_held(&self, key: &str) -> bool {
        self.keys.get(key).is_some_and(|key| key.holders.iter().any(|grant| grant.lease_end > Instant::now()))
    }

    /// Ends all grants of a key, and returns their tokens.
    pub fn revoke(&mut self, key: &str) -> Vec<u64> {
        let holders = self.keys.get_mut(key).map(|key| std::mem::take(&mut key.holders));
        self.advance();
        holders.iter().flatten().map(|grant| grant.token).collect()
    }

    pub fn stoppable_tokens(&self, key: &str) -> Vec<u64> {
        let holders = self.keys.get(key).into_iter().flat_map(|key| &key.holders);
        holders.filter(|grant| grant.acquire.stoppable).map(|grant| grant.token).collect()
    }

    pub fn pause_job(&mut self, key: &str, time: Duration, reason: &str) {
        let until = millis(SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default() + time);
        let pause = Pause { end: Instant::now() + time, until, reason: reason.into() };
        self.keys.entry(key.into()).or_default().pause = Some(pause);
        self.advance();
    }

    /// Ends the pause of a job. Returns whether there was one.
    pub fn resume_job(&mut self, key: &str) -> bool {
        let pause = self.keys.get_mut(key).and_then(|key| key.pause.take());
        self.advance();
        pause.is_some()
    }

    /// Forgets the success of a job. Returns whether there was one.
    pub fn reset_job(&mut self, key: &str) -> bool {
        self.keys.get_mut(key).is_some_and(|key| std::mem::take(&mut key.done_until) != 0)
    }

    pub fn handle(&mut self, caller: &Caller, request: &Frame<'_>) {
        let key = self.keys.entry(request.key.into()).or_default();
        key.expire();
        match request.kind {
            b'A' => key.queue.push(Acquire::new(caller, request)),
            b'K' => key.renew(caller, request),
            b'R' => key.release(caller, request),
            b'C' => key.cancel(caller, request),
            _ => key.observe(caller, request),
        }
        self.advance();

        let is_waiting = self.keys[request.key].queue.last().is_some_and(|last| last.caller.id == caller.id);
        if request.kind == b'A' && request.claim.is_some() && is_waiting {
            caller.answer(b'Q', request.key, 0);
        }
    }

    /// Sends every reply that is due.
    pub fn advance(&mut self) {
        for (name, key) in &mut self.keys {
            key.expire();
            key.serve_queue(name, &mut self.last_token);
            key.serve_observers(name);
        }
    }

    /// When `advance` has something to do without another request.
    pub fn next_deadline(&self) -> Option<Instant> {
        self.keys.values().flat_map(Key::deadlines).min()
    }
}

impl Key {
    fn deadlines(&self) -> impl Iterator<Item = Instant> {
        let leases = self.holders.iter().map(|grant| grant.lease_end);
        let waits = self.queue.iter().map(|acquire| acquire.wait_end);
        let observers = self.observers.iter().map(|observer| observer.wait_end);
        leases.chain(waits).chain(observers).chain(self.cooldown_end).chain(self.pause.as_ref().map(|pause| pause.end))
    }

    fn expire(&mut self) {
        let now = Instant::now();
        for grant in self.holders.extract_if(.., |grant| grant.lease_end <= now) {
            self.cooldown_end = self.cooldown_end.max(Some(grant.minimum_end));
        }
        self.cooldown_end.take_if(|end| *end <= now);
        self.pause.take_if(|pause| pause.end <= now);
    }

    fn renew(&mut self, caller: &Caller, request: &Frame<'_>) {
        let Some(grant) = self.holders.iter_mut().find(|grant| grant.token == request.token) else {
            return caller.answer(b'N', request.key, request.token);
        };
        grant.lease_end = grant.lease_end.max(after(request.lease));
        caller.answer(b'K', request.key, request.token);
    }

    fn release(&mut self, caller: &Caller, request: &Frame<'_>) {
        let Some(grant) = self.holders.extract_if(.., |grant| grant.token == request.token).next() else {
            return caller.answer(b'N', request.key, request.token);
        };
        self.cooldown_end = Some(grant.minimum_end.max(after(request.cooldown)));
        if request.outcome == Outcome::Succeeded as u64 {
            self.done_until = self.done_until.max(grant.acquire.period_end);
        }
        caller.answer(b'R', request.key, request.token);
    }

    /// The plain cancel names the owner of a waiter. The extended one names a claim, and also ends its grant.
    fn cancel(&mut self, caller: &Caller, request: &Frame<'_>) {
        let is_meant = |acquire: &Acquire| match request.claim {
            Some(claim) => acquire.claim == Some(claim),
            None => acquire.caller.id == caller.id && acquire.caller.replies.same_channel(&caller.replies),
        };
        for acquire in self.queue.extract_if(.., |acquire| is_meant(acquire)) {
            acquire.caller.answer(b'T', request.key, 0);
        }
        if request.claim.is_none() {
            return;
        }
        match self.holders.extract_if(.., |grant| is_meant(&grant.acquire)).next() {
            Some(grant) => caller.answer(b'R', request.key, grant.token),
            None => caller.answer(b'N', request.key, 0),
        }
    }

    fn observe(&mut self, caller: &Caller, request: &Frame<'_>) {
        let observer = Observer { caller: caller.clone(), version: request.version, wait_end: after(request.wait) };
        self.observers.push(observer);
    }

    /// Decides each waiter in order. Nobody overtakes a waiter that stays.
    fn serve_queue(&mut self, name: &str, last_token: &mut u64) {
        let now = Instant::now();
        for acquire in std::mem::take(&mut self.queue) {
            let is_done = acquire.start.is_some_and(|start| start < self.done_until);
            if acquire.caller.replies.is_closed() {
                continue;
            } else if is_done {
                let period_end = if self.done_until == u64::MAX { 0 } else { self.done_until };
                acquire.caller.reply(Frame { kind: b'D', key: name, period_end, expected: 1, ..Frame::default() });
            } else if self.queue.is_empty() && self.has_room_for(&acquire) {
                *last_token += 1;
                acquire.caller.answer(b'A', name, *last_token);
                let (lease_end, minimum_end) = (now + acquire.lease, now + acquire.minimum);
                self.holders.push(Grant { acquire, token: *last_token, since: now, lease_end, minimum_end });
            } else if let Some(pause) = self.pause.as_ref().filter(|_| acquire.skips_pause || acquire.wait_end <= now) {
                let timeout = Frame { kind: b'T', key: name, by: OPERATOR, ..Frame::default() };
                acquire.caller.reply(Frame { paused_until: pause.until, reason: &pause.reason, ..timeout });
            } else if acquire.wait_end <= now {
                acquire.caller.reply(self.timeout(name));
            } else {
                self.queue.push(acquire);
            }
        }
    }

    /// Returns the `T` that names the oldest among the holders with the fewest slots.
    fn timeout<'a>(&'a self, key: &'a str) -> Frame<'a> {
        let timeout = Frame { kind: b'T', key, ..Frame::default() };
        let Some(grant) = self.holders.iter().min_by_key(|grant| grant.acquire.slots) else {
            return timeout;
        };
        let (count, held_for) = (self.holders.len() as u64, millis(grant.since.elapsed()).max(1));
        Frame { count, held_by: &grant.acquire.caller.name, held_for, note: &grant.acquire.note, ..timeout }
    }

    fn has_room_for(&self, acquire: &Acquire) -> bool {
        let slots = self.holders.iter().map(|grant| grant.acquire.slots).fold(acquire.slots, u32::min);
        self.cooldown_end.is_none() && self.pause.is_none() && self.holders.len() < slots as usize
    }

    fn serve_observers(&mut self, name: &str) {
        if self.observers.is_empty() {
            return;
        }
        let mut hasher = DefaultHasher::new();
        self.holders.iter().for_each(|grant| grant.token.hash(&mut hasher));
        let version = hasher.finish().max(1);

        let (count, holders) = (self.holders.len() as u64, &self.encode_holders());
        let is_due = |observer: &mut Observer| observer.version != version || observer.wait_end <= Instant::now();
        for observer in self.observers.extract_if(.., is_due) {
            observer.caller.reply(Frame { kind: b'O', key: name, version, count, holders, ..Frame::default() });
        }
    }

    fn encode_holders(&self) -> Vec<u8> {
        let mut out = Vec::new();
        for Grant { acquire, token, .. } in self.holders.iter().take(MAX_LISTED) {
            let (name, note) = (acquire.caller.name.as_bytes(), acquire.note.as_bytes());
            out.extend(token.to_be_bytes());
            out.extend(acquire.slots.to_be_bytes());
            out.extend((name.len() as u16).to_be_bytes());
            out.extend((note.len() as u16).to_be_bytes());
            out.extend(name);
            out.extend(note);
        }
        out
    }
}

fn after(millis: u64) -> Instant {
    Instant::now() + Duration::from_millis(millis)
}
