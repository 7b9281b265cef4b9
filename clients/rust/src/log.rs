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
