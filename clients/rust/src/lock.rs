//! What a holder knows about its lock: the fencing token and the lease.

use std::{
    fmt,
    num::{NonZeroU64, ParseIntError},
    pin::pin,
    str::FromStr,
    sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError},
    time::{Duration, SystemTime},
};

use tokio::{sync::Notify, time::sleep};

use crate::{
    Error, ErrorKind, Stop,
    clock::Moment,
    error::EndCause,
    maximum::{Maximum, check_maximum},
    source::Source,
    wire::extension::Trace,
};

/// How often a lock is checked against the clock that counts while the machine sleeps.
const CHECK_TIME: Duration = Duration::from_secs(1);

/// A fencing token, a number that is greater than that of every earlier holder. Send it with your writes, so that your
/// storage can reject writes from a client that has lost the lock. [`Lock::domain`] says whether the numbers also keep
/// increasing after a server restart.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Token(NonZeroU64);

impl Token {
    /// Returns the token with this number, or `None` for 0, which is never granted.
    pub fn new(number: u64) -> Option<Self> {
        NonZeroU64::new(number).map(Self)
    }

    /// Returns the number.
    pub fn get(self) -> u64 {
        self.0.get()
    }
}

impl fmt::Display for Token {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl FromStr for Token {
    type Err = ParseIntError;

    fn from_str(text: &str) -> Result<Self, ParseIntError> {
        text.parse().map(Self)
    }
}

/// The kind of server that issued a fencing token, which decides whether its fencing tokens are guaranteed to keep
/// increasing after a restart.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Domain {
    /// The fencing token comes from a cluster, or from a single server with a data directory. These numbers always
    /// increase, even across restarts and leader elections.
    Cluster,
    /// The fencing token comes from a single server without a data directory. After a restart, these numbers usually
    /// continue to increase, but not if the clock was set back.
    SingleProcess,
}

/// A view of a held lock, which you get from a [`Ticket`](crate::Ticket) or from [`Hold::run`](crate::Hold::run).
/// Clones refer to the same lock, and dropping one doesn't release it.
#[derive(Clone)]
pub struct Lock(Arc<Shared>);

struct Shared {
    key: Arc<str>,
    token: Token,
    domain: Domain,
    exclusive: bool,
    trace: Option<Trace>,
    tick: OnceLock<SystemTime>,
    source: OnceLock<Source>,
    /// Set when the work of a hold begins.
    maximum: OnceLock<Arc<Maximum>>,
    lease: Mutex<Lease>,
    /// The lock is over, or its maximum has moved.
    changed: Notify,
    stop: OnceLock<Stop>,
    stopped: Notify,
}

struct Lease {
    end: Moment,
    /// Released, lost, or expired by this client's count. It never comes back.
    over: bool,
    /// Why it is over, if a server has said so, or it has reached its maximum.
    ending: Option<EndCause>,
    /// A [`Hold`](crate::Hold) or a release with a cooldown ends this lock, also if the broker closes.
    kept: bool,
    /// It belongs to an election's leader, which hands it over by itself if the broker closes.
    leads: bool,
}

impl Lock {
    pub(crate) fn new(
        key: Arc<str>,
        token: Token,
        durable: bool,
        exclusive: bool,
        end: Moment,
        trace: Option<Trace>,
    ) -> Self {
        let domain = if durable { Domain::Cluster } else { Domain::SingleProcess };
        let lease = Mutex::new(Lease { end, over: false, ending: None, kept: false, leads: false });
        let (changed, stop, stopped) = (Notify::new(), OnceLock::new(), Notify::new());
        let (tick, source, maximum) = (OnceLock::new(), OnceLock::new(), OnceLock::new());
        Self(Arc::new(Shared {
            key,
            token,
            domain,
            exclusive,
            trace,
            tick,
            source,
            maximum,
            lease,
            changed,
            stop,
            stopped,
        }))
    }

    /// The key of the lock.
    pub fn key(&self) -> &str {
        &self.0.key
    }

    /// The fencing token.
    pub fn token(&self) -> Token {
        self.0.token
    }

    /// The scheduled time that this run belongs to, for a job with a [`schedule`](crate::Job::schedule). Every attempt
    /// for that time gets the same value, so storing it in a unique column keeps a second attempt from writing again.
    pub fn tick(&self) -> Option<SystemTime> {
        self.0.tick.get().copied()
    }

    pub(crate) fn set_tick(&self, tick: SystemTime) {
        self.0.tick.get_or_init(|| tick);
    }

    /// The kind of server that issued the fencing token.
    pub fn domain(&self) -> Domain {
        self.0.domain
    }

    /// Reports whether no other client can hold the lock at the same time. Only then can the fencing token protect your
    /// writes.
    pub fn is_exclusive(&self) -> bool {
        self.0.exclusive
    }

    /// How much of the lease is left. It is never more than the server's own count, and 0 once the lock has ended.
    pub fn remaining(&self) -> Duration {
        let mut lease = self.lease();
        if !lease.over {
            lease.ending = self.0.maximum.get().and_then(|maximum| maximum.reached_before(lease.end));
            lease.over = lease.ending.is_some();
        }
        let left = if lease.over { Duration::ZERO } else { lease.end.remaining() };
        // The caller may stop because of this, so no renewal may bring the lock back.
        lease.over |= left.is_zero();
        left
    }

    /// Restarts the [`maximum`](crate::Hold::maximum) of all locks of this hold, so that it ends this long from now,
    /// even if that is sooner than before. Call it whenever your work makes progress, and the locks become free if the
    /// work hangs. It sends no request, because the lease is renewed anyway.
    ///
    /// # Errors
    ///
    /// - [`ErrorKind::Lost`]: the lock has already ended, and nothing can bring it back.
    /// - [`ErrorKind::UnsupportedDuration`]: `maximum` is zero.
    /// - [`ErrorKind::InvalidOptions`]: the lock belongs to a [`Ticket`](crate::Ticket), which has no maximum.
    pub fn extend(&self, maximum: Duration) -> Result<(), Error> {
        check_maximum(maximum)?;
        let failed = |kind, why| Error::new(kind, why).during("extend", self.shared_key(), None, Duration::ZERO);
        let Some(current) = self.0.maximum.get() else {
            return Err(failed(ErrorKind::InvalidOptions, "a ticket has no maximum; to extend its lease, use renew"));
        };
        let is_extended = !self.remaining().is_zero() && current.restart(maximum);
        if !is_extended {
            return Err(failed(ErrorKind::Lost, "the lock has already ended"));
        }
        self.0.changed.notify_waiters();
        Ok(())
    }

    pub(crate) fn set_maximum(&self, maximum: Arc<Maximum>) {
        self.0.maximum.get_or_init(|| maximum);
    }

    /// Waits until the lock is released, or until its lease expires or is lost. If the machine sleeps
    /// meanwhile, this returns within a second after it wakes.
    ///
    /// # Cancellation safety
    ///
    /// Dropping the future has no effect.
    pub async fn expired(&self) {
        self.ending(Duration::ZERO).await;
    }

    /// An admin's request to stop the work, once it has arrived. It is always `None` unless you have called
    /// [`Hold::stoppable`](crate::Hold::stoppable), or an [election](crate::Hold::elect) tells its leader to stop.
    pub fn stop_request(&self) -> Option<&Stop> {
        self.0.stop.get()
    }

    /// Waits until an admin asks the work to stop. See [`Hold::stoppable`](crate::Hold::stoppable). In an
    /// [election](crate::Hold::elect), it also returns at a shutdown, and when the leadership has ended for any reason.
    ///
    /// # Cancellation safety
    ///
    /// Dropping the future has no effect.
    pub async fn stopped(&self) -> Stop {
        loop {
            let stopped = self.0.stopped.notified(); // it receives `notify_waiters` from here on
            if let Some(stop) = self.stop_request() {
                return stop.clone();
            }
            stopped.await;
        }
    }

    /// Passes the first stop request on to the work. The lock stays held.
    pub(crate) fn ask_to_stop(&self, stop: Stop) {
        self.0.stop.get_or_init(|| stop);
        self.0.stopped.notify_waiters();
    }

    /// Waits until no more than `margin` of the lease is left.
    pub(crate) async fn ending(&self, margin: Duration) {
        loop {
            let mut changed = pin!(self.0.changed.notified());
            changed.as_mut().enable();
            let left = self.remaining().saturating_sub(margin);
            if left.is_zero() {
                return;
            }
            let until_maximum = self.0.maximum.get().map_or(Duration::MAX, |maximum| maximum.left());
            tokio::select! {
                () = changed => {}
                () = sleep(left.min(until_maximum).min(CHECK_TIME)) => {}
            }
        }
    }

    fn lease(&self) -> MutexGuard<'_, Lease> {
        self.0.lease.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn shared_key(&self) -> &Arc<str> {
        &self.0.key
    }

    /// The trace context of the acquire.
    pub(crate) fn trace(&self) -> Option<Trace> {
        self.0.trace.clone()
    }

    pub(crate) fn source(&self) -> Option<Source> {
        self.0.source.get().copied()
    }

    pub(crate) fn set_source(&self, source: Source) {
        self.0.source.get_or_init(|| source);
    }

    pub(crate) fn end(&self) -> Moment {
        self.lease().end
    }

    /// Extends the lease, unless the lock is over.
    pub(crate) fn extend_lease(&self, end: Moment) -> bool {
        let alive = !self.remaining().is_zero();
        if alive {
            let mut lease = self.lease();
            lease.end = lease.end.max(end);
        }
        alive
    }

    /// Ends the lock for everybody who looks at it. A leader's tasks may watch only for a stop, so they get one.
    pub(crate) fn finish(&self) {
        self.finish_because(None);
        if self.leads() {
            self.ask_to_stop(Stop::by_election("it is no longer the leader"));
        }
    }

    /// Ends the lock with the reason that a server has given.
    pub(crate) fn finish_because(&self, ending: Option<EndCause>) {
        let mut lease = self.lease();
        (lease.over, lease.ending) = (true, ending.or(lease.ending));
        drop(lease);
        self.0.changed.notify_waiters();
    }

    pub(crate) fn stated_end(&self) -> Option<EndCause> {
        self.lease().ending
    }

    /// Reports whether the lock is over although its lease isn't.
    pub(crate) fn was_ended_early(&self) -> bool {
        self.remaining().is_zero() && !self.end().remaining().is_zero()
    }

    /// Keeps `close` from releasing the lock.
    pub(crate) fn keep(&self) {
        self.lease().kept = true;
    }

    pub(crate) fn is_kept(&self) -> bool {
        self.lease().kept
    }

    /// Keeps `close` from ending the lock under its work.
    pub(crate) fn lead(&self) {
        self.lease().leads = true;
    }

    pub(crate) fn leads(&self) -> bool {
        self.lease().leads
    }
}

impl fmt::Debug for Lock {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Lock").field("key", &self.key()).field("token", &self.token()).finish_non_exhaustive()
    }
}
