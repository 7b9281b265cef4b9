package problems

import (
	"slices"

	"github.com/ticketing-io/ticketing/internal/base/limits"
	"github.com/ticketing-io/ticketing/internal/base/units"
)

// A state is an episode that says what is wrong with a job, a key or the server right now. It has a Finding, and isn't
// stored. Harm from before its Noticed doesn't belong to it, and its span is zero unless its start is known.

// WithStates gives each state the problems that it continues, or else a problem of its own. Those come first.
// A state needs none if it is harmless, or if a row about several keys already stands for it and it isn't an incident.
func WithStates(list []*Problem, states []*Episode, now units.Millis) (current []*Problem) {
	all := slices.Clone(list)
	for _, s := range states {
		var own *Problem
		list, own = s.take(list, now)
		standsForIt := func(p *Problem) bool { return s.Continues(p, now) && (s.Finding.Kind == "queue" || s.leads(p)) }
		mayShareRow := s.Finding.Kind == "queue" || s.Finding.Kind == "job" && s.From == 0
		switch {
		case own != nil:
			current = append(current, own.With(s, s.leads(own)))
		case s.IsHarmless():
		case !mayShareRow || !slices.ContainsFunc(all, standsForIt):
			current = append(current, problemOf(Part{s}).With(s, true))
		}
	}
	for i, p := range list { // what remains of a job's problem may be shared with other hosts
		isShared := func(s *Episode) bool {
			return s.Finding.Kind == "job" && s.Continues(p, now) && s.Continues(p.Without(s.owns), now)
		}
		if at := slices.IndexFunc(states, isShared); at >= 0 {
			list[i] = p.With(new(*states[at]), false)
		}
	}
	return append(current, list...)
}

// With returns a copy of the problem that has a state. leads means that the state's sentences come first.
func (p *Problem) With(state *Episode, leads bool) *Problem {
	return &Problem{Parts: p.Parts, State: state, StateLeads: leads, HasNoLosses: p.HasNoLosses}
}

// take removes from a list what a state continues, and returns that as one problem, or nil.
// Jobs and deadlocks take only the episodes of their keys, so that none gets the link or the start of another.
func (s *Episode) take(list []*Problem, now units.Millis) (rest []*Problem, own *Problem) {
	var taken []*Episode
	hasOtherCause := func(e *Episode) bool { // then it keeps its row, because a row names one cause for each symptom
		return slices.ContainsFunc(taken, func(t *Episode) bool {
			return t.Symptom == e.Symptom && t.Pattern == e.Pattern && t.causeID() != e.causeID()
		})
	}
	for i, p := range list {
		if !s.Continues(p, now) {
			continue
		}
		if p.Main().Finding != nil || !s.Finding.IsOfJobs() && s.Finding.Kind != "deadlock" {
			return slices.Delete(list, i, i+1), p
		}
		if part := p.Only(s.owns); s.Continues(part, now) && !part.Has(hasOtherCause) {
			taken, list[i] = append(taken, slices.Concat(part.Parts...)...), p.Without(s.owns)
		}
	}
	return slices.DeleteFunc(list, func(p *Problem) bool { return p == nil }), problemOf(taken)
}

func (s *Episode) owns(e *Episode) bool {
	return s.Finding.Kind != "job" && slices.ContainsFunc(s.Keys, e.HasKey) || slices.Equal(e.Keys, s.Keys)
}

// Continues reports whether a state is how a problem stands now. p may be nil. A job's safety finding keeps its row.
func (s *Episode) Continues(p *Problem, now units.Millis) bool {
	if p == nil {
		return false
	}
	kind, detected := s.Finding.Kind, p.Parts[0][0].Finding
	return p.Has(func(e *Episode) bool {
		isOnItsKeys := func() bool { return slices.ContainsFunc(s.Keys, e.HasKey) }
		switch {
		case kind == "deadlock":
			return e.Cause.Kind == Deadlock && e.IsCurrent(now) && isOnItsKeys()
		case detected != nil:
			return kind == "nodes" && detected.Kind == "node" && detected.Where == s.Finding.Where && e.IsCurrent(now)
		case s.Finding.IsOfJobs():
			isOfJob := e.Symptom.IsOfJob() || e.Symptom == Lost && kind == "job"
			return isOfJob && e.To >= s.Noticed && !p.IsSafety() && isOnItsKeys()
		case kind == "queue": // a stuck hold is still in the way, however seldom requests come
			return e.Symptom.IsWaiting() && (e.IsCurrent(now) || s.From != 0 && e.To >= s.From) && isOnItsKeys()
		case kind == "quota":
			return e.Symptom == Rejected && e.IsCurrent(now) && e.Namespace == s.Finding.Where
		}
		return s.Cause.Kind == Refusal && e.Symptom == Rejected && e.To >= now-units.MillisOf(limits.Window)
	})
}

// leads reports whether a state words the row of a problem. It doesn't if the episodes know the cause better, as they
// do for the load, or for a job whose trouble began otherwise: a hung run that is killed has not just failed.
func (s *Episode) leads(p *Problem) bool {
	switch s.Finding.Kind {
	case "job":
		return !s.IsHarmless() && s.Finding.Code == p.Main().code()
	case "limit", "deadlock", "nodes", "line", "machine", "machines":
		return !p.IsSafety()
	}
	return false
}

// hasCurrentState is false if the state only adds to the row: a warning outlasts its rejections, and a pause goes on
// only for the runs that it skips.
func (p *Problem) hasCurrentState() bool {
	if p.State == nil || p.StateLeads {
		return p.StateLeads
	}
	isSkipped := p.Main().Cause.Kind == Paused && p.Main().To >= p.State.Finding.Since
	return p.State.Cause.Kind != Refusal && (!p.State.IsHarmless() || isSkipped)
}
