package diagnosis

import (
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

func TestACurrentProblemContinuesOnlyOneOfItsKindAndPlace(t *testing.T) {
	for name, test := range map[string]struct {
		kind, pastKind string
		past           recent.Brief
		rows           int
	}{
		"the same node":       {"nodes", "node", recent.Brief{Title: "Down", Where: "a"}, 1},
		"a node like the key": {"queue", "node", recent.Brief{Title: "Down", Where: "a"}, 2},
		"the node's disk":     {"nodes", "disk", recent.Brief{Title: "Slow disk", Where: "a"}, 2},
	} {
		now := Attention{Items: []Concern{{Kind: test.kind, where: "a", Lines: oneLine("", "it is stuck")}}}
		past := recent.Report{To: 200, Facts: []recent.Fact{pastFact(test.pastKind, 50, test.past)}}
		if got := (&Listing{Report: past, Now: 200}).Problems(&now); len(got) != test.rows {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}

func TestEachOpenIncidentHasItsOwnRowSinceItBegan(t *testing.T) {
	var now Attention
	for _, id := range []string{"a", "b"} {
		incident := &OpenIncident{ID: id, Since: time.UnixMilli(50)}
		now.Items = append(now.Items, Concern{Kind: "job", Lines: oneLine("", "jobs fail"), Incident: incident})
	}
	past := recent.Report{To: 200}
	if got := (&Listing{Report: past, Now: 200}).Problems(&now); got[0].ID == got[1].ID || got[0].From != 50 || got[0].To != 200 {
		t.Errorf("got %+v", got)
	}
}

func TestAKeySelectsTheProblemsOfItsPattern(t *testing.T) {
	for pattern, want := range map[string]bool{"order:*": true, "cart:*": false, "*": false} {
		var p Problem
		p.Keys = []string{pattern}
		if got := (Subject{Pattern: "order:1"}).Selects(&p); got != want {
			t.Errorf("%s: got %v", pattern, got)
		}
	}
}
