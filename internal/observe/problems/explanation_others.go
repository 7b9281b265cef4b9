package problems

import (
	"cmp"
	"slices"
)

const (
	// maxOthers limits Explanation.Others.
	maxOthers = 20
	// nearStart is how far apart two episodes may begin to suggest a common cause. Without it, every page would name
	// the chronic problems.
	nearStart = 5 * minute
)

// Other is an episode of another program.
type Other struct {
	Program string `json:"program"`
	ID      string `json:"id"` // of its problem
	Title   string `json:"title"`
	Where   string `json:"where"`
	Key     string `json:"key"`
	Span
}

// AddOthers names the other programs that had an episode in the explained time, which points to a shared database or
// machine. The one that began closest to this problem comes first. own has the IDs of the page's own problems.
func (x *Explanation) AddOthers(all []*Problem, own []string) {
	distance := func(s Span) int64 { return max(s.From-x.Explained.From, x.Explained.From-s.From) }
	var found []Other
	for _, p := range all {
		if slices.Contains(own, p.ID) {
			continue
		}
		isNamed := map[string]bool{"": true, x.Culprit.Program: true}
		for _, e := range slices.Concat(p.Parts...) {
			program := cmp.Or(e.Cause.Program, cmp.Or(e.Programs...))
			if isNamed[program] || !e.Overlaps(x.Explained) || distance(e.Span) > nearStart {
				continue
			}
			isNamed[program] = true
			key := cmp.Or(cmp.Or(e.Keys...), e.Pattern)
			found = append(found, Other{program, p.ID, Part{e}.title(), e.place(), key, e.Span})
		}
	}
	slices.SortStableFunc(found, func(a, b Other) int { return cmp.Compare(distance(a.Span), distance(b.Span)) })
	x.Others = found[:min(len(found), maxOthers)]
}
