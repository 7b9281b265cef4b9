#![doc = include_str!("../README.md")]
#![forbid(unsafe_code)]
#![warn(missing_docs, missing_debug_implementations, clippy::missing_errors_doc, clippy::missing_panics_doc)]

mod acquire;
mod addresses;
mod backlog;
mod blocker;
mod broker;
mod builder;
mod calendar;
mod claim;
mod client_file;
mod clock;
mod cluster;
mod config;
mod connect;
mod credentials;
mod cutoff;
mod election;
mod encode;
mod error;
#[cfg(any(feature = "postgres", feature = "mysql", feature = "sqlite"))]
pub mod fence;
mod hold;
mod holders;
mod identity;
mod input;
mod intervention;
mod job;
mod kept;
mod key;
mod limit;
mod lock;
mod log;
mod loss;
mod maximum;
mod observe;
mod parent;
mod patience;
mod period;
mod places;
mod release;
mod requests;
mod scheduler;
mod session;
mod skip;
mod source;
mod successes;
mod terms;
pub mod testing;
mod ticket;
mod tls;
mod trace;
mod unanswered;
mod waiting;
mod warning;
mod wire;
mod work_end;

pub use blocker::Blocker;
pub use broker::TicketBroker;
pub use builder::Builder;
pub use config::TlsMode;
pub use error::{Error, ErrorKind};
pub use hold::Hold;
pub use holders::{Holder, Holders};
pub use intervention::{Pause, Stop};
pub use job::Job;
pub use key::key_for;
pub use lock::{Domain, Lock, Token};
pub use observe::Observer;
pub use skip::Skip;
pub use ticket::Ticket;
pub use warning::{Warning, WarningKind};

#[cfg(test)]
mod tests;

/// Compiles the programs of the guide.
#[cfg(doctest)]
#[doc = include_str!("../../../docs/libraries/rust-library.md")]
struct Guide;
