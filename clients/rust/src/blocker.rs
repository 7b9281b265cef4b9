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
    /// That client's [note](crate::Hold::note), which can be empty. Escape it before you display it.
    pub note: String,
    /// If the lock was reserved with `ticketing acquire --for`, how much of that time is left.
    pub reserved_for: Option<Duration>,
}

impl Blocker {
    pub(crate) fn from_reply(reply: &Frame<'_>) -> Option<Self> {
        (reply.count != 0).then(|| Self {
            holder: reply.held_by.into(),
            held_for: Duration::from_millis(reply.held_for),
            holder_count: reply.count,
            note: reply.note.into(),
            reserved_for: (reply.reserve != 0).then(|| Duration::from_millis(reply.reserve)),
        })
    }
}

impl fmt::Display for Blocker {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.holder.is_empty() {
            f.write_str("a client without a name")?;
        } else {
            write!(f, "{:?}", self.holder)?;
        }
        write!(f, " has held it for {}", rounded(self.held_for))?;
        if self.holder_count > 1 {
            write!(f, ", and is one of {} holders", self.holder_count)?;
        }
        if let Some(left) = self.reserved_for {
            write!(f, ", and has reserved it for another {}", rounded(left))?;
        }
        if !self.note.is_empty() {
            write!(f, " (note: {:?})", self.note)?;
        }
        Ok(())
    }
}

fn rounded(time: Duration) -> String {
    match time.as_secs() {
        0 => format!("{time:?}"),
        1..60 => format!("{time:.1?}"),
        seconds @ 60..3600 => format!("{}m{}s", seconds / 60, seconds % 60),
        seconds => format!("{}h{}m", seconds / 3600, seconds / 60 % 60),
    }
}
