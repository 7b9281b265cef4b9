package listing

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/problems"
	"github.com/ticketing-io/ticketing/telemetry/recent"
)

// pastFact returns a fact that happened once, at a Unix time.
func pastFact(kind string, at units.Millis, brief recent.Brief) recent.Fact {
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
		now := apitypes.Attention{Items: []apitypes.Concern{{Kind: test.kind, Key: "a", Lines: oneLine("", "it is stuck")}}}
		past := recent.Report{To: 200, Facts: []recent.Fact{pastFact(test.pastKind, 50, test.past)}}
		if got := (&Listing{Report: past, Now: 200}).Problems(&now); len(got) != test.rows {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}

func TestEachOpenIncidentHasItsOwnRowSinceItBegan(t *testing.T) {
	var now apitypes.Attention
	for _, id := range []string{"a", "b"} {
		incident := &apitypes.OpenIncident{ID: id, Since: time.UnixMilli(50)}
		now.Items = append(now.Items, apitypes.Concern{Kind: "job", Lines: oneLine("", "jobs fail"), Incident: incident})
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

func TestTheServersFaultsAreListedForThoseWhomTheyCanAffect(t *testing.T) {
	outage, slow := &Problem{Row: recent.Row{Kind: "outage"}}, &Problem{slowsCommits: true}
	if !(Subject{Program: "shop"}).Selects(outage) {
		t.Error("a program's list lacks the outage")
	}
	if !(Subject{Pattern: "stock"}).Selects(slow) || (Subject{Area: AreaJobs}).Selects(slow) {
		t.Error("slow commits must be listed for a key, but not among the jobs")
	}
}

// listingWith returns the first hour's listing with a problem that happened once, after ten minutes.
func listingWith(symptom problems.Symptom, cause problems.CauseKind) *Listing {
	at := units.Span{From: 600_000, To: 600_000}
	e := &problems.Episode{Symptom: symptom, Span: at, Pattern: "stock", Counts: []problems.Count{{Span: at, N: 3}}}
	e.Cause.Kind = cause
	return &Listing{Report: recent.Report{To: 3_600_000}, Now: at.To, judged: problems.Group([]*problems.Episode{e})}
}

func TestAnOutageTakesOverOnlyTheTimeoutsOfItsOwnTime(t *testing.T) {
	for at, want := range map[int64]int{600_000: 1, 1000: 2} {
		l := listingWith(problems.Timeout, problems.Outage)
		l.Facts = []recent.Fact{pastFact("outage", units.Millis(at), recent.Brief{Title: "No leader"})}
		if got := l.Problems(new(apitypes.Attention)); len(got) != want {
			t.Errorf("at %d: got %+v", at, got)
		}
	}
}

func TestOnlyAWarningAboutALimitTakesOverRejections(t *testing.T) {
	for kind, want := range map[string]int{apitypes.KindRefusedWork: 1, apitypes.KindCertificateEnding: 2} {
		now := apitypes.Attention{Items: []apitypes.Concern{{Lines: []apitypes.Notice{{Kind: kind, Message: "look"}}}}}
		if got := listingWith(problems.Rejected, problems.Refusal).Problems(&now); len(got) != want {
			t.Errorf("%s: got %+v", kind, got)
		}
	}
}

func TestARowSaysWhenItsHoldsAreGone(t *testing.T) {
	for keptSince, want := range map[units.Millis]bool{600_000: false, 600_001: true} {
		l := listingWith(problems.Timeout, "")
		l.keptSince = keptSince
		if got := l.Problems(new(apitypes.Attention))[0].Detail; strings.Contains(got, "no longer kept") != want {
			t.Errorf("since %d: got %q", keptSince, got)
		}
	}
}

func TestAStallNamesItsNode(t *testing.T) {
	stall := pastFact("stall", 50, recent.Brief{Where: "a"})
	if got := stallStory([]recent.Fact{stall}); !strings.HasPrefix(got, " Node a stood still") {
		t.Errorf("got %q", got)
	}
}

func oneLine(name, message string) []apitypes.Notice {
	return []apitypes.Notice{{Name: name, Message: message}}
}

// listingWithCurrent returns a listing with one problem on the key "cart" that is still going on.
func listingWithCurrent(symptom problems.Symptom, cause problems.CauseKind) *Listing {
	e := harmAt(symptom, cause, "cart")
	e.CurrentUntil = e.To + 60_000
	return &Listing{Report: recent.Report{To: 3_600_000}, Now: e.To, judged: problems.Group([]*problems.Episode{e})}
}

func concernAbout(kind, key string) apitypes.Concern {
	return apitypes.Concern{Kind: kind, Key: key, Lines: oneLine("", "it is stuck")}
}

func TestAStuckQueueKeepsItsKindAndGetsTheEnginesExplanation(t *testing.T) {
	now := apitypes.Attention{Items: []apitypes.Concern{concernAbout("queue", "cart")}}
	got := listingWithCurrent(problems.Timeout, problems.LongHold).Problems(&now)
	if len(got) != 1 || got[0].Kind != "queue" || got[0].Title != "Timeouts" {
		t.Errorf("got %+v", got)
	}
}

func TestOnlyAQueueIsLeftOutIfAnotherRowAlreadyExplainsIt(t *testing.T) {
	for kind, want := range map[string]int{"queue": 1, "deadlock": 2} {
		now := apitypes.Attention{Items: []apitypes.Concern{concernAbout("queue", "cart"), concernAbout(kind, "cart")}}
		if got := listingWithCurrent(problems.Timeout, problems.Deadlock).Problems(&now); len(got) != want {
			t.Errorf("%s: got %+v", kind, got)
		}
	}
}

func TestThePageOfANodeThatIsDownAgainMarksItsEarlierAbsence(t *testing.T) {
	l := &Listing{Report: recent.Report{To: 200}, Now: 200}
	l.Facts = []recent.Fact{pastFact("node", 50, recent.Brief{Title: "Node down", Where: "a", Summary: "It was away."})}
	now := apitypes.Attention{Items: []apitypes.Concern{concernAbout("nodes", "a")}}
	want := []problems.Effect{{Title: "Earlier", Where: "a", Text: "It was away."}}
	if got := l.entriesWith(&now)[0].explanation(l.Now).Effects; !slices.Equal(got, want) {
		t.Errorf("got %+v", got)
	}
}
