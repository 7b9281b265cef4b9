//! Warnings that must not be lost, because no error reaches the caller.

use std::{
    fmt::Display,
    io::{Write, stderr},
};

use tracing::{dispatcher, subscriber::NoSubscriber};

/// Logs a warning to `tracing`, or to standard error if the program has no subscriber.
pub(crate) fn always(message: &str, key: &str, reason: &dyn Display) {
    tracing::warn!(key, %reason, "{message}");
    if dispatcher::get_default(|current| current.is::<NoSubscriber>()) {
        drop(writeln!(stderr(), "ticketing: {message}: key {key:?}: {reason}")); // eprintln would panic on a closed pipe
    }
}
