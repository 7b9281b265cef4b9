package service

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// Observer receives an event for each decision, for metrics and traces. The service's lock is held,
// so an Observer must not block and must not call the service. An event is only valid during the
// call.
type Observer interface {
	// AcquireDecided receives one event for all attempts of a claim on this leader. It can return a function, which is
	// called once the answer has been written to the connection, or when it never will be.
	AcquireDecided(*AcquireEvent) (answered func())
	// AttemptRefused receives the rejected attempts that did not end a call. So each rejected attempt reaches either
	// AttemptRefused or AcquireDecided.
	AttemptRefused(*AcquireEvent)
	ReleaseDecided(*ReleaseEvent)
	// ReleaseRepeated receives the output of a release that had already taken effect. Its first copy may have gone to a
	// leader that has died. The output of a watched run arrives in the same way, unless it is part of a RunEvent.
	ReleaseRepeated(*RepeatEvent)
	LeaseRenewed(*RenewEvent)
	LeaseEnded(*LeaseEvent)
	// RunEnded receives the end of each run of a job, whether it held the lock or was watched.
	RunEnded(*RunEvent)
	// Denied receives the requests that a namespace didn't allow. A denied acquire is an AcquireEvent too.
	Denied(*Denial)
	GateChanged(gate Gate, closed bool)
	// ExportsSpan reports whether the span that a client has chosen for its run will be exported, however the run ends.
	ExportsSpan(span wire.Trace) bool
}

// NopObserver ignores all events. Embed it in an Observer that needs only some of them.
type NopObserver struct{}

func (NopObserver) AcquireDecided(*AcquireEvent) func() { return nil }
func (NopObserver) AttemptRefused(*AcquireEvent)        {}
func (NopObserver) ReleaseDecided(*ReleaseEvent)        {}
func (NopObserver) ReleaseRepeated(*RepeatEvent)        {}
func (NopObserver) LeaseRenewed(*RenewEvent)            {}
func (NopObserver) LeaseEnded(*LeaseEvent)              {}
func (NopObserver) RunEnded(*RunEvent)                  {}
func (NopObserver) Denied(*Denial)                      {}
func (NopObserver) GateChanged(Gate, bool)              {}
func (NopObserver) ExportsSpan(wire.Trace) bool         { return false }

// AcquireResult is how an acquire ended.
type AcquireResult uint8

const (
	AcquireGranted     AcquireResult = iota + 1
	AcquireTimedOut                  // also if an immediate attempt found the key taken
	AcquireBusy                      // rejected; AcquireEvent.Refused is the reason
	AcquireCancelled                 // by its client
	AcquireGone                      // the connection closed first
	AcquireExhausted                 // the tokens are used up
	AcquireUnknown                   // its entry was lost, or the node stopped serving meanwhile
	AcquireRedirected                // the node did not serve
	AcquireInterrupted               // this node could not decide a claim, usually because it stopped serving; the next leader can
	AcquireReclaimed                 // a later attempt of a claim received a grant that this leader had not reported
	AcquireSkipped                   // its job has already succeeded in this period
	AcquireRejected                  // by a rule, not for load; AcquireEvent.Refused is the reason
	AcquirePaused                    // instead of AcquireTimedOut while its job is paused
	AcquireDropped                   // by an admin; its client gets the answer of RefusedDropped

	LastAcquireResult = AcquireDropped
)

// String returns the result's name in metrics and traces.
func (r AcquireResult) String() string {
	switch r {
	case AcquireGranted:
		return "granted"
	case AcquireTimedOut:
		return "timeout"
	case AcquireBusy:
		return "busy"
	case AcquireGone:
		return "disconnected"
	case AcquireExhausted:
		return "exhausted"
	case AcquireUnknown:
		return "unknown"
	case AcquireRedirected:
		return "redirected"
	case AcquireCancelled:
		return "cancelled"
	case AcquireInterrupted:
		return "interrupted"
	case AcquireReclaimed:
		return "reclaimed"
	case AcquireSkipped:
		return "skipped"
	case AcquireRejected:
		return "rejected"
	case AcquirePaused:
		return "paused"
	case AcquireDropped:
		return "waiter_dropped" // in a stream of events, "dropped" stands for those that were left out
	}
	return "none"
}

// AcquireEvent is the end of one acquire.
type AcquireEvent struct {
	Key      string
	Owner    uint64
	Holder   lock.Holder // the client
	Result   AcquireResult
	Refused  Refusal       // only if the answer is Busy
	Token    uint64        // only if the key was granted
	Wait     time.Duration // as requested
	Lease    time.Duration // as requested
	At       time.Time     // when its first attempt was parsed
	Waited   time.Duration // from At to the decision
	Proposed time.Duration // from At to the last proposal of its grant, or 0
	Delayed  time.Duration // from the decision to this event, in which the client could have sent another attempt
	Commit   time.Duration // the part of Waited in which the server committed its grant
	Position int           // number of acquires ahead of it when it joined the queue
	Cause    WaitCause     // why it waited
	StoodBy  bool          // it waited on purpose, to take over if the holder fails
	// Behind is the last grant that the acquire waited for, which need not be its Cause. If the acquire was not granted, this is
	// the key's current grant, and Behind.At is zero. So it is if only the grant's cooldown was seen.
	Behind End
	Entry  EntryInfo // the entry that granted it

	Holding wire.Tokens // the grants that its caller kept while it waited, if the client has named them; unchecked

	Trace      wire.Trace // the caller's; may be zero
	TraceState string     // the W3C tracestate of Trace, unchecked
	Span       wire.Trace // the IDs that the client has chosen for the span of its run; may be zero
	Job        bool       // its grant is the run of a job; without a new grant: it asked for that
	Attempt    uint32     // of its claim; 0 without one
	Stateless  bool       // see Acquire.Stateless
	Reclaimed  bool       // an earlier attempt got this grant, so it is not a new one

	lock.Share            // as requested
	Namespace  *Namespace // nil if the key is in none
}

// Standby reports whether the acquire ended without a grant after about the longest possible wait.
// Clients that wait without a limit, such as the standby of an election, then acquire again,
// possibly for months. So this is neither slow nor a problem. StoodBy says who is a standby.
func (e *AcquireEvent) Standby() bool {
	return isUnlimited(e.Wait, e.Attempt > 0) && e.Token == 0 && e.Waited > e.Wait-time.Second
}

// EntryInfo identifies an entry of the raft log for operators. It is zero without a log.
type EntryInfo struct {
	Index, Term uint64
	Commands    int
}

// End describes how a grant ended. The zero End means that no grant ended.
type End struct {
	Token    uint64
	Owner    uint64
	Holder   lock.Holder
	Renewals uint64        // number of renewals
	Forced   bool          // an operator released it
	Job      bool          // it was the run of a job
	EndsRun  bool          // the observer has already received this end in a RunEvent
	Stopped  bool          // an operator had asked it to stop
	Expired  bool          // its lease expired; otherwise it was released
	At       time.Time     // when the end was decided
	Took     time.Duration // for a release: from parsing it to the decision
	Held     time.Duration // from the grant to its end, or 0 if unknown
	Lag      time.Duration // for an expired lease: from its deadline to the decision
	Cooldown time.Duration // how long the key stays unavailable
	Entry    EntryInfo

	Source    string // as in Key
	Errored   bool   // the release said that the holder's work ended with an error; false doesn't mean success
	GaveUp    bool   // the release said that the holder had counted the lock as lost; Errored is then false
	Stateless bool   // a stateless client has released it
}

// Refusal is the reason why an acquire was answered with Busy.
type Refusal uint8

const (
	RefusedAcquires    Refusal = iota + 1 // GateAcquires is closed
	RefusedKeys                           // GateKeys is closed
	RefusedWaiters                        // GateWaiters is closed
	RefusedKeyWaiters                     // Limits.WaitersPerKey is reached
	RefusedDraining                       // the node is draining or stopped serving
	RefusedGracePeriod                    // the grace period is not over
	RefusedNotProposed                    // raft did not accept the entry
	RefusedDropped                        // an operator removed the waiter
	RefusedCrowded                        // the waiter would occupy one of the last connections

	RefusedDenied      // the namespace doesn't allow the client
	RefusedLockQuota   // Namespace.MaxLocks is reached
	RefusedWaiterQuota // Namespace.MaxWaiters is reached
	RefusedZone        // the job's record has another time zone
	RefusedClock       // the client's clock is far from the server's, or the job's record is from the future
	RefusedJobs        // the table of job records is full
	RefusedInMemory    // a period needs a data directory
	RefusedSchedule    // the schedule or its zone is invalid
	RefusedTakeover    // a run of the same period was stopped, and must not be repeated
	RefusedLevel       // the cluster's feature level is too low for the acquire
)

// Final reports whether a rule rejects the acquire, not the server's load. A client with the extension then gets Failed
// instead of Busy, so that its client doesn't try again.
func (r Refusal) Final() bool { return r >= RefusedDenied }

var refusalNames = [...]string{
	RefusedAcquires: "acquires", RefusedKeys: "keys", RefusedWaiters: "waiters", RefusedKeyWaiters: "key_waiters",
	RefusedDraining: "draining", RefusedGracePeriod: wire.CodeGracePeriod, RefusedNotProposed: "not_proposed", RefusedDropped: wire.CodeDropped,
	RefusedCrowded: wire.CodeCrowded, RefusedDenied: wire.CodeDenied, RefusedLockQuota: "lock_quota", RefusedWaiterQuota: "waiter_quota",
	RefusedZone: wire.CodeZone, RefusedClock: wire.CodeClock, RefusedJobs: wire.CodeJobsFull, RefusedInMemory: wire.CodeInMemory,
	RefusedSchedule: wire.CodeSchedule, RefusedTakeover: wire.CodeNoTakeover, RefusedLevel: wire.CodeLevel,
}

// Refusals returns all reasons.
func Refusals() []Refusal {
	var list []Refusal
	for r := RefusedAcquires; int(r) < len(refusalNames); r++ {
		list = append(list, r)
	}
	return list
}

// String returns the reason's name in traces and the console, or "" for no reason.
func (r Refusal) String() string {
	if int(r) < len(refusalNames) {
		return refusalNames[r]
	}
	return "unknown"
}

// ReleaseEvent is the end of one release. Probes (token 0) are not reported.
type ReleaseEvent struct {
	Key     string
	Current bool       // the token was current, so the grant has ended
	End                // Held is only set if Current is true
	Trace   wire.Trace // the caller's; may be zero

	TraceState string      // as in an AcquireEvent
	Output     string      // the caller's, of any bytes; it is stored nowhere else
	Report     lock.Report // the caller's; may be zero
	By         lock.Holder // the caller; zero for an operator and for an undelivered grant
	TokenName  string      // of the caller's client token, which names a client that sends no name; may be ""
	Slots      uint32      // of the grant; 0 if it was exclusive
	Namespace  *Namespace  // nil if the key is in none

	Lease     time.Duration // of the grant, as requested last
	Unrenewed time.Duration // since its last renewal, or its start
	Idle      time.Duration // how long ago the holder's work had ended, as the release says; 0 if it doesn't

	InTime   bool          // with Idle: the work ended within the lease, as the holder has counted it
	Loss     wire.Loss     // with GaveUp: why the holder lost the lock; 0 unless the release has a known reason
	LossTime time.Duration // with Loss: for how long that cause had lasted; 0 if the release doesn't say

	Late *LateRequest // nil unless the grant is known to have expired, or its holder has given it up
}

// RepeatEvent is a release with output that was sent again, or the end of a watched run with output.
type RepeatEvent struct {
	Key    string
	Run    lock.Run // from the job's record; if that doesn't have it, only Token and Report are set
	Output string
}

// RenewEvent is the end of one renewal. Renewals of token 0 are not reported.
type RenewEvent struct {
	Key     string
	Token   uint64
	Holder  lock.Holder   // the client
	Lease   time.Duration // as requested
	Current bool          // the token was current, so the lease was renewed
	At      time.Time     // when that was decided
	Took    time.Duration // from parsing the renewal to the decision
	Entry   EntryInfo
	Late    *LateRequest // as in a ReleaseEvent

	// The renewed grant. These fields are zero unless Current is true.
	Owner    uint64
	Held     time.Duration // age of the grant
	Left     time.Duration // until the lease expires now
	Renewals uint64        // number of renewals, including this one
}

// LeaseEvent is the end of a grant whose lease expired.
type LeaseEvent struct {
	Key string
	End
	Slots     uint32        // as in a ReleaseEvent
	Lease     time.Duration // as requested last
	Namespace *Namespace
	Loss      wire.Loss // why the holder couldn't renew it, if the server knows that by itself
}
