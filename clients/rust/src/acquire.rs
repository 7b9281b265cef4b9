//! Acquires: one attempt with one deadline (client/DESIGN.md).

use std::{panic::Location, sync::Arc, time::Duration};

use tokio::{
    sync::oneshot,
    time::{Instant, sleep, timeout, timeout_at},
};
use tracing::{Instrument, debug_span, field::Empty};

use crate::{
    Error, ErrorKind, Ticket, TicketBroker,
    broker::{ANSWER_TIME, FIRST_PAUSE, LONGEST_PAUSE, check_lease, no_place},
    claim::Claim,
    key::check_key,
    places::Places,
    requests::{Acquire, Caller, Failed, Grant},
    session::Session,
    wire::{self, extension::Trace, seconds},
};

/// The I/O deadline of an acquire with wait 0.
const IMMEDIATE_TIME: Duration = Duration::from_secs(5);
/// How long the server's own answer is awaited at the end of the wait, before the acquire is cancelled.
pub(crate) const TIMEOUT_TIME: Duration = Duration::from_millis(100);
/// How long an acquire keeps its place in a full broker, and the longest wait without a claim.
pub(crate) const TURN: Duration = Duration::from_secs(wire::MAX_WAIT);
/// The first and the longest pause before an acquire that was held back is offered to the same session again.
const FIRST_OVERLOAD_PAUSE: Duration = Duration::from_millis(100);
const LONGEST_OVERLOAD_PAUSE: Duration = Duration::from_secs(1);
const UNFOLLOWED: &str = "granted by another cluster, or by this one as it was before a restore; the grant is void";
/// Why an acquire fails whose grant arrives after its deadline.
pub(crate) const GRANTED_LATE: &str = "granted too late; the lock is being released";

/// One attempt to acquire a lock.
pub(crate) struct Attempt<'a> {
    pub key: &'a Arc<str>,
    /// It is exact.
    pub wait: Duration,
    /// When it ends although its own timeout is longer.
    pub latest: Option<Instant>,
    /// Without a wait, it replaces [`IMMEDIATE_TIME`] if it is longer.
    pub patience: Duration,
    pub lease: u8,
    pub min_work: Duration,
    pub claim: Option<&'a Arc<Claim>>,
    /// The session that took the attempt.
    pub session: Option<Arc<Session>>,
}

/// A grant on its way to the caller, who may be gone.
enum Granted {
    /// Dropping it releases the lock.
    Plain(Ticket),
    /// Dropping it does nothing, because a later attempt may receive the same token.
    Claimed(Grant),
}

impl TicketBroker {
    /// Makes a single attempt to acquire the lock `key`. Most programs should use [`hold`](Self::hold) instead, which
    /// retries after failures and renews the lease.
    ///
    /// `wait` is how long to wait for the lock, from 0 to 255 seconds. With 0, the call fails at once if the lock is
    /// held. `lease` is how long the lock stays held, from 1 to 250 seconds. Both are rounded up to whole seconds.
    /// `min_work` is the minimum time that you need to hold the lock, including pauses and the commit. It may be 0.
    ///
    /// # Errors
    ///
    /// After an error, you don't hold the lock. [`Error::may_be_locked`] tells you whether the key may stay locked
    /// until the lease expires.
    ///
    /// # Cancellation safety
    ///
    /// If the future is dropped, the broker withdraws the request. If the lock was already granted, the broker releases
    /// it. Other requests are not affected.
    #[track_caller]
    pub fn acquire(
        &self,
        key: &str,
        wait: Duration,
        lease: Duration,
        min_work: Duration,
    ) -> impl Future<Output = Result<Ticket, Error>> {
        let source = Location::caller(); // an async fn can't know its caller
        async move {
            let mut ticket = self.check_and_acquire(key, wait, lease, min_work).await?;
            ticket.set_source(source);
            ticket.in_use = true;
            Ok(ticket)
        }
    }

    async fn check_and_acquire(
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
        let wait = Duration::from_secs(seconds(wait));
        let mut attempt = Attempt {
            key: &key,
            wait,
            latest: None,
            patience: Duration::ZERO,
            lease,
            min_work,
            claim: None,
            session: None,
        };
        self.acquire_once(&mut attempt).await
    }

    pub(crate) async fn acquire_once(&self, attempt: &mut Attempt<'_>) -> Result<Ticket, Error> {
        let Attempt { key, wait, lease, .. } = *attempt;
        let span = debug_span!("acquire", key = &**key, ?wait, lease, token = Empty, error = Empty);
        let began = Instant::now();
        let result = self.attempt(attempt, self.trace()).instrument(span.clone()).await;
        match &result {
            Ok(ticket) => drop(span.record("token", ticket.token().get())),
            Err(err) => drop(span.record("error", err.kind().to_string())),
        }
        let node = || attempt.session.as_ref().map(|session| session.route.addr.clone());
        result.map_err(|err| err.during("acquire", key, node(), began.elapsed()))
    }

    async fn attempt(&self, attempt: &mut Attempt<'_>, trace: Option<Trace>) -> Result<Ticket, Error> {
        let Attempt { key, wait, latest, lease, min_work, claim, .. } = *attempt;
        let broker = &*self.0;
        let immediate = wait.is_zero();
        let began = Instant::now();
        let deadline = began + if immediate { IMMEDIATE_TIME.max(attempt.patience) } else { wait };
        let deadline = latest.map_or(deadline, |latest| latest.min(deadline));
        let owner = self.next_id()?;
        let mut pause = FIRST_PAUSE;
        loop {
            let place =
                timeout_at(deadline.min(began + TURN), broker.acquires.take(key)).await.map_err(|_| no_place())?;
            let session = broker.cluster.session(deadline, true).await?;
            attempt.session = Some(session.clone());
            let (answer, answered) = oneshot::channel();
            let broker = self.clone();
            let answer = Box::new(move |outcome: Result<Grant, Failed>| {
                // A ticket that is late, or that nobody receives, releases its lock.
                drop(answer.send(outcome.and_then(|grant| {
                    let (late, is_followed) = (grant.late, broker.cluster().accepts(grant.identity));
                    let granted = match grant.claim {
                        Some(_) => Granted::Claimed(grant),
                        None => Granted::Plain(Ticket::new(broker, grant)),
                    };
                    match granted {
                        _ if !is_followed => Err(Failed::Rejected(Error::new(ErrorKind::Indeterminate, UNFOLLOWED))),
                        _ if late => Err(Failed::Late),
                        granted => Ok(granted),
                    }
                })));
            });
            let call = Acquire {
                key: key.clone(),
                immediate,
                lease,
                began,
                deadline,
                trace: trace.clone(),
                claim: claim.cloned(),
                attempt: 0,
                queued: false,
                in_backlog: false,
                caller: Some(Caller { answer, place }),
                sent: None,
                withdrawn: false,
            };
            session.acquire(owner, call);
            let pending = Pending { session: &session, places: &self.0.acquires, owner, answered, decided: false };
            let handed_over = Instant::now();
            let outcome = pending.wait(wait, deadline).await;
            let was_too_slow = immediate && Instant::now() >= deadline && !matches!(outcome, Err(Failed::HeldBack));
            if was_too_slow {
                self.cluster().patience.note_silence(handed_over.elapsed());
            }
            match outcome {
                Ok(Granted::Plain(ticket)) => return check_left(ticket.remaining(), min_work).map(|()| ticket),
                Ok(Granted::Claimed(grant)) => {
                    check_left(grant.lease_end.remaining(), min_work)?;
                    let ticket = Ticket::new(self.clone(), grant);
                    // `close` may have looked for tickets while the grant was on its way.
                    return if self.cluster().is_closing() { Err(Error::closed()) } else { Ok(ticket) };
                }
                Err(Failed::Late) => return Err(Error::new(ErrorKind::Indeterminate, GRANTED_LATE)),
                Err(Failed::Rejected(err)) if err.is(ErrorKind::Timeout) => {
                    // A broker that is being closed cancels its acquires.
                    return Err(self.0.cluster.problem().unwrap_or(err));
                }
                Err(Failed::Rejected(err)) => return Err(err),
                Err(Failed::Lost(why)) => {
                    let text = format!("the connection closed before the answer: {}", why.why());
                    let err = Error::new(ErrorKind::Indeterminate, text);
                    return Err(if why.is(ErrorKind::Protocol) { err.because(ErrorKind::Protocol) } else { err });
                }
                Err(Failed::HeldBack) => self.until_admitted(&session, began, deadline).await?,
                Err(Failed::Unsent) if Instant::now() >= deadline && self.cluster().release_queue.is_behind() => {
                    return Err(held_back());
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

    /// Waits until a session that has held back an acquire would take it, or another session serves.
    async fn until_admitted(&self, session: &Session, began: Instant, deadline: Instant) -> Result<(), Error> {
        let mut pause = FIRST_OVERLOAD_PAUSE;
        loop {
            let again = Instant::now() + pause.mul_f64(0.5 + fastrand::f64() / 2.0);
            let is_replaced = timeout_at(again.min(deadline), self.cluster().until_replaced(session)).await.is_ok();
            let left = deadline - Instant::now();
            if left.is_zero() {
                return Err(held_back());
            }
            if is_replaced || self.cluster().is_closing() || !session.holds_back(began, deadline) {
                return Ok(());
            }
            pause = (2 * pause).min(left / 2).clamp(FIRST_OVERLOAD_PAUSE, LONGEST_OVERLOAD_PAUSE);
        }
    }
}

fn held_back() -> Error {
    let why = "the server is not keeping up, so the request wasn't sent";
    Error::new(ErrorKind::Timeout, why).because(ErrorKind::ClientCapacity)
}

fn check_left(left: Duration, min_work: Duration) -> Result<(), Error> {
    if left.is_zero() || left < min_work {
        let why = format!("{left:.1?} of the lease left, {min_work:.1?} required; the lock is being released");
        return Err(Error::new(ErrorKind::InsufficientLease, why));
    }
    Ok(())
}

/// An acquire that a session took. Dropping it withdraws the acquire.
struct Pending<'a> {
    session: &'a Session,
    places: &'a Places,
    owner: u64,
    answered: oneshot::Receiver<Result<Granted, Failed>>,
    decided: bool,
}

impl Pending<'_> {
    async fn wait(mut self, wait: Duration, deadline: Instant) -> Result<Granted, Failed> {
        let answer = self.answer(wait, deadline).await;
        self.decided = answer.is_some();
        answer.unwrap_or_else(|| Err(Failed::Lost(Error::new(ErrorKind::NotConnected, "no answer in time"))))
    }

    /// Returns the answer, or `None` if it didn't come in time.
    async fn answer(&mut self, wait: Duration, deadline: Instant) -> Option<Result<Granted, Failed>> {
        loop {
            let until = deadline.min(Instant::now() + TURN);
            if let Ok(answer) = timeout_at(until, &mut self.answered).await {
                return answer.ok();
            }
            // Endless waits must not starve other calls. The claim returns with its stamp.
            if until == deadline || self.places.is_full() && self.session.is_claimed(self.owner) {
                break;
            }
        }
        if self.session.take_back(self.owner) {
            return Some(Err(Failed::Unsent));
        }
        // The server counts whole seconds, or milliseconds for a claim, so its own answer is on its way.
        if (wait.subsec_nanos() == 0 || self.session.is_claimed(self.owner))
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
