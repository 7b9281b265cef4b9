package listing

import (
	"cmp"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/internal/diagnosis"
	"github.com/ticketing-io/ticketing/internal/base/scope"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/problems"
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
func (s *Sources) Page(id string, during units.Span, attention *apitypes.Attention, now units.Millis) *Page {
	l := s.listing(during, scope.Scope{}, now, false)
	var e *entry
	if p := s.Store.Find(id, during); p != nil {
		e = l.judgedEntry(cmp.Or(p.During(during), p)) // later evidence may have moved it
	}
	if len(attention.Items) > 0 {
		sinceLink := s.Listing(units.Span{From: min(during.From, now), To: now}, scope.Scope{}, now)
		e = cmp.Or(sinceLink.concernOf(id, e, attention), e)
	}
	if e == nil {
		e = l.detectedEntry(id)
	}
	if e == nil {
		return nil
	}

	p := &Page{Problem: e.problem(e.From, e.To), Explanation: e.explanation(now)}
	if p.Who == "" && e.judged != nil { // the row of a job's alert names no client, but scripts read it here
		p.Who = e.judged.Fact(now).Who
	}
	x := &p.Explanation
	p.LacksHolds = len(e.Keys) > 0 && x.Explained.To < s.holdsSince(now)
	if e.From != 0 {
		x.AddOthers(s.Store.Problems(), e.judgedIDs())
	}
	if slices.Contains([]string{"outage", "node", "nodes", "stall"}, e.Kind) {
		p.Nodes = s.nodeLanes(x.Explained, now)
	}
	return p
}

// judgedEntry returns the row that the list has for a problem. One that went into a fault's row keeps its own page.
func (l *Listing) judgedEntry(p *problems.Problem) *entry {
	alone := *l
	alone.judged = []*problems.Problem{p}
	for _, e := range alone.entries() {
		if e.judged != nil {
			return e
		}
	}
	return &entry{Fact: p.Fact(l.Now), judged: p}
}

// concernOf returns the list's row for a concern that has the ID, or that is the present state of the linked part of
// a judged problem. It returns nil if there is none.
func (l *Listing) concernOf(id string, linked *entry, attention *apitypes.Attention) *entry {
	for _, e := range l.entriesWith(attention) {
		if e.concern == nil {
			continue
		}
		own := diagnosis.FactOf(e.concern, l.Now)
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
	return end >= e.judged.End() || incident != nil && end >= units.UnixMillis(incident.Since)
}

// detectedEntry returns the row of a detector's fact, or nil.
func (l *Listing) detectedEntry(id string) *entry {
	entries := l.entries()
	for _, f := range l.Facts { // an outage may have absorbed a node's row since somebody copied its link
		entries = append(entries, &entry{Fact: f})
	}
	for _, matches := range []func(*entry, string) bool{(*entry).hasID, (*entry).remainsOf} {
		for _, e := range entries {
			if matches(e, id) {
				return e
			}
		}
	}
	return nil
}

func (e *entry) hasID(id string) bool { return e.ID() == id }

// remainsOf reports whether a stored row is the record of a concern that has ended.
// Such a concern's ID has its title, its kind and its place.
func (e *entry) remainsOf(id string) bool {
	_, rest, _ := strings.Cut(id, "/")
	kind, place, isConcern := strings.Cut(rest, "/")
	isOfJob := func(h *problems.Episode) bool {
		endsID := func(key string) bool { return strings.HasSuffix(id, "/job/"+key) }
		return h.Symptom.IsOfJob() && slices.ContainsFunc(h.Keys, endsID)
	}
	switch {
	case !isConcern:
		return false
	case e.judged != nil:
		return e.judged.Has(isOfJob)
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

func (e *entry) explanation(now units.Millis) problems.Explanation {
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
		return problems.ExplanationOf(&e.Fact, causeOf(&e.Fact))
	default:
		whole := units.Span{From: now, To: now}
		if e.From != 0 {
			whole.From = e.From
		}
		x = problems.Explanation{
			Symptom: problems.OfServer, Keys: e.Keys,
			Last: whole, Explained: whole, Times: []units.Span{whole}, Counts: []problems.Count{},
		}
	}
	if e.concern != nil {
		e.addConcern(&x, now)
	}
	return x
}

// addConcern adds what a concern says beyond the stored problem. It leads the page if that only counts its alerts,
// or if there is none.
func (e *entry) addConcern(x *problems.Explanation, now units.Millis) {
	x.Present = diagnosis.SentencesOf(e.concern)
	own := diagnosis.FactOf(e.concern, now)
	isGroup := e.concern.Incident != nil && e.concern.Key == ""
	switch {
	case e.judged == nil, x.Symptom == problems.JobAlert && own.HasCodeOf(&e.Brief):
		x.Harm, x.Cause, x.Present = x.Present[0], "", x.Present[1:]
	case e.Kind == "deadlock":
		x.Harm, x.Cause, x.Present, x.Keys = x.Present[0], x.Harm, x.Present[1:], e.Keys
	case isGroup:
		x.Harm, x.Present = x.Present[0], x.Present[1:]
	case x.Symptom == problems.FailedRun && own.Run.Token != 0:
		x.Present = x.Present[1:] // the cause describes the last failed run too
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
