// Package outcome defines how a request for a lock has ended, and how long it has waited. The history, the request counts and the
// metrics all use it, so that "failed try", "timeout" and "wait" mean the same in each of them.
package outcome

import (
	"time"

	"github.com/ticketing-io/ticketing/core/service"
)

// Kind is how a request has ended, in its client's terms.
type Kind uint8

// The kinds. Only FailedTry, Timeout and Rejected are failures.
const (
	Continued Kind = iota // it goes on at another node, which reports its end
	Granted
	FailedTry // the lock was taken, and the client didn't want to wait
	Timeout   // the client waited for as long as it was willing to
	Rejected  // by a limit or a rule, or because the server couldn't decide it
	Cancelled // by the client or an admin, or by the end of its connection
	Skipped   // its job had already succeeded, or was paused
	JobTry    // a job's try found the lock taken, as is expected on all hosts but one
	StoodBy   // a standby didn't have to take over
)

// Of returns the outcome of a request.
func Of(e *service.AcquireEvent) Kind {
	switch e.Result {
	case service.AcquireGranted, service.AcquireReclaimed:
		return Granted
	case service.AcquireRedirected, service.AcquireInterrupted:
		return Continued
	case service.AcquireBusy, service.AcquireRejected, service.AcquireExhausted, service.AcquireUnknown:
		return Rejected
	case service.AcquireSkipped, service.AcquirePaused:
		return Skipped
	}
	isTry := e.Result == service.AcquireTimedOut && e.Wait == 0
	switch {
	case isTry && e.Job:
		return JobTry
	case isTry:
		return FailedTry
	case e.StoodBy:
		return StoodBy
	case e.Result == service.AcquireTimedOut:
		return Timeout
	}
	return Cancelled
}

// IsTry reports whether a request found the lock taken and didn't want to wait, whether or not that was expected.
func (k Kind) IsTry() bool { return k == FailedTry || k == JobTry }

// HasWait reports whether a request with this outcome counts toward wait times. A standby never does, even if it gets the lock.
func (k Kind) HasWait(e *service.AcquireEvent) bool {
	return !e.StoodBy && (k == Granted || k == Timeout || k == Cancelled)
}

// Wait returns how long a call has waited for anything but the server's commits.
func Wait(e *service.AcquireEvent) time.Duration {
	const leastUnexplained = 100 * time.Millisecond // a client also reports the time in which it connected
	waited := e.Waited - e.Commit
	switch {
	case e.Cause.Kind == service.CauseCommit:
		return max(0, e.Waited-e.Cause.Explains)
	case e.Cause.Kind == "" && waited < leastUnexplained:
		return 0
	}
	return waited
}
