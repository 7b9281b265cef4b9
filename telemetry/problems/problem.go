package problems

import (
	"cmp"
	"slices"

	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/internal/base/units"
)

// margin is how far apart two episodes can be and still happen at the same time.
const margin = 30 * second

// Problem is harm with one cause, or a harmless change. It is one row of the list.
type Problem struct {
	// Parts has the episodes of each symptom. The first one leads the row, and the others follow by their gravity.
	Parts       []Part
	HasNoLosses bool // it is an outage, and no lock was lost around its time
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

// Group joins episodes, which have the gravest first, to problems. A fact joins only its own repeats.
func Group(episodes []*Episode) (list []*Problem) {
	type member struct {
		*Episode
		problem int
	}
	var members [][]*Episode // of each problem
	ofPattern, ofCause, ofProgram := map[string][]member{}, map[causeID][]member{}, map[string][]member{}
	for _, e := range episodes {
		m := member{e, len(members)}
		belongs := func(other member) bool {
			mayBelong := e.mayRepeat(other.Episode) || e.isNear(other.Episode) // this is quick
			return mayBelong && e.belongsWith(other.Episode)
		}
		for _, others := range [][]member{ofPattern[e.Pattern], ofCause[e.causeID()], ofProgram[e.Cause.Program]} {
			if at := slices.IndexFunc(others, belongs); at >= 0 {
				m.problem = others[at].problem
				break
			}
		}
		if m.problem == len(members) {
			members = append(members, nil)
		}
		members[m.problem] = append(members[m.problem], e)
		ofPattern[e.Pattern], ofCause[e.causeID()] = append(ofPattern[e.Pattern], m), append(ofCause[e.causeID()], m)
		ofProgram[e.Cause.Program] = append(ofProgram[e.Cause.Program], m)
	}
	for _, own := range members {
		list = append(list, ProblemOf(own))
	}
	return list
}

func (e *Episode) isNear(other *Episode) bool { return other.Widened(margin).Overlaps(e.Span) }

// mayRepeat reports whether two episodes at different times can be one problem. They need the same pattern, except that
// a program which keeps losing locks may do so on keys that differ in a name, such as "tenant:acme".
func (e *Episode) mayRepeat(other *Episode) bool {
	areLosses := e.Symptom == Lost && other.Symptom == Lost && e.Cause.Program != ""
	return e.Pattern == other.Pattern || areLosses && e.prefix() == other.prefix()
}

func (e *Episode) prefix() string {
	g := grouping.Group{Owner: grouping.Owner{Namespace: e.Namespace}, Pattern: e.Pattern}
	return cmp.Or(g.Prefix(), e.Pattern)
}

// isOtherOutage reports whether two episodes are each due to one long hold of another key. A row names only one hold,
// so they share it only if one client had both at the same time.
func (e *Episode) isOtherOutage(other *Episode) bool {
	isOutage := func(c *Cause) bool { return c.Kind == LongHold && c.Key != "" && c.Is >= float64(LongWait) }
	areTogether := e.isNear(other) && e.Cause.Client == other.Cause.Client
	return isOutage(&e.Cause) && isOutage(&other.Cause) && e.Cause.Key != other.Cause.Key && !areTogether
}

// belongsWith reports whether an episode repeats one that is at least as grave, shares its cause, or is its effect.
func (e *Episode) belongsWith(graver *Episode) bool {
	if e.Namespace != graver.Namespace || e.isOtherOutage(graver) {
		return false
	}
	isSamePattern := e.Pattern == graver.Pattern
	isCauseComparable := e.Cause.Kind != "" || e.Symptom == graver.Symptom && isSamePattern
	isSameCause := e.causeID() == graver.causeID() && isCauseComparable
	areAlike := e.Symptom.IsWaiting() && graver.Symptom.IsWaiting() || e.Symptom.IsOfJob() && graver.Symptom.IsOfJob()
	isSameHarm := e.Symptom == graver.Symptom || areAlike
	if isSameCause && isSameHarm && e.mayRepeat(graver) {
		return true
	}
	shared := e.Shared(graver.Widened(margin)).Length()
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
	case e.IsOfFault() != graver.IsOfFault():
		return isSameCause && isSamePattern
	case e.Symptom == graver.Symptom && e.topic() != graver.topic():
		return isSameCause && e.Cause.Kind != Exit // two jobs fail for reasons of their own
	}
	return isSameCause || isWithin && (isSameCulprit || areAlike || e.Cause.Kind == "")
}

// PartsOf sorts episodes by their symptoms, the gravest first.
func PartsOf(episodes []*Episode) (parts []Part) {
	for _, e := range slices.SortedFunc(slices.Values(episodes), byGravity) {
		last := len(parts) - 1
		if last < 0 || parts[last][0].Symptom != e.Symptom {
			parts, last = append(parts, nil), last+1
		}
		parts[last] = append(parts[last], e)
	}
	return parts
}

// ProblemOf returns the problem that consists of some episodes, or nil if there are none.
func ProblemOf(episodes []*Episode) *Problem {
	parts := PartsOf(episodes)
	if parts == nil {
		return nil
	}
	at := leadOf(parts)
	return &Problem{Parts: slices.Concat(parts[at:at+1], parts[:at], parts[at+1:])}
}

// leadOf returns which of some parts, the gravest first, leads their row. That is a safety finding, or else the harm
// that began first, so that a problem's ending doesn't replace its cause.
func leadOf(parts []Part) int {
	harms := where(parts, func(p Part) bool { return !p[0].IsHarmless() })
	if len(harms) == 0 || parts[0][0].Symptom.isSafety() {
		return 0
	}
	first := slices.MinFunc(harms, func(a, b Part) int { return cmp.Compare(a.began(), b.began()) })
	isDelay := func(p Part) bool { return p[0].Symptom.IsWaiting() || p[0].Symptom == JobAlert }
	return slices.IndexFunc(harms, func(p Part) bool {
		beganTogether := p.began()-first.began() < Step
		isSameDelay := isDelay(p) && isDelay(first) && p.main().Overlaps(first.main().Span) // only a graver degree
		return beganTogether || isSameDelay
	})
}

// Has reports whether a test is true for any of the problem's episodes. p may be nil.
func (p *Problem) Has(matches func(*Episode) bool) bool {
	return p != nil && slices.ContainsFunc(p.Parts, func(part Part) bool { return slices.ContainsFunc(part, matches) })
}

// Includes reports whether the problem has an episode, or a part of it.
func (p *Problem) Includes(e *Episode) bool {
	return p.Has(func(own *Episode) bool { return own.ID == e.ID && own.Pattern == e.Pattern })
}

// HasOtherCause reports whether the problem has a symptom of some episodes on their pattern, but for another reason.
func (p *Problem) HasOtherCause(others []*Episode) bool {
	return slices.ContainsFunc(others, func(other *Episode) bool {
		return p.Has(func(e *Episode) bool {
			return e.Symptom == other.Symptom && e.Pattern == other.Pattern && e.causeID() != other.causeID()
		})
	})
}

// Only returns the problem with those of its episodes for which a test is true, or nil if there are none.
func (p *Problem) Only(matches func(*Episode) bool) *Problem {
	return ProblemOf(where(slices.Concat(p.Parts...), matches))
}

// Without returns what remains of the problem without some episodes, or nil if no harm does.
func (p *Problem) Without(matches func(*Episode) bool) *Problem {
	rest := p.Only(func(e *Episode) bool { return !matches(e) })
	if rest == nil || rest.IsHarmless() != p.IsHarmless() {
		return nil
	}
	return rest
}

// In returns what happened in a span, or nil. With isCurrent, it includes the episodes for which that is true.
// Each episode is cut to the minutes that reach into the span.
func (p *Problem) In(asked units.Span, isCurrent func(*Episode) bool) *Problem {
	var kept []*Episode
	for _, e := range slices.Concat(p.Parts...) {
		counts := where(e.Counts, func(c Count) bool { return c.Overlaps(asked) })
		switch {
		case len(counts) == len(e.Counts), len(counts) == 0 && isCurrent(e):
			kept = append(kept, e)
		case len(counts) > 0:
			cut := *e
			cut.Counts, cut.Span = counts, counts[0].Span
			for _, c := range counts {
				cut.Span = cut.Covering(c.Span)
			}
			kept = append(kept, &cut)
		}
	}
	return ProblemOf(kept)
}

// During returns the whole episodes that happened at the same time as a span, or nil. It follows the leading one to its
// end, so it includes the harm that this led to after the span.
func (p *Problem) During(asked units.Span) *Problem {
	first := p.overlapping(asked)
	if first == nil {
		return nil
	}
	return p.overlapping(units.Span{From: asked.From, To: max(asked.To, first.Parts[0][0].To)})
}

func (p *Problem) overlapping(asked units.Span) *Problem {
	return p.Only(func(e *Episode) bool { return e.Overlaps(asked.Widened(margin)) })
}

// IsCurrent reports whether any of the problem's harms goes on, or the change if it has no harm.
func (p *Problem) IsCurrent(now units.Millis) bool { return p.ongoing(now) != nil }

// ongoing returns the part of the problem that is still happening, or nil.
func (p *Problem) ongoing(now units.Millis) *Problem {
	return p.Only(func(e *Episode) bool { return e.IsCurrent(now) && e.IsHarmless() == p.IsHarmless() })
}

// IsCurrent reports whether the episode is still happening.
func (e *Episode) IsCurrent(now units.Millis) bool { return now < e.CurrentUntil }

// IsHarmless reports whether the problem is only a change.
func (p *Problem) IsHarmless() bool { return p.Parts[0][0].IsHarmless() }

// IsSafety reports whether the problem has a safety finding.
func (p *Problem) IsSafety() bool { return p.Parts[0][0].Symptom.isSafety() }

// Main returns the episode whose cause is the problem's.
func (p *Problem) Main() *Episode { return p.Parts[0].main() }

// main returns the largest episode, so that a small repeat doesn't replace its cause. Of a job's failures, findings and
// changes it returns the last one, because their sentences describe the last run and today's value.
func (p Part) main() *Episode {
	if p[0].Symptom == FailedRun || p[0].Fact != nil || p[0].IsHarmless() {
		return p[0]
	}
	return slices.MaxFunc(p, func(a, b *Episode) int { return cmp.Compare(a.size(), b.size()) })
}

func (p Part) first() *Episode {
	return slices.MinFunc(p, func(a, b *Episode) int { return cmp.Compare(a.began(), b.began()) })
}

func (p Part) began() units.Millis { return p.first().began() }

// Span returns the time from the first episode's start to the last one's end.
func (p Part) Span() (whole units.Span) {
	for _, e := range p {
		whole = covering(whole, e.Span)
	}
	return whole
}

// Counts returns the counts of all episodes, those of the oldest first.
func (p Part) Counts() []Count {
	counts := []Count{}
	for _, e := range slices.Backward(p) {
		counts = append(counts, e.Counts...)
	}
	return counts
}

// total adds up the episodes' counts. The sum has no span.
func (p Part) total() (sum Count, atLeast bool) {
	for _, e := range p {
		atLeast = atLeast || e.AtLeast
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
		harms[e.Pattern] += e.size()
	}
	for _, pattern := range ByCount(harms) {
		names = append(names, nameOf[pattern])
	}
	return names
}
