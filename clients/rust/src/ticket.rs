use std::{fmt, ops::Deref, time::Duration};

use tokio::time::{Instant, sleep};

use crate::{
    Error, ErrorKind, Lock, TicketBroker, Token,
    broker::{LATER_TIME, RELEASE_TIME, check_lease},
    loss::Loss,
    requests::{Action, Grant},
    wire::extension::Outcome,
    work_end::WorkEnd,
};

/// A held lock. Dropping it releases the lock in the background: call [`Ticket::release`] if you
/// need the result.
#[must_use = "dropping the ticket releases the lock"]
pub struct Ticket {
    lock: Lock,
    broker: TicketBroker,
    /// Dropping the ticket releases the lock.
    armed: bool,
    /// The user's code has the lock, and the release doesn't say yet how that ended.
    pub(crate) in_use: bool,
    /// The request that ends the grant.
    pub(crate) ending: Action,
    /// How long that request is repeated in the background if it must arrive.
    pub(crate) later_time: Duration,
    /// If set, dropping the ticket releases the lock only when this much is left of its lease, because threads of the
    /// work may still run. `close` doesn't wait for that.
    pub(crate) release_with_left: Option<Duration>,
}

impl Ticket {
    pub(crate) fn new(broker: TicketBroker, grant: Grant) -> Self {
        let exclusive = grant.claim.as_ref().is_none_or(|claim| claim.terms.slots.is_none());
        let mut ending = Action::release(grant.token, grant.trace.clone());
        let lock = Lock::new(grant.key, grant.token, grant.durable, exclusive, grant.lease_end, grant.trace);
        if let Some(stop) = grant.stop {
            lock.ask_to_stop(stop);
        }
        if let Some(claim) = grant.claim {
            lock.keep();
            claim.hand_over();
            if let Some(tick) = claim.terms.tick() {
                lock.set_tick(tick);
            }
            if !claim.terms.minimum.is_zero() || claim.terms.is_run() {
                ending = Action::Cancel(claim); // both are void unless the work starts
            }
        }
        broker.held().insert(grant.token, lock.clone());
        Self { lock, broker, armed: true, in_use: false, ending, later_time: LATER_TIME, release_with_left: None }
    }

    /// Has the grant end with a release that has this cooldown, outcome and output.
    pub(crate) fn plan_release(&mut self, cooldown: Duration, outcome: Outcome, output: &str) {
        let trace = self.broker.trace().or_else(|| self.trace());
        self.ending = Action::Release {
            token: self.token(),
            cooldown,
            outcome,
            output: output.into(),
            trace,
            work: WorkEnd::default(),
        };
    }

    /// Has the planned release say how the work ended.
    pub(crate) fn note_end(&mut self, end: WorkEnd) {
        if let Action::Release { work, .. } = &mut self.ending {
            *work = end;
        }
        self.in_use = false;
    }

    /// How the work ends if the user's code lets go of the ticket now.
    fn end_now(&self) -> WorkEnd {
        WorkEnd {
            errored: std::thread::panicking(),
            gave_up: self.is_given_up(Duration::ZERO),
            loss: Loss::default(), // the program renews a ticket, or not, as it likes
            returned: Some(Instant::now()),
            ..WorkEnd::default()
        }
    }

    /// Reports whether at most `margin` is left of the lease, for another reason than the broker's `close`.
    pub(crate) fn is_given_up(&self, margin: Duration) -> bool {
        let is_closed = || self.broker.cluster().problem().is_some_and(|problem| problem.is(ErrorKind::Closed));
        self.remaining() <= margin && (self.stated_end().is_some() || !is_closed())
    }

    /// Releases the lock. This takes at most 5 s, including reconnects and retries.
    ///
    /// # Errors
    ///
    /// - [`ErrorKind::NotCurrent`]: the lease had expired.
    /// - Any other kind: the lock may stay locked until its lease expires. You can try again with
    ///   [`TicketBroker::release`].
    ///
    /// # Cancellation safety
    ///
    /// If the future is dropped, the lock is released in the background.
    pub async fn release(mut self) -> Result<(), Error> {
        self.plan_release(Duration::ZERO, Outcome::Unreported, "");
        self.note_end(self.end_now());
        self.end_grant(RELEASE_TIME).await
    }

    /// Like [`release`](Self::release), but the key stays unavailable for `cooldown`: up to 7 days,
    /// rounded up to milliseconds.
    ///
    /// # Errors
    ///
    /// See [`release`](Self::release). After an invalid duration, the key stays locked until the lease expires.
    ///
    /// # Cancellation safety
    ///
    /// If the future is dropped after its first poll, the release goes on in the background, with the
    /// cooldown.
    pub async fn release_with_cooldown(mut self, cooldown: Duration) -> Result<(), Error> {
        let _running = self.broker.work_in_background();
        self.keep();
        self.plan_release(cooldown, Outcome::Unreported, "");
        self.note_end(self.end_now());
        self.end_grant(RELEASE_TIME).await
    }

    pub(crate) async fn end_grant(mut self, within: Duration) -> Result<(), Error> {
        self.lock.finish();
        let result = self.broker.release_lock(self.lock.shared_key(), &self.ending, within).await;
        self.armed = false;
        self.broker.held().remove(&self.lock.token());
        result
    }

    /// Extends the lease once, so that it lasts at least `lease` from now on: 1 to 250 s, rounded up
    /// to whole seconds. It never shortens a lease. [`TicketBroker::hold`] renews its locks by itself.
    ///
    /// # Errors
    ///
    /// - [`ErrorKind::NotCurrent`]: the lock is lost.
    /// - [`ErrorKind::Indeterminate`]: no answer; the lease may last longer than
    ///   [`remaining`](Lock::remaining) says.
    /// - Any other kind: the lease is unchanged.
    ///
    /// # Cancellation safety
    ///
    /// If the future is dropped, the server may still renew the lease.
    pub async fn renew(&self, lease: Duration) -> Result<(), Error> {
        let seconds = check_lease(lease)?;
        self.broker.renew_lock(&self.lock, seconds).await.map(drop)
    }

    /// Ends the ticket without releasing the lock. Any process can release it later with
    /// [`TicketBroker::release`].
    #[must_use = "only the token can release the lock before its lease expires"]
    pub fn detach(mut self) -> (String, Token) {
        self.armed = false;
        self.lock.finish();
        self.broker.held().remove(&self.lock.token());
        (self.lock.key().to_owned(), self.lock.token())
    }

    /// Releases the lock in the background, for up to this time.
    pub(crate) fn release_later(mut self, within: Duration) {
        self.release_in_background(within);
    }

    fn release_in_background(&mut self, within: Duration) {
        self.armed = false;
        self.lock.finish();
        self.broker.held().remove(&self.lock.token());
        let (broker, key, ending) = (self.broker.clone(), self.lock.shared_key().clone(), self.ending.clone());
        let Some(left) = self.release_with_left else {
            return broker.release_later(key, ending, within);
        };
        let delay = self.lock.end().remaining().saturating_sub(left);
        self.broker.cluster().spawn(async move {
            sleep(delay).await;
            broker.release_later(key, ending, within);
        });
    }
}

impl Deref for Ticket {
    type Target = Lock;

    fn deref(&self) -> &Lock {
        &self.lock
    }
}

impl Drop for Ticket {
    fn drop(&mut self) {
        if self.armed {
            if self.in_use {
                let mut end = self.end_now();
                if self.is_kept() {
                    end.returned = None; // the future of a hold was dropped
                }
                self.note_end(end);
                if let Action::Release { outcome, .. } = &mut self.ending
                    && *outcome != Outcome::Unreported
                    && std::thread::panicking()
                {
                    *outcome = Outcome::Failed; // nobody told the work to stop
                    self.release_with_left = None;
                }
            }
            // The end of the lease can't replace a cooldown, an outcome or a cancel. A hold's release outlasts an outage too.
            let must_arrive = !self.ending.is_plain_release() || self.is_kept();
            self.release_in_background(if must_arrive { self.later_time } else { RELEASE_TIME });
        }
    }
}

impl fmt::Debug for Ticket {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Ticket").field(&self.lock).finish()
    }
}
