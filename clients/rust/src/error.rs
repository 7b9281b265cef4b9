use std::{borrow::Cow, fmt, sync::Arc, time::Duration};

use crate::{Blocker, Pause, Skip, Stop};

pub(crate) const CROWDED: &str =
    "the server is crowded: it is at its connection limit (max_connections), and keeps the rest for holders";

/// The cause of an [`Error`]. One error can have several kinds, so test for a kind with [`Error::is`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum ErrorKind {
    /// The time limit was reached, so an acquire didn't get the lock. If nothing was sent, the error also has the kind
    /// `ClientCapacity`, `NotConnected` or `AuthenticationFailed`. A timeout doesn't show that another client has the
    /// lock, so test for `Held` before you skip any work.
    Timeout,
    /// The server rejected the acquire, because a limit is reached or the server is stopping. Try
    /// again later.
    Busy,
    /// Too many requests of this broker were pending for the entire wait, or more than an overloaded server could have
    /// answered in time. Nothing was sent.
    ClientCapacity,
    /// The request may have been sent, but its result is unknown. After an acquire, the key may
    /// stay locked until the lease expires: don't enter the critical section. After a release, the
    /// lock may or may not be released.
    Indeterminate,
    /// [`Hold::run`](crate::Hold::run) lost a lock before the work was done, for example because its lease couldn't be
    /// renewed in time, or it reached its maximum. Another client may have held the lock and worked at the same time.
    Lost,
    /// A duration is out of range. Nothing was sent.
    UnsupportedDuration,
    /// Too little of the lease was left for the work, or the work is longer than the lease.
    InsufficientLease,
    /// A key must be 1 to 128 bytes long, without spaces and line breaks. Nothing was sent.
    /// [`key_for`](crate::key_for) turns any name into a key.
    InvalidKey,
    /// Every server rejects the client token. Nothing was sent.
    AuthenticationFailed,
    /// The broker isn't connected to a server that can grant locks. Nothing was sent.
    NotConnected,
    /// The broker is closed. Nothing was sent.
    Closed,
    /// The fencing token no longer holds the lock, because the lock was already released, its lease expired, or the
    /// server has lost its data. If an earlier attempt of the same release may have released the lock, the error also
    /// has the kind `Indeterminate`, so test for `NotCurrent` first.
    NotCurrent,
    /// The server violated the protocol.
    Protocol,
    /// The configuration is invalid. If the error also has the kind `NotConnected`, the configuration works with none
    /// of the servers, for example because of a wrong CA certificate, or its addresses lead to two different clusters.
    /// Nothing was sent, and the broker keeps trying to connect.
    Config,
    /// A server answered that the lock didn't become free within the wait. `Held` and `Done` are the only errors after
    /// which a program can safely leave its job to another process. Test for this kind with [`Error::is`], because the
    /// error's [`kind`](Error::kind) is `Timeout`. [`Error::blocker`] says who holds the lock, and for how long.
    Held,
    /// [`Hold::run`](crate::Hold::run) was called inside the work of a holder of the same lock, so it
    /// would wait for its own caller. Nothing was sent.
    Nested,
    /// The server can't provide an option or a call. An admin may have to finish its upgrade, or it may keep its locks
    /// in memory, which rules out schedules and periods. The request had no effect.
    Unsupported,
    /// The work of [`Hold::run_with_cooldown`](crate::Hold::run_with_cooldown) succeeded, but no server
    /// confirmed the cooldown, or the success arrived too late to start one. The job may run again elsewhere.
    NoCooldown,
    /// The namespace of the key doesn't allow this client token. The request had no effect.
    Denied,
    /// The namespace of the key has reached its limit of locks or waiters. The lock was not acquired.
    OverQuota,
    /// The job has already succeeded for this scheduled time or `once_per` period, usually on another host, so you can
    /// skip it. [`Error::skip`] says whether the skip may be a mistake.
    Done,
    /// The job's next scheduled time or `once_per` period began while the call was waiting for the lock. Your work
    /// didn't run, and no other host is known to have succeeded in its place.
    PeriodOver,
    /// The work of a [`Job`](crate::Job) succeeded, but no server confirmed that it recorded the success. The job may
    /// run again, or be reported as overdue.
    NotRecorded,
    /// The server has recorded a different time zone for the job, the zone is unknown, or a schedule's zone has no name
    /// such as `Europe/Berlin`.
    Zone,
    /// This host's clock differs from the server's by more than 5 minutes, the run is scheduled more than 5 minutes in
    /// the future, or the server has recorded a future time for the job.
    Clock,
    /// The server has reached its limit of jobs, and can't record a new one.
    JobsFull,
    /// An option of a hold is out of range, or conflicts with another. The request had no effect.
    InvalidOptions,
    /// No server answers an [`Observer`](crate::Observer). The holders may have changed.
    CutOff,
    /// The schedule is invalid, or the server doesn't know its time zone.
    Schedule,
    /// The work of a [`Job`](crate::Job) returned `Ok` after it was told to stop, so it may be incomplete. The run
    /// doesn't count as a success, so another host can repeat it and no cooldown starts.
    Interrupted,
    /// An admin has asked the work to stop, so the run doesn't count as a success. [`Error::stop`] says who asked, and
    /// why. The locks stayed held until the work's future had ended.
    Stopped,
    /// An admin has paused the job. [`Error::pause`] says who paused it, why and until when. Test for this kind with
    /// [`Error::is`], because the error is also `Held`, and its [`kind`](Error::kind) is `Timeout`.
    Paused,
    /// The server has lost its data, for example in a restore from a backup, and no longer knows about the lock.
    /// Another client may have held it at the same time. Test for this kind with [`Error::is`], because the error's
    /// [`kind`](Error::kind) is `NotCurrent` or `Lost`.
    DataLost,
    /// `ticketing run` had to stop a run for the same scheduled time or period, which must not be repeated without
    /// [`again`](crate::Job::again). For example, its work may still be running. Your work didn't run.
    NoTakeover,
    /// An admin removed the request from the lock's queue. Your work didn't run.
    /// [`acquire`](crate::TicketBroker::acquire) reports `Busy` instead.
    Dropped,
}

impl fmt::Display for ErrorKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Timeout => "timeout",
            Self::Busy => "server busy",
            Self::ClientCapacity => "too many pending requests",
            Self::Indeterminate => "outcome unknown",
            Self::Lost => "lock lost",
            Self::UnsupportedDuration => "unsupported duration",
            Self::InsufficientLease => "insufficient lease",
            Self::InvalidKey => "invalid key",
            Self::AuthenticationFailed => "authentication failed",
            Self::NotConnected => "not connected",
            Self::Closed => "broker closed",
            Self::NotCurrent => "token not current",
            Self::Protocol => "protocol error",
            Self::Config => "invalid configuration",
            Self::Held => "another client holds the lock",
            Self::Nested => "the caller already holds this lock",
            Self::Unsupported => "not supported by the server",
            Self::NoCooldown => "the work succeeded, but its cooldown is not confirmed",
            Self::Denied => "denied",
            Self::OverQuota => "over quota",
            Self::Done => "the job has already succeeded in this period",
            Self::PeriodOver => "the period ended, and no success of the job is known",
            Self::NotRecorded => "the work succeeded, but its record is not confirmed",
            Self::Zone => "wrong time zone",
            Self::Clock => "wrong clock",
            Self::JobsFull => "too many jobs",
            Self::InvalidOptions => "invalid options",
            Self::CutOff => "the holders are unknown",
            Self::Schedule => "schedule rejected",
            Self::Interrupted => "the work was interrupted, so the run is not a success",
            Self::Stopped => "stopped by an operator",
            Self::Paused => "the job is paused",
            Self::DataLost => "the server has lost its data",
            Self::NoTakeover => "no takeover",
            Self::Dropped => "dropped",
        })
    }
}

/// An error of this crate. Its text names the operation, the key, the node and the duration. It
/// never contains the client token.
#[derive(Clone)]
pub struct Error {
    kind: ErrorKind,
    cause: Option<ErrorKind>,
    why: Cow<'static, str>,
    call: Option<Call>,
    /// With `Held`: how long the request was on the server.
    pub(crate) queued: Duration,
    /// With `Busy`, or as the end of an idle session: the server needs its last connections for holders.
    pub(crate) crowded: bool,
    /// The server doesn't fit the settings, so another connection to it would fail too.
    pub(crate) mismatch: bool,
    /// Two clusters have served only briefly, so a call that has time left waits for that to end.
    pub(crate) recent_conflict: bool,
    details: Option<Box<Details>>,
}

/// Why a lock has ended. A server gives all causes but the maximum.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum EndCause {
    DataLost,
    Forced,
    GracePeriod,
    Maximum { length: Duration, held_for: Duration },
}

impl EndCause {
    pub fn from_code(code: &str) -> Option<Self> {
        match code {
            "lost" => Some(Self::DataLost),
            "forced" => Some(Self::Forced),
            "grace_period" => Some(Self::GracePeriod),
            _ => None,
        }
    }
}

/// What a server has said about a lock or a job.
#[derive(Clone)]
enum Details {
    Skip(Skip),
    Stop(Stop),
    Pause(Pause),
    Blocker(Blocker),
    Cooldown,
    Ended(EndCause),
}

/// What the caller asked for.
#[derive(Clone, Debug)]
struct Call {
    operation: &'static str,
    key: Arc<str>,
    node: Option<Arc<str>>,
    took: Duration,
}

impl Error {
    pub(crate) fn new(kind: ErrorKind, why: impl Into<Cow<'static, str>>) -> Self {
        Self {
            kind,
            cause: None,
            why: why.into(),
            call: None,
            queued: Duration::ZERO,
            crowded: false,
            mismatch: false,
            recent_conflict: false,
            details: None,
        }
    }

    pub(crate) fn closed() -> Self {
        Self::new(ErrorKind::Closed, "")
    }

    /// A `T`, with the holder that it names.
    pub(crate) fn held(queued: Duration, blocker: Option<Blocker>) -> Self {
        let details = blocker.map(|blocker| Box::new(Details::Blocker(blocker)));
        Self { queued, details, ..Self::new(ErrorKind::Timeout, "").because(ErrorKind::Held) }
    }

    /// A `T` with the rest of the key's cooldown.
    pub(crate) fn cooling_down(queued: Duration, rest: Duration) -> Self {
        let why = format!("the key is cooling down for another {rest:?}").into();
        Self { why, details: Some(Box::new(Details::Cooldown)), ..Self::held(queued, None) }
    }

    /// A `T` that names a pause.
    pub(crate) fn paused(queued: Duration, pause: Pause) -> Self {
        let why = pause.to_string().into();
        Self { why, details: Some(Box::new(Details::Pause(pause))), ..Self::held(queued, None) }
    }

    pub(crate) fn stopped(key: &Arc<str>, stop: Stop) -> Self {
        let err = Self::new(ErrorKind::Stopped, stop.to_string()).during("hold", key, None, Duration::ZERO);
        Self { details: Some(Box::new(Details::Stop(stop))), ..err }
    }

    /// The end of a lock whose cause is known.
    pub(crate) fn ended(kind: ErrorKind, cause: EndCause) -> Self {
        let err = match cause {
            EndCause::DataLost => {
                let why = "it was restored, recovered, replaced or emptied; another client may have held the lock too";
                Self::new(kind, why).because(ErrorKind::DataLost)
            }
            EndCause::Forced => Self::new(kind, "an admin released the lock"),
            EndCause::GracePeriod => {
                Self::new(kind, "the server ended the lock because it began a grace period after a crash")
            }
            EndCause::Maximum { length, .. } => {
                Self::new(kind, format!("the work didn't end within its maximum of {length:?}"))
            }
        };
        Self { details: Some(Box::new(Details::Ended(cause))), ..err }
    }

    /// Returns why the lock has ended, if that is known.
    pub(crate) fn end_cause(&self) -> Option<EndCause> {
        match self.details.as_deref()? {
            Details::Ended(cause) => Some(*cause),
            _ => None,
        }
    }

    /// A `B` with this code and message.
    pub(crate) fn busy(code: &str, message: &str) -> Self {
        match code {
            "" => Self::new(ErrorKind::Busy, "try again later"),
            "crowded" => Self { crowded: true, ..Self::new(ErrorKind::Busy, CROWDED) },
            _ if message.is_empty() => Self::new(ErrorKind::Busy, format!("reason {code:?}; try again later")),
            _ => Self::new(ErrorKind::Busy, format!("reason {code:?}: {message:?}")),
        }
    }

    /// The end of a session that a full server has closed as idle.
    pub(crate) fn closed_as_idle() -> Self {
        Self { crowded: true, ..Self::new(ErrorKind::NotConnected, CROWDED) }
    }

    /// An `F` with this code.
    pub(crate) fn failure(code: &str, message: &str) -> Self {
        let kind = match code {
            "level" | "unsupported" | "in_memory" => ErrorKind::Unsupported,
            "denied" => ErrorKind::Denied,
            "over_quota" => ErrorKind::OverQuota,
            "zone" => ErrorKind::Zone,
            "clock" => ErrorKind::Clock,
            "schedule" => ErrorKind::Schedule,
            "jobs_full" => ErrorKind::JobsFull,
            "no_takeover" => ErrorKind::NoTakeover,
            "dropped" => ErrorKind::Dropped,
            "invalid" => ErrorKind::InvalidOptions,
            _ => return Self::new(ErrorKind::Protocol, format!("{code:?}: {message:?}")),
        };
        Self::new(kind, message.replace(char::is_control, "?"))
    }

    /// Marks the end of a connection whose server doesn't fit the settings.
    pub(crate) fn mismatched(self) -> Self {
        Self { mismatch: true, ..self }
    }

    /// Puts another kind before the first one. The second one stays only as text.
    pub(crate) fn into_kind(self, kind: ErrorKind) -> Self {
        let why = match self.shown_cause() {
            Some(cause) if self.why.is_empty() => cause.to_string().into(),
            Some(cause) => format!("{cause}: {}", self.why).into(),
            None => self.why,
        };
        Self { kind, cause: Some(self.kind), why, ..self }
    }

    /// Adds a second kind: what lies behind the first one.
    pub(crate) fn because(mut self, cause: ErrorKind) -> Self {
        self.cause = Some(cause);
        self
    }

    /// Adds the call that failed, unless the error already names one.
    pub(crate) fn during(
        mut self,
        operation: &'static str,
        key: &Arc<str>,
        node: Option<Arc<str>>,
        took: Duration,
    ) -> Self {
        self.call.get_or_insert_with(|| Call { operation, key: key.clone(), node, took });
        self
    }

    /// Adds the details of a `D`.
    pub(crate) fn with_skip(self, skip: Skip) -> Self {
        Self { why: skip.to_string().into(), details: Some(Box::new(Details::Skip(skip))), ..self }
    }

    /// For an [`ErrorKind::Done`] error, returns the earlier success that made this run unnecessary.
    pub fn skip(&self) -> Option<&Skip> {
        match self.details.as_deref()? {
            Details::Skip(skip) => Some(skip),
            _ => None,
        }
    }

    /// For an [`ErrorKind::Stopped`] error, returns the admin's request to stop.
    pub fn stop(&self) -> Option<&Stop> {
        match self.details.as_deref()? {
            Details::Stop(stop) => Some(stop),
            _ => None,
        }
    }

    /// For an [`ErrorKind::Paused`] error, returns who paused the job, why and until when.
    pub fn pause(&self) -> Option<&Pause> {
        match self.details.as_deref()? {
            Details::Pause(pause) => Some(pause),
            _ => None,
        }
    }

    /// For an [`ErrorKind::Held`] or [`ErrorKind::PeriodOver`] error, returns who held the lock when the wait ended.
    /// There is none during a cooldown or a pause, or between two holders.
    /// [`acquire`](crate::TicketBroker::acquire) doesn't ask for it, because it uses the protocol's basic requests.
    pub fn blocker(&self) -> Option<&Blocker> {
        match self.details.as_deref()? {
            Details::Blocker(blocker) => Some(blocker),
            _ => None,
        }
    }

    /// Returns the key that the error is about. For a hold of several keys, that is the one that it was waiting for.
    pub fn key(&self) -> Option<&str> {
        self.call.as_ref().map(|call| &*call.key)
    }

    /// Returns the second kind, unless its text would name a holder that doesn't exist.
    fn shown_cause(&self) -> Option<ErrorKind> {
        let is_cooldown = matches!(self.details.as_deref(), Some(Details::Cooldown));
        self.cause.filter(|cause| !(is_cooldown && *cause == ErrorKind::Held))
    }

    pub(crate) fn why(&self) -> &str {
        &self.why
    }

    /// The kind of the error.
    pub fn kind(&self) -> ErrorKind {
        self.kind
    }

    /// Reports whether the error has this kind. An error can have several: a timeout also has the kind
    /// that says why nothing could be sent.
    pub fn is(&self, kind: ErrorKind) -> bool {
        self.kind == kind || self.cause == Some(kind) || kind == ErrorKind::Paused && self.pause().is_some()
    }

    /// Reports whether the key may still be locked, either because a failed acquire may have been granted or because a
    /// release failed. Whatever this returns, you don't hold the lock after a failed acquire. The key becomes free when
    /// the lease expires, at the latest.
    pub fn may_be_locked(&self) -> bool {
        let Some(call) = &self.call else {
            return false;
        };
        match self.kind {
            ErrorKind::Indeterminate => true,
            ErrorKind::InsufficientLease => call.node.is_some(), // else nothing was sent
            ErrorKind::NotCurrent | ErrorKind::Lost | ErrorKind::Nested | ErrorKind::Stopped => false,
            _ => !matches!(call.operation, "acquire" | "observe"),
        }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(call) = &self.call {
            write!(f, "{} {:?}", call.operation, call.key)?;
            if let Some(node) = &call.node {
                write!(f, " at {node}")?;
            }
            if !call.took.is_zero() {
                write!(f, " after {:.1?}", call.took)?;
            }
            f.write_str(": ")?;
        }
        if self.is(ErrorKind::Paused) {
            return write!(f, "{}: {}", ErrorKind::Paused, self.why); // its other kinds would name a holder
        }
        write!(f, "{}", self.kind)?;
        if let Some(cause) = self.shown_cause() {
            write!(f, ": {cause}")?;
        }
        if !self.why.is_empty() {
            write!(f, ": {}", self.why)?;
        }
        if let Some(blocker) = self.blocker() {
            write!(f, ": {blocker}")?;
        }
        Ok(())
    }
}

/// The same text, because a program whose `main` returns an error prints it like this.
impl fmt::Debug for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl std::error::Error for Error {}
