//! Warnings that must not be lost, because no error reaches the caller.

use std::{
    fmt::Display,
    io::{Write, stderr},
    sync::{Mutex, PoisonError},
    time::Duration,
};

use tokio::time::Instant;
use tracing::{dispatcher, subscriber::NoSubscriber};

/// The least time between two messages of a [`Repeated`] warning.
const REPEAT_PAUSE: Duration = Duration::from_secs(10);

/// A warning that can come in floods. It has how often it was due, and when it was last logged.
#[derive(Default)]
pub(crate) struct Repeated(Mutex<(u64, Option<Instant>)>);

impl Repeated {
    /// Logs like [`always`], with the count so far, unless it has just done so.
    pub fn warn(&self, message: &str, key: &str, reason: &dyn Display) {
        let mut state = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let (count, logged) = &mut *state;
        *count += 1;
        if logged.is_some_and(|logged| logged.elapsed() < REPEAT_PAUSE) {
            return;
        }
        *logged = Some(Instant::now());
        let reason = format!("{reason} ({count} so far)");
        drop(state);
        always(message, key, &reason);
    }
}

/// Logs a warning to `tracing`, or to standard error if the program has no subscriber.
pub(crate) fn always(message: &str, key: &str, reason: &dyn Display) {
    tracing::warn!(key, %reason, "{message}");
    if dispatcher::get_default(|current| current.is::<NoSubscriber>()) {
        print(message, key, reason);
    }
}

/// Logs a mistake in the program as an error. It also goes to standard error, because a subscriber may drop it.
pub(crate) fn mistake(message: &str, key: &str, reason: &dyn Display) {
    tracing::error!(key, %reason, "{message}");
    print(message, key, reason);
}

fn print(message: &str, key: &str, reason: &dyn Display) {
    drop(writeln!(stderr(), "ticketing: {message}: key {key:?}: {reason}")); // eprintln would panic on a closed pipe
}
