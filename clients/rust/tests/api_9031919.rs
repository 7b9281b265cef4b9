//! Uses the public API that commit 9031919 added to that of `api_35354a9.rs`. If this file no longer compiles,
//! programs of users don't either. Never edit it: change the library instead.
#![allow(dead_code, deprecated, clippy::all)]

use std::fmt::Debug;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::rc::Rc;
use std::time::{Duration, SystemTime};

use ticketing::{Builder, Error, ErrorKind, Hold, Holder, Holders, Job, Lock, Observer, Ticket, TicketBroker, Token};

macro_rules! implements {
    ($type:ty: $($bounds:tt)+) => {
        const _: () = {
            const fn check<T: Debug + Send + Sync + Unpin + 'static + $($bounds)+>() {}
            check::<$type>()
        };
    };
}

implements!(Holder: Clone + Eq + UnwindSafe + RefUnwindSafe);
implements!(Holders: Clone + Eq + UnwindSafe + RefUnwindSafe);
implements!(Job: Sized);
implements!(Observer: Sized);

const TIME: Duration = Duration::from_secs(1);
const KINDS: [ErrorKind; 14] = [
    ErrorKind::Held,
    ErrorKind::Nested,
    ErrorKind::Unsupported,
    ErrorKind::NoCooldown,
    ErrorKind::Denied,
    ErrorKind::OverQuota,
    ErrorKind::Done,
    ErrorKind::PeriodOver,
    ErrorKind::NotRecorded,
    ErrorKind::Zone,
    ErrorKind::Clock,
    ErrorKind::JobsFull,
    ErrorKind::InvalidOptions,
    ErrorKind::CutOff,
];

/// Accepts a future that a task on any thread can await.
fn yields<T>(_: impl Future<Output = T> + Send) {}

fn builder(builder: Builder) -> Builder {
    builder.trace_parent_fn(|| Some(String::new()))
}

fn cooldowns(broker: &TicketBroker, ticket: Ticket, key: &str, token: Token) {
    yields::<Result<(), Error>>(broker.release_with_cooldown(key, token, TIME));
    yields::<Result<(), Error>>(ticket.release_with_cooldown(TIME));
}

async fn hold(one: Hold, other: Hold, text: &str) {
    let hold: Hold = one.minimum(TIME).slots(2u32).shared().note(text).note(String::new());
    let work = |locks: Vec<Lock>| async move { Ok(locks[0].is_exclusive()) };
    yields::<Result<Result<bool, ()>, Error>>(hold.run_with_cooldown(TIME, work));
    // The work may borrow, and need not be Send. Its error may have any type.
    let local = Rc::new(text);
    let _: Result<Result<(), Rc<&str>>, Error> = other.run_with_cooldown(TIME, |_| async move { Err(local) }).await;
}

async fn job(one: Hold, other: Hold, text: &str) {
    let job: Job = one.job().once_per(TIME).scheduled_at(SystemTime::now()).zone(text).zone(String::new());
    let job: Job = job.overdue(TIME).cooldown(TIME);
    yields::<Result<Result<usize, ()>, Error>>(job.run(|locks: Vec<Lock>| async move { Ok(locks.len()) }));
    let local = Rc::new(text);
    let _: Result<Result<(), Rc<&str>>, Error> = other.job().run(|_| async move { Err(local) }).await;
}

fn observe(broker: &TicketBroker, key: &str, holders: Holders, holder: Holder) {
    let _: Observer = broker.observe(String::new());
    let mut observer: Observer = broker.observe(key);
    yields::<Result<Holders, Error>>(observer.next());
    let _: (u64, Vec<Holder>) = (holders.count, holders.oldest);
    let _: (Token, u32, String, String) = (holder.token, holder.slots, holder.name, holder.note);
}

#[cfg(any(feature = "postgres", feature = "mysql", feature = "sqlite"))]
mod fence {
    use ticketing::fence::{Dialect, Fence, FenceError};

    const ERROR: FenceError = FenceError::NotExclusive;

    fn options<DB: Dialect>(fence: Fence<DB>) -> Fence<DB> {
        fence.frozen_after(Some(super::TIME)).idle_timeout(super::TIME)
    }

    fn copy<DB: Dialect>(fence: &Fence<DB>) -> Fence<DB> {
        Fence::clone(fence)
    }
}

#[test]
fn values_keep_their_meaning() {
    for (i, kind) in KINDS.into_iter().enumerate() {
        assert_eq!(kind as usize, 14 + i);
    }
}
