package listing

import (
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/problems"
	"github.com/ticketing-io/ticketing/telemetry/recent"
)

// This file tells the engine about the server's faults and about deadlocks, and adds their harm to their rows.

// faultKindOf returns the kind of cause that a detector's fact is for the clients' harm, or "".
func faultKindOf(f *recent.Fact) problems.CauseKind {
	switch {
	case f.Kind == "outage", f.Kind == "stall":
		return problems.Outage
	case f.Kind == "deadlock":
		return problems.Deadlock
	case f.SlowsCommits:
		return problems.SlowCommits
	}
	return ""
}

// causeOf returns the cause that selects the advice for a detector's fact, or "".
func causeOf(f *recent.Fact) problems.CauseKind {
	switch {
	case f.Kind == "outage" && f.Place != "":
		return problems.LostMajority
	case f.Kind == "node" && !f.Neutral:
		return problems.NodeDown
	}
	return faultKindOf(f)
}

// faults returns the times in which the server or a deadlock kept clients waiting. They include planned restarts.
func (v *review) faults() (list []problems.Fault) {
	times := map[problems.CauseKind][]units.Span{}
	for _, o := range v.past.Outages {
		times[problems.Outage] = append(times[problems.Outage], units.Span{From: o.From.Millis(), To: o.To.Millis()})
	}
	for _, f := range v.Facts {
		kind := faultKindOf(&f)
		for _, o := range f.Occurrences {
			if f.Kind != "stall" || v.wasLeader(f.Where, o) {
				times[kind] = append(times[kind], units.Span{From: o.From, To: o.To})
			}
		}
	}
	for _, kind := range []problems.CauseKind{problems.Outage, problems.SlowCommits} {
		list = append(list, problems.FaultsOf(kind, times[kind])...)
	}
	for _, e := range v.eventsOf(events.Deadlock) {
		during := units.Span{From: timeOf(e).From, To: timeOf(e).To}
		list = append(list, problems.Fault{Span: during, Kind: problems.Deadlock, Keys: namesIn(stepsOf(e), keyOf)})
	}
	return list
}

// wasLeader reports whether a node was serving when its stall began. A single server has no ID.
func (v *review) wasLeader(node string, stall recent.Occurrence) bool {
	return node == "" || slices.ContainsFunc(v.past.Leaderships, func(t history.Term) bool {
		return t.Node == node && stall.Overlaps(t.From.Millis(), t.Until.Millis()+units.MillisOf(noticeTime))
	})
}

// victimsAmong returns the tokens of the holds that the history knows to be lost in an outage.
func (e *Evidence) victimsAmong(holds []*problems.Hold) map[uint64]bool {
	victims, causes := map[uint64]bool{}, e.History.Causes()
	for _, h := range holds {
		if len(e.past.Outages) > 0 && h.Ending > problems.Errored {
			id, _ := causes.OutageOfGrant(h.Token)
			victims[h.Token] = id != ""
		}
	}
	return victims
}

// addHarms adds to the detectors' rows the harm that each has caused, even if that came after the listing's range.
func (l *Listing) addHarms(detected []*entry) {
	taken := groupBy(l.episodes, func(e *problems.Episode) *entry { return faultBehind(e, detected) })
	losses := filtered(l.episodes, func(e *problems.Episode) bool { return e.Symptom == problems.Lost })
	for _, fault := range detected {
		fault.addHarm(taken[fault], l.Now)
		if fault.Kind == "outage" && !slices.ContainsFunc(losses, fault.precedes) {
			fault.addSentence("No lock is known to have been lost.")
		}
	}
}

// withoutFaults returns what remains of the judged problems beside the detectors' rows. Safety findings and jobs keep
// their own rows, although their lost locks count for the fault too.
func (l *Listing) withoutFaults(detected []*entry) (remaining []*problems.Problem) {
	for _, p := range l.judged {
		keepsRow := p.IsSafety() || p.Has(func(e *problems.Episode) bool { return e.Symptom.IsOfJob() })
		rest := p.Only(func(e *problems.Episode) bool { return keepsRow || faultBehind(e, detected) == nil })
		if rest != nil && rest.IsHarmless() == p.IsHarmless() {
			remaining = append(remaining, rest)
		}
	}
	return remaining
}

// faultBehind returns the row of the fault that has caused an episode, or nil. It prefers an outage to a stall.
func faultBehind(e *problems.Episode, detected []*entry) *entry {
	isOfDeadlock := e.Cause.Kind == problems.Deadlock && e.Symptom.IsWaiting()
	if !e.IsOfFault() && !isOfDeadlock {
		return nil
	}
	var found *entry
	for _, fault := range detected {
		hasItsKey := func(key string) bool { return hasKey(fault.Keys, key) }
		if isOfDeadlock && !slices.ContainsFunc(e.Keys, hasItsKey) {
			continue
		}
		hasItsCommits := fault.SlowsCommits && e.Cause.Kind == problems.SlowCommits // as an outage can have
		isOfKind := faultKindOf(&fault.Fact) == e.Cause.Kind || hasItsCommits
		if isOfKind && fault.precedes(e) && (found == nil || fault.Kind == "outage") {
			found = fault
		}
	}
	return found
}

// precedes reports whether a fault happened during an episode, or just before it.
func (e *entry) precedes(harm *problems.Episode) bool {
	return e.HappenedIn(harm.From-sameTime, harm.To)
}

// addHarm puts a fault's lost locks into its summary, and each pattern's waiting into its detail.
func (e *entry) addHarm(episodes []*problems.Episode, now units.Millis) {
	var lost problems.Part
	for _, part := range problems.PartsOf(episodes) {
		effect := part.Fact()
		e.AddNames(&effect)
		e.Current = e.Current || slices.ContainsFunc(part, func(h *problems.Episode) bool { return h.IsCurrent(now) })
		if part[0].Symptom == problems.Lost {
			lost = part
			continue
		}
		e.Detail += "\n" + effect.Where + ": " + part.Harm()
	}
	if lost != nil {
		e.addSentence(lost.Losses())
	}
}

// addSentence appends to the summary, and to the first line of the detail, which the page shows.
func (e *entry) addSentence(text string) {
	e.Summary += " " + text
	first, rest, hasMore := strings.Cut(e.Detail, "\n")
	e.Detail = first + " " + text
	if hasMore {
		e.Detail += "\n" + rest
	}
}
