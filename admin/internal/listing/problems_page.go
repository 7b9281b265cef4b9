package listing

import (
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/admin/internal/diagnosis"
	"github.com/ticketing-io/ticketing/internal/base/scope"
	"github.com/ticketing-io/ticketing/internal/observe/problems"
)

// maxAbsorbed is how many of the rows that a concern has absorbed its page describes.
const maxAbsorbed = 5

// Page explains one problem. Its row's chart covers only the problem's own time.
type Page struct {
	Problem
	Explanation problems.Explanation
	Nodes       *NodeLanes // nil unless the problem is about the nodes
	LacksHolds  bool
}

// Page returns the page of the row with an ID, or nil. It covers the occurrences that reach into a span, each in full,
// so a link follows an ongoing problem to its end and ignores later repeats.
func (s *Sources) Page(id string, during problems.Span, attention *diagnosis.Attention, now int64) *Page {
	linked := s.judgedEntry(id, during, now)
	var e *entry
	if len(attention.Items) > 0 {
		sinceLink := s.Listing(problems.Span{From: min(during.From, now), To: now}, scope.Scope{}, now)
		e = sinceLink.concernOf(id, linked, attention)
	}
	switch {
	case e != nil:
	case linked != nil:
		e = linked
	default:
		e = s.listing(during, scope.Scope{}, now, false).detectedEntry(id)
	}
	if e == nil {
		return nil
	}

	p := &Page{Problem: e.problem(e.From, e.To), Explanation: e.explanation(now)}
	x := &p.Explanation
	p.LacksHolds = len(e.Keys) > 0 && x.Explained.To < s.holdsSince(now)
	if e.From != 0 {
		x.AddOthers(s.Store.Problems(), e.judgedIDs())
	}
	if slices.Contains([]string{"outage", "node", "nodes", "stall"}, e.Kind) {
		p.Nodes = s.nodeLanes(x.Explained, now)
	}
	if e.Kind == "outage" && e.concern == nil {
		x.Cause += s.lossesText(x.Explained)
	}
	return p
}

// judgedEntry returns the part of a judged problem that a link refers to, or nil.
func (s *Sources) judgedEntry(id string, during problems.Span, now int64) *entry {
	p := s.Store.Find(id, during)
	if p == nil {
		return nil
	}
	part := p.During(during)
	if part == nil { // later evidence has moved it
		part = p
	}
	return &entry{Fact: part.Fact(now), judged: part}
}

// concernOf returns the list's row for a concern that has the ID, or that is the present state of the linked part of
// a judged problem. It returns nil if there is none.
func (l *Listing) concernOf(id string, linked *entry, attention *diagnosis.Attention) *entry {
	for _, e := range l.entriesWith(attention) {
		if e.concern == nil {
			continue
		}
		own := e.concern.Fact(l.Now)
		if own.ID() == id || e.goesBackTo(linked) {
			return e
		}
	}
	return nil
}

// goesBackTo reports whether a concern's row continues a part of its problem, which isn't just an earlier repeat.
func (e *entry) goesBackTo(linked *entry) bool {
	if linked == nil || e.judged == nil || e.judged.ID != linked.judged.ID {
		return false
	}
	end, incident := linked.judged.End(), e.concern.Incident
	return end >= e.judged.End() || incident != nil && end >= incident.Since.UnixMilli()
}

// detectedEntry returns the row of a detector's fact, or nil.
func (l *Listing) detectedEntry(id string) *entry {
	entries := l.entries()
	for _, f := range l.Facts { // an outage may have absorbed a node's row since somebody copied its link
		entries = append(entries, &entry{Fact: f})
	}
	for _, e := range entries {
		if e.ID() == id || e.remainsOf(id) {
			return e
		}
	}
	return nil
}

// remainsOf reports whether a detector's fact is the record of a concern that has ended.
// Such a concern's ID has its title, its kind and its place.
func (e *entry) remainsOf(id string) bool {
	_, rest, _ := strings.Cut(id, "/")
	kind, place, isConcern := strings.Cut(rest, "/")
	switch {
	case !isConcern || e.judged != nil:
		return false
	case kind == "outage":
		return e.Kind == kind
	case kind == "deadlock":
		return e.Kind == kind && hasKey(e.Keys, place)
	}
	return kind == "nodes" && e.Kind == "node" && strings.HasSuffix(place, "/"+e.Where)
}

func (e *entry) judgedIDs() (ids []string) {
	for _, each := range append([]*entry{e}, e.absorbed...) {
		if each.judged != nil {
			ids = append(ids, each.judged.ID)
		}
	}
	return ids
}

func (e *entry) explanation(now int64) problems.Explanation {
	var x problems.Explanation
	switch {
	case e.judged != nil:
		x = e.judged.Explanation()
		if ongoing := e.judged.StillHappening(now); ongoing != "" {
			x.Cause += " " + ongoing
			isSaid := func(effect problems.Effect) bool { return strings.Contains(ongoing, effect.Text) }
			x.Effects = slices.DeleteFunc(x.Effects, isSaid)
		}
	case e.concern == nil:
		return problems.ExplanationOf(&e.Fact, faultKindOf(&e.Fact))
	default:
		whole := problems.Span{From: now, To: now}
		if e.From != 0 {
			whole.From = e.From
		}
		x = problems.Explanation{
			Symptom: problems.OfServer, Keys: e.Keys,
			Last: whole, Explained: whole, Times: []problems.Span{whole}, Counts: []problems.Count{},
		}
	}
	if e.concern != nil {
		e.addConcern(&x, now)
	}
	return x
}

// addConcern adds what a concern says beyond the stored problem. It leads the page if that only counts its alerts,
// or if there is none.
func (e *entry) addConcern(x *problems.Explanation, now int64) {
	x.Present = e.concern.Sentences()
	isGroup := e.concern.Incident != nil && e.concern.Key == ""
	switch {
	case e.judged == nil, x.Symptom == problems.JobAlert:
		x.Harm, x.Cause, x.Present = x.Present[0], "", x.Present[1:]
	case e.Kind == "deadlock":
		x.Harm, x.Cause, x.Present, x.Keys = x.Present[0], x.Harm, x.Present[1:], e.Keys
	case isGroup:
		x.Harm, x.Present = x.Present[0], x.Present[1:]
	case x.Symptom == problems.FailedRun && e.concern.Fact(now).Run.Token == e.judged.Main().Cause.Token:
		x.Present = x.Present[1:] // the cause describes the same run
	}

	isUnsaid := func(past *entry) bool {
		if past.judged != nil {
			return past.judged != e.judged
		}
		return !past.Current
	}
	unsaid := filtered(e.absorbed, isUnsaid)
	for _, past := range unsaid[:min(len(unsaid), maxAbsorbed)] {
		effect := problems.Effect{Title: past.Title, Where: past.Where, Text: past.Summary}
		if past.judged == nil {
			effect.Title = "Earlier"
		}
		x.Effects = append(x.Effects, effect)
	}
}

// lossesText answers the first question about an outage, unless its row counts lost locks. It begins with a space.
func (s *Sources) lossesText(outage problems.Span) string {
	around := problems.Span{From: outage.From - sameTime, To: outage.To + sameTime}
	isLoss := func(e *problems.Episode) bool {
		return (e.Symptom == problems.Lost || e.Symptom == problems.Overlap) && e.Overlaps(around)
	}
	coverage := s.Store.Coverage()
	end := problems.Span{From: outage.To, To: outage.To}
	switch {
	case slices.ContainsFunc(s.Store.Episodes(), isLoss):
		return ""
	case !slices.ContainsFunc(coverage.Judged, end.Overlaps), slices.ContainsFunc(coverage.Partial, around.Overlaps):
		return " It isn't known whether locks were lost."
	}
	return " No lost locks were recorded."
}
