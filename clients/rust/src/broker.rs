use std::{
    collections::HashMap,
    fmt,
    sync::{
        Arc, Mutex, MutexGuard, PoisonError, Weak,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use tokio::{
    runtime::Handle,
    sync::{OwnedSemaphorePermit, Semaphore, watch},
    time::{Instant, timeout, timeout_at},
};

use crate::{
    Error, ErrorKind, Lock, Token,
    backlog::MAX_RELEASES,
    cluster::{Away, Cluster, Leases},
    config::Config,
    log::Repeated,
    places::Places,
    requests::Action,
    successes::{Successes, Unconfirmed},
    wire::{
        self,
        extension::{MAX_COOLDOWN, Trace},
        seconds,
    },
};

/// How long a release may take in total.
pub(crate) const RELEASE_TIME: Duration = Duration::from_secs(5);
/// How long a lock that could not be released is released in the background. Its lease doesn't run
/// while no node serves, so others would have to wait for it after an outage.
pub(crate) const LATER_TIME: Duration = Duration::from_mins(5);
/// How long an acquire that gives up waits for the server's last word.
pub(crate) const ANSWER_TIME: Duration = Duration::from_millis(250);
/// The first and the longest pause before an unsent request is tried again.
pub(crate) const FIRST_PAUSE: Duration = Duration::from_millis(10);
pub(crate) const LONGEST_PAUSE: Duration = Duration::from_millis(100);
/// The highest number of pending renewals. They fill one log entry, and are half of what a server accepts.
const MAX_RENEWALS: usize = 1024;
/// The highest number of pending requests for holders.
const MAX_OBSERVERS: usize = 1024;
/// The highest number of releases in the background.
const MAX_BACKGROUND: usize = 16384;

/// Connects a process to a lock server or a cluster. Create one per process and share it: clones use
/// the same connections.
///
/// The broker connects, reconnects and follows the leader in the background. It ends when its last
/// clone and its last ticket are dropped.
#[derive(Clone)]
pub struct TicketBroker(pub(crate) Arc<Broker>);

pub(crate) struct Broker {
    pub cluster: Arc<Cluster>,
    pub runtime: Handle,
    /// Renewals are grouped by the time since then.
    started: Instant,
    /// When a server last confirmed the renewal of a lock, or else the start.
    renewed_at: Mutex<Instant>,
    owner: AtomicU64,
    pub acquires: Arc<Places>,
    pub releases: Arc<Semaphore>,
    pub renewals: Arc<Semaphore>,
    pub observers: Arc<Semaphore>,
    held: Mutex<HashMap<Token, Lock>>,
    /// Places for releases in the background.
    pub later: Arc<Semaphore>,
    /// The same for cancels of claims. All pending acquires can be dropped at once.
    pub cancels: Arc<Semaphore>,
    /// The number of these releases and of calls of `Hold`. `close` waits for them.
    background: watch::Sender<usize>,
    successes: Successes,
    /// Warns of the releases that were given up in the background.
    pub given_up: Repeated,
}

impl TicketBroker {
    pub(crate) fn start(config: Config, max_pending: usize) -> Self {
        let runtime = Handle::current();
        Self(Arc::new_cyclic(|this: &Weak<Broker>| Broker {
            cluster: Cluster::new(config, runtime.clone(), this.clone()),
            runtime,
            started: Instant::now(),
            owner: AtomicU64::new(0),
            acquires: Places::new(max_pending),
            releases: Arc::new(Semaphore::new(MAX_RELEASES)),
            renewals: Arc::new(Semaphore::new(MAX_RENEWALS)),
            observers: Arc::new(Semaphore::new(MAX_OBSERVERS)),
            held: Mutex::default(),
            renewed_at: Mutex::new(Instant::now()),
            later: Arc::new(Semaphore::new(MAX_BACKGROUND)),
            cancels: Arc::new(Semaphore::new(2 * max_pending + MAX_BACKGROUND)),
            background: watch::Sender::new(0),
            successes: Successes::default(),
            given_up: Repeated::default(),
        }))
    }

    /// Waits for up to `limit` until the broker is connected to a server that can grant locks. Returns false if the
    /// time runs out, in which case [`ready`](Self::ready) says why.
    pub async fn wait_ready(&self, limit: Duration) -> bool {
        self.0.cluster.session(Instant::now() + limit, true).await.is_ok()
    }

    /// Returns `Ok` if the broker is connected to a server that can grant locks. It also counts as connected if a
    /// server at its connection limit has closed the idle connection, because the next call reconnects.
    ///
    /// # Errors
    ///
    /// The error says why each node is unavailable, or which nodes belong to a different cluster.
    pub fn ready(&self) -> Result<(), Error> {
        let cluster = &self.0.cluster;
        if cluster.is_ready() || cluster.is_resting() { Ok(()) } else { Err(cluster.why_not()) }
    }

    pub(crate) fn held(&self) -> MutexGuard<'_, HashMap<Token, Lock>> {
        self.0.held.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn renewed_at(&self) -> MutexGuard<'_, Instant> {
        self.0.renewed_at.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the owner of an acquire, or the ID of another request.
    pub(crate) fn next_id(&self) -> Result<u64, Error> {
        let last = self.0.owner.fetch_update(Ordering::Relaxed, Ordering::Relaxed, |id| id.checked_add(1));
        let why = "the broker has no request numbers left; create a new broker";
        last.map(|id| id + 1).map_err(|_| Error::new(ErrorKind::ClientCapacity, why))
    }

    /// Returns the trace context of the calling task.
    pub(crate) fn trace(&self) -> Option<Trace> {
        let config = &self.0.cluster.config;
        let trace = (config.trace)()?;
        match config.trace_state.as_ref().and_then(|header| header()) {
            Some(header) => Some(trace.with_state(&header)),
            None => Some(trace),
        }
    }

    /// Closes all connections, unless a lock or a request needs them.
    pub(crate) fn leave_if_idle(&self) -> Option<Away<'_>> {
        self.0.cluster.leave(|| self.0.is_idle())
    }

    /// Has `close` wait until the result is dropped.
    pub(crate) fn work_in_background(&self) -> Background {
        self.0.background.send_modify(|count| *count += 1);
        Background(self.clone())
    }

    /// If the action reports a job's success, has `close` wait until the result is dropped or the lease ends.
    pub(crate) fn await_confirmation(&self, key: &Arc<str>, action: &Action) -> Option<Unconfirmed> {
        Some(self.0.successes.add(key, action.awaited_until()?))
    }

    /// Releases all held locks, trying for at most 5 seconds, and closes all connections. Work that runs under
    /// [`hold`](Self::hold) is dropped. Pending acquires fail with [`ErrorKind::Closed`], or with
    /// [`ErrorKind::Indeterminate`] if the server doesn't answer.
    ///
    /// An [election](crate::Hold::elect) shuts down, and its function gets those 5 seconds to return.
    ///
    /// If no server has confirmed a job's success yet, `close` keeps trying until that job's lease ends, so that
    /// another host doesn't repeat the job. A signal that ends the process also ends this wait. If your program handles
    /// signals itself, drop this future when one arrives.
    ///
    /// Call this at the end of `main`, also after an error, because shutting down the runtime cancels releases that are
    /// still running in the background.
    ///
    /// # Errors
    ///
    /// Fails with [`ErrorKind::Indeterminate`] if some locks could not be released. They stay held until their leases
    /// expire.
    ///
    /// # Cancellation safety
    ///
    /// If the future is dropped, the broker accepts no more requests, but keeps its connections. Call `close` again.
    pub async fn close(&self) -> Result<(), Error> {
        let broker = &*self.0;
        broker.cluster.refuse(Error::closed());
        drop(timeout(ANSWER_TIME, broker.acquires.emptied()).await); // until the cancelled acquires are answered
        let mut background = broker.background.subscribe();
        let releases = async {
            let locks: Vec<Lock> = self.held().values().filter(|lock| !lock.leads()).cloned().collect();
            for lock in locks {
                lock.finish();
                if !lock.is_kept() && self.held().remove(&lock.token()).is_some() {
                    let Ok(place) = place(&broker.later, Instant::now() + RELEASE_TIME).await else { break };
                    // For longer than this function waits, so that it notices each failure.
                    let release = Action::release(lock.token(), lock.trace());
                    self.release_with(place, lock.shared_key().clone(), release, 2 * RELEASE_TIME);
                }
            }
            drop(background.wait_for(|count| *count == 0).await);
        };
        let mut late = timeout(RELEASE_TIME, releases).await.is_err();
        if late && broker.successes.is_any_awaited() {
            broker.successes.settled().await;
            // A call whose success was just confirmed needs a moment to return.
            late = timeout(ANSWER_TIME, background.wait_for(|count| *count == 0)).await.is_err();
        }
        let left = *broker.background.borrow() + self.held().len();
        let mut tasks = broker.cluster.stop();
        while tasks.join_next().await.is_some() {}
        if late {
            let why = format!("{left} locks may not be released; they stay locked until their leases expire");
            return Err(Error::new(ErrorKind::Indeterminate, why));
        }
        Ok(())
    }

    /// Has all calls fail with this error.
    pub(crate) fn stop(&self, why: Error) {
        self.0.cluster.refuse(why);
        drop(self.0.cluster.stop());
    }

    pub(crate) fn cluster(&self) -> &Arc<Cluster> {
        &self.0.cluster
    }

    /// Moves a time to the start of its group, so that one write has many renewals.
    pub(crate) fn grouped(&self, at: Instant, group: Duration) -> Instant {
        let since = at.duration_since(self.0.started).as_nanos();
        at - Duration::from_nanos((since % group.as_nanos().max(1)) as u64)
    }
}

impl Leases for Broker {
    fn is_idle(&self) -> bool {
        self.acquires.is_empty()
            && self.releases.available_permits() == MAX_RELEASES
            && self.observers.available_permits() == MAX_OBSERVERS
            && !self.is_renewing()
            && self.held.lock().unwrap_or_else(PoisonError::into_inner).is_empty()
    }

    fn is_renewing(&self) -> bool {
        self.renewals.available_permits() < MAX_RENEWALS
    }

    /// Releases a lock that was granted to no acquire, unless a ticket holds it: a server may answer
    /// twice.
    fn release_stray(self: Arc<Self>, key: Arc<str>, token: Token) {
        let broker = TicketBroker(self);
        let known = broker.held().contains_key(&token);
        if !known {
            broker.release_later(key, Action::release(token, None), RELEASE_TIME);
        }
    }
}

impl Drop for Broker {
    fn drop(&mut self) {
        drop(self.cluster.stop());
    }
}

impl fmt::Debug for TicketBroker {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TicketBroker").field("ready", &self.0.cluster.is_ready()).finish_non_exhaustive()
    }
}

/// Something that `close` waits for.
pub(crate) struct Background(pub(crate) TicketBroker);

impl Drop for Background {
    fn drop(&mut self) {
        self.0.0.background.send_modify(|count| *count -= 1);
    }
}

/// Waits for a place among the pending requests.
pub(crate) async fn place(places: &Arc<Semaphore>, deadline: Instant) -> Result<OwnedSemaphorePermit, Error> {
    let place = timeout_at(deadline, places.clone().acquire_owned()).await.map_err(|_| no_place())?;
    Ok(place.expect("the semaphore is never closed"))
}

pub(crate) fn no_place() -> Error {
    Error::new(ErrorKind::Timeout, "the limit was reached for the entire wait").because(ErrorKind::ClientCapacity)
}

/// Checks a cooldown or a minimum.
pub(crate) fn check_cooldown(name: &str, time: Duration) -> Result<(), Error> {
    if time > MAX_COOLDOWN {
        return Err(Error::new(
            ErrorKind::UnsupportedDuration,
            format!("the {name} must be 0 to 7 days, not {time:?}"),
        ));
    }
    Ok(())
}

/// Returns the lease in whole seconds.
pub(crate) fn check_lease(lease: Duration) -> Result<u8, Error> {
    if lease.is_zero() || lease > Duration::from_secs(wire::MAX_LEASE) {
        let why = format!("the lease must be above 0 s and at most 250 s, not {lease:?}");
        return Err(Error::new(ErrorKind::UnsupportedDuration, why));
    }
    Ok(seconds(lease) as u8)
}
