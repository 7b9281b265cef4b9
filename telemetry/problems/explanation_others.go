package problems

import (
	"cmp"
	"slices"

	"github.com/ticketing-io/ticketing/internal/base/units"
)

const (
	// maxOthers limits Explanation.Others.
	maxOthers = 20
	// nearStart is how far apart two episodes may begin to suggest a common cause.
	nearStart = minute
)

// Other is an episode of another program.
type Other struct {
	Program string `json:"program"`
	ID      string `json:"id"` // of its problem
	Title   string `json:"title"`
	Where   string `json:"where"`
	Key     string `json:"key"`
	units.Span
}

// AddOthers names the other programs that had an episode in the explained time, which points to a shared database or
// machine. The one that began closest to this problem comes first. own is the page's problem.
// The harm of an outage or a deadlock is left out, because their own pages describe it.
func (x *Explanation) AddOthers(all []*Problem, own *Problem) {
	var found []Other
	mayShareCause := func(e *Episode) bool {
		hasRowOfFault := e.IsOfFault() || e.Cause.Kind == Deadlock
		return !hasRowOfFault && coincide(e.Span, x.Explained) && !own.Includes(e)
	}
	earliestFirst := func(a, b *Episode) int { return cmp.Compare(a.From, b.From) }
	for _, p := range all {
		for _, part := range p.Parts {
			for _, e := range slices.SortedStableFunc(slices.Values(where(part, mayShareCause)), earliestFirst) {
				program, key := cmp.Or(e.Cause.Program, cmp.Or(e.Programs...)), cmp.Or(cmp.Or(e.Keys...), e.Pattern)
				found = append(found, Other{program, e.ID, Part{e}.title(), e.place(), key, e.Span})
			}
		}
	}

	isNamed := map[string]bool{"": true, x.Culprit.Program: true}
	for _, other := range found { // the gravest first
		if !isNamed[other.Program] {
			isNamed[other.Program] = true
			x.Others = append(x.Others, other)
		}
	}
	slices.SortStableFunc(x.Others, func(a, b Other) int {
		return cmp.Compare(startsApart(a.Span, x.Explained), startsApart(b.Span, x.Explained))
	})
	x.Others = x.Others[:min(len(x.Others), maxOthers)]
}

// coincide reports whether two spans overlap, and either began together or share most of their time.
// A mere overlap would put the chronic problems on every page.
func coincide(a, b units.Span) bool {
	sharesMost := 2*a.Shared(b).Length() >= max(a.Length(), b.Length())
	return a.Widened(Step).Overlaps(b) && (startsApart(a, b) <= nearStart || sharesMost)
}

func startsApart(a, b units.Span) units.Millis { return max(a.From-b.From, b.From-a.From) }
