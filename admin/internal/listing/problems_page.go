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
	Explanation problems.Explanation
	Nodes       *NodeLanes // nil unless the problem is about the nodes
	LacksHolds  bool
}

// Page returns the page of the row with an ID, or nil. It covers the occurrences that reach into a span, each in full,
// so a link follows an ongoing problem to its end and ignores later repeats.
func (s *Sources) Page(id string, during units.Span, attention *apitypes.Attention, now units.Millis) *Page {
	l := s.Listing(units.Span{From: min(during.From, now), To: now}, scope.Scope{}, now)
	rows := l.Problems(attention)
	l.findings = filtered(l.findings, func(e *problems.Episode) bool { return e.Overlaps(during) })
	linked := cmp.Or(s.Store.Find(id, during), l.detected(id, rows))
	if linked != nil && linked.Main().Finding == nil {
		linked = cmp.Or(linked.During(during), linked)             // later evidence may have moved it
		linked = cmp.Or(withoutFaults(linked, l.faults()), linked) // one that went into a fault keeps its own page
	}
	p := &Page{Problem: presentOf(id, linked, rows, now)}
	if p.Of == nil {
		return nil
	}

	whole := p.Of.Row(during, now)
	p.Row, p.Explanation = p.Of.Row(units.Span{From: whole.From, To: whole.To}, now), p.Of.Explanation(now)
	x := &p.Explanation
	p.LacksHolds = len(p.Keys) > 0 && x.Explained.To < max(s.RecordedSince(now), s.History.HoldsSince().Millis())
	if p.From != 0 {
		x.AddOthers(s.Store.Problems(), p.Of)
	}
	if slices.Contains([]string{"outage", "node", "nodes", "stall"}, p.Kind) {
		p.Nodes = s.nodeLanes(x.Explained, now)
	}
	return p
}

// presentOf returns the list's row if a link's state lasts, or its problem goes on. Otherwise it has only the linked
// problem, which may be nil. A link to one job never leads to the row of another or of several, or the other way round.
func presentOf(id string, linked *problems.Problem, rows []Problem, now units.Millis) Problem {
	for _, row := range rows {
		if c := row.Concern; c != nil && (row.Of.State.Pattern == id || c.Kind == "job" && namesJob(id, c.Key)) {
			return row
		}
	}
	if linked == nil {
		return Problem{}
	}
	id, hasAllJobs := strings.CutSuffix(id, problems.AllJobs)
	isNamed := func(e *problems.Episode) bool { return e.ID == id }
	own := slices.IndexFunc(rows, func(row Problem) bool { return row.Of.Has(isNamed) })
	var present *problems.Episode
	for i, row := range rows {
		isOwn := i == own || own < 0 // later evidence may have replaced the link's episode
		switch state := row.Of.State; {
		case state == nil, !row.Of.Has(linked.Includes), !state.Continues(linked, now):
		case isOwn && hasAllJobs == strings.HasSuffix(row.ID, problems.AllJobs):
			return row
		case isOwn, hasAllJobs:
			present = cmp.Or(present, state)
		default:
			linked = cmp.Or(linked.Without(row.Of.Includes), linked)
		}
	}
	return Problem{Of: linked.With(present, false)}
}

// detected returns the detector's problem with an ID, or else the record of the state that had it, or nil.
func (l *Listing) detected(id string, rows []Problem) *problems.Problem {
	// An outage may have taken a node's row since somebody copied its link.
	list := append(l.problems(), problems.Group(l.findings)...)
	if at := slices.IndexFunc(list, func(p *problems.Problem) bool { return p.RowID() == id }); at >= 0 {
		return list[at]
	}
	list = slices.DeleteFunc(list, (*problems.Problem).IsHarmless)
	for _, row := range rows { // a pause can be later than the link
		list = append(list, row.Of)
	}
	isRecord := func(e *problems.Episode) bool { return isRecordOf(id, e) }
	found := cmp.Or(filtered(list, func(p *problems.Problem) bool { return p.Has(isRecord) })...)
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

// namesJob reports whether an ID is that of any state of a job. Links in old notifications also have an incident's ID.
func namesJob(id, key string) bool {
	_, rest, _ := strings.Cut(id, "/")
	place, isOfKey := strings.CutSuffix(rest, "job/"+key)
	return key != "" && isOfKey && (place == "" || strings.HasPrefix(place, jobs.Label(key)))
}
