package listing

import (
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/problems"
)

// pastFinding returns a detector's episode that happened once, at a Unix time.
func pastFinding(kind, place string, at units.Millis, keys ...string) *problems.Episode {
	e, f := problems.Detected(kind, kind, place, "time")
	e.Add(units.Span{From: at, To: at}, 1)
	e.Keys, f.Summary = keys, "Down."
	return e
}

// listingOf returns the first hour's listing with some episodes.
func listingOf(now units.Millis, episodes ...*problems.Episode) *Listing {
	l := &Listing{Span: units.Span{To: 3_600_000}, Now: now, episodes: episodes}
	l.judged = problems.Group(filtered(episodes, func(e *problems.Episode) bool { return e.Finding == nil }))
	l.addFindings(nil)
	return l
}

func TestAConcernContinuesOnlyWhatGoesOnAndHasItsKindAndPlace(t *testing.T) {
	for name, test := range map[string]struct {
		kind, pastKind, place string
		currentUntil          units.Millis
		rows                  int
	}{
		"the same node":       {"nodes", "node", "a", 201, 1},
		"its earlier absence": {"nodes", "node", "a", 0, 2},
		"another node":        {"nodes", "node", "b", 201, 2},
		"a node like the key": {"queue", "node", "a", 201, 2},
		"the node's disk":     {"nodes", "disk", "a", 201, 2},
		"an earlier failover": {"outage", "outage", "a", 0, 2},
	} {
		past := pastFinding(test.pastKind, test.place, 50)
		past.CurrentUntil = test.currentUntil
		now := apitypes.Attention{Items: []apitypes.Concern{concernAbout(test.kind, "a")}}
		if got := listingOf(200, past).Problems(&now); len(got) != test.rows {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}

func TestEachOpenIncidentHasItsOwnRowSinceItBegan(t *testing.T) {
	var now apitypes.Attention
	for _, id := range []string{"a", "b"} {
		incident := &apitypes.OpenIncident{ID: id, Since: time.UnixMilli(50)}
		c := apitypes.Concern{Kind: "job", Lines: oneLine("", "jobs fail"), Incident: incident, Since: incident.Since}
		now.Items = append(now.Items, c)
	}
	if got := listingOf(200).Problems(&now); got[0].ID == got[1].ID || got[0].From != 50 || got[0].To != 200 {
		t.Errorf("got %+v", got)
	}
}

func TestAKeySelectsTheProblemsOfItsPattern(t *testing.T) {
	for pattern, want := range map[string]bool{"order:*": true, "cart:*": false, "*": false} {
		p := Problem{Of: new(problems.Problem)}
		p.Keys = []string{pattern}
		if got := (Subject{Pattern: "order:1"}).Selects(&p); got != want {
			t.Errorf("%s: got %v", pattern, got)
		}
	}
}

func TestTheServersFaultsAreListedForThoseWhomTheyCanAffect(t *testing.T) {
	disk := pastFinding("disk", "a", 50)
	disk.Finding.SlowsCommits = true
	rows := listingOf(200, pastFinding("outage", "", 100), disk).Problems(new(apitypes.Attention))
	outage, slow := &rows[0], &rows[1]
	if !(Subject{Program: "shop"}).Selects(outage) {
		t.Error("a program's list lacks the outage")
	}
	if !(Subject{Pattern: "stock"}).Selects(slow) || (Subject{Area: AreaJobs}).Selects(slow) {
		t.Error("slow commits must be listed for a key, but not among the jobs")
	}
}

// listingWith returns the first hour's listing with a problem that happened once, after ten minutes.
func listingWith(symptom problems.Symptom, cause problems.CauseKind) *Listing {
	return listingOf(600_000, harmAt(symptom, cause, "stock"))
}

func TestAnOutageTakesOverOnlyTheTimeoutsOfItsOwnTime(t *testing.T) {
	for at, want := range map[int64]int{600_000: 1, 1000: 2} {
		l := listingOf(600_000, harmAt(problems.Timeout, problems.Outage, "stock"), pastFinding("outage", "", units.Millis(at)))
		if got := l.Problems(new(apitypes.Attention)); len(got) != want {
			t.Errorf("at %d: got %+v", at, got)
		}
	}
}

func TestOnlyAWarningAboutALimitTakesOverRejections(t *testing.T) {
	for kind, want := range map[string]int{apitypes.KindRefusedWork: 1, apitypes.KindCertificateEnding: 2} {
		now := apitypes.Attention{Items: []apitypes.Concern{{Kind: "warning", Lines: []apitypes.Notice{{Kind: kind, Message: "look"}}}}}
		if got := listingWith(problems.Rejected, problems.Refusal).Problems(&now); len(got) != want {
			t.Errorf("%s: got %+v", kind, got)
		}
	}
}

func TestRejectionsKeepTheirWordsAndTheirTenseUnlessTheServerIsStillAtItsLimit(t *testing.T) {
	for kind, notice := range map[string]string{
		"problem": apitypes.KindRefusedWork, "warning": apitypes.KindRefusedWork, "limit": apitypes.KindLimitReached,
	} {
		c := apitypes.Concern{Kind: kind, Lines: []apitypes.Notice{{Kind: notice, Message: "look"}}}
		rows := listingWith(problems.Rejected, problems.Refusal).Problems(&apitypes.Attention{Items: []apitypes.Concern{c}})
		isAtLimit := kind == "limit"
		if len(rows) != 1 || rows[0].Current != isAtLimit || (rows[0].Kind == "rejected") == isAtLimit {
			t.Errorf("%s: got %+v", kind, rows)
		}
	}
}

func TestAStallNamesItsNode(t *testing.T) {
	stall := pastFinding("stall", "a", 5000)
	stall.Finding.Headline = "Node a stood still"
	rows := listingOf(9000, pastFinding("outage", "", 5000), stall).Problems(new(apitypes.Attention))
	if len(rows) != 1 || !strings.HasPrefix(rows[0].Summary, "Down. Node a stood still.") {
		t.Errorf("got %+v", rows)
	}
}

func oneLine(name, message string) []apitypes.Notice {
	return []apitypes.Notice{{Name: name, Message: message}}
}

// listingWithCurrent returns a listing with one problem on the key "cart" that is still going on.
func listingWithCurrent(symptom problems.Symptom, cause problems.CauseKind) *Listing {
	e := harmAt(symptom, cause, "cart")
	e.CurrentUntil = e.To + 60_000
	return listingOf(e.To, e)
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
