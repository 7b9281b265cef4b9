//! The successes of jobs that no server has confirmed yet. `close` waits for them, because another host would repeat
//! such a job when its lease ends.

use std::sync::Arc;

use tokio::{
    sync::watch,
    time::{Instant, timeout_at},
};

use crate::log;

#[derive(Clone, Default)]
pub(crate) struct Successes(watch::Sender<Vec<Success>>);

#[derive(Clone, PartialEq)]
struct Success {
    key: Arc<str>,
    lease_end: Instant,
}

/// Keeps a success in the list until it is dropped.
pub(crate) struct Unconfirmed {
    list: Successes,
    success: Success,
}

impl Successes {
    pub fn add(&self, key: &Arc<str>, lease_end: Instant) -> Unconfirmed {
        let success = Success { key: key.clone(), lease_end };
        self.0.send_modify(|list| list.push(success.clone()));
        Unconfirmed { list: self.clone(), success }
    }

    pub fn is_any_awaited(&self) -> bool {
        self.last_awaited().is_some()
    }

    /// Returns the success whose lease ends last, unless it has already ended.
    fn last_awaited(&self) -> Option<Success> {
        let last = self.0.borrow().iter().max_by_key(|success| success.lease_end).cloned();
        last.filter(|last| last.lease_end > Instant::now())
    }

    /// Waits until each success is confirmed, or its lease has ended. Logs what it waits for.
    pub async fn settled(&self) {
        let mut changes = self.0.subscribe();
        while let Some(last) = self.last_awaited() {
            let left = last.lease_end - Instant::now();
            let why = format!("no server has confirmed it, and its lease lasts for another {left:.0?}");
            log::always("waiting to report the job's success", &last.key, &why);
            drop(timeout_at(last.lease_end, changes.wait_for(|list| !list.contains(&last))).await);
        }
    }
}

impl Drop for Unconfirmed {
    fn drop(&mut self) {
        self.list.0.send_modify(|list| {
            if let Some(at) = list.iter().position(|success| *success == self.success) {
                list.swap_remove(at);
            }
        });
    }
}
