//! Acquires: one attempt with one deadline (docs/CLIENT.md, section 2).

use std::{
    sync::{Arc, atomic::Ordering},
    time::Duration,
};

use tokio::{
    sync::oneshot,
    time::{Instant, sleep, timeout, timeout_at},
};
use tracing::{Instrument, debug_span, field::Empty};

use crate::{
    Error, ErrorKind, Ticket, TicketBroker,
    broker::{ANSWER_TIME, FIRST_PAUSE, LONGEST_PAUSE, check_key, check_lease, place},
    requests::{Acquire, Failed, Grant},
    session::{Session, seconds},
    wire,
};

/// The I/O deadline of an acquire with wait 0.
const IMMEDIATE_TIME: Duration = Duration::from_secs(5);
/// How long the server's own answer is awaited at the end of the wait, before the acquire is cancelled.
const TIMEOUT_TIME: Duration = Duration::from_millis(100);

impl TicketBroker {
    /// Tries once to acquire the lock `key`. Most programs should use [`hold`](Self::hold) instead,
    /// which retries and renews.
    ///
    /// `wait` is the longest wait for the lock, 0 to 255 s. With 0, the call fails at once if the lock
    /// is held. `lease` is how long the lock stays held, 1 to 250 s. Both are rounded up to whole
    /// seconds. `min_work` is the minimum time that you need to hold the lock, including pauses and
    /// the commit. It may be 0.
    ///
    /// # Errors
    ///
    /// After an error, you don't hold the lock. [`Error::may_be_locked`] tells whether the key may
    /// stay locked until the lease expires.
    ///
    /// # Cancellation safety
    ///
    /// If the future is dropped, the broker withdraws the request. If the lock was already granted,
    /// the broker releases it. Other requests are not affected.
    pub async fn acquire(
        &self,
        key: &str,
        wait: Duration,
        lease: Duration,
        min_work: Duration,
    ) -> Result<Ticket, Error> {
        let key = check_key(key)?;
        if wait > Duration::from_secs(wire::MAX_WAIT) {
            return Err(Error::new(ErrorKind::UnsupportedDuration, format!("wait must be 0 to 255 s, not {wait:?}")));
        }
        let lease = check_lease(lease)?;
        if min_work > Duration::from_secs(wire::MAX_LEASE) {
            let why = format!("min_work must be 0 to 250 s, not {min_work:?}");
            return Err(Error::new(ErrorKind::UnsupportedDuration, why));
        }
        if seconds(min_work) > lease.into() {
            let why = format!("min_work {min_work:?} is longer than the lease of {lease} s");
            return Err(Error::new(ErrorKind::InsufficientLease, why));
        }
        self.acquire_once(&key, Duration::from_secs(seconds(wait)), lease, min_work).await
    }

    /// Makes one attempt to acquire a lock. The wait is exact.
    pub(crate) async fn acquire_once(
        &self,
        key: &Arc<str>,
        wait: Duration,
        lease: u8,
        min_work: Duration,
    ) -> Result<Ticket, Error> {
        let span = debug_span!("acquire", key = &**key, ?wait, lease, token = Empty, error = Empty);
        let (began, mut node) = (Instant::now(), None);
        let attempt = self.attempt(key, wait, lease, min_work, &mut node);
        let result = attempt.instrument(span.clone()).await;
        match &result {
            Ok(ticket) => drop(span.record("token", ticket.token().get())),
            Err(err) => drop(span.record("error", err.kind().to_string())),
        }
        result.map_err(|err| err.during("acquire", key, node, began.elapsed()))
    }

    async fn attempt(
        &self,
        key: &Arc<str>,
        wait: Duration,
        lease: u8,
        min_work: Duration,
        node: &mut Option<Arc<str>>,
    ) -> Result<Ticket, Error> {
        let broker = &*self.0;
        let immediate = wait.is_zero();
        let deadline = Instant::now() + if immediate { IMMEDIATE_TIME } else { wait };
        let next = |owner: u64| owner.checked_add(1);
        let owner = broker.owner.fetch_update(Ordering::Relaxed, Ordering::Relaxed, next).map_err(|_| {
            Error::new(ErrorKind::ClientCapacity, "the broker has no request numbers left; create a new broker")
        })? + 1;
        let mut pause = FIRST_PAUSE;
        loop {
            let place = place(&broker.acquires, deadline).await?;
            let session = broker.cluster.session(deadline, true).await?;
            *node = Some(session.addr.clone());
            let (answer, answered) = oneshot::channel();
            let broker = self.clone();
            let answer = Box::new(move |outcome: Result<Grant, Failed>| {
                // A ticket that is late, or that nobody receives, releases its lock.
                drop(answer.send(outcome.and_then(|grant| {
                    let ticket = Ticket::new(broker, grant.key, grant.token, grant.durable, grant.lease_end);
                    if grant.late { Err(Failed::Late) } else { Ok(ticket) }
                })));
            });
            let call =
                Acquire { key: key.clone(), immediate, lease, deadline, answer, place, sent: None, withdrawn: false };
            session.acquire(owner, call);
            match (Pending { session: &session, owner, answered, decided: false }).wait(wait, deadline).await {
                Ok(ticket) => {
                    let left = ticket.remaining();
                    if left.is_zero() || left < min_work {
                        let why = format!(
                            "{left:.1?} of the lease left, {min_work:.1?} required; the lock is being released"
                        );
                        return Err(Error::new(ErrorKind::InsufficientLease, why));
                    }
                    return Ok(ticket);
                }
                Err(Failed::Late) => {
                    let why = "granted too late; the lock is being released";
                    return Err(Error::new(ErrorKind::Indeterminate, why));
                }
                Err(Failed::Timeout(queued)) => {
                    // A broker that is being closed cancels its acquires.
                    return Err(self.0.cluster.problem().unwrap_or_else(|| Error::held(queued)));
                }
                Err(Failed::Busy) => return Err(Error::new(ErrorKind::Busy, "try again later")),
                Err(Failed::Lost(why)) => {
                    let text = format!("the connection closed before the answer: {}", why.why());
                    let err = Error::new(ErrorKind::Indeterminate, text);
                    return Err(if why.is(ErrorKind::Protocol) { err.because(ErrorKind::Protocol) } else { err });
                }
                Err(Failed::Unsent) if Instant::now() >= deadline => {
                    let why = "the request could not be sent in time";
                    return Err(Error::new(ErrorKind::Timeout, why).because(ErrorKind::NotConnected));
                }
                Err(Failed::Unsent) => sleep(pause).await,
            }
            pause = (2 * pause).min(LONGEST_PAUSE);
        }
    }
}

/// An acquire that a session took. Dropping it withdraws the acquire.
struct Pending<'a> {
    session: &'a Session,
    owner: u64,
    answered: oneshot::Receiver<Result<Ticket, Failed>>,
    decided: bool,
}

impl Pending<'_> {
    async fn wait(mut self, wait: Duration, deadline: Instant) -> Result<Ticket, Failed> {
        let answer = self.answer(wait, deadline).await;
        self.decided = answer.is_some();
        answer.unwrap_or_else(|| Err(Failed::Lost(Error::new(ErrorKind::NotConnected, "no answer in time"))))
    }

    /// Returns the answer, or `None` if it didn't come in time.
    async fn answer(&mut self, wait: Duration, deadline: Instant) -> Option<Result<Ticket, Failed>> {
        if let Ok(answer) = timeout_at(deadline, &mut self.answered).await {
            return answer.ok();
        }
        if self.session.take_back(self.owner) {
            return Some(Err(Failed::Unsent));
        }
        // The server counts whole seconds, so its own answer is on its way.
        if wait.subsec_nanos() == 0
            && let Ok(answer) = timeout(TIMEOUT_TIME, &mut self.answered).await
        {
            return answer.ok();
        }
        self.session.withdraw(self.owner);
        timeout(ANSWER_TIME, &mut self.answered).await.ok()?.ok()
    }
}

impl Drop for Pending<'_> {
    fn drop(&mut self) {
        if !self.decided {
            self.session.withdraw(self.owner);
        }
    }
}
