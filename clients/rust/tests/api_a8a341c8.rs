//! Uses the public API that commit a8a341c8 added to that of `api_6972cd6.rs`. If this file no longer compiles,
//! programs of users don't either. Never edit it: change the library instead.
#![allow(dead_code, deprecated, clippy::all)]

use std::rc::Rc;
use std::time::SystemTime;

use ticketing::{ErrorKind, Job, Lock};

const KIND: ErrorKind = ErrorKind::DataLost;

fn tick(lock: &Lock) -> Option<SystemTime> {
    lock.tick()
}

fn for_a_scheduler(job: Job) -> impl Future<Output = Option<usize>> + Send + 'static {
    job.run_or_skip(|locks: Vec<Lock>| async move { Ok::<_, String>(locks.len()) })
}

async fn on_one_thread(job: Job, local: Rc<str>) -> Option<Rc<str>> {
    job.run_or_skip(|_| async move { Ok::<_, Rc<str>>(local) }).await
}

#[cfg(any(feature = "postgres", feature = "mysql", feature = "sqlite"))]
const REFUSAL: ticketing::fence::FenceError = ticketing::fence::FenceError::CheckedTwice;
