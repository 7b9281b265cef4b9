//! Who held the lock when an acquire gave up.

use std::{fmt, time::Duration};

use crate::wire::extension::Frame;

/// Says who held a lock when the wait for it ended. See [`Error::blocker`](crate::Error::blocker).
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Blocker {
    /// The name of the client that has held the lock longest, which can be empty. If the holders differ in their slots,
    /// only those with the fewest count. Escape the name before you display it.
    pub holder: String,
    /// The time since that client acquired the lock, not counting the servers' outages.
    pub held_for: Duration,
    /// The number of holders. It is more than 1 only for a semaphore or a shared lock.
    pub holder_count: u64,
}

impl Blocker {
    pub(crate) fn from_reply(reply: &Frame<'_>) -> Option<Self> {
        let held_for = Duration::from_millis(reply.held_for);
        (reply.count != 0).then(|| Self { holder: reply.held_by.into(), held_for, holder_count: reply.count })
    }
}

impl fmt::Display for Blocker {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.holder.is_empty() {
            f.write_str("a client without a name")?;
        } else {
            write!(f, "{:?}", self.holder)?;
        }
        f.write_str(" has held it for ")?;
        match self.held_for.as_secs() {
            0 => write!(f, "{:?}", self.held_for)?,
            1..60 => write!(f, "{:.1?}", self.held_for)?,
            seconds @ 60..3600 => write!(f, "{}m{}s", seconds / 60, seconds % 60)?,
            seconds => write!(f, "{}h{}m", seconds / 3600, seconds / 60 % 60)?,
        }
        if self.holder_count > 1 {
            write!(f, ", and is one of {} holders", self.holder_count)?;
        }
        Ok(())
    }
}
