//! The locks that a hold has, and their renewals.

use std::{future::poll_fn, task::Poll, time::Duration};

use tokio::{
    task::AbortHandle,
    time::{Instant, sleep, sleep_until},
};

use crate::{Error, Lock, Ticket, TicketBroker};

/// Renewals within this time are sent together.
const GROUP: Duration = Duration::from_millis(100);

/// A lock that is renewed until this is dropped.
pub(crate) struct Kept {
    pub ticket: Ticket,
    pub renewals: Renewals,
}

pub(crate) struct Renewals(AbortHandle);

impl Drop for Renewals {
    fn drop(&mut self) {
        self.0.abort();
    }
}

impl Kept {
    pub fn new(broker: &TicketBroker, ticket: Ticket, lease: u8) -> Self {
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
