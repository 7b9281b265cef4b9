//! Lets a unit test run without a server, and revoke locks, stop work and pause jobs as an admin would.
//!
//! ```
//! use ticketing::ErrorKind;
//!
//! # #[tokio::main(flavor = "current_thread")]
//! # async fn main() {
//! let (broker, server) = ticketing::testing::start();
//! let import = async |_| {
//!     server.revoke("nightly-import");
//!     std::future::pending::<()>().await; // the work is dropped here
//! };
//! let err = broker.hold(["nightly-import"]).run(import).await.unwrap_err();
//! assert!(err.is(ErrorKind::Lost));
//! # }
//! ```
//!
//! The broker is the real one. It talks to a stand-in for the server in memory, so tokio's paused clock works too.
//! The stand-in has queues, leases, slots, cooldowns, minimums, observers and `once_per`. It doesn't parse
//! schedules: after a success, a job with a `schedule` is done until [`Server::reset_job`].

mod connection;
mod table;

use std::{
    fmt,
    sync::{Arc, Mutex, PoisonError, Weak},
    time::Duration,
};

use tokio::sync::watch;

use crate::{Lock, Stop, TicketBroker, broker::Broker, error::EndCause};
use table::{OPERATOR, Table};

/// Returns a broker and its own new server.
///
/// # Panics
///
/// Panics outside of a tokio runtime.
pub fn start() -> (TicketBroker, Server) {
    let addr = format!("test-server-{:016x}:5225", fastrand::u64(..));
    let server = Server { addr, table: watch::Sender::new(Table::new()), brokers: Arc::default() };
    (server.new_broker(), server)
}

/// An in-memory replacement for a lock server. Clones refer to the same server, which works for as long as it has a
/// broker. Its fencing tokens have [`Domain::Cluster`](crate::Domain::Cluster), so the fence accepts them.
#[derive(Clone)]
pub struct Server {
    /// It is never dialed. Brokers compare it to find out whether they share their locks.
    addr: String,
    table: watch::Sender<Table>,
    brokers: Arc<Mutex<Vec<Weak<Broker>>>>,
}

impl Server {
    /// Returns another broker, which can stand for a second process.
    ///
    /// # Panics
    ///
    /// Panics outside of a tokio runtime.
    pub fn new_broker(&self) -> TicketBroker {
        let table = self.table.clone();
        let dial = Arc::new(move |_: &str| Ok(connection::open(table.clone())));
        let broker = TicketBroker::builder().addrs([&self.addr]).dial(dial).connect().expect("the settings are valid");
        self.brokers.lock().unwrap_or_else(PoisonError::into_inner).push(Arc::downgrade(&broker.0));
        broker
    }

    /// Reports whether a client holds the lock.
    pub fn is_held(&self, key: &str) -> bool {
        self.table.borrow().is_held(key)
    }

    /// Takes a lock from all its holders, as an admin can, and the next waiter gets it. The holders notice at
    /// once: their [`Lock`] expires, and `hold` drops its work and fails with `Lost`.
    ///
    /// # Panics
    ///
    /// Panics if the lock is not held.
    #[track_caller]
    pub fn revoke(&self, key: &str) {
        let mut tokens = Vec::new();
        self.table.send_modify(|table| tokens = table.revoke(key));
        assert!(!tokens.is_empty(), "revoke {key:?}: the lock is not held");
        self.for_each_lock(&tokens, |lock| lock.finish_because(Some(EndCause::Forced)));
    }

    /// Asks all holders of a lock to stop. They notice at once: `hold` ends its work, releases the lock, and fails
    /// with `Stopped`.
    ///
    /// # Panics
    ///
    /// Panics if no [`stoppable`](crate::Hold::stoppable) hold has the lock.
    #[track_caller]
    pub fn stop(&self, key: &str, reason: &str) {
        let tokens = self.table.borrow().stoppable_tokens(key);
        assert!(!tokens.is_empty(), "stop {key:?}: no stoppable hold has the lock");
        self.for_each_lock(&tokens, |lock| lock.ask_to_stop(Stop { by: OPERATOR.into(), reason: reason.into() }));
    }

    /// Pauses a job for this time. Runs with a schedule or a period fail with `Paused`, and other calls wait.
    pub fn pause_job(&self, key: &str, time: Duration, reason: &str) {
        self.table.send_modify(|table| table.pause_job(key, time, reason));
    }

    /// Ends the pause of a job.
    ///
    /// # Panics
    ///
    /// Panics if the job is not paused.
    #[track_caller]
    pub fn resume_job(&self, key: &str) {
        let was_paused = self.table.send_if_modified(|table| table.resume_job(key));
        assert!(was_paused, "resume job {key:?}: the job is not paused");
    }

    fn for_each_lock(&self, tokens: &[u64], action: impl Fn(&Lock)) {
        let brokers = self.brokers.lock().unwrap_or_else(PoisonError::into_inner);
        for broker in brokers.iter().filter_map(Weak::upgrade).map(TicketBroker) {
            let held = broker.held();
            held.values().filter(|lock| tokens.contains(&lock.token().get())).for_each(&action);
        }
    }

    /// Lets a job with `schedule` or `once_per` run again, as if its next period had begun.
    ///
    /// # Panics
    ///
    /// Panics if the job has not succeeded.
    #[track_caller]
    pub fn reset_job(&self, key: &str) {
        let was_done = self.table.send_if_modified(|table| table.reset_job(key));
        assert!(was_done, "reset job {key:?}: the job has not succeeded");
    }
}

impl fmt::Debug for Server {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Server").finish_non_exhaustive()
    }
}
