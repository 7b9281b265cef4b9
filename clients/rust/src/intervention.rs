//! What an operator can do to a job.

use std::{
    fmt,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use crate::wire::extension::Frame;

/// An admin's request to stop the work under a lock. See [`Error::stop`](crate::Error::stop) and
/// [`Lock::stopped`](crate::Lock::stopped). Escape its texts before you display them.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Stop {
    /// The admin who made the request, or "this program" if it comes from an [election](crate::Hold::elect).
    pub by: String,
    /// The reason that the admin gave.
    pub reason: String,
}

impl Stop {
    pub(crate) fn by_election(reason: &str) -> Self {
        Self { by: "this program".into(), reason: reason.into() }
    }

    pub(crate) fn from_reply(reply: &Frame<'_>) -> Option<Self> {
        (reply.stop != 0).then(|| Self { by: reply.by.into(), reason: reply.reason.into() })
    }
}

impl fmt::Display for Stop {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?} asked the holder to stop: {:?}", self.by, self.reason)
    }
}

/// Describes an admin's pause of a job. See [`Error::pause`](crate::Error::pause). Escape its texts before you display
/// them.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Pause {
    /// When the pause ends. An admin can end it earlier, or extend it.
    pub until: SystemTime,
    /// The admin who paused the job.
    pub by: String,
    /// The reason that the admin gave.
    pub reason: String,
}

impl Pause {
    pub(crate) fn from_reply(reply: &Frame<'_>) -> Option<Self> {
        let until = UNIX_EPOCH.checked_add(Duration::from_millis(reply.paused_until))?;
        (reply.paused_until != 0).then(|| Self { until, by: reply.by.into(), reason: reply.reason.into() })
    }
}

impl fmt::Display for Pause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let until = jiff::Timestamp::try_from(self.until).unwrap_or(jiff::Timestamp::MAX);
        write!(f, "{:?} paused it until {until:.0}: {:?}", self.by, self.reason)
    }
}
