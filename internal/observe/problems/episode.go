package problems

import (
	"cmp"
	"fmt"
	"hash/fnv"

	"github.com/ticketing-io/ticketing/internal/observe/recent"
)

// maxNames limits each list of names in an Episode.
const maxNames = 20

// Symptom is a kind of harm, or of harmless change. The values are stored.
type Symptom string

// The symptoms.
const (
	Overlap        Symptom = "overlap"
	Unprotected    Symptom = "unprotected" // a lock no longer excludes what it should
	RanAtOnce      Symptom = "ran_at_once" // two runs of a job, of which one had no lock
	Repeated       Symptom = "repeated"    // a task ran twice
	Lost           Symptom = "lost"
	Revoked        Symptom = "revoked" // by an admin, or by another client
	OfServer       Symptom = "server"  // a detector's fact
	FailedRun      Symptom = "failed_run"
	MissedRun      Symptom = "missed_run"
	JobAlert       Symptom = "job_alert" // a bad state without a failed or missed run
	Rejected       Symptom = "rejected"
	Timeout        Symptom = "timeout"
	Errors         Symptom = "errors"
	Cancelled      Symptom = "cancelled" // after a long wait
	Wait           Symptom = "wait"
	FailedTry      Symptom = "failed_try"
	SettingChanged Symptom = "setting"
	HoldsChanged   Symptom = "holds"
	RateChanged    Symptom = "rate"
)

// gravestFirst has all symptoms. Those from SettingChanged on are harmless.
var gravestFirst = []Symptom{
	Overlap, Unprotected, RanAtOnce, Repeated, Lost, Revoked, OfServer, FailedRun, MissedRun, JobAlert,
	Rejected, Timeout, Errors, Cancelled, Wait, FailedTry, SettingChanged, HoldsChanged, RateChanged,
}

var ranks = func() map[Symptom]int {
	ranks := map[Symptom]int{}
	for i, s := range gravestFirst {
		ranks[s] = i + 1
	}
	return ranks
}()

// rank is 0 for an unknown symptom.
func (s Symptom) rank() int        { return ranks[s] }
func (s Symptom) isHarmless() bool { return s.rank() >= SettingChanged.rank() }

// IsOfJob reports whether only a job can have the symptom.
func (s Symptom) IsOfJob() bool {
	return s == FailedRun || s == MissedRun || s == JobAlert || s == RanAtOnce
}

// IsWaiting reports whether the symptom is that somebody didn't get a lock in time.
func (s Symptom) IsWaiting() bool {
	return s == Timeout || s == Cancelled || s == Wait || s == FailedTry || s == MissedRun
}

// pause returns the longest time between two harms of one episode.
func (s Symptom) pause() int64 {
	if s.IsOfJob() {
		return Revisable
	}
	return 90 * second
}

// Episode is a time in which one symptom occurred for one pattern. It has no sentences, and never changes once it
// is stored. Its JSON form is the stored format.
type Episode struct {
	ID        string `json:"id"`
	Version   int64  `json:"version"` // a higher one replaces a lower one
	Withdrawn bool   `json:"withdrawn,omitempty"`

	Symptom Symptom `json:"symptom"`
	Span
	Noticed      int64  `json:"noticed"`                 // when its first harm ended
	CurrentUntil int64  `json:"current_until,omitempty"` // when the next harm is overdue
	Namespace    string `json:"namespace,omitempty"`
	Pattern      string `json:"pattern"`

	// These are the victims', the most affected first.
	Keys     []string `json:"keys,omitempty"`
	Clients  []string `json:"clients,omitempty"`
	Programs []string `json:"programs,omitempty"`

	Counts  []Count `json:"counts,omitempty"` // by minute, the oldest first
	AtLeast bool    `json:"at_least,omitempty"`
	Longest int64   `json:"longest,omitempty"` // of the harms
	Cause   Cause   `json:"cause,omitzero"`

	Fact *recent.Stored `json:"fact,omitempty"` // only for OfServer
}

// Count is how many harms ended in a part of an episode.
type Count struct {
	Span
	N  int64 `json:"n,omitempty"`
	Of int64 `json:"of,omitempty"` // all holds; only for Errors
}

// IsHarmless reports whether the episode is only a change.
func (e *Episode) IsHarmless() bool { return e.Symptom.isHarmless() || e.Fact != nil && e.Fact.Neutral }

// rank is lower for a graver episode.
func (e *Episode) rank() int {
	if e.IsHarmless() {
		return max(e.Symptom.rank(), SettingChanged.rank())
	}
	return e.Symptom.rank()
}

func byGravity(a, b *Episode) int {
	return cmp.Or(a.rank()-b.rank(), cmp.Compare(b.To, a.To),
		cmp.Compare(a.ID, b.ID), cmp.Compare(a.Pattern, b.Pattern))
}

// place returns the only affected key, or else the pattern.
func (e *Episode) place() string {
	if len(e.Keys) == 1 {
		return e.Keys[0]
	}
	return e.Pattern
}

// topic is what two episodes must share to continue each other.
type topic struct {
	symptom            Symptom
	namespace, pattern string
	changed            Measure
}

func (e *Episode) topic() topic {
	t := topic{symptom: e.Symptom, namespace: e.Namespace, pattern: e.Pattern}
	if e.Symptom == SettingChanged {
		t.changed = e.Cause.Measure
	}
	return t
}

// firstID depends only on how the episode began, so two leaders that judge the same records agree on it.
func (e *Episode) firstID() string {
	hash := fnv.New64a()
	fmt.Fprint(hash, e.topic(), e.From)
	return fmt.Sprintf("%016x", hash.Sum64())
}

// CauseKind says how a cause did its harm. The values are stored, and "" means that nothing explains the harm.
type CauseKind string

// The kinds of causes. The comments name the fields that each has, besides the culprit.
const (
	Outage      CauseKind = "outage"
	SlowCommits CauseKind = "slow_commits"
	Deadlock    CauseKind = "deadlock"

	LongHold   CauseKind = "long_hold"   // Is, Was
	Blocker    CauseKind = "blocker"     // a program that didn't change, or is new; Is, Was
	Shift      CauseKind = "shift"       // Measure, Is, Was
	ShortLimit CauseKind = "short_limit" // of the wait; Is, Was
	Held       CauseKind = "held"        // by OtherClient, according to a job's record
	Cooldown   CauseKind = "cooldown"    // Is
	Paused     CauseKind = "paused"      // Admin, Reason
	Refusal    CauseKind = "refusal"     // Reason is the server's
	Quota      CauseKind = "quota"       // a Refusal because of the culprit's locks
	Crowd      CauseKind = "crowd"       // a Refusal because of the culprit's waiters

	NoRenewal CauseKind = "no_renewal" // Lease, Renewals
	GaveUp    CauseKind = "gave_up"
	ByAdmin   CauseKind = "admin"  // Admin, Reason
	ByClient  CauseKind = "client" // OtherClient
	NoLock    CauseKind = "no_lock"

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

	Chain         []Link `json:"chain,omitempty"`  // the holders between the victims and the culprit
	Writer        string `json:"writer,omitempty"` // that was queued ahead of shared requests
	Slots         int64  `json:"slots,omitempty"`  // of a full semaphore
	EndsWithWaits bool   `json:"ends_with_waits,omitempty"`
	WaitLimit     int64  `json:"wait_limit,omitempty"`

	Lease       int64  `json:"lease,omitempty"`
	Renewals    int64  `json:"renewals,omitempty"`
	LateBy      int64  `json:"late_by,omitempty"` // how long an overlap may have lasted
	OtherClient string `json:"other_client,omitempty"`
	OtherKey    string `json:"other_key,omitempty"`

	Admin  string `json:"admin,omitempty"` // only operators may see it
	Reason string `json:"reason,omitempty"`
	Code   int64  `json:"code,omitempty"` // an exit code, or a signal
	Token  uint64 `json:"token,omitempty,string"`
}

// Culprit has the values that explain most of the harm. Each can be empty.
type Culprit struct {
	Program string `json:"program,omitempty"`
	Client  string `json:"client,omitempty"`
	Source  string `json:"source,omitempty"`
	Key     string `json:"key,omitempty"`
	Rollout int64  `json:"rollout,omitempty"` // when the program's version came
}

// Host returns the host of the client, or "".
func (c *Culprit) Host() string { return hostOf(c.Client) }

// Link is a holder that was itself waiting for another key.
type Link struct {
	Holder   string `json:"holder"`
	Program  string `json:"program"`
	WaitsFor string `json:"waits_for"`
}
