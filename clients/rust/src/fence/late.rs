//! Warns of a check that may come too late. It isn't refused, because a program can be correct with one.

use std::{
    collections::BTreeSet,
    sync::{Mutex, PoisonError},
};

use crate::{Lock, log};

pub(super) const AFTER_USE: &str = "the transaction has already used a table (or can't read pg_locks to tell), \
    which an earlier holder may have changed since: check first, or use begin_once or begin_one_of_many";
pub(super) const IN_SAVEPOINT: &str =
    "the rollback of a nested transaction would undo the check: check in the outermost transaction";

/// A process warns once for each of this many keys, so that a busy program can't flood its log.
const MAX_KEYS: usize = 100;

static WARNED: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());

pub(super) fn warn(lock: &Lock, reason: &str) {
    let mut warned = WARNED.lock().unwrap_or_else(PoisonError::into_inner);
    if warned.len() == MAX_KEYS || warned.contains(lock.key()) {
        return;
    }
    warned.insert(lock.key().to_owned());
    drop(warned);
    log::always("a late check of the fence can lose an update", lock.key(), &reason);
}
