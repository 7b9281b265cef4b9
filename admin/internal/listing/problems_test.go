package listing

import (
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/finding"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
	"github.com/ticketing-io/ticketing/telemetry/problems"
)

// pastFact returns a detector's episode that happened once, at a Unix time.
func pastFact(kind, place string, at units.Millis, keys ...string) *problems.Episode {
	e, f := problems.Detected(kind, kind, place, "time")
	e.Add(units.Span{From: at, To: at}, 1)
	e.Keys, f.Summary = keys, "Down."
	return e
}

// listingOf returns the first hour's listing with some episodes.
func listingOf(now units.Millis, episodes ...*problems.Episode) *Listing {
	l := &Listing{Span: units.Span{To: 3_600_000}, Now: now, episodes: episodes}
	l.judged = problems.Group(filtered(episodes, func(e *problems.Episode) bool { return e.Fact == nil }))
	l.addFacts(nil)
	return l
}

func TestAFindingTakesOnlyWhatGoesOnAndIncludesItsSubject(t *testing.T) {
	for name, test := range map[string]struct {
		kind            *finding.Kind
		pastKind, place string
		currentUntil    units.Millis
		rows            int
	}{
		"the same node":       {finding.Member, "node", "a", 201, 1},
		"its earlier absence": {finding.Member, "node", "a", 0, 2},
		"another node":        {finding.Member, "node", "b", 201, 2},
		"a node like the key": {finding.LongWait, "node", "a", 201, 2},
		"the node's disk":     {finding.Member, "disk", "a", 201, 2},
		"an earlier failover": {finding.NotReady, "outage", "a", 0, 2},
	} {
		past := pastFact(test.pastKind, test.place, 50)
		past.CurrentUntil = test.currentUntil
		if got := listingOf(200, past).Problems(finding.List{findingAbout(test.kind, "a")}); len(got) != test.rows {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}

func TestEachOpenIncidentHasItsOwnRowSinceItBegan(t *testing.T) {
	var open finding.List
	for _, id := range []string{"a", "b"} {
		incident := &apitypes.OpenIncident{ID: id}
		open = append(open, finding.Finding{Kind: finding.HostsIncident, Incident: incident, Since: time.UnixMilli(50)})
	}
	if got := listingOf(200).Problems(open); got[0].ID == got[1].ID || got[0].From != 50 || got[0].To != 200 {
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
	disk := pastFact("disk", "a", 50)
	disk.Fact.SlowsCommits = true
	rows := listingOf(200, pastFact("outage", "", 100), disk).Problems(nil)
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
		l := listingOf(600_000, harmAt(problems.Timeout, problems.Outage, "stock"), pastFact("outage", "", units.Millis(at)))
		if got := l.Problems(nil); len(got) != want {
			t.Errorf("at %d: got %+v", at, got)
		}
	}
}

func TestRejectionsKeepTheirWordsAndTheirTenseUnlessTheServerIsStillAtTheirLimit(t *testing.T) {
	for _, kind := range []*finding.Kind{finding.RefusedWork, finding.RefusedBurst, finding.LimitReached} {
		l := listingWith(problems.Rejected, problems.Refusal)
		l.episodes[0].Cause.Reason = "keys"
		f := finding.Finding{Kind: kind, Subject: finding.Subject{Limit: "keys"}, HarmSince: time.UnixMilli(1)}
		rows, isAtLimit := l.Problems(finding.List{f}), kind == finding.LimitReached
		if len(rows) != 1 || rows[0].Current != isAtLimit || (rows[0].Kind == "rejected") == isAtLimit {
			t.Errorf("%+v: got %+v", kind, rows)
		}
		f.Limit = "waiters"
		if rows := l.Problems(finding.List{f}); len(rows) != 2 {
			t.Errorf("another limit has taken the rejections: %+v", rows)
		}
	}
}

func TestAStallNamesItsNode(t *testing.T) {
	stall := pastFact("stall", "a", 5000)
	stall.Fact.Headline = "Node a stood still"
	rows := listingOf(9000, pastFact("outage", "", 5000), stall).Problems(nil)
	if len(rows) != 1 || !strings.HasPrefix(rows[0].Summary, "Down. Node a stood still.") {
		t.Errorf("got %+v", rows)
	}
}

// listingWithCurrent returns a listing with one problem on the key "cart" that is still going on.
func listingWithCurrent(symptom problems.Symptom, cause problems.CauseKind) *Listing {
	e := harmAt(symptom, cause, "cart")
	e.CurrentUntil = e.To + 60_000
	return listingOf(e.To, e)
}

// findingAbout returns a finding about a key or a node. A job is failing.
func findingAbout(kind *finding.Kind, name string) finding.Finding {
	f := finding.Finding{Kind: kind, Subject: finding.Subject{Keys: []string{name}}}
	switch kind.About {
	case finding.OfMember:
		f.Subject = finding.Subject{Node: name}
	case finding.OfJob:
		f.JobState = jobs.Failing
	}
	return f
}

func TestALongWaitKeepsItsKindAndGetsTheEnginesExplanation(t *testing.T) {
	open := finding.List{findingAbout(finding.LongWait, "cart")}
	got := listingWithCurrent(problems.Timeout, problems.LongHold).Problems(open)
	if len(got) != 1 || got[0].Kind != "queue" || got[0].Title != "Timeouts" {
		t.Errorf("got %+v", got)
	}
}

func TestOnlyAFindingThatDoesNotLeadSharesARow(t *testing.T) {
	for kind, want := range map[*finding.Kind]int{finding.LongWait: 1, finding.Deadlock: 2} {
		open := finding.List{findingAbout(finding.LongWait, "cart"), findingAbout(kind, "cart")}
		if got := listingWithCurrent(problems.Timeout, problems.Deadlock).Problems(open); len(got) != want {
			t.Errorf("%s: got %+v", kind.Title, got)
		}
	}
}

func TestStuckKeysOfOneEpisodeAreAllNamedWithTheirHolders(t *testing.T) {
	l := listingWithCurrent(problems.Timeout, problems.Blocker)
	l.episodes[0].Keys = []string{"doc:1", "doc:2"}
	open := finding.List{findingAbout(finding.StuckLock, "doc:1"), findingAbout(finding.StuckLock, "doc:2")}
	open[0].Holder, open[1].Holder = "ash", "birch"
	got := l.Problems(open)
	if len(got) != 1 || got[0].Title != "Stuck lock" || !strings.Contains(got[0].Summary, "doc:1 by ash and doc:2 by birch") {
		t.Errorf("got %+v", got)
	}
}

func TestAnOverlapKeepsItsRowBesideAFinding(t *testing.T) {
	overlap := harmAt(problems.Overlap, problems.NoRenewal, "cart")
	lost := harmAt(problems.Lost, problems.NoRenewal, "cart")
	got := listingOf(overlap.To, overlap, lost).Problems(finding.List{findingAbout(finding.BadJob, "cart")})
	if len(got) != 2 || got[1].Title != "Possible overlap" {
		t.Errorf("got %+v", got)
	}
}

func TestALongHoldOfAnotherKeyDoesNotJoinAnEarlierRow(t *testing.T) {
	for key, want := range map[string]int{"order:1": 1, "order:2": 2} {
		first := harmAt(problems.Timeout, problems.LongHold, "order:*")
		first.Cause.Key, first.Cause.Is = "order:1", 60_000
		later := *first
		later.Cause.Key, later.From, later.To = key, first.To+600_000, first.To+600_000
		if got := listingOf(3_000_000, &later, first).Problems(nil); len(got) != want {
			t.Errorf("%s: got %+v", key, got)
		}
	}
}
