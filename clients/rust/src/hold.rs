use std::{
    convert::Infallible,
    fmt,
    future::poll_fn,
    pin::pin,
    sync::{Arc, Mutex, PoisonError},
    task::Poll,
    time::Duration,
};

use tokio::{
    task::{AbortHandle, JoinSet},
    time::{Instant, sleep, sleep_until},
};

use crate::{
    Error, ErrorKind, Lock, Ticket, TicketBroker,
    broker::{check_key, check_lease},
    wire,
};

/// The default lease of a hold. After a holder dies, others wait at most this long.
const DEFAULT_LEASE: Duration = Duration::from_secs(15);
/// How long `try_once` retries while no server gives a certain answer.
const TRY_TIME: Duration = Duration::from_secs(30);
/// By how much a change of the leader may lengthen a lease, which doesn't run while no node serves.
const ELECTION_TIME: Duration = Duration::from_secs(10);
/// The first and the longest pause after an attempt without a certain answer.
const FIRST_PAUSE: Duration = Duration::from_millis(100);
const LONGEST_PAUSE: Duration = Duration::from_secs(1);
/// How long a lock that could not be released is released in the background. Its lease doesn't run
/// while no node serves, so others would have to wait for it after an outage.
const LATER_TIME: Duration = Duration::from_mins(5);
/// When the function of `on_waiting` is called first, and then how often.
const FIRST_REPORT: Duration = Duration::from_secs(5);
const NEXT_REPORT: Duration = Duration::from_mins(1);
/// Renewals within this time are sent together.
const GROUP: Duration = Duration::from_millis(100);

tokio::task_local! {
    /// The locks of the holds whose work is being polled.
    static HELD: Vec<(TicketBroker, Lock)>;
}

/// Holds locks while work is done. See [`TicketBroker::hold`].
#[must_use = "nothing happens before `run`"]
pub struct Hold {
    broker: TicketBroker,
    keys: Vec<String>,
    lease: Duration,
    wait: Option<Duration>,
    once: bool,
    waiting: Box<dyn Fn(&str) + Send + Sync>,
}

impl TicketBroker {
    /// Holds one or more locks while work is done: `broker.hold(["nightly-report"]).run(work)`. This
    /// is what most programs should use.
    pub fn hold<I: IntoIterator<Item: Into<String>>>(&self, keys: I) -> Hold {
        Hold::new(self.clone(), keys.into_iter().map(Into::into).collect())
    }
}

impl Hold {
    fn new(broker: TicketBroker, keys: Vec<String>) -> Self {
        Self { broker, keys, lease: DEFAULT_LEASE, wait: None, once: false, waiting: Box::new(|_| {}) }
    }

    /// Sets how long the locks stay held after this process dies or loses its connection: 1 to 250 s.
    /// The default is 15 s. It doesn't limit the work, because the lease is renewed.
    pub fn lease(mut self, lease: Duration) -> Self {
        self.lease = lease;
        self
    }

    /// Sets the longest wait for the locks. The default is to wait without limit.
    pub fn wait(mut self, wait: Duration) -> Self {
        self.wait = Some(wait);
        self
    }

    /// Gives up at once if another client holds a lock. While no server is available, `run` retries
    /// for up to 30 s.
    pub fn try_once(mut self) -> Self {
        self.once = true;
        self
    }

    /// Calls a function with the reason after a wait of 5 s, and then once a minute.
    pub fn on_waiting(mut self, waiting: impl Fn(&str) + Send + Sync + 'static) -> Self {
        self.waiting = Box::new(waiting);
        self
    }

    /// Acquires the locks, calls `work`, renews the locks until the future of `work` is ready, and
    /// releases them. `work` receives the locks in the order of the keys.
    ///
    /// `run` retries until the wait is over: after a busy server, a lost connection, a change of the
    /// leader or an unknown result. Each attempt starts at the end of the key's queue.
    ///
    /// **If a lock can't be renewed, the future of `work` is dropped before the lease can end.** Tasks
    /// and threads that it started go on: stop them when [`Lock::expired`] returns.
    ///
    /// # Errors
    ///
    /// - [`ErrorKind::Held`]: another client holds a lock, and the wait is over or `try_once` is set.
    /// - [`ErrorKind::Timeout`]: the wait is over for any reason, such as a full server or none.
    /// - [`ErrorKind::Nested`]: this runs inside the `work` of a holder of one of the locks. Locks are
    ///   not reentrant. A spawned task is not inside: it waits for the lock.
    /// - [`ErrorKind::Lost`]: a lock was lost before `work` was done.
    /// - `AuthenticationFailed`, `InvalidKey`, `UnsupportedDuration` or `Closed`.
    ///
    /// # Cancellation safety
    ///
    /// If the future is dropped, `work` is dropped, and the locks are released in the background.
    pub async fn run<F: Future>(self, work: impl FnOnce(Vec<Lock>) -> F) -> Result<F::Output, Error> {
        let keys = self.check()?;
        let mut held = HELD.try_with(Vec::clone).unwrap_or_default();
        self.check_nested(&keys, &held)?;
        let _running = self.broker.work_in_background();
        let kept = self.acquire_all(&keys).await?;
        let lock_of = |key| kept.iter().find(|kept| kept.ticket.key() == key).map(|kept| (*kept.ticket).clone());
        let locks = self.keys.iter().filter_map(|key| lock_of(key.as_str())).collect();
        held.extend(kept.iter().map(|kept| (self.broker.clone(), (*kept.ticket).clone())));
        let result = tokio::select! { biased;
            output = HELD.scope(held, work(locks)) => match kept.iter().find(|kept| kept.ticket.remaining().is_zero()) {
                None => Ok(output),
                Some(kept) => Err(self.lost(&kept.ticket)),
            },
            lost = self.first_lost(&kept) => Err(lost),
        };
        let released = self.release(kept).await;
        result.and_then(|output| released.map(|()| output))
    }

    /// Returns the keys in the order in which they are acquired, so that two callers can't deadlock.
    fn check(&self) -> Result<Vec<Arc<str>>, Error> {
        check_lease(self.lease)?;
        let mut keys = self.keys.iter().map(|key| check_key(key)).collect::<Result<Vec<_>, _>>()?;
        keys.sort();
        if keys.is_empty() || keys.windows(2).any(|pair| pair[0] == pair[1]) {
            return Err(Error::new(ErrorKind::InvalidKey, "hold needs one or more different keys"));
        }
        Ok(keys)
    }

    fn check_nested(&self, keys: &[Arc<str>], held: &[(TicketBroker, Lock)]) -> Result<(), Error> {
        for (broker, lock) in held {
            if keys.contains(lock.shared_key()) && broker.cluster().same_servers(self.broker.cluster()) {
                let why = "locks are not reentrant; call the inner function directly, or use another key";
                return Err(Error::new(ErrorKind::Nested, why).during("hold", lock.shared_key(), None, Duration::ZERO));
            }
        }
        Ok(())
    }

    /// Acquires all locks. If one is lost before the last is granted, all are released, and it starts again.
    async fn acquire_all(&self, keys: &[Arc<str>]) -> Result<Vec<Kept>, Error> {
        let reason = Mutex::new(String::new());
        let mut until = match (self.once, self.wait) {
            (true, _) => Some(Instant::now() + TRY_TIME),
            (false, wait) => wait.and_then(|wait| Instant::now().checked_add(wait)),
        };
        let acquire = async {
            loop {
                let mut kept = Vec::new();
                let result = self.acquire_each(keys, &mut kept, &mut until, &reason).await;
                match result {
                    Ok(()) => return Ok(kept),
                    Err(err) => {
                        drop(self.release(kept).await);
                        if err.kind() != ErrorKind::Lost {
                            return Err(err);
                        }
                    }
                }
            }
        };
        tokio::select! {
            result = acquire => result,
            never = self.report(&reason) => match never {},
        }
    }

    /// Says what `run` is waiting for.
    async fn report(&self, reason: &Mutex<String>) -> Infallible {
        sleep(FIRST_REPORT).await;
        loop {
            let text = match self.broker.ready() {
                Err(why) => why.to_string(),
                Ok(()) => reason.lock().unwrap_or_else(PoisonError::into_inner).clone(),
            };
            (self.waiting)(if text.is_empty() { "another client holds the lock" } else { &text });
            sleep(NEXT_REPORT).await;
        }
    }

    async fn acquire_each(
        &self,
        keys: &[Arc<str>],
        kept: &mut Vec<Kept>,
        until: &mut Option<Instant>,
        reason: &Mutex<String>,
    ) -> Result<(), Error> {
        for key in keys {
            let ticket = tokio::select! {
                ticket = self.acquire(key, until, reason) => ticket?,
                lost = self.first_lost(kept) => return Err(lost),
            };
            kept.push(Kept::new(&self.broker, ticket, check_lease(self.lease)?));
        }
        // This process may have been stopped for long since the last grant.
        kept.iter().find(|kept| kept.ticket.remaining().is_zero()).map_or(Ok(()), |kept| Err(self.lost(&kept.ticket)))
    }

    /// Acquires one lock, with as many attempts as it takes.
    async fn acquire(
        &self,
        key: &Arc<str>,
        until: &mut Option<Instant>,
        reason: &Mutex<String>,
    ) -> Result<Ticket, Error> {
        let longest = Duration::from_secs(wire::MAX_WAIT);
        let left = |until: Option<Instant>| until.map_or(longest, |at| at.saturating_duration_since(Instant::now()));
        let mut pause = FIRST_PAUSE;
        // With `try_once`: how long an attempt of ours may hold the lock.
        let mut behind = Duration::ZERO;
        // An attempt with an unknown result may hold the lock.
        let mut may_be_own = false;
        let lease = check_lease(self.lease)?;
        let mut last: Option<Error> = None;
        loop {
            let mut wait = left(*until).min(longest);
            if wait.is_zero() {
                let err = match last {
                    Some(err) if err.kind() == ErrorKind::Timeout => err,
                    Some(err) => Error::new(ErrorKind::Timeout, err.why().to_owned()).because(err.kind()),
                    None => Error::new(ErrorKind::Timeout, "no time was left for this key"),
                };
                return Err(err.during("acquire", key, None, Duration::ZERO));
            }
            if self.once {
                wait = wait.min(behind);
            }
            let began = Instant::now();
            let result = self.broker.acquire_once(key, wait, lease, Duration::ZERO).await;
            let mut err = match result {
                Ok(ticket) => return Ok(ticket),
                Err(err) => err,
            };
            let held = err.is(ErrorKind::Held);
            // Nobody renews the grant of a lost attempt, so it can't last longer than one lease.
            may_be_own = err.is(ErrorKind::Indeterminate) || may_be_own && err.queued.as_secs() < lease.into();
            if held && may_be_own {
                let why = "the key is locked, possibly by an earlier attempt of this call whose answer was lost";
                err = Error::new(ErrorKind::Timeout, why).during("acquire", key, None, began.elapsed());
            }
            match err.kind() {
                ErrorKind::Timeout if held && self.once => return Err(err),
                ErrorKind::Timeout if held && began.elapsed() >= wait => {
                    last = Some(err);
                    continue; // at the end of the queue
                }
                ErrorKind::Indeterminate if self.once && behind.is_zero() => {
                    behind = (self.lease + ELECTION_TIME).min(longest);
                    *until = (*until).max(Some(Instant::now() + pause + behind));
                }
                ErrorKind::Timeout | ErrorKind::Busy | ErrorKind::Indeterminate | ErrorKind::InsufficientLease => {}
                _ => return Err(err),
            }
            *reason.lock().unwrap_or_else(PoisonError::into_inner) = err.to_string();
            last = Some(err);
            sleep(pause.mul_f64(0.5 + fastrand::f64() / 2.0).min(left(*until))).await;
            reason.lock().unwrap_or_else(PoisonError::into_inner).clear();
            pause = (2 * pause).min(LONGEST_PAUSE);
        }
    }

    /// Waits until the lease of a lock is about to end.
    async fn first_lost(&self, kept: &[Kept]) -> Error {
        let margin = self.lease / 20;
        let mut ends: Vec<_> = kept.iter().map(|kept| Box::pin(kept.ticket.ending(margin))).collect();
        let first = poll_fn(|cx| match ends.iter_mut().position(|end| end.as_mut().poll(cx).is_ready()) {
            Some(at) => Poll::Ready(at),
            None => Poll::Pending,
        });
        self.lost(&kept[pin!(first).await].ticket)
    }

    fn lost(&self, lock: &Lock) -> Error {
        // Only as text: to callers, the kinds of these reasons mean that no work was done.
        let reason = match self.broker.ready() {
            Ok(()) => String::new(),
            Err(err) if err.is(ErrorKind::AuthenticationFailed) => {
                format!(": the server no longer accepts the client token: {}", err.why())
            }
            Err(err) => format!(": {}", err.why()),
        };
        let lost = || Error::new(ErrorKind::Lost, format!("the lease was not renewed in time{reason}"));
        let why = self.broker.cluster().problem().filter(|problem| problem.is(ErrorKind::Closed));
        why.unwrap_or_else(lost).during("hold", lock.shared_key(), None, Duration::ZERO)
    }

    /// Releases all locks at once. Fails if the server says that one was lost.
    async fn release(&self, kept: Vec<Kept>) -> Result<(), Error> {
        let connected = self.broker.ready().is_ok();
        let mut releases = JoinSet::new();
        for Kept { ticket, renewals } in kept {
            drop(renewals);
            if !connected {
                ticket.release_later(LATER_TIME);
                continue;
            }
            let broker = self.broker.clone();
            releases.spawn(async move {
                let (key, token) = (ticket.shared_key().clone(), ticket.token());
                match ticket.release().await {
                    Err(err) if err.kind() == ErrorKind::NotCurrent => {
                        let lost = Error::new(ErrorKind::Lost, "the server no longer knew the lock");
                        let certain = !err.is(ErrorKind::Indeterminate);
                        if certain { Err(lost.during("hold", &key, None, Duration::ZERO)) } else { Ok(()) }
                    }
                    Err(_) => {
                        broker.release_later(key, token, LATER_TIME);
                        Ok(())
                    }
                    Ok(()) => Ok(()),
                }
            });
        }
        releases.join_all().await.into_iter().collect()
    }
}

impl fmt::Debug for Hold {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Hold").field("keys", &self.keys).finish_non_exhaustive()
    }
}

/// A lock that is renewed until this is dropped.
struct Kept {
    ticket: Ticket,
    renewals: Renewals,
}

struct Renewals(AbortHandle);

impl Drop for Renewals {
    fn drop(&mut self) {
        self.0.abort();
    }
}

impl Kept {
    fn new(broker: &TicketBroker, ticket: Ticket, lease: u8) -> Self {
        ticket.keep();
        let renewals = tokio::spawn(renew(broker.clone(), (*ticket).clone(), lease));
        Self { ticket, renewals: Renewals(renewals.abort_handle()) }
    }
}

/// Renews a lock after each third of its lease, so that two renewals can fail before it is lost.
async fn renew(broker: TicketBroker, lock: Lock, lease: u8) {
    let interval = Duration::from_secs(lease.into()) / 3;
    let group = GROUP.min(interval / 10);
    // The first renewal comes at a random time, so that locks that were acquired together aren't
    // renewed together for ever.
    let start = lock.end().timer - 3 * interval;
    let mut at = start + interval.mul_f64(0.3 + 0.7 * fastrand::f64());
    loop {
        sleep_until(broker.grouped(at, group)).await;
        let renewed = tokio::select! {
            renewed = broker.renew_lock(&lock, lease) => renewed,
            never = broker.cluster().suspect_silence(interval) => match never {},
        };
        at = match renewed {
            Ok(start) => start.timer + interval.mul_f64(0.9 + 0.1 * fastrand::f64()),
            Err(_) if lock.remaining().is_zero() => return,
            Err(_) => Instant::now() + group,
        };
    }
}
