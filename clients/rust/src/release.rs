//! Releases, renewals and cancels of claims, which can all be sent twice (client/DESIGN.md).

use std::{sync::Arc, time::Duration};

use tokio::{
    sync::{OwnedSemaphorePermit, Semaphore, oneshot},
    time::{Instant, sleep, timeout_at},
};
use tracing::{Instrument, debug_span, field::Empty};

use crate::{
    Error, ErrorKind, Lock, TicketBroker, Token,
    broker::{Background, FIRST_PAUSE, LONGEST_PAUSE, RELEASE_TIME, check_cooldown, check_lease, place},
    clock::Moment,
    cluster::Cluster,
    error::EndCause,
    key::check_key,
    log,
    requests::{Action, Change, Changed, Confirmed},
    unanswered::{Sent, Unanswered},
    wire::extension::Outcome,
    work_end::WorkEnd,
};

/// How long `close` tries to cancel a claim without a minimum. Most such claims only waited, and a grant
/// would end with its lease.
const CLOSE_CANCEL_TIME: Duration = Duration::from_secs(1);
const GIVEN_UP: &str = "release failed, so the key may stay locked until its lease ends";

impl TicketBroker {
    /// Releases the lock `key` that was granted with `token`, also by another process. This takes at
    /// most 5 s, including reconnects and retries.
    ///
    /// # Errors
    ///
    /// - [`ErrorKind::NotCurrent`]: the lock was already released, or its lease expired. Test for this
    ///   kind first: see [`ErrorKind`].
    /// - [`ErrorKind::Indeterminate`]: the lock may or may not be released.
    /// - Any other kind: the lock was not released.
    ///
    /// # Cancellation safety
    ///
    /// If the future is dropped, the lock may or may not be released.
    pub async fn release(&self, key: &str, token: Token) -> Result<(), Error> {
        self.release_with_cooldown(key, token, Duration::ZERO).await
    }

    /// Like [`release`](Self::release), but the key stays unavailable for `cooldown`: up to 7 days,
    /// rounded up to milliseconds.
    ///
    /// # Errors
    ///
    /// See [`release`](Self::release).
    pub async fn release_with_cooldown(&self, key: &str, token: Token, cooldown: Duration) -> Result<(), Error> {
        let (outcome, output, trace) = (Outcome::Unreported, String::new(), self.trace());
        let release = Action::Release { token, cooldown, outcome, output, trace, work: WorkEnd::default() };
        self.release_lock(&check_key(key)?, &release, RELEASE_TIME).await
    }

    pub(crate) async fn release_lock(&self, key: &Arc<str>, action: &Action, within: Duration) -> Result<(), Error> {
        if let Action::Release { cooldown, .. } = action {
            check_cooldown("cooldown", *cooldown).map_err(|err| err.during("release", key, None, Duration::ZERO))?;
        }
        self.change(key, action, Instant::now() + within).await
    }

    /// Extends the lease of the lock `key` that was granted with `token`, also by another process. See
    /// [`Ticket::renew`](crate::Ticket::renew). This takes at most 5 s.
    ///
    /// # Errors
    ///
    /// See [`Ticket::renew`](crate::Ticket::renew).
    ///
    /// # Cancellation safety
    ///
    /// If the future is dropped, the server may still renew the lease.
    pub async fn renew(&self, key: &str, token: Token, lease: Duration) -> Result<(), Error> {
        let (key, lease) = (check_key(key)?, check_lease(lease)?);
        let renewal = Action::Renew { token, lease, trace: self.trace(), source: None };
        self.change(&key, &renewal, Instant::now() + RELEASE_TIME).await
    }

    /// Renews a lock of this broker. Returns the moment from which the new lease counts.
    pub(crate) async fn renew_lock(&self, lock: &Lock, lease: u8) -> Result<Moment, Error> {
        let (key, token) = (lock.shared_key(), lock.token());
        let lost = |why| Error::new(ErrorKind::NotCurrent, why).during("renew", key, None, Duration::ZERO);
        if lock.remaining().is_zero() {
            return Err(lost("the ticket no longer holds the lock"));
        }
        let renewal = Action::Renew { token, lease, trace: lock.trace(), source: lock.source() };
        let mut others = Unanswered::default();
        let answer = self.first_answer(key, &renewal, lock.end().timer, &mut others).await;
        if !others.is_empty() {
            self.cluster().spawn(apply_late_answers(self.cluster().clone(), others, lock.clone(), lease));
        }
        if let Ok(Confirmed { stop: Some(stop), .. }) = &answer {
            lock.ask_to_stop(stop.clone());
        }
        if answer.is_ok() {
            *self.renewed_at() = Instant::now();
        }
        let result = answer.map(|confirmed| confirmed.sent);
        match &result {
            Ok(start) if !lock.extend_lease(start.after(Duration::from_secs(lease.into()))) => {
                // A plain release must not overtake the cooldown or the cancel of a hold.
                if !lock.is_kept() {
                    let mut release = Action::release(token, lock.trace());
                    if let Action::Release { work, .. } = &mut release {
                        work.gave_up = lock.end().remaining().is_zero();
                    }
                    self.release_later(key.clone(), release, RELEASE_TIME);
                }
                return Err(lost("renewed too late; the lock is being released"));
            }
            Err(err) if err.kind() == ErrorKind::NotCurrent => lock.finish_because(err.end_cause()),
            _ => {}
        }
        result
    }

    /// Sends a request, with retries until the deadline. Fails with `NoCooldown` if a success is too late for its
    /// cooldown.
    async fn change(&self, key: &Arc<str>, action: &Action, deadline: Instant) -> Result<(), Error> {
        let confirmed = self.first_answer(key, action, deadline, &mut Unanswered::default()).await?;
        if confirmed.is_late && action.has_cooldown() {
            let why = "the server recorded the success after the lease had ended, so no cooldown started";
            return Err(Error::new(ErrorKind::NoCooldown, why).during("release", key, None, Duration::ZERO));
        }
        Ok(())
    }

    /// Like [`change`](Self::change), but leaves the attempts whose answers may still come in `others`.
    async fn first_answer(
        &self,
        key: &Arc<str>,
        action: &Action,
        deadline: Instant,
        others: &mut Unanswered,
    ) -> Result<Confirmed, Error> {
        let broker = &*self.0;
        let (operation, places) = match action {
            Action::Release { .. } => ("release", &broker.releases),
            Action::Cancel(_) => ("cancel", &broker.releases),
            Action::Renew { .. } => ("renew", &broker.renewals),
        };
        let span = debug_span!("change", operation, key = &**key, token = action.token(), error = Empty);
        let began = Instant::now();
        let (mut node, mut maybe_sent) = (None, false);
        let attempts = async {
            let mut pause = Duration::ZERO;
            loop {
                let mut current = None;
                let attempt = async {
                    let sent = current.insert(self.send_after(pause, key, action, places, deadline).await?);
                    let outcome = timeout_at(deadline, &mut sent.answered).await.ok().and_then(Result::ok);
                    Ok::<_, Error>((sent.session.clone(), outcome.unwrap_or(Changed::Lost { sent: true })))
                };
                let (session, outcome) = tokio::select! { biased;
                    Some(late) = others.next(&broker.cluster) => {
                        if let Some(overtaken) = current {
                            others.add(overtaken);
                        }
                        late
                    }
                    answer = attempt => answer?,
                };
                node = Some(session.route.addr.clone());
                match outcome {
                    Changed::Done(confirmed) => return Ok(confirmed),
                    Changed::NotCurrent { cause } => {
                        // A server without an identity can't say so.
                        let is_stand_in = !broker.cluster.accepts(session.report().granting);
                        if cause == Some(EndCause::DataLost) || is_stand_in {
                            return Err(Error::ended(ErrorKind::NotCurrent, EndCause::DataLost));
                        }
                        let retried = !action.is_renewal() && maybe_sent;
                        if let Some(cause) = cause.filter(|_| !retried) {
                            return Err(Error::ended(ErrorKind::NotCurrent, cause));
                        }
                        let err = Error::new(ErrorKind::NotCurrent, "already released, or the lease expired");
                        return Err(if retried { err.because(ErrorKind::Indeterminate) } else { err });
                    }
                    Changed::Rejected(err) => return Err(err),
                    Changed::Lost { sent } => maybe_sent |= sent,
                    Changed::Replaced(answered) => {
                        maybe_sent = true;
                        others.add(Sent { session, answered });
                    }
                }
                pause = (2 * pause).clamp(FIRST_PAUSE, LONGEST_PAUSE);
            }
        };
        let result = attempts.instrument(span.clone()).await.map_err(|err: Error| {
            let unanswered = maybe_sent && !err.is(ErrorKind::NotCurrent);
            let err = if unanswered { Error::new(ErrorKind::Indeterminate, "no answer in time") } else { err };
            err.during(operation, key, node, began.elapsed())
        });
        if let Err(err) = &result {
            span.record("error", err.kind().to_string());
        }
        result
    }

    /// Hands one attempt to the serving session, after a pause.
    async fn send_after(
        &self,
        pause: Duration,
        key: &Arc<str>,
        action: &Action,
        places: &Arc<Semaphore>,
        deadline: Instant,
    ) -> Result<Sent, Error> {
        if !pause.is_zero() {
            let too_late = |_| Error::new(ErrorKind::Timeout, "the request could not be sent in time");
            timeout_at(deadline, sleep(pause)).await.map_err(too_late)?;
        }
        let in_queue = (!action.is_renewal()).then(|| self.cluster().release_queue.join());
        let place = Some(place(places, deadline).await?);
        drop(in_queue);
        let session = self.cluster().session(deadline, false).await?;
        let (answer, answered) = oneshot::channel();
        let (key, id) = (key.clone(), self.next_id()?);
        session.change(Change { action: action.clone(), id, key, answer, place, sent: None });
        Ok(Sent { session, answered })
    }

    /// Releases a lock that no ticket holds. If too many of these releases are pending, the key is free
    /// when its lease expires.
    pub(crate) fn release_later(&self, key: Arc<str>, action: Action, within: Duration) {
        let places = if matches!(action, Action::Cancel(_)) { &self.0.cancels } else { &self.0.later };
        match places.clone().try_acquire_owned() {
            Ok(place) => self.release_with(place, key, action, within),
            Err(_) => self.0.given_up.warn(GIVEN_UP, &key, &"too many releases are pending"),
        }
    }

    pub(crate) fn release_with(&self, place: OwnedSemaphorePermit, key: Arc<str>, action: Action, within: Duration) {
        let background = self.work_in_background();
        let report = self.await_confirmation(&key, &action);
        self.0.runtime.spawn(async move {
            let Background(broker) = &background;
            let _report = report;
            let closed = async {
                broker.cluster().until_closing().await;
                sleep(CLOSE_CANCEL_TIME).await;
            };
            let result = tokio::select! { biased;
                result = broker.change(&key, &action, Instant::now() + within) => result,
                () = closed, if matches!(&action, Action::Cancel(claim) if claim.terms.minimum.is_zero()) => return,
            };
            drop(place);
            let Err(err) = result else { return };
            match err.kind() {
                ErrorKind::NotCurrent => {}
                ErrorKind::NoCooldown => log::always("job may run again", &key, &err),
                _ if broker.cluster().is_closing() => tracing::warn!(error = %err, "{GIVEN_UP}"), // `close` fails too
                _ => broker.0.given_up.warn(GIVEN_UP, &key, &err),
            }
        });
    }
}

/// Applies the answers to a renewal's other attempts, after its call has returned. A stop request can wait, because the
/// next renewal brings it again.
async fn apply_late_answers(cluster: Arc<Cluster>, mut others: Unanswered, lock: Lock, lease: u8) {
    while let Some((_, outcome)) = others.next(&cluster).await {
        match outcome {
            Changed::Done(confirmed) => {
                lock.extend_lease(confirmed.sent.after(Duration::from_secs(lease.into())));
            }
            Changed::NotCurrent { cause } => lock.finish_because(cause),
            _ => lock.finish(),
        }
    }
}
