//! The locks that a hold has, and their renewals.

use std::{
    convert::Infallible,
    future::poll_fn,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    task::Poll,
    time::Duration,
};

use tokio::{
    task::{AbortHandle, JoinSet},
    time::{Instant, sleep, sleep_until, timeout},
};

use crate::{
    Error, Lock, Ticket, TicketBroker,
    broker::RELEASE_TIME,
    loss::{Delay, Loss},
};

/// Renewals within this time are sent together.
const GROUP: Duration = Duration::from_millis(100);
/// How often an unanswered renewal checks that the process still runs, in the time between two renewals.
const CHECKS_PER_INTERVAL: u32 = 10;

/// A lock that is renewed until this is dropped.
pub(crate) struct Kept {
    pub ticket: Ticket,
    pub renewals: Renewals,
}

pub(crate) struct Renewals {
    task: AbortHandle,
    renewer: Arc<Renewer>,
}

impl Renewals {
    /// Returns why the lock is lost. Call it only after the loss.
    pub fn why_lost(&self) -> Loss {
        self.renewer.conclude()
    }
}

impl Drop for Renewals {
    fn drop(&mut self) {
        self.task.abort();
    }
}

impl Kept {
    /// The lease is renewed as often as one of the length `pace`. Both are in seconds.
    pub fn new(broker: &TicketBroker, ticket: Ticket, lease: u8, pace: u8) -> Self {
        ticket.keep();
        let (broker, lock) = (broker.clone(), (*ticket).clone());
        let (length, interval) = (Duration::from_secs(lease.into()), Duration::from_secs(pace.into()) / 3);
        // The first renewal comes at a random time, so that locks that were acquired together aren't
        // renewed together for ever.
        let start = lock.end().timer - length;
        let first = start + interval.mul_f64(0.3 + 0.7 * fastrand::f64());
        let delay = Mutex::new(Delay::new(&lock, length - interval, first));
        let renewer = Arc::new(Renewer { broker, lock, lease, interval, delay });
        let task = tokio::spawn(renewer.clone().renew(first)).abort_handle();
        Self { ticket, renewals: Renewals { task, renewer } }
    }
}

/// Renews a lock after at most a third of its lease, so that two renewals can fail before it is lost.
struct Renewer {
    broker: TicketBroker,
    lock: Lock,
    lease: u8,
    interval: Duration,
    delay: Mutex<Delay>,
}

impl Renewer {
    async fn renew(self: Arc<Self>, mut at: Instant) {
        let Self { broker, lock, lease, interval, .. } = &*self;
        let group = GROUP.min(*interval / 10);
        loop {
            sleep_until(broker.grouped(at, group)).await;
            let renewed = tokio::select! { biased;
                never = self.watch_attempt() => match never {},
                renewed = broker.renew_lock(lock, *lease) => renewed,
                never = broker.cluster().suspect_silence(*interval) => match never {},
            };
            match renewed {
                Ok(start) => {
                    at = start.timer + interval.mul_f64(0.9 + 0.1 * fastrand::f64());
                    *self.delay() = Delay::new(lock, Duration::from_secs((*lease).into()) - *interval, at);
                }
                Err(_) if lock.remaining().is_zero() => break,
                Err(_) => {
                    self.delay().note_refusal();
                    self.check_token();
                    at = Instant::now() + group;
                }
            }
        }
        self.conclude(); // now, because work that blocks its thread may return much later
    }

    /// Keeps track of whether the process runs while a renewal is unanswered. Never returns.
    async fn watch_attempt(&self) -> Infallible {
        let pause = self.interval / CHECKS_PER_INTERVAL;
        loop {
            self.delay().note_trying(pause);
            sleep(pause).await;
            if self.broker.cluster().is_refused() {
                self.delay().note_refusal();
                self.check_token();
            }
        }
    }

    fn check_token(&self) {
        if self.broker.cluster().is_token_refused() {
            self.delay().note_token_refusal();
        }
    }

    fn conclude(&self) -> Loss {
        let renewed_at = *self.broker.renewed_at();
        self.delay().conclude(&self.lock, renewed_at)
    }

    fn delay(&self) -> MutexGuard<'_, Delay> {
        self.delay.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Renews each lock at once, which ends those that the server refuses.
pub(crate) async fn find_refused(kept: &[Kept]) {
    let mut renewals = JoinSet::new();
    for kept in kept {
        let renewer = kept.renewals.renewer.clone();
        renewals.spawn(async move { drop(renewer.broker.renew_lock(&renewer.lock, renewer.lease).await) });
    }
    drop(timeout(RELEASE_TIME, renewals.join_all()).await);
}

/// Waits until one of the futures is ready. Returns its position and its output.
pub(crate) async fn first_of<F: Future>(futures: Vec<F>) -> (usize, F::Output) {
    let mut futures: Vec<_> = futures.into_iter().map(Box::pin).collect();
    poll_fn(|cx| {
        let mut polled = futures.iter_mut().enumerate().map(|(at, f)| f.as_mut().poll(cx).map(|output| (at, output)));
        polled.find(Poll::is_ready).unwrap_or(Poll::Pending)
    })
    .await
}

/// Waits until one of the locks is asked to stop, and then for `delay`.
pub(crate) async fn first_stopped(kept: &[Kept], delay: Duration) -> Error {
    let (at, stop) = first_of(kept.iter().map(|kept| kept.ticket.stopped()).collect()).await;
    if !delay.is_zero() {
        sleep(delay).await;
    }
    Error::stopped(kept[at].ticket.shared_key(), stop)
}
