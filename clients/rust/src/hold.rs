use std::{fmt, panic::Location, sync::Arc, time::Duration};

use tokio::{
    task::JoinSet,
    time::{Instant, timeout},
};

use crate::{
    Error, ErrorKind, Lock, Ticket, TicketBroker, Token,
    acquire::{Attempt, GRANTED_LATE, TURN},
    broker::{LATER_TIME, RELEASE_TIME, check_cooldown, check_lease},
    claim::Claim,
    cutoff,
    error::EndCause,
    kept::{Kept, find_refused, first_of, first_stopped},
    key::check_key,
    limit::Limit,
    log,
    loss::{Loss, Reason},
    maximum::{Maximum, check_maximum},
    parent,
    requests::Action,
    session::Session,
    source::Source,
    terms::Terms,
    waiting::Waiting,
    wire::extension::{MAX_LONG_WAIT, Outcome},
    work_end::WorkEnd,
};

const ENDED_EARLY: &str = "the server no longer knew the lock";
/// The default lease of a hold. After a holder dies, others wait at most this long.
const DEFAULT_LEASE: Duration = Duration::from_secs(15);
/// The longest default lease of a job. It outlasts an ordinary reboot of a single server.
const MAX_JOB_LEASE: Duration = Duration::from_mins(2);
/// Leaves most of a job's interval to the host that takes over from a dead one.
const LEASES_IN_INTERVAL: u64 = 4;
/// How long a success is reported at most, while it can keep other hosts from repeating the run.
const MAX_REPORT_TIME: Duration = Duration::from_hours(7 * 24);
/// How long `try_once` retries while no server gives a certain answer.
const TRY_TIME: Duration = Duration::from_secs(30);
/// How long the report of a success is awaited. Without it, the job runs again.
const RECORD_TIME: Duration = Duration::from_secs(30);
/// The first and the longest pause after an attempt without a certain answer.
const FIRST_PAUSE: Duration = Duration::from_millis(100);
const LONGEST_PAUSE: Duration = Duration::from_secs(1);
/// The same after a crowded server has rejected the waiter.
const FIRST_CROWDED_PAUSE: Duration = Duration::from_secs(2);
const LONGEST_CROWDED_PAUSE: Duration = Duration::from_secs(8);
/// The wait of an attempt without a limit. It has a reserve, so that a request that is written late still
/// has the longest wait, which the server shows as endless.
const ENDLESS: Duration = MAX_LONG_WAIT.saturating_add(Duration::from_hours(24));

tokio::task_local! {
    /// The locks of the holds whose work is being polled.
    static HELD: Vec<(TicketBroker, Lock)>;
}

/// A request to run work while holding one or more locks. Create it with [`TicketBroker::hold`], set its options, and
/// call [`run`](Self::run).
#[must_use = "nothing happens before `run`"]
pub struct Hold {
    pub(crate) broker: TicketBroker,
    pub(crate) keys: Vec<String>,
    lease: Option<Duration>,
    wait: Option<Duration>,
    once: bool,
    maximum: Duration,
    source: Source,
    drop_after: Duration,
    pub(crate) terms: Terms,
    waiting: Box<dyn Fn(&str) + Send + Sync>,
}

impl TicketBroker {
    /// Prepares to run work while holding one or more locks, as in `broker.hold(["nightly-report"]).run(work).await`.
    /// Most programs should use this method, because it retries after failures and renews the locks for you.
    ///
    /// The console shows the line that calls this method. To see the callers of your own wrapper instead, mark it with
    /// `#[track_caller]`. It must be a plain `fn` that returns the `Hold` or its future, not an `async fn`.
    #[track_caller]
    pub fn hold<I: IntoIterator<Item: Into<String>>>(&self, keys: I) -> Hold {
        Hold::new(self.clone(), keys.into_iter().map(Into::into).collect(), Location::caller())
    }
}

impl Hold {
    fn new(broker: TicketBroker, keys: Vec<String>, source: Source) -> Self {
        Self {
            broker,
            keys,
            lease: None,
            wait: None,
            once: false,
            maximum: Duration::MAX,
            source,
            drop_after: Duration::MAX,
            terms: Terms::default(),
            waiting: Box::new(|_| {}),
        }
    }

    /// Sets how long the locks stay held after this process dies or loses its connection, from 1 to 250 seconds. The
    /// library renews the lease, so it doesn't limit how long your work may take.
    ///
    /// The default is 15 seconds. So that a job survives a server's reboot, [`schedule`](crate::Job::schedule) and
    /// [`once_per`](crate::Job::once_per) raise it to a quarter of the job's interval, up to 120 seconds.
    pub fn lease(mut self, lease: Duration) -> Self {
        self.lease = Some(lease);
        self
    }

    fn lease_or_default(&self) -> Duration {
        self.lease.unwrap_or_else(|| {
            let interval = self.terms.period.as_ref().map_or(Duration::ZERO, cutoff::interval);
            Duration::from_secs(interval.as_secs() / LEASES_IN_INTERVAL).clamp(DEFAULT_LEASE, MAX_JOB_LEASE)
        })
    }

    /// Has the hold give up at once if a lock is held, unless the caller has chosen a wait.
    pub(crate) fn try_by_default(&mut self) {
        self.once |= self.wait.is_none();
    }

    pub(crate) fn limits_wait(&self) -> bool {
        self.once || self.wait.is_some()
    }

    /// Limits how long the work may hold the locks, so that they become free if it hangs. By default there is no limit.
    /// Work that makes progress can restart the time with [`Lock::extend`].
    ///
    /// At the maximum, the locks are lost: the work's future is dropped, and `run` fails with [`ErrorKind::Lost`]. The
    /// locks stay held until their lease ends, so that threads and tasks of the work have time to stop.
    pub fn maximum(mut self, maximum: Duration) -> Self {
        self.maximum = maximum;
        self
    }

    /// Sets how long to wait for the locks. By default there is no limit. If a cluster hasn't answered when the wait is
    /// over, `run` tries for up to 3 more seconds to get past a node that doesn't answer, so allow for that in any
    /// timeout around `run`.
    pub fn wait(mut self, wait: Duration) -> Self {
        self.wait = Some(wait);
        self
    }

    /// Makes `run` give up at once if another client holds a lock. If no server is available, `run` still retries for
    /// up to 30 seconds, so in a request handler, use a short [`wait`](Self::wait) instead.
    pub fn try_once(mut self) -> Self {
        self.once = true;
        self
    }

    /// Keeps the locks unavailable to others for at least this long after you acquired them, up to 7 days. It applies
    /// even if the work fails or this process dies, but not if `run` gives up before the work starts.
    pub fn minimum(mut self, minimum: Duration) -> Self {
        self.terms.minimum = minimum;
        self
    }

    /// Makes each lock a semaphore that this many callers can hold at the same time. If the holders pass different
    /// numbers, the smallest one applies. The default is 1, and a lock with more slots can't be used with a fence.
    pub fn slots(mut self, slots: u32) -> Self {
        self.terms.slots = (slots != 1).then_some(slots);
        self
    }

    /// Requests the read side of a read-write lock, which any number of readers can hold together. A reader never
    /// overtakes a waiting writer, and can't be upgraded to a writer.
    pub fn shared(self) -> Self {
        self.slots(u32::MAX)
    }

    /// Sets a text of up to 256 bytes that other clients can read with [`TicketBroker::observe`], such as this holder's
    /// address.
    pub fn note(mut self, note: impl Into<String>) -> Self {
        self.terms.note = note.into();
        self
    }

    /// Lets an admin ask the work to stop. The work learns of the request from [`Lock::stopped`], and can continue
    /// under the locks for up to `drop_after`. Then its future is dropped, and the locks are released.
    ///
    /// Dropping the future doesn't stop tasks and threads that it has spawned, so they could overlap with the next
    /// holder. If your work spawns any, pass `Duration::MAX`, and let the work wait for them.
    pub fn stoppable(mut self, drop_after: Duration) -> Self {
        (self.terms.stoppable, self.drop_after) = (true, drop_after);
        self
    }

    /// Calls a function with the reason for the delay after a wait of 5 seconds, and then once a minute. Whether or not
    /// you set it, the library logs a `tracing` warning that names the holder after 10 seconds.
    pub fn on_waiting(mut self, waiting: impl Fn(&str) + Send + Sync + 'static) -> Self {
        self.waiting = Box::new(waiting);
        self
    }

    /// Acquires the locks, calls `work`, renews the locks until the future of `work` is ready, and releases them.
    /// `work` receives the locks in the order of the keys.
    ///
    /// Until the wait is over, `run` retries after a busy server, a lost connection, a leader election or an unknown
    /// result. It keeps its place in the queue meanwhile.
    ///
    /// **If a lock can't be renewed, the future of `work` is dropped before the lease can end.** Tasks and threads that
    /// it has spawned keep running, so stop them when [`Lock::expired`] returns.
    ///
    /// The console marks a hold whose work has panicked. `run` accepts any output, so it can't recognize an `Err`.
    ///
    /// An admin can ask the work to stop only if you have called [`stoppable`](Self::stoppable).
    ///
    /// # Errors
    ///
    /// - [`ErrorKind::Held`]: another client holds a lock, and the wait is over or `try_once` is set.
    /// - [`ErrorKind::Timeout`]: the wait is over for any reason, such as a busy server or an outage.
    /// - [`ErrorKind::Nested`]: the call is inside the `work` of a holder of one of the locks, or under a
    ///   `ticketing run` that holds it, and locks aren't reentrant. A spawned task doesn't count as inside, so it waits
    ///   for the lock.
    /// - [`ErrorKind::Lost`]: a lock was lost before `work` was done, or the [`maximum`](Self::maximum) was reached.
    /// - [`ErrorKind::Stopped`]: an admin asked the holder to stop before `work` was done.
    /// - [`ErrorKind::Paused`]: the key belongs to a paused job, and the wait is over. The error is also `Held`.
    /// - [`ErrorKind::Dropped`]: an admin removed the request from the queue.
    /// - [`ErrorKind::Unsupported`]: the server can't provide an option. `work` was not called.
    /// - [`ErrorKind::Config`]: the settings, such as the CA or the client certificate, work with none of the servers,
    ///   or the addresses lead to two different clusters.
    /// - `Denied`, `OverQuota`, `AuthenticationFailed`, `InvalidOptions`, `InvalidKey`, `UnsupportedDuration` or
    ///   `Closed`.
    ///
    /// # Cancellation safety
    ///
    /// If the future is dropped, `work` is dropped, and the locks are released in the background.
    pub async fn run<F: Future>(self, work: impl FnOnce(Vec<Lock>) -> F) -> Result<F::Output, Error> {
        self.run_and_release(work, |_| false, |_| Outcome::Failed, |_| None).await
    }

    /// Like [`run`](Self::run), but if `work` returns `Ok`, the locks stay unavailable for `cooldown` (up to 7 days)
    /// after their release. Together with [`try_once`](Self::try_once), this makes a job that starts on several hosts
    /// run only once. After an `Err`, another host can try at once. The console's Jobs page shows both results.
    ///
    /// # Errors
    ///
    /// Returns the errors of [`run`](Self::run), and [`ErrorKind::NoCooldown`] if `work` succeeded, but no server
    /// confirmed the cooldown within 5 seconds. The broker then keeps trying in the background, and
    /// [`close`](TicketBroker::close) waits for that until the lease ends.
    pub async fn run_with_cooldown<T, E, F: Future<Output = Result<T, E>>>(
        mut self,
        cooldown: Duration,
        work: impl FnOnce(Vec<Lock>) -> F,
    ) -> Result<Result<T, E>, Error> {
        self.terms.cooldown = cooldown;
        self.run_and_release(work, Result::is_err, Outcome::of, |_| None).await
    }

    pub(crate) async fn run_and_release<F: Future>(
        &self,
        work: impl FnOnce(Vec<Lock>) -> F,
        is_error: fn(&F::Output) -> bool,
        outcome_of: impl FnOnce(&F::Output) -> Outcome,
        output_of: impl FnOnce(&F::Output) -> Option<String>,
    ) -> Result<F::Output, Error> {
        let keys = self.check()?;
        let mut held = HELD.try_with(Vec::clone).unwrap_or_default();
        self.check_nested(&keys, &held)?;
        let _running = self.broker.work_in_background();
        let mut kept = self.acquire_all(&keys).await.inspect_err(|err| log_pause(err, &self.terms))?;
        self.begin_work(&mut kept);
        let lock_of = |key| kept.iter().find(|kept| kept.ticket.key() == key).map(|kept| (*kept.ticket).clone());
        let locks = self.keys.iter().filter_map(|key| lock_of(key.as_str())).collect();
        held.extend(kept.iter().map(|kept| (self.broker.clone(), (*kept.ticket).clone())));
        let returned = tokio::select! { biased;
            returned = HELD.scope(held, work(locks)) => Ok(returned),
            lost = self.first_lost(&kept) => Err(lost),
            stopped = first_stopped(&kept, self.drop_after) => Err(stopped),
        };
        let returned_at = returned.is_ok().then(Instant::now);
        let returned_error = returned.as_ref().is_ok_and(is_error);
        let output = returned.as_ref().ok().and_then(output_of).unwrap_or_default();
        let result = returned.and_then(|returned| self.check_undisturbed(&kept).map(|()| returned));
        let result = result.inspect_err(|err| self.log_loss(err)); // now, because the caller may drop the release
        if returned_at.is_none() && result.as_ref().is_err_and(|err| err.end_cause() == Some(EndCause::Forced)) {
            // The admin may be releasing the other keys too. They must also stay locked while the work's threads run.
            find_refused(&kept).await;
        }
        let outcome = match &result {
            Ok(returned) => self.reported(outcome_of(returned)),
            Err(err) if err.kind() == ErrorKind::Stopped => self.outcome_of_stop(),
            Err(_) => self.reported(Outcome::Failed),
        };
        let errored = returned_error && !matches!(outcome, Outcome::Succeeded | Outcome::Interrupted);
        let cooldown = if outcome == Outcome::Succeeded { self.terms.cooldown } else { Duration::ZERO };
        let is_lost = result.as_ref().is_err_and(|err| err.kind() == ErrorKind::Lost);
        let is_held = result.as_ref().err().is_none_or(|err| err.kind() == ErrorKind::Stopped);
        let in_time = self.terms.is_run() && returned_at.is_some() && is_held;
        let is_awaited = self.terms.is_run() && outcome == Outcome::Succeeded && !self.terms.is_election;
        for Kept { ticket, renewals } in &mut kept {
            let gave_up = is_lost && ticket.is_given_up(self.margin());
            let loss = if gave_up { renewals.why_lost() } else { Loss::default() };
            let awaited_until = is_awaited.then(|| ticket.end().timer);
            ticket.plan_release(cooldown, outcome, &output);
            ticket.note_end(WorkEnd { errored, gave_up, loss, returned: returned_at, in_time, awaited_until });
            let is_cut_off = returned_at.is_none() && matches!(ticket.stated_end(), Some(EndCause::Maximum { .. }));
            ticket.release_with_left = is_cut_off.then_some(Duration::ZERO);
            if outcome == Outcome::Succeeded {
                ticket.later_time = self.report_time();
            }
        }
        let released = self.release(kept).await;
        if !is_lost && let Err(err) = &released {
            self.log_loss(err);
        }
        match (result, released) {
            (Err(stopped), Err(lost)) if stopped.kind() == ErrorKind::Stopped => Err(lost),
            (result, released) => result.and_then(|returned| released.map(|()| returned)),
        }
    }

    /// Starts the maximum, and plans the release for a future that is dropped. From here on, a minimum holds.
    fn begin_work(&self, kept: &mut [Kept]) {
        let maximum = Arc::new(Maximum::start(self.maximum));
        for Kept { ticket, .. } in kept {
            ticket.set_maximum(maximum.clone());
            ticket.plan_release(Duration::ZERO, self.reported(self.outcome_of_stop()), "");
            ticket.in_use = true;
            if self.terms.is_election {
                ticket.lead();
                ticket.release_with_left = Some(self.margin());
            }
        }
    }

    fn reported(&self, outcome: Outcome) -> Outcome {
        if self.terms.reports || self.terms.is_run() { outcome } else { Outcome::Unreported }
    }

    fn outcome_of_stop(&self) -> Outcome {
        if self.terms.is_election { Outcome::Succeeded } else { Outcome::Interrupted }
    }

    /// How long a success is reported in the background: until its period and its cooldown are over.
    fn report_time(&self) -> Duration {
        self.terms.until_period_end().unwrap_or_default().max(self.terms.cooldown).clamp(LATER_TIME, MAX_REPORT_TIME)
    }

    fn log_loss(&self, err: &Error) {
        if err.kind() == ErrorKind::Lost && !self.terms.for_scheduler {
            log::always("lock was lost", &self.keys.join(","), err);
        }
    }

    /// Fails if one of the locks is lost, or has been asked to stop.
    fn check_undisturbed(&self, kept: &[Kept]) -> Result<(), Error> {
        if let Some(lost) = kept.iter().find(|kept| kept.ticket.remaining().is_zero()) {
            return Err(self.lost(lost));
        }
        let mut locks = kept.iter().map(|kept| &kept.ticket);
        let stopped = locks.find_map(|lock| Some(Error::stopped(lock.shared_key(), lock.stop_request()?.clone())));
        stopped.map_or(Ok(()), Err)
    }

    /// Returns the keys in the order in which they are acquired, so that two callers can't deadlock.
    fn check(&self) -> Result<Vec<Arc<str>>, Error> {
        check_lease(self.lease_or_default())?;
        check_maximum(self.maximum)?;
        check_cooldown("minimum", self.terms.minimum)?;
        check_cooldown("cooldown", self.terms.cooldown)?;
        self.terms.check(self.keys.len())?;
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

    /// The tokens that this call and the holds around it keep while it waits. The server finds deadlocks by them.
    fn holding(&self, kept: &[Kept]) -> Vec<Token> {
        let outer = HELD.try_with(Vec::clone).unwrap_or_default();
        let same = outer.iter().filter(|(broker, _)| broker.cluster().same_servers(self.broker.cluster()));
        let own = same.map(|(_, lock)| lock.token()).chain(kept.iter().map(|kept| kept.ticket.token()));
        parent::TOKENS.iter().copied().chain(own).collect()
    }

    /// Acquires all locks. If one is lost before the last is granted, all are released, and it starts again.
    async fn acquire_all(&self, keys: &[Arc<str>]) -> Result<Vec<Kept>, Error> {
        let waiting = Waiting::new(&self.broker, &keys[0], self.once);
        let mut limit = match (self.once, self.wait) {
            (true, _) => Limit::default().shortened_to(TRY_TIME),
            (false, wait) => wait.map(Limit::of_wait).unwrap_or_default(),
        };
        if let Some(left) = self.terms.period_left() {
            // A run that starts near or after the end still needs time to reach a server.
            limit = limit.shortened_to(left.max(TRY_TIME));
        }
        let acquire = async {
            let mut gave_back = false;
            loop {
                let mut kept = Vec::new();
                let result = self.acquire_each(keys, &mut kept, &mut limit, &waiting, gave_back).await;
                match result {
                    Ok(()) => return Ok(kept),
                    Err(err) => {
                        drop(limit.within_grace(self.release(kept)).await); // the rest goes on in the background
                        let timed_out = err.kind() == ErrorKind::Timeout && !err.is(ErrorKind::Paused);
                        if timed_out && self.terms.is_period_over() {
                            return Err(err.into_kind(ErrorKind::PeriodOver));
                        }
                        if err.kind() != ErrorKind::Lost {
                            return Err(err);
                        }
                        gave_back = true;
                    }
                }
            }
        };
        tokio::select! {
            result = acquire => result,
            () = cutoff::reached(&self.terms, self.wait) => Err(waiting.cut_off()),
            never = waiting.report(&*self.waiting) => match never {},
        }
    }

    async fn acquire_each(
        &self,
        keys: &[Arc<str>],
        kept: &mut Vec<Kept>,
        limit: &mut Limit,
        waiting: &Waiting<'_>,
        gave_back: bool,
    ) -> Result<(), Error> {
        for key in keys {
            let (slots, grace) = (self.terms.slots.unwrap_or(1), *limit);
            let acquire = self.acquire(key, kept, limit, waiting, gave_back);
            let ticket = tokio::select! {
                ticket = parent::unless_nested(&self.broker, key, slots, grace, acquire) => ticket?,
                lost = self.first_lost(kept) => return Err(lost),
                stopped = first_stopped(kept, Duration::ZERO) => return Err(stopped),
            };
            ticket.set_source(self.source);
            // A long default lease is renewed like the usual one, because renewals bring the news of a stop or a loss.
            let pace = check_lease(self.lease.unwrap_or(DEFAULT_LEASE))?;
            kept.push(Kept::new(&self.broker, ticket, check_lease(self.lease_or_default())?, pace));
        }
        if self.terms.period_ended_during_wait() {
            let err = Error::new(ErrorKind::Timeout, "the lock was granted after the end of the period");
            return Err(err.during("hold", &keys[0], None, Duration::ZERO));
        }
        // This process may have been suspended for long since the last grant.
        self.check_undisturbed(kept)
    }

    /// Acquires one lock, with as many attempts as it takes.
    async fn acquire(
        &self,
        key: &Arc<str>,
        kept: &[Kept],
        limit: &mut Limit,
        waiting: &Waiting<'_>,
        gave_back: bool,
    ) -> Result<Ticket, Error> {
        let claim = Arc::new(Claim::new(self.terms.clone(), &self.holding(kept))?);
        let _cancel = CancelOnDrop { broker: &self.broker, key, claim: &claim };
        let left =
            |limit: &Limit, decided: bool| limit.attempts_left(|| !decided && self.broker.cluster().expects_leader());
        let (mut pause, mut crowded_pause) = (FIRST_PAUSE, FIRST_CROWDED_PAUSE);
        // A grant that this call gave back may still hold the lock.
        let mut may_be_own = gave_back;
        let lease = check_lease(self.lease_or_default())?;
        let mut last: Option<Error> = None;
        // A server has answered the last attempt.
        let mut decided = false;
        loop {
            if left(limit, decided).is_zero() {
                return Err(self.timed_out(kept.len(), last).during("acquire", key, None, Duration::ZERO));
            }
            let mut wait = if self.once { Duration::ZERO } else { limit.wait_left().min(ENDLESS) };
            if let Some(left) = self.terms.period_left() {
                wait = wait.min(left);
            }
            waiting.attempt_begins(key);
            let (began, attempts) = (Instant::now(), claim.attempts());
            let (min_work, latest) = (Duration::ZERO, limit.of_attempt());
            let patience = self.broker.cluster().patience.limit().min(limit.wait_left());
            let mut attempt =
                Attempt { key, wait, latest, patience, lease, min_work, claim: Some(&claim), session: None };
            let mut err = match self.broker.acquire_once(&mut attempt).await {
                Ok(ticket) => return Ok(ticket),
                Err(err) => err,
            };
            if err.is(ErrorKind::Paused) && self.terms.period.is_some() {
                return Err(err);
            }
            self.end_wait_at_next_tick(limit);
            let (held, crowded, claimed) = (err.is(ErrorKind::Held), err.crowded, claim.attempts() > attempts);
            decided = held || err.is(ErrorKind::Busy) || err.recent_conflict;
            // Nobody renews the grant of a lost attempt, so it can't last longer than one lease.
            let outlasted = err.queued.as_secs() >= lease.into();
            may_be_own &= !outlasted;
            if held && (may_be_own || claim.may_hold() && !outlasted) {
                let why = "the key is locked, possibly by an earlier attempt of this call whose answer was lost";
                err = Error::new(ErrorKind::Timeout, why).during("acquire", key, None, began.elapsed());
            }
            match err.kind() {
                ErrorKind::Timeout if held && (self.once || self.terms.is_period_over()) => return Err(err),
                ErrorKind::Timeout if held && began.elapsed() >= wait.min(TURN) => {
                    last = Some(err);
                    continue;
                }
                ErrorKind::Timeout | ErrorKind::Busy | ErrorKind::Indeterminate | ErrorKind::InsufficientLease => {}
                _ if err.recent_conflict => {}
                _ => return Err(err),
            }
            waiting.attempt_failed(&err);
            last = Some(err);
            let jitter = |pause: Duration| pause.mul_f64(0.5 + fastrand::f64() / 2.0).min(left(limit, decided));
            if crowded {
                let _away = self.broker.leave_if_idle();
                self.pause(jitter(crowded_pause), None).await;
                crowded_pause = (2 * crowded_pause).min(LONGEST_CROWDED_PAUSE);
            } else {
                self.pause(jitter(pause), attempt.session.as_deref().filter(|_| claimed)).await;
                pause = (2 * pause).min(LONGEST_PAUSE);
            }
        }
    }

    /// Returns the error for a wait that ends after `acquired` keys. `last` is the error of the next key's last attempt.
    fn timed_out(&self, acquired: usize, last: Option<Error>) -> Error {
        let too_short = || {
            let keys = self.keys.len();
            let why = format!("the wait was too short for {keys} keys, and ended after {acquired} of them");
            Error::new(ErrorKind::Timeout, why + "; use a longer wait")
        };
        match last {
            None if acquired > 0 => too_short(),
            None => Error::new(ErrorKind::Timeout, "no time was left for this key"),
            Some(err) if err.kind() == ErrorKind::Timeout || err.recent_conflict => err,
            Some(err) if acquired > 0 && err.why() == GRANTED_LATE => too_short().because(err.kind()),
            Some(err) => Error::new(ErrorKind::Timeout, err.why().to_owned()).because(err.kind()),
        }
    }

    /// Limits the wait of a job with a schedule, once a server has named the next tick.
    fn end_wait_at_next_tick(&self, limit: &mut Limit) {
        let has_schedule = self.terms.period.as_ref().is_some_and(|period| period.timing.schedule.is_some());
        if has_schedule && let Some(left) = self.terms.period_left() {
            *limit = limit.shortened_to(left);
        }
    }

    /// Waits between two attempts. A claim that was sent on a session goes to the next one at once,
    /// because a new leader waits only briefly for the queue to return.
    async fn pause(&self, time: Duration, sent_on: Option<&Session>) {
        let cluster = self.broker.cluster();
        match sent_on {
            Some(session) => drop(timeout(time, cluster.until_replaced(session)).await),
            None => drop(timeout(time, cluster.until_closing()).await),
        }
    }

    /// How long before the end of a lease the work is dropped.
    fn margin(&self) -> Duration {
        self.lease_or_default() / 20
    }

    /// Waits until the lease of a lock is about to end.
    async fn first_lost(&self, kept: &[Kept]) -> Error {
        let margin = self.margin();
        let (at, ()) = first_of(kept.iter().map(|kept| kept.ticket.ending(margin)).collect()).await;
        self.lost(&kept[at])
    }

    fn lost(&self, kept: &Kept) -> Error {
        let lock = &kept.ticket;
        let closed = self.broker.cluster().problem().filter(|problem| problem.is(ErrorKind::Closed));
        let err = match (lock.stated_end(), closed) {
            (Some(cause), _) => Error::ended(ErrorKind::Lost, cause),
            (None, Some(closed)) => closed,
            (None, None) if lock.was_ended_early() => Error::new(ErrorKind::Lost, ENDED_EARLY),
            (None, None) => Error::new(ErrorKind::Lost, self.why_unrenewed(kept.renewals.why_lost())),
        };
        err.during("hold", lock.shared_key(), None, Duration::ZERO)
    }

    /// Returns only text: to callers, the kinds of these reasons mean that no work was done.
    fn why_unrenewed(&self, loss: Loss) -> String {
        let mut parts = vec!["the lease was not renewed in time".to_owned()];
        parts.extend(loss.describe());
        let is_pause = matches!(loss.reason, Reason::Stalled); // it also breaks the connections
        if !is_pause && let Err(err) = self.broker.ready() {
            parts.push(err.why().to_owned());
        }
        parts.join(": ")
    }

    /// Releases all locks at once. Fails if the server says that one was lost, or confirms no cooldown or record.
    async fn release(&self, kept: Vec<Kept>) -> Result<(), Error> {
        let connected = self.broker.cluster().takes_changes();
        let mut releases = JoinSet::new();
        for Kept { ticket, renewals } in kept {
            drop(renewals);
            let cooling = ticket.ending.has_cooldown();
            let recording = self.terms.needs_record()
                && matches!(ticket.ending, Action::Release { outcome: Outcome::Succeeded, .. });
            if ticket.release_with_left.is_some() || !connected && !cooling && !recording {
                ticket.release_later(LATER_TIME);
                continue;
            }
            let broker = self.broker.clone();
            // If the call is dropped, this task ends a moment later, and `close` must not miss its release.
            let awaited = (broker.work_in_background(), broker.await_confirmation(ticket.shared_key(), &ticket.ending));
            releases.spawn(async move {
                let (key, ending, later_time) = (ticket.shared_key().clone(), ticket.ending.clone(), ticket.later_time);
                let _awaited = awaited;
                let err = ticket.end_grant(if recording { RECORD_TIME } else { RELEASE_TIME }).await.err()?;
                let failed = |kind, why: String| Error::new(kind, why).during("hold", &key, None, Duration::ZERO);
                if err.kind() == ErrorKind::NoCooldown {
                    return Some(err);
                } else if err.kind() != ErrorKind::NotCurrent {
                    broker.release_later(key.clone(), ending, later_time);
                } else if let Some(cause) = err.end_cause() {
                    return Some(Error::ended(ErrorKind::Lost, cause).during("hold", &key, None, Duration::ZERO));
                } else if !err.is(ErrorKind::Indeterminate) {
                    return Some(failed(ErrorKind::Lost, ENDED_EARLY.into()));
                }
                let unconfirmed = |kind| failed(kind, err.why().into());
                match (recording, cooling) {
                    (true, true) => Some(unconfirmed(ErrorKind::NotRecorded).because(ErrorKind::NoCooldown)),
                    (true, false) => Some(unconfirmed(ErrorKind::NotRecorded)),
                    (false, _) => cooling.then(|| unconfirmed(ErrorKind::NoCooldown)),
                }
            });
        }
        let errors = releases.join_all().await.into_iter().flatten();
        errors.max_by_key(|err| err.is(ErrorKind::Lost)).map_or(Ok(()), Err)
    }
}

/// Logs a run that a pause has skipped, because callers may ignore `Held`.
fn log_pause(err: &Error, terms: &Terms) {
    if err.is(ErrorKind::Paused) && !terms.for_scheduler {
        tracing::warn!(reason = %err, "job skipped");
    }
}

/// Frees what a claim may hold when its hold gives up or is dropped. It must outlive the attempts, so
/// that none follows the cancel.
struct CancelOnDrop<'a> {
    broker: &'a TicketBroker,
    key: &'a Arc<str>,
    claim: &'a Arc<Claim>,
}

impl Drop for CancelOnDrop<'_> {
    fn drop(&mut self) {
        if self.claim.may_hold() {
            self.broker.release_later(self.key.clone(), Action::Cancel(self.claim.clone()), LATER_TIME);
        }
    }
}

impl fmt::Debug for Hold {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Hold").field("keys", &self.keys).finish_non_exhaustive()
    }
}
