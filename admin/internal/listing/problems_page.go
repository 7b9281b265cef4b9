package listing

import (
	"cmp"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/internal/base/scope"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
	"github.com/ticketing-io/ticketing/telemetry/problems"
)

// Page explains one problem. Its row's chart covers only the problem's own time.
type Page struct {
	Problem
	Judged      *problems.Problem // nil unless the engine has found it
	Explanation problems.Explanation
	Nodes       *NodeLanes // nil unless the problem is about the nodes
	LacksHolds  bool
}

// Page returns the page of the row with an ID, or nil. It covers the occurrences that reach into a span, each in full,
// so a link follows an ongoing problem to its end and ignores later repeats.
func (s *Sources) Page(id string, during units.Span, attention *apitypes.Attention, now units.Millis) *Page {
	l := s.listing(during, scope.Scope{}, now, false)
	sinceLink := s.Listing(units.Span{From: min(during.From, now), To: now}, scope.Scope{}, now).subjects(attention.Items)
	var linked *problems.Problem
	if p := s.Store.Find(id, during); p != nil {
		linked = cmp.Or(p.During(during), p)                       // later evidence may have moved it
		linked = cmp.Or(withoutFaults(linked, l.faults()), linked) // one that went into a fault keeps its own page
	} else {
		linked = l.detected(id, sinceLink)
	}
	found := presentOf(id, linked, sinceLink, now)
	if found.Problem == nil {
		return nil
	}

	whole := found.Row(during, now)
	p := &Page{Problem: l.row(found, units.Span{From: whole.From, To: whole.To}), Explanation: found.Explanation(now)}
	if found.Main().Finding == nil {
		p.Judged = found.Problem
	}
	x := &p.Explanation
	p.LacksHolds = len(p.Keys) > 0 && x.Explained.To < s.holdsSince(now)
	if p.From != 0 {
		x.AddOthers(s.Store.Problems(), found.Problem)
	}
	if slices.Contains([]string{"outage", "node", "nodes", "stall"}, p.Kind) {
		p.Nodes = s.nodeLanes(x.Explained, now)
	}
	return p
}

// presentOf returns the list's row if a link's state lasts, or its problem goes on. Otherwise it returns the linked
// problem, which may be nil. A link to one job never leads to the row of several, or the other way round.
func presentOf(id string, linked *problems.Problem, list []subject, now units.Millis) subject {
	list = filtered(list, func(s subject) bool { return s.state != nil })
	for _, s := range list {
		if s.state.concern != nil && (s.State.Pattern == id || namesJob(id, s.state.concern.Key)) {
			return s
		}
	}
	isLinked := func(e *problems.Episode) bool {
		return linked.Has(func(own *problems.Episode) bool { return own.ID == e.ID && own.Pattern == e.Pattern })
	}
	for _, s := range list {
		switch {
		case linked == nil, !s.Has(isLinked), !s.state.continues(linked, now):
		case problems.IsOfSeveralJobs(id) == problems.IsOfSeveralJobs(s.RowID()):
			return s
		default:
			return s.state.beside(linked)
		}
	}
	return subject{Problem: linked}
}

// detected returns the detector's problem with an ID, or else the record of the state that had it, or nil.
func (l *Listing) detected(id string, later []subject) *problems.Problem {
	list := l.problems()
	for _, part := range l.findings { // an outage may have taken a node's row since somebody copied its link
		list = append(list, &problems.Problem{Parts: []problems.Part{part}})
	}
	if at := slices.IndexFunc(list, func(p *problems.Problem) bool { return p.RowID() == id }); at >= 0 {
		return list[at]
	}
	for _, s := range filtered(later, func(s subject) bool { return s.State == nil }) {
		list = append(list, s.Problem)
	}
	isRecord := func(e *problems.Episode) bool { return isRecordOf(id, e) }
	list = filtered(list, func(p *problems.Problem) bool { return p.Has(isRecord) })
	harmful := filtered(list, func(p *problems.Problem) bool { return !p.IsHarmless() })
	found := cmp.Or(append(harmful, list...)...)
	if found != nil && found.Main().Finding == nil {
		return found.Only(isRecord)
	}
	return found
}

// isRecordOf reports whether an episode is about the subject of a state's ID, which has its title, kind and place.
func isRecordOf(id string, e *problems.Episode) bool {
	_, rest, _ := strings.Cut(id, "/")
	kind, place, _ := strings.Cut(rest, "/")
	isOfJob := slices.ContainsFunc(e.Keys, func(key string) bool { return namesJob(id, key) })
	switch f := e.Finding; {
	case kind == "deadlock":
		return e.HasKey(place) && (e.Cause.Kind == problems.Deadlock || f != nil && f.Kind == kind)
	case f == nil:
		return isOfJob && e.Symptom.IsOfJob()
	case f.Neutral: // a stopped run has no episode, but the stop has
		return isOfJob
	case kind == "nodes":
		return f.Kind == "node" && strings.HasSuffix(place, "/"+f.Where)
	default:
		return kind == "outage" && f.Kind == kind
	}
}

// namesJob reports whether an ID is that of any state of a job.
func namesJob(id, key string) bool {
	_, rest, _ := strings.Cut(id, "/")
	place, isOfKey := strings.CutSuffix(rest, "job/"+key)
	return key != "" && isOfKey && (place == "" || strings.HasPrefix(place, jobs.Label(key))) // 0.10.0 added the incident's ID
}
