package listing

import (
	"cmp"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/admin/finding"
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
func (s *Sources) Page(id string, during units.Span, open finding.List, now units.Millis) *Page {
	l := s.Listing(units.Span{From: min(during.From, now), To: now}, scope.Scope{}, now)
	rows := l.Problems(open)
	l.facts = filtered(l.facts, func(e *problems.Episode) bool { return e.Overlaps(during) })
	linked := cmp.Or(s.Store.Find(id, during), l.detected(id, rows))
	if linked != nil && linked.Main().Fact == nil {
		linked = cmp.Or(linked.During(during), linked)             // later evidence may have moved it
		linked = cmp.Or(withoutFaults(linked, l.faults()), linked) // one that went into a fault keeps its own page
	}
	p := &Page{Problem: l.presentOf(id, linked, rows)}
	if p.Of == nil && p.Findings == nil {
		return nil
	}

	p.describe(during, now)
	p.describe(units.Span{From: p.From, To: p.To}, now)
	p.Explanation = p.explanation(now)
	x := &p.Explanation
	p.LacksHolds = len(p.Keys) > 0 && x.Explained.To < max(s.RecordedSince(now), s.History.HoldsSince().Millis())
	if p.From != 0 {
		x.AddOthers(s.Store.Problems(), p.Of)
	}
	if p.isOfNodes() || p.Kind == problems.KindStall {
		p.Nodes = s.nodeLanes(x.Explained, now)
	}
	return p
}

// presentOf returns the list's row if a link's finding is open, or its problem goes on. Otherwise it has what remains
// of the linked problem beside other open findings, which may be nothing. So no link shows another job's trouble.
func (l *Listing) presentOf(id string, linked *problems.Problem, rows []Problem) Problem {
	isNamed := func(f *finding.Finding) bool {
		return !isAside(f) && (idOf(f) == id || f.Kind.About == finding.OfJob && namesJob(id, f.Key()))
	}
	if at := slices.IndexFunc(rows, func(row Problem) bool { return row.Findings.Has(isNamed) }); at >= 0 {
		return rows[at]
	}
	episode, isOfAll := strings.CutSuffix(id, problems.AllJobs)
	isLinked := func(e *problems.Episode) bool { return e.ID == episode }
	for _, row := range rows {
		goesOn := row.Findings.Has(func(f *finding.Finding) bool { return l.goesOnAs(linked, f) })
		if !goesOn || !row.Of.Has(linked.Includes) {
			continue
		}
		rest := linked.Without(row.Of.Includes)
		switch isOwn, isGroup := row.Of.Has(isLinked), strings.HasSuffix(row.ID, problems.AllJobs); {
		case isGroup && !isOfAll && (isOwn || rest == nil):
			return Problem{Findings: row.Findings, Of: linked, isPart: true}
		case isOwn && isGroup == isOfAll, rest == nil:
			return row
		}
		linked = rest
	}
	return Problem{Of: linked}
}

// detected returns the detector's problem with an ID, or else the record of the finding that had it, or nil.
func (l *Listing) detected(id string, rows []Problem) *problems.Problem {
	// An outage may have taken a node's row since somebody copied its link.
	list := append(l.problems(), problems.Group(l.facts)...)
	if at := slices.IndexFunc(list, func(p *problems.Problem) bool { return p.RowID() == id }); at >= 0 {
		return list[at]
	}
	list = slices.DeleteFunc(list, (*problems.Problem).IsHarmless)
	for _, row := range rows { // a pause can be later than the link
		list = append(list, row.Of)
	}
	isRecord := func(e *problems.Episode) bool { return isRecordOf(id, e) }
	found := cmp.Or(filtered(list, func(p *problems.Problem) bool { return p.Has(isRecord) })...)
	if found != nil && found.Main().Fact == nil {
		return found.Only(isRecord)
	}
	return found
}

// isRecordOf reports whether an episode is about the subject of a finding's ID, which has its title, kind and place.
func isRecordOf(id string, e *problems.Episode) bool {
	_, rest, _ := strings.Cut(id, "/")
	kind, place, _ := strings.Cut(rest, "/")
	isOfJob := slices.ContainsFunc(e.Keys, func(key string) bool { return namesJob(id, key) })
	switch f := e.Fact; {
	case kind == finding.Deadlock.Group:
		return e.HasKey(place) && (e.Cause.Kind == problems.Deadlock || f != nil && f.Kind == kind)
	case f == nil:
		return isOfJob && e.Symptom.IsOfJob()
	case f.Neutral: // a stopped run has no episode, but the stop has
		return isOfJob
	case kind == finding.Member.Group:
		return f.Kind == problems.KindNode && strings.HasSuffix(place, "/"+f.Where)
	default:
		return kind == finding.NotReady.Group && f.Kind == kind
	}
}

// namesJob reports whether an ID is that of any finding of a job. Old notifications also have an incident's ID.
func namesJob(id, key string) bool {
	_, rest, _ := strings.Cut(id, "/")
	place, isOfKey := strings.CutSuffix(rest, "job/"+key)
	return key != "" && isOfKey && (place == "" || strings.HasPrefix(place, jobs.Label(key)))
}
