package diagnosis

import (
	"slices"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/recent"
)

// pastFact returns a fact that happened once, at a Unix time in ms.
func pastFact(kind string, at int64, brief recent.Brief) recent.Fact {
	f := recent.Fact{Kind: kind, Brief: brief}
	f.Add(recent.Occurrence{From: at, To: at, Count: 1})
	return f
}

func TestTheLastHourAddsOnlyCurrentProblemsAndBriefChanges(t *testing.T) {
	for name, test := range map[string]struct {
		from, to int64
		kind     string
		brief    recent.Brief
		rows     int
	}{
		"a current problem":         {0, 50, "waits", recent.Brief{Current: true}, 1},
		"a harmless change":         {0, 50, "requests", recent.Brief{Current: true, Neutral: true}, 0},
		"a change in a long range":  {0, 200, "requests", recent.Brief{}, 1},
		"a change in a short range": {100, 200, "requests", recent.Brief{}, 0},
		"another kind of fact":      {0, 200, "waits", recent.Brief{}, 0},
	} {
		latest := recent.Report{From: 100, To: 200, Facts: []recent.Fact{pastFact(test.kind, 150, test.brief)}}
		if got := ProblemsOf(new(Attention), &recent.Report{From: test.from, To: test.to}, &latest); len(got) != test.rows {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}

func TestOnlyTheLastHourDecidesWhatIsCurrent(t *testing.T) {
	for current, want := range map[bool]string{false: "old", true: "new"} {
		asked := recent.Report{To: 50, Facts: []recent.Fact{pastFact("waits", 50, recent.Brief{Current: true, Summary: "old"})}}
		latest := recent.Report{Facts: []recent.Fact{pastFact("waits", 150, recent.Brief{Current: current, Summary: "new"})}}
		got := ProblemsOf(new(Attention), &asked, &latest)
		if len(got) != 1 || got[0].Current != current || got[0].Summary != want || got[0].From != 50 || got[0].Count != 1 {
			t.Errorf("got %+v, want the %s summary", got, want)
		}
	}
}

func TestACurrentProblemContinuesOnlyOneOfItsKindAndPlace(t *testing.T) {
	for name, test := range map[string]struct {
		kind, pastKind string
		past           recent.Brief
		rows           int
	}{
		"the same key":        {"queue", "waits", recent.Brief{Title: titleLongWaits, Where: "a"}, 1},
		"the same place":      {"queue", "waits", recent.Brief{Title: titleLongWaits, Place: "a"}, 1},
		"the same node":       {"nodes", "node", recent.Brief{Title: "Down", Where: "a"}, 1},
		"another key":         {"queue", "waits", recent.Brief{Title: titleLongWaits, Where: "b"}, 2},
		"a node like the key": {"queue", "node", recent.Brief{Title: "Down", Where: "a"}, 2},
		"the node's disk":     {"nodes", "disk", recent.Brief{Title: "Slow disk", Where: "a"}, 2},
	} {
		now := Attention{Items: []Concern{{Kind: test.kind, where: "a", Lines: oneLine("", "it is stuck")}}}
		past := recent.Report{To: 200, Facts: []recent.Fact{pastFact(test.pastKind, 50, test.past)}}
		if got := ProblemsOf(&now, &past, &past); len(got) != test.rows {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}

func TestAContinuedProblemKeepsTheEvidenceOfBothTimes(t *testing.T) {
	c := Concern{Kind: "queue", Key: "k", Lines: oneLine("", "web waits"), programs: []string{"web"}, Links: []PageLink{{"Now", "now"}}}
	f := pastFact("waits", 50, recent.Brief{Title: titleLongWaits, Where: "k", Programs: []string{"export"}})
	f.Detail, f.Links = "export waited.", []recent.Link{{Text: "Then", Page: "then"}}
	past := recent.Report{To: 200, Facts: []recent.Fact{f}}
	got := ProblemsOf(&Attention{Items: []Concern{c}}, &past, &past)[0]
	hasNames := slices.Equal(got.Keys, []string{"k"}) && slices.Equal(got.Programs, []string{"web", "export"})
	if !hasNames || got.From != 50 || got.Detail != "Earlier: export waited." || len(got.Links) != 2 {
		t.Errorf("got %+v", got)
	}
}

func TestEachOpenIncidentHasItsOwnRowSinceItBegan(t *testing.T) {
	var now Attention
	for _, id := range []string{"a", "b"} {
		incident := &OpenIncident{ID: id, Since: time.UnixMilli(50)}
		now.Items = append(now.Items, Concern{Kind: "job", Lines: oneLine("", "jobs fail"), Incident: incident})
	}
	past := recent.Report{To: 200}
	if got := ProblemsOf(&now, &past, &past); got[0].ID == got[1].ID || got[0].From != 50 || got[0].To != 200 {
		t.Errorf("got %+v", got)
	}
}

func TestAKeySelectsTheProblemsOfItsPattern(t *testing.T) {
	for pattern, want := range map[string]bool{"order:*": true, "cart:*": false, anyKey: false} {
		var p Problem
		p.Keys = []string{pattern}
		if got := (Subject{Pattern: "order:1"}).Selects(&p); got != want {
			t.Errorf("%s: got %v", pattern, got)
		}
	}
}
