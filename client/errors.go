package client

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// Test for these errors with errors.Is. One error can match several of them. For example, a timeout also matches the
// reason why the request couldn't be sent.
var (
	// ErrTimeout means that the time limit was reached. Acquire and Hold did not acquire the
	// lock. If the request was never sent, the error also matches ErrClientCapacity,
	// ErrNotConnected or ErrAuthFailed. Release and Renew did not send their request in time.
	// A timeout doesn't show that another client has the lock: test for ErrHeld.
	ErrTimeout = errors.New("timeout")
	// ErrHeld means that a server answered that the lock didn't become free within the wait. ErrHeld and ErrDone are
	// the only errors after which a program can safely leave its job to another process. ErrHeld also matches
	// ErrTimeout. [HeldError] says who holds the lock, and for how long.
	ErrHeld = fmt.Errorf("%w: another client holds the lock", ErrTimeout)
	// ErrPaused means that an admin has paused the job. [PausedError] says who paused it, why and until when. ErrPaused
	// also matches ErrHeld, but never ErrDone.
	ErrPaused = error(pausedKind{})
	// ErrStopped means that an admin has asked the work under Hold to stop, and that the work didn't succeed. The lock
	// stayed held until the work returned. [StopError] says who asked, and why.
	ErrStopped = errors.New("stopped by an operator")
	// ErrDone means that the job has already succeeded for this scheduled time (HoldOptions.Schedule) or period
	// (OncePer), or for a later one. Hold didn't call work. [DoneError] says whether the skip may be a mistake.
	ErrDone = errors.New("the job has already succeeded in this period")
	// ErrPeriodOver means that the job's next scheduled time or OncePer period began while Hold was waiting for the
	// lock. Hold didn't call work, and another run may still be in progress. ErrPeriodOver also matches ErrTimeout, but
	// never ErrHeld.
	ErrPeriodOver = fmt.Errorf("%w: the period ended without a known success", ErrTimeout)
	// ErrNotRecorded means that work with HoldOptions.Schedule, OncePer or Overdue succeeded, but no server confirmed
	// that it recorded the success. Don't repeat the work. The broker keeps reporting it (see ReportTimeout), so
	// another process can run the job again only if that fails too.
	ErrNotRecorded = errors.New("the work succeeded, but no server confirmed the report, so the job may run again")
	// ErrInterrupted means that a job's work returned nil after its context had ended, so the work may be incomplete.
	// The run doesn't count as a success, so another host can repeat it and no cooldown starts. The error also matches
	// the context's error.
	ErrInterrupted = errors.New("the work was interrupted, so the run is not a success")
	// ErrSchedule means that HoldOptions.Schedule is invalid, or that the server doesn't know its time zone.
	ErrSchedule = errors.New("schedule rejected")
	// ErrZone means that the server has recorded a different time zone for the job, that TZ or CRON_TZ names an unknown
	// zone, or that a schedule's zone has no name such as Europe/Berlin.
	ErrZone = errors.New("wrong time zone")
	// ErrClock means that this host's clock differs from the server's by more than 5 minutes, that
	// HoldOptions.ScheduledAt is more than 5 minutes in the future, or that the server has recorded a future time for
	// the job.
	ErrClock = errors.New("wrong clock")
	// ErrJobsFull means that the server has reached its limit of jobs, and can't record a new one. Hold didn't call
	// work.
	ErrJobsFull = errors.New("too many jobs")
	// ErrNoTakeover means that "ticketing run" had to stop a run for the same scheduled time or period, which must not be
	// repeated without HoldOptions.Again. For example, its work may still be running. Hold didn't call work.
	ErrNoTakeover = errors.New("no takeover")
	// ErrDropped means that an admin removed the request of Hold from the lock's queue. Hold didn't call work, and
	// doesn't retry. [Broker.Acquire] returns ErrBusy instead.
	ErrDropped = errors.New("dropped")
	// ErrDenied means that the key's namespace doesn't allow the request for this client token.
	ErrDenied = errors.New("denied")
	// ErrOverQuota means that the key's namespace has reached its limit of locks or waiters. The lock
	// was not acquired, and Hold doesn't retry.
	ErrOverQuota = errors.New("over quota")
	// ErrCutOff means that Observe doesn't know the current holders. It keeps trying.
	ErrCutOff = errors.New("the holders are unknown")
	// ErrInvalidOptions means that an option is out of range, or conflicts with another. The request
	// had no effect.
	ErrInvalidOptions = errors.New("invalid options")
	// ErrNested means that Hold would have waited for a lock that its own caller holds, so it didn't acquire the lock.
	// That happens if ctx comes from a holder of the same lock, or if an enclosing "ticketing run" holds it.
	ErrNested = errors.New("the caller already holds this lock")
	// ErrBusy means that the server rejected the acquire, because a limit is reached or
	// the server is stopping. The lock was not acquired. Try again later.
	ErrBusy = errors.New("server busy")
	// ErrClientCapacity means that Config.MaxPending requests of this broker were pending for the entire wait, or more
	// than an overloaded server could have answered in time. Nothing was sent.
	ErrClientCapacity = errors.New("too many pending requests")
	// ErrCancelled means that the context ended and the request had no effect: it was not sent,
	// or the server confirmed the cancellation. The error also matches the context's error. If the call was waiting
	// for a held lock, [HeldError] names the holder.
	ErrCancelled = errors.New("cancelled")
	// ErrIndeterminate means that the request may have been sent, but its result is unknown. After an acquire, the key
	// may stay locked until the lease expires, and you must not enter the critical section. After a release, the lock
	// may or may not be released. If the error also matches ErrNotCurrent, you no longer hold the lock, but it is
	// unknown whether this release freed it or its lease expired.
	ErrIndeterminate = errors.New("outcome unknown")
	// ErrUnsupported means that the server can't handle the call. It may be too old, an admin may have to finish its
	// upgrade, or it may keep its locks in memory, which rules out Schedule and OncePer. Hold didn't call work. After a
	// release with this error, the lock is still held.
	ErrUnsupported = errors.New("not supported by the server")
	// ErrNoCooldown means that the work succeeded, but no server confirmed its cooldown, or that the success was
	// recorded only after the lease, when no cooldown can start. Don't repeat the work. Another process may get the
	// lock too early.
	ErrNoCooldown = errors.New("the work succeeded, but its cooldown is not confirmed")
	// ErrUnsupportedDuration means that a duration is out of range. Nothing was sent.
	ErrUnsupportedDuration = errors.New("unsupported duration")
	// ErrInsufficientLease means that minWork is longer than the lease (nothing was
	// sent), or that less than minWork was left of the lease when Acquire was about to
	// return (the lock is being released).
	ErrInsufficientLease = errors.New("insufficient lease")
	// ErrInvalidKey means that the key is empty, longer than 128 bytes, not UTF-8, or
	// contains a space or line break. Nothing was sent. [KeyFor] turns any name into a key.
	ErrInvalidKey = errors.New("invalid key")
	// ErrAuthFailed means that every server rejects the client token. Nothing was sent.
	ErrAuthFailed = errors.New("authentication failed")
	// ErrNotConnected means that the broker is not connected to a serving node. Nothing was sent.
	ErrNotConnected = errors.New("not connected")
	// ErrClosed means that the broker is closed or the ticket was detached. Nothing was sent.
	ErrClosed = errors.New("closed")
	// ErrLost means that Hold lost a lock before work returned. Another holder may have
	// worked at the same time.
	ErrLost = errors.New("lock lost")
	// ErrNotCurrent means that the fencing token no longer holds the lock, because the lock was already released or its
	// lease expired. If the answer to an earlier attempt of the same release was lost, that attempt may have released
	// the lock, and the error also matches ErrIndeterminate. So test for ErrNotCurrent first.
	ErrNotCurrent = errors.New("token not current")
	// ErrDataLost means that the server no longer knows about the lock, because it was restored from a backup, its disk
	// was rolled back, or it started without its data. No admin has released the lock, and another client may have held
	// it at the same time. The error also matches ErrNotCurrent, or ErrLost if it comes from Hold.
	ErrDataLost = errors.New("the server has lost its data")
	// ErrGracePeriod means that the server ended the lock because it began a grace period after a crash, in which it
	// renews no lock. No admin has released the lock, and its lease hadn't expired. The error also matches
	// ErrNotCurrent, or ErrLost if it comes from Hold.
	ErrGracePeriod = errors.New("the server ended the lock because it began a grace period after a crash")
	// ErrProtocol means that the server violated the protocol or closed the connection
	// with an error. It comes with ErrIndeterminate if the request may have been sent.
	ErrProtocol = errors.New("protocol error")
	// ErrConfig means that the configuration is invalid. From calls other than New and Connect, it means that the
	// configuration works with none of the servers, for example because of a wrong CA certificate or because they are
	// too old, or that the addresses lead to two different clusters. The error then also matches ErrNotConnected.
	// Nothing was sent, and the broker keeps trying to connect.
	ErrConfig = errors.New("invalid configuration")
)

// pausedKind is the type of ErrPaused. The text of ErrHeld would name a holder that doesn't exist.
type pausedKind struct{}

func (pausedKind) Error() string { return "the job is paused" }
func (pausedKind) Unwrap() error { return ErrHeld }

// fault is why a call failed. kind is the error that callers test for. cause is another such
// error, the context's error or the session's error, or nil. detail is more text, or "".
type fault struct {
	kind   error
	cause  error
	detail string
}

// replyFaults maps replies to the errors of their requests. The replies A, R and K are success.
var replyFaults = map[wire.Op]*fault{
	wire.OpTimeout:    {kind: ErrHeld},
	wire.OpBusy:       {kind: ErrBusy, detail: "try again later"},
	wire.OpNotCurrent: {kind: ErrNotCurrent, detail: "already released, or the lease expired"},
}

// maybeReleasedEarlier is the outcome of a release with the answer N, if an earlier attempt may
// have released the lock.
var maybeReleasedEarlier = &fault{kind: ErrNotCurrent, cause: ErrIndeterminate, detail: "released by an earlier attempt, or the lease expired"}

// codeKinds maps the code in F to an error. Other codes are ErrProtocol.
var codeKinds = map[string]error{
	wire.CodeLevel:       ErrUnsupported,
	wire.CodeUnsupported: ErrUnsupported,
	wire.CodeInMemory:    ErrUnsupported,
	wire.CodeInvalid:     ErrInvalidOptions,
	wire.CodeDenied:      ErrDenied,
	wire.CodeOverQuota:   ErrOverQuota,
	wire.CodeZone:        ErrZone,
	wire.CodeSchedule:    ErrSchedule,
	wire.CodeClock:       ErrClock,
	wire.CodeJobsFull:    ErrJobsFull,
	wire.CodeNoTakeover:  ErrNoTakeover,
	wire.CodeDropped:     ErrDropped,
	wire.CodeCrowded:     errCrowded,
}

// reasonKinds maps the reason in E to an error. Other reasons are not in the protocol.
var reasonKinds = map[wire.Reason]error{
	wire.BadOp:       ErrProtocol,
	wire.BadRequest:  ErrProtocol,
	wire.LineTooLong: ErrProtocol,
	wire.BadLease:    ErrProtocol,
	wire.BadKey:      ErrProtocol,
	wire.AuthFailed:  ErrAuthFailed,
	wire.NotActive:   errNotServing,
	wire.NoLeader:    errNotServing,
	wire.Idle:        errCrowded,
}

// Reasons for the end of a session that callers can't test for. The calls of the session get
// them as the cause of ErrIndeterminate.
var (
	errNotServing    = errors.New("the node is not serving")
	errMoved         = errors.New("the node is not the leader")
	errRetired       = errors.New("another node became the leader")
	errReplaced      = errors.New("replaced by a newer connection to the same node")
	errOtherIdentity = errors.New("the node doesn't belong to the cluster that this client follows")
	errTokenRemoved  = errors.New("the server no longer accepts the client token of this connection")
	errBrokerClosed  = errors.New("the broker was closed")
	errCrowded       = errors.New("the server is at its connection limit (max_connections), and keeps its last connections for holders")
	errStalled       = errors.New("the server does not accept data")
	errSilent        = errors.New("the server does not respond")
	errTooOld        = errors.New("the server is too old for this client; upgrade it")
)

// endedError is the error of a session that the server ended with E.
type endedError struct {
	kind   error
	detail string
}

func (e *endedError) Error() string { return e.kind.Error() + ": " + e.detail }
func (e *endedError) Unwrap() error { return e.kind }

// serverError returns the error for the reason in an E.
func serverError(reason string) *endedError {
	kind, known := reasonKinds[wire.Reason(reason)]
	if !known {
		kind = ErrProtocol
	}
	return &endedError{kind, fmt.Sprintf("the server closed the connection with error %q", reason)}
}

// callError is the error of one call, with the details for its text.
type callError struct {
	op      string // "acquire", "release", "renew"
	key     string
	params  string // requested durations; may be empty
	node    string // address of the node that last handled the call, or empty
	took    time.Duration
	queued  time.Duration // with ErrHeld: how much of took the request spent on the server
	fault   fault
	blocker wire.Blocker
}

func (e *callError) Error() string {
	var s strings.Builder
	fmt.Fprintf(&s, "%s %q", e.op, e.key)
	if e.params != "" {
		fmt.Fprintf(&s, " (%s)", e.params)
	}
	if e.node != "" {
		fmt.Fprintf(&s, " at %s", e.node)
	}
	if e.took > 0 {
		fmt.Fprintf(&s, " after %s", roundForDisplay(e.took))
	}
	fmt.Fprintf(&s, ": %s", e.fault.kind)
	parts := []any{e.fault.detail, e.fault.cause}
	if e.fault.kind == ErrTimeout {
		parts = []any{e.fault.cause, e.fault.detail} // the cause explains the timeout, so it comes first
	}
	for _, part := range parts {
		if part != nil && part != "" {
			fmt.Fprintf(&s, ": %s", part)
		}
	}
	if e.blocker.Count > 0 {
		if e.fault.kind != ErrHeld {
			s.WriteString(": the lock was still held")
		}
		fmt.Fprintf(&s, ": %s", e.blocker)
	}
	if e.fault.kind == ErrIndeterminate && e.op != "observe" {
		s.WriteString("; the key may stay locked until the lease expires")
	}
	return s.String()
}

// roundForDisplay rounds a duration for an error text.
func roundForDisplay(d time.Duration) time.Duration {
	if d < 10*time.Millisecond {
		return d.Round(10 * time.Microsecond)
	}
	return d.Round(time.Millisecond)
}

func (e *callError) Unwrap() []error {
	if e.fault.cause == nil {
		return []error{e.fault.kind}
	}
	return []error{e.fault.kind, e.fault.cause}
}
