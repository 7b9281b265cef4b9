package problems

import (
	"cmp"
	"maps"
	"slices"
)

// margin is how far apart two episodes can be and still happen at the same time.
const margin = 30 * second

// Problem is harm with one cause, or a harmless change. It is one row of the list.
type Problem struct {
	ID string
	// Parts has the episodes of each symptom, the gravest first. The others are the effects of the first.
	Parts []Part
}

// Part has episodes of one symptom, the last one first.
type Part []*Episode

// causeID is what the causes of repeats have in common.
type causeID struct {
	namespace string
	kind      CauseKind
	who       string
}

func (e *Episode) causeID() causeID {
	c := &e.Cause
	id := causeID{e.Namespace, c.Kind, c.Program}
	switch {
	case e.IsHarmless():
		id.who += string(c.Measure)
		if c.Is < c.Was {
			id.who += "-"
		}
	case c.isOfBlocker(), c.Kind == Shift && c.Measure == HoldTime: // more or less of the same
		id.kind = Blocker
	case c.Kind == Outage, c.Kind == SlowCommits:
		id.who = ""
	case c.Kind == NotStarted:
		id.who = c.Host()
	case c.Kind == Refusal, c.Kind == Quota, c.Kind == Crowd:
		id.kind, id.who = Refusal, c.Reason
	case c.Kind == Paused, c.Kind == ByAdmin, c.Kind == Incident:
		id.who = c.Reason
	}
	return id
}

// Group joins episodes, which have the gravest first, to problems. It leaves out the detectors' facts.
func Group(episodes []*Episode) (list []*Problem) {
	type member struct {
		*Episode
		problem *Problem
	}
	ofPattern, ofCause, ofProgram := map[string][]member{}, map[causeID][]member{}, map[string][]member{}
	for _, e := range episodes {
		if e.Symptom == OfServer {
			continue
		}
		m := member{Episode: e}
		belongs := func(other member) bool {
			mayBelong := other.Pattern == e.Pattern || other.widened(margin).Overlaps(e.Span) // this is quick
			return mayBelong && e.belongsWith(other.Episode)
		}
		for _, others := range [][]member{ofPattern[e.Pattern], ofCause[e.causeID()], ofProgram[e.Cause.Program]} {
			if at := slices.IndexFunc(others, belongs); at >= 0 {
				m.problem = others[at].problem
				break
			}
		}
		if m.problem == nil {
			m.problem = new(Problem)
			list = append(list, m.problem)
		}
		m.problem.add(e)
		ofPattern[e.Pattern], ofCause[e.causeID()] = append(ofPattern[e.Pattern], m), append(ofCause[e.causeID()], m)
		ofProgram[e.Cause.Program] = append(ofProgram[e.Cause.Program], m)
	}
	for _, p := range list {
		p.ID = slices.MinFunc(slices.Concat(p.Parts...), func(a, b *Episode) int {
			return cmp.Or(cmp.Compare(a.From, b.From), byGravity(a, b))
		}).ID
	}
	return list
}

// belongsWith reports whether an episode repeats one that is at least as grave, shares its cause, or is its effect.
func (e *Episode) belongsWith(graver *Episode) bool {
	if e.Namespace != graver.Namespace {
		return false
	}
	isSamePattern := e.Pattern == graver.Pattern
	isCauseComparable := e.Cause.Kind != "" || e.Symptom == graver.Symptom && isSamePattern
	isSameCause := e.causeID() == graver.causeID() && isCauseComparable
	areAlike := e.Symptom.IsWaiting() && graver.Symptom.IsWaiting() || e.Symptom.IsOfJob() && graver.Symptom.IsOfJob()
	isSameHarm := e.Symptom == graver.Symptom || areAlike
	if isSameCause && isSameHarm && isSamePattern {
		return true
	}
	shared := e.Shared(graver.widened(margin)).Length()
	if shared < 0 {
		return false
	}
	isWithin := isSamePattern && 2*shared >= e.Length()
	who, other := &e.Cause.Culprit, &graver.Cause.Culprit
	isSameProgram := who.Program != "" && who.Program == other.Program
	isSameClient := who.Client != "" && who.Client == other.Client
	isSameCulprit := isSameProgram && (isSameClient || who.Rollout != 0 && who.Rollout == other.Rollout)
	switch {
	case e.IsHarmless():
		return isSameCause || isSameProgram && !graver.IsHarmless() || isWithin
	case isSamePattern && e.Symptom == JobAlert && graver.Symptom.IsOfJob(): // an alert outlasts what it is about
		return true
	case graver.Symptom == Overlap && (e.Symptom == Lost || e.Symptom == Revoked): // each overlap begins with one
		return isSamePattern || isSameCause
	case e.Symptom == graver.Symptom && !isSamePattern:
		return isSameCause && e.Cause.Kind != Exit // two jobs fail for reasons of their own
	}
	return isSameCause || isWithin && (isSameCulprit || areAlike || e.Cause.Kind == "")
}

func (p *Problem) add(e *Episode) {
	at := slices.IndexFunc(p.Parts, func(part Part) bool { return part[0].Symptom == e.Symptom })
	if at < 0 {
		p.Parts = append(p.Parts, Part{e})
		return
	}
	p.Parts[at] = append(p.Parts[at], e)
}

// In returns what happened in a span, or nil. With isCurrent, it includes the episodes for which that is true.
// Each episode is cut to the minutes that reach into the span.
func (p *Problem) In(asked Span, isCurrent func(*Episode) bool) *Problem {
	result := &Problem{ID: p.ID}
	for _, e := range slices.Concat(p.Parts...) {
		counts := where(e.Counts, func(c Count) bool { return c.Overlaps(asked) })
		switch {
		case len(counts) == len(e.Counts), len(counts) == 0 && isCurrent(e):
			result.add(e)
		case len(counts) > 0:
			cut := *e
			cut.Counts, cut.Span = counts, counts[0].Span
			for _, c := range counts {
				cut.Span = cut.covering(c.Span)
			}
			result.add(&cut)
		}
	}
	if result.Parts == nil {
		return nil
	}
	return result
}

// During returns the whole episodes that happened at the same time as a span, or nil. It follows the gravest of them
// to its end, so it includes the harm that this led to after the span.
func (p *Problem) During(asked Span) *Problem {
	first := p.overlapping(asked)
	if first == nil {
		return nil
	}
	return p.overlapping(Span{asked.From, max(asked.To, first.Main().To)})
}

func (p *Problem) overlapping(asked Span) *Problem {
	result := &Problem{ID: p.ID}
	for _, e := range slices.Concat(p.Parts...) {
		if e.Overlaps(asked.widened(margin)) {
			result.add(e)
		}
	}
	if result.Parts == nil {
		return nil
	}
	return result
}

// IsCurrent reports whether the gravest symptom is still happening, or somebody is still kept waiting.
func (p *Problem) IsCurrent(now int64) bool {
	return slices.ContainsFunc(slices.Concat(p.Parts...), func(e *Episode) bool {
		return e.IsCurrent(now) && (e.Symptom == p.Main().Symptom || e.Symptom.IsWaiting())
	})
}

// IsCurrent reports whether the episode is still happening.
func (e *Episode) IsCurrent(now int64) bool { return now < e.CurrentUntil }

// End returns when the problem's last harm of any kind ended.
func (p *Problem) End() int64 {
	return slices.MaxFunc(slices.Concat(p.Parts...), func(a, b *Episode) int { return cmp.Compare(a.To, b.To) }).To
}

// IsHarmless reports whether the problem is only a change.
func (p *Problem) IsHarmless() bool { return p.Parts[0][0].IsHarmless() }

// Main returns the last episode of the gravest symptom. Its cause is the problem's.
func (p *Problem) Main() *Episode { return p.Parts[0][0] }

// total adds up the episodes' counts.
func (p Part) total() (sum Count, atLeast bool) {
	sum.Span = p[0].Span
	for _, e := range p {
		sum.Span, atLeast = sum.covering(e.Span), atLeast || e.AtLeast
		for _, c := range e.Counts {
			sum.N, sum.Of = sum.N+c.N, sum.Of+c.Of
		}
	}
	return sum, atLeast
}

// places returns each pattern of the episodes, or its only affected key. The most affected one comes first.
func (p Part) places() (names []string) {
	nameOf, harms := map[string]string{}, map[string]int64{}
	for _, e := range p {
		if name, isKnown := nameOf[e.Pattern]; isKnown && name != e.place() {
			nameOf[e.Pattern] = e.Pattern
		} else {
			nameOf[e.Pattern] = e.place()
		}
		sum, _ := Part{e}.total()
		harms[e.Pattern] += sum.N
	}
	byHarm := func(a, b string) int { return cmp.Or(cmp.Compare(harms[b], harms[a]), cmp.Compare(a, b)) }
	for _, pattern := range slices.SortedFunc(maps.Keys(harms), byHarm) {
		names = append(names, nameOf[pattern])
	}
	return names
}
