package problems

import "github.com/ticketing-io/ticketing/internal/base/units"

// CauseKind says how a cause did its harm. The values are stored, and "" means that nothing explains the harm.
type CauseKind string

// The kinds of causes. The comments name the fields that each has, besides the culprit.
const (
	Outage      CauseKind = "outage"
	SlowCommits CauseKind = "slow_commits"
	Deadlock    CauseKind = "deadlock"

	LostMajority CauseKind = "lost_majority" // the harm that it does has the cause Outage
	NodeDown     CauseKind = "node_down"

	LongHold   CauseKind = "long_hold"   // Is, Was, Holds
	OwnLock    CauseKind = "own_lock"    // the waiter's own process held the lock
	Blocker    CauseKind = "blocker"     // a program that didn't change, or is new; Is, Was
	Shift      CauseKind = "shift"       // Measure, Is, Was, Holds
	ShortLimit CauseKind = "short_limit" // of the wait; Is, Was
	Held       CauseKind = "held"        // by OtherClient, according to a job's record
	Cooldown   CauseKind = "cooldown"    // Is
	Paused     CauseKind = "paused"      // Admin, Reason
	Refusal    CauseKind = "refusal"     // Reason is the server's
	Quota      CauseKind = "quota"       // a Refusal because of the culprit's locks
	Crowd      CauseKind = "crowd"       // a Refusal because of the culprit's waiters

	NoRenewal CauseKind = "no_renewal" // Lease, Renewals, Loss
	GaveUp    CauseKind = "gave_up"    // Loss
	ByAdmin   CauseKind = "admin"      // Admin, Reason
	ByClient  CauseKind = "client"     // OtherClient
	NoLock    CauseKind = "no_lock"

	// Only stored episodes have these.
	InTurn     CauseKind = "in_turn"     // long holds of one key, by the waiting program; Is, Was, Holds
	KeyChanged CauseKind = "key_changed" // Key is the new one, OtherKey the old one
	KeyDropped CauseKind = "key_dropped"
	Spelling   CauseKind = "spelling"   // Key, OtherKey
	LateStart  CauseKind = "late_start" // Is

	Exit       CauseKind = "exit" // Reason is the run's outcome; Code, Is, OtherClient
	NotStarted CauseKind = "not_started"
	Incident   CauseKind = "incident" // Reason is the job's state; Is, Was
	Drift      CauseKind = "drift"
)

// Measure is a figure that can be compared. The values are stored.
type Measure string

// The measures.
const (
	HoldTime   Measure = "hold"
	Rate       Measure = "rate" // requests per minute
	ErrorShare Measure = "errors"
	LeaseTime  Measure = "lease"
	CoolTime   Measure = "cooldown"
	SlotCount  Measure = "slots"
)

// Cause explains an episode.
type Cause struct {
	Kind CauseKind `json:"kind,omitempty"`
	Culprit

	Measure Measure `json:"measure,omitempty"`
	Is      float64 `json:"is,omitempty"`     // the culprit's figure
	Was     float64 `json:"was,omitempty"`    // the baseline's, or 0
	Others  float64 `json:"others,omitempty"` // that of its twins meanwhile, or of a blocker's victims, or 0
	// Holds is how many holds Is describes, if those were only some of the culprit's.
	Holds int64 `json:"holds,omitempty"`

	// Since is when the culprit's hold began, or when it last renewed a lock that it then lost. It can be 0.
	Since units.Millis `json:"since,omitempty"`
	// The culprit caused Explains of the Of harms that were examined, and Also has the culprits of the others.
	// All three are empty if it caused them all.
	Explains int64   `json:"explains,omitempty"`
	Of       int64   `json:"of,omitempty"`
	Also     []Share `json:"also,omitempty"`

	Chain         []Link       `json:"chain,omitempty"`  // the holders between the victims and the culprit
	Writer        string       `json:"writer,omitempty"` // that was queued ahead of shared requests
	Slots         int64        `json:"slots,omitempty"`  // of a full semaphore
	EndsWithWaits bool         `json:"ends_with_waits,omitempty"`
	WaitLimit     units.Millis `json:"wait_limit,omitempty"`

	Loss
	Lease       units.Millis `json:"lease,omitempty"`
	Renewals    int64        `json:"renewals,omitempty"`
	LateBy      units.Millis `json:"late_by,omitempty"` // how long an overlap may have lasted
	OtherClient string       `json:"other_client,omitempty"`
	OtherKey    string       `json:"other_key,omitempty"`
	// IsOtherItself means that OtherClient is the culprit's own process.
	IsOtherItself bool `json:"other_is_itself,omitempty"`

	Admin  string `json:"admin,omitempty"` // only operators may see it
	Reason string `json:"reason,omitempty"`
	Code   int64  `json:"code,omitempty"` // an exit code, or a signal
	Token  uint64 `json:"token,omitempty,string"`

	HasOutput bool `json:"has_output,omitempty"` // the server has kept the output of the run with that token
}

// pauseBehind tells the pauses that have skipped runs apart by their reasons. It returns "" for another cause or
// symptom, and for nil.
func (c *Cause) pauseBehind(s Symptom) CauseKind {
	if c == nil || c.Kind != Paused || s != MissedRun {
		return ""
	}
	return Paused + CauseKind(c.Reason)
}

// Culprit has the values that explain most of the harm. Each can be empty.
type Culprit struct {
	Program string       `json:"program,omitempty"`
	Client  string       `json:"client,omitempty"`
	Example string       `json:"example,omitempty"` // the program's most blamed client, if none stands out
	Source  string       `json:"source,omitempty"`
	Key     string       `json:"key,omitempty"`
	Rollout units.Millis `json:"rollout,omitempty"` // when the program's version came
}

// Host returns the host of the client, or "".
func (c *Culprit) Host() string { return hostOf(c.Client) }

// Share is how many of an episode's harms a lesser culprit has caused.
type Share struct {
	Culprit
	N int64 `json:"n"`
}

// Link is a holder that was itself waiting for another key.
type Link struct {
	Holder   string `json:"holder"`
	Program  string `json:"program"`
	WaitsFor string `json:"waits_for"`
}
