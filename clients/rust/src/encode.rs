//! Writes the requests of a session, once the server has said what it supports.

use std::{mem, sync::Arc, time::Duration};

use crate::{
    Error, ErrorKind,
    clock::Moment,
    requests::{Acquire, Action, Answer, Change, Changed, Failed, Server, State},
    source,
    wire::{
        self, Request,
        extension::{BASE_LEVEL, Frame, HELLO, MAX_LONG_WAIT, MAX_OUTPUT, millis},
        seconds,
    },
};

/// The size in bytes at which a write is long enough. It has some hundred requests.
pub(crate) const MAX_WRITE: usize = 32 << 10;

impl State {
    /// Puts what is to be sent into a buffer. From here on, it may have been sent. Returns the requests
    /// that will never be sent. While the releases are behind, most acquires stay in their queue.
    pub fn fill(&mut self, out: &mut Vec<u8>, are_releases_behind: bool) -> Vec<Answer> {
        let mut answers = Vec::new();
        let now = Moment::now(); // no lease starts earlier
        let repeats_hello = mem::take(&mut self.question.unsent);
        if repeats_hello {
            Request { op: b'I', key: HELLO, ..Request::default() }.append(out);
        }
        // A server that is too old ignores the hello. Only the answer to a probe shows that.
        if !self.server.known && self.probe.key.is_none() {
            self.probe.key = self.unsent_key();
        }
        if self.probe.key.is_none() && self.backlog.needs_probe(now.timer) {
            self.probe.key = self.acquires.values().next().map(|call| call.key.clone());
        }
        if let (Some(key), None) = (&self.probe.key, self.probe.sent) {
            Request { op: b'R', key, ..Request::default() }.append(out);
            self.probe.sent = Some(now);
        }
        if self.server.known {
            self.fill_changes(out, now, &mut answers);
            self.fill_acquires(out, now, are_releases_behind, &mut answers);
            self.fill_observes(out, &mut answers);
        }
        for owner in self.cancels.drain(..) {
            if let Some(call) = self.acquires.get(&owner) {
                Request { op: b'C', owner, key: &call.key, ..Request::default() }.append(out);
            }
        }
        answers
    }

    /// Returns the key of any request that waits to be written.
    fn unsent_key(&self) -> Option<Arc<str>> {
        let changes = self.unsent.iter().map(|change| &change.key);
        let acquires = self.queue.iter().filter_map(|owner| self.acquires.get(owner)).map(|call| &call.key);
        let observes = self.unsent_observes.iter().map(|(_, call)| &call.key);
        changes.chain(acquires).chain(observes).next().cloned()
    }

    fn fill_changes(&mut self, out: &mut Vec<u8>, now: Moment, answers: &mut Vec<Answer>) {
        while let Some(mut change) = self.unsent.pop_front_if(|_| out.len() < MAX_WRITE) {
            if change.answer.is_closed() {
                answers.push(Answer::Changed(change, Changed::Lost { sent: false })); // its caller gave up
            } else if let Err(err) = self.server.check_level() {
                answers.push(Answer::Changed(change, Changed::Rejected(err)));
            } else {
                change.append(out);
                change.sent = Some(now);
                self.sent.push_back(change);
            }
        }
    }

    fn fill_observes(&mut self, out: &mut Vec<u8>, answers: &mut Vec<Answer>) {
        while let Some((id, call)) = self.unsent_observes.pop_front_if(|_| out.len() < MAX_WRITE) {
            if let Err(err) = self.server.check_level() {
                answers.push(Answer::Observed(call, Err(err)));
                continue;
            }
            let (key, version, wait) = (&*call.key, call.version, millis(call.wait));
            Frame { kind: b'O', id, key, version, wait, ..Frame::default() }.append(out);
            self.observes.insert(id, call);
        }
    }

    fn fill_acquires(&mut self, out: &mut Vec<u8>, now: Moment, are_releases_behind: bool, answers: &mut Vec<Answer>) {
        while out.len() < MAX_WRITE && !(are_releases_behind && self.backlog.is_large()) {
            let Some(owner) = self.queue.pop_front() else { break };
            let Some(call) = self.acquires.get_mut(&owner) else {
                continue; // withdrawn
            };
            let is_admitted = self.backlog.admits(call.began, call.deadline, now.timer);
            let appended = if is_admitted { call.append(owner, now, &self.server, out) } else { Err(Failed::HeldBack) };
            if let Err(why) = appended {
                answers.extend(self.acquires.remove(&owner).map(|call| Answer::Acquired(call, Err(why))));
            } else {
                (call.sent, call.in_backlog) = (Some(now), true);
                self.backlog.add(call.may_have_queued(), now.timer);
                self.sent_claims |= call.is_claimed();
            }
        }
    }
}

impl Acquire {
    fn append(&mut self, owner: u64, now: Moment, server: &Server, out: &mut Vec<u8>) -> Result<(), Failed> {
        server.check_level().map_err(Failed::Rejected)?;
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
        match &self.claim {
            Some(claim) => {
                let mut frame = extended(millis(left.min(MAX_LONG_WAIT)));
                claim.attach(&mut frame);
                frame.append(out);
                self.attempt = frame.attempt;
            }
            None if self.trace.is_some() => extended(1000 * wait).append(out),
            None => Request { op: b'A', wait: wait as u8, lease, owner, token: 0, key }.append(out),
        }
        Ok(())
    }
}

impl Change {
    /// Always uses the extended form, because only an extended `N` can say that the server has lost its data.
    fn append(&self, out: &mut Vec<u8>) {
        let (id, key, token) = (self.id, &*self.key, self.action.token());
        match self.action {
            Action::Cancel(ref claim) => {
                Frame { kind: b'C', id, key, claim: Some(claim.secret), ..Frame::default() }.append(out);
            }
            Action::Release { cooldown, outcome, ref output, ref trace, work, .. } => {
                let (cooldown, outcome) = (millis(work.rest_of(cooldown)), outcome as u64);
                let output = &output.as_bytes()[output.len().saturating_sub(MAX_OUTPUT)..];
                let frame = Frame { kind: b'R', id, key, token, cooldown, outcome, output, ..Frame::default() };
                let frame =
                    Frame { errored: work.errored.into(), gave_up: work.gave_up.into(), idle: work.idle(), ..frame };
                let frame = Frame { loss: work.loss.reason as u64, loss_time: millis(work.loss.lasted), ..frame };
                let frame = Frame { in_time: work.in_time.into(), ..frame };
                frame.with_trace(trace.as_ref()).append(out);
            }
            Action::Renew { lease, ref trace, source, .. } => {
                let source = &source.map(source::describe).unwrap_or_default();
                let frame =
                    Frame { kind: b'K', id, key, token, lease: 1000 * u64::from(lease), source, ..Frame::default() };
                frame.with_trace(trace.as_ref()).append(out);
            }
        }
    }
}

impl Server {
    /// Refuses a leader that serves below [`BASE_LEVEL`], because it would ignore options and may have no identity.
    fn check_level(&self) -> Result<(), Error> {
        let Some(level) = self.level.filter(|level| *level < BASE_LEVEL) else {
            return Ok(());
        };
        let why = format!(
            "the server is at feature level {level}, but this library needs {BASE_LEVEL}: \
             an admin must finish its upgrade (\"ticketing status\" says how)"
        );
        Err(Error::new(ErrorKind::Unsupported, why))
    }
}
