package problems

import (
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/rollouts"
)

const (
	second = units.SecondMillis
	minute = units.MinuteMillis
	hour   = units.HourMillis

	// Step is the resolution of comparisons.
	Step = 10 * second
	// Period is the longest time between two judgments.
	Period = 3 * Step
	// Revisable is for how long a judgment can change. Holds are recorded when they end, so evidence comes late.
	Revisable = 15 * minute
	// Lookback is how much time an Input covers: what is revisable, and as much again to compare it with.
	Lookback = 2 * Revisable
)

// Input is everything that a judgment knows. Its lists can be in any order.
type Input struct {
	Now        units.Millis
	Holds      []*Hold // since Lookback before Now, and a job's last runs however old they are
	Harms      []*Harm // those that the holds don't show
	Faults     []Fault
	Victims    map[uint64]bool // the tokens of the locks that the history knows to be lost in an outage
	Commits    []Commit
	Cleared    map[Suspicion]bool   // those that the records have disproved
	Succeeded  map[string]*lock.Run // by job, its last success
	Rollouts   []rollouts.Rollout
	FirstSeen  map[string]units.Millis // by client
	Earlier    []*Episode              // the stored ones that may still go on
	Incomplete []units.Span            // in which some records are missing
}

// Commit has the longest time that the server took to commit a request within a span.
type Commit struct {
	units.Span
	Longest units.Millis
}

// Suspicion is that the hold or run with a token has a safety symptom.
type Suspicion struct {
	Symptom Symptom
	Token   uint64
}

// Call is a request or a hold, with the dimensions by which calls are compared.
type Call struct {
	units.Span
	Key, Pattern, Namespace string
	Process                 string // the client's name with its process ID
	Client, Program         string
	Source                  string  // the call site, if it is known
	Token                   uint64  // of the grant, if there was one
	Weight                  float64 // for how many calls it stands
	Port                    uint16  // of the client's connection, or 0
	IsOpen                  bool    // it goes on, so To is now
}

// Ending says how a hold has ended.
type Ending uint8

// The endings.
const (
	Released Ending = iota // or not yet
	Errored                // its work raised an error
	Expired
	GivenUp // its holder counted the lock as lost
	Forced
)

// Hold is the time for which a client had a lock, or a job's run.
type Hold struct {
	Call
	Ending          Ending
	IsRun           bool
	Lease, Cooldown units.Millis // 0 if it isn't known
	Slots           int64        // 0 if it was exclusive
	Renewals        int64
	Loss            Loss
	Waited          units.Millis // for the lock; 0 if it was brief
	HasBlocked      bool         // the server has named it as the cause of a wait
}

func (h *Hold) isLost() bool { return h.Ending == Expired || h.Ending == GivenUp }

func (h *Hold) hasWaited() bool { return h.Waited > 0 }

// isPlain reports whether the hold's length is that of its work.
func (h *Hold) isPlain() bool { return h.Ending == Released && !h.IsOpen }

// Harm is one occurrence of a symptom. It counts for the moment at which it ended.
type Harm struct {
	Call
	Symptom Symptom
	// MayBeRoutine means that healthy programs have it too, so it counts only if it has become more frequent.
	MayBeRoutine bool
	Known        *Cause // what the server has recorded about its cause, or nil

	Behind  Grant    // the hold that the server has named as a wait's cause, if any
	Holding []uint64 // the tokens of the locks that a waiter held; many clients don't report them
}

// Grant is what the record of a wait says about the hold that caused most of it.
type Grant struct {
	Token  uint64
	Holder lock.Holder
	Held   units.Millis // when the wait ended

	WasStuck bool // it has made its lock stuck
}
