//! Uses the whole public API of commit 35354a9. If this file no longer compiles, programs of users don't
//! either. Never edit it: change the library instead.
#![allow(dead_code, deprecated, clippy::all)]

use std::fmt::{Debug, Display};
use std::hash::Hash;
use std::num::ParseIntError;
use std::ops::Deref;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::str::FromStr;
use std::time::Duration;

use ticketing::{Builder, Domain, Error, ErrorKind, Hold, Lock, Ticket, TicketBroker, TlsMode, Token};

macro_rules! implements {
    ($type:ty: $($bounds:tt)+) => {
        const _: () = {
            const fn check<T: Debug + Send + Sync + Unpin + 'static + $($bounds)+>() {}
            check::<$type>()
        };
    };
}

implements!(Builder: Default);
implements!(Domain: Copy + Eq + Hash + UnwindSafe + RefUnwindSafe);
implements!(Error: Clone + std::error::Error + UnwindSafe + RefUnwindSafe);
implements!(ErrorKind: Copy + Eq + Hash + Display + UnwindSafe + RefUnwindSafe);
implements!(Hold: Sized);
implements!(Lock: Clone);
implements!(Ticket: Deref<Target = Lock>);
implements!(TicketBroker: Clone);
implements!(TlsMode: Clone + Default + Eq + UnwindSafe + RefUnwindSafe);
implements!(Token: Copy + Ord + Hash + Display + FromStr<Err = ParseIntError> + UnwindSafe + RefUnwindSafe);

const TIME: Duration = Duration::from_secs(1);
const DOMAINS: [Domain; 2] = [Domain::Cluster, Domain::SingleProcess];
const KINDS: [ErrorKind; 14] = [
    ErrorKind::Timeout,
    ErrorKind::Busy,
    ErrorKind::ClientCapacity,
    ErrorKind::Indeterminate,
    ErrorKind::Lost,
    ErrorKind::UnsupportedDuration,
    ErrorKind::InsufficientLease,
    ErrorKind::InvalidKey,
    ErrorKind::AuthenticationFailed,
    ErrorKind::NotConnected,
    ErrorKind::Closed,
    ErrorKind::NotCurrent,
    ErrorKind::Protocol,
    ErrorKind::Config,
];

/// Accepts a future that a task on any thread can await.
fn yields<T>(_: impl Future<Output = T> + Send) {}

fn builder(text: &str, path: &Path) -> Result<TicketBroker, Error> {
    let builder: Builder = TicketBroker::builder();
    builder
        .addrs([text])
        .addrs(vec![String::new()])
        .token(text)
        .token(String::new())
        .token_file(text)
        .token_file(path)
        .token_fn(|| std::fs::read("token"))
        .tls(TlsMode::Off)
        .tls(TlsMode::SystemRoots)
        .tls(TlsMode::Ca(PathBuf::new()))
        .tls(TlsMode::InsecureSkipVerify)
        .server_name(text)
        .server_name(String::new())
        .client_certificate(text, path)
        .name(text)
        .name(String::new())
        .max_pending(1usize)
        .connect()
}

fn broker(key: &str, token: Token) {
    let _: TicketBroker = TicketBroker::connect(vec![String::new()]);
    let broker = TicketBroker::connect([key]);
    let _: Result<(), Error> = broker.ready();
    yields::<bool>(broker.wait_ready(TIME));
    yields::<Result<Ticket, Error>>(broker.acquire(key, TIME, TIME, TIME));
    yields::<Result<(), Error>>(broker.renew(key, token, TIME));
    yields::<Result<(), Error>>(broker.release(key, token));
    yields::<Result<(), Error>>(broker.close());
}

async fn hold(broker: &TicketBroker, key: &str) {
    let hold: Hold = broker.hold([key]).lease(TIME).wait(TIME).try_once().on_waiting(|_: &str| {});
    yields::<Result<usize, Error>>(hold.run(|locks: Vec<Lock>| async move { locks.len() }));
    // The work may borrow, and need not be Send.
    let local = Rc::new(key);
    let _: Result<Rc<&str>, Error> = broker.hold(vec![String::new()]).run(|_| async move { local }).await;
}

fn tickets(one: Ticket, other: Ticket) {
    let lock: &Lock = &one;
    let _: (&str, Token, Domain, Duration) = (lock.key(), lock.token(), lock.domain(), lock.remaining());
    let _: (&str, Token, Domain, Duration) = (one.key(), one.token(), one.domain(), one.remaining());
    yields::<()>(lock.expired());
    yields::<Result<(), Error>>(one.renew(TIME));
    yields::<Result<(), Error>>(one.release());
    let _: (String, Token) = other.detach();
}

#[cfg(any(feature = "postgres", feature = "mysql", feature = "sqlite"))]
mod fence {
    use super::*;
    use sqlx::{Pool, Transaction};
    use ticketing::fence::{Dialect, Fence, FenceError};

    implements!(FenceError: std::error::Error + From<sqlx::Error>);
    #[cfg(feature = "postgres")]
    implements!(sqlx::Postgres: Dialect);
    #[cfg(feature = "mysql")]
    implements!(sqlx::MySql: Dialect);
    #[cfg(feature = "sqlite")]
    implements!(sqlx::Sqlite: Dialect);

    fn errors(cause: sqlx::Error) -> [FenceError; 4] {
        [FenceError::Stale, FenceError::Applied, FenceError::SingleProcess, FenceError::Database(cause)]
    }

    fn copy<DB: Dialect + Clone>(fence: &Fence<DB>) -> impl Debug + Send + Sync {
        Fence::clone(fence)
    }

    fn transactions<DB: Dialect>(pool: Pool<DB>, lock: &Lock) {
        let fence: Fence<DB> = Fence::new(pool).allow_single_process();
        yields::<sqlx::Result<()>>(fence.migrate());
        yields::<Result<Transaction<'static, DB>, FenceError>>(fence.begin_once(lock));
        yields::<Result<Transaction<'static, DB>, FenceError>>(fence.begin_one_of_many(lock));
    }
}

#[tokio::test]
async fn values_keep_their_meaning() {
    assert_eq!(Token::new(0), None);
    assert_eq!(Token::new(7).map(Token::get), Some(7u64));
    assert_eq!("7".parse::<Token>().unwrap().to_string(), "7");
    assert_eq!(TlsMode::default(), TlsMode::Off);
    for (i, kind) in KINDS.into_iter().enumerate() {
        assert_eq!(kind as usize, i);
    }
    let error: Error = Builder::default().connect().unwrap_err();
    assert_eq!((error.kind(), error.is(ErrorKind::Config), error.may_be_locked()), (ErrorKind::Config, true, false));
}
