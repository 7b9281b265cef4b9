package listing

import (
	"slices"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/finding"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/limits"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/problems"
)

// This file decides which episodes appear under which open findings.

// Problem is a row of the list. It has open findings, episodes, or both.
type Problem struct {
	problems.Row
	Concern *apitypes.Concern // of its first finding, if that stands for the row

	Findings finding.List
	Of       *problems.Problem // nil without episodes

	isPart bool // it has only one job's episodes of its finding's group
}

// Problems returns the rows: the current problems, the earlier ones with the gravest first, and the harmless changes.
// open must be complete, because a problem without its finding reads as over.
func (l *Listing) Problems(open finding.List) []Problem {
	past, list := l.problems(), []Problem{}
	for _, f := range open {
		var own *problems.Problem
		past, own = l.take(&f, past)
		if own == nil {
			shared := slices.IndexFunc(list, func(p Problem) bool { return mayShare(&f, &p) && l.goesOnAs(p.Of, &f) })
			if shared >= 0 {
				list[shared].Findings = append(list[shared].Findings, f)
				continue
			}
		}
		if own != nil || !isAside(&f) {
			list = append(list, Problem{Findings: finding.List{f}, Of: own})
		}
	}
	for _, p := range past {
		list = append(list, Problem{Of: p})
	}
	for i := range list {
		list[i].describe(l.Span, l.Now)
	}
	slices.SortStableFunc(list, func(x, y Problem) int { return x.rank() - y.rank() })
	return list
}

// isAside reports whether a finding, such as a pause, only adds to a row that exists anyway.
func isAside(f *finding.Finding) bool { return f.Kind.Neutral && f.Kind.Role == finding.Remarks }

// mayShare reports whether a finding needs no row beside one that has its episodes. One crontab entry has the same
// episodes on all hosts, so until they have an incident, its hosts with the same trouble share a row.
func mayShare(f *finding.Finding, p *Problem) bool {
	first := &p.Findings[0]
	areAlike := f.Kind == finding.BadJob && first.Kind == finding.BadJob && f.JobState == first.JobState
	return areAlike || f.Kind.Role != finding.Leads && (isAside(f) || f.Kind.Neutral == first.Kind.Neutral)
}

// take removes from a list the episodes that belong under a finding, and returns them as one problem, or nil.
func (l *Listing) take(f *finding.Finding, past []*problems.Problem) (rest []*problems.Problem, own *problems.Problem) {
	var taken []*problems.Episode
	for i, p := range past {
		switch {
		case !l.goesOnAs(p, f):
		case p.Main().Fact == nil:
			belongs := func(e *problems.Episode) bool { return includes(e, f) || l.isBeside(e, p, f) }
			if part := p.Only(belongs); !part.HasOtherCause(taken) { // a row names one cause for each symptom
				taken, past[i] = append(taken, slices.Concat(part.Parts...)...), p.Without(belongs)
			}
		case taken == nil && (f.Kind.About == finding.OfMember || f.Kind.About == finding.OfCycle):
			return slices.Delete(past, i, i+1), p
		}
	}
	return slices.DeleteFunc(past, func(p *problems.Problem) bool { return p == nil }), problems.ProblemOf(taken)
}

// isBeside reports whether an episode is another current symptom on the pattern of a key that is waited for. Long waits
// come and go, and must not split their problem's row each time.
func (l *Listing) isBeside(e *problems.Episode, p *problems.Problem, f *finding.Finding) bool {
	isNeighbor := func(other *problems.Episode) bool { return other.Pattern == e.Pattern && includes(other, f) }
	return f.Kind.About == finding.OfWaits && e.IsCurrent(l.Now) && p.Has(isNeighbor)
}

// goesOnAs reports whether a finding is how a problem stands now. p may be nil. An overlap always keeps its own row.
func (l *Listing) goesOnAs(p *problems.Problem, f *finding.Finding) bool {
	return p.Has(func(e *problems.Episode) bool { return l.isHarmOf(e, f) && includes(e, f) }) && !p.IsSafety()
}

// isHarmOf reports whether an episode has the symptom and the time that fit a finding.
func (l *Listing) isHarmOf(e *problems.Episode, f *finding.Finding) bool {
	isSince := e.To >= units.UnixMillis(f.HarmSince)
	goesOn := e.IsCurrent(l.Now) || isSince && !f.HarmSince.IsZero()
	switch f.Kind.About {
	case finding.OfJob:
		return isSince && (e.Symptom.IsOfJob() || e.Symptom == problems.Lost)
	case finding.OfJobs:
		return isSince && e.Symptom.IsOfJob()
	case finding.OfWaits:
		return goesOn && e.Symptom.IsWaiting()
	case finding.OfCycle:
		return goesOn && e.Cause.Kind == problems.Deadlock
	}
	return goesOn
}

// reasons has the reason with which a limit rejects requests, if it isn't the limit's name.
var reasons = map[string]service.Refusal{
	limits.Connections: service.RefusedCrowded, limits.HTTPConnections: service.RefusedCrowded,
	limits.Jobs: service.RefusedJobs, limits.WatchedJobs: service.RefusedJobs,
}

// includes reports whether an episode includes a finding's subject.
func includes(e *problems.Episode, f *finding.Finding) bool {
	switch f.Kind.About {
	case finding.OfMember:
		return e.Fact != nil && e.Fact.Kind == problems.KindNode && e.Fact.Where == f.Node
	case finding.OfLimit:
		other, hasOther := reasons[f.Limit]
		isItsReason := e.Cause.Reason == f.Limit || hasOther && e.Cause.Reason == other.String()
		return e.Symptom == problems.Rejected && isItsReason
	case finding.OfNamespace:
		return e.Symptom == problems.Rejected && e.Namespace == f.Namespace
	}
	return slices.ContainsFunc(f.Keys, e.HasKey)
}

func (p *Problem) rank() int {
	switch {
	case p.Neutral:
		return 3
	case p.Current:
		return 0
	case p.Severe:
		return 1
	}
	return 2
}
