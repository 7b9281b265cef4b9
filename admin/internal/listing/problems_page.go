package listing

import (
	"github.com/ticketing-io/ticketing/internal/base/scope"
	"github.com/ticketing-io/ticketing/internal/observe/problems"
)

// Page explains one problem. Its row's chart covers only the problem's own time.
type Page struct {
	Problem
	Explanation problems.Explanation
	LacksHolds  bool
}

// Page returns the page of the stored problem to which an ID belongs, or nil. It covers the occurrences that reach into
// a span, each in full, so a link follows an ongoing problem to its end and ignores later repeats.
func (s *Sources) Page(id string, during problems.Span, now int64) *Page {
	pageOf := func(e *entry, x problems.Explanation) *Page {
		return &Page{Problem{Row: e.Row(e.From, e.To), Judged: e.judged, HasPage: true}, x, e.To < s.holdsSince(now)}
	}
	if p := s.Store.Find(id, during); p != nil {
		part := p.During(during)
		if part == nil { // later evidence has moved it
			part = p
		}
		return pageOf(&entry{Fact: part.Fact(now), judged: part}, part.Explanation())
	}

	l := s.listing(during, scope.Scope{}, now, false)
	entries := l.entries()
	for _, f := range l.Facts { // an outage may have absorbed a node's row since somebody copied its link
		entries = append(entries, &entry{Fact: f})
	}
	for _, e := range entries {
		if e.ID() == id && e.hasPage() {
			return pageOf(e, problems.ExplanationOf(&e.Fact, faultKindOf(&e.Fact)))
		}
	}
	return nil
}
