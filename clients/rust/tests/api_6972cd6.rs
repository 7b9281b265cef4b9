//! Uses the public API that commit 6972cd6 added to that of `api_9031919.rs`. If this file no longer compiles,
//! programs of users don't either. Never edit it: change the library instead.
#![allow(dead_code, deprecated, clippy::all)]

use std::fmt::{Debug, Display};
use std::hash::Hash;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::time::{Duration, SystemTime};

use ticketing::testing::{self, Server};
use ticketing::{Builder, Error, ErrorKind, Hold, Job, Lock, Pause, Skip, Stop, TicketBroker, Warning, WarningKind};

macro_rules! implements {
    ($type:ty: $($bounds:tt)+) => {
        const _: () = {
            const fn check<T: Debug + Send + Sync + Unpin + 'static + $($bounds)+>() {}
            check::<$type>()
        };
    };
}

implements!(Stop: Clone + Eq + Display + UnwindSafe + RefUnwindSafe);
implements!(Pause: Clone + Eq + Display + UnwindSafe + RefUnwindSafe);
implements!(Skip: Clone + Display + UnwindSafe + RefUnwindSafe);
implements!(Warning: Clone + Display + UnwindSafe + RefUnwindSafe);
implements!(WarningKind: Copy + Eq + Hash + UnwindSafe + RefUnwindSafe);
implements!(Server: Clone);

const TIME: Duration = Duration::from_secs(1);
const KINDS: [ErrorKind; 4] = [ErrorKind::Schedule, ErrorKind::Interrupted, ErrorKind::Stopped, ErrorKind::Paused];
const WARNINGS: [WarningKind; 9] = [
    WarningKind::OtherPeriod,
    WarningKind::LaterPeriod,
    WarningKind::EarlyStart,
    WarningKind::OffSchedule,
    WarningKind::Conflict,
    WarningKind::CronTz,
    WarningKind::ShortOverdue,
    WarningKind::OverdueKept,
    WarningKind::IgnoredOption,
];

/// Accepts a future that a task on any thread can await.
fn yields<T>(_: impl Future<Output = T> + Send) {}

fn builder(builder: Builder, text: &str, path: &Path) -> Builder {
    builder.client_file(text).client_file(path).client_file(PathBuf::new()).trace_state_fn(|| Some(String::new()))
}

fn stops(hold: Hold, lock: &Lock) -> Hold {
    let _: Option<&Stop> = lock.stop_request();
    yields::<Stop>(lock.stopped());
    hold.stoppable(TIME)
}

async fn job(one: Job, other: Job, text: &str) {
    let job: Job = one.schedule(text).schedule(String::new()).late_after(TIME).again();
    let job: Job = job.warn_after(TIME).alert_after(2u32).on_warning(|_: &Warning| {}).interrupted_if(|| false);
    let work = |locks: Vec<Lock>| async move { Ok(locks.len()) };
    yields::<Result<Result<usize, String>, Error>>(job.run_keeping_output(work));
    // The work may borrow, and need not be Send. Its error needs only Display.
    let local = Rc::new(text);
    let _: Result<Result<(), Rc<&str>>, Error> = other.run_keeping_output(|_| async move { Err(local) }).await;
}

fn details(error: &Error, skip: Skip, stop: Stop, pause: Pause, warning: &Warning) {
    let _: (Option<&Skip>, Option<&Stop>, Option<&Pause>) = (error.skip(), error.stop(), error.pause());
    let _: (SystemTime, Option<SystemTime>) = (skip.until, skip.succeeded_at);
    let _: (String, Option<Warning>) = (skip.succeeded_by, skip.doubt);
    let _: (String, String) = (stop.by, stop.reason);
    let _: (SystemTime, String, String) = (pause.until, pause.by, pause.reason);
    let _: WarningKind = warning.kind();
}

fn test_server(key: &str, reason: &str) {
    let (_, server): (TicketBroker, Server) = testing::start();
    let _: TicketBroker = server.new_broker();
    let _: bool = server.is_held(key);
    let () = server.revoke(key);
    let () = server.stop(key, reason);
    let () = server.pause_job(key, TIME, reason);
    let () = server.resume_job(key);
    let () = server.reset_job(key);
}

#[cfg(any(feature = "postgres", feature = "mysql", feature = "sqlite"))]
mod fence {
    use sqlx::Transaction;
    use ticketing::Lock;
    use ticketing::fence::{Dialect, Fence, FenceError};

    fn checks<DB: Dialect>(fence: &Fence<DB>, tx: &mut Transaction<'_, DB>, lock: &Lock) {
        super::yields::<Result<(), FenceError>>(fence.check(tx, lock));
        super::yields::<Result<(), FenceError>>(fence.check_once(tx, lock));
    }
}

#[test]
fn values_keep_their_meaning() {
    for (i, kind) in KINDS.into_iter().enumerate() {
        assert_eq!(kind as usize, 28 + i);
    }
    for (i, kind) in WARNINGS.into_iter().enumerate() {
        assert_eq!(kind as usize, i);
    }
}
