package listing

import (
	"slices"

	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/problems"
)

// This file tells the engine about the server's faults and about deadlocks, and adds their harm to their rows.

// sameTime is how far apart two measurements of one moment can be.
const sameTime = 30 * units.SecondMillis

// faults returns the times in which the server or a deadlock kept clients waiting. They include planned restarts.
func (v *review) faults() (list []problems.Fault) {
	times := map[problems.CauseKind][]units.Span{}
	for _, o := range v.past.Outages {
		times[problems.Outage] = append(times[problems.Outage], units.Span{From: o.From.Millis(), To: o.To.Millis()})
	}
	for _, e := range v.found {
		f := e.Fact
		for _, c := range e.Counts {
			if f.Kind != problems.KindStall || v.wasLeader(f.Where, c.Span) {
				times[f.Fault()] = append(times[f.Fault()], c.Span)
			}
		}
	}
	for _, kind := range []problems.CauseKind{problems.Outage, problems.SlowCommits} {
		for _, s := range units.United(times[kind], 0) {
			list = append(list, problems.Fault{Span: s, Kind: kind})
		}
	}
	for _, e := range v.eventsOf(events.Deadlock) {
		list = append(list, problems.Fault{Span: timeOf(e), Kind: problems.Deadlock, Keys: namesIn(stepsOf(e), keyOf)})
	}
	return list
}

// wasLeader reports whether a node was serving when its stall began. A single server has no ID.
func (v *review) wasLeader(node string, stall units.Span) bool {
	return node == "" || slices.ContainsFunc(v.past.Leaderships, func(t history.Term) bool {
		return t.Node == node && stall.Overlaps(units.Span{From: t.From.Millis(), To: t.Until.Millis() + units.MillisOf(noticeTime)})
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

// problems returns the detectors' problems with their harm, even if that came after the range, and what remains of
// the judged ones.
func (l *Listing) problems() []*problems.Problem {
	faults := l.faults()
	taken := groupBy(l.episodes, func(e *problems.Episode) *problems.Problem { return faultBehind(e, faults) })
	losses := filtered(l.episodes, func(e *problems.Episode) bool { return e.Symptom == problems.Lost })
	list := slices.Clone(faults)
	for _, p := range l.judged {
		if rest := withoutFaults(p, faults); rest != nil {
			list = append(list, rest)
		}
	}
	for _, fault := range faults {
		fault.Parts = append(fault.Parts, problems.PartsOf(taken[fault])...)
		isAfter := func(loss *problems.Episode) bool { return precedes(fault, loss) }
		fault.HasNoLosses = fault.Main().Fact.Kind == problems.KindOutage && !slices.ContainsFunc(losses, isAfter)
	}
	return list
}

// faults gives one incident one problem. An interruption includes the nodes that stood still or were down only at that
// time, and the slow commits and abandoned handshakes of its recovery. A node that was down includes its own stalls.
func (l *Listing) faults() []*problems.Problem {
	list := problems.Group(l.facts)
	for _, kind := range []string{problems.KindOutage, problems.KindNode} {
		for _, whole := range filtered(list, func(p *problems.Problem) bool { return p.Main().Fact.Kind == kind }) {
			list = slices.DeleteFunc(list, func(p *problems.Problem) bool {
				isPart := !p.IsCurrent(l.Now) && !whole.IsHarmless() && isPartOf(p.Parts[0], whole.Parts[0])
				if isPart {
					whole.Parts = append(whole.Parts, p.Parts...)
				}
				return isPart
			})
		}
	}
	return list
}

func isPartOf(part, whole problems.Part) bool {
	f, of := part[0].Fact, whole[0].Fact
	comesWithOutages := f.Kind == problems.KindNode || f.Kind == problems.KindStall || f.Kind == problems.KindCommits ||
		f.Place == problems.FailedHandshake
	isOwnStall := f.Kind == problems.KindStall && f.Where == of.Where
	isAtOtherTime := func(c problems.Count) bool {
		return !slices.ContainsFunc(whole.Counts(), func(w problems.Count) bool {
			return c.From >= w.From-sameTime && c.To <= w.To+sameTime
		})
	}
	mayBePart := of.Kind == problems.KindOutage && comesWithOutages || isOwnStall
	return mayBePart && !slices.ContainsFunc(part.Counts(), isAtOtherTime)
}

// withoutFaults returns what remains of a judged problem beside the faults, or nil. Safety findings and jobs keep
// their own rows, although their lost locks count for the fault too.
func withoutFaults(p *problems.Problem, faults []*problems.Problem) *problems.Problem {
	if p.IsSafety() || p.Has(func(e *problems.Episode) bool { return e.Symptom.IsOfJob() }) {
		return p
	}
	return p.Without(func(e *problems.Episode) bool { return faultBehind(e, faults) != nil })
}

// faultBehind returns the fault that has caused an episode, or nil. It prefers an outage to a stall.
func faultBehind(e *problems.Episode, faults []*problems.Problem) (found *problems.Problem) {
	isOfDeadlock := e.Cause.Kind == problems.Deadlock && e.Symptom.IsWaiting()
	if !e.IsOfFault() && !isOfDeadlock {
		return nil
	}
	sharesKey := func(other *problems.Episode) bool { return slices.ContainsFunc(e.Keys, other.HasKey) }
	for _, fault := range faults {
		f := fault.Main().Fact
		isOfKind := f.Fault() == e.Cause.Kind || e.Cause.Kind == problems.SlowCommits && fault.Has(slowsCommits)
		isOnItsKeys := !isOfDeadlock || fault.Has(sharesKey)
		if isOfKind && isOnItsKeys && precedes(fault, e) && (found == nil || f.Kind == problems.KindOutage) {
			found = fault
		}
	}
	return found
}

func slowsCommits(e *problems.Episode) bool { return e.Fact != nil && e.Fact.SlowsCommits }

// precedes reports whether a fault happened during an episode, or just before it.
func precedes(fault *problems.Problem, harm *problems.Episode) bool {
	during := units.Span{From: harm.From - sameTime, To: harm.To}
	return slices.ContainsFunc(fault.Parts[0], func(e *problems.Episode) bool { return e.HappenedIn(during) })
}
