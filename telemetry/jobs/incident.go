package jobs

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// MaxIncidentRuns is how many of its runs an incident has: the first, and the latest ones.
const MaxIncidentRuns = 4

// Incident is a time in which somebody had to act for a job. Its times are Unix times. Readers share it, so it never
// changes, and is replaced instead.
type Incident struct {
	Key   string        `json:"key"`   // see Label
	Start time.Duration `json:"start"` // when it opened; with Key, that identifies it
	Since time.Duration `json:"since"` // the start of the first run or period that went wrong
	Cause State         `json:"cause"` // the state with which the problem began
	// State is the latest one for which somebody had to act. It is Slow while a run takes too long.
	State State         `json:"state"`
	Runs  []IncidentRun `json:"runs,omitempty"` // oldest first
	// Unheard means that it consists of what has not arrived: ticks without a request, and lost runs.
	Unheard bool `json:"unheard,omitempty"`

	End     time.Duration `json:"end,omitempty"` // 0 while it is open
	EndedBy Closure       `json:"ended_by,omitempty"`

	Group  Group         `json:"group"`
	Joined time.Duration `json:"joined,omitempty"` // when its machine joined the group
	Heard  time.Duration `json:"heard,omitempty"`  // if its machine was silent when it joined: when that machine last reported
}

// IncidentRun is a run that has failed or was slow, or a missed period, which has no token.
type IncidentRun struct {
	Token  uint64        `json:"token,omitempty"`
	Start  time.Duration `json:"start"`
	End    time.Duration `json:"end,omitempty"`
	Ending lock.Ending   `json:"ending,omitempty"` // 0 if it was still running
	Code   uint32        `json:"code,omitempty"`
	Host   string        `json:"host,omitempty"`
}

// Closure says why an incident has ended.
type Closure string

// The ends of an incident.
const (
	BySuccess Closure = "succeeded"
	ByPause   Closure = "paused"
	ByRemoval Closure = "forgotten" // the record is gone, or its last declaration
	ByChange  Closure = "cleared"   // for example, a service works steadily, or a conflict is over
)

// Group is the open incidents of one cause. For people and pagers, it is one incident. Each incident has one, even if it is alone.
//
// Invariant: open incidents with the same ID have the same Group, and are in the same namespace. A pager gets a new
// incident exactly when a new ID appears, and resolves it when the ID is gone. So a group that alerts again gets another ID.
type Group struct {
	// ID is the label of the job that has founded it, which also names a job's incident in a ledger without groups. If that
	// would not be new, a time follows.
	ID     string        `json:"id"`
	Kind   GroupKind     `json:"kind,omitempty"`
	Name   string        `json:"name,omitempty"`   // of the line or the machine
	Prefix string        `json:"prefix,omitempty"` // of the namespace
	Paged  time.Duration `json:"paged"`            // when the ID appeared
}

// GroupKind says what the jobs of a group have in common.
type GroupKind string

// The kinds of groups.
const (
	OneJob         GroupKind = ""
	FailingLine    GroupKind = "failing_line"    // a line fails on several machines
	LateLine       GroupKind = "late_line"       // several machines have not reported a line
	SilentMachine  GroupKind = "silent_machine"  // a machine has not reported several jobs; Incident.Heard says if it was silent
	SilentMachines GroupKind = "silent_machines" // the same for several machines
	ClonedMachine  GroupKind = "cloned_machine"  // another machine reports under the keys of this one
)

func (k GroupKind) spansMachines() bool {
	return k == FailingLine || k == LateLine || k == SilentMachines
}

// Past is what is stored about the earlier incidents of a job.
type Past struct {
	Incidents []*Incident   // the newest first; only that can be open
	Since     time.Duration // the list is complete from this Unix time on
}
