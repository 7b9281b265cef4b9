//! Chooses between the plain and the extended form of each request, when it is written.

use std::{mem, sync::Arc, time::Duration};

use crate::{
    Error, ErrorKind,
    clock::Moment,
    requests::{Acquire, Action, Answer, Change, Changed, Failed, Server, State},
    source,
    terms::{COOLDOWNS, Feature},
    wire::{
        self, Request,
        extension::{
            CLAIM_LEVEL, Frame, HELLO, IDENTITY_LEVEL, MAX_LONG_WAIT, MAX_OUTPUT, Outcome, PAUSE_LEVEL, SCHEDULE_LEVEL,
            millis,
        },
        seconds,
    },
};

/// The size in bytes at which a write is long enough. It has some hundred requests.
pub(crate) const MAX_WRITE: usize = 32 << 10;

impl State {
    /// Puts what is to be sent into a buffer. From here on, it may have been sent. Returns the requests
    /// that will never be sent.
    pub fn fill(&mut self, out: &mut Vec<u8>) -> Vec<Answer> {
        let mut answers = Vec::new();
        let now = Moment::now(); // no lease starts earlier
        let repeats_hello = mem::take(&mut self.question.unsent);
        if repeats_hello {
            Request { op: b'I', key: HELLO, ..Request::default() }.append(out);
        }
        // A server that is too old ignores the hello. Only the answer to a probe shows that.
        if !self.server.known && self.probe.key.is_none() {
            self.probe.key = self.key_that_needs_negotiation();
        }
        if let (Some(key), None) = (&self.probe.key, self.probe.sent) {
            Request { op: b'R', key, ..Request::default() }.append(out);
            self.probe.sent = Some(now);
        }
        self.fill_changes(out, now, &mut answers);
        self.fill_acquires(out, now, &mut answers);
        self.fill_observes(out);
        for owner in self.cancels.drain(..) {
            if let Some(call) = self.acquires.get(&owner) {
                Request { op: b'C', owner, key: &call.key, ..Request::default() }.append(out);
            }
        }
        answers
    }

    fn key_that_needs_negotiation(&self) -> Option<Arc<str>> {
        let changes = self.unsent.iter().map(|change| &change.key);
        let acquires = self.queue.iter().filter_map(|owner| self.acquires.get(owner));
        let observes = self.unsent_observes.iter().map(|(_, call)| &call.key);
        changes
            .chain(acquires.filter(|call| call.wants_extension()).map(|call| &call.key))
            .chain(observes)
            .next()
            .cloned()
    }

    fn fill_changes(&mut self, out: &mut Vec<u8>, now: Moment, answers: &mut Vec<Answer>) {
        let mut deferred = Vec::new();
        while let Some(mut change) = self.unsent.pop_front_if(|_| out.len() < MAX_WRITE) {
            if change.answer.is_closed() {
                answers.push(Answer::Changed(change, Changed::Lost { sent: false })); // its caller gave up
            } else if !self.server.known {
                deferred.push(change);
            } else if let Err(err) = change.append(&self.server, out) {
                answers.push(Answer::Changed(change, Changed::Rejected(err)));
            } else {
                change.sent = Some(now);
                self.sent.push_back(change);
            }
        }
        deferred.into_iter().rev().for_each(|change| self.unsent.push_front(change));
    }

    fn fill_observes(&mut self, out: &mut Vec<u8>) {
        while let Some((id, call)) = self.unsent_observes.pop_front_if(|_| self.server.known && out.len() < MAX_WRITE) {
            let (key, version, wait) = (&*call.key, call.version, millis(call.wait));
            Frame { kind: b'O', id, key, version, wait, ..Frame::default() }.append(out);
            self.observes.insert(id, call);
        }
    }

    fn fill_acquires(&mut self, out: &mut Vec<u8>, now: Moment, answers: &mut Vec<Answer>) {
        let mut deferred = Vec::new();
        while let Some(owner) = self.queue.pop_front_if(|_| out.len() < MAX_WRITE) {
            let Some(call) = self.acquires.get_mut(&owner) else {
                continue; // withdrawn
            };
            if call.wants_extension() && !self.server.known {
                deferred.push(owner);
            } else if let Err(why) = call.append(owner, now, &self.server, out) {
                answers.extend(self.acquires.remove(&owner).map(|call| Answer::Acquired(call, Err(why))));
            } else {
                call.sent = Some(now);
                self.sent_claims |= call.is_claimed();
            }
        }
        deferred.into_iter().rev().for_each(|owner| self.queue.push_front(owner));
    }
}

impl Acquire {
    fn wants_extension(&self) -> bool {
        self.claim.is_some() || self.trace.is_some()
    }

    fn append(&mut self, owner: u64, now: Moment, server: &Server, out: &mut Vec<u8>) -> Result<(), Failed> {
        let left = match self.deadline.saturating_duration_since(now.timer) {
            Duration::ZERO => return Err(Failed::Unsent),
            _ if self.immediate => Duration::ZERO,
            left => left,
        };
        let (key, lease, wait) = (&*self.key, self.lease, seconds(left).min(wire::MAX_WAIT));
        let extended = |wait| {
            let lease = 1000 * u64::from(lease);
            Frame { kind: b'A', id: owner, key, lease, wait, ..Frame::default() }.with_trace(self.trace.as_ref())
        };
        if let Some(feature) = self.claim.as_ref().and_then(|claim| claim.terms.feature()) {
            server.require(feature).map_err(Failed::Rejected)?;
        }
        match &self.claim {
            Some(claim) if server.level >= CLAIM_LEVEL => {
                let mut frame = extended(millis(left.min(MAX_LONG_WAIT)));
                claim.attach(&mut frame);
                frame.append(out);
                self.attempt = frame.attempt;
            }
            _ if self.trace.is_some() => extended(1000 * wait).append(out),
            _ => Request { op: b'A', wait: wait as u8, lease, owner, token: 0, key }.append(out),
        }
        Ok(())
    }
}

impl Change {
    fn wants_extension(&self, server: &Server) -> bool {
        // Only an extended `N` can say that the server has lost its data.
        server.level >= IDENTITY_LEVEL
            || self.action.has_outcome()
            || self.action.needs_claim_level()
            || matches!(self.action, Action::Release { trace: Some(_), .. } | Action::Renew { stoppable: true, .. })
    }

    fn append(&mut self, server: &Server, out: &mut Vec<u8>) -> Result<(), Error> {
        if self.action.needs_claim_level() {
            server.require(COOLDOWNS)?;
        }
        self.extended = self.wants_extension(server);
        let (id, key, token) = (self.id, &*self.key, self.action.token());
        match self.action {
            Action::Cancel(ref claim) => {
                Frame { kind: b'C', id, key, claim: Some(claim.secret), ..Frame::default() }.append(out);
            }
            Action::Release { cooldown, outcome, ref output, ref trace, work, .. } if self.extended => {
                let too_new = outcome == Outcome::Interrupted && server.level < SCHEDULE_LEVEL;
                let outcome = if too_new { Outcome::Signalled } else { outcome };
                let (cooldown, outcome) = (millis(work.rest_of(cooldown)), outcome as u64);
                let room = if server.level >= PAUSE_LEVEL { MAX_OUTPUT } else { 0 };
                let output = &output.as_bytes()[output.len().saturating_sub(room)..];
                let frame = Frame { kind: b'R', id, key, token, cooldown, outcome, output, ..Frame::default() };
                let frame =
                    Frame { errored: work.errored.into(), gave_up: work.gave_up.into(), idle: work.idle(), ..frame };
                let frame = Frame { loss: work.loss.reason as u64, loss_time: millis(work.loss.lasted), ..frame };
                frame.with_trace(trace.as_ref()).append(out);
            }
            Action::Renew { lease, ref trace, source, .. } if self.extended => {
                let source = &source.map(source::describe).unwrap_or_default();
                let frame =
                    Frame { kind: b'K', id, key, token, lease: 1000 * u64::from(lease), source, ..Frame::default() };
                frame.with_trace(trace.as_ref()).append(out);
            }
            Action::Release { .. } => Request { op: b'R', token, key, ..Request::default() }.append(out),
            Action::Renew { lease, .. } => Request { op: b'K', lease, token, key, ..Request::default() }.append(out),
        }
        Ok(())
    }
}

impl Server {
    fn require(&self, Feature { name, level }: Feature) -> Result<(), Error> {
        if self.level >= level {
            return Ok(());
        }
        let advice = "\"ticketing status\" says what the upgrade is waiting for";
        let why = format!("{name} need feature level {level}, but the level is {}; {advice}", self.level);
        Err(Error::new(ErrorKind::Unsupported, why))
    }
}
