package listing

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/finding"
	"github.com/ticketing-io/ticketing/core/server"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/problems"
	"github.com/ticketing-io/ticketing/telemetry/recent"
)

// harmAt returns an episode of three harms on one key, ten minutes into the hour of listingWith.
func harmAt(symptom problems.Symptom, cause problems.CauseKind, key string) *problems.Episode {
	at := units.Span{From: 600_000, To: 600_000}
	return &problems.Episode{
		Symptom: symptom, Span: at, Noticed: at.From, Pattern: key, Keys: []string{key}, Programs: []string{"shop"},
		Counts: []problems.Count{{Span: at, N: 3}}, Cause: problems.Cause{Kind: cause},
	}
}

func TestAnOutagesRowCountsItsLostLocks(t *testing.T) {
	const cost = "Down. It cost 3 locks: cart, held by shop."
	lost := harmAt(problems.Lost, problems.Outage, "cart")
	for name, c := range map[string]struct {
		harms   []*problems.Episode
		summary string
		rows    int
	}{
		"no harm":          {nil, "Down. No lock is known to have been lost.", 1},
		"losses and waits": {[]*problems.Episode{lost, harmAt(problems.Wait, problems.Outage, "stock")}, cost, 1},
		"an overlap":       {[]*problems.Episode{harmAt(problems.Overlap, problems.Outage, "cart"), lost}, cost, 2},
		"a failed job":     {[]*problems.Episode{lost, harmAt(problems.MissedRun, problems.Outage, "cart")}, cost, 2},
		"a crash":          {[]*problems.Episode{harmAt(problems.Lost, problems.NoRenewal, "cart")}, "Down.", 2},
	} {
		l := listingOf(0, append(c.harms, pastFact("outage", "", 600_000))...)
		rows := l.Problems(nil)
		outage := rows[slices.IndexFunc(rows, func(p Problem) bool { return p.Kind == "outage" })]
		hasNames := slices.Contains(outage.Keys, "cart") && slices.Contains(outage.Programs, "shop")
		if outage.Summary != c.summary || len(rows) != c.rows || hasNames != (c.summary == cost) {
			t.Errorf("%s: got %+v", name, rows)
		}
	}
}

func TestOnlyTheLeadersStallIsAFault(t *testing.T) {
	for node, want := range map[string]int{"a": 1, "b": 0} {
		p := newHour()
		p.Leaderships = []history.Term{{Node: "a", Until: p.To.Micros()}}
		p.Slots = recent.Slots{{Node: node, From: atSecond(100), To: atSecond(110), Stall: 3 * time.Second, Resumed: atSecond(103)}}
		if got := reviewOf(p).faults(); len(got) != want {
			t.Errorf("node %s: got %v", node, got)
		}
	}
}

// failover returns an hour in which node b took over from a, whose successor hasn't copied the end of its leadership.
func failover(back int) *Past {
	p := newHour()
	from, to := atSecond(100).Micros(), atSecond(back).Micros()
	p.Leaderships = []history.Term{{Node: "a", Until: from}, {Node: "b", From: to, Until: p.To.Micros()}}
	p.Outages = []history.Outage{{From: from, To: to, Text: "a stopped"}}
	return p
}

func TestAPlannedRestartIsAProblemOnlyIfItKeptClientsWaiting(t *testing.T) {
	announced := recent.Slots{{Node: "a", From: atSecond(100), To: atSecond(100), ShutDown: true}}
	for _, c := range []struct {
		slots recent.Slots
		back  int
		inUse bool
		want  string
	}{
		{nil, 101, false, "!Unplanned failover"},
		{announced, 101, true, "Planned shutdown"},
		{announced, 400, false, "Planned shutdown"},
		{announced, 400, true, "!" + finding.TitleOutage},
	} {
		p := failover(c.back)
		p.Slots, p.WasInUse = c.slots, func(_, _ units.Micros) bool { return c.inUse }
		wantRows(t, p, c.want)
	}
}

func TestAbandonedHandshakesDuringAnOutageJoinItsRow(t *testing.T) {
	for at, want := range map[int]int{110: 1, 900: 2} {
		p := failover(130)
		failure := recent.Failure{Host: "10.0.0.7", Reason: server.ClosedTLS, Error: "reset", Count: 9}
		failure.From, failure.To = atSecond(at), atSecond(at+5)
		p.Slots = recent.Slots{{Node: "b", From: failure.From, To: failure.To, Failures: []recent.Failure{failure}}}
		if got := rowsOf(p); len(got) != want {
			t.Errorf("at %d: got %+v", at, got)
		}
	}
}

func TestTheEndOfAHungRunDoesNotReplaceItsDiagnosis(t *testing.T) {
	missed, killed := harmAt(problems.MissedRun, problems.LongHold, "upload"), harmAt(problems.FailedRun, problems.Exit, "upload")
	killed.Noticed += 60_000
	l := listingOf(700_000, killed, missed)
	failing := findingAbout(finding.JobIncident, "upload")
	failing.Incident, failing.Facts = new(apitypes.OpenIncident), finding.Facts{"text": "it failed"}
	rows := l.Problems(finding.List{failing})
	row := rows[0]
	isLedByHang := row.Title == "Runs missed" && strings.HasSuffix(row.Summary, " Now: It failed.")
	if len(rows) != 1 || !isLedByHang || !row.Current || !row.Severe || row.Run.Key != "upload" {
		t.Errorf("got %+v", rows)
	}
}

func TestTheRestartThatSetsUpAnApplianceIsPlanned(t *testing.T) {
	p := failover(377)
	p.Leaderships[0] = history.Term{Until: p.Leaderships[0].Until, Ended: true, Why: history.WhyStopping}
	p.WasInUse = func(_, _ units.Micros) bool { return false }
	wantRows(t, p, "Planned shutdown: The server was shut down. Locks were granted again after 4 min 37 s.")
}

func TestTheLinkOfAClosedAlertOpensItsJobsProblem(t *testing.T) {
	l := listingOf(0, harmAt(problems.MissedRun, problems.NotStarted, "billing/tax"))
	for id, want := range map[string]bool{
		"Job late/job/billing/tax": true, "Job late/billing/tax/job/billing/tax": true, "Job late/job/tax": false,
	} {
		if got := l.detected(id, l.Problems(nil)); (got != nil) != want {
			t.Errorf("%s: got %+v", id, got)
		}
	}
}

func TestAnOutageCountsTheLocksThatExpiredAfterTheRange(t *testing.T) {
	l := listingOf(0, harmAt(problems.Lost, problems.Outage, "cart"), pastFact("outage", "", 590_000))
	l.To, l.judged = 590_000, nil
	if got := l.Problems(nil)[0].Summary; got != "Down. It cost 3 locks: cart, held by shop." {
		t.Errorf("got %q", got)
	}
}

func TestADeadlockTakesOnlyTheWaitsForItsKeys(t *testing.T) {
	for key, want := range map[string]int{"cart": 1, "stock": 2} {
		l := listingOf(0, harmAt(problems.Timeout, problems.Deadlock, key), pastFact("deadlock", "", 600_000, "cart", "order"))
		if got := l.problems(); len(got) != want {
			t.Errorf("%s: got %d rows", key, len(got))
		}
	}
}
