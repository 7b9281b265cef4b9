package problems

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/internal/base/units"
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
	Repeated       Symptom = "repeated"    // a task ran twice; only in episodes that 0.11.0 has stored
	Lost           Symptom = "lost"
	Revoked        Symptom = "revoked" // by an admin, or by another client
	OfServer       Symptom = "server"  // it has a Fact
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

// gravestFirst has all symptoms. Those up to Repeated are safety findings, and those from SettingChanged on are
// harmless.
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

// isSafety reports whether the symptom means that a lock may not have protected its work.
func (s Symptom) isSafety() bool { return s.rank() <= Repeated.rank() }

// IsOfJob reports whether only a job can have the symptom.
func (s Symptom) IsOfJob() bool {
	return s == FailedRun || s == MissedRun || s == JobAlert || s == RanAtOnce
}

// IsWaiting reports whether the symptom is that somebody didn't get a lock in time.
func (s Symptom) IsWaiting() bool {
	return s == Timeout || s == Cancelled || s == Wait || s == FailedTry || s == MissedRun
}

// pause returns the longest time between two harms of one episode.
func (s Symptom) pause() units.Millis {
	if s.IsOfJob() {
		return Revisable
	}
	return 90 * second
}

// Episode is a time in which one symptom occurred for one pattern. It never changes once it is stored.
// Its JSON form is the stored format.
type Episode struct {
	ID        string `json:"id"`
	Version   int64  `json:"version"` // a higher one replaces a lower one
	Withdrawn bool   `json:"withdrawn,omitempty"`

	Symptom Symptom `json:"symptom"`
	units.Span
	Noticed      units.Millis `json:"noticed"`                 // when its first harm ended
	CurrentUntil units.Millis `json:"current_until,omitempty"` // when the next harm is overdue
	Namespace    string       `json:"namespace,omitempty"`
	Pattern      string       `json:"pattern"`

	// These are the victims', the most affected first.
	Keys     []string `json:"keys,omitempty"`
	Clients  []string `json:"clients,omitempty"`
	Programs []string `json:"programs,omitempty"`

	Counts  []Count `json:"counts,omitempty"` // by minute, the oldest first
	AtLeast bool    `json:"at_least,omitempty"`
	// IsTotalRough means that the counts' Of is estimated from a sample.
	IsTotalRough bool         `json:"rough_total,omitempty"`
	Longest      units.Millis `json:"longest,omitempty"` // of the harms
	Cause        Cause        `json:"cause,omitzero"`

	Fact *Fact `json:"fact,omitempty"` // only for OfServer
}

// Count is how many harms ended in a part of an episode.
type Count struct {
	units.Span
	N  int64 `json:"n,omitempty"`
	Of int64 `json:"of,omitempty"` // all holds for Errors, and all requests for Timeout and FailedTry
}

// IsHarmless reports whether the episode is only a change.
func (e *Episode) IsHarmless() bool {
	return e.Symptom.isHarmless() || e.Fact != nil && e.Fact.Neutral
}

// MayGoOn reports whether a judgment at some time needs a stored episode.
func (e *Episode) MayGoOn(at units.Millis) bool {
	return e.Overlaps(units.Span{From: at - Revisable, To: at})
}

// IsOfFault reports whether the episode has waits or lost locks that belong to an outage or a stall of the server.
func (e *Episode) IsOfFault() bool { return e.Symptom.canBeOfFault() && e.Cause.Kind.isOfServer() }

// HasKey reports whether the episode is about a key. If it has too many keys to name them all, its pattern decides.
func (e *Episode) HasKey(key string) bool {
	mayBeUnnamed := len(e.Keys) == maxNames && (grouping.Match(e.Pattern, key) || strings.HasPrefix(key, e.Pattern+"@"))
	return mayBeUnnamed || slices.Contains(e.Keys, key)
}

// size returns how many harms the episode has.
func (e *Episode) size() (n int64) {
	for _, c := range e.Counts {
		n += c.N
	}
	return n
}

// began returns when the harm began. A run that fails does so only at its end.
func (e *Episode) began() units.Millis {
	if e.Symptom == FailedRun || e.Symptom == Errors {
		return e.Noticed
	}
	return e.From
}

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
	fault              CauseKind
}

func (e *Episode) topic() topic {
	t := topic{symptom: e.Symptom, namespace: e.Namespace, pattern: e.Pattern, fault: e.Cause.pauseBehind(e.Symptom)}
	if e.Symptom == SettingChanged {
		t.changed = e.Cause.Measure
	}
	if e.IsOfFault() {
		t.fault = e.Cause.Kind
	}
	return t
}

// firstID depends only on how the episode began, so two leaders that judge the same records agree on it.
func (e *Episode) firstID() string {
	hash := fnv.New64a()
	fmt.Fprint(hash, e.topic(), e.From)
	return fmt.Sprintf("%016x", hash.Sum64())
}
