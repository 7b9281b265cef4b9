package problems

import (
	"slices"

	"github.com/ticketing-io/ticketing/internal/base/units"
)

// This file decides which harm belongs to a fault of the server, or to a deadlock.

const (
	// maxRecovery limits how long after its end a fault still takes harm.
	maxRecovery = 30 * second
	// commitsPerHold is how many commits can add to a hold: its grant, its release, and an earlier one before each.
	commitsPerHold = 4
)

// Fault is a time in which the server or a deadlock kept clients waiting.
type Fault struct {
	units.Span
	Kind CauseKind
	Keys []string // empty if it affected all
}

func (k CauseKind) isOfServer() bool { return k == Outage || k == SlowCommits }

// canBeOfFault is false for safety findings and jobs, which keep their own rows.
func (s Symptom) canBeOfFault() bool { return s == Lost || s.IsWaiting() && !s.IsOfJob() }

// withRecovery returns the fault's time, and as long again for the clients to reconnect and work off their backlog.
func (f *Fault) withRecovery() units.Span {
	return units.Span{From: f.From, To: f.To + min(f.Length()+second, maxRecovery)}
}

// explains reports whether a fault accounts for a harm. It must cover most of the harm's time, and be large enough for
// it: a short failover explains neither a long wait nor a stuck holder, and slow commits don't explain a crash.
func (j *judgment) explains(f *Fault, h *Harm) bool {
	if f.Kind == Deadlock {
		return f.Overlaps(h.Span) && slices.Contains(f.Keys, h.Key)
	}
	during := f.withRecovery()
	if float64(during.Shared(h.Span).Length()) < most*float64(h.Length()) {
		return false
	}
	delay := during.Length()
	if f.Kind == SlowCommits {
		delay = commitsPerHold * j.longestCommit(h.Widened(maxRecovery))
	}
	if h.Symptom.IsWaiting() {
		return h.Behind.Held <= delay
	}
	return h.Length() <= 2*delay // a holder survives for about half of its lease
}

func (j *judgment) longestCommit(during units.Span) (longest units.Millis) {
	for _, c := range j.Commits {
		if c.Overlaps(during) {
			longest = max(longest, c.Longest)
		}
	}
	return longest
}

// isRecordedAs reports whether the server has recorded a kind of fault as a harm's cause.
func (j *judgment) isRecordedAs(kind CauseKind, h *Harm) bool {
	isVictim := kind == Outage && !h.Symptom.IsWaiting() && j.Victims[h.Token] && !h.hasOwnCause()
	return isVictim || h.Known != nil && h.Known.Kind == kind
}

func (j *judgment) isCausedBy(kind CauseKind, h *Harm) bool {
	if h.hasOwnCause() {
		return false
	}
	explains := func(f Fault) bool { return f.Kind == kind && j.explains(&f, h) }
	return j.isRecordedAs(kind, h) || slices.ContainsFunc(j.Faults, explains)
}

// faultBehind returns the kind of fault that has caused most of some harms, or "".
func (j *judgment) faultBehind(harms []*Harm) CauseKind {
	for _, kind := range []CauseKind{Deadlock, Outage, SlowCommits} {
		if shareOf(harms, func(h *Harm) bool { return j.isCausedBy(kind, h) }) >= most {
			return kind
		}
	}
	return ""
}

// faultOf returns the kind of the server's fault that takes a single harm, or "". A failed try or a short timeout
// may well have happened without the fault, so for that the time alone isn't enough.
func (j *judgment) faultOf(h *Harm) CauseKind {
	isTry := h.MayBeRoutine && h.Length() < second
	for _, kind := range []CauseKind{Outage, SlowCommits} {
		if j.isRecordedAs(kind, h) || !isTry && j.isCausedBy(kind, h) {
			return kind
		}
	}
	return ""
}

// splitOffFaults makes episodes of those harms of one symptom and pattern that belong to the server's faults, and
// returns the others. So a fault neither hides a problem that was going on anyway, nor is blamed on its culprit.
func (j *judgment) splitOffFaults(symptom Symptom, harms []*Harm) (others []*Harm, found []*Episode) {
	if !symptom.canBeOfFault() {
		return harms, nil
	}
	kindOf := map[*Harm]CauseKind{}
	having := func(kind CauseKind) []*Harm { return where(harms, func(h *Harm) bool { return kindOf[h] == kind }) }
	for _, h := range harms {
		if kind := j.faultOf(h); kind != "" {
			kindOf[h] = kind
		}
	}
	if len(kindOf) == 0 && len(j.Faults) == 0 {
		return harms, nil
	}
	others = having("")
	for _, s := range j.timesThatCount(symptom, others) {
		routine := endedIn(others, s)
		if kind := j.faultBehind(routine); kind.isOfServer() {
			for _, h := range routine {
				kindOf[h] = kind
			}
		}
	}

	for _, kind := range []CauseKind{Outage, SlowCommits} {
		taken := having(kind)
		for _, s := range clustersOf(taken, symptom.pause()) {
			own := endedIn(taken, s)
			if symptom == Lost || isSubstantial(Timeout, own) {
				found = append(found, j.episodeOf(symptom, callsOf(own)))
				lastOf(found).Cause.Kind = kind
				continue
			}
			for _, h := range own { // too few for an episode, but they may belong to another one
				delete(kindOf, h)
			}
		}
	}
	return having(""), found
}

// markShared marks the episodes of one pattern that count only a part of a symptom's harm in their time, because they
// share it with a fault.
func markShared(episodes []*Episode) {
	for _, e := range episodes {
		shares := func(other *Episode) bool {
			return other != e && other.Symptom == e.Symptom && e.Overlaps(units.Span{From: other.Noticed, To: other.To})
		}
		e.AtLeast = e.AtLeast || e.Symptom != Lost && slices.ContainsFunc(episodes, shares)
	}
}
