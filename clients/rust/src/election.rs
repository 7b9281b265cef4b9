//! Elections: a hold that is repeated until its function ends by itself, or the program shuts down.

use std::{
    pin::pin,
    sync::{
        OnceLock,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use tokio::time::sleep;

use crate::{
    Error, ErrorKind, Hold, Lock, Stop,
    wire::extension::{MAX_WARN_AFTER, Outcome},
};

/// The pause before a former leader becomes a candidate again.
const PAUSE: Duration = Duration::from_secs(1);

impl Hold {
    /// Runs `lead` in only one process at a time. The call waits as a standby, through any outage, and calls `lead`
    /// whenever it becomes the leader. The server alerts if a leader is lost and nobody takes over.
    ///
    /// The hold needs one key. It can have a [`note`](Self::note), a [`lease`](Self::lease) and a
    /// [`maximum`](Self::maximum), and it can be [`stoppable`](Self::stoppable).
    ///
    /// - When `lead` returns by itself, the lock is released, and the call returns that result.
    /// - When `shutdown` is ready, the call returns `Ok(Ok(None))`. A leader first signals [`Lock::stopped`], waits for
    ///   `lead` to return, ignores its result, and hands the lock over. **So `lead` must watch for that signal,**
    ///   unless `stoppable` lets the library drop it.
    /// - After an admin's stop or a lost lock, the call pauses for a second, and becomes a candidate again.
    ///
    /// As in [`run`](Self::run), a loss is logged and drops the future of `lead`, but not its tasks and threads. They
    /// learn of it from [`Lock::stopped`], and the pause lasts for the rest of the lease to give them time to end.
    ///
    /// # Errors
    ///
    /// - [`ErrorKind::Closed`]: the broker was closed, which has the same effect on `lead` as `shutdown`.
    /// - [`ErrorKind::InvalidOptions`]: the hold has several keys, slots, a minimum or a limited wait.
    /// - The errors of [`run`](Self::run) that waiting can't end, such as `AuthenticationFailed` and `Dropped`.
    ///
    /// # Cancellation safety
    ///
    /// If the future is dropped, `lead` is dropped too. Its tasks and threads may still run, so the lock stays held
    /// until its lease is about to end. If the program exits before that, the server counts the leader as lost. To hand
    /// over at once, use `shutdown`.
    pub async fn elect<T, E, F: Future<Output = Result<T, E>>>(
        mut self,
        shutdown: impl Future,
        mut lead: impl FnMut(Lock) -> F,
    ) -> Result<Result<Option<T>, E>, Error> {
        self.check_election()?;
        self.terms.is_election = true;
        self.terms.warn_after = MAX_WARN_AFTER; // so the server treats the job as a service
        let mut ending = pin!(async {
            tokio::select! { biased;
                _ = shutdown => Ok(()),
                () = self.broker.cluster().until_closing() => Err(Error::closed()),
            }
        });
        let ended = loop {
            let leadership = OnceLock::new();
            let has_returned = AtomicBool::new(false);
            let work = |locks: Vec<Lock>| {
                let lock = leadership.get_or_init(|| locks[0].clone());
                note_return(lead(lock.clone()), &has_returned)
            };
            let mut campaign = pin!(self.run_and_release(work, Result::is_err, Outcome::of, |_| None));
            let pause = tokio::select! { biased;
                ended = &mut ending => {
                    let Some(lock) = leadership.get() else { break ended };
                    lock.ask_to_stop(Stop::by_election("it is shutting down"));
                    match campaign.await {
                        Ok(returned) => return Ok(returned.map(Some)), // it had already returned by itself
                        Err(_) => break ended,
                    }
                }
                result = &mut campaign => match result {
                    Ok(returned) => return Ok(returned.map(Some)),
                    Err(err) if err.kind() == ErrorKind::Stopped => PAUSE,
                    Err(err) if err.kind() == ErrorKind::Lost => {
                        let dropped = leadership.get().filter(|_| !has_returned.load(Ordering::Relaxed));
                        dropped.map_or(PAUSE, |lock| lock.end().remaining().max(PAUSE))
                    }
                    Err(err) => return Err(err),
                },
            };
            tokio::select! { biased;
                ended = &mut ending => break ended,
                () = sleep(pause) => {}
            }
        };
        ended.map(|()| Ok(None))
    }

    fn check_election(&self) -> Result<(), Error> {
        if self.keys.len() != 1 || self.terms.slots.is_some() || self.terms.cools_down() || self.limits_wait() {
            let why = "an election needs one key, and can't have slots, shared, minimum, wait or try_once";
            return Err(Error::new(ErrorKind::InvalidOptions, why));
        }
        Ok(())
    }
}

/// Sets `has_returned` unless the future is dropped first.
async fn note_return<F: Future>(leading: F, has_returned: &AtomicBool) -> F::Output {
    let output = leading.await;
    has_returned.store(true, Ordering::Relaxed);
    output
}
